#!/usr/bin/env bash
# Tests the hold-out limits in a lab. A host stays out after three self-fences in a row ([FAULT-8]) or three
# power losses within an hour ([FAULT-7]). It stays disarmed and reports why until it is cleared. A host whose
# daemon crashes three times in a row fences itself.
#
# usage: scripts/lab-limits.sh BINARIES      (root)
#
# Exit status: 0 passed; 1 failed; 2 timed out, which a busy machine can cause. The pool has no VMs, so none
# can run twice.
set -euo pipefail

binaries=$(realpath "${1:?usage: scripts/lab-limits.sh BINARIES}")
id=limits
run=/run/holdfast-lab/$id/lab1/run
lab() { "$binaries/holdfast-lab" "$@" --id "$id"; }
status() { "$binaries/holdfast" status --run-directory "$run" --json 2>/dev/null || true; }
phase_is() { status | grep -q "^  \"phase\" : \"$1\""; }
is_well() { phase_is member && status | grep -q '"netOK" : true'; }
boots() { lab status | sed -n 's/^  lab1 .*boot \([0-9]*\).*/\1/p'; }
has_booted_again() { [ "$(boots)" != "$before" ]; }
# fail SENTENCE [STATUS]
fail() { echo "lab-limits: $1" >&2; status >&2; exit "${2:-1}"; }

# within SECONDS CONDITION: waits until it holds.
within() {
    local deadline=$((SECONDS + $1))
    until "$2"; do
        [ "$SECONDS" -lt "$deadline" ] || fail "not within $1 s: $2" 2
        sleep 0.2
    done
}
is_member() { phase_is member; }
is_held_out() { phase_is held-out; }
is_disarmed() { status | grep -q '"isArmed" : false'; }

# stays_out WHY: checks that the host stays out, reports why, and rejoins after the command that it suggests.
stays_out() {
    within 20 is_held_out
    within 10 is_disarmed
    local told
    told=$("$binaries/holdfast" why lab1 --run-directory "$run") || fail "'holdfast why' gives no answer" 2
    grep -q "stays out, with fencing disarmed ($1)" <<<"$told" || fail "it does not say that it is held out for: $1"
    grep -q 'clear-hold-out' <<<"$told" || fail "it does not say what to do"
    echo "lab1 stays out ($1), disarmed, and says why"
    "$binaries/holdfast" host clear-hold-out --by lab-limits --run-directory "$run" || fail "it cannot be cleared" 2
    within 20 is_member
    echo "cleared, lab1 is a member again"
}

trap 'lab down >/dev/null 2>&1 || true' EXIT
lab up --hosts 2 --keep-limits --no-guests
for fall in 1 2 3; do
    within 40 is_well
    before=$(boots)
    lab fault cut-network lab1
    within 30 has_booted_again
    lab fault restore-network lab1
    echo "lab1 fell out: $fall"
done
stays_out boot-loop
for fall in 1 2 3; do
    within 40 is_well
    before=$(boots)
    lab fault power-off lab1
    sleep 1
    lab fault power-on lab1
    within 30 has_booted_again
    echo "lab1 lost its power: $fall"
done
stays_out flapping

has_new_run() { is_well && [ "$(run_of)" != "$former" ]; }
run_of() { status | sed -n 's/^ *"nonce" : "\{0,1\}\([^",]*\).*/\1/p' | head -n 1; }
tells_crashes() {
    "$binaries/holdfast" why lab1 --run-directory "$run" 2>/dev/null | grep -q 'daemon crashed too often in a row'
}
before=$(boots)
for crash in 1 2 3; do
    within 40 is_well
    [ "$(boots)" = "$before" ] || fail "lab1 was reset after crash $((crash - 1))"
    former=$(run_of)
    lab fault kill-daemon lab1
    echo "the daemon of lab1 crashed: $crash"
    [ "$crash" = 3 ] || within 20 has_new_run
done
within 20 has_booted_again
within 40 is_member
within 10 tells_crashes
echo "lab1 fenced itself for the third crash, and says so"
