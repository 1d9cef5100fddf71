"""Cases in which disks are not what their paths say: changed while no manager watched, linked, or local to one host."""

import subprocess
import time

from lab import Broken, Guest, disk_xml, expect, run, within


def stays_down(guest, phrase, stale):
    """The VM must wait for the operator, and must not touch its `stale` disk."""
    content = stale.read_bytes()
    within(90, f"{guest.name} waits, or runs again", lambda: phrase in guest.entry["note"] or stale.read_bytes() != content)
    if stale.read_bytes() != content:
        raise Broken(f"{guest.name} was started from its stale disk")


def name_disk(guest, stale, kind):
    """Does what the message asks for: names the right disk in the definition."""
    head, tail = guest.ask("definition").split(str(stale))
    old = "qcow2" if head.rfind("'qcow2'") > head.rfind("'raw'") else "raw"
    tail = tail[:tail.index("<backingStore")] + tail[tail.index("</backingStore>") + 15:] if old == "qcow2" else tail
    guest.ask("redefine", "-", input=f"'{kind}'".join(head.rsplit(f"'{old}'", 1)) + str(guest.disk) + tail)
    guest.counts_on()


def unwatched_moves(lab):
    """Disks move while no manager can watch, and then the host dies. No VM starts from the disk that it has left."""
    for name in ("vms", "snapshots", "new-array/vms"):
        (lab.shared / name).mkdir(parents=True)

    def start(name):
        disk = lab.shared / "vms" / name
        disk.write_bytes(bytes(512 * 1024))
        return Guest(lab, name, disk=disk).start("lab3")

    copy, snapshot, commit = start("copy"), start("snap"), start("commit")
    # Its size tells its disk from the others' copies.
    plain = Guest(lab, "plain")
    run("truncate", "-s", "1M", plain.disk)
    plain.start("lab3")
    base = commit.disk
    commit.snapshot()
    commit.wait_until_recorded(commit.disk)
    commit.counts_on()
    stale = {guest: guest.disk for guest in (copy, snapshot, commit)}
    lab.hide_libvirt("lab3")
    lab.stop_manager("lab3")
    copy.copy_disk(path=lab.shared / "new-array/vms/copy")
    snapshot.snapshot(lab.shared / "snapshots/snap")
    commit.virsh("blockcommit", "vdb", "--active", "--wait", "--pivot")
    commit.disk = base
    for guest in stale:
        guest.counts_on()
    lab.power_off("lab3")
    for guest, disk in stale.items():
        stays_down(guest, f"needs the operator: {guest.disk}", disk)
    plain.wait_until_running(besides="lab3")
    for guest, kind in ((copy, "raw"), (snapshot, "qcow2"), (commit, "raw")):
        name_disk(guest, stale[guest], kind)


def unwatched_end(lab):
    """A disk moves and its guest crashes while no manager can watch. The host lives on."""
    guest = Guest(lab, "db").start("lab3")
    stale = guest.disk
    lab.hide_libvirt("lab3")
    lab.stop_manager("lab3")
    guest.copy_disk()
    guest.counts_on()
    run("kill", "-KILL", *guest.emulators())
    time.sleep(4)
    lab.heal()
    stays_down(guest, f"needs the operator: {guest.disk}", stale)
    name_disk(guest, stale, "raw")


def stand_in(lab):
    """The manager hangs, a disk is plugged in, another moves to a network server, and the host dies at once."""
    plug, copy = Guest(lab, "plug").start("lab3"), Guest(lab, "copy").start("lab3")
    added, served, address = plug.new_disk(), lab.work / "server/disk", lab.address("lab2")
    served.parent.mkdir()
    served.write_bytes(bytes(512 * 1024))
    lab.spawn(*lab.on_network("lab2"), "qemu-nbd", "--persistent", "--shared=0", "-f", "raw", "-x", "disk", "-b", address, served,
              stderr=subprocess.DEVNULL)
    copy.counts_on()
    lab.stop_manager("lab3")
    plug.virsh("attach-device", "/dev/stdin", input=disk_xml(added, "vdc"))
    target = (f"<disk type='network'><driver type='raw'/><source protocol='nbd' name='disk'><host name='{address}'/></source>"
              "</disk>")
    copy.virsh("blockcopy", "vdb", "--xml", "/dev/stdin", "--reuse-external", "--transient-job", "--wait", "--pivot", input=target)
    copy.disk = served
    copy.counts_on()
    time.sleep(2)
    lab.power_off("lab3")
    for guest in (plug, copy):
        guest.wait_until_running(besides="lab3")
    if str(added) not in plug.virsh("domblklist") or "protocol='nbd'" not in copy.virsh("dumpxml"):
        raise Broken("a VM came back with the disks that it had before its manager hung")
    copy.counts_on()


def late_manager(lab):
    """Another host records a snapshot and a copy behind a hung manager. That one goes on, and undoes neither."""
    crashed, running = Guest(lab, "crashed").start("lab3"), Guest(lab, "running").start("lab3")
    lab.stop_manager("lab3")
    crashed.copy_disk()
    crashed.wait_until_recorded(crashed.disk)
    # A snapshot sends no event.
    time.sleep(4)
    running.snapshot()
    running.wait_until_recorded(running.disk)
    crashed.counts_on()
    run("kill", "-KILL", *crashed.emulators())
    order = crashed.entry["orderID"]
    lab.heal()
    within(60, "it is restarted", lambda: crashed.entry.get("orderID", order) != order)
    for guest in (crashed, running):
        guest.wait_until_running()
        guest.check_disk()
        guest.counts_on()
        expect(guest.is_recorded(guest.disk), f"the record keeps the disk of {guest.name}")


def backups(lab):
    """What backup tools leave behind keeps no VM down: an overlay after its commit, and a copy that is being written."""
    idle, busy = Guest(lab, "idle"), Guest(lab, "busy")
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
    lab.power_off("lab3")
    backup.write_bytes(busy.disk.read_bytes())
    for guest in (idle, busy):
        guest.wait_until_running(besides="lab3")
        guest.counts_on()


def second_writers(lab):
    """No disk gets a second writer: not through a link or a backing image, and not beside an unmanaged guest."""
    guest = Guest(lab, "db").start("lab1")
    link, hard, clone = guest.new_path(), guest.new_path(), guest.new_path()
    link.symlink_to(lab.shared)
    hard.hardlink_to(guest.disk)
    run("qemu-img", "create", "-u", "-f", "qcow2", "-F", "raw", "-b", guest.disk.name, clone, "512k")
    for twin in (Guest(lab, "twin", disk=link / guest.disk.name), Guest(lab, "twin", disk=hard),
                 Guest(lab, "twin", disk=clone, kind="qcow2")):
        lab.refuses("'db' has the disk", "vm", "register", "twin", "--definition", "-", input=twin.xml, on="lab2")
    clone.unlink()

    by_hand = Guest(lab, "by-hand")
    by_hand.create("lab3")
    twin = Guest(lab, "twin", disk=by_hand.disk)
    twin.register(check=False)
    twin.says("the unmanaged guest 'by-hand' on lab3 uses its disk")
    expect("is to start it" not in twin.ask("ledger"), "no host was told to start it")
    lab.virsh("lab3", "destroy", by_hand.uuid)
    twin.wait_until_running()


def local_disks(lab):
    """A file that has the disk's path on a host's own file system is not the disk."""
    folder = lab.work / "images"
    folder.mkdir()
    (folder / "db").write_bytes(bytes(512 * 1024))
    for host in ("lab1", "lab2"):
        lab.inside(host, "sh", "-c", f"mount -t tmpfs none {folder}; truncate -s 512k {folder}/db")
    guest = Guest(lab, "db", disk=folder / "db")
    guest.xml = guest.xml.replace("directsync", "writethrough")
    guest.start("lab3").counts_on()
    within(30, "the risk is alerted", lambda: lab.alerted("machine-at-risk", "has another file at"))
    lab.refuses("is not on a shared file system", "host", "maintenance", "on", "lab3")
    lab.power_off("lab3")
    guest.says("has another file at")
    expect(not guest.emulators(), "it does not run from a stale copy")
    lab.heal()
    guest.wait_until_running()
    guest.counts_on()


def managed_save(lab):
    """The pool does not boot a VM whose memory libvirt has saved: a later `virsh start` would damage its disk."""
    guest = Guest(lab, "saved")
    lab.virsh("lab2", "define", "/dev/stdin", input=guest.xml)
    lab.virsh("lab2", "start", guest.uuid)
    guest.register()
    guest.wait_until_running()
    guest.counts_on()
    guest.virsh("managedsave")
    within(30, "it is off", lambda: guest.entry["state"] == "off")
    guest.ask("start", "--no-wait")
    guest.says("has a managed save image on lab2")
    lab.virsh("lab2", "start", guest.uuid)
    guest.wait_until_running()
    guest.counts_on()
    expect(len(set(guest.records.values())) == 1, "it goes on where it was")


def persistent_domain(lab):
    """A domain that libvirt has defined gets disks for now, for the next start and for both, and a snapshot of all."""
    guest = Guest(lab, "defined")
    lab.virsh("lab3", "define", "/dev/stdin", input=guest.xml)
    lab.virsh("lab3", "start", guest.uuid)
    guest.register()
    guest.wait_until_running()
    disks = [guest.new_disk() for _ in range(3)]
    for disk, target, option in zip(disks, ("vdc", "vdd", "vde"), ("--persistent", "--config", "--live")):
        guest.virsh("attach-disk", disk, target, option)
        guest.wait_until_recorded(disk)
    guest.virsh("snapshot-create-as", "night", "--disk-only")
    guest.disk = guest.disk.with_suffix(".night")
    guest.wait_until_recorded(guest.disk)
    within(20, "the snapshot is known", lambda: "with snapshots" in lab.holdfast("pool", "check", "--vms", check=False).stdout)
    lab.refuses("with snapshots", "host", "maintenance", "on", "lab3")
    guest.fail_over()
    guest.counts_on()
    used = guest.virsh("domblklist").split()
    expect(all(name in used for name in (f"{disks[0]}.night", str(disks[1]), f"{disks[2]}.night")), f"it has all disks: {used}")


CASES = [persistent_domain, unwatched_moves, unwatched_end, stand_in, late_manager, backups, second_writers, local_disks, managed_save]
