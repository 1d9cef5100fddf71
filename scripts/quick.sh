#!/usr/bin/env bash
# Runs `swift build` or `swift test` on the quick build, which `make demo` and `make test` share.
#
# usage: scripts/quick.sh build|test [OPTION...]
#   SCRATCH   the build goes to SCRATCH-quick, and its programs to SCRATCH-quick/release; default .build
#
# It has no debug information, and optimises only the targets that Package.swift lists in `alwaysOptimised`.
# It has the mutants, which only the simulator switches on (docs/internals/mutants.md).
# Use `make build` for production hosts, and `make tools` for benchmarks.
set -euo pipefail
HOLDFAST_MUTANTS=1 exec "$(dirname "$0")/swift.sh" "${1:?usage: scripts/quick.sh build|test [OPTION...]}" "${SCRATCH:-.build}-quick" \
    -Xswiftc -Onone -Xswiftc -enable-testing -Xcxx -O0 "${@:2}"
