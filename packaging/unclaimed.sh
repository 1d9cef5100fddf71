#!/usr/bin/env bash
# Prints the files below ROOT that no LIST names. They belong to the main package.
#
# usage: packaging/unclaimed.sh ROOT LIST...
#   LIST   a packaging/debian/*.install file: one pattern of a file or folder on each line
set -euo pipefail
root=${1:?usage: packaging/unclaimed.sh ROOT LIST...}
claimed=()
while read -r pattern _; do
    claimed+=(-path "$root/${pattern%/}" -prune -o)
done < <(grep -hvE '^(#|$)' "${@:2}")
find "$root" "${claimed[@]}" ! -type d -printf '%P\n' | sort
