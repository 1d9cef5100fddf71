#!/usr/bin/env bash
# Fuzzes our decoders with libFuzzer and AddressSanitizer (SECURITY.md). The targets are in Tests/Proof/FuzzTests.
#
# usage: scripts/fuzz.sh [SECONDS [TARGET...]]     (make fuzz)
#   SECONDS   for each target; default 600
#   SCRATCH   the build, the corpus and the inputs that crash go to SCRATCH-fuzz; default .build
#   JOBS      how many targets run at once; default one for each core
#
# Exit status: 0 nothing crashed; 1 otherwise.
set -euo pipefail
cd "$(dirname "$0")/.."
export scratch=${SCRATCH:-.build}-fuzz seconds=${1:-600}
# gold 2.40 stops with an internal error on the sanitizer's runtime.
HOLDFAST_SCOPE=fuzz scripts/swift.sh build "$scratch" --product holdfast-fuzz \
    -Xswiftc -sanitize=fuzzer,address -Xswiftc -enable-testing -Xcxx -O0 -Xswiftc -use-ld=lld

fuzz() {
    local log=$scratch/$1.log
    mkdir -p "$scratch/corpus/$1"
    # Swift's runtime keeps what it has learnt about types until the end, which would count as a leak.
    if ASAN_OPTIONS=detect_leaks=0 "$scratch/release/holdfast-fuzz" -max_total_time="$seconds" -timeout=60 -max_len=8192 \
        -artifact_prefix="$scratch/$1-" "$scratch/corpus/$1" >"$log" 2>&1; then
        echo "fuzz: $1: $(tail -1 "$log")"
    else
        echo "fuzz: $1 FAILED; see $log, and add the input to FuzzReplayTests once it is fixed"
        return 1
    fi
}
export -f fuzz
targets=${*:2}
xargs -n 1 -P "${JOBS:-$(nproc)}" bash -c 'fuzz "$0"' <<<"${targets:-$("$scratch/release/holdfast-fuzz")}" || exit 1
