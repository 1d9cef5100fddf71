#!/usr/bin/env bash
# Fetches the dependencies of the cases on emulated machines and in containers. Programs are installed with apt. Debian's
# kernels are only unpacked into a cache folder, never installed on this machine.
#
# usage: scripts/install-vm-deps.sh [--short | --xen] [--check]      (root, for apt)
#   --short   only what the cases with a Linux guest need: QEMU and the cloud kernel
#   --xen     only what test_xen.py needs: QEMU, the full kernel and Xen; Xen is only unpacked
#   --check   say what is missing and install nothing; exit status 1 when something is
#
# The cache is $HOLDFAST_LAB_CACHE, or /var/cache/holdfast-lab. Below it: kernels/{cloud,full,newer,uml} and xen.
set -euo pipefail

cache=${HOLDFAST_LAB_CACHE:-/var/cache/holdfast-lab}
packages=(qemu-system-x86 busybox-static kmod binutils e2fsprogs util-linux xz-utils)
check_only=
purpose=all
for word in "$@"; do
    case $word in
        --check) check_only=--check ;;
        --short | --xen) purpose=${word#--} ;;
        *) printf '%s\n' "vm-deps: '$word' is none of --short, --xen, --check" >&2; exit 64 ;;
    esac
done
[ "$purpose" != all ] || packages+=(debootstrap systemd-container bc)

say() { printf '%s\n' "vm-deps: $*"; }
fail() { printf '%s\n' "vm-deps: $1" >&2; exit 1; }
is_installed() { [ "$(dpkg-query -W -f '${db:Status-Status}' "$1" 2>/dev/null || true)" = installed ]; }

# newest_kernel SUFFIX: the kernel package that this release of Debian installs today.
newest_kernel() {
    apt-cache depends "linux-image$1" 2>/dev/null | sed -n 's/.*Depends: \(linux-image-.*\)/\1/p' || true
}

# fetch_kernel NAME SUFFIX: unpacks the kernel into the cache, with its modules' dependencies worked out.
fetch_kernel() {
    local folder=$cache/kernels/$1 package staging version
    if [ -f "$folder/modules.ready" ]; then return 0; fi
    [ "$check_only" != --check ] || { say "missing: the $1 kernel in $folder"; return 1; }
    package=$(newest_kernel "$2")
    if [ -z "$package" ]; then
        apt-get update -qq || true
        package=$(newest_kernel "$2")
    fi
    [ -n "$package" ] || fail "apt knows no linux-image$2; run 'apt-get update', or use Debian's sources"
    staging=$(mktemp -d "$cache/fetch.XXXXXX")
    say "fetching $package"
    # A new kernel replaces its predecessor in the archive, so an old package list may name a missing one.
    (cd "$staging" && apt-get download -qq "$package" 2>/dev/null) || {
        apt-get update -qq || true
        package=$(newest_kernel "$2")
        (cd "$staging" && apt-get download -qq "$package") || fail "apt-get could not download $package"
    }
    rm -rf "$folder"
    install -d "$folder"
    dpkg-deb -x "$staging"/*.deb "$folder"
    rm -rf "$staging"
    # Debian 13 keeps the modules below /usr, and compresses them.
    [ -d "$folder/lib" ] || ln -s usr/lib "$folder/lib"
    find "$folder" -name '*.ko.xz' -exec xz -d {} +
    version=$(ls "$folder/lib/modules")
    depmod -b "$folder" "$version"
    printf '%s\n' "$version" >"$folder/modules.ready"
}

# fetch_user_mode_linux: unpacks it, with links that give it the layout of the other kernels.
fetch_user_mode_linux() {
    local folder=$cache/kernels/uml
    if [ -f "$folder/modules.ready" ]; then return 0; fi
    [ "$check_only" != --check ] || { say "missing: user-mode Linux in $folder"; return 1; }
    say "fetching user-mode-linux"
    rm -rf "$folder"
    install -d "$folder"
    (cd "$folder" && { apt-get download -qq user-mode-linux 2>/dev/null ||
        { apt-get update -qq; apt-get download -qq user-mode-linux; }; }) || fail "apt-get could not download user-mode-linux"
    dpkg-deb -x "$folder"/*.deb "$folder" || fail "user-mode-linux cannot be unpacked"
    rm "$folder"/*.deb
    ln -s usr/lib/uml "$folder/lib"
    ln -s usr/bin/linux.uml "$folder/vmlinuz"
    ls "$folder/lib/modules" >"$folder/modules.ready"
}

# fetch_xen: unpacks Xen 4.17, the version of XCP-ng 8.3, with its tools and their libraries.
fetch_xen() {
    local folder=$cache/xen archive
    local wanted=(xen-hypervisor-4.17-amd64 xen-utils-4.17 xenstore-utils libxenmisc4.17 libxenstore4 libyajl2
        libxen{call,devicemodel,evtchn,foreignmemory,gnttab,hypfs,toolcore,toollog}1 libnl-3-200 libnl-route-3-200 liblzo2-2)
    if [ -f "$folder/ready" ]; then return 0; fi
    [ "$check_only" != --check ] || { say "missing: Xen in $folder"; return 1; }
    say "fetching Xen"
    rm -rf "$folder"
    install -d "$folder"
    (cd "$folder" && { apt-get download -qq "${wanted[@]}" 2>/dev/null ||
        { apt-get update -qq; apt-get download -qq "${wanted[@]}"; }; }) ||
        fail "apt-get could not download ${wanted[*]}; only Debian 12 has this Xen"
    for archive in "$folder"/*.deb; do dpkg-deb -x "$archive" "$folder" || fail "$archive cannot be unpacked"; done
    rm "$folder"/*.deb
    touch "$folder/ready"
}

main() {
    local missing=() package failed=0
    command -v apt-get >/dev/null ||
        fail "this system has no apt. The cases on emulated machines need Debian's kernels and these Debian packages: ${packages[*]}"
    for package in "${packages[@]}"; do is_installed "$package" || missing+=("$package"); done
    if [ "${#missing[@]}" -gt 0 ]; then
        [ "$check_only" != --check ] || { say "missing: ${missing[*]}"; failed=1; }
        if [ "$check_only" != --check ]; then
            [ "$(id -u)" -eq 0 ] || fail "needs root for apt-get install ${missing[*]}"
            say "installing: ${missing[*]}"
            apt-get update -qq || say "'apt-get update' failed; trying with the lists that are there"
            DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null ||
                fail "apt-get could not install ${missing[*]}"
        fi
    fi
    [ "$check_only" = --check ] || install -d "$cache/kernels"
    [ "$purpose" = xen ] || fetch_kernel cloud -cloud-amd64 || failed=1
    [ "$purpose" = short ] || fetch_kernel full -amd64 || failed=1
    # Debian 12 also offers the kernel of Debian 13.
    if [ "$purpose" = all ] && grep -qs bookworm /etc/os-release; then fetch_kernel newer -6.12-cloud-amd64 || failed=1; fi
    [ "$purpose" != all ] || fetch_user_mode_linux || failed=1
    [ "$purpose" != xen ] || fetch_xen || failed=1
    [ "$failed" -eq 0 ] || exit 1
    say "everything is there, in $cache"
}

main
