#!/usr/bin/env bash
# Builds and plays Tests/Integration/demo. Where no lab can run, the simulator plays the same story.
#
# usage: scripts/demo.sh      (make demo)
# Exit status: not 0 when a VM ran twice or did not come back.
set -euo pipefail
cd "$(dirname "$0")/.."
programs=${SCRATCH:-.build}-quick/release

# On a terminal, sudo may ask for a password.
root=(scripts/as-root.sh)
if [ "$(id -u)" -ne 0 ] && [ -t 0 ] && sudo -v 2>/dev/null; then root=(sudo); fi

if reason=$("${root[@]}" Tests/Integration/demo --check 2>&1); then
    HOLDFAST_SCOPE=demo scripts/quick.sh build
    exec "${root[@]}" Tests/Integration/demo "$programs"
fi

HOLDFAST_SCOPE='test' scripts/quick.sh build --product holdfast-sim
echo "No real hosts can run here: $reason."
echo "So this is a SIMULATION of the same story. It runs Holdfast's own decisions, on simulated hosts, VMs and cables."
story=Tests/Scenarios/operators/demo.scenario
trace=$("$programs/holdfast-sim" run --trace "$story") || { echo "$trace"; exit 1; }
{
    awk '$1 == "at" { time = $2; $1 = $2 = ""; printf "%6.1fs ==%s\n", time, $0 }' "$story"
    grep -E 'starts vm|storage|is fenced|isolat' <<<"$trace" | sed -n 's/: .*//; s/isolationEnded/is back/; s/isolated/is cut off, and waits/; /^ /p'
} | LC_ALL=C sort -sn
echo "No VM ran twice, and each came back."
