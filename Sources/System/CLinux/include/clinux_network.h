/* UDP, carrier of interfaces, ICMP echo. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* An address with its port. family 4 or 6; an IPv4 address uses the first four bytes. */
struct hf_address {
    int32_t family;
    uint16_t port;   /* host byte order */
    uint32_t scope;  /* interface index of a link-local IPv6 address, else 0 */
    uint8_t bytes[16];
};

/* Parses a numeric address without DNS: "10.0.0.1", "fd00::1", "fe80::1%eth0". The port is not changed.
   Returns -EINVAL for other text. */
int hf_address_parse(const char *text, struct hf_address *address);
/* Writes the address as NUL-terminated text, without the port. */
int hf_address_text(const struct hf_address *address, char *text, size_t size);

/* Opens a nonblocking UDP socket bound to `address`, which need not be configured yet (IP_FREEBIND). Buffer
   sizes are in bytes and include the kernel's overhead per datagram, as in socket(7). */
int hf_udp_open(const struct hf_address *address, int receive_buffer, int send_buffer);
/* Makes the kernel drop datagrams from higher source ports, before they take space in the socket's buffer. */
int hf_udp_admit_ports_up_to(int fd, unsigned highest);
/* The actual size of the socket's send buffer in bytes. */
int hf_udp_send_buffer(int fd);
/* sendto; the whole datagram or an error. */
long hf_udp_send(int fd, const void *bytes, size_t count, const struct hf_address *to);
/* recvfrom; the real length of the datagram, even if it is longer than `count` (MSG_TRUNC). */
long hf_udp_receive(int fd, void *bytes, size_t count, struct hf_address *from);
/* The port that a socket is bound to. */
int hf_udp_port(int fd);

/* A netlink socket that reports link changes. Nonblocking. */
int hf_link_watch_open(void);
/* Asks for the state of all interfaces; the answers come through hf_link_watch_next. */
int hf_link_watch_request(int fd);

struct hf_link_change {
    int32_t index;       /* interface index; 0 ends the answer to hf_link_watch_request */
    bool removed;        /* RTM_DELLINK */
    bool is_up;          /* administratively up */
    bool has_carrier;    /* lower layer up */
    uint32_t carrier_ups; /* how often it gained its carrier since it was created */
    char name[16];       /* NUL-terminated */
};
/* Reads one packet and stores up to `capacity` changes. Returns their number, -EAGAIN if no packet waits, or
   -ENOBUFS if the kernel dropped some (repeat the request). `buffer` needs at least 32 KiB. */
int hf_link_watch_next(int fd, void *buffer, size_t size, struct hf_link_change *changes, int capacity);
/* The MAC address that a card has from its maker; 0 if it has none. */
uint64_t hf_permanent_address(const char *name);
/* Interface index of a name; -errno. */
int hf_link_index(const char *name);
/* MTU of an interface; -errno. */
int hf_link_mtu(const char *name);

/* An interface of this host (family 0), or one of its addresses (family 4 or 6). */
struct hf_own_address {
    struct hf_address address; /* port 0 */
    char name[16];             /* of the interface; NUL-terminated */
};
/* All interfaces and their addresses: stores up to `capacity` and returns how many there are; -errno.
   getifaddrs. */
int hf_own_addresses(struct hf_own_address *list, int capacity);

/* Opens a nonblocking socket that receives a copy of each datagram sent to `address` and its port. The socket
   bound there still gets the datagram. Returns -EADDRNOTAVAIL if this host has no such address, and -EPERM
   without CAP_NET_RAW. It is a raw socket with a packet filter: see raw(7) and socket(7). */
int hf_udp_tap_open(const struct hf_address *address);
/* Stores up to `count` bytes of the next datagram, and its sender. Returns its length or -errno. */
long hf_udp_tap_receive(int fd, int family, void *bytes, size_t count, struct hf_address *from);

/* ICMP echo socket for `family`: a ping socket, else a raw one. Nonblocking. `raw` tells which. */
int hf_echo_open(int32_t family, const struct hf_address *source, bool *raw);
/* Sends one echo request. */
int hf_echo_send(int fd, const struct hf_address *to, uint16_t identifier, uint16_t sequence);
/* Sends an echo request of `size` bytes (16 to 1500, even) that must not be fragmented. */
int hf_echo_send_whole(int fd, const struct hf_address *to, uint16_t identifier, uint16_t sequence,
                       size_t size);
/* The address of this host that packets to `to` come from. It sends nothing. */
int hf_route_source(const struct hf_address *to, struct hf_address *source);
/* Next packet: 1 = an echo reply from `from` with this sequence, 0 = something else, -EAGAIN when there is
   none. On a raw socket only replies that carry `identifier` count. */
int hf_echo_receive(int fd, int32_t family, bool raw, const struct hf_address *from, uint16_t identifier,
                    uint16_t *sequence);

/* Makes a tap device that lasts as long as the nonblocking descriptor that is returned; -errno. Only IPv4
   datagrams for the UDP `port` can be read from it. See the kernel's networking/tuntap.rst. */
int hf_tap_device_open(const char *name, uint16_t port);
