#!/usr/bin/env bash
# Checks the Swift with swift-format, the Python with ruff, and the shell scripts with shellcheck.
#
# usage: scripts/lint.sh      (make lint)
# Exit status: 0 nothing was found; 1 something was.
set -euo pipefail
cd "$(dirname "$0")/.."
tools=${SCRATCH:-.build}/ruff
scripts/python-tools.sh scripts/lint-requirements.txt "$tools"

# files SUFFIX INTERPRETER: the files with that suffix, or with that interpreter in their first line.
files() {
    find Benchmarks Tests findings integrations packaging scripts .ci -type f -exec awk -v name="$1" -v program="^#!.*[/ ]$2( |$)" \
        'FILENAME ~ name || $0 ~ program { print FILENAME } { nextfile }' {} +
}

status=0
swift format lint --strict --parallel --recursive Sources Tests || status=1
files '[.]py$' python3 | xargs "$tools/bin/ruff" check --no-cache || status=1
files '[.](ba)?sh$' '(ba)?sh' | xargs shellcheck --severity=warning --external-sources || status=1
exit "$status"
