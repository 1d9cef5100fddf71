#!/usr/bin/env bash
# Breaks the protocol on purpose, one clause at a time, and sees that each break is caught (docs/internals/mutants.md).
#
# usage: scripts/mutants.sh [SCRATCH [OPTIONS...]]     (make mutants)
#        scripts/mutants.sh --absent-from BINARIES
#   SCRATCH    SwiftPM's build folder, default .build; the mutants are in the quick build, SCRATCH-quick
#   OPTIONS    for `holdfast-sim mutants`, such as --only NAME --search --seconds 300
#   BINARIES   a folder of a normal build: every program has to be there, and none may hold the mutants
#
# Exit status: 0 all caught, or none there; 1 otherwise.
set -euo pipefail
cd "$(dirname "$0")/.."

programs=(holdfastd holdfast-manager holdfast holdfast-sim holdfast-lab holdfast-alloc-check)
names=$(sed -n 's/^        case \([A-Za-z]*\)$/\1/p' Sources/Engine/PoolModel/Mutation.swift)
count=$(wc -w <<<"$names")
[ "$count" -ge 24 ] || { echo "mutants: Mutation.swift lists $count mutants, too few to be all" >&2; exit 1; }

# holds_mutants PROGRAM: a program with the mutants knows them all by name. One name proves nothing: some are words of
# other types as well.
holds_mutants() {
    local name
    for name in $names; do grep --quiet --text --fixed-strings "$name" "$1" || return 1; done
}

if [ "${1:-}" = --absent-from ]; then
    folder=${2:?usage: scripts/mutants.sh --absent-from BINARIES}
    status=0
    for program in "${programs[@]}"; do
        if [ ! -r "$folder/$program" ]; then
            echo "mutants: there is no $folder/$program to look into" >&2
            status=1
        elif holds_mutants "$folder/$program"; then
            echo "mutants: $folder/$program was built with the mutants" >&2
            status=1
        fi
    done
    [ "$status" -ne 0 ] || echo "mutants: none of the ${#programs[@]} programs in $folder holds the $count mutants"
    exit "$status"
fi

scratch=${1:-.build}-quick
SCRATCH=${1:-.build} scripts/quick.sh build --build-tests
# This build holds them: where they are not found in it, --absent-from would find them nowhere.
holds_mutants "$scratch/release/holdfast-sim" || {
    echo "mutants: they are not found in a program that holds them; --absent-from is blind" >&2
    exit 1
}
# Some of them against the bounded search of whole engines as well (docs/internals/exhaustive.md).
[ $# -gt 1 ] || "$scratch/release/holdfast-sim" exhaust --mutants
exec "$scratch/release/holdfast-sim" mutants "${@:2}"
