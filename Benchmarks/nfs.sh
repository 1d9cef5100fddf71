#!/usr/bin/env bash
# Measures a statefile round over NFS for 3, 16 and 64 hosts: requests, bytes on the wire and time. Also
# measures the memory left allocated after an outage with many retries.
#
# The server is nfs-ganesha in its own network namespace, on this machine's disk, behind one virtual cable.
# Both ends use real-time priority if permitted, like the daemon's storage thread and the lab's servers.
#
# Needs root, nfs-ganesha, nfs-ganesha-vfs and rpcbind. usage: Benchmarks/nfs.sh [FOLDER]; see measured.sh
set -euo pipefail
cd "$(dirname "$0")/.."
. Benchmarks/realtime.sh

program=$(Benchmarks/measured.sh "$@")
measure() {
    HOLDFAST_BENCH=1 "${realtime[@]}" "$program/holdfastPackageTests.xctest" --testing-library swift-testing --filter "$1" 2>&1
}

echo "| hosts | what | requests | bytes sent | bytes received | median | 99 % | longest |"
echo "|---|---|---|---|---|---|---|---|"
measure RoundCostTests | sed -n '/^| [0-9]/p'
measure OutageMemoryTests | sed -n '/^KiB kept/p'
