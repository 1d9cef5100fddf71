"""Definitions that name an old disk, and paths that lead to another disk than they seem to."""

import pytest

from lab import run, within
from lab.guest import Guest, disk_xml
from lab.libvirt import LibvirtPool

pytestmark = [pytest.mark.libvirt, pytest.mark.pool(kind=LibvirtPool, profile="default")]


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


def test_an_old_definition_boots_only_if_the_operator_names_its_disk(pool):
    guest = Guest(pool, "db").protect("lab3")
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


def test_pending_edits_apply_at_a_failover(pool):
    """One disk gets another target and then moves, one is removed, and a card gets another address."""
    guest = Guest(pool, "db", "<interface type='user'><mac address='52:54:00:00:00:01'/><rom enabled='no'/></interface>")
    old, removed = guest.disk, guest.new_disk()
    guest.xml = guest.xml.replace("<controller", disk_xml(removed, "vdc") + "<controller")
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
    guest, other = Guest(pool, "db"), pool.work / "other.lun"
    other.write_bytes(bytes(512 * 1024))
    for host in pool.hosts:
        path = lun(host, "sdb", other if host == "lab1" else guest.disk)
    on_device(guest, path).protect("lab3")
    lines = guest.ask("test-failover", check=False).splitlines()
    assert any("lab1" in line and "has another disk" in line for line in lines), lines
    assert any("lab2" in line and "proved" in line for line in lines), lines
    clone = on_device(Guest(pool, "clone"), lun("lab1", "sdc", guest.disk))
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
