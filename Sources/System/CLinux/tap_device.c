#define _GNU_SOURCE
#include "clinux_file.h"
#include "clinux_network.h"
#include "clinux_path.h"

#include <errno.h>
#include <linux/filter.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <unistd.h>

int hf_tap_device_open(const char *name, uint16_t port) {
    int fd = hf_open("/dev/net/tun", HF_READ | HF_WRITE | HF_NONBLOCK, 0);
    if (fd < 0) return fd;
    struct ifreq request = {.ifr_flags = (short)(IFF_TAP | IFF_NO_PI | IFF_TUN_EXCL)};
    snprintf(request.ifr_name, sizeof request.ifr_name, "%s", name);
    /* The type of the frame, the protocol, and the port behind an IP header without options. */
    struct sock_filter steps[] = {
        BPF_STMT(BPF_LD | BPF_H | BPF_ABS, 12), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 0x0800, 0, 5),
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, 23), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 17, 0, 3),
        BPF_STMT(BPF_LD | BPF_H | BPF_ABS, 36), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, port, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, 0x20000), BPF_STMT(BPF_RET | BPF_K, 0)};
    struct sock_fprog program = {.len = sizeof steps / sizeof *steps, .filter = steps};
    if (ioctl(fd, TUNSETIFF, &request) == 0 && ioctl(fd, TUNATTACHFILTER, &program) == 0) return fd;
    int error = -errno;
    close(fd);
    return error;
}
