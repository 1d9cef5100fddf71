#!/usr/bin/env bash
# The tests that `make test-all` runs after those of `make test`. The lab and the simulator use the release build.
#
# usage: scripts/test-more.sh      (after make test; scripts/steps.sh explains how to select steps)
# Exit status: 0 nothing failed (skipped steps are named, with the reason); 1 something failed.
set -uo pipefail
cd "$(dirname "$0")/.."
. scripts/steps.sh
. scripts/suites.sh
. scripts/lab-access.sh
scratch=${SCRATCH:-.build}
programs=$(realpath -ms "$scratch/release")
lab=$programs/holdfast-lab
swarm=("$programs/holdfast-sim" swarm --hosts 1..5 --found "$scratch")

# lab_step MINUTES NAME COMMAND...: a step that needs the lab's network namespaces.
lab_step() {
    local reason
    if reason=$(lab_obstacle); then skip "$2" "$reason"; else step "$1" "$2" once_more_if_late "${@:3}"; fi
}

step 30 "release build" make build
step 15 "long unit tests" scripts/quick.sh test --skip-build --filter "$long_suites"
step 8 "statefile on a real tgt and nfs-ganesha" scripts/quick.sh test --skip-build --filter "$server_suites"
step 2 "no allocation in an engine turn" "$programs/holdfast-alloc-check"
step 2 "no mutant in the programs" scripts/mutants.sh --absent-from "$programs"
step 4 "swarm, seeds 1 to 400" "${swarm[@]}" --seeds 1..400
step 4 "swarm with managers, seeds 1 to 200" "${swarm[@]}" --managers --seeds 1..200
step 4 "swarm of clones and lost files" "${swarm[@]}" --managers --seeds 1..200 --profile fast \
    --faults clone lostTraces ownFile array storage network disable unguarded power
step 4 "swarm with early starts" "${swarm[@]}" --early-start --seeds 1..100
# The manager's mutants are caught by these runs, so they have to hold without a mutant.
step 4 "swarm of managers' faults" "${swarm[@]}" --managers --seeds 1..100 --hosts 3..3 --profile fast \
    --faults manager hypervisor vm migration maintenance recordArea freeze storage network clone
# A fresh seed that fails is left as a scenario in the build folder.
fresh=$(($(date +%s) * 1000))
step 3 "swarm, 200 fresh seeds" "${swarm[@]}" --seeds "$fresh..$((fresh + 199))"
step 5 "storms under a model of XAPI" "$programs/holdfast-sim" xapi --count 20
step 4 "changes of running pools" "$programs/holdfast-sim" changes --count 40
step 4 "every clause of the protocol is reached" "${swarm[@]}" --managers --seeds 1..60 --coverage
step 7 "complete search within small bounds" "$programs/holdfast-sim" exhaust --quick --minutes 5

lab_step 8 "lab: limits" scripts/lab-limits.sh "$programs"
lab_step 10 "lab: mistakes in the configuration" scripts/lab-typos.sh "$programs"
lab_step 12 "lab: former lives and clones" scripts/lab-lives.sh "$programs"
lab_step 10 "lab: operators' tasks" scripts/lab-pool.sh "$programs"
lab_step 6 "lab: metrics and alerts" scripts/monitoring/cases.py "$programs" --short
lab_step 8 "lab: making and changing a pool" scripts/changes/cases.py "$programs" joining changing
# The profile `default` has deadlines that a busy machine can keep.
for server in iscsi nfs; do
    lab_step 6 "lab: outage of the server ($server)" \
        "$lab" outages --id "smoke$server" --statefile "$server" --profile default --kind stopped --seconds 10
    lab_step 6 "lab: move of the statefile ($server)" \
        env HOLDFAST_LAB_PROFILE=default scripts/lab-move.sh "$programs" "$server" there_and_back
done
lab_step 4 "lab: a death that stalls the storage" \
    "$lab" outages --id smokedeath --statefile nfs --profile default --kind death --seconds 20
lab_step 12 "lab: libvirt" \
    "$lab" storm --driver libvirt --hosts 2 --profile default --faults 1 --seed 1 --timeout 300 --id libvirt
lab_step 10 "lab: disks, firmware and identity of libvirt guests" scripts/guests/cases.py "$programs" stale_disks firmware identity
step 4 "the XCP-ng bundle" packaging/xcp/build.sh "$programs" "$scratch/xcp"
lab_step 4 "its RPM in an empty root folder" packaging/xcp/test.sh "$scratch/xcp"
lab_step 14 "lab: the bundle below a stand-in for XAPI" \
    env HOLDFAST_BUNDLE="$scratch/xcp/tree" scripts/xapi/cases.py "$programs" failover restarts disable emergency \
    disarmed_coordinator lost_storage quick_reboot wrong_stack
if [ ! -c /dev/fuse ]; then
    skip "lab: loopback, without root" "the lab needs /dev/fuse, and this machine has none"
elif ! scripts/without-root.sh test -x "$PWD/scripts/test.sh"; then
    skip "lab: loopback, without root" "an ordinary user cannot enter $PWD"
else
    step 6 "lab: loopback, without root" \
        once_more_if_late scripts/without-root.sh "$lab" storm --mode loopback --faults 2 --seed 3 --id smoke
fi
step 18 "every mutant is caught" scripts/mutants.sh "$scratch"
step 17 "fencing on real kernels" scripts/test-vm.sh "$programs" --short

skip "libvirt driver under faults, and the other guest cases" "they do not fit into CI's time; run 'make test-libvirt'"
skip "fence agents on emulated boards, and NFS locks of dead hosts" "they do not fit into CI's time; run 'make test-recovery'"
skip "the Cockpit page in a browser, and the support bundle" "they do not fit into CI's time; run 'make test-page'"
skip "a rehearsal under 20 faults, and the drills" "they do not fit into CI's time; run 'make test-rehearsal'"
skip "alerts across a change of the master, and without the statefile" "they do not fit into CI's time; run 'make test-monitoring'"
skip "the other changes of a pool, and their storm" "they do not fit into CI's time; run 'make test-changes'"
skip "long stalls after a death, and a real GlusterFS" "they do not fit into CI's time; run 'make test-stalls'"
skip "the other XAPI cases, their storm, and the bundle on Xen" "they do not fit into CI's time; run 'make test-xapi'"
skip "the packages on three container hosts" "they do not fit into CI's time; run 'make test-packages'"
skip "all trials on real kernels, and the systemd units" "they do not fit into CI's time; run 'make test-vm'"
finish
