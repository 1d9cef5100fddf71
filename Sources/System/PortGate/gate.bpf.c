/* The gate's filter, on the egress of each port ([GATE-2]). Plugins/CompileGate compiles it. */
#include <linux/bpf.h>
#include <linux/if_ether.h>
#include <linux/pkt_cls.h>
#include <stdbool.h>

#include <bpf/bpf_endian.h>
#include <bpf/bpf_helpers.h>

#include "../CBPF/include/gate_state.h"

enum { INET = 2, INET6 = 10, UDP = 17, ICMP6 = 58 };
enum { NEIGHBOUR_SOLICITATION = 135, NEIGHBOUR_ADVERTISEMENT = 136 };

struct {
    __uint(type, BPF_MAP_TYPE_ARRAY);
    __uint(map_flags, BPF_F_MMAPABLE);
    __uint(max_entries, 1);
    __type(key, __u32);
    __type(value, struct hf_gate_state);
} holdfast_state SEC(".maps");

/* Up to 6 bytes of the frame as a number; 0 if the frame is shorter. */
static __always_inline __u64 field(struct __sk_buff *packet, __u32 offset, const __u32 count) {
    __u64 bytes = 0;
    bpf_skb_load_bytes(packet, offset, (char *)&bytes + 8 - count, count);
    return bpf_be64_to_cpu(bytes);
}

static __always_inline bool is_ssh_reply(struct __sk_buff *packet, volatile struct hf_gate_state *state) {
    struct bpf_sock *socket = packet->sk;
    if (!socket || (socket->family != INET && socket->family != INET6)) return false;
    __u32 port = socket->src_port;
    for (int i = 0; i < HF_GATE_SSH_PORTS; i++)
        if (port && state->ssh_ports[i] == port) return true;
    return false;
}

static __always_inline bool is_from_host(struct __sk_buff *packet, volatile struct hf_gate_state *state) {
    __u64 source = field(packet, ETH_ALEN, ETH_ALEN);
    for (int i = 0; i < HF_GATE_ADDRESSES; i++)
        if (source && state->addresses[i] == source) return true;
    return false;
}

/* ARP, STP, LACP, LLDP, 802.1X, a DHCP client, and IPv6's neighbour discovery and link-local multicast. */
static __always_inline bool is_link_traffic(struct __sk_buff *packet) {
    if (field(packet, 0, ETH_ALEN) >> 4 == 0x0180c200000) return true;
    switch (bpf_ntohs(packet->protocol)) {
    case ETH_P_ARP:
        return true;
    case ETH_P_IP:
        return field(packet, ETH_HLEN, 1) == 0x45 && field(packet, ETH_HLEN + 9, 1) == UDP &&
               (field(packet, ETH_HLEN + 6, 2) & 0x1fff) == 0 &&
               field(packet, ETH_HLEN + 20, 4) == (68 << 16 | 67);
    case ETH_P_IPV6: {
        __u64 type = field(packet, ETH_HLEN + 6, 1) == ICMP6 ? field(packet, ETH_HLEN + 40, 1) : 0;
        return type == NEIGHBOUR_SOLICITATION || type == NEIGHBOUR_ADVERTISEMENT ||
               field(packet, ETH_HLEN + 24, 2) == 0xff02;
    }
    default:
        return false;
    }
}

SEC("tc") int holdfast_gate(struct __sk_buff *packet) {
    __u32 key = 0;
    volatile struct hf_gate_state *state = bpf_map_lookup_elem(&holdfast_state, &key);
    if (!state) return TC_ACT_SHOT;
    if (packet->mark == HF_GATE_MARK) {
        if (!state->has_seen_mark) state->has_seen_mark = 1;
        return TC_ACT_UNSPEC;
    }
    __u64 now = bpf_ktime_get_boot_ns();
    if (now < state->deadline && now >= state->test_end) return TC_ACT_UNSPEC;
    if (is_ssh_reply(packet, state) || (is_from_host(packet, state) && is_link_traffic(packet)))
        return TC_ACT_UNSPEC;
    /* A redirect to no port loses the packet as a cut cable does. TC_ACT_SHOT would make TCP give up after
       8 s, and tcx takes TC_ACT_STOLEN for "go on" (findings/tcx-stolen.sh). */
    return bpf_redirect(0, 0);
}
