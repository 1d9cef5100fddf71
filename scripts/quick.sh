#!/usr/bin/env bash
# Runs `swift build` or `swift test` on the quick build, which `make demo` and `make test` share.
#
# usage: scripts/quick.sh build|test [OPTION...]
#   SCRATCH   the build goes to SCRATCH-quick, and its programs to SCRATCH-quick/release; default .build
#
# It compiles one module at a time, without debug information. It optimises only the targets that Package.swift lists
# in `alwaysOptimised`. Use `make build` for production hosts and for benchmarks.
set -euo pipefail
cd "$(dirname "$0")/.."
exec swift "${1:?usage: scripts/quick.sh build|test [OPTION...]}" --scratch-path "${SCRATCH:-.build}-quick" -c release \
    -debug-info-format none -Xswiftc -Onone -Xswiftc -enable-testing -Xcxx -O0 "${@:2}"
