#define _GNU_SOURCE
#include "clinux_network.h"
#include "socket_address.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/filter.h>
#include <net/if.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

int hf_address_parse(const char *text, struct hf_address *address) {
    memset(address->bytes, 0, sizeof address->bytes);
    address->scope = 0;
    if (inet_pton(AF_INET, text, address->bytes) == 1) {
        address->family = 4;
        return 0;
    }
    char copy[80];
    if (snprintf(copy, sizeof copy, "%s", text) >= (int)sizeof copy) return -EINVAL;
    char *zone = strchr(copy, '%');
    if (zone) {
        *zone++ = 0;
        address->scope = if_nametoindex(zone);
        if (address->scope == 0) address->scope = (uint32_t)strtoul(zone, NULL, 10);
        if (address->scope == 0) return -ENODEV;
    }
    if (inet_pton(AF_INET6, copy, address->bytes) != 1) return -EINVAL;
    address->family = 6;
    return 0;
}

int hf_address_text(const struct hf_address *address, char *text, size_t size) {
    int family = address->family == 4 ? AF_INET : AF_INET6;
    return inet_ntop(family, address->bytes, text, (socklen_t)size) ? 0 : -errno;
}

/* Sets a buffer size. It may exceed the limit in net.core only with CAP_NET_ADMIN. The kernel doubles the
   value to allow for its overhead. */
static void set_buffer(int fd, int bytes, int forced, int plain) {
    int half = bytes / 2;
    if (setsockopt(fd, SOL_SOCKET, forced, &half, sizeof half) < 0)
        setsockopt(fd, SOL_SOCKET, plain, &half, sizeof half);
}

int hf_udp_open(const struct hf_address *address, int receive_buffer, int send_buffer) {
    struct sockaddr_storage storage;
    socklen_t length = to_socket_address(address, &storage);
    int fd = socket(storage.ss_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) return -errno;
    int one = 1;
    /* Bind even if the address is not configured. Heartbeats then start whenever the address appears or
       returns. */
    if (address->family == 4) {
        setsockopt(fd, IPPROTO_IP, IP_FREEBIND, &one, sizeof one);
    } else {
        setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &one, sizeof one);
        setsockopt(fd, IPPROTO_IPV6, IPV6_FREEBIND, &one, sizeof one);
    }
    set_buffer(fd, receive_buffer, SO_RCVBUFFORCE, SO_RCVBUF);
    set_buffer(fd, send_buffer, SO_SNDBUFFORCE, SO_SNDBUF);
    int priority = 6; /* TC_PRIO_INTERACTIVE: ahead of bulk traffic in the queue of the interface */
    setsockopt(fd, SOL_SOCKET, SO_PRIORITY, &priority, sizeof priority);
    if (bind(fd, (struct sockaddr *)&storage, length) < 0) {
        int error = errno;
        close(fd);
        return -error;
    }
    return fd;
}

int hf_udp_admit_ports_up_to(int fd, unsigned highest) {
    /* A filter on a UDP socket sees the UDP header first, which begins with the source port. */
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_H | BPF_ABS, 0),
        BPF_JUMP(BPF_JMP | BPF_JGT | BPF_K, highest, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, 0),
        BPF_STMT(BPF_RET | BPF_K, 0xFFFFFFFF),
    };
    struct sock_fprog program = {.len = sizeof code / sizeof *code, .filter = code};
    return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) < 0 ? -errno : 0;
}

int hf_udp_send_buffer(int fd) {
    int bytes = 0;
    socklen_t length = sizeof bytes;
    return getsockopt(fd, SOL_SOCKET, SO_SNDBUF, &bytes, &length) < 0 ? -errno : bytes;
}

long hf_udp_send(int fd, const void *bytes, size_t count, const struct hf_address *to) {
    struct sockaddr_storage storage;
    socklen_t length = to_socket_address(to, &storage);
    ssize_t result;
    do {
        result = sendto(fd, bytes, count, MSG_DONTWAIT | MSG_NOSIGNAL, (struct sockaddr *)&storage, length);
    } while (result < 0 && errno == EINTR);
    return result < 0 ? -errno : result;
}

long hf_udp_receive(int fd, void *bytes, size_t count, struct hf_address *from) {
    struct sockaddr_storage storage;
    socklen_t length = sizeof storage;
    ssize_t result;
    do {
        result = recvfrom(fd, bytes, count, MSG_DONTWAIT | MSG_TRUNC, (struct sockaddr *)&storage, &length);
    } while (result < 0 && errno == EINTR);
    if (result < 0) return -errno;
    from_socket_address(&storage, from);
    return result;
}

int hf_udp_port(int fd) {
    struct sockaddr_storage storage;
    socklen_t length = sizeof storage;
    if (getsockname(fd, (struct sockaddr *)&storage, &length) < 0) return -errno;
    struct hf_address address;
    from_socket_address(&storage, &address);
    return address.port;
}

int hf_link_index(const char *name) {
    unsigned index = if_nametoindex(name);
    return index == 0 ? -errno : (int)index;
}
