#!/usr/bin/env bash
# Checks the packages with lintian and rpmlint. Any error or warning fails, unless packaging/debian/*.lintian-overrides or
# packaging/rpmlint.toml gives a reason for it.
#
# usage: packaging/lint.sh DEBIAN-PACKAGES RPM-PACKAGES
set -euo pipefail
usage="usage: packaging/lint.sh DEBIAN-PACKAGES RPM-PACKAGES"
here=$(dirname "$0")
lintian --allow-root --fail-on error,warning --tag-display-limit 0 "${1:?$usage}"/*.changes
echo "lintian: no error and no warning"
rpmlint --strict --config "$here/rpmlint.toml" "$here/holdfast.spec" "${2:?$usage}"/*.rpm
