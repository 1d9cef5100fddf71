#!/usr/bin/env bash
# The tests that `make test-all` runs after those of `make test`.
# The lab and the simulator use the release build.
#
# usage: scripts/test-more.sh      (after make test; scripts/steps.sh explains how to select steps)
# Exit status: 0 nothing failed (skipped steps are named, with the reason); 1 something failed.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
. scripts/steps.sh
. scripts/suites.sh
scratch=${SCRATCH:-.build}
programs=$(realpath -ms "$scratch/release")
swarm=("$programs/holdfast-sim" swarm --hosts 1..5 --found "$programs")
required=(Tests/Integration --programs="$programs" --bundle="$scratch/xcp" --without=Tests/Integration/left-out.txt
    -m "not (soak or kernel or packages or ceph or page or quick)")
PATH=$PATH:$(realpath -m "$scratch/sushy/bin")

step 45 "release build" make tools HOLDFAST_SKIP_DEPS=1
meanwhile
step 20 "what the required cases need" scripts/prepare-cases.sh ci
# The release build often leaves a processor idle.
step 30 "the rest of the quick build" scripts/quick.sh build --build-tests

# A machine that has less time left after the builds is too slow for all the rest (docs/internals/lab.md).
needs_minutes 45
# These steps have no deadlines. They get the processor time that the labs leave, so their limits are 15 times as long.
steps_yield=15
step 4 "swarm of work by hand" "${swarm[@]}" --managers --seeds 1..60 --hosts 3..3 --profile fast --faults byHand
step 3 "swarm of single deaths, for what-if" "${swarm[@]}" --managers --seeds 1..24 --hosts 3..5 --profile fast --faults rules
step 3 "swarm of moved disks" "${swarm[@]}" --managers --seeds 1..30 --hosts 2..3 --profile fast --faults diskMove storage manager
step 4 "swarm of mirrors" "${swarm[@]}" --managers --seeds 1..30 --hosts 2..3 --profile fast --faults mirror storage manager power
step 4 "swarm, seeds 1 to 400" "${swarm[@]}" --seeds 1..400
step 3 "swarm with gates and each kind of statefile" "${swarm[@]}" --seeds 1001..1300
step 4 "the same with managers" "${swarm[@]}" --managers --seeds 1001..1030
step 4 "swarm of slow starts" "${swarm[@]}" --managers --seeds 3001..3030 --profile fast
step 4 "swarm of moved statefiles" "${swarm[@]}" --managers --seeds 991..1010 --profile fast --faults move storage network
step 3 "swarm of missed recoveries" "${swarm[@]}" --managers --seeds 1..12 --hosts 2..3 --profile fast --faults missedRecovery network
step 4 "swarm of clones and lost files" "${swarm[@]}" --managers --seeds 1..200 --profile fast \
    --faults clone lostTraces ownFile array storage network disable unguarded power
# The manager's mutants are caught by these runs, so they have to hold without a mutant.
step 4 "swarm of managers' faults" "${swarm[@]}" --managers --seeds 1..100 --hosts 3..3 --profile fast \
    --faults manager hypervisor vm migration maintenance recordArea freeze storage network clone
# A fresh seed that fails is left as a scenario in the build folder.
fresh=$(($(date +%s) * 1000))
step 3 "swarm, 200 fresh seeds" "${swarm[@]}" --seeds "$fresh..$((fresh + 199))"
step 5 "storms under a model of XAPI" "$programs/holdfast-sim" xapi --count 20
step 2 "no mutant in the programs" scripts/mutants.sh --absent-from "$programs"
optional step 10 "every mutant is caught" scripts/mutants.sh "$scratch"

# Two halves of equal cost, so that both processors have work when the cases have ended.
meanwhile
optional step 4 "swarm of all features, which reaches every clause" "${swarm[@]}" --managers --seeds 1..50 --coverage
optional step 7 "complete search within small bounds" "$programs/holdfast-sim" exhaust --quick --minutes 60
step 2 "no allocation in an engine turn" "$programs/holdfast-alloc-check"
step 4 "the documentation site" scripts/site.sh "$programs"
steps_yield=

meanwhile
step 4 "the XCP-ng bundle" packaging/xcp/build.sh "$programs" "$scratch/xcp"
cases 5 "count the cases that CI runs and leaves out" "${required[@]}" --collect-only
cases 75 "integration cases" "${required[@]}" -n "${LANES:-16}" --dist loadgroup

afterwards
# These have deadlines that need a quiet machine. Both mostly wait.
step 15 "the driver on a real libvirtd" scripts/quick.sh test --skip-build --no-parallel --filter '^LibvirtTests\.'
meanwhile
# A second `swift test` would wait for the lock of the first.
step 8 "statefile on a real tgt and nfs-ganesha" "$scratch-quick/release/holdfastPackageTests.xctest" \
    --testing-library swift-testing --filter '^ServersTests\.'

# They repeat much of the simulator's steps, on the slower quick build.
needs_minutes 20
optional step 40 "long unit tests" scripts/quick.sh test --skip-build --filter '^LongTests\.'
finish
