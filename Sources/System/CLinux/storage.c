#define _GNU_SOURCE
#include "clinux_storage.h"
#include "socket_address.h"

#include <errno.h>
#include <scsi/sg.h>
#include <sys/ioctl.h>
#include <unistd.h>

int hf_scsi_command(int fd, const uint8_t *command, size_t command_count, bool sends, uint8_t *data,
                    size_t *count, uint8_t *sense, unsigned milliseconds) {
    sg_io_hdr_t io = {
        .interface_id = 'S',
        .dxfer_direction = *count == 0 ? SG_DXFER_NONE : sends ? SG_DXFER_TO_DEV : SG_DXFER_FROM_DEV,
        .cmd_len = (unsigned char)command_count,
        .cmdp = (unsigned char *)command,
        .dxfer_len = (unsigned)*count,
        .dxferp = data,
        .mx_sb_len = HF_SENSE_BYTES,
        .sbp = sense,
        .timeout = milliseconds,
    };
    if (ioctl(fd, SG_IO, &io) < 0) return -errno;
    /* Some kernels also set host_status for a reservation conflict, so the unit's own status comes first. */
    if (io.status != 0) return io.status;
    if (io.host_status != 0 || io.driver_status != 0) return -EIO;
    if (io.resid > 0 && (size_t)io.resid <= *count) *count -= (size_t)io.resid;
    return 0;
}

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
