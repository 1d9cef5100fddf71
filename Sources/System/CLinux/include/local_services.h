/* The sockets, signals and streams by which this host's own programs talk: control sockets, journal, service
   manager. Every function returns -errno on failure, retries EINTR, and never raises SIGPIPE. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Unix stream sockets, close-on-exec, nonblocking. A path of more than 107 bytes gives -ENAMETOOLONG. */
int ls_listen(const char *path, int backlog, unsigned mode);
/* Lets the members of a group connect as well; -ENOENT where the system does not know it. */
int ls_share(const char *path, const char *group);
/* Accepts the next connection; -EAGAIN if there is none. */
int ls_accept(int listener);
/* Connects at once or not at all: a full queue gives -EAGAIN. */
int ls_connect(const char *path);
long ls_receive(int fd, void *buffer, size_t count);
/* Sends `count` bytes that begin at `offset` of `buffer`. */
long ls_send(int fd, const void *buffer, size_t offset, size_t count);
int ls_close(int fd);

struct ls_credentials {
    int32_t process;
    uint32_t user;
};
/* SO_PEERCRED */
int ls_peer(int fd, struct ls_credentials *credentials);

/* One descriptor to wait for. */
struct ls_waiting {
    int32_t fd;       /* -1: none */
    bool for_writing;
    bool is_ready;    /* set by ls_wait: readable, writable, closed or failed */
};
/* poll(2) over `count` descriptors, at most 64; EINTR counts as nothing ready. */
int ls_wait(struct ls_waiting *list, int count, int timeout_milliseconds);
/* A pipe that wakes a waiter: ends[0] is read. Nonblocking, close-on-exec. */
int ls_wake_pipe(int32_t ends[2]);
void ls_wake(int fd);
void ls_drain(int fd);

/* Writes the whole text to standard error. The text is lost if the stream is closed. */
void ls_write_error(const void *bytes, size_t count);

/* Blocks SIGTERM and SIGINT in this and all threads started later, ignores SIGPIPE, and gives a signalfd. */
int ls_stop_signals(void);
/* The next signal's number; -EAGAIN when there is none. */
int ls_next_signal(int fd);
/* Writes the error message as NUL-terminated text. */
void ls_error_text(int code, void *text, size_t size);
uint32_t ls_own_user(void);
int32_t ls_own_process(void);
/* Flushes the standard streams, and ends the process without exit handlers. */
_Noreturn void ls_end(int32_t status);

/* Whether a TCP port accepts a connection within the time. The name lookup has no limit. */
bool ls_tcp_accepts(const char *host, const char *port, int milliseconds);
/* 1 if this host has an address of that name, 0 if not, and -1 if the name has none. */
int ls_is_own_host(const char *host);
/* Connects to a numeric address within the time, from a port below 1024 if that is permitted.
 * The socket does not block. */
int ls_tcp_connect(const char *address, const char *port, int milliseconds);
/* The entry NAME=VALUE of the environment; NULL after the last one. */
const char *ls_environment_entry(long index);
/* Gives free heap memory back to the kernel. */
void ls_trim_heap(void);
/* Makes all threads share one heap, which can then be trimmed as a whole. */
void ls_share_heap(void);
