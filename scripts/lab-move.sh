#!/usr/bin/env bash
# Moves a lab pool to another statefile and back while its VMs run. It kills the command at each step, and
# cuts a host's power during a move. No VM may stop or run twice, and the pool must recover by itself.
#
# usage: scripts/lab-move.sh BINARIES [file|nfs|iscsi] [STEP...]      (root; without steps: all)
#
# Exit status: 0 passed; 2 timed out; 1 any other failure.
set -euo pipefail

binaries=$(realpath "${1:?usage: scripts/lab-move.sh BINARIES [file|nfs|iscsi] [STEP...]}")
kind=${2:-file}
shift $(($# > 2 ? 2 : $#))
id=${HOLDFAST_LAB_ID:-move}
profile=${HOLDFAST_LAB_PROFILE:-fast}
root=/run/holdfast-lab/$id
hosts="lab1 lab2 lab3"
lab() { "$binaries/holdfast-lab" "$@" --id "$id"; }
# on HOST COMMAND...: runs a holdfast command on that host.
on() { ip netns exec "hfl-$id-$1" "$binaries/holdfast" "${@:2}" --run-directory "$root/$1/run"; }
status() { on "$1" status --json 2>/dev/null || true; }
place() { status "$1" | sed -n '/"statefile" : {/,/^  }/s/^    "path" : "\(.*\)",*/\1/p'; }
is_on() { status "$1" | grep -q "^  \"poolState\" : \"active\"" && status "$1" | grep -q "^  \"phase\" : \"member\""; }
all_on() { for host in $hosts; do is_on "$host" && [ "$(place "$host")" = "$1" ] || return 1; done; }
together() { all_on "$(place lab1)"; }
each_on() { for host in $hosts; do is_on "$host" || return 1; done; }
# Prints the PID of every VM, as seen from this machine. An unchanged PID shows that the VM kept running.
processes() { cat "$(grep cgroup2 /proc/self/mounts | head -1 | cut -d' ' -f2)/holdfast-lab-$id"/*/guests/vm-*/cgroup.procs | sort; }
machines() { [ "$(on "${1:-lab1}" vm list --json 2>/dev/null | sed -n '/^  "vms" :/,$p' | grep -c '"state" : "running"')" = 3 ]; }
# fail WORDS [STATUS]: use status 2 for a timeout.
fail() {
    echo "lab-move: $1" >&2
    for host in $hosts; do on "$host" status >&2 || true; done
    exit "${2:-1}"
}
# within SECONDS COMMAND...: waits until it succeeds, and records how long that took.
within() {
    local limit=$1 began=$SECONDS
    shift
    until "$@" >/dev/null 2>&1; do
        [ $((SECONDS - began)) -lt "$limit" ] || fail "not within $limit s: $*" 2
        sleep 0.3
    done
    took=$((SECONDS - began))
}
move() { on lab1 statefile move "$@" --yes --config "$root/lab1/holdfast.toml" --by lab-move; }

# Prints the statefile that the pool is not using.
other() { [ "$(place lab1)" = "$second" ] && echo "$first" || echo "$second"; }

there_and_back() {
    local before target
    before=$(processes)
    for _ in 1 2; do
        target=$(other)
        echo "== to $target"
        move "$target"
        within 30 all_on "$target"
        [ "$(processes)" = "$before" ] || fail "a machine did not run on"
    done
}

refusals() {
    echo "== what is refused changes nothing"
    local here
    here=$(place lab1)
    move "$(other)" --dry-run
    if move "/nowhere/at/all"; then fail "there is no such place"; fi
    if move "$here-elsewhere/x"; then fail "there is no such place"; fi
    within 5 all_on "$here"
}

# said WORDS LOG PID: waits until the command has printed these words.
said() {
    until grep -q "$1" "$2"; do
        kill -0 "$3" 2>/dev/null || grep -q "$1" "$2" || { cat "$2"; fail "the command ended before it said '$1'"; }
        sleep 0.02
    done
}

# cut_off WORDS: kills the command when it announces this step.
cut_off() {
    local target before log=$root/move.log pid
    target=$(other)
    before=$(processes)
    echo "== killed at: $1"
    : >"$log"
    move "$target" >"$log" 2>&1 &
    pid=$!
    said "$1" "$log" "$pid"
    # Kill the command itself, which runs below this shell and 'ip'.
    pkill -KILL -P "$pid" 2>/dev/null || true
    kill -KILL "$pid" 2>/dev/null || true
    wait "$pid" 2>/dev/null || true
    # Wait for its last request to take effect.
    sleep 3
    within 180 together
    echo "the pool is whole again after $took s, on $(place lab1)"
    [ "$(processes)" = "$before" ] || fail "a machine did not run on"
}

cuts() {
    cut_off "every host tries"
    cut_off "switched off"
    cut_off "every host stops using"
    cut_off "copied and read back"
    cut_off "the hosts follow"
}

taken_up() {
    local target log=$root/move.log pid
    target=$(other)
    echo "== killed, and ordered again at once"
    : >"$log"
    move "$target" >"$log" 2>&1 &
    pid=$!
    said "every host stops using" "$log" "$pid"
    pkill -KILL -P "$pid" 2>/dev/null || true
    wait "$pid" 2>/dev/null || true
    move "$target"
    within 60 all_on "$target"
}

plug() {
    local target log=$root/move.log pid
    target=$(other)
    echo "== lab3 loses its power while the hosts stop"
    : >"$log"
    move "$target" >"$log" 2>&1 &
    pid=$!
    said "switched off" "$log" "$pid"
    lab fault power-off lab3
    wait "$pid" || true
    cat "$log"
    lab fault power-on lab3
    within 180 together
    echo "whole again after $took s, on $(place lab1)"
    within 60 machines
    echo "== lab3 loses its power once the new statefile is declared"
    target=$(other)
    : >"$log"
    move "$target" >"$log" 2>&1 &
    pid=$!
    said "the hosts follow" "$log" "$pid"
    lab fault power-off lab3
    sleep 5
    lab fault power-on lab3
    wait "$pid" || true
    cat "$log"
    within 180 all_on "$target"
    within 60 machines
}

afterwards() {
    echo "== the master dies: its machines are restarted by the record on the new statefile"
    local master survivor
    master=$(status lab1 | sed -n 's/^  "master" : "\(.*\)",/\1/p')
    survivor=$([ "$master" = lab1 ] && echo lab2 || echo lab1)
    lab fault power-off "$master"
    within 30 eval "! machines $survivor"
    within 60 machines "$survivor"
    echo "after $took s"
    lab fault power-on "$master"
    within 90 together
}

lab down >/dev/null 2>&1 || true
trap 'lab down >/dev/null 2>&1 || true' EXIT
lab up --hosts 3 --statefile "$kind" --profile "$profile"
within 90 each_on
first=$(place lab1)
case $kind in
file)
    # Each host has its own path to the lab's disks, but a move needs a path that all hosts share.
    first=$root/disks/first-statefile
    second=$root/disks/second-statefile
    move "$second"
    within 30 all_on "$second"
    ;;
nfs) second=${first/statefile\?/statefile\/second\?} ;;
iscsi) second=${first%/1}/2 ;;
esac
for step in "${@:-there_and_back refusals cuts taken_up plug afterwards}"; do
    for one in $step; do "$one"; done
done
lab check
echo "lab-move: on $kind; no machine ran twice"
