/* What the daemon and the gate's program share. A daemon adopts an earlier daemon's program, so a
   change of this layout needs a new name for the program. */
#ifndef HF_GATE_STATE_H
#define HF_GATE_STATE_H

#include <linux/types.h>

/* The SO_MARK of the daemon's sockets. */
#define HF_GATE_MARK 0x46
#define HF_GATE_SSH_PORTS 8

struct hf_gate_state {
    /* The gate is closed from this instant on, in nanoseconds of CLOCK_BOOTTIME. */
    __u64 deadline;
    /* A test also closes it before this instant. */
    __u64 test_end;
    /* The deadline by the daemon's clock. */
    __s64 lease_end;
    /* How many heartbeats have left in a way that a closed gate allows. */
    __u64 heartbeat_count;
    /* The daemon has removed the program. A copy that has left the namespace with its port closes nothing. */
    __u64 is_retired;
    __u32 ssh_ports[HF_GATE_SSH_PORTS];
};

/* An IPv6 address, an IPv4 address as ::ffff:a.b.c.d, or a MAC address after 64 bits that are set. */
struct hf_gate_address {
    __u64 high, low;
};

enum { HF_OF_NOBODY, HF_OF_HOST, HF_OF_GUEST };

#endif
