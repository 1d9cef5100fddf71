#!/usr/bin/env bash
# Runs `swift build` or `swift test` with the options that all of our builds share (decision 0270).
#
# usage: scripts/swift.sh build|test FOLDER [OPTION...]
#   FOLDER           the build folder; the programs go to FOLDER/release
#   HOLDFAST_SCOPE   shipped, demo, test or all, which is the default; see Package.swift
set -euo pipefail
cd "$(dirname "$0")/.."
# One compiler run makes a module's code and its interface. A second run would check every declaration again, and hide the
# bodies that other modules specialise.
exec swift "${1:?usage: scripts/swift.sh build|test FOLDER [OPTION...]}" --scratch-path "${2:?}" -c release -debug-info-format none \
    -Xswiftc -no-emit-module-separately-wmo -Xswiftc -Xfrontend -Xswiftc -disable-llvm-verify "${@:3}"
