#!/usr/bin/env bash
# Tests operator tasks in a lab of three hosts: lists, losing and regaining failure tolerance, backup, hooks,
# a shutdown inside a VM, and turning high availability off and on. It also covers a host that cannot be
# armed, and a host that reboots in maintenance while the pool must tolerate a failure.
#
# usage: scripts/lab-pool.sh BINARIES [STEP...]      (root; without steps: all)
#
# Exit status: 0 passed; 1 a VM ran twice, or the checker cannot decide; 2 any other failure, which a busy
# machine can cause.
set -euo pipefail

binaries=$(realpath "${1:?usage: scripts/lab-pool.sh BINARIES [STEP...]}")
shift
id=${HOLDFAST_LAB_ID:-pool}
folder=/run/holdfast-lab/$id
lab() { "$binaries/holdfast-lab" "$@" --id "$id"; }
# on HOST COMMAND...: runs a holdfast command on that host.
on() { "$binaries/holdfast" "${@:2}" --run-directory "$folder/$1/run"; }
fail() {
    echo "lab-pool: $1" >&2
    for host in lab1 lab2 lab3; do on "$host" host list >&2 || true; done
    on lab1 vm list >&2 || true
    exit 2
}

# within SECONDS WORDS...: tries the command until it succeeds; prints how long that took.
within() {
    local limit=$1 began=$SECONDS
    shift
    until "$@" >/dev/null 2>&1; do
        [ $((SECONDS - began)) -lt "$limit" ] || fail "not within $limit s: $*"
        sleep 0.3
    done
    took=$((SECONDS - began))
}
# state VM: prints the state that 'vm list' shows.
state() { on lab1 vm list --color never | awk -v name="$1" '$1 == name { print $2 }'; }
place() { on lab1 vm list --color never | awk -v name="$1" '$1 == name { print $3 }'; }
runs() { [ "$(state "$1")" = running ]; }
is_off() { [ "$(state "$1")" = off ]; }
pool_is() { { on lab1 status --json || true; } | grep -q "^  \"poolState\" : \"$1\""; }
all_run() { runs vm-db && runs vm-web && runs vm-batch; }
# guest VM: prints its PID, as seen from this machine.
guest() {
    local pid
    for pid in $(cat "$(grep cgroup2 /proc/self/mounts | head -1 | cut -d' ' -f2)/holdfast-lab-$id"/*/guests/"$1"*/cgroup.procs); do
        echo "$pid"
    done
}
ledger_count() { on lab1 vm ledger --json | grep -c "\"kind\" : \"$1\"" || true; }

lists() {
    on lab1 host list
    on lab2 pool status || true
    on lab3 vm list
    [ "$(on lab2 host list --json | grep -c '"state" : "member"')" = 3 ] || fail "three members are expected"
    on lab1 plan --save "$folder/pool.json"
    "$binaries/holdfast" plan --from "$folder/pool.json" --failures 1 --explain
}

# told EVENT HOST: how often the host has logged the event.
told() { { on "$2" events --last 2000 --json || true; } | grep -c "\"name\" *: *\"$1\"" || true; }
has_told() { [ "$(told "$1" "$2")" -ge "$3" ]; }

promise() {
    local broken kept
    broken=$(told over-committed lab1) kept=$(told plan-holds lab1)
    on lab1 pool set ha-host-failures-to-tolerate=1
    within 30 on lab1 pool status
    if on lab1 vm set vm-db memory=5GiB; then fail "no host has 5 GiB, so the promise was to stand in the way"; fi
    on lab1 pool set ha-allow-overcommit=true
    on lab1 vm set vm-db memory=5GiB
    within 30 has_told over-committed lab1 $((broken + 1))
    echo "the pool is over-committed: told after $took s"
    if on lab1 pool status; then fail "the pool was to be over-committed"; fi
    on lab1 vm set vm-db memory=512MiB
    within 30 has_told plan-holds lab1 $((kept + 1))
    echo "the promise holds again: told after $took s"
    on lab1 events --last 2000 --level notice | grep 'host failure' | tail -2
    on lab1 pool set ha-host-failures-to-tolerate=none ha-allow-overcommit=false
}

hooks() {
    local host
    for host in lab1 lab2 lab3; do
        mkdir -p "$folder/$host/hooks.d/host-lost" "$folder/$host/hooks.d/machine-down"
        printf '#!/bin/sh\nsleep 600\n' >"$folder/$host/hooks.d/host-lost/10-hangs"
        printf '#!/bin/sh\necho "$HOLDFAST_HOST $HOLDFAST_SUBJECT $HOLDFAST_MESSAGE" >>%s\n' "$folder/told" \
            >"$folder/$host/hooks.d/host-lost/20-tells"
        chmod +x "$folder/$host/hooks.d/host-lost"/*
    done
    local victim
    victim=$({ on lab1 status --json || true; } | sed -n 's/^  "master" : "\(.*\)",/\1/p')
    echo "pulling the plug of $victim, the master"
    lab fault power-off "$victim"
    other=$([ "$victim" = lab1 ] && echo lab2 || echo lab1)
    within 60 grep -q " $victim " "$folder/told"
    echo "told after $took s, behind a hook that hangs: $(cat "$folder/told")"
    on "$other" events --last 400 --level notice | grep -E 'certified dead|master now' | tail -4
    lab fault power-on "$victim"
    within 90 all_run
    within 90 on lab1 status
}

backup() {
    on lab2 pool export "$folder/backup.json"
    on lab1 vm stop vm-web --force
    within 30 is_off vm-web
    on lab1 vm remove vm-web --yes
    on lab3 pool import "$folder/backup.json"
    within 60 runs vm-web
    echo "vm-web was removed, and runs $took s after the import"
}

shutdown_inside() {
    kill -TERM $(guest vm-web)
    sleep 1
    within 15 runs vm-web
    echo "shut down inside: runs again after $((took + 1)) s"
    on lab1 vm set vm-web on-guest-shutdown=stay-off
    kill -TERM $(guest vm-web)
    within 15 is_off vm-web
    sleep 5
    is_off vm-web || fail "vm-web was to stay off"
    on lab1 vm list
    on lab1 vm set vm-web on-guest-shutdown=restart
    on lab1 vm start vm-web
    within 30 runs vm-web
}

pause_of_protection() {
    local before
    before=$(guest vm-db)
    on lab1 pool ha-disable --for 20s --yes
    within 15 pool_is disabled
    within 90 pool_is active
    echo "on again by itself after $took s"
    within 30 all_run
    [ "$(guest vm-db)" = "$before" ] || fail "vm-db was to run on as process $before"
}

is_unheard() { { on lab1 pool ha-enable --check 2>&1 || true; } | grep -q "does not hear $1"; }

arming() {
    on lab1 pool ha-disable --yes
    within 15 pool_is disabled
    on lab1 pool ha-enable --check
    lab fault cut-network lab3
    within 30 is_unheard lab3
    if on lab1 pool ha-enable; then fail "lab3 is not heard, and nobody said so"; fi
    lab fault restore-network lab3
    within 30 on lab1 pool ha-enable --check
    # Another process holds the watchdog of lab2: the pool must not stay half armed.
    touch "$folder/held"
    ( exec 9>"$folder/lab2/dev/watchdog"; while [ -e "$folder/held" ]; do printf . >&9; sleep 0.5; done; printf V >&9 ) &
    sleep 1
    local began=$SECONDS
    if on lab1 pool ha-enable 2>"$folder/refusal"; then fail "lab2 could not be armed, and nobody said so"; fi
    cat "$folder/refusal"
    grep -q 'lab2' "$folder/refusal" || fail "the host that refused was to be named"
    [ $((SECONDS - began)) -lt 60 ] || fail "the refusal was to be told at once, not after $((SECONDS - began)) s"
    echo "refused after $((SECONDS - began)) s"
    rm "$folder/held"
    wait
    pool_is disabled || fail "the pool was to stay disabled"
    on lab1 pool ha-enable
    on lab1 pool ha-enable
    within 30 all_run
}

# The pool must tolerate one failure, and a host in maintenance counts as that failure.
maintenance() {
    on lab1 pool set ha-host-failures-to-tolerate=1
    within 30 on lab1 pool status
    local before broken
    broken=$(told over-committed lab1)
    on lab1 host maintenance on lab2 --dry-run
    on lab1 host maintenance on lab2 --until-left 90
    # A condition that lasts less than 5 s is not reported.
    sleep 8
    on lab1 pool status || fail "the pool was to keep what is left of its promise"
    [ "$(told over-committed lab1)" = "$broken" ] || fail "a maintenance that was let through over-committed the pool"
    if on lab1 host maintenance on lab3 --dry-run; then fail "one host is away: the dry run was to refuse a second one"; fi
    if on lab1 host maintenance on lab3; then fail "one host is away, and a second one was let go"; fi
    before="$(ledger_count ordered) $(ledger_count host-lost)"
    on lab1 events --last 1000 --level warning --json >"$folder/alarms"
    for _ in 1 2; do
        lab fault power-off lab2
        sleep 3
        lab fault power-on lab2
        sleep 15
    done
    [ "$(ledger_count ordered) $(ledger_count host-lost)" = "$before" ] || fail "a reboot in maintenance restarted machines"
    on lab1 events --last 1000 --level warning --json | diff "$folder/alarms" - || fail "a reboot in maintenance alarmed"
    on lab1 host maintenance off lab2 --move-back
    within 90 on lab1 status
    within 60 all_run
    on lab1 pool set ha-host-failures-to-tolerate=none
}

# ending: runs the checker, however the steps ended. Its verdict takes precedence.
ending() {
    local status=$?
    rm -f "$folder/held"
    [ "$status" -eq 0 ] || status=2
    [ ! -d "$folder/writes" ] || lab check || status=1
    [ -n "${KEEP:-}" ] || lab down >/dev/null 2>&1 || true
    exit "$status"
}
trap ending EXIT
[ -n "${KEEP:-}" ] && [ -e "$folder/lab.sock" ] || lab up --hosts 3
for step in "${@:-lists promise hooks backup shutdown_inside pause_of_protection arming maintenance}"; do
    for one in $step; do
        echo "== $one"
        "$one"
    done
done
echo "lab-pool: all as it has to be"
