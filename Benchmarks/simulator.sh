#!/usr/bin/env bash
# Measures the simulator's speed in pool-hours per second on all cores, and per second of CPU time.
#
# usage: Benchmarks/simulator.sh BINARIES [SEEDS [--managers]]
set -euo pipefail

sim=${1:?usage: Benchmarks/simulator.sh BINARIES [SEEDS [--managers]]}/holdfast-sim
seeds=${2:-1..32}
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT

# Only the speed matters here, so the swarm's findings are ignored.
TIMEFORMAT='%R %U %S'
{ time "$sim" swarm --seeds "$seeds" --hosts 2..5 --hours 2 --keep-going --found "$folder" --json "${@:3}" \
    >"$folder/report" 2>"$folder/errors" || [ $? = 1 ]; } 2>"$folder/time"
[ -s "$folder/report" ] || { cat "$folder/errors" >&2; exit 1; }

hours=$(awk -F'[:,]' '/"poolHours"/ {print $2}' "$folder/report")
read -r elapsed user system <"$folder/time"
awk -v hours="$hours" -v elapsed="$elapsed" -v cpu="$(awk "BEGIN {print $user + $system}")" -v cores="$(nproc)" 'BEGIN {
    printf "seeds '"$seeds"': %.1f pool-hours in %.1f s on %d cores: %.2f a second (bar: 2.22); %.2f a second of CPU time\n",
        hours, elapsed, cores, hours / elapsed, hours / cpu
}'
