#!/usr/bin/env bash
# Runs `swift build` or `swift test` on the quick build, which `make demo` and `make test` share.
#
# usage: scripts/quick.sh build|test [OPTION...]
#   SCRATCH   the build goes to SCRATCH-quick, and its programs to SCRATCH-quick/release; default .build
#
# It compiles one module at a time, without debug information. It optimises only the targets that Package.swift lists
# in `alwaysOptimised`. One compiler run makes a module's code and its interface; a second run would check every
# declaration again, and hide the bodies that other modules specialise. Use `make build` for production hosts and for benchmarks.
set -euo pipefail
cd "$(dirname "$0")/.."
exec swift "${1:?usage: scripts/quick.sh build|test [OPTION...]}" --scratch-path "${SCRATCH:-.build}-quick" -c release \
    -debug-info-format none -Xswiftc -Onone -Xswiftc -enable-testing -Xcxx -O0 \
    -Xswiftc -no-emit-module-separately-wmo -Xswiftc -Xfrontend -Xswiftc -disable-llvm-verify "${@:2}"
