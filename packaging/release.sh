#!/usr/bin/env bash
# Builds what a release offers in SCRATCH/packages: a signed repository of each kind, and signed checksums.
# The packages also stay in SCRATCH/unsigned, so that another machine can sign them.
#
# usage: packaging/release.sh KIND...      (make packages; the Makefile explains the kinds and the variables)
set -euo pipefail
cd "$(dirname "$0")/.."
export SCRATCH=${SCRATCH:-.build}
for kind; do
    [[ $kind =~ ^((debian|ubuntu)[0-9a-z.]+|xcp|source)$ ]] || { echo "KINDS takes releases such as debian13, xcp and source, not $kind" >&2; exit 2; }
done
scripts/install-deps.sh --packages
scripts/install-deps.sh --repositories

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
        debian* | ubuntu*) pack "$kind" "packaging/build.sh deb" deb ;;
        xcp) pack debian12 packaging/xcp/build.sh xcp ;;
        source) packed=$SCRATCH/srpm; packaging/build.sh srpm - "$packed" ;;
    esac
    rm -rf "$SCRATCH/unsigned/$kind"
    mkdir -p "$SCRATCH/unsigned/$kind"
    find "$packed" -maxdepth 1 \( -name '*.deb' -o -name '*.rpm' \) -exec cp -t "$SCRATCH/unsigned/$kind" {} +
done
packaging/sign.sh "$SCRATCH/unsigned" "$SCRATCH/packages"
