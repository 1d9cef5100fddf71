#!/usr/bin/env bash
# Prints the folder of the optimised programs and tests to measure. Builds them first if no folder is given.
#
# usage: Benchmarks/measured.sh [FOLDER]      FOLDER as it is left by `make test`: .build-test/release
set -euo pipefail
cd "$(dirname "$0")/.."

if [ -n "${1:-}" ]; then
    realpath "$1"
    exit
fi
flags=(--scratch-path .build-test -c release -Xswiftc -enable-testing)
swift build "${flags[@]}" --build-tests >&2
realpath "$(swift build "${flags[@]}" --show-bin-path)"
