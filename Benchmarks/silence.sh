#!/usr/bin/env bash
# Measures the heartbeat gaps between surviving hosts after half of the pool loses power. It uses 64 network
# namespaces on one switch, each with holdfastd's sockets and heartbeat schedule. Prints a Markdown table.
#
# usage: Benchmarks/silence.sh BINARIES [SECONDS] [HOSTS] [PROFILE] [NETWORKS]
#   SECONDS   how long to measure after the power cut, default 1200
#   HOSTS     default 64; the first half of them loses its power
#   PROFILE   conservative, default or fast
#   NETWORKS  heartbeat networks, 1 to 4, default 1
#
# The first row uses the kernel's default send buffer, as Holdfast once did, and runs for at most two minutes.
# Needs root. It creates and removes namespaces named hfs-*, and sends nothing outside them.
set -euo pipefail
cd "$(dirname "$0")/.."
. Benchmarks/pool.sh
. Benchmarks/realtime.sh
binaries=$(realpath "${1:?usage: Benchmarks/silence.sh BINARIES [SECONDS] [HOSTS] [PROFILE] [NETWORKS]}")
seconds=${2:-1200} host_count=${3:-64} profile=${4:-default} networks=${5:-1}
[ "$(id -u)" -eq 0 ] || { echo "silence: skipped: it needs root for its namespaces" >&2; exit 2; }
work=$(mktemp -d)
declare -A process=()

# end_host HOST: ends the host's process without a message from the shell.
end_host() {
    { kill -KILL "${process[$1]}" && wait "${process[$1]}"; } 2>/dev/null || true
    unset "process[$1]"
}

clear_away() {
    local host
    for host in "${!process[@]}"; do end_host "$host"; done
    for host in switch $(seq "$host_count"); do ip netns del "hfs-$host" 2>/dev/null || true; done
}
trap 'clear_away; rm -rf "$work"' EXIT

# build: creates the switch, and one namespace per host with one cable per network.
build() {
    local host network
    ip netns add hfs-switch
    for network in $(seq 0 $((networks - 1))); do
        echo "link add br$network type bridge stp_state 0 forward_delay 0 mcast_snooping 0"
        echo "link set br$network up"
    done | ip -n hfs-switch -batch -
    for host in $(seq "$host_count"); do
        ip netns add "hfs-$host"
        for network in $(seq 0 $((networks - 1))); do
            echo "link add port$network-$host type veth peer name eth$network netns hfs-$host"
            echo "link set port$network-$host master br$network"
            echo "link set port$network-$host up"
        done | ip -n hfs-switch -batch -
        for network in $(seq 0 $((networks - 1))); do
            echo "addr add 10.90.$network.$host/24 dev eth$network"
            echo "link set eth$network up"
        done | ip -n "hfs-$host" -batch -
    done
}

# cut_power HOSTS: removes their cables at the same instant, then ends their processes.
cut_power() {
    local host network
    for host in $(seq "$1"); do
        for network in $(seq 0 $((networks - 1))); do echo "link del port$network-$host"; done
    done | ip -n hfs-switch -batch -
    for host in $(seq "$1"); do end_host "$host"; done
}

# measure BUFFER SECONDS: one row of the table.
measure() {
    local host start dead=$((host_count / 2))
    build
    start=$(($(date +%s) + 20))
    for host in $(seq "$host_count"); do
        ip netns exec "hfs-$host" "${realtime[@]}" "$binaries/holdfast-silence-check" own=$((host - 1)) hosts="$host_count" \
            networks="$networks" profile="$profile" buffer="$1" from="$start" until=$((start + $2)) >"$work/$host" &
        process[$host]=$!
    done
    while [ "$(date +%s)" -lt "$start" ]; do sleep 0.1; done
    cut_power "$dead"
    for host in "${!process[@]}"; do
        wait "${process[$host]}" || { echo "silence: host $host: $(cat "$work/$host")" >&2; exit 1; }
    done
    process=()
    clear_away
    for host in $(seq $((dead + 1)) "$host_count"); do cat "$work/$host"; done \
        | awk -v dead="$dead" -v buffer="$1" -v seconds="$2" '
            $1 == "silence" && $3 >= dead {
                pairs++
                if ($4 > longest) { longest = $4; at = $5 }
                if ($4 >= 2000) long++
            }
            $1 == "network" { sent += $4; full += $5; room = $6 }
            END {
                printf "| %s, %d bytes | %d s | %d | %.2f s, ended after %.0f s | %d | %d of %d |\n", buffer, room,
                    seconds, pairs, longest / 1000, at / 1000, long, full, sent + full
            }'
}

echo "$((host_count / 2)) of $host_count hosts lose their power at one instant; profile $profile, $networks network(s). $(machine)"
echo
echo "| send buffer | measured | living pairs | longest silence | pairs silent for 2 s or more | heartbeats not sent |"
echo "|---|---|---|---|---|---|"
measure ordinary $((seconds < 120 ? seconds : 120))
measure large "$seconds"
