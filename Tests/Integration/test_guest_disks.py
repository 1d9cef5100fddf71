"""Cases in which disks are not what their paths say: changed while no manager watched, linked, or local to one host."""

import subprocess
import time

import pytest

from lab import Broken, expect, run, within
from lab.guest import FileGuest, disk_xml
from lab.pool import EmptyPool

pytestmark = pytest.mark.pool(kind=EmptyPool)


def name_disk(guest, stale, kind):
    """Does what the message asks for: names the right disk in the definition."""
    guest.correct_disk(stale, kind)
    guest.counts_on()


def test_unwatched_moves(pool):
    """Disks move while no manager can watch, and then the host dies. No VM starts from the disk that it has left."""
    for name in ("vms", "snapshots", "new-array/vms"):
        (pool.shared / name).mkdir(parents=True)

    def start(name):
        disk = pool.shared / "vms" / name
        disk.write_bytes(bytes(512 * 1024))
        return FileGuest(pool, name, disk=disk).start("lab3")

    copy, snapshot, commit = start("copy"), start("snap"), start("commit")
    # Its size tells its disk from the others' copies.
    plain = FileGuest(pool, "plain")
    run("truncate", "-s", "1M", plain.disk)
    plain.start("lab3")
    base = commit.disk
    commit.snapshot()
    commit.wait_until_recorded(commit.disk)
    commit.counts_on()
    stale = {guest: guest.disk for guest in (copy, snapshot, commit)}
    pool.hide_libvirt("lab3")
    pool.stop_manager("lab3")
    copy.copy_disk(path=pool.shared / "new-array/vms/copy")
    snapshot.snapshot(pool.shared / "snapshots/snap")
    commit.virsh("blockcommit", "vdb", "--active", "--wait", "--pivot")
    commit.disk = base
    for guest in stale:
        guest.counts_on()
    pool.power_off("lab3")
    for guest, disk in stale.items():
        guest.stays_down(f"needs the operator: {guest.disk}", disk)
    plain.wait_until_running(besides="lab3")
    for guest, kind in ((copy, "raw"), (snapshot, "qcow2"), (commit, "raw")):
        name_disk(guest, stale[guest], kind)


@pytest.mark.pool(shared=True)
def test_unwatched_end(pool):
    """A disk moves and its guest crashes while no manager can watch. The host lives on, and libvirt knows the disk."""
    guest = FileGuest(pool, "db").start("lab3")
    pool.hide_libvirt("lab3")
    pool.stop_manager("lab3")
    guest.copy_disk()
    guest.counts_on()
    run("kill", "-KILL", *guest.emulators())
    time.sleep(4)
    pool.heal()
    guest.counts_on()
    guest.check_disk()


def test_stand_in(pool):
    """The manager hangs, a disk is plugged in, another moves to a network server, and the host dies at once."""
    plug, copy = FileGuest(pool, "plug").start("lab3"), FileGuest(pool, "copy").start("lab3")
    added, served, address = plug.new_disk(), pool.work / "server/disk", pool.address("lab2")
    served.parent.mkdir()
    served.write_bytes(bytes(512 * 1024))
    pool.spawn(*pool.on_network("lab2"), "qemu-nbd", "--persistent", "--shared=0", "-f", "raw", "-x", "disk", "-b", address, served,
              stderr=subprocess.DEVNULL)
    copy.counts_on()
    pool.stop_manager("lab3")
    plug.virsh("attach-device", "/dev/stdin", input=disk_xml(added, "vdc"))
    target = (f"<disk type='network'><driver type='raw'/><source protocol='nbd' name='disk'><host name='{address}'/></source>"
              "</disk>")
    copy.virsh("blockcopy", "vdb", "--xml", "/dev/stdin", "--reuse-external", "--transient-job", "--wait", "--pivot", input=target)
    copy.disk = served
    copy.counts_on()
    time.sleep(2)
    pool.power_off("lab3")
    for guest in (plug, copy):
        guest.wait_until_running(besides="lab3")
    if str(added) not in plug.virsh("domblklist") or "protocol='nbd'" not in copy.virsh("dumpxml"):
        raise Broken("a VM came back with the disks that it had before its manager hung")
    copy.counts_on()


@pytest.mark.pool(shared=True)
def test_late_manager(pool):
    """Another host records a snapshot and a copy behind a hung manager. That one goes on, and undoes neither."""
    crashed, running = FileGuest(pool, "crashed").start("lab3"), FileGuest(pool, "running").start("lab3")
    pool.stop_manager("lab3")
    crashed.copy_disk()
    crashed.wait_until_recorded(crashed.disk)
    # A snapshot sends no event.
    time.sleep(4)
    running.snapshot()
    running.wait_until_recorded(running.disk)
    crashed.counts_on()
    run("kill", "-KILL", *crashed.emulators())
    order = crashed.entry["orderID"]
    pool.heal()
    within(60, "it is restarted", lambda: crashed.entry.get("orderID", order) != order)
    for guest in (crashed, running):
        guest.wait_until_running()
        guest.check_disk()
        guest.counts_on()
        expect(guest.is_recorded(guest.disk), f"the record keeps the disk of {guest.name}")


def test_backups(pool):
    """What backup tools leave behind keeps no VM down: an overlay after its commit, and a copy that is being written."""
    idle, busy = FileGuest(pool, "idle"), FileGuest(pool, "busy")
    unused = idle.new_disk()
    idle.xml = idle.xml.replace("<controller", disk_xml(unused, "vdc") + "<controller")
    for guest in (idle, busy):
        guest.start("lab3")
    overlay = idle.new_path()
    idle.virsh("snapshot-create-as", "--disk-only", "--no-metadata", "--diskspec", "vdb,snapshot=no", "--diskspec", f"vdc,file={overlay}")
    idle.wait_until_recorded(overlay)
    idle.virsh("blockcommit", "vdc", "--active", "--wait", "--pivot")
    within(20, "the record has the base again", lambda: not idle.is_recorded(overlay))
    backup = busy.new_disk()
    time.sleep(9)
    pool.power_off("lab3")
    backup.write_bytes(busy.disk.read_bytes())
    for guest in (idle, busy):
        guest.wait_until_running(besides="lab3")
        guest.counts_on()


@pytest.mark.pool(shared=True)
def test_second_writers(pool):
    """No disk gets a second writer: not through a link or a backing image, and not beside an unmanaged guest."""
    guest = FileGuest(pool, "db").start("lab1")
    link, hard, clone = guest.new_path(), guest.new_path(), guest.new_path()
    link.symlink_to(pool.shared)
    hard.hardlink_to(guest.disk)
    run("qemu-img", "create", "-u", "-f", "qcow2", "-F", "raw", "-b", guest.disk.name, clone, "512k")
    for twin in (FileGuest(pool, "twin", disk=link / guest.disk.name), FileGuest(pool, "twin", disk=hard),
                 FileGuest(pool, "twin", disk=clone, kind="qcow2")):
        pool.refuses("'db' has the disk", "vm", "protect", twin.define("lab2").uuid)
        pool.virsh("lab2", "undefine", "twin")
    clone.unlink()

    by_hand = FileGuest(pool, "by-hand")
    by_hand.create("lab3")
    twin = FileGuest(pool, "twin", disk=by_hand.disk)
    twin.enter()
    twin.ask("start", "--no-wait")
    twin.says("the unmanaged guest 'by-hand' on lab3 uses its disk")
    expect("is to start it" not in twin.history(), "no host was told to start it")
    pool.virsh("lab3", "destroy", by_hand.uuid)
    twin.wait_until_running()


def test_local_disks(pool):
    """A file that has the disk's path on a host's own file system is not the disk."""
    folder = pool.work / "images"
    folder.mkdir()
    (folder / "db").write_bytes(bytes(512 * 1024))
    for host in ("lab1", "lab2"):
        pool.inside(host, "sh", "-c", f"mount -t tmpfs none {folder}; truncate -s 512k {folder}/db")
    guest = FileGuest(pool, "db", disk=folder / "db")
    guest.xml = guest.xml.replace("directsync", "writethrough")
    guest.start("lab3").counts_on()
    within(30, "the risk is alerted", lambda: pool.alerted("vm-at-risk", "has another file at"))
    pool.refuses("is not on a shared file system", "host", "maintenance", "on", "lab3")
    pool.power_off("lab3")
    guest.says("has another file at")
    expect(not guest.emulators(), "it does not run from a stale copy")
    pool.heal()
    guest.wait_until_running()
    guest.counts_on()


@pytest.mark.pool(shared=True)
@pytest.mark.parametrize("is_watched", [True, False], ids=["watched", "unwatched"])
def test_managed_save(pool, is_watched):
    """The pool does not boot a VM whose memory libvirt has saved: a later `virsh start` would damage its disk."""
    guest = FileGuest(pool, "saved")
    pool.virsh("lab2", "define", "/dev/stdin", input=guest.xml)
    pool.virsh("lab2", "start", guest.uuid)
    pool.protect(guest)
    guest.wait_until_running()
    guest.counts_on()
    if not is_watched:
        pool.hide_libvirt("lab2")
        pool.stop_manager("lab2")
    guest.virsh("managedsave")
    if not is_watched:
        # A manager that has not looked for 3 s does not vouch for the disks.
        time.sleep(4)
        pool.heal()
    within(30, "it is off", lambda: guest.entry["state"] == "off")
    guest.ask("start", "--no-wait")
    guest.says("has a managed save image on lab2")
    answer = pool.virsh("lab2", "create", "/dev/stdin", input=guest.xml, check=False)
    expect("virsh managedsave-remove" in answer, f"a boot that would leave the saved memory behind is refused: {answer}")
    pool.virsh("lab2", "start", guest.uuid)
    guest.wait_until_running()
    guest.counts_on()
    expect(len(set(guest.records.values())) == 1, "it goes on where it was")


def test_persistent_domain(pool):
    """A domain that libvirt has defined gets disks for now, for the next start and for both, and a snapshot of all."""
    guest = FileGuest(pool, "defined")
    pool.virsh("lab3", "define", "/dev/stdin", input=guest.xml)
    pool.virsh("lab3", "start", guest.uuid)
    pool.protect(guest)
    guest.wait_until_running()
    disks = [guest.new_disk() for _ in range(3)]
    for disk, target, option in zip(disks, ("vdc", "vdd", "vde"), ("--persistent", "--config", "--live")):
        guest.virsh("attach-disk", disk, target, option)
        guest.wait_until_recorded(disk)
    guest.virsh("snapshot-create-as", "night", "--disk-only")
    guest.disk = guest.disk.with_suffix(".night")
    guest.wait_until_recorded(guest.disk)
    guest.migrate()
    guest.fail_over()
    guest.counts_on()
    used = guest.virsh("domblklist").split()
    expect(all(name in used for name in (f"{disks[0]}.night", str(disks[1]), f"{disks[2]}.night")), f"it has all disks: {used}")
