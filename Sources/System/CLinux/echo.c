#define _GNU_SOURCE
#include "clinux_network.h"
#include "socket_address.h"

#include <errno.h>
#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <netinet/ip.h>
#include <netinet/ip_icmp.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static int open_socket(int family, int type) {
    int protocol = family == AF_INET ? IPPROTO_ICMP : IPPROTO_ICMPV6;
    int fd = socket(family, type | SOCK_CLOEXEC | SOCK_NONBLOCK, protocol);
    return fd < 0 ? -errno : fd;
}

/* Clears the port, because raw sockets interpret it as a protocol number. */
static socklen_t socket_address(const struct hf_address *from, struct sockaddr_storage *storage) {
    struct hf_address portless = *from;
    portless.port = 0;
    return to_socket_address(&portless, storage);
}

int hf_echo_open(int32_t family, const struct hf_address *source, bool *raw) {
    int domain = family == 4 ? AF_INET : AF_INET6;
    *raw = false;
    int fd = open_socket(domain, SOCK_DGRAM); /* refused outside net.ipv4.ping_group_range */
    if (fd == -EACCES || fd == -EPERM || fd == -EPROTONOSUPPORT) {
        *raw = true;
        fd = open_socket(domain, SOCK_RAW);
    }
    if (fd < 0) return fd;
    if (source) {
        struct sockaddr_storage storage;
        socklen_t length = socket_address(source, &storage);
        if (bind(fd, (struct sockaddr *)&storage, length) < 0) {
            int error = errno;
            close(fd);
            return -error;
        }
    }
    return fd;
}

static uint16_t checksum(const uint8_t *bytes, size_t count) {
    uint32_t sum = 0;
    for (size_t index = 0; index + 1 < count; index += 2)
        sum += (uint32_t)bytes[index] << 8 | bytes[index + 1];
    while (sum >> 16) sum = (sum & 0xFFFF) + (sum >> 16);
    return (uint16_t)~sum;
}

static int send_echo(int fd, const struct hf_address *to, uint16_t identifier, uint16_t sequence,
                     size_t size) {
    /* type, code, checksum, identifier, sequence, then data; the same layout in both families */
    uint8_t packet[1500] = {to->family == 4 ? ICMP_ECHO : ICMP6_ECHO_REQUEST};
    packet[4] = (uint8_t)(identifier >> 8), packet[5] = (uint8_t)identifier;
    packet[6] = (uint8_t)(sequence >> 8), packet[7] = (uint8_t)sequence;
    memcpy(packet + 8, "holdfast", 8);
    if (to->family == 4) { /* the kernel fills in the checksum of ICMPv6 */
        uint16_t sum = checksum(packet, size);
        packet[2] = (uint8_t)(sum >> 8), packet[3] = (uint8_t)sum;
    }
    struct sockaddr_storage storage;
    socklen_t length = socket_address(to, &storage);
    ssize_t result;
    do {
        result = sendto(fd, packet, size, MSG_DONTWAIT | MSG_NOSIGNAL, (struct sockaddr *)&storage, length);
    } while (result < 0 && errno == EINTR);
    return result < 0 ? -errno : 0;
}

int hf_echo_send(int fd, const struct hf_address *to, uint16_t identifier, uint16_t sequence) {
    return send_echo(fd, to, identifier, sequence, 16);
}

int hf_echo_send_whole(int fd, const struct hf_address *to, uint16_t identifier, uint16_t sequence,
                       size_t size) {
    if (size < 16 || size > 1500) return -EINVAL;
    int mode = IP_PMTUDISC_DO; /* IPV6_PMTUDISC_DO has the same value */
    bool four = to->family == 4;
    if (setsockopt(fd, four ? IPPROTO_IP : IPPROTO_IPV6, four ? IP_MTU_DISCOVER : IPV6_MTU_DISCOVER, &mode,
                   sizeof mode) < 0)
        return -errno;
    return send_echo(fd, to, identifier, sequence, size);
}

int hf_route_source(const struct hf_address *to, struct hf_address *source) {
    int fd = socket(to->family == 4 ? AF_INET : AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0) return -errno;
    struct sockaddr_storage storage;
    socklen_t length = to_socket_address(to, &storage), room = sizeof storage;
    int result = 0;
    if (connect(fd, (struct sockaddr *)&storage, length) < 0 ||
        getsockname(fd, (struct sockaddr *)&storage, &room) < 0)
        result = -errno;
    else
        from_socket_address(&storage, source);
    close(fd);
    return result;
}

static bool is_from(const struct sockaddr_storage *storage, const struct hf_address *wanted) {
    if (wanted->family == 4)
        return memcmp(&((const struct sockaddr_in *)storage)->sin_addr, wanted->bytes, 4) == 0;
    return memcmp(&((const struct sockaddr_in6 *)storage)->sin6_addr, wanted->bytes, 16) == 0;
}

int hf_echo_receive(int fd, int32_t family, bool raw, const struct hf_address *from, uint16_t identifier,
                    uint16_t *sequence) {
    uint8_t packet[256];
    struct sockaddr_storage storage;
    socklen_t length = sizeof storage;
    ssize_t got;
    do {
        got = recvfrom(fd, packet, sizeof packet, MSG_DONTWAIT, (struct sockaddr *)&storage, &length);
    } while (got < 0 && errno == EINTR);
    if (got < 0) return -errno;
    const uint8_t *message = packet;
    if (raw && family == 4) { /* a raw IPv4 socket shows the IP header */
        ssize_t header = (packet[0] & 15) * 4;
        message += header;
        got -= header;
    }
    if (got < 8 || !is_from(&storage, from)) return 0;
    if (message[0] != (family == 4 ? ICMP_ECHOREPLY : ICMP6_ECHO_REPLY)) return 0;
    if (raw && (message[4] != identifier >> 8 || message[5] != (identifier & 0xFF))) return 0;
    *sequence = (uint16_t)(message[6] << 8 | message[7]);
    return 1;
}
