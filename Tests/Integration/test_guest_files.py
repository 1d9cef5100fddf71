"""What libvirt and other hosts do to a guest's files, and what libvirt leaves beside them."""

import os
import re
import signal

import pytest

from lab import Broken, expect, happens, run, within
from lab.commands import shared_mount
from lab.guest import FileGuest, disk_xml
from lab.pool import EmptyPool

pytestmark = pytest.mark.pool(kind=EmptyPool, hosts=2)


def belongs_to_the_emulator(*files):
    """An NFS server checks the owner at each write, so a guest gets errors once root has its disk. The lab's folder does not."""
    if happens(5, lambda: not all(file.exists() and file.stat().st_uid != 0 for file in files), every=0.01):
        raise Broken(f"the former host has deleted one of {files}, or given it to root")


def has_no_domain(pool, host):
    return within(60, f"{host} has no domain", lambda: not pool.virsh(host, "list", "--name").strip())


@pytest.mark.pool(shared=True)
def test_a_former_host_that_wakes_late_leaves_the_files_alone(pool):
    """The emulators crash while their libvirtd hangs. It wakes up after the restarts elsewhere."""
    db, kiosk = FileGuest(pool, "db").at_work("lab2"), FileGuest(pool, "kiosk")
    kiosk.xml = kiosk.xml.replace("<boot order='2'/>", "<boot order='2'/><transient/>")
    kiosk.protect("lab2").wait_until_running()
    daemon = pool.pid("lab2", "libvirtd")
    os.kill(daemon, signal.SIGSTOP)
    try:
        run("kill", "-KILL", *db.emulators(), *kiosk.emulators())
        for guest in db, kiosk:
            guest.wait_until_running(besides="lab2", seconds=180)
    finally:
        os.kill(daemon, signal.SIGCONT)
    has_no_domain(pool, "lab2")
    belongs_to_the_emulator(db.disk, kiosk.disk.with_name(f"{kiosk.disk.name}.TRANSIENT-kiosk"))
    # The files are writable there again.
    db.migrate()
    db.counts_on()


def test_a_migration_that_is_given_up_leaves_the_disk_alone(pool):
    """The destination's last reply is lost. The guest goes on at the source, and the pool ends the copy."""
    guest = FileGuest(pool, "web").at_work("lab2")
    emulator, port = guest.emulators(), re.search(r":(\d+)/", pool.migration_uri("lab1"))[1]
    # The last phase lasts 0.3 s as a rule. A slow link and a long downtime stretch it.
    run(*pool.on_network("lab2"), "tc", *"qdisc replace dev mgmt root tbf rate 400kbit burst 16k latency 100ms".split())
    guest.virsh("migrate-setmaxdowntime", 600_000)
    guest.ask("migrate", "--no-wait")
    within(90, "the last phase begins", lambda: "paused" in pool.virsh("lab2", "domstate", guest.uuid))
    run(*pool.on_network("lab1"), "nft", "add table ip lose; add chain ip lose out { type filter hook output priority 0; };"
        f"add rule ip lose out ip daddr {pool.address('lab2')} tcp sport {port} ip length > 200 drop")
    within(180, "the copy is ended", lambda: guest.emulators() == emulator)
    run(*pool.on_network("lab1"), "nft", "delete table ip lose")
    has_no_domain(pool, "lab1")
    guest.counts_on()
    belongs_to_the_emulator(guest.disk)


def guest_that_never_flushes(pool):
    """On IDE the firmware leaves the write cache on, so only a snapshot flushes."""
    guest = FileGuest(pool, "shop")
    guest.xml = guest.xml.replace("directsync", "none").replace("dev='vdb' bus='virtio'", "dev='hda' bus='ide'")
    return guest.at_work("lab2")


def interrupt_a_snapshot(pool, guest):
    """libvirtd dies while QEMU flushes the disk. QEMU goes on to the overlay, and libvirt names the base. Returns both."""
    # No search finds an overlay in this folder.
    (folder := pool.shared / "far/away").mkdir(parents=True)
    base, overlay, daemon = guest.disk, folder / "overlay", pool.pid("lab2", "libvirtd")
    # strace stands for slow storage: it holds up each flush of the disk for as long as it runs.
    slow = pool.begin(["strace", "-f", "-P", base, "-e", "trace=fdatasync", "-e", "inject=fdatasync:delay_enter=600s", "-p", *guest.emulators()])
    expect("attached" in slow.stdout.readline(), "strace has attached")
    pool.spawn("virsh", "-c", pool.uri("lab2"), "snapshot-create-as", "shop", "--disk-only", "--diskspec", f"hda,file={overlay}")
    while "fdatasync" not in os.read(slow.stdout.fileno(), 4096).decode():
        expect(slow.poll() is None, "strace runs")
    run("kill", "-KILL", daemon)
    slow.kill()
    return base, overlay


@pytest.mark.needs("strace")
def test_a_snapshot_that_libvirt_has_forgotten(pool):
    guest = guest_that_never_flushes(pool)
    base, overlay = interrupt_a_snapshot(pool, guest)
    guest.says(f"but it last wrote to {overlay}")
    expect(str(base) in pool.virsh("lab2", "domblklist", "shop"), "libvirt names a disk that QEMU has left")
    pool.refuses(str(overlay), "status")
    pool.refuses(str(overlay), "vm", "migrate", "shop")
    assert not guest.migrate_by_hand("lab2", "lab1")
    # A new manager does not take libvirt's word either.
    run("kill", "-KILL", pool.pid("lab2", "holdfast-manager"))
    pool.wait_until_whole()
    pool.power_off("lab2")
    guest.stays_down("needs the operator", base)
    guest.disk = overlay
    guest.correct_disk(base, "qcow2")
    # The guest never flushes, so only the file itself shows its writes.
    old, new = base.read_bytes(), overlay.read_bytes()
    within(60, "it writes to the overlay", lambda: overlay.read_bytes() != new)
    assert base.read_bytes() == old


@pytest.mark.needs("strace")
@pytest.mark.soak("the previous case, and the scenario two-changes-of-a-disk-between-looks")
def test_a_forgotten_snapshot_of_a_disk_that_the_pool_never_saw(pool):
    guest = guest_that_never_flushes(pool)
    pool.hide_libvirt("lab2")
    run("kill", "-STOP", manager := pool.pid("lab2", "holdfast-manager"))
    guest.disk = guest.new_path()
    pool.virsh("lab2", "blockcopy", "shop", "hda", guest.disk, "--format", "raw", "--transient-job", "--wait", "--pivot")
    base, overlay = interrupt_a_snapshot(pool, guest)
    within(60, "libvirtd is back", lambda: str(base) in pool.virsh("lab2", "domblklist", "shop"))
    run("kill", "-CONT", manager)
    guest.wait_until_recorded(base)
    happens(20, lambda: f"but it last wrote to {overlay}" in guest.entry["note"])
    pool.power_off("lab2")
    guest.stays_down("needs the operator", base)


def with_an_idle_disk(pool, name):
    run("qemu-img", "create", "-f", "qcow2", data := pool.shared / f"{name}.qcow2", "8M")
    return FileGuest(pool, name, disk_xml(data, "vdc", "qcow2")), data


def test_no_hold_is_a_surprise(pool):
    """libvirt leaves the overlay of each backup, unless it gets --delete. Only an overlay that the pool never saw holds a VM."""
    (db, _), (web, data) = with_an_idle_disk(pool, "db"), with_an_idle_disk(pool, "web")
    for guest in db, web:
        guest.at_work("lab2")
    for night in range(5):
        overlay = pool.shared / f"db.night{night}"
        db.virsh("snapshot-create-as", "--disk-only", "--no-metadata", "--diskspec", "vdb,snapshot=no", "--diskspec", f"vdc,file={overlay}")
        db.wait_until_recorded(overlay)
        db.virsh("blockcommit", "vdc", "--active", "--wait", "--pivot")
        within(20, "the record has the base again", lambda: not db.is_recorded(overlay))
    run("qemu-img", "create", "-f", "qcow2", "-u", "-b", data, "-F", "qcow2", foreign := pool.shared / "foreign", "8M")
    for words in ["status"], ["pool", "check", "--vms"], ["host", "what-if", "lab2"]:
        within(30, f"{words} names the overlay", lambda: str(foreign) in pool.holdfast(*words, check=False).stdout)
    assert "db.night" not in pool.holdfast("pool", "check", "--vms", check=False).stdout
    pool.power_off("lab2")
    db.wait_until_running(besides="lab2")
    web.says(f"needs the operator: {foreign} is an overlay")


class UntriedPool(EmptyPool):
    """One more shared folder has a type that Holdfast does not know. It stands for SMB, which this kernel cannot mount."""

    def before_boot(self):
        super().before_boot()
        for name in "server", "share":
            (self.work / name).mkdir()
        self.spawn(*shared_mount(self.work / "server", self.work / "share", kind="untried"))
        within(10, "bindfs is mounted", (self.work / "share").is_mount)


@pytest.mark.needs("strace")
@pytest.mark.pool(kind=UntriedPool)
def test_no_other_host_opens_an_image_on_an_untried_file_system(pool):
    run("qemu-img", "create", "-f", "qcow2", image := pool.work / "share/db.qcow2", "512k")
    calls = pool.begin(["strace", "-f", "-P", image, "-e", "trace=open,openat", "-p", pool.pid("lab1", "holdfast-manager")])
    expect("attached" in calls.stdout.readline(), "strace has attached")
    guest = FileGuest(pool, "db", disk=image, kind="qcow2").define("lab2")
    pool.virsh("lab2", "start", "db")
    pool.protect(guest)
    within(30, "it is a condition", lambda: "untried-storage" in [one["code"] for one in pool.conditions()])
    assert not pool.holdfast("status", check=False).stdout.startswith("Protected")
    pool.refuses("fuse.untried", "vm", "migrate", "db")
    assert not guest.migrate_by_hand("lab2", "lab1", "--unsafe")
    pool.power_off("lab2")
    within(90, "no host takes it", lambda: guest.entry["reason"]["details"].get("host.lab1") == "untried-file-system")
    calls.terminate()
    assert str(image) not in calls.stdout.read() and not guest.emulators()
    guest.ask("start", "--force")
    guest.counts_on()
