/* The gate's filter, on the egress of each port ([GATE-2]). Plugins/CompileGate compiles it. */
#include <linux/bpf.h>
#include <linux/if_ether.h>
#include <linux/pkt_cls.h>
#include <stdbool.h>

#include <bpf/bpf_endian.h>
#include <bpf/bpf_helpers.h>

#include "../CBPF/include/gate_state.h"

enum { OF_TAP = 0, INET = 2, INET6 = 10, HOP_BY_HOP = 0, TCP = 6, UDP = 17, FRAGMENT = 44, ICMP6 = 58 };
enum { NEIGHBOUR_SOLICITATION = 135, NEIGHBOUR_ADVERTISEMENT = 136 };

struct {
    __uint(type, BPF_MAP_TYPE_ARRAY);
    __uint(map_flags, BPF_F_MMAPABLE);
    __uint(max_entries, 1);
    __type(key, __u32);
    __type(value, struct hf_gate_state);
} holdfast_state SEC(".maps");

struct {
    __uint(type, BPF_MAP_TYPE_HASH);
    __uint(map_flags, BPF_F_NO_PREALLOC);
    __uint(max_entries, 32768);
    __type(key, struct hf_gate_address);
    __type(value, __u8);
} holdfast_owners SEC(".maps");

/* Up to 8 bytes of the frame as a number; 0 if the frame is shorter. */
static __always_inline __u64 field(struct __sk_buff *packet, __u32 offset, const __u32 count) {
    __u64 bytes = 0;
    bpf_skb_load_bytes(packet, offset, (char *)&bytes + 8 - count, count);
    return bpf_be64_to_cpu(bytes);
}

static __always_inline __u8 owner_of(__u64 high, __u64 low) {
    struct hf_gate_address address = {high, low};
    __u8 *owner = bpf_map_lookup_elem(&holdfast_owners, &address);
    return owner ? *owner : HF_OF_NOBODY;
}

/* Where the payload begins; its type stands just before it. The outer VLAN tag is not in the frame yet. */
static __always_inline __u32 payload(struct __sk_buff *packet) {
    __u64 type = field(packet, ETH_HLEN - 2, 2);
    return type == ETH_P_8021Q || type == ETH_P_8021AD ? ETH_HLEN + 4 : ETH_HLEN;
}

/* The source and destination port of a UDP datagram; 0 for any other frame. */
static __always_inline __u32 udp_ports(struct __sk_buff *packet, __u32 at) {
    __u64 type = field(packet, at - 2, 2);
    if (type == ETH_P_IP && field(packet, at, 1) == 0x45 && field(packet, at + 9, 1) == UDP)
        return field(packet, at + 6, 2) & 0x1fff ? 0 : field(packet, at + 20, 4);
    if (type != ETH_P_IPV6) return 0;
    __u64 next = field(packet, at + 6, 1);
    return next == UDP || next == FRAGMENT ? field(packet, at + (next == UDP ? 40 : 48), 4) : 0;
}

/* A forwarded packet has come in somewhere. One from a macvtap has the tap's socket. */
static __always_inline bool is_made_here(struct __sk_buff *packet, struct bpf_sock *socket) {
    return packet->ingress_ifindex == 0 && !(socket && socket->family == OF_TAP);
}

static __always_inline bool is_ssh_reply(struct bpf_sock *socket, volatile struct hf_gate_state *state) {
    if (!socket || (socket->family != INET && socket->family != INET6)) return false;
    __u32 port = socket->src_port;
    for (int i = 0; i < HF_GATE_SSH_PORTS; i++)
        if (port && state->ssh_ports[i] == port) return true;
    return false;
}

/* STP, LACP, LLDP, 802.1X, ARP, a DHCP client, and IPv6's neighbour discovery and MLD.

   vhost and Open vSwitch can hide that a frame is a guest's, and a proxy answers for a guest. So the
   addresses count too. A bond sends LACP from addresses that no interface has. */
static __always_inline bool is_own_link_frame(struct __sk_buff *packet) {
    __u8 sender = owner_of(~0ULL, field(packet, ETH_ALEN, ETH_ALEN));
    if (field(packet, 0, ETH_ALEN) >> 4 == 0x0180c200000) return sender != HF_OF_GUEST;
    if (sender != HF_OF_HOST) return false;
    __u32 at = payload(packet);
    switch (field(packet, at - 2, 2)) {
    case ETH_P_ARP: {
        __u64 address = field(packet, at + 14, 4);
        return !address || owner_of(0, 0xffffULL << 32 | address) == HF_OF_HOST;
    }
    case ETH_P_IP:
        return udp_ports(packet, at) == (68 << 16 | 67);
    case ETH_P_IPV6: {
        __u64 type = field(packet, at + 6, 1) == ICMP6 ? field(packet, at + 40, 1) : 0;
        if (type == NEIGHBOUR_ADVERTISEMENT)
            return owner_of(field(packet, at + 48, 8), field(packet, at + 56, 8)) == HF_OF_HOST;
        /* MLD has an option header. */
        bool is_control =
            type || field(packet, at + 6, 1) == HOP_BY_HOP || udp_ports(packet, at) == (546 << 16 | 547);
        return type == NEIGHBOUR_SOLICITATION || (is_control && field(packet, at + 24, 2) == 0xff02);
    }
    default:
        return false;
    }
}

SEC("tc") int holdfast_gate(struct __sk_buff *packet) {
    __u32 key = 0;
    volatile struct hf_gate_state *state = bpf_map_lookup_elem(&holdfast_state, &key);
    if (!state) return TC_ACT_SHOT;
    struct bpf_sock *socket = packet->sk;
    bool is_own = is_made_here(packet, socket);
    struct bpf_sock *full = is_own && socket ? bpf_sk_fullsock(socket) : 0;
    /* A firewall can change the packet's mark, but not the socket's. A copy that a bridge floods has no
       socket. The verifier refuses one load that could read either. */
    __u32 mark = *(volatile __u32 *)&packet->mark;
    if (full) mark = full->mark;
    if (is_own && mark == HF_GATE_MARK) {
        /* Inside a tunnel it has other ports, and needs neighbours that a closed gate cannot find. */
        if (full && full->protocol == UDP && udp_ports(packet, payload(packet)) >> 16 == full->src_port)
            state->heartbeat_count++;
        return TC_ACT_UNSPEC;
    }
    __u64 now = bpf_ktime_get_boot_ns();
    if ((now < state->deadline && now >= state->test_end) || state->is_retired) return TC_ACT_UNSPEC;
    bool is_ssh = (!full || full->protocol == TCP) && is_ssh_reply(socket, state);
    if (is_own && (is_ssh || is_own_link_frame(packet))) return TC_ACT_UNSPEC;
    /* A redirect to no port loses the packet as a cut cable does. TC_ACT_SHOT would make TCP give up after
       8 s, and tcx takes TC_ACT_STOLEN for "go on" (findings/tcx-stolen.sh). */
    return bpf_redirect(0, 0);
}
