"""Machines that run libvirt and the real daemon and manager, from a shell and without systemd."""

import functools
import json
import os
import shutil
import socket
import tempfile
import time
import uuid
from pathlib import Path

import pytest

from lab.boards import ADDRESS
from lab.bare import token_in
from lab.commands import expect, run, within
from lab.counting_guest import define
from lab.debian import host_system, install_holdfast, overlay
from lab.linux import linux_kernel, make_initrd, unpack
from lab.machines import SHELL, Machine, UserModeMachine

# The long cases on user-mode Linux form two queues of equal length. Otherwise the two longest can land in one, while a processor is idle.
FIRST_QUEUE, SECOND_QUEUE = pytest.mark.xdist_group("first"), pytest.mark.xdist_group("second")
TARGET = "iqn.2026-01.invalid:disk"
LUN = "/dev/disk/by-id/scsi-lun"
WITHOUT_LOCKS = "/usr/bin/qemu-without-locks"
MODULES = "virtio_net virtio_blk virtio_rng nf_tables nft_reject_inet bridge sch_ingress cls_bpf"
STORAGE_MODULES = "nfsv4 iscsi_tcp sd_mod bonding"
# The first process. It restarts the programs as their units do. /run/stopped stops that, and /run/caged forbids reboot(2).
INIT = f"""#!/bin/bash
    export PATH=/usr/sbin:/usr/bin LANG=C.UTF-8 SWIFT_BACKTRACE=enable=no
    busybox sh -c 'mount -t proc none /proc; mount -t sysfs none /sys; mount -t devtmpfs none /dev; mount -t tmpfs none /run
        mount -t cgroup2 none /sys/fs/cgroup; mkdir /sys/fs/cgroup/machine.slice /run/holdfast /run/lock; ln -s /proc/self/fd/0 /dev/stdin
        ln -s /proc/self/fd /dev/fd
        mount -t ext4 ${{DISK}}b /var/lib/holdfast; mkdir -p /var/lib/holdfast/etc; mount --bind /var/lib/holdfast/etc /etc/holdfast
        hostname $NAME; ip link set lo up; ip link set eth0 up; ip address add $ADDRESS/24 dev eth0'
    keep() {{
        echo $2 >/proc/self/oom_score_adj
        while :; do
            until [ -e /etc/holdfast/holdfast.toml -a ! -e /run/stopped ]; do busybox sleep 1; done
            [ ! -e /run/caged ] || cage="setpriv --bounding-set=-sys_boot --inh-caps=-sys_boot"
            $cage $1 --config /etc/holdfast/holdfast.toml
            busybox sleep $3
        done
    }}
    [ ! -e /etc/lab-boot ] || . /etc/lab-boot
    while :; do libvirtd; busybox sleep 1; done &
    keep holdfastd -1000 0.2 &
    keep holdfast-manager -900 1 &
    {SHELL}"""


@functools.cache
def image_folder(programs):
    """It is removed when this process ends."""
    return tempfile.TemporaryDirectory(prefix="holdfast-image-", dir="/var/tmp")


def system_disk(pool):
    """The image from which all hosts begin. They only read it, so the cases of one lane share it."""
    image, root = Path(image_folder(pool.programs).name, "root.img"), pool.work / "root"
    if image.exists():
        return image
    overlay(host_system(), root)
    install_holdfast(pool.programs, root)
    for program in "/bin/busybox", pool.programs / "holdfast-storage-probe", Path(__file__).with_name("qemu-without-locks"):
        shutil.copy(program, root / "usr/bin")
    unpack("open-iscsi libopeniscsiusr libisns0", pool.work, root / "opt/iscsi")
    # Without systemd, nothing starts virtlogd or makes a cgroup for each VM.
    # The filter makes each start cheaper (findings/libvirt-asks-for-each-cpu-feature.sh).
    (root / "etc/libvirt/qemu.conf").write_text(
        'stdio_handler = "file"\ncgroup_controllers = []\ncapability_filters = ["cpu-unavailable-features"]\n')
    for name in "resolv.conf", "machine-id":
        (root / "etc" / name).write_text("")
    (root / "var/lib/holdfast").mkdir()
    (root / "init").write_text(INIT)
    (root / "init").chmod(0o755)
    # libvirt probes its emulators here, where that takes seconds and not minutes. Three unused drivers go.
    run("unshare", "--mount", "--net", "--pid", "--kill-child", "chroot", root, "sh", "-ec", f"""mount -t proc -o ro proc /proc
        mount -t sysfs -o ro none /sys; mount -t tmpfs none /run; systemd-sysusers
        rm -f /usr/lib/*/libvirt/connection-driver/*_nodedev.so /usr/lib/*/libvirt/connection-driver/*_nwfilter.so
        rm -f /usr/lib/*/libvirt/connection-driver/*_interface.so
        libvirtd -d; virsh 'capabilities; domcapabilities --emulatorbin {WITHOUT_LOCKS}'""")
    run("mke2fs", "-q", "-t", "ext4", "-d", root, draft := image.with_suffix(".new"), "3G")
    return draft.rename(image)


class PoolMachine(Machine):
    """It has one disk for its system, and one for Holdfast's own files."""

    megabytes, watchdog = 768, "softdog"

    def __init__(self, pool, name, number, *options, kernel, modules):
        self.arguments += f" loglevel=5 printk.time=1 NAME={name} ADDRESS={self.network}{number}"
        if not (initrd := pool.work / "initrd.img").exists():
            make_initrd(pool.work, "exec sh -c 'mount -t ext4 -o noatime,noinit_itable ${DISK}a /mnt && exec switch_root /mnt /init'",
                        f"crc32c_generic ext4 {modules}", [], kernel=kernel)
        run("mke2fs", "-q", "-t", "ext4", pool.work / f"{name}.state", "128M")
        super().__init__(pool, name, number, initrd, *options)

    def power_on(self):
        if self.console_file.exists():
            self.console_file.rename(self.console_file.with_suffix(".former.console"))
        self.forgotten = 0
        super().power_on()

    def console(self):
        return self.console_file.read_bytes()[self.forgotten:].decode(errors="replace")

    def forget_console(self):
        self.forgotten = self.console_file.stat().st_size

    def prints(self, phrase, seconds=90):
        """Waits for a phrase on the console, and returns the time."""
        within(seconds, f"{self.name} prints '{phrase}'", lambda: phrase in self.console(), every=0.02)
        return time.time()

    def send(self, command):
        """Does not wait for the command's end."""
        self.process.stdin.write(f"{next(self.numbers)} {command}\n".encode())

    def report(self):
        """Asks the daemon's socket, because a start of `holdfast` takes an emulated machine seconds."""
        text = self.shell("""echo '{"id":1,"command":"status"}' | socat -t 5 - UNIX:/run/holdfast/holdfastd.sock""")
        expect('"result"' in text, f"the daemon of {self.name} answers: {text}")
        # The shell may first report a job that has ended.
        return json.loads(next(line for line in text.splitlines() if '"result"' in line))["result"]


class UserModeHost(PoolMachine, UserModeMachine):
    """A host with softdog and without the gate."""

    def __init__(self, pool, name, number, *options, nowayout=False, modules=""):
        self.arguments = f"DISK=/dev/ubd softdog=nowayout={nowayout:d}"
        super().__init__(pool, name, number, f"ubda={pool.work}/{name}.cow,{system_disk(pool)}", f"ubdb={pool.work}/{name}.state",
                         *options, kernel="uml", modules=f"softdog {modules}")

    def events(self):
        """It ends with its last line on the console."""
        return {"SHUTDOWN": self.console_file.stat().st_mtime}


class Host(PoolMachine):
    """A host under QEMU, with the gate. The kernel `full` gets a watchdog card, and the others softdog."""

    # The kernel's test of its timer fails on a busy machine.
    arguments = "DISK=/dev/vd no_timer_check mitigations=off nokaslr"

    def __init__(self, pool, name, number, *options, kernel="cloud", modules=""):
        self.kernel, self.cables, self.monitor_file = linux_kernel(kernel), [f"tap{number}"], pool.work / f"{name}.monitor"
        self.watchdog, driver, card = ("card", "i6300esb", ["-device", "i6300esb"]) if kernel == "full" else ("softdog", "softdog", [])
        run("qemu-img", "create", "-f", "qcow2", "-F", "raw", "-b", system_disk(pool), system := pool.work / f"{name}.qcow2")
        # Newer processors have vector instructions, which are slow to emulate.
        super().__init__(pool, name, number, "-cpu", "Nehalem", "-uuid", uuid.uuid4(), "-device", "virtio-rng-pci", *card,
                         "-drive", f"file={system},if=virtio,cache=unsafe",
                         "-drive", f"file={pool.work}/{name}.state,format=raw,if=virtio,cache=unsafe",
                         "-qmp", f"unix:{self.monitor_file},server=on,wait=off", *options,
                         kernel=kernel, modules=f"{MODULES} {driver} {modules}")

    def power_on(self):
        super().power_on()
        self.monitor = self.pool.endings.enter_context(socket.socket(socket.AF_UNIX))
        within(60, "QEMU starts", lambda: self.monitor.connect_ex(str(self.monitor_file)) == 0, every=0.1)
        self.monitor.sendall(b'{"execute": "qmp_capabilities"}')

    def events(self):
        """The time of each of QEMU's events. Ask once, after the reset."""
        return {line["event"]: line["timestamp"]["seconds"] + line["timestamp"]["microseconds"] / 1e6
                for line in map(json.loads, self.monitor.makefile()) if "event" in line}

    def mount(self):
        """NFS 4.2 would not work on Linux 6.12 (findings/ganesha-nfs42-reads-zeros.sh)."""
        self.shell(f"mount -t nfs -o vers=4.1,addr={ADDRESS},clientaddr={self.address} {ADDRESS}:/disks /mnt")

    def log_in(self):
        self.shell(f"""LD_LIBRARY_PATH=/opt/iscsi/usr/lib/x86_64-linux-gnu:/opt/iscsi/lib/x86_64-linux-gnu
            PATH=/opt/iscsi/sbin:/opt/iscsi/usr/sbin iscsistart -i iqn.2026-01.invalid:{self.name} -t {TARGET} -g 1 -a {ADDRESS}
            -P node.conn[0].timeo.noop_out_interval=0 && mkdir -p /dev/disk/by-id && ln -s ../../sda {LUN}""")
        within(60, "the LUN appears", lambda: self.shell("echo 600 >/sys/block/sda/device/timeout") == "")

    def protect(self, name, disk):
        """Starts and protects a counting guest on a file or a device. No lock stops a second emulator."""
        kind, key = ("block", "dev") if disk.startswith("/dev/") else ("file", "file")
        with self.preferred():
            define(self, name, kind, f"<source {key}='{disk}'/>", WITHOUT_LOCKS)
            self.shell(f"holdfast vm protect {name}")

    def cable(self, state):
        run("ip", "-n", self.pool.switch, "-batch", "-", input="".join(f"link set {cable} {state}\n" for cable in self.cables))


def make_pool(hosts, place, options=""):
    first, *others = hosts
    # Only the full kernel has a driver for a watchdog card.
    setup = "--yes" + " --allow-softdog" * (first.watchdog == "softdog")
    for host in hosts:
        host.shell("tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id; sync")
        within(300, "libvirtd answers", lambda: host.shell("test -e /run/libvirt/libvirt-sock && virsh uri"), every=2)
    text = first.shell(f"holdfast pool create --statefile {place} --network 10.77.0.0/24 --uses {len(others)} {options} {setup}",
                       seconds=900)
    for host in others:
        host.shell(f"echo {token_in(text)} | holdfast pool join {place} {setup}", seconds=900)


def wait_for_gates(hosts):
    within(200, "both use the gate", lambda: [host.get("isGated") for host in hosts[0].report()["hosts"]] == [True, True], every=3)


def serve_lun(pool, file):
    inside, control = ("ip", "netns", "exec", pool.switch), ("-C", os.getpid() % 30000 + 1)
    server = pool.spawn(*inside, "tgtd", "-f", *control, "--iscsi", f"portal={ADDRESS}:3260")
    admin = (*inside, "tgtadm", *control, "--lld", "iscsi", "--tid", "1")
    within(10, "tgtd answers", lambda: run(*admin, "-m", "target", "-o", "new", "-T", TARGET))
    run(*admin, "-m", "logicalunit", "-o", "new", "--lun", "1", "-b", file)
    run(*admin, "-m", "target", "-o", "bind", "-I", "ALL")
    return server
