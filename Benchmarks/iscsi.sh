#!/usr/bin/env bash
# Measures a statefile round over iSCSI for 3, 16 and 64 hosts: commands, bytes on the wire, time and heap
# allocations.
#
# The target is Debian's tgt in a network namespace of its own, on this machine's disk, behind a virtual cable.
# Both ends use real-time priority if permitted, like the daemon's storage thread and the lab's servers.
#
# Needs root and tgt. usage: Benchmarks/iscsi.sh [FOLDER]; see measured.sh
set -euo pipefail
cd "$(dirname "$0")/.."
. Benchmarks/realtime.sh

namespace="hfbench$$"
control=$((1000 + $$ % 30000))
folder=$(mktemp -d /tmp/holdfast-bench-XXXXXX)
target=""

finish() {
    [ -z "$target" ] || kill -KILL "$target" 2>/dev/null || true
    ip netns del "$namespace" 2>/dev/null || true
    rm -rf "$folder"
}
trap finish EXIT

program=$(Benchmarks/measured.sh "$@")

echo "| hosts | what | commands | bytes sent | bytes received | median | 99 % | longest |"
echo "|---|---|---|---|---|---|---|---|"
HOLDFAST_BENCH=1 "${realtime[@]}" "$program/holdfastPackageTests.xctest" --testing-library swift-testing \
    --filter CostOfARoundTests 2>&1 | sed -n '/^| [0-9]/p'

# tgtd listens inside the namespace, and is reached through the namespace's loopback.
ip netns add "$namespace"
ip -n "$namespace" link set lo up
mkdir -p /var/run/tgtd
ip netns exec "$namespace" "${realtime[@]}" tgtd -f -C "$control" --iscsi portal=127.0.0.1:3260 >/dev/null 2>&1 &
target=$!
administer() { tgtadm -C "$control" --lld iscsi "$@"; }
for _ in $(seq 100); do
    administer --mode sys --op show >/dev/null 2>&1 && break
    sleep 0.1
done
truncate -s 16M "$folder/unit"
administer --mode target --op new --tid 1 -T iqn.2026-01.invalid.holdfast:bench
administer --mode logicalunit --op new --tid 1 --lun 1 -b "$folder/unit"
administer --mode target --op bind --tid 1 -I ALL
ip netns exec "$namespace" "${realtime[@]}" "$program/holdfast-alloc-check" --iscsi iscsi://127.0.0.1/iqn.2026-01.invalid.holdfast:bench/1
