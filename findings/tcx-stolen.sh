#!/usr/bin/env bash
# A BPF program that returns TC_ACT_STOLEN stops a packet under clsact. Attached by tcx, it lets the packet out.
#
# Versions: Linux 7.3 (tcx exists since 6.6) and libbpf 1.1.2 (Debian 12).
# Behaviour: tcx is the newer way to attach the same programs, and loads them without a complaint. But it knows only four
#   verdicts, and takes every other for "go on". TC_ACT_STOLEN is the usual way to lose a packet without an error for its
#   sender. A redirect to no interface does that under both.
# Holdfast: its gate redirects (gate.bpf.c; test_gate.py).
# Needs: root, Debian 12 on Linux 6.6 or later, cc.
set -euo pipefail

seen='clsact, stolen: 0 of 5 frames arrive
clsact, redirect: 0 of 5 frames arrive
tcx, stolen: 5 of 5 frames arrive
tcx, redirect: 0 of 5 frames arrive'

. "$(dirname "$0")/lib/frame.bash"
install_debs libbpf-dev=1:1.1.2-0+deb12u1 libbpf1=1:1.1.2-0+deb12u1

cat >trial.c <<'END'
#include <bpf/bpf.h>
#include <bpf/libbpf.h>
#include <linux/if_packet.h>
#include <linux/pkt_cls.h>
#include <net/if.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define SET(register, value) {BPF_ALU64 | BPF_MOV | BPF_K, register, 0, 0, value}
#define EXIT {BPF_JMP | BPF_EXIT}

int main(int count, char **words) {
    struct bpf_insn stolen[] = {SET(0, TC_ACT_STOLEN), EXIT};
    struct bpf_insn redirect[] = {SET(1, 0), SET(2, 0), {BPF_JMP | BPF_CALL, 0, 0, 0, BPF_FUNC_redirect}, EXIT};
    int steals = !strcmp(words[2], "stolen"), near = if_nametoindex("near"), arrived = 0;
    int program = bpf_prog_load(BPF_PROG_TYPE_SCHED_CLS, NULL, "MIT", steals ? stolen : redirect, steals ? 2 : 4, NULL);
    LIBBPF_OPTS(bpf_tc_hook, hook, .ifindex = near, .attach_point = BPF_TC_EGRESS);
    LIBBPF_OPTS(bpf_tc_opts, filter, .prog_fd = program);
    /* 47 is BPF_TCX_EGRESS. */
    if (strcmp(words[1], "tcx") ? bpf_tc_hook_create(&hook) || bpf_tc_attach(&hook, &filter)
                                : bpf_prog_attach(program, near, 47, 0))
        return perror("attach"), 1;

    struct sockaddr_ll to = {AF_PACKET, htons(0x88b5), near, .sll_halen = 6}, at = to;
    at.sll_ifindex = if_nametoindex("far");
    int out = socket(AF_PACKET, SOCK_DGRAM, 0), in = socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK, 0);
    char bytes[64] = {0};
    bind(in, (struct sockaddr *)&at, sizeof at);
    for (int i = 0; i < 5; i++) sendto(out, bytes, sizeof bytes, 0, (struct sockaddr *)&to, sizeof to);
    usleep(300000);
    while (read(in, bytes, sizeof bytes) > 0) arrived++;
    printf("%s, %s: %d of 5 frames arrive\n", words[1], words[2], arrived);
}
END
cc -o trial trial.c -Iroot/usr/include "$libraries/libbpf.so.1"

play() {
    for way in clsact tcx; do
        for verdict in stolen redirect; do
            ip link add near up type veth peer far
            ip link set far up
            sleep 0.2
            ./trial "$way" "$verdict"
            ip link delete near
        done
    done
}
compare
