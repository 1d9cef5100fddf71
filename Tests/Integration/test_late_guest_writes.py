"""A write that a guest left in its host's kernel must not arrive after the VM has started elsewhere [WRITE-1]."""

import contextlib
import re
import signal
import subprocess
import time

import pytest

from lab import Broken, expect, run, within
from lab.commands import shared_mount
from lab.guest import ARRAY, FileGuest
from lab.pool import EmptyPool

pytestmark = pytest.mark.pool(kind=EmptyPool)


def keeps_its_records(guest, seconds):
    """`count` raises `Broken` when a record of the new run has been replaced."""
    for _ in range(seconds // 2):
        guest.count()
        time.sleep(2)


def force_shutdown(pool, guest, before=lambda: None):
    """Does to lab3 what `systemctl reboot --force` does first. Its kernel lives on."""
    time.sleep(25)  # While the permit of a recent start is valid, no stop of the guests is proved.
    daemon, manager = pool.pid("lab3", "holdfastd"), pool.pid("lab3", "holdfast-manager")
    (pool.work / "comm").write_text("systemd-shutdow\n")
    run("nsenter", "-m", "-p", "-t", daemon, "mount", "--bind", pool.work / "comm", "/proc/1/comm")
    before()
    time.sleep(2)
    run("kill", "-STOP", run("ps", "-o", "ppid=", "-p", daemon).stdout.strip())  # Nothing restarts a service during a shutdown.
    run("kill", "-TERM", *guest.emulators(), manager, daemon)
    pool.away.add("lab3")
    guest.wait_until_running(besides="lab3", seconds=180)
    guest.counts_on()


def test_forced_shutdown_with_a_write_in_a_socket(pool):
    """A host has lost its guest's NBD server. It issues no tombstone, and resets [WRITE-3]."""
    guest, address = FileGuest(pool, "on-nbd").on_ide(), ARRAY
    pool.spawn(*pool.on_array, "qemu-nbd", "--persistent", "--shared=0", "-f", "raw", "-x", "disk", "-b", address,
               guest.disk, stderr=subprocess.DEVNULL)
    guest.set_source("network", f"<source protocol='nbd' name='disk'><host name='{address}'/></source>")
    guest.at_work("lab3")
    pool.may_reset("lab3")
    force_shutdown(pool, guest, lambda: run(
        *pool.on_array, "nft", "add table ip nbd; add chain ip nbd in { type filter hook input priority 0; };"
        "add rule ip nbd in ip saddr 10.77.1.3 tcp dport 10809 drop"))
    expect(pool.resets() == ["lab3"], "lab3 was reset")
    run(*pool.on_array, "nft", "delete table ip nbd")
    keeps_its_records(guest, 40)


def test_forced_shutdown_with_a_healthy_disk(pool):
    """The proof holds, so the tombstone counts and nothing is reset."""
    guest = FileGuest(pool, "healthy").at_work("lab3")
    force_shutdown(pool, guest)
    expect("[tombstone]" in guest.history(), "the tombstone is the certificate")


@contextlib.contextmanager
def guest_on_lun(pool, io):
    """Yields a guest of lab3, and the process behind lab3's path to its LUN. A stop of it acts like queue_if_no_path."""
    def attach(file):
        devices.append(run("losetup", "--show", "--find", file).stdout.strip())
        return devices[-1]

    guest, folder, devices = FileGuest(pool, "on-lun").on_ide(), pool.work / "path", []
    folder.mkdir()
    path = pool.spawn(*shared_mount(pool.work / "disks", folder, "-o", "direct_io"))
    within(10, "lab3's path is there", folder.is_mount)
    try:
        lun = attach(pool.work / "disks" / guest.disk.name)
        pool.inside("lab3", "mount", "--bind", attach(folder / guest.disk.name), lun)
        guest.set_source("block", f"<source dev='{lun}'/>")
        guest.xml, count = re.subn(r"(<disk type='block'.*?<driver) [^>]*/>", rf"\1 name='qemu' type='raw' cache='none' io='{io}'/>",
                                   guest.xml, count=1, flags=re.S)
        assert count == 1
        guest.disk = pool.work / "disks" / guest.disk.name
        yield guest.at_work("lab3"), path
    finally:
        path.send_signal(signal.SIGCONT)
        run("losetup", "--detach", *devices, check=False)


def stays_on_lab3(guest):
    if any("running" in guest.pool.virsh(host, "domstate", guest.uuid, check=False) for host in ("lab1", "lab2")):
        raise Broken(f"it has restarted while its write hangs: {guest.history()}")
    return True


@pytest.mark.parametrize("io", ["threads", "io_uring"])
def test_killed_guest_with_a_write_in_the_block_layer(pool, io):
    """The manager kills a guest whose LUN hangs. The other guest migrates, and then the host resets [WRITE-2]."""
    pool.set("on-guest-storage-loss=5s")
    healthy = FileGuest(pool, "healthy").at_work("lab3")
    with guest_on_lun(pool, io) as (guest, path):
        path.send_signal(signal.SIGSTOP)
        guest.says("its last writes may still reach its disk", seconds=90)
        pool.may_reset("lab3")
        # The lab's reset cannot drop what this machine's kernel holds, so the case ends there.
        within(180, "lab3 resets", lambda: pool.resets() or not stays_on_lab3(guest))
        pool.away.add("lab3")
    expect("has completed the migration" in healthy.history(), "the healthy guest has migrated")
    healthy.counts_on()


def test_a_write_that_arrives_in_time_resets_nothing(pool):
    """An emulator crashes while its path hangs for a moment. The VM waits for the write, and then restarts."""
    with guest_on_lun(pool, "native") as (guest, path):
        path.send_signal(signal.SIGSTOP)
        time.sleep(2)
        run("kill", "-KILL", *guest.emulators())
        guest.says("its last writes may still reach its disk", seconds=20)
        stays_on_lab3(guest)
        path.send_signal(signal.SIGCONT)
        guest.wait_until_running()
        guest.counts_on()
        keeps_its_records(guest, 10)
