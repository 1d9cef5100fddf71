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

struct hf_link {
    int index;
    char name[16];
    /* Empty for a card. */
    char kind[16];
    uint64_t address;
    bool is_loopback;
    /* Its other end, or the port below it, is in another network namespace. */
    bool leads_elsewhere;
};

struct hf_queue {
    int port;
    char kind[16];
    uint32_t packet_count;
};

/* Both return how many there are, and fill in at most `room`. */
int hf_links(struct hf_link *links, int room);
int hf_queues(struct hf_queue *queues, int room);
/* Whether nftables has this chain; `family` is an NFPROTO_ number. */
bool hf_has_chain(int family, const char *table, const char *chain);

#endif
