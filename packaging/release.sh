#!/usr/bin/env bash
# Builds what a release offers in SCRATCH/packages: a signed repository of each kind, and signed checksums.
#
# usage: packaging/release.sh KIND...      (make packages; the Makefile explains the kinds and the variables)
set -euo pipefail
cd "$(dirname "$0")/.."
export SCRATCH=${SCRATCH:-.build}
output=$SCRATCH/packages
for kind; do
    [[ $kind =~ ^((debian|ubuntu)[0-9a-z.]+|xcp|source)$ ]] || { echo "KINDS takes releases such as debian13, xcp and source, not $kind" >&2; exit 2; }
done
scripts/install-deps.sh --packages
scripts/install-deps.sh --repositories
. packaging/key.sh

# pack RELEASE SCRIPT NAME: compiles against the libraries of that release, and packs. `packed` is then the script's output.
pack() {
    local steps="scripts/install-deps.sh --packages"
    [ "${COMPILE:-}" = no ] || steps+="; make build"
    steps+="; $2 \"\$SCRATCH/release\" \"\$SCRATCH/$3\""
    if [ "$(packaging/this-release.sh)" = "$1" ]; then
        packed=$SCRATCH/$3
        sh -ec "$steps"
    else
        packed=$SCRATCH/$1/$3
        packaging/in-release.sh "$1" "$SCRATCH/$1" sh -ec "$steps"
    fi
}

for kind; do
    case $kind in
        debian* | ubuntu*) format=apt; pack "$kind" "packaging/build.sh deb" deb ;;
        xcp) format=yum; pack debian12 packaging/xcp/build.sh xcp ;;
        source) format=yum packed=$SCRATCH/srpm; packaging/build.sh srpm - "$packed" ;;
    esac
    packaging/repository.sh "$format" "$packed" "$output/$kind"
done

cd "$output"
# The names have no folders, because people download single files.
find . \( -name '*.deb' -o -name '*.rpm' \) -exec sha256sum {} + | sed 's|  .*/|  |' | sort -k 2 >SHA256SUMS
sign --armor --detach-sign SHA256SUMS
echo "packages: all is in $output; docs/how-to/packages.md says how to install it"
