"""Definitions that name an old disk, and paths that lead to another disk than they seem to."""

import time

import pytest

from lab import run, within
from lab.guest import FileGuest, disk_xml
from lab.pool import EmptyPool

pytestmark = pytest.mark.pool(kind=EmptyPool)


@pytest.fixture
def lun(pool, request):
    def attach(host, name, image):
        """Gives the host a block device of its own for the image, and returns its path there."""
        device = run("losetup", "--find", "--show", "--direct-io=on", image).stdout.strip()
        request.addfinalizer(lambda: run("losetup", "--detach", device, check=False))
        pool.inside(host, "ln", "-sfn", device, f"/var/lib/libvirt/{name}")
        return f"/var/lib/libvirt/{name}"
    return attach


def on_device(guest, path):
    guest.set_source("block", f"<source dev='{path}'/>")
    return guest


@pytest.mark.pool(shared=True)
def test_an_old_definition_boots_only_if_the_operator_names_its_disk(pool):
    guest = FileGuest(pool, "db").protect("lab3")
    guest.wait_until_running()
    old = guest.disk
    guest.wait_until_recorded(guest.copy_disk())
    content = old.read_bytes()
    guest.stop()
    assert "old disk" in pool.virsh("lab3", "create", "/dev/stdin", input=guest.xml, check=False)
    guest.define("lab3")
    assert "old disk" in guest.virsh("start", check=False)
    pool.refuses("old disk", "vm", "start", "db", "--force")
    guest.says(f"--accept-old-disk {old}")
    assert old.read_bytes() == content
    guest.ask("start", "--accept-old-disk", old)
    guest.disk = old
    guest.counts_on()


def plug_in_for_a_look(guest, stale):
    guest.virsh("attach-device", "/dev/stdin", "--live", input=disk_xml(stale, "sda").replace("virtio", "scsi"))
    guest.wait_until_recorded(stale)
    guest.virsh("detach-disk", "sda", "--live")
    within(20, "it is unplugged", lambda: not guest.is_recorded(stale))
    guest.stop()


def boot_without_the_new_disk(guest, stale):
    guest.stop()
    guest.virsh("detach-disk", "vdb", "--config")
    within(20, "the edit is recorded", lambda: not guest.is_recorded(guest.disk))
    guest.virsh("start", "--paused")
    time.sleep(5)
    guest.stop()


def name_it_as_a_volume(guest, stale):
    guest.stop()
    guest.xml = guest.as_volume(stale, *guest.pool.hosts)


def release_and_protect(guest, stale):
    guest.stop()
    guest.ask("release")
    guest.pool.protect(guest.define("lab3"))


@pytest.mark.parametrize("meanwhile", [plug_in_for_a_look, boot_without_the_new_disk, name_it_as_a_volume, release_and_protect])
@pytest.mark.pool(shared=True)
def test_an_old_disk_is_not_forgotten(pool, meanwhile):
    # The lab's guest does not confirm an unplugging, and SCSI needs no confirmation.
    guest = FileGuest(pool, "db", "<controller type='scsi' model='virtio-scsi'/>").at_work("lab3")
    stale = guest.copy_disk_on("lab3")
    guest.wait_until_recorded(guest.disk)
    meanwhile(guest, stale)
    guest.define("lab3").wait_until_recorded(stale.name)
    guest.ask("start", "--no-wait", check=False)
    guest.keeps_off(stale, 10)
    guest.says("--accept-old-disk")


@pytest.mark.pool(shared=True)
def test_an_edited_target_and_a_move_are_seen_together(pool):
    """The stored definition has the old disk under a new target, so libvirt does not update it."""
    guest = FileGuest(pool, "db").at_work("lab3")
    pool.hide_libvirt("lab3")
    manager = pool.pid("lab3", "holdfast-manager")
    run("kill", "-STOP", manager)
    guest.xml = guest.xml.replace("'vdb'", "'vdd'")
    stale = guest.define("lab3").copy_disk_on("lab3")
    run("kill", "-CONT", manager)
    guest.wait_until_recorded("vdd")
    time.sleep(10)
    run("kill", "-KILL", *guest.emulators())
    guest.keeps_off(stale, 25)


def test_pending_edits_apply_at_a_failover(pool):
    """One disk gets another target and then moves, one is removed, and a card gets another address."""
    guest = FileGuest(pool, "db", "<interface type='user'><mac address='52:54:00:00:00:01'/><rom enabled='no'/></interface>")
    old, removed = guest.disk, guest.new_disk()
    guest.xml = guest.xml.replace("<controller", disk_xml(removed, "vdc") + "<controller")
    # libvirt marks the end of a block copy with these words.
    guest.xml = guest.xml.replace("<vcpu>", "<metadata><own:note xmlns:own='urn:lab'>no job=''</own:note></metadata><vcpu>")
    guest.protect("lab3").wait_until_running()
    guest.xml = guest.xml.replace(disk_xml(removed, "vdc"), "").replace("'vdb'", "'vdd'").replace(":00:01'", ":00:02'")
    guest.define("lab3").wait_until_recorded("vdd")
    guest.wait_until_recorded(guest.copy_disk())
    guest.fail_over()
    guest.counts_on()
    text = guest.virsh("dumpxml")
    assert [text.count(str(part)) for part in (guest.disk, old, removed, "<interface", ":00:02'")] == [1, 0, 0, 1, 1]


def test_a_lun_is_known_under_every_path(pool, lun):
    """lab1 has another LUN under the VM's path. lab2 has the right one, also under a second path."""
    guest, other = FileGuest(pool, "db"), pool.work / "other.lun"
    other.write_bytes(bytes(512 * 1024))
    for host in pool.hosts:
        path = lun(host, "sdb", other if host == "lab1" else guest.disk)
    on_device(guest, path).protect("lab3")
    lines = guest.ask("test-failover", check=False).splitlines()
    assert any("lab1" in line and "has another disk" in line for line in lines), lines
    assert any("lab2" in line and "proved" in line for line in lines), lines
    clone = on_device(FileGuest(pool, "clone"), lun("lab1", "sdc", guest.disk))
    assert "'db'" in pool.virsh("lab1", "create", "/dev/stdin", input=clone.xml, check=False)
    assert "has another disk" in guest.virsh("migrate", "--live", "--p2p", pool.migration_uri("lab1"), check=False)
    guest.fail_over()
    assert guest.host == "lab2"
    guest.counts_on()

    guest.stop()
    within(20, "the disk of a VM that is off is free", lambda: clone.create("lab1") or True)
    guest.ask("start", "--no-wait")
    guest.says("the unmanaged guest 'clone' on lab1 uses its disk")
    assert not guest.emulators() and not any(other.read_bytes())
