#define _GNU_SOURCE
#include "local_services.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <ifaddrs.h>
#include <malloc.h>
#include <netdb.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define RETRY(result, call)             \
    do {                                \
        result = (call);                \
    } while (result < 0 && errno == EINTR)

static int fill(const char *path, struct sockaddr_un *address, socklen_t *length) {
    size_t count = strlen(path);
    if (count == 0 || count >= sizeof address->sun_path) return -ENAMETOOLONG;
    memset(address, 0, sizeof *address);
    address->sun_family = AF_UNIX;
    memcpy(address->sun_path, path, count);
    bool is_abstract = path[0] == '@';
    if (is_abstract) address->sun_path[0] = 0;
    *length = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + count + (is_abstract ? 0 : 1));
    return 0;
}

int ls_listen(const char *path, int backlog, unsigned mode) {
    struct sockaddr_un address;
    socklen_t length;
    int error = fill(path, &address, &length);
    if (error) return error;
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) return -errno;
    if (bind(fd, (struct sockaddr *)&address, length) < 0 ||
        fchmodat(AT_FDCWD, path, mode, AT_SYMLINK_NOFOLLOW) < 0 || listen(fd, backlog) < 0) {
        error = errno;
        close(fd);
        return -error;
    }
    return fd;
}

int ls_share(const char *path, const char *group) {
    struct group found, *result = NULL;
    char text[4096];
    int error = getgrnam_r(group, &found, text, sizeof text, &result);
    if (error) return -error;
    if (!result) return -ENOENT;
    if (lchown(path, (uid_t)-1, found.gr_gid) < 0 || fchmodat(AT_FDCWD, path, 0660, AT_SYMLINK_NOFOLLOW) < 0)
        return -errno;
    return 0;
}

int ls_accept(int listener) {
    int fd;
    RETRY(fd, accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK));
    if (fd >= 0) return fd;
    return errno == ECONNABORTED ? -EAGAIN : -errno;
}

int ls_connect(const char *path) {
    struct sockaddr_un address;
    socklen_t length;
    int error = fill(path, &address, &length);
    if (error) return error;
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) return -errno;
    if (connect(fd, (struct sockaddr *)&address, length) < 0) {
        error = errno;
        close(fd);
        return -error;
    }
    return fd;
}

long ls_receive(int fd, void *buffer, size_t count) {
    ssize_t got;
    RETRY(got, recv(fd, buffer, count, MSG_DONTWAIT));
    return got < 0 ? -errno : got;
}

long ls_send(int fd, const void *buffer, size_t offset, size_t count) {
    ssize_t sent;
    RETRY(sent, send(fd, (const char *)buffer + offset, count, MSG_DONTWAIT | MSG_NOSIGNAL));
    return sent < 0 ? -errno : sent;
}

int ls_close(int fd) { return close(fd) < 0 ? -errno : 0; }

int ls_peer(int fd, struct ls_credentials *credentials) {
    struct ucred found;
    socklen_t size = sizeof found;
    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &found, &size) < 0) return -errno;
    credentials->process = found.pid;
    credentials->user = found.uid;
    return 0;
}

int ls_wait(struct ls_waiting *list, int count, int timeout_milliseconds) {
    struct pollfd polled[64];
    if (count < 0 || count > 64) return -EINVAL;
    for (int index = 0; index < count; index++) {
        polled[index].fd = list[index].fd;
        polled[index].events = list[index].for_writing ? POLLOUT : POLLIN;
        polled[index].revents = 0;
        list[index].is_ready = false;
    }
    int ready = poll(polled, (nfds_t)count, timeout_milliseconds);
    if (ready < 0) return errno == EINTR ? 0 : -errno;
    for (int index = 0; index < count; index++) list[index].is_ready = polled[index].revents != 0;
    return ready;
}

int ls_wake_pipe(int32_t ends[2]) {
    int made[2];
    if (pipe2(made, O_CLOEXEC | O_NONBLOCK) < 0) return -errno;
    ends[0] = made[0];
    ends[1] = made[1];
    return 0;
}

void ls_wake(int fd) {
    ssize_t sent;
    /* A full pipe also wakes the reader. */
    RETRY(sent, write(fd, "w", 1));
}

void ls_drain(int fd) {
    char bytes[256];
    ssize_t got;
    do {
        RETRY(got, read(fd, bytes, sizeof bytes));
    } while (got == (ssize_t)sizeof bytes);
}

void ls_write_error(const void *bytes, size_t count) {
    const char *rest = bytes;
    while (count > 0) {
        ssize_t sent;
        RETRY(sent, write(STDERR_FILENO, rest, count));
        if (sent <= 0) return;
        rest += sent;
        count -= (size_t)sent;
    }
}

int ls_stop_signals(void) {
    signal(SIGPIPE, SIG_IGN);
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGTERM);
    sigaddset(&set, SIGINT);
    sigaddset(&set, SIGHUP);
    int error = pthread_sigmask(SIG_BLOCK, &set, NULL);
    if (error) return -error;
    int fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
    return fd < 0 ? -errno : fd;
}

int ls_next_signal(int fd) {
    struct signalfd_siginfo information;
    ssize_t got;
    RETRY(got, read(fd, &information, sizeof information));
    if (got < 0) return -errno;
    return got == (ssize_t)sizeof information ? (int)information.ssi_signo : -EAGAIN;
}

void ls_error_text(int code, void *text, size_t size) {
    const char *name = strerrorname_np(code);
    const char *words = strerrordesc_np(code);
    snprintf(text, size, "%s (%s)", words ? words : "unknown error", name ? name : "E?");
}

uint32_t ls_own_user(void) { return geteuid(); }

int32_t ls_own_process(void) { return getpid(); }

void ls_end(int32_t status) {
    fflush(NULL);
    _exit(status);
}

bool ls_tcp_accepts(const char *host, const char *port, int milliseconds) {
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *found;
    if (getaddrinfo(host, port, &hints, &found) != 0) return false;
    struct timeval limit = {milliseconds / 1000, milliseconds % 1000 * 1000};
    bool accepts = false;
    for (struct addrinfo *address = found; address && !accepts; address = address->ai_next) {
        int fd = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
        if (fd < 0) continue;
        setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
        accepts = connect(fd, address->ai_addr, address->ai_addrlen) == 0;
        close(fd);
    }
    freeaddrinfo(found);
    return accepts;
}

/* The range is that of the kernel's NFS client. The port is at the same offset in IPv4 and IPv6 addresses. */
static void bind_reserved_port(int fd, const struct addrinfo *peer) {
    struct sockaddr_in6 own = {.sin6_family = (sa_family_t)peer->ai_family};
    for (uint16_t port = 1023; port >= 665; port--) {
        own.sin6_port = htons(port);
        if (bind(fd, (struct sockaddr *)&own, peer->ai_addrlen) == 0 || errno != EADDRINUSE) return;
    }
}

int ls_tcp_connect(const char *address, const char *port, int milliseconds) {
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV}, *found;
    if (getaddrinfo(address, port, &hints, &found) != 0) return -EINVAL;
    int fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    int error = fd < 0 ? errno : 0;
    if (!error) {
        struct timeval limit = {milliseconds / 1000, milliseconds % 1000 * 1000};
        setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
        bind_reserved_port(fd, found);
        if (connect(fd, found->ai_addr, found->ai_addrlen) < 0 || fcntl(fd, F_SETFL, O_NONBLOCK) < 0) {
            error = errno == EINPROGRESS ? ETIMEDOUT : errno;
            close(fd);
        }
    }
    freeaddrinfo(found);
    return error ? -error : fd;
}

const char *ls_environment_entry(long index) { return environ ? environ[index] : NULL; }
void ls_trim_heap(void) { malloc_trim(0); }
void ls_share_heap(void) { mallopt(M_ARENA_MAX, 1); }

/* The bytes of an IP address, and their count; 0 for another family. */
static size_t address_bytes(const struct sockaddr *address, const uint8_t **bytes) {
    int family = address ? address->sa_family : AF_UNSPEC;
    if (family == AF_INET) *bytes = (const uint8_t *)&((const struct sockaddr_in *)address)->sin_addr;
    if (family == AF_INET6) *bytes = (const uint8_t *)&((const struct sockaddr_in6 *)address)->sin6_addr;
    return family == AF_INET ? 4 : family == AF_INET6 ? 16 : 0;
}

/* A bind would prove nothing: with ip_nonlocal_bind, it succeeds for every address. */
int ls_is_own_host(const char *host) {
    struct addrinfo hints = {.ai_socktype = SOCK_DGRAM}, *found;
    struct ifaddrs *list;
    if (getaddrinfo(host, "9", &hints, &found) != 0) return -1;
    int is_own = getifaddrs(&list) == 0 ? 0 : -1;
    for (struct addrinfo *address = found; address && !is_own; address = address->ai_next) {
        const uint8_t *wanted, *bytes;
        size_t size = address_bytes(address->ai_addr, &wanted);
        is_own = size == 4 && (wanted[0] == 127 || wanted[0] == 0);
        for (struct ifaddrs *own = list; own && size && !is_own; own = own->ifa_next)
            is_own = address_bytes(own->ifa_addr, &bytes) == size && memcmp(bytes, wanted, size) == 0;
    }
    if (is_own >= 0) freeifaddrs(list);
    freeaddrinfo(found);
    return is_own;
}
