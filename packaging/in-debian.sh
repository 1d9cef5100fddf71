#!/usr/bin/env bash
# Runs a command in a Debian root that has this source tree as /src and this machine's Swift toolchain.
#
# usage: packaging/in-debian.sh 12|13 FOLDER COMMAND...      (root)
#   FOLDER   the build folder, which the command sees as SCRATCH. The root is made once, in FOLDER-root.
set -euo pipefail
usage="usage: packaging/in-debian.sh 12|13 FOLDER COMMAND..."
declare -A suites=([12]=bookworm [13]=trixie)
suite=${suites[${1:?$usage}]:?$usage} build=$(realpath -m "${2:?$usage}")
root=$(realpath -m "$build-root")
cd "$(dirname "$0")/.."
fail() { echo "packages: $1" >&2; exit 2; }

[ "$(id -u)" -eq 0 ] || fail "a build for Debian $1 needs root on this system; run it as root, or choose other KINDS"
toolchain=$(realpath "$(swiftc -print-target-info | sed -n 's/.*"runtimeResourcePath": "\(.*\)"/\1/p')/../..")

# The mount namespace takes the mounts away, however the command ends.
enter() {
    mkdir -p "$build" "$root"/{src,build,opt/swift/usr}
    cp /etc/resolv.conf /etc/hosts "$root/etc/"
    unshare --mount sh -ec '
        mount --bind . "$0/src"; mount --bind "$1" "$0/build"; mount --bind -o ro "$2" "$0/opt/swift/usr"
        mount -t proc -o ro proc "$0/proc"; shift 2; exec chroot "$0" "$@"' "$root" "$build" "$toolchain" \
        env -C /src -u MAKEFLAGS -u TMPDIR PATH=/usr/sbin:/usr/bin:/opt/swift/usr/bin HOME=/root LC_ALL=C.UTF-8 \
        DEBIAN_FRONTEND=noninteractive SCRATCH=/build "$@"
}

if [ ! -e "$root/ready" ]; then
    echo "packages: making a Debian $1 in $root"
    rm -rf --one-file-system "$root"
    mkdir -p "$root"
    unshare --mount debootstrap --variant=minbase "$suite" "$root" >"$root.log" || fail "debootstrap failed; see $root.log"
    printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$root/usr/sbin/policy-rc.d"
    apt-config dump | sed -nE '/^Acquire::https?::Proxy /p' >"$root/etc/apt/apt.conf.d/90proxy"
    # What the toolchain itself needs. Since Debian 13 its linker has a package of its own.
    enter apt-get install -y --no-install-recommends build-essential binutils-gold ca-certificates curl git libedit2 \
        libncurses6 libsqlite3-0 libxml2 tzdata >>"$root.log" 2>&1 || fail "apt-get failed; see $root.log"
    touch "$root/ready"
fi
enter swift --version >/dev/null || fail "this Swift toolchain does not run on Debian $1; the one for Debian 12 runs on both"
# The root has none of your settings for git.
swift package --scratch-path "$build" resolve
enter "${@:3}"
