#!/usr/bin/env bash
# Measures what an idle holdfastd costs in a pool of three. Prints a Markdown table.
#
# usage: Benchmarks/idle.sh BINARIES [SECONDS [PROFILE [STATEFILE]]]
set -euo pipefail
cd "$(dirname "$0")/.."
. Benchmarks/pool.sh
binaries=${1:?usage: Benchmarks/idle.sh BINARIES [SECONDS [PROFILE [STATEFILE]]]}
seconds=${2:-60} profile=${3:-fast}

pool_up "$binaries" "$profile" "${4:-}"
sleep 5
declare -A pid before
for host in "${hosts[@]}"; do
    pid[$host]=$(daemon_pid "$host")
    before[$host]=$(cpu_nanoseconds "${pid[$host]}")
done
sleep "$seconds"
echo "Idle, pool of three (netns, profile $profile${4:+, statefile on $4}), $seconds s. $(machine)"
echo
echo "| host | resident | anonymous part | CPU of one core | CPU seconds a minute |"
echo "|---|---|---|---|---|"
for host in "${hosts[@]}"; do
    used=$(($(cpu_nanoseconds "${pid[$host]}") - before[$host]))
    awk -v host="$host" -v rss="$(resident_kib "${pid[$host]}")" -v anonymous="$(anonymous_kib "${pid[$host]}")" \
        -v used="$used" -v seconds="$seconds" 'BEGIN {
            printf "| %s | %.1f MiB | %.1f MiB | %.2f %% | %.3f |\n", host, rss/1024, anonymous/1024, used/1e7/seconds, 60*used/1e9/seconds }'
done
