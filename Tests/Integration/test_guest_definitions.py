"""A VM keeps its newest definition, and never boots from a disk that it has left."""

import time

import pytest

from lab import happens, run, within
from lab.guest import FileGuest, disk_xml
from lab.pool import EmptyPool

pytestmark = pytest.mark.pool(kind=EmptyPool)


@pytest.mark.pool(shared=True)
def test_a_stopped_vm_is_moved_by_hand(pool):
    """The operator defines it on the new host, and later undefines it on the old one."""
    guest = FileGuest(pool, "db").at_work("lab3")
    guest.stop()
    pool.virsh("lab3", "migrate", "db", "--offline", "--persistent", "--p2p", pool.migration_uri("lab2"))
    time.sleep(15)
    pool.try_virsh("lab3", "undefine", "db")
    time.sleep(25)
    assert guest.defined_on(), f"no host has the VM; the pool has {pool.vms()}"


def test_changes_before_a_recovery_count(pool):
    """The statefile is lost. The operator overrides the hook for a migration, moves the VM's disk and shuts it down."""
    guest = FileGuest(pool, "db").at_work("lab2")
    pool.fault("cut-storage", "all", "--error")
    pool.wait_until_statefile_is_lost()
    assert not guest.migrate_by_hand("lab2", "lab3", "--persistent")
    pool.allow_start("lab3", guest)
    assert guest.migrate_by_hand("lab2", "lab3", "--persistent")
    stale = guest.copy_disk_on("lab3")
    guest.counts_on()
    time.sleep(10)
    pool.virsh("lab3", "shutdown", "db")
    within(30, "it is off", lambda: not guest.emulators())
    run(*pool.command("lab1", "pool", "recover", "--statefile", pool.root / "disks/second", "--yes", "--by", "me",
                      "--config", pool.configuration("lab1")))
    pool.wait_until_whole()
    guest.ask("start", check=False)
    guest.keeps_off(stale, 25)


@pytest.mark.pool(shared=True)
def test_protect_does_not_take_an_old_copy(pool):
    """An old copy lies on lab1. The real VM is on lab3, which has not listed its VMs, because its libvirtd hangs."""
    guest = FileGuest(pool, "db").define("lab1").define("lab3")
    pool.virsh("lab3", "start", "db")
    stale = guest.copy_disk_on("lab3")
    guest.counts_on()
    pool.virsh("lab3", "destroy", "db")
    libvirtd = pool.pid("lab3", "libvirtd")
    run("kill", "-STOP", libvirtd)
    pool.fault("kill-manager", "lab3")
    time.sleep(15)
    pool.holdfast("vm", "protect", "--all", check=False)
    run("kill", "-CONT", libvirtd)
    time.sleep(20)
    pool.holdfast("vm", "start", "db", check=False)
    guest.keeps_off(stale, 20)
    assert "lab3" in guest.defined_on()


def test_an_edit_during_a_migration_stays(pool):
    guest = FileGuest(pool, "db").at_work("lab3")
    run(*pool.on_network("lab3"), "tc", *"qdisc replace dev mgmt root tbf rate 600kbit burst 16k latency 100ms".split())
    text = guest.virsh("dumpxml", "--inactive").replace("</uuid>", "</uuid><title>edited</title>")
    guest.ask("migrate", "--host", "lab2", "--no-wait")
    within(40, "it migrates", lambda: "is migrating to" in pool.log("lab3", "holdfast-manager"), every=0.1)
    pool.virsh("lab3", "define", "/dev/stdin", input=text)
    assert "running" in pool.virsh("lab3", "domstate", "db"), "it was edited on its home, while it ran there"
    guest.wait_until_running(besides="lab3")
    guest.settles()
    assert "edited" in guest.virsh("dumpxml", "--inactive")


@pytest.mark.pool(shared=True)
def test_an_old_text_does_not_start(pool):
    guest = FileGuest(pool, "db").at_work("lab3")
    guest.copy_disk()
    guest.wait_until_recorded(guest.disk)
    pool.virsh("lab3", "destroy", "db")
    assert not pool.try_virsh("lab3", "create", "/dev/stdin", input=guest.xml)
    pool.virsh("lab3", "start", "db")
    guest.counts_on()


def test_an_old_file_is_no_edit(pool):
    """A host's /etc is read-only, so libvirt cannot save a disk's move. The pool records it. Then the power fails."""
    guest = FileGuest(pool, "db").at_work("lab3")
    pool.inside("lab3", "mount", "--bind", "-o", "ro", "/etc/libvirt/qemu", "/etc/libvirt/qemu")
    stale = guest.copy_disk_on("lab3")
    within(30, "the pool has the move", lambda: guest.is_recorded(guest.disk) and guest.entry["note"] == "runs on lab3")
    guest.counts_on()
    time.sleep(10)
    pool.fault("power-off", "all")
    pool.fault("power-on", "all")
    guest.keeps_off(stale, 90)


def test_a_disk_is_moved_after_a_host_without_the_statefile_was_emptied(pool):
    guest = FileGuest(pool, "db").at_work("lab3")
    pool.lose_statefile("lab3")
    time.sleep(8)
    assert guest.migrate_by_hand("lab3", "lab2", "--persistent", "--undefinesource")
    # Other storage, where the search for newer files does not look.
    stale = guest.copy_disk_on("lab2", pool.work / "new-disk")
    happens(30, lambda: guest.is_recorded(guest.disk))
    pool.fault("power-off", "all")
    pool.fault("heal")
    guest.keeps_off(stale, 90)


@pytest.mark.needs("virt-xml")
def test_a_pending_change_of_a_bus_doubles_no_disk(pool):
    guest = FileGuest(pool, "db")
    data = guest.new_disk()
    guest.xml = guest.xml.replace("<controller", disk_xml(data, "hda").replace("virtio", "ide") + "<controller")
    guest.at_work("lab3")
    run("virt-xml", "-c", pool.uri("lab3"), "db", "--edit", "target=hda", "--disk", "target=vdc,bus=virtio,xpath.delete=./address")
    guest.wait_until_recorded("vdc")
    guest.fail_over()
    assert guest.virsh("domblklist").count(str(data)) == 1


def test_an_added_disk_does_not_end_the_wait_for_the_operator(pool):
    guest = FileGuest(pool, "db").start("lab3")
    # The search for newer copies does not cover this folder, as it does not cover a block device.
    target = guest.copy_disk(ending="", path=pool.work / "copy.img")
    within(60, "the pool knows of the block job", lambda: pool.alerted("vm-at-risk", target.name))
    pool.power_off("lab3")
    guest.says("needs the operator: a block job", 120)
    within(30, "it has a home that is on", lambda: guest.entry["home"] not in pool.away)
    guest.settles()
    guest.virsh("attach-device", "/dev/stdin", "--config", input=disk_xml(guest.new_disk(), "vdc"))
    assert not happens(30, guest.emulators), "nobody has said which copy of vdb is the right one"


@pytest.mark.pool(shared=True)
def test_an_allowed_migration_does_not_take_an_old_copy(pool):
    guest = FileGuest(pool, "db").at_work("lab2").define("lab3")
    pool.virsh("lab3", "desc", "db", "--config", "--title", "old")
    pool.virsh("lab2", "desc", "db", "--config", "--title", "newest")
    guest.wait_until_recorded("newest")
    time.sleep(4)
    pool.allow_start("lab3", guest)
    run("kill", "-STOP", pool.pid("lab3", "holdfast-manager"))
    assert guest.migrate_by_hand("lab2", "lab3")
    pool.fault("kill-manager", "lab3")
    guest.wait_until_running(besides="lab2")
    guest.settles()
    time.sleep(5)
    assert "newest" in guest.virsh("dumpxml", "--inactive") and guest.is_recorded("newest")


@pytest.mark.pool(shared=True)
def test_a_storage_migration_by_hand_leaves_the_old_disk(pool):
    guest = FileGuest(pool, "db").without_locks().at_work("lab2")
    stale, new, text = guest.disk, guest.new_disk(), pool.work / "new.xml"
    text.write_text(guest.virsh("dumpxml", "--migratable").replace(str(stale), str(new)))
    assert guest.migrate_by_hand("lab2", "lab3", "--xml", text, "--dname", "db2", "--copy-storage-all", "--migrate-disks", "vdb")
    guest.disk = new
    assert not pool.try_virsh("lab2", "start", "db")
    guest.wait_until_running(besides="lab2")
    guest.counts_on()
    run("kill", "-KILL", *guest.emulators())
    guest.keeps_off(stale, 25)


@pytest.mark.pool(shared=True)
def test_a_migration_with_an_old_text_is_refused(pool):
    guest, old = FileGuest(pool, "db").at_work("lab3"), pool.work / "old.xml"
    old.write_text(guest.virsh("dumpxml", "--migratable"))
    stale = guest.copy_disk_on("lab3")
    guest.wait_until_recorded(guest.disk)
    assert "holdfast: " in guest.virsh("migrate", "--live", "--p2p", "--xml", old, pool.migration_uri("lab2"), check=False)
    guest.keeps_off(stale, 10)
