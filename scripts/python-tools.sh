#!/usr/bin/env bash
# Installs pinned Python programs that Debian lacks, unless they are there.
#
# usage: scripts/python-tools.sh REQUIREMENTS DIRECTORY      (the programs go to DIRECTORY/bin)
set -euo pipefail
requirements=${1:?usage: scripts/python-tools.sh REQUIREMENTS DIRECTORY} tools=${2:?}

cmp -s "$requirements" "$tools/requirements.txt" && exit 0
/usr/bin/python3 -m venv --clear "$tools"
"$tools/bin/pip" install --quiet --no-compile --no-deps --require-hashes --only-binary :all: --requirement "$requirements"
cp "$requirements" "$tools/requirements.txt"
