/* What the daemon and the gate's program share. A daemon adopts an earlier version's program, so a
   change of this layout needs a new name for the program. */
#ifndef HF_GATE_STATE_H
#define HF_GATE_STATE_H

#include <linux/types.h>

/* The SO_MARK of the daemon's sockets. */
#define HF_GATE_MARK 0x46
#define HF_GATE_ADDRESSES 32
#define HF_GATE_SSH_PORTS 4

struct hf_gate_state {
    /* The gate is closed from this instant on, in nanoseconds of CLOCK_BOOTTIME. */
    __u64 deadline;
    /* A test also closes it before this instant. */
    __u64 test_end;
    /* The deadline by the daemon's clock. */
    __s64 lease_end;
    __u64 has_seen_mark;
    /* The host's own MAC addresses, first byte highest; 0 for none. */
    __u64 addresses[HF_GATE_ADDRESSES];
    __u32 ssh_ports[HF_GATE_SSH_PORTS];
};

#endif
