#!/usr/bin/env bash
# The quick tests: unit tests, a short swarm and one failover in the lab. scripts/test-more.sh runs the rest.
#
# usage: scripts/test.sh      (make test)
# Exit status: 0 nothing failed (skipped steps are named, with the reason); 1 something failed.
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
. scripts/steps.sh
. scripts/suites.sh
programs=${SCRATCH:-.build}-quick/release
export HOLDFAST_SCOPE=test

# The build has no time limit. Those below only end a step that hangs.
HOLDFAST_TEST_ONLY='' step 0 "build (some minutes the first time)" scripts/quick.sh build --build-tests
if_all_passed
step 60 "unit tests" scripts/quick.sh test --skip-build
# glibc overwrites freed memory, so that a use of it crashes.
step 30 "short swarm with managers" env MALLOC_PERTURB_=165 "$programs/holdfast-sim" swarm --managers --seeds 1..12 \
    --hosts 1..5 --found "$programs"
cases 30 "failover in the lab" Tests/Integration/test_lab.py --programs="$programs" -m quick
finish
