#!/usr/bin/env bash
# Tests common mistakes in holdfast.toml in a lab of two hosts. After each one, a daemon restart is requested
# while guests run. The old daemon must keep running and report why, no host may be reset, and the restart
# must happen once the file is fixed. It also checks that a missing port is no evidence about a network, and
# that a clean leave raises no alarm.
#
# usage: scripts/lab-typos.sh BINARIES [STEP...]      (root; without steps: all)
#
# Exit status: 0 passed; 1 a host was reset, or another check failed; 2 timed out, which a busy machine can
# cause.
set -euo pipefail

binaries=$(realpath "${1:?usage: scripts/lab-typos.sh BINARIES [STEP...]}")
shift
id=${HOLDFAST_LAB_ID:-typos}
folder=/run/holdfast-lab/$id
toml=$folder/lab1/holdfast.toml
lab() { "$binaries/holdfast-lab" "$@" --id "$id"; }
on() { "$binaries/holdfast" "${@:2}" --run-directory "$folder/$1/run"; }
status() { on lab1 status --json 2>/dev/null || true; }
# fail SENTENCE [STATUS]
fail() { echo "lab-typos: $1" >&2; on lab1 status >&2 || true; exit "${2:-1}"; }

# within SECONDS CONDITION...: waits until it holds.
within() {
    local deadline=$((SECONDS + $1))
    shift
    until "$@"; do
        [ "$SECONDS" -lt "$deadline" ] || fail "not in time: $*" 2
        sleep 0.3
    done
}
is_well() { status | grep -q '^  "phase" : "member"' && status | grep -q '"netOK" : true' && ! restart_waits; }
restart_waits() { status | grep -q '"code" : "restart-waits"'; }
boot() { cat "$folder/lab1/boot_id"; }
run_of() { status | sed -n 's/^ *"nonce" : "\([^"]*\).*/\1/p' | head -n 1; }
has_new_run() { is_well && [ "$(run_of)" != "$former" ]; }
# Signals the daemon itself, not the process that checks the configuration for the next run.
restart() { kill -HUP "$(pgrep -fx "[^ ]*holdfastd --config $toml")"; }
check_config() { ip netns exec "hfl-$id-lab1" "$binaries/holdfastd" --config "$toml" --check-config 2>&1; }

# typo WHAT EDIT WORDS: breaks the file with `sed EDIT`, and expects WORDS in the report.
typo() {
    local told before
    within 60 is_well
    before=$(boot) former=$(run_of)
    cp "$toml" "$folder/good.toml"
    sed -i "$2" "$toml"
    ! cmp -s "$toml" "$folder/good.toml" || fail "$1: the edit changes nothing"
    if told=$(check_config); then fail "$1: --check-config finds nothing: $told"; fi
    grep -q -- "$3" <<<"$told" || fail "$1: --check-config does not say '$3': $told"
    restart
    within 20 restart_waits
    status | grep -q -- "$3" || fail "$1: status does not say '$3'"
    # Wait longer than the watchdog timeout, which would expire if the daemon had exited.
    sleep 6
    [ "$(boot)" = "$before" ] || fail "$1: the host was reset"
    [ "$(run_of)" = "$former" ] || fail "$1: the old run does not go on"
    cp "$folder/good.toml" "$toml"
    within 20 has_new_run
    [ "$(boot)" = "$before" ] || fail "$1: the host was reset after the file was mended"
    echo "$1: the old run went on, said why, and was replaced once the file was mended"
}

typos() {
    [ -f "$folder/other.key" ] || "$binaries/holdfast" pool key new "$folder/other.key" >/dev/null
    typo "own address" 's/^bind = .*/bind = "10.77.0.11"/' 'is not an address of this host'
    typo "peer's address" 's/^lab2 = .*/lab2 = "10.77.0.22"/' 'its heartbeats come from 10.77.0.2:'
    typo "port" 's/^port = .*/port = 7695/' 'no heartbeat of lab2 arrives there'
    typo "key of another pool" "s#^key-file = .*#key-file = \"$folder/other.key\"#" 'statefile'
    typo "statefile's path" 's#shared/statefile"#shared/statefil"#' 'statefil:'
    cp "$folder/lab1/shared/statefile" "$folder/copy"
    chmod 600 "$folder/copy"
    typo "copy of the statefile" "s#^path = .*shared/statefile\"#path = \"$folder/copy\"#" 'is not the statefile'
    typo "watchdog's path" 's#dev/watchdog"#dev/watchdog1"#' 'fencing.watchdog'
    typo "host name" 's/^name = "lab1"/name = "lab-1"/' "did you mean 'lab1'"
    typo "interface" 's/^interfaces = .*/interfaces = ["mgmd"]/' "this host has no such port; did you mean 'mgmt'"
    typo "state directory" "s#^state-directory = .*#state-directory = \"$folder/lab1/run\"#" 'paths.state-directory'
}

has_event() { { on lab1 events --last 2000 --json || true; } | grep -q "\"name\" *: *\"$1\""; }
has_hold() { status | grep -q '^  "hold" : true'; }
has_no_hold() { ! has_hold; }
is_decided() { has_hold || [ "$(boot)" != "$before" ]; }
warns_of_port() { status | grep -q '"code" : "port-missing"'; }

# A member is restarted with a port that does not exist; then the *other* host's switch port breaks.
ports() {
    local before
    within 60 is_well
    before=$(boot) former=$(run_of)
    cp "$toml" "$folder/good.toml"
    sed -i 's/^interfaces = .*/interfaces = ["mgmd"]/' "$toml"
    lab fault kill-daemon lab1
    within 20 has_new_run
    within 10 warns_of_port
    # netOK is gained after 2 Tn + 2h.
    sleep 13
    lab fault cut-network lab2 --silent
    within 30 is_decided
    sleep 6
    [ "$(boot)" = "$before" ] || fail "the healthy host was fenced for the other one's switch port"
    lab fault restore-network lab2
    within 30 has_no_hold
    cp "$folder/good.toml" "$toml"
    former=$(run_of)
    restart
    within 20 has_new_run
    echo "a port that does not exist: warned of, and nobody was fenced for it"
}

# A host with nothing to guard yet refuses to start with such a port and reports why. It starts once the file
# is fixed.
fresh_start() {
    within 60 is_well
    cp "$toml" "$folder/good.toml"
    sed -i 's/^interfaces = .*/interfaces = ["mgmd"]/' "$toml"
    lab fault reset lab1
    within 30 warns_of_port
    # Longer than the daemon waits for the port.
    sleep 35
    grep -q 'the daemon does not start: .*mgmd' "$folder/lab1/log/holdfastd.log" || fail "it does not say that it does not start"
    if status | grep -q '^  "phase" : "member"'; then fail "a host without its port has joined"; fi
    cp "$folder/good.toml" "$toml"
    within 80 is_well
    echo "a host without its port does not start, and joins once the file is mended"
}

leave() {
    within 60 is_well
    on lab1 host leave --stop-vms --wait 60 --by lab-typos
    # Wait longer than Ts, so that a lost statefile would have been reported.
    sleep 8
    if has_event storage-lost; then fail "a clean leave raises an alarm about the statefile"; fi
    echo "a clean leave raises no alarm"
}

trap 'lab down >/dev/null 2>&1 || true' EXIT
lab up --hosts 2 --profile default
[ $# -gt 0 ] || set -- typos ports fresh_start leave
for step in "$@"; do "$step"; done
lab check
