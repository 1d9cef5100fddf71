#include "socket_mark.h"

#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

static _Atomic unsigned wanted;

void hf_mark_sockets(unsigned mark) { wanted = mark; }

unsigned hf_socket_mark(void) { return wanted; }

/* It takes the place of the C library's function. The libraries connect before they show their socket. */
__attribute__((visibility("default"))) int socket(int family, int type, int protocol) {
    int fd = syscall(SYS_socket, family, type, protocol);
    unsigned mark = wanted;
    if (fd >= 0 && mark && (family == AF_INET || family == AF_INET6))
        setsockopt(fd, SOL_SOCKET, SO_MARK, &mark, sizeof mark);
    return fd;
}
