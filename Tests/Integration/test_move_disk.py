"""`vm move-disk` leaves a VM with exactly one current disk, which the pool knows [OWN-6]."""

import os
import time

import pytest

from lab import run, within
from lab.guest import FileGuest, LocalGuest, disk_xml
from lab.pool import EmptyPool

pytestmark = pytest.mark.pool(kind=EmptyPool)


def copies(guest):
    return sorted(guest.pool.shared.glob(f"{guest.name}-vd*"))


def move(guest, *words):
    return guest.ask("move-disk", "--to", guest.pool.shared, *words)


def begin_slow_move(guest):
    move(guest, "--bandwidth", 1, "--no-wait")
    within(30, "the copy has begun", lambda: copies(guest))


def large_disk(pool, mebibytes=40):
    """Returns a file with data, and its XML."""
    (pool.shared / "old").mkdir(exist_ok=True)
    path = pool.shared / "old" / os.urandom(4).hex()
    path.write_bytes(os.urandom(mebibytes << 20))
    return path, disk_xml(path, "vdc")


def has_no_leftovers(guest):
    within(30, "copies and test files are gone", lambda: not copies(guest) and not list(guest.pool.shared.glob(".holdfast-*")))


def test_from_a_local_disk_to_a_failover(pool):
    web, off = LocalGuest(pool, "web", "lab3"), LocalGuest(pool, "off", "lab3")
    for guest in web, off:
        pool.virsh("lab3", "start", guest.define("lab3").uuid)
    assert "holdfast vm move-disk web --to" in pool.protect(web)
    pool.protect(off)
    off.counts_on()
    off.stop()
    pool.refuses("is another directory than on lab1, lab2", "vm", "move-disk", "web", "--to", "/var/lib/libvirt")
    pool.refuses("there is no directory /nowhere", "vm", "move-disk", "web", "--to", "/nowhere", "--no-wait")
    pool.refuses("name another host", "vm", "move-disk", "web", "--mirror", "lab3", "--volume-group", "holdfast-none")
    # These hosts share a kernel, so test_mirrors.py has the mirrors that work.
    if not os.path.exists("/proc/drbd"):
        pool.refuses("'web' keeps its disks", "vm", "move-disk", "web", "--mirror", "lab1", "--volume-group", "holdfast-none")
        within(30, "the mirror is forgotten", lambda: "no mirror" in pool.holdfast("mirror", "list").stdout)
    pool.refuses("writes no disk 'vdx'; it has vdb", "vm", "move-disk", "web", "--to", pool.shared, "--disk", "vdx")
    pool.refuses("no active storage pool 'images'", "vm", "move-disk", "off", "--to-pool", "images")
    for host in pool.hosts:
        pool.virsh(host, "pool-create-as", "images", "dir", "--target", pool.shared)
    emulator = web.emulators()
    web.counts_on()
    print(move(web), off.ask("move-disk", "--to-pool", "images"))
    assert web.emulators() == emulator and copies(off)[0].name in pool.virsh("lab3", "vol-list", "images")
    old = {guest.disk: guest.disk.read_bytes() for guest in (web, off)}
    for guest in web, off:
        guest.count()
        guest.disk, = copies(guest)
    pool.refuses("already", "vm", "move-disk", "web", "--to", pool.shared)
    web.counts_on()
    within(20, "web is protected", lambda: "risk" not in web.entry)
    assert not pool.events("vm-down"), "planned work raises no alarm"
    web.fail_over()
    off.ask("start")
    for guest in web, off:
        guest.counts_on()
    assert all(path.read_bytes() == content for path, content in old.items())


def test_a_power_loss_during_the_copy(pool):
    """The copy looks like a newer disk, and the VM restarts from the old one all the same."""
    guest = FileGuest(pool, "db", large_disk(pool)[1]).at_work("lab3")
    begin_slow_move(guest)
    for verb in "migrate", "release":
        pool.refuses("its disks are being moved", "vm", verb, "db")
    guest.fail_over()
    guest.counts_on()
    assert "'db' keeps its disks" in guest.history() and "db-vdc" not in guest.recorded()
    pool.power_on("lab3")
    pool.wait_until_whole()
    has_no_leftovers(guest)


@pytest.mark.needs("strace")
@pytest.mark.parametrize("manager", ["running", "new"])
def test_a_power_loss_right_after_the_switch(pool, manager):
    """The old disk is slow to close, so the manager sees libvirt in the middle of the switch."""
    guest = LocalGuest(pool, "db", "lab3")
    pool.virsh("lab3", "start", guest.define("lab3").uuid)
    pool.protect(guest)
    guest.counts_on()
    slow = pool.begin(["strace", "-f", "-P", "/var/lib/libvirt/own/db.qcow2", "-e", "trace=close", "-e", "inject=close:delay_exit=8s",
                       "-p", *guest.emulators()])
    assert "attached" in slow.stdout.readline()
    pool.spawn(*pool.command("lab1", "vm", "move-disk", "db", "--to", pool.shared))
    stored = pool.root / "lab3/libvirt/etc/qemu/db.xml"
    within(60, "libvirt is switching", lambda: "db-vdb" in guest.virsh("dumpxml", "--inactive"), every=0.3)
    # As any other change on this host would, this makes the manager look.
    stored.parent.touch()
    # Otherwise a neighbour would report the end of the switch.
    pool.hide_libvirt("lab3")
    if manager == "new":
        pool.fault("kill-manager", "lab3")
    time.sleep(6)
    run("kill", "-STOP", pool.pid("lab3", "holdfast-manager"))
    within(60, "libvirt has switched", lambda: "db-vdb" in stored.read_text(), every=0.002)
    pool.power_off("lab3")
    guest.count()
    old, guest.disk = guest.content(), copies(guest)[0]
    assert guest.content().startswith(old.rstrip(b"\0")), "the copy has all that the guest has written"
    pool.power_on("lab3")
    guest.counts_on(seconds=150)


@pytest.mark.pool(shared=True)
def test_services_restart_during_the_copy(pool):
    (first, one), (second, two) = large_disk(pool, 24), large_disk(pool, 16)
    live, off = FileGuest(pool, "live", one).at_work("lab3"), FileGuest(pool, "off", two)
    off.enter("lab3")
    for guest in off, live:
        begin_slow_move(guest)
    pool.refuses("its disks are being moved", "vm", "start", "off")
    assert "its disks are being moved" in pool.virsh("lab3", "start", "off", check=False)
    pool.restart_manager("lab3")
    run("kill", "-KILL", pool.pid("lab3", "libvirtd"))
    for guest, source in (live, first), (off, second):
        within(120, "the move has ended", lambda: "stays until you remove it" in guest.history())
        assert copies(guest)[0].read_bytes() == source.read_bytes() and guest.is_recorded(copies(guest)[0])
    live.counts_on()


@pytest.mark.pool(shared=True)
def test_a_move_that_cannot_end(pool):
    huge = large_disk(pool, 0)[0]
    os.truncate(huge, 8 << 40)
    guest = FileGuest(pool, "db", large_disk(pool)[1] + disk_xml(huge, "vdd")).at_work("lab3")
    pool.refuses("MiB free, and the disks need", "vm", "move-disk", "db", "--to", pool.shared)
    for end, words in ((lambda: guest.ask("move-disk", "--cancel"), "has cancelled it"),
                       (lambda: guest.virsh("blockjob", "vdc", "--abort"), "has broken off"),
                       (lambda: (pool.disable(), has_no_leftovers(guest), pool.enable()), "was switched off")):
        move(guest, "--disk", "vdc", "--bandwidth", 1, "--no-wait")
        within(30, "the copy has begun", lambda: "<mirror" in guest.virsh("dumpxml"))
        end()
        within(30, "the history says why", lambda: words in guest.history())
        has_no_leftovers(guest)
        guest.counts_on()
        assert "<mirror" not in guest.virsh("dumpxml") and "blockedReason" not in guest.entry


@pytest.mark.pool(shared=True)
def test_a_copy_that_was_reported_complete_stays_complete(pool):
    """A master may act on the old manager's report at any time."""
    master = pool.master()
    host = next(host for host in pool.hosts if host != master)
    source, xml = large_disk(pool, 6)
    guest, data = FileGuest(pool, "off", xml), source.read_bytes()
    guest.enter(host)
    manager = pool.pid(master, "holdfast-manager")
    begin_slow_move(guest)
    run("kill", "-STOP", manager)
    try:
        within(30, "qemu-img is done", lambda: copies(guest)[0].suffix == ".img")
        time.sleep(1)
        pool.fault("kill-manager", host)
        for _ in range(80):
            is_whole = copies(guest)[0].read_bytes() == data
            assert is_whole, "the new manager has truncated the copy"
            time.sleep(0.1)
    finally:
        run("kill", "-CONT", manager)


@pytest.mark.pool(shared=True)
def test_a_namesake_of_the_disk_is_not_moved(pool):
    """As after a lost mount, the path leads to an old local file."""
    guest = FileGuest(pool, "db", disk="/var/lib/libvirt/own.img")
    guest.xml = guest.xml.replace("directsync", "writethrough")
    guest.disk, link = large_disk(pool, 0)[0], pool.root / "lab3/libvirt/lib/own.img"
    guest.disk.write_bytes(bytes(512 * 1024))
    link.symlink_to(guest.disk)
    pool.virsh("lab3", "start", guest.define("lab3").uuid)
    pool.protect(guest)
    time.sleep(8)
    guest.stop()
    link.unlink()
    link.write_bytes(bytes(512 * 1024))
    pool.refuses("has another file", "vm", "move-disk", "db", "--to", pool.shared)


def test_a_stopped_vm_starts_once_ha_off_has_ended_its_move(pool):
    guest = FileGuest(pool, "off", large_disk(pool, 60)[1])
    guest.enter("lab3")
    begin_slow_move(guest)
    pool.disable()
    has_no_leftovers(guest)
    pool.virsh("lab3", "start", "off")


@pytest.mark.pool(shared=True)
def test_libvirtd_dies_while_it_pauses_the_guest(pool):
    """A race: libvirtd must die after QMP's stop, and before it saves the reason."""
    guest = FileGuest(pool, "db", large_disk(pool, 8)[1]).at_work("lab3")
    begin_slow_move(guest)
    emulator = guest.emulators()[0]
    within(60, "the job is ready", lambda: "ready='yes'" in pool.virsh("lab3", "dumpxml", "db"), every=0.02)
    run("kill", "-STOP", emulator)
    try:
        time.sleep(5)
        run("kill", "-KILL", pool.pid("lab3", "libvirtd"))
    finally:
        run("kill", "-CONT", emulator)
    within(90, "the move has ended", lambda: any(words in guest.history() for words in ("ended early", "stays until")))
    guest.counts_on(seconds=30)


@pytest.mark.pool(shared=True)
def test_a_disk_with_a_pending_edit(pool):
    """libvirt does not store the pivot of a disk whose target was edited."""
    guest = LocalGuest(pool, "db", "lab3")
    pool.virsh("lab3", "start", guest.define("lab3").uuid)
    pool.protect(guest)
    guest.xml = guest.xml.replace("dev='vdb'", "dev='vdc'")
    guest.define("lab3").wait_until_recorded("vdc")
    pool.refuses("was edited for the next boot", "vm", "move-disk", "db", "--to", pool.shared)
