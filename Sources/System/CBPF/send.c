#include "cbpf.h"

#include <errno.h>
#include <linux/if_packet.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* Sends from a new raw socket, which is bound to `from` unless that is NULL. */
static int send_raw(int protocol, const void *from, const void *to, socklen_t length, const void *bytes,
                    size_t size) {
    int family = ((const struct sockaddr *)to)->sa_family;
    int fd = socket(family, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, protocol);
    if (fd < 0) return -errno;
    bool fails = (from && bind(fd, from, length) < 0) || sendto(fd, bytes, size, 0, to, length) < 0;
    int error = fails ? -errno : 0;
    close(fd);
    return error;
}

int hf_send_frame(int port, const uint8_t *frame, size_t size) {
    struct sockaddr_ll to = {.sll_family = AF_PACKET, .sll_ifindex = port};
    memcpy(&to.sll_protocol, frame + 12, 2);
    return send_raw(0, NULL, &to, sizeof to, frame, size);
}

int hf_send_segment(const uint8_t *from, const uint8_t *to, int address_size, const uint8_t *segment,
                    size_t size) {
    if (address_size == 4) {
        struct sockaddr_in ends[2] = {{.sin_family = AF_INET}, {.sin_family = AF_INET}};
        memcpy(&ends[0].sin_addr, from, 4);
        memcpy(&ends[1].sin_addr, to, 4);
        return send_raw(IPPROTO_TCP, &ends[0], &ends[1], sizeof *ends, segment, size);
    }
    struct sockaddr_in6 ends[2] = {{.sin6_family = AF_INET6}, {.sin6_family = AF_INET6}};
    memcpy(&ends[0].sin6_addr, from, 16);
    memcpy(&ends[1].sin6_addr, to, 16);
    return send_raw(IPPROTO_TCP, &ends[0], &ends[1], sizeof *ends, segment, size);
}
