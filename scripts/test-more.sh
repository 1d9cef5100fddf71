#!/usr/bin/env bash
# The tests that `make test-all` runs after those of `make test`. The lab and the simulator use the release build.
#
# usage: scripts/test-more.sh      (after make test; scripts/steps.sh explains how to select steps)
#   PROGRAMS   a folder with programs to test instead; there is no release build then
#   SHARE      the date whose share of the other cases runs after the required part; default today (UTC)
# Exit status: 0 nothing failed (skipped steps are named, with the reason); 1 something failed.
set -uo pipefail
cd "$(dirname "$0")/.."
. scripts/steps.sh
. scripts/suites.sh
scratch=${SCRATCH:-.build}
programs=$(realpath -ms "${PROGRAMS:-$scratch/release}")
swarm=("$programs/holdfast-sim" swarm --hosts 1..5 --found "$scratch")
suite=(Tests/Integration --programs="$programs" --bundle="$scratch/xcp")

[ -n "${PROGRAMS:-}" ] || step 35 "release build" make build HOLDFAST_SKIP_DEPS=1
meanwhile
step 20 "what the integration cases need" scripts/prepare-cases.sh ci
step 25 "long unit tests" scripts/quick.sh test --skip-build --filter "$long_suites"

afterwards
# These steps have no deadlines. They get the processor time that the labs leave, so their limits are four times as long.
steps_yield=4
step 2 "no allocation in an engine turn" "$programs/holdfast-alloc-check"
step 4 "the documentation site" scripts/site.sh "$programs"
step 2 "no mutant in the programs" scripts/mutants.sh --absent-from "$programs"
step 12 "every mutant is caught" scripts/mutants.sh "$scratch"
step 4 "swarm, seeds 1 to 400" "${swarm[@]}" --seeds 1..400
step 4 "swarm of all features, seeds 1 to 50" "${swarm[@]}" --managers --seeds 1..50
step 2 "swarm with the statefile in RADOS" "${swarm[@]}" --managers --seeds 1000001..1000012
step 4 "swarm of clones and lost files" "${swarm[@]}" --managers --seeds 1..200 --profile fast \
    --faults clone lostTraces ownFile array storage network disable unguarded power
# The manager's mutants are caught by these runs, so they have to hold without a mutant.
step 4 "swarm of managers' faults" "${swarm[@]}" --managers --seeds 1..100 --hosts 3..3 --profile fast \
    --faults manager hypervisor vm migration maintenance recordArea freeze storage network clone
# A fresh seed that fails is left as a scenario in the build folder.
fresh=$(($(date +%s) * 1000))
step 3 "swarm, 200 fresh seeds" "${swarm[@]}" --seeds "$fresh..$((fresh + 199))"
step 5 "storms under a model of XAPI" "$programs/holdfast-sim" xapi --count 20
step 4 "every clause of the protocol is reached" "${swarm[@]}" --managers --seeds 1..50 --coverage
step 7 "complete search within small bounds" "$programs/holdfast-sim" exhaust --quick --minutes 5
steps_yield=

meanwhile
# Labs mostly wait, and the profile `default` keeps its deadlines with several of them. The guests' data comes first.
cases 35 "cases with libvirt" "${suite[@]}" -n 3 -m "ci and libvirt and not (ceph or kernel)"
cases 20 "lab cases" "${suite[@]}" -n 4 -m "ci and not (libvirt or ceph or xapi or kernel)"
cases 10 "cases on Ceph" "${suite[@]}" -m "ci and ceph"
step 4 "the XCP-ng bundle" packaging/xcp/build.sh "$programs" "$scratch/xcp"
cases 15 "cases below a stand-in for XAPI" "${suite[@]}" -n 2 -m "ci and xapi and not kernel"

afterwards
# These have deadlines that need a quiet machine.
step 15 "the driver on a real libvirtd" scripts/quick.sh test --skip-build --no-parallel --filter "$libvirt_suites"
step 8 "statefile on a real tgt and nfs-ganesha" scripts/quick.sh test --skip-build --filter "$server_suites"
cases 17 "fencing on real kernels" "${suite[@]}" -m "ci and kernel"

in_spare_time
cases 90 "the day's share of the other cases" "${suite[@]}" --share="${SHARE:-$(date -u +%F)}" \
    ${HOLDFAST_TEST_UNTIL:+--until="$HOLDFAST_TEST_UNTIL"}
finish
