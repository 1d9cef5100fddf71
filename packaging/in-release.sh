#!/usr/bin/env bash
# Runs a command in a root of Debian or Ubuntu that has this source tree as /src and this machine's Swift toolchain.
#
# usage: packaging/in-release.sh RELEASE FOLDER COMMAND...      (root)
#   RELEASE  debian12, debian13, debianunstable, ubuntu24.04 or ubuntu26.04
#   FOLDER   the build folder, which the command sees as SCRATCH. The root is made once, in FOLDER-root.
set -euo pipefail
usage="usage: packaging/in-release.sh RELEASE FOLDER COMMAND..."
declare -A suites=([debian12]=bookworm [debian13]=trixie [debianunstable]=sid [ubuntu24.04]=noble [ubuntu26.04]=resolute)
suite=${suites[${1:?$usage}]:?$usage} build=$(realpath -m "${2:?$usage}")
root=$(realpath -m "$build-root")
cd "$(dirname "$0")/.."
fail() { echo "packages: $1" >&2; exit 2; }

[ "$(id -u)" -eq 0 ] || fail "a build for $1 needs root on this system; run it as root, or choose other KINDS"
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
    echo "packages: making $1 in $root"
    rm -rf --one-file-system "$root"
    mkdir -p "$root"
    words=("$suite" "$root")
    # One script of debootstrap serves all releases of Ubuntu, also those that are newer than it.
    [[ $1 != ubuntu* ]] || words=("--components=main,universe" "${words[@]}" http://archive.ubuntu.com/ubuntu gutsy)
    unshare --mount debootstrap --variant=minbase "${words[@]}" >"$root.log" || fail "debootstrap failed; see $root.log"
    printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$root/usr/sbin/policy-rc.d"
    apt-config dump | sed -nE '/^Acquire::(https?::Proxy|Check-Date|Check-Valid-Until) /p' >"$root/etc/apt/apt.conf.d/90proxy"
    # What the toolchain itself needs. Since Debian 13 its linker has a package of its own.
    enter apt-get install -y --no-install-recommends build-essential binutils-gold ca-certificates curl git libedit2 \
        libncurses6 libsqlite3-0 libxml2-dev tzdata >>"$root.log" 2>&1 || fail "apt-get failed; see $root.log"
    # Newer releases lack the toolchain's libxml2.so.2. The programs are linked with the root's own version.
    if ! enter swift package --version >/dev/null 2>&1; then
        ldd "$toolchain/bin/swift-package" | awk '/libxml2|libicu/ { print $3 }' | xargs cp -L -t "$root/usr/local/lib"
        enter ldconfig
    fi
    touch "$root/ready"
fi
enter swift --version >/dev/null || fail "this Swift toolchain does not run on $1; take the one for an older release"
# The root has none of your settings for git.
swift package --scratch-path "$build" resolve
enter "${@:3}"
