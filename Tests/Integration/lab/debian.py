"""Debian systems for containers and machines. Each is made once, and kept in the lab's cache."""

import fcntl
import os
import re
import shutil
from pathlib import Path

from lab.commands import TREE, run

CACHE = Path(os.environ.get("HOLDFAST_LAB_CACHE", "/var/cache/holdfast-lab"))
# Programs that were built here need this machine's C library.
RELEASE = "trixie" if "trixie" in Path("/etc/os-release").read_text() else "bookworm"
MODULAR_DAEMONS = "virt{qemu,network,storage,secret,nodedev,nwfilter}d"


def remove(folder):
    run("rm", "-rf", "--one-file-system", folder)


def overlay(system, root):
    """Makes `root` a writable copy of a system. Where the kernel allows it, that is a mount, which copies nothing."""
    upper, scratch = root.with_suffix(".upper"), root.with_suffix(".scratch")
    for folder in root, upper, scratch:
        folder.mkdir()
    if run("mount", "-t", "overlay", "-o", f"lowerdir={system},upperdir={upper},workdir={scratch}", "none", root, check=False).returncode:
        run("cp", "-aT", system, root)


def cached(make):
    """Turns a function that fills a new folder into one that returns that folder from the cache."""
    def folder():
        root = CACHE / make.__name__.replace("_", "-")
        CACHE.mkdir(parents=True, exist_ok=True)
        with open(root.with_suffix(".lock"), "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if not root.exists():
                remove(new := root.with_suffix(".new"))
                make(new)
                for package in new.glob("var/cache/apt/archives/*.deb"):
                    package.unlink()
                new.rename(root)
        return root
    return folder


def inside(root, *words):
    return run("unshare", "--mount", "chroot", root, "sh", "-c", 'mount -t proc -o ro proc /proc && exec "$@"', "sh",
               "env", "DEBIAN_FRONTEND=noninteractive", *words, timeout=3600)


def reach_mirror(root):
    """Gives a root this machine's way to the Debian mirror, and updates its package lists."""
    settings = re.findall(r"^Acquire::(?:Check-(?:Date|Valid-Until)|https?::Proxy) .*\n", run("apt-config", "dump").stdout, re.M)
    (root / "etc/apt/apt.conf.d/90machine").write_text("".join(settings))
    (root / "etc/dpkg/dpkg.cfg.d/90lab").write_text("force-unsafe-io\n")
    run("cp", "/etc/resolv.conf", "/etc/hosts", root / "etc")
    inside(root, "apt-get", "update", "--error-on=any")


def install(root, packages):
    """Installs packages, and starts none of their services."""
    reach_mirror(root)
    policy = root / "usr/sbin/policy-rc.d"
    policy.write_text("#!/bin/sh\nexit 101\n")
    policy.chmod(0o755)
    inside(root, "apt-get", "install", "-y", "--no-install-recommends", *packages.split())
    policy.unlink()


def install_holdfast(programs, root):
    """Like `make install`. It also copies the libraries that the root lacks."""
    run(TREE / "scripts/install.sh", "install", programs, root, "/usr", "/etc", cwd=TREE)
    for program in "holdfastd", "holdfast-manager", "holdfast":
        for library in re.findall(r"(/\S+) \(0x", run("ldd", programs / program).stdout):
            if not (copy := root / library[1:]).exists() and not copy.is_symlink():
                copy.parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(library, copy)


@cached
def base_system(root):
    """A bare Debian with systemd."""
    # The mount namespace takes debootstrap's mounts away, however it ends.
    result = run("unshare", "--mount", "debootstrap", "--variant=minbase",
                 "--include=systemd,systemd-sysv,dbus,iproute2,procps", RELEASE, root, check=False, timeout=1200)
    if result.returncode:
        assert (root / "debootstrap/debpaths").exists(), f"debootstrap failed: {result.stdout[-1000:]}"
        install_the_rest(root)
    shutil.rmtree(root / "debootstrap", ignore_errors=True)


@cached
def host_system(root):
    """The base system with libvirt, an SSH server, and the tools for mirrors."""
    run("cp", "-a", base_system(), root)
    install(root, "libvirt-daemon-system libvirt-clients qemu-system-x86 qemu-utils openssh-server netbase nftables socat "
                  "drbd-utils lvm2")
    # libvirt would probe the second emulator too.
    for file in *root.glob("etc/ssh/ssh_host_*"), root / "usr/bin/qemu-system-i386":
        file.unlink()
    shutil.rmtree(root / "etc/systemd/system/timers.target.wants")


@cached
def nfs_system(root):
    """The base system with an NFS client and server, and Debian's tools for a bridge."""
    run("cp", "-a", base_system(), root)
    install(root, "nfs-kernel-server nfs-common ifupdown bridge-utils")


@cached
def libvirt_system(root):
    """A Debian 13 with what a host has before Holdfast comes: libvirt, virt-install and an SSH server."""
    run("unshare", "--mount", "debootstrap", "--variant=minbase", "trixie", root, timeout=3600)
    install(root, "systemd systemd-sysv dbus iproute2 procps openssh-server libvirt-daemon-system qemu-system-x86 qemu-utils "
                  "virt-install python3-apt")
    for key in root.glob("etc/ssh/ssh_host_*"):
        key.unlink()


@cached
def ceph_system(root):
    """A libvirt host with Ceph's daemons and their units."""
    run("cp", "-a", libvirt_system(), root)
    install(root, "ceph-mon ceph-mgr ceph-osd qemu-block-extra")


@cached
def machine_system(root):
    """A libvirt host with a kernel, AppArmor, NFS client and server, and the tools for mirrors."""
    run("cp", "-a", libvirt_system(), root)
    (folder := root / "etc/initramfs-tools").joinpath("conf.d").mkdir(parents=True)
    (folder / "conf.d/lab").write_text("MODULES=list\n")
    (folder / "modules").write_text("virtio_pci\nvirtio_blk\next4\ncrc32c_generic\n")
    install(root, "linux-image-amd64 initramfs-tools udev apparmor nfs-kernel-server drbd-utils lvm2")


@cached
def firewalled_system(root):
    """A libvirt host with firewalld and ufw. Neither is enabled."""
    run("cp", "-a", libvirt_system(), root)
    install(root, "firewalld ufw")
    inside(root, "systemctl", "disable", "firewalld")


@cached
def backports_system(root):
    """A libvirt host whose folder /opt/backports has the packages of the newest QEMU for Debian 13."""
    run("cp", "-a", libvirt_system(), root)
    add_source(root, "deb", "trixie-backports")
    inside(root, "sh", "-ec", """apt-get install -y --download-only --no-install-recommends -t trixie-backports qemu-system-x86 qemu-utils
        mkdir /opt/backports; mv /var/cache/apt/archives/*.deb /opt/backports""")


@cached
def modular_daemons(folder):
    """The programs and units that Debian's source package of libvirt builds, and that its binary packages leave out."""
    run("cp", "-a", libvirt_system(), root := folder.with_suffix(".build"))
    try:
        add_source(root, "deb-src", "trixie")
        install(root, "dpkg-dev gcc libc6-dev meson pkgconf gettext xsltproc libxml2-utils python3-docutils libglib2.0-dev libgnutls28-dev "
                      "libxml2-dev libtirpc-dev libjson-c-dev libudev-dev libpciaccess-dev libnl-3-dev libnl-route-3-dev")
        # They load the drivers and libraries of the installed packages.
        inside(root, "bash", "-ec", f"""cd /root; apt-get source libvirt
            meson setup build libvirt-*/ --prefix=/usr --sysconfdir=/etc --localstatedir=/var -Drunstatedir=/run -Dinitconfdir=/etc/default \\
                -Ddebug=false -Doptimization=0 -Dauto_features=disabled -Dinit_script=systemd -D{{polkit,json_c,udev,pciaccess,libnl}}=enabled \\
                -Ddriver_{{remote,libvirtd,qemu,network,secrets}}=enabled -Dstorage_dir=enabled -Dqemu_{{user,group}}=libvirt-qemu >/dev/null
            cd build; ninja --quiet src/{MODULAR_DAEMONS}
            mkdir /built; cp src/{MODULAR_DAEMONS}{{,.service,.socket,-ro.socket,-admin.socket}} /built""")
        (root / "built").rename(folder)
    finally:
        remove(root)


@cached
def modular_system(root):
    """A libvirt host without libvirtd. As on EL, virtqemud starts at boot, and the other daemons when their sockets are used."""
    run("cp", "-a", libvirt_system(), root)
    for file in modular_daemons().iterdir():
        shutil.copy(file, root / ("usr/lib/systemd/system" if file.suffix else "usr/sbin"))
    inside(root, "bash", "-ec", f"""old=$(echo libvirtd{{.service,.socket,-ro.socket,-admin.socket}}); systemctl disable $old; systemctl mask $old
        rm /usr/sbin/libvirtd; systemctl enable virtqemud.service {MODULAR_DAEMONS}.socket""")
    # Without a URI, Debian's client library looks only for libvirtd.
    (root / "etc/libvirt/libvirt.conf").write_text('uri_default = "qemu:///system"\n')


@cached
def old_libvirt_system(root):
    """A Debian 11 with its libvirt 7.0."""
    run("unshare", "--mount", "debootstrap", "--variant=minbase", "bullseye", root, timeout=3600)
    install(root, "libvirt-daemon qemu-system-x86")
    inside(root, "useradd", "--system", "--user-group", "libvirt-qemu")


@cached
def selinux_system(root):
    """A libvirt host with an NFS client and Debian's reference policy."""
    run("cp", "-a", libvirt_system(), root)
    install(root, "udev kmod nfs-common ovmf selinux-policy-default policycoreutils")


def add_source(root, kind, suite):
    mirror = (root / "etc/apt/sources.list").read_text().split()[1]
    (root / "etc/apt/sources.list.d/lab.list").write_text(f"{kind} {mirror} {suite} main\n")
    reach_mirror(root)


def install_the_rest(root):
    """Installs what debootstrap fetched before it failed.

    It calls dpkg with no packages when the pre-dependencies are already installed (seen with systemd 252.39).
    """
    wanted = (root / "debootstrap/base").read_text().split()
    paths = dict(line.split() for line in (root / "debootstrap/debpaths").read_text().splitlines())
    run("unshare", "--mount", "chroot", root, "sh", "-c", 'mount -t proc proc /proc && exec "$@"', "sh",
        "env", "DEBIAN_FRONTEND=noninteractive", "dpkg", "--force-depends", "--force-confold", "--force-overwrite",
        "--install", *(path for name, path in paths.items() if name in wanted), timeout=1200)
    if (real := root / "sbin/start-stop-daemon.REAL").exists():
        real.rename(real.with_suffix(""))
    (root / "usr/sbin/policy-rc.d").unlink(missing_ok=True)
