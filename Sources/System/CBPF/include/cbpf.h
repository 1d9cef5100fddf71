/* The gate's program through libbpf, and what netlink says of ports and nftables. Errors are -errno. */
#ifndef HF_CBPF_H
#define HF_CBPF_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "gate_state.h"

/* A loaded program with its mapped state. It lives as long as the process. */
struct hf_gate {
    int program;
    uint32_t id;
    /* The map of the addresses' owners. */
    int owners;
    struct hf_gate_state *state;
};

/* Loads the compiled object; its gate is closed. */
int hf_gate_load(const void *object, size_t size, struct hf_gate *gate);
/* Opens the program with this id, which an earlier daemon has loaded. */
int hf_gate_adopt(uint32_t id, struct hf_gate *gate);
/* The id of the gate's program on the egress of this port; 0 for none. */
uint32_t hf_gate_on(int port);
/* Attaches by tcx, or before Linux 6.6 by clsact. The program stays when the process ends. */
int hf_gate_attach(const struct hf_gate *gate, int port);
void hf_gate_detach(uint32_t id, int port);

struct hf_owner {
    struct hf_gate_address address;
    uint8_t owner;
};

/* Makes the map `owners` hold exactly these. An address that stays is never missing. */
int hf_gate_set_owners(int owners, const struct hf_owner *items, int count);

struct hf_link {
    int index;
    char name[16];
    /* Empty for a card. */
    char kind[16];
    uint64_t address;
    bool is_loopback;
    /* The id of the network namespace with its other end, or the port below it; -1 for its own. */
    int space;
    /* The index of that other end. */
    int peer;
};

struct hf_port_address {
    /* As in `hf_gate_address`, first byte first. */
    uint8_t bytes[16];
    /* It ends unless DHCP or a router renews it. */
    bool is_leased;
};

struct hf_queue {
    int port;
    char kind[16];
    uint32_t packet_count;
};

/* These return how many there are, and fill in at most `room`. `space` is as in `hf_link`. */
int hf_links(int space, struct hf_link *links, int room);
int hf_port_addresses(struct hf_port_address *addresses, int room);
int hf_queues(struct hf_queue *queues, int room);
/* Who has made the route to this address of 4 or 16 bytes, as an RTPROT_ number. */
int hf_route_origin(const uint8_t *address, int size);
/* Removes the neighbour's entry for the next hop to that address, unless an operator has made it. */
int hf_forget_next_hop(const uint8_t *address, int size);
/* Sends an Ethernet frame on a port, and a TCP segment between two addresses of 4 or 16 bytes. */
int hf_send_frame(int port, const uint8_t *frame, size_t size);
int hf_send_segment(const uint8_t *from, const uint8_t *to, int address_size, const uint8_t *segment,
                    size_t size);
/* Whether nftables has this chain; `family` is an NFPROTO_ number. */
bool hf_has_chain(int family, const char *table, const char *chain);

#endif
