#!/usr/bin/env bash
# Installs the Debian packages that building, testing and the lab need, and only those that are missing.
#
# usage: scripts/install-deps.sh [--lab | --servers | --xapi | --page | --recovery | --packages | --package-tests | --monitoring |
#                                 --docs | --lint | --ceph | --gluster | --repositories] [--check]
#   --docs           also what scripts/site.sh needs
#   --lint           also what scripts/lint.sh needs
#   --ceph           also Ceph's daemons, for the cases with the marker ceph; they need --servers too
#   --gluster        also a GlusterFS server, for Tests/Integration/test_stalls.py
#   --monitoring     also Prometheus, Alertmanager, node_exporter and an SMTP server, for the monitoring cases
#   --tools   also virtnbdbackup and Ansible, for Tests/Integration/test_guest_tools.py
#   --xapi    also the tools for the XAPI lab and the XCP-ng bundle
#   --page    also Cockpit, Chromium, sos and tgt, for the tests of the page and the support bundle
#   --lab     also an NFS server, libvirtd and QEMU, for the demo and every lab
#   --servers also those, an iSCSI target, and the tools of the integration suite
#   --packages       also the tools that build the Debian and RPM packages and their repository
#   --repositories   also those that make a yum repository, and the root of another Debian
#   --package-tests  also those that check the packages, and what the containers need
#   --recovery also fence agents, an IPMI simulator and FUSE for Python; their cases need --servers too
#   --check   say what is missing and install nothing; exit status 1 when something is
#
# Exit status: 0 everything is there; 1 something is missing; 2 this machine is not one that the script knows.
set -euo pipefail

# The libraries of the build, then the tools of the lab.
packages=(
    pkg-config libssl-dev libfuse3-dev libiscsi-dev libnfs-dev libvirt-dev libxml2-dev libexpat1-dev libmicrohttpd-dev
    libsystemd-dev libzstd-dev libtomlplusplus-dev fuse3 nftables iproute2 procps util-linux make git python3
    libbpf-dev libmnl-dev libmount-dev librados-dev librbd-dev python3-pytest python3-pytest-xdist python3-jsonschema
)
# What Swift's own programs need.
packages+=(g++ curl libncurses6 libedit2 libsqlite3-0)
# rpcbind finds its port in the /etc/services of netbase, which a minimal Debian 12 lacks.
lab=(nfs-ganesha nfs-ganesha-vfs rpcbind netbase e2fsprogs bindfs)
lab+=(libvirt-daemon libvirt-daemon-driver-qemu libvirt-clients qemu-system-x86 qemu-utils)
# Since Debian 13, Swift's linker and libvirt's storage pools, secrets and networks have packages of their own.
if grep -qsx ID=debian /etc/os-release && ! grep -q bookworm /etc/os-release; then
    packages+=(binutils-gold)
    lab+=(libvirt-daemon-driver-{storage,secret,network})
fi
if [ "${1:-}" = --lab ]; then
    packages+=("${lab[@]}")
    shift
elif [ "${1:-}" = --servers ]; then
    packages+=("${lab[@]}")
    packages+=(openvswitch-switch tgt strace qemu-block-extra swtpm swtpm-tools ovmf lvm2 virtinst python3-hypothesis)
    shift
elif [ "${1:-}" = --recovery ]; then
    packages+=(fence-agents ipmitool openipmi openssl socat python3-requests python3-venv python3-fusepy binutils nfs-common)
    shift
elif [ "${1:-}" = --xapi ]; then
    packages+=(busybox-static binutils rpm)
    shift
elif [ "${1:-}" = --page ]; then
    packages+=(cockpit-ws cockpit-bridge cockpit-system sudo chromium chromium-driver python3-selenium sosreport tgt)
    shift
elif [ "${1:-}" = --packages ]; then
    packages+=(build-essential chrpath debhelper dpkg-dev apt-utils gpg gpg-agent rpm)
    shift
elif [ "${1:-}" = --repositories ]; then
    packages+=(createrepo-c debootstrap)
    shift
elif [ "${1:-}" = --package-tests ]; then
    packages+=(lintian rpmlint debootstrap systemd-container tgt)
    shift
elif [ "${1:-}" = --tools ]; then
    packages+=(virtnbdbackup ansible ansible-lint openssh-client python3-libvirt python3-lxml)
    shift
elif [ "${1:-}" = --docs ]; then
    packages+=(python3-venv)
    shift
elif [ "${1:-}" = --lint ]; then
    packages+=(python3-venv shellcheck node-typescript)
    shift
elif [ "${1:-}" = --ceph ]; then
    packages+=(ceph-mon ceph-mgr ceph-osd ceph-mds ceph-common python3-rados python3-rbd)
    shift
elif [ "${1:-}" = --gluster ]; then
    packages+=(glusterfs-server)
    shift
elif [ "${1:-}" = --monitoring ]; then
    packages+=(openssl prometheus prometheus-alertmanager prometheus-node-exporter python3-aiosmtpd python3-prometheus-client)
    shift
fi
swift_needed="6.2"
libvirt_needed="8.9.0"

say() { printf '%s\n' "deps: $*"; }
fail() { printf '%s\n' "deps: $1" >&2; exit "${2:-1}"; }

missing_packages() {
    local package
    for package in "${packages[@]}"; do
        if [ "$(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null || true)" != installed ]; then
            printf '%s\n' "$package"
        fi
    done
}

check_swift() {
    command -v swift >/dev/null 2>&1 || fail "no 'swift' in PATH; Holdfast needs the Swift toolchain $swift_needed or newer
      (built and tested with 6.3.1). Get it from https://www.swift.org/install/linux/ and put its usr/bin into PATH." 2
    local version
    version=$(swift --version 2>&1) || fail "$(command -v swift) does not run: $version" 2
    version=$(echo "$version" | sed -n 's/.*Swift version \([0-9][0-9.]*\).*/\1/p' | head -n 1)
    [ -n "$version" ] || fail "'swift --version' does not tell a version; is $(command -v swift) the Swift toolchain?" 2
    if [ "$(printf '%s\n%s\n' "$swift_needed" "$version" | sort -V | head -n 1)" != "$swift_needed" ]; then
        fail "Swift $version is too old, $swift_needed is the least; see https://www.swift.org/install/linux/" 2
    fi
}

install_missing() {
    local as_root=()
    if [ "$(id -u)" -ne 0 ]; then
        command -v sudo >/dev/null 2>&1 || fail "missing: $*
      This needs root, and there is no sudo. As root: apt-get install -y --no-install-recommends $*"
        as_root=(sudo)
    fi
    say "installing: $*"
    "${as_root[@]}" apt-get update -qq || say "'apt-get update' failed; trying with the lists that are there"
    "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$@" \
        >/dev/null || fail "apt-get could not install: $*; run it by hand to see why"
    # nfs-ganesha 4.3 exports nothing without this link, which systemd makes at the first boot.
    [[ " $* " != *" nfs-ganesha "* || -e /etc/mtab ]] || "${as_root[@]}" ln -sf ../proc/self/mounts /etc/mtab
}

# The RPM's spec file has the build's packages. No system with dnf has been tried.
name_packages() {
    local rpms
    rpms=$(sed -n "s/^BuildRequires: *\(.*\)/'\1'/p" "$(dirname "$0")/../packaging/holdfast.spec" | tr '\n' ' ')
    rpms+="'pkgconfig(fuse3)' fuse3 nftables iproute procps-ng python3-pytest python3-pytest-xdist python3-jsonschema"
    [[ " ${packages[*]} " != *" nfs-ganesha "* ]] ||
        rpms+=" nfs-ganesha nfs-ganesha-vfs rpcbind e2fsprogs bindfs libvirt-daemon libvirt-daemon-kvm libvirt-client"
    fail "this system has no apt, so nothing was installed. Install the packages, then run make with HOLDFAST_SKIP_DEPS=1.
      On Fedora, or on EL with CRB and EPEL, the build and the demo need: dnf install $rpms
      Elsewhere, and for the other tests, install the equivalents of these Debian packages: ${packages[*]}" 2
}

main() {
    if [ -n "${HOLDFAST_SKIP_DEPS:-}" ]; then
        say "not looked at (HOLDFAST_SKIP_DEPS is set)"
        return 0
    fi
    command -v apt-get >/dev/null 2>&1 || name_packages
    # A missing toolchain is named at once. One that is there may run only after the installation.
    command -v swift >/dev/null 2>&1 || check_swift
    local missing=()
    mapfile -t missing < <(missing_packages)
    if [ "${#missing[@]}" -ne 0 ]; then
        [ "${1:-}" != --check ] || fail "missing: ${missing[*]}"
        install_missing "${missing[@]}"
        mapfile -t missing < <(missing_packages)
        [ "${#missing[@]}" -eq 0 ] || fail "still missing after the installation: ${missing[*]}"
    fi
    check_swift
    pkg-config --atleast-version="$libvirt_needed" libvirt ||
        fail "libvirt $(pkg-config --modversion libvirt) is too old, $libvirt_needed is the least; see docs/reference/systems.md" 2
    say "everything is there"
}

main "$@"
