/* drbdsetup takes a link's secret only as an argument, which every account can read. So this file sends that
   one request itself. The numbers are those of Linux's linux/drbd_genl.h, which no package of headers has. */
#define _GNU_SOURCE
#include "clinux_storage.h"
#include "socket_address.h"

#include <errno.h>
#include <linux/genetlink.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { CONTEXT = 2, RESOURCE = 2, OWN_ADDRESS = 3, PEER_ADDRESS = 4 };
enum { LINK = 5, SECRET = 1, HMAC = 2, CHECKSUMS = 5, PROTOCOL = 6, BUFFERS = 14 };
enum { CONNECT_INTERVAL = 7, TIMEOUT = 8, PING_INTERVAL = 9, PING_TIMEOUT = 10, KO_COUNT = 13 };
enum { PROTOCOL_C = 3, FIRST_ERROR = 102, TEXT_LIMIT = 63 };

struct message {
    struct nlmsghdr head;
    struct genlmsghdr generic;
    /* DRBD's messages begin with a minor number and a result. */
    int32_t words[2048];
};

static struct nlattr *append(struct message *message, uint16_t type, const void *bytes, size_t count) {
    struct nlattr *attribute = (struct nlattr *)((char *)message + message->head.nlmsg_len);
    *attribute = (struct nlattr){.nla_len = (uint16_t)(NLA_HDRLEN + count), .nla_type = type};
    memcpy(attribute + 1, bytes, count);
    message->head.nlmsg_len += NLA_ALIGN(attribute->nla_len);
    return attribute;
}

static void end_nest(struct message *message, struct nlattr *nest) {
    nest->nla_len = (uint16_t)((char *)message + message->head.nlmsg_len - (char *)nest);
}

/* Replaces the message with the kernel's answer. The socket is connected, so no process can send to it. */
static int exchange(struct message *message) {
    struct sockaddr_nl kernel = {.nl_family = AF_NETLINK};
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_GENERIC);
    if (fd < 0) return -errno;
    message->head.nlmsg_flags = NLM_F_REQUEST;
    bool is_answered = connect(fd, (struct sockaddr *)&kernel, sizeof kernel) == 0 &&
                       send(fd, message, message->head.nlmsg_len, 0) >= 0 &&
                       recv(fd, message, sizeof *message, MSG_DONTWAIT) >= 0;
    int result = is_answered ? 0 : -errno;
    close(fd);
    if (result < 0 || message->head.nlmsg_type != NLMSG_ERROR) return result;
    return ((struct nlmsgerr *)NLMSG_DATA(&message->head))->error;
}

static int family(void) {
    struct message message = {
        {NLMSG_LENGTH(GENL_HDRLEN), GENL_ID_CTRL, 0, 0, 0}, {CTRL_CMD_GETFAMILY, 1, 0}, {0}};
    append(&message, CTRL_ATTR_FAMILY_NAME, "drbd", sizeof "drbd");
    int result = exchange(&message);
    if (result < 0) return result;
    for (char *next = (char *)message.words; next < (char *)&message + message.head.nlmsg_len;) {
        struct nlattr *attribute = (struct nlattr *)next;
        if (attribute->nla_type == CTRL_ATTR_FAMILY_ID) return *(uint16_t *)(attribute + 1);
        next += NLA_ALIGN(attribute->nla_len);
    }
    return -ENOENT;
}

int hf_drbd_link(int request, const char *resource, const struct hf_address *own,
                 const struct hf_address *peer, const char *secret, struct hf_drbd_times times) {
    if (strlen(resource) > TEXT_LIMIT || strlen(secret) > TEXT_LIMIT) return -EINVAL;
    int number = family();
    if (number < 0) return number;
    struct message message = {
        {NLMSG_LENGTH(GENL_HDRLEN + 8), (uint16_t)number, 0, 0, 0}, {(uint8_t)request, 1, 0}, {-1, 0}};
    struct sockaddr_storage address;
    struct nlattr *nest = append(&message, CONTEXT | NLA_F_NESTED, "", 0);
    /* DRBD finds a link that exists by its addresses alone. */
    if (request == HF_DRBD_CONNECT) append(&message, RESOURCE, resource, strlen(resource) + 1);
    append(&message, OWN_ADDRESS, &address, to_socket_address(own, &address));
    append(&message, PEER_ADDRESS, &address, to_socket_address(peer, &address));
    end_nest(&message, nest);
    nest = append(&message, LINK | NLA_F_NESTED, "", 0);
    append(&message, SECRET, secret, strlen(secret) + 1);
    append(&message, HMAC, "sha256", sizeof "sha256");
    /* A resync sends only the blocks that differ. Ten times a second, it asks for at most half the buffers,
       which have 4 KiB each. So DRBD's default would allow only 40 MiB a second, and this allows 720. */
    append(&message, CHECKSUMS, "sha256", sizeof "sha256");
    append(&message, BUFFERS, &(uint32_t){36864}, 4);
    append(&message, PROTOCOL, &(uint32_t){PROTOCOL_C}, 4);
    append(&message, CONNECT_INTERVAL, &times.connect_interval, 4);
    append(&message, PING_INTERVAL, &times.ping_interval, 4);
    append(&message, PING_TIMEOUT, &times.ping_timeout, 4);
    append(&message, TIMEOUT, &times.timeout, 4);
    append(&message, KO_COUNT, &times.ko_count, 4);
    end_nest(&message, nest);
    int result = exchange(&message), code = message.words[1];
    return result < 0 ? result : code > 0 && code < FIRST_ERROR ? 0 : code == 0 ? -EPROTO : abs(code);
}
