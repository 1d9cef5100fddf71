#define _GNU_SOURCE
#include "clinux_storage.h"
#include "socket_address.h"

#include <errno.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <unistd.h>

int hf_send_as(const struct hf_address *from, const struct hf_address *to, const uint8_t *bytes,
               size_t count) {
    struct sockaddr_storage source, target;
    socklen_t source_length = to_socket_address(from, &source);
    socklen_t target_length = to_socket_address(to, &target);
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0), on = 1;
    if (fd < 0) return -errno;
    bool is_sent = setsockopt(fd, SOL_IP, IP_TRANSPARENT, &on, sizeof on) == 0 &&
                   bind(fd, (struct sockaddr *)&source, source_length) == 0 &&
                   sendto(fd, bytes, count, 0, (struct sockaddr *)&target, target_length) >= 0;
    int result = is_sent ? 0 : -errno;
    close(fd);
    return result;
}

int hf_zero_blocks(int fd, uint64_t offset, uint64_t count) {
    uint64_t range[] = {offset, count};
    return ioctl(fd, BLKZEROOUT, range) == 0 ? 0 : -errno;
}
