#!/usr/bin/env bash
# Prints the folder of the optimised programs and tests to measure. Builds them first if no folder is given.
#
# usage: Benchmarks/measured.sh [FOLDER]      FOLDER as an earlier run has left it: .build-test/release
set -euo pipefail
cd "$(dirname "$0")/.."

if [ -n "${1:-}" ]; then
    realpath "$1"
    exit
fi
scripts/swift.sh build .build-test --build-tests -Xswiftc -enable-testing >&2
realpath .build-test/release
