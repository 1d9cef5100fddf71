#define _GNU_SOURCE
#include "clinux_network.h"
#include "socket_address.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <linux/filter.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

int hf_own_addresses(struct hf_own_address *list, int capacity) {
    struct ifaddrs *all = NULL;
    if (getifaddrs(&all) < 0) return -errno;
    int count = 0;
    for (const struct ifaddrs *item = all; item; item = item->ifa_next) {
        if (!item->ifa_addr) continue;
        struct hf_own_address found = {0};
        if (item->ifa_addr->sa_family == AF_INET) {
            found.address.family = 4;
            memcpy(found.address.bytes, &((const struct sockaddr_in *)item->ifa_addr)->sin_addr, 4);
        } else if (item->ifa_addr->sa_family == AF_INET6) {
            const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)item->ifa_addr;
            found.address.family = 6;
            found.address.scope = six->sin6_scope_id;
            memcpy(found.address.bytes, &six->sin6_addr, 16);
        }
        /* A label of an IPv4 address, eth0:1, names the interface up to the colon. */
        snprintf(found.name, sizeof found.name, "%.*s", (int)strcspn(item->ifa_name, ":"), item->ifa_name);
        if (count < capacity) list[count] = found;
        count++;
    }
    freeifaddrs(all);
    return count;
}

/* IPv4 shows the IP header first, whose length is in its first byte; IPv6 begins with the UDP header. */
static int filter_port(int fd, int family, uint16_t port) {
    struct sock_filter four[] = {
        BPF_STMT(BPF_LDX | BPF_B | BPF_MSH, 0), BPF_STMT(BPF_LD | BPF_H | BPF_IND, 2),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, port, 0, 1), BPF_STMT(BPF_RET | BPF_K, 0xFFFF),
        BPF_STMT(BPF_RET | BPF_K, 0)};
    struct sock_filter six[] = {
        BPF_STMT(BPF_LD | BPF_H | BPF_ABS, 2), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, port, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, 0xFFFF), BPF_STMT(BPF_RET | BPF_K, 0)};
    struct sock_fprog program = {
        .len = family == 4 ? sizeof four / sizeof *four : sizeof six / sizeof *six,
        .filter = family == 4 ? four : six};
    return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) < 0 ? -errno : 0;
}

int hf_udp_tap_open(const struct hf_address *address) {
    int domain = address->family == 4 ? AF_INET : AF_INET6;
    int fd = socket(domain, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_UDP);
    if (fd < 0) return -errno;
    int error = filter_port(fd, address->family, address->port);
    if (!error) {
        struct hf_address portless = *address;
        portless.port = 0; /* raw sockets interpret it as a protocol number */
        struct sockaddr_storage storage;
        socklen_t length = to_socket_address(&portless, &storage);
        if (bind(fd, (struct sockaddr *)&storage, length) < 0) error = -errno;
    }
    if (error) {
        close(fd);
        return error;
    }
    /* Discard packets that arrived before the filter and the address took effect. */
    char rest[1];
    for (int count = 0; count < 4096 && recv(fd, rest, sizeof rest, MSG_DONTWAIT) >= 0; count++) {}
    return fd;
}

long hf_udp_tap_receive(int fd, int family, void *bytes, size_t count, struct hf_address *from) {
    uint8_t packet[65536];
    struct sockaddr_storage storage;
    socklen_t length = sizeof storage;
    ssize_t got;
    do {
        got = recvfrom(fd, packet, sizeof packet, MSG_DONTWAIT, (struct sockaddr *)&storage, &length);
    } while (got < 0 && errno == EINTR);
    if (got < 0) return -errno;
    size_t start = family == 4 && got > 0 ? (size_t)(packet[0] & 15) * 4 : 0;
    if ((size_t)got < start + 8) return 0;
    const uint8_t *header = packet + start;
    from_socket_address(&storage, from);
    from->port = (uint16_t)(header[0] << 8 | header[1]);
    size_t size = (size_t)got - start - 8;
    memcpy(bytes, header + 8, size < count ? size : count);
    return (long)size;
}
