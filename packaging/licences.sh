#!/usr/bin/env bash
# Prints the licences of the code that is statically linked into the programs.
#
# usage: packaging/licences.sh BINARIES      (the folder `release` of a SwiftPM build)
set -euo pipefail
checkouts=$(dirname "${1:?usage: packaging/licences.sh BINARIES}")/checkouts
[ -d "$checkouts" ] || { echo "licences: no $checkouts; name the folder 'release' of a SwiftPM build" >&2; exit 2; }
toolchain=$(swiftc -print-target-info | sed -n 's/.*"runtimeResourcePath": "\(.*\)"/\1/p')/../..

printf '=== The Swift runtime and Foundation\n\n'
cat "$toolchain/share/swift/LICENSE.txt"
for file in "$checkouts"/*/{LICENSE,NOTICE}*; do
    [ -f "$file" ] || continue
    printf '\n=== %s\n\n' "${file#"$checkouts"/}"
    cat "$file"
done
