#!/usr/bin/env bash
# Tests former lives and clones of a host in a lab of two hosts [INC-2]. The state directory is lost within a
# boot, and before a reset. A clone boots while the host's daemon is stalled. A clone reaches only the
# statefile. The timing changes with rolling restarts. No VM may run twice, no healthy host may fence itself
# because of a clone, and the clone must report which host it met.
#
# usage: scripts/lab-lives.sh BINARIES [STEP...]      (root; without steps: all)
#
# Exit status: 0 passed; 1 a VM ran twice, or the checker cannot decide; 2 another failure or a timeout, which
# a busy machine can cause.
set -euo pipefail

binaries=$(realpath "${1:?usage: scripts/lab-lives.sh BINARIES [STEP...]}")
shift
id=${HOLDFAST_LAB_ID:-lives}
folder=/run/holdfast-lab/$id
lab() { "$binaries/holdfast-lab" "$@" --id "$id"; }
on() { "$binaries/holdfast" "${@:2}" --run-directory "$folder/$1/run"; }
status() { on "$1" status --json 2>/dev/null || true; }
judge() { lab check || exit 1; }
fail() {
    echo "lab-lives: $1" >&2
    for host in lab1 lab2 lab1-clone; do on "$host" status >&2 || true; done
    judge >&2
    exit 2
}

# within SECONDS CONDITION...: waits until it holds.
within() {
    local deadline=$((SECONDS + $1))
    shift
    until "$@"; do
        [ "$SECONDS" -lt "$deadline" ] || fail "not in time: $*"
        sleep 0.3
    done
}
is_well() { status "$1" | grep -q '^  "phase" : "member"' && status "$1" | grep -q '"netOK" : true'; }
runs() { on lab2 vm list --color never 2>/dev/null | awk -v name="$1" '$1 == name { print $2 }' | grep -q running; }
is_whole() { is_well lab1 && is_well lab2 && runs vm-db && runs vm-web && runs vm-batch; }
boot() { cat "$folder/$1/boot_id"; }
has_new_boot() { [ "$(boot lab1)" != "$former" ]; }
clone_says() { status lab1-clone | grep -q "\"obstacle\" : \"$1\""; }
clone_names_host() { status lab1-clone | grep -q "address is 10\.77\.0\.1, its boot id $(boot lab1)"; }
# at_home: makes sure that a VM runs on lab1, the host under test.
at_home() {
    within 120 is_whole
    on lab2 vm list --color never | awk '$3 == "lab1"' | grep -q . && return
    on lab2 vm stop vm-db --force
    within 30 is_off vm-db
    on lab2 vm start vm-db --host lab1
    within 60 is_whole
}
is_off() { on lab2 vm list --color never | awk -v name="$1" '$1 == name { print $2 }' | grep -q off; }

# The own file is lost while the VMs keep running. The host is reset before its VMs start elsewhere.
own_file() {
    at_home
    former=$(boot lab1)
    lab fault stop-manager lab1 --seconds 8
    lab fault lose-state lab1
    within 40 has_new_boot
    within 120 is_whole
    judge
    echo "a lost state directory: the host was reset before its machines ran elsewhere"
}

# The own file is lost before a boot. The host rejoins although it has no record of its former life.
before_boot() {
    at_home
    lab fault lose-state lab1 --reset
    sleep 2
    within 120 is_whole
    judge
    echo "a state directory lost before a reset: the host is back"
}

# A clone boots while the host's daemon stalls for almost W = 4 s. That silence proves nothing.
twin() {
    at_home
    former=$(boot lab1)
    lab fault clone lab1 "$@"
    lab fault stop-daemon lab1 --seconds "${stall:-3.2}"
    within 40 clone_says other-life
    within 10 clone_names_host
    # Wait longer than D = 21 s. A clone that merely waited would have replaced the host by then.
    sleep 25
    clone_says other-life || fail "the clone no longer says that another host has its name"
    # The watchdog may be faster: the last feed can be a second older than the stop.
    if has_new_boot; then echo "the host was reset while its daemon stood still"; fi
    lab fault end-clone lab1
    within 120 is_whole
    judge
    echo "a clone${1:+ ($1)} while the host's daemon stood still: it stayed out and named the host"
}

# The same test with an identical hardware UUID, as on some vendors' boards and on copied virtual hosts.
# The stall is below W minus one feed period. After a reset, nothing would tell the two apart, and either could win.
twin_hardware() { stall=2.7 twin --same-hardware; }

# A clone that reaches only the statefile overwrites no slot and makes no healthy host fence itself.
storage_only() {
    at_home
    former=$(boot lab1)
    lab fault clone lab1 --storage-only
    within 40 clone_says other-life
    sleep 25
    if has_new_boot; then fail "the healthy host was reset for a clone that reaches only the statefile"; fi
    within 20 is_whole
    lab fault end-clone lab1
    judge
    echo "a clone that reaches only the statefile: the host lived on"
}

# Switches to faster timing and back with rolling restarts. The watchdog gets its new W, and no host is reset.
timing() {
    at_home
    local before
    before=$(boot lab1)$(boot lab2)
    lab fault timing fast
    within 60 have_times fast
    lab fault heal
    within 60 have_times default
    within 60 is_whole
    [ "$(boot lab1)$(boot lab2)" = "$before" ] || fail "a host was reset when its times were changed"
    judge
    echo "other times, and back: nobody was reset"
}
have_times() { status lab1 | grep -q "profile .*\"$1" && status lab2 | grep -q "profile .*\"$1"; }

trap 'lab down >/dev/null 2>&1 || true' EXIT
lab up --hosts 2 --profile default
[ $# -gt 0 ] || set -- own_file before_boot twin twin_hardware storage_only timing
for step in "$@"; do "$step"; done
judge
