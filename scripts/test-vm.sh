#!/usr/bin/env bash
# Tests fencing on real kernels, with hosts that are VMs, and tests the units under a booted systemd.
#
# usage: scripts/test-vm.sh BINARIES [--short]      (make test-vm; root)
#   --short   one pool with softdog: a crashed daemon, sysrq, the watchdog alone; CI runs it in minutes
#
# Prints a table of trial, expected, seen and seconds. Exit status: 0 passed; 1 failed. With --short also: 2
# timed out twice; 75 the test cannot run here, and the last line says why.
set -uo pipefail
cd "$(dirname "$0")/.."
. scripts/steps.sh

binaries=${1:?usage: scripts/test-vm.sh BINARIES [--short]}
lab=$binaries/holdfast-lab
[ -x "$lab" ] || { echo "test-vm: no $lab; run 'make build' first" >&2; exit 2; }

# An emulated host takes seconds to start a program, so its watchdog needs a longer timeout.
slow=(--profile conservative)

# cannot REASON: reports that the test cannot run on this machine, and exits.
cannot() { echo "test-vm: $1"; exit 75; }

short() {
    local told status=0
    [ "$(id -u)" -eq 0 ] || cannot "virtual machines need root, for their disks and their network namespace"
    told=$(scripts/install-vm-deps.sh --short 2>&1) || cannot "${told##*$'\n'}"
    once_more_if_late timeout --kill-after=15 420 \
        "$lab" vm "${slow[@]}" --id vmshort --trial daemon-killed --trial sysrq --trial watchdog-only || status=$?
    # Status 124 comes from 'timeout'. A VM that ran twice is reported earlier, with status 1.
    [ "$status" -ne 124 ] || cannot "this computer emulates machines too slowly: not done within 7 minutes"
    return "$status"
}

if [ "${2:-}" = --short ]; then
    short
    exit
fi
if [ "$(id -u)" -ne 0 ]; then
    skip "virtual machines" "they need root, for their disks and their network namespace"
    finish
fi
step 60 "what the machines need" scripts/install-vm-deps.sh
step 60 "softdog, cloud kernel, statefile on iSCSI" "$lab" vm "${slow[@]}" --id vmcloud --statefile iscsi
step 60 "i6300esb card, full kernel, statefile on NFS" "$lab" vm "${slow[@]}" \
    --id vmcard --statefile nfs --kernel full --hosts 2 \
    --trial sysrq --trial daemon-stopped --trial cpu-starved --trial kernel-panic --trial watchdog-test
step 60 "a watchdog that cannot be stopped" "$lab" vm "${slow[@]}" --id vmnowayout --hosts 2 --nowayout
step 60 "units under systemd" scripts/systemd-test.sh "$binaries"
finish
