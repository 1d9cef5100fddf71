#!/usr/bin/env bash
# Builds and plays the demo: pulls the plug, the storage cable and the network cable of a pool on this machine.
#
# usage: scripts/demo.sh      (make demo)
#
# As root each host is a network namespace with links to pull; else the pool lives on loopback addresses.
# Exit status: that of the demo: not 0 when a guest ran twice or did not come back.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/lab-access.sh

HOLDFAST_SCOPE=demo scripts/quick.sh build
lab=${SCRATCH:-.build}-quick/release/holdfast-lab

mode=netns
if reason=$(lab_obstacle); then
    mode=loopback
    echo "demo: loopback mode, where the lab plays the cables itself: $reason."
fi
exec "$lab" demo --mode "$mode"
