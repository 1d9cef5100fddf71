#!/usr/bin/env bash
# Checks packages with lintian and rpmlint. Any error or warning fails, unless packaging/debian/*.lintian-overrides or
# packaging/rpmlint.toml gives a reason for it.
#
# usage: packaging/lint.sh FILE...      (*.changes and *.rpm)
set -euo pipefail
: "${1:?usage: packaging/lint.sh FILE...}"
rpms=()
for file; do
    case $file in
        *.rpm) rpms+=("$file") ;;
        *)
            lintian --allow-root --fail-on error,warning --tag-display-limit 0 "$file"
            echo "lintian: no error and no warning in $file"
            ;;
    esac
done
[ "${#rpms[@]}" -eq 0 ] || rpmlint --strict --config "$(dirname "$0")/rpmlint.toml" "${rpms[@]}"
