#!/usr/bin/env bash
# Checks the Swift with swift-format, the Python with ruff, the shell scripts with shellcheck, and the page's names with tsc.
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
# The page has no types, so only undefined names, exports and modules count. Cockpit defines one global.
page=$(tsc --noEmit --allowJs --checkJs --target esnext --moduleResolution node integrations/cockpit/holdfast/*.js) || [ -n "$page" ] || status=1
grep -E 'TS(1[0-9]{3}|230[457]|2552|2724|18004):' <<<"$page" | grep -v "name 'cockpit'" && status=1
exit "$status"
