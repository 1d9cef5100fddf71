#!/usr/bin/env bash
# Runs the integration suite on the release build: the emulated machines, up to four cases at a time, and then labs side by side.
#
# usage: scripts/integration.sh soak|"not soak" MARKERS [OPTION OF PYTEST...]      (make integration, make soak)
# Exit status: 0 a case ran, and none failed; otherwise 1.
set -euo pipefail
cd "$(dirname "$0")/.."
scratch=${SCRATCH:-.build} chosen="($1)${2:+ and ($2)}" options=("${@:3}")
scripts/prepare-cases.sh "$2"
scripts/install-deps.sh --xapi
packaging/xcp/build.sh "$scratch/release" "$scratch/xcp"
PATH=$PATH:$(realpath -m "$scratch/sushy/bin")
mkdir -p "$scratch-logs"
results=

# group NAME LANES MARKERS: the time and the result of each case go to SCRATCH-logs/NAME.xml.
group() {
    local status=0
    /usr/bin/python3 -B -m pytest Tests/Integration --verbose --programs="$scratch/release" --bundle="$scratch/xcp" \
        --junitxml="$scratch-logs/$1.xml" -n "$2" --dist loadgroup -m "$chosen and ($3)" "${options[@]}" || status=$?
    # With 5, no case was chosen.
    [ "$status" -eq 5 ] || results+=$status
}

group kernels 4 kernel
group labs "${LANES:-16}" "not kernel"
[[ $results =~ ^0+$ ]]
