// libmicrohttpd, and the calls that have variable arguments or set errno.
#include <errno.h>
#include <microhttpd.h>
#include <netdb.h>
#include <stdbool.h>
#include <sys/socket.h>
#include <unistd.h>

// Returns a socket that listens at a numeric address, or -errno.
static inline int hf_http_listen(const char *host, const char *port) {
    struct addrinfo wanted = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found;
    if (getaddrinfo(host, port, &wanted, &found) != 0) return -EADDRNOTAVAIL;
    int on = 1, fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    bool listens = fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
                   bind(fd, found->ai_addr, found->ai_addrlen) == 0 && listen(fd, 16) == 0;
    int result = listens ? fd : -errno;
    if (!listens && fd >= 0) close(fd);
    freeaddrinfo(found);
    return result;
}

// Serves the socket on a new thread: at most 16 connections, 8 from one address, idle for at most 10 s.
static inline bool hf_http_serve(int fd, MHD_AccessHandlerCallback handler, void *context) {
    return MHD_start_daemon(MHD_USE_AUTO_INTERNAL_THREAD, 0, NULL, NULL, handler, context,
                            MHD_OPTION_LISTEN_SOCKET, fd, MHD_OPTION_CONNECTION_LIMIT, 16u,
                            MHD_OPTION_PER_IP_CONNECTION_LIMIT, 8u, MHD_OPTION_CONNECTION_TIMEOUT, 10u,
                            MHD_OPTION_THREAD_STACK_SIZE, (size_t)8 << 20, MHD_OPTION_END) != NULL;
}

// Swift does not import the library's enumerators under their C names.
static inline enum MHD_Result hf_http_refusal(void) { return MHD_NO; }

static inline const char *hf_http_header(struct MHD_Connection *connection, const char *name) {
    return MHD_lookup_connection_value(connection, MHD_HEADER_KIND, name);
}

// Queues a reply with a copy of the body.
static inline enum MHD_Result hf_http_reply(struct MHD_Connection *connection, unsigned status,
                                            const char *type, const char *body, size_t size) {
    struct MHD_Response *reply = MHD_create_response_from_buffer(size, (void *)body, MHD_RESPMEM_MUST_COPY);
    if (!reply) return MHD_NO;
    MHD_add_response_header(reply, MHD_HTTP_HEADER_CONTENT_TYPE, type);
    MHD_add_response_header(reply, MHD_HTTP_HEADER_ALLOW, "GET, HEAD");
    enum MHD_Result result = MHD_queue_response(connection, status, reply);
    MHD_destroy_response(reply);
    return result;
}
