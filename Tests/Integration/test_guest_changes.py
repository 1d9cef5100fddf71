"""Disks that change while the pool cannot record that (docs/reference/libvirt.md)."""
import time

import pytest

from lab import expect, run, within
from lab.guest import FileGuest, disk_xml
from lab.pool import EmptyPool

pytestmark = pytest.mark.pool(kind=EmptyPool)


def switch_off(pool, how):
    if how == "outage":
        pool.fault("cut-storage", "all")
        return pool.wait_until_statefile_is_lost()
    pool.holdfast("pool", "ha-disable", "--yes")


def reset_and_enable(pool, host, how):
    pool.fault("reset", host)
    time.sleep(10)
    pool.fault("heal")
    if how != "outage":
        within(180, "high availability is on", lambda: pool.holdfast("pool", "ha-enable", on="lab1"))


@pytest.mark.parametrize("how", ["disabled", "outage"])
def test_changes_outlast_a_reset(pool, how):
    """One VM's disk is moved and another one gets a disk while no master runs. Then their host is reset."""
    moved, plugged = FileGuest(pool, "moved").start("lab3"), FileGuest(pool, "plugged").start("lab3")
    moved.counts_on()
    switch_off(pool, how)
    new, added = moved.new_path(), plugged.new_disk()
    pool.virsh("lab3", "blockcopy", moved.uuid, "vdb", new, "--format", "raw", "--transient-job", "--wait", "--pivot")
    pool.virsh("lab3", "attach-device", plugged.uuid, "/dev/stdin", input=disk_xml(added, "vdc"))
    moved.disk = new
    for guest, disk in ((moved, new), (plugged, added)):
        within(30, f"the pool shows {disk}", lambda: str(disk) in guest.recorded(on="lab3"))
    time.sleep(1)
    reset_and_enable(pool, "lab3", how)
    for guest in moved, plugged:
        within(120, f"{guest.name} runs again", lambda: guest.emulators() and guest.entry["state"] == "running")
    moved.check_disk()
    moved.counts_on()
    assert str(added) in plugged.virsh("domblklist")


def pivot(guest):
    new = guest.new_path()
    guest.pool.virsh("lab3", "blockcopy", guest.uuid, "vdb", new, "--format", "raw", "--transient-job", "--wait", "--pivot")
    guest.disk = new
    time.sleep(8)


def test_a_neighbour_keeps_what_it_saw_in_an_outage(pool):
    """A disk moves while the statefile is away. All hosts lose power, and the VM's own host stays off."""
    guest = FileGuest(pool, "db").start("lab3")
    guest.counts_on()
    switch_off(pool, "outage")
    pivot(guest)
    pool.fault("power-off", "all")
    pool.away.add("lab3")
    pool.fault("restore-storage", "all")
    for host in "lab1", "lab2":
        pool.power_on(host)
    within(300, "it runs elsewhere", lambda: guest.emulators() and guest.entry["state"] == "running")
    guest.check_disk()
    guest.counts_on()


def test_a_host_that_missed_a_recovery_brings_its_changes(pool):
    """A disk moves while the statefile is lost. Its host is off during the recovery, so the VM waits until it is back."""
    guest = FileGuest(pool, "db").start("lab3")
    guest.counts_on()
    pool.wipe_statefile()
    pivot(guest)
    pool.power_off("lab3")
    run(*pool.command("lab1", "pool", "recover", "--statefile", pool.second, "--off", "lab3", "--yes", "--by", "me",
                      "--config", pool.configuration("lab1")))
    within(60, "it is held", lambda: "may have changed" in guest.entry["note"])
    pool.power_on("lab3")
    within(200, "it runs again", lambda: guest.emulators() and guest.entry["state"] == "running")
    guest.check_disk()
    guest.counts_on()


def test_a_vm_is_held_if_its_host_does_not_return(pool):
    """Nobody knows what happened to the VM on a host that went down for good while high availability was off."""
    guest = FileGuest(pool, "db").start("lab3")
    FileGuest(pool, "other").start("lab1")
    pool.disable()
    pool.power_off("lab3")
    time.sleep(15)
    pool.holdfast("host", "confirm-dead", "lab3", "--yes", "--by", "me")
    within(120, "lab3 is removed", lambda: pool.holdfast("pool", "remove", "lab3", "--yes"))
    pool.hosts.remove("lab3")
    within(120, "high availability is on", lambda: pool.holdfast("pool", "ha-enable"))
    guest.stays_down("went down while high availability was off", guest.disk)
    guest.ask("start", "--force")
    guest.counts_on()


def test_a_vm_is_held_if_its_host_has_lost_its_copy(pool):
    guest = FileGuest(pool, "db").start("lab3")
    pool.holdfast("pool", "ha-disable", "--yes")
    pool.power_off("lab3")
    (pool.root / "lab3/state/record.json").unlink()
    pool.power_on("lab3")
    within(180, "high availability is on", lambda: pool.holdfast("pool", "ha-enable"))
    guest.stays_down("has lost its state directory", guest.disk)


# The lab's hosts share this machine's kernel, which has no device mapper. So this stands in for lvm; it shows when
# the manager calls it. test_lvm.py runs the same code with the real one.
LVM = """#!/bin/sh
case "$*" in
lvs*) echo "  {group}/data|/dev/{group}/data|/dev/mapper/{group}-data|a|b|" ;;
*-ay*) ln -s {stale} /dev/{group}/data 2>/dev/null || true ;;
*-an*) rm -f /dev/{group}/data ;;
*--refresh*) ln -sf {disk} /dev/{group}/data ;;
esac
"""


@pytest.mark.needs("lvm")
def test_volumes_are_active_only_where_their_vm_is(pool, request):
    guest, group = FileGuest(pool, "db"), f"hf{pool.name}"
    run("mkdir", "-p", f"/dev/{group}")
    request.addfinalizer(lambda: run("rmdir", f"/dev/{group}"))
    program = pool.work / "lvm"
    program.write_text(LVM.format(group=group, stale=guest.new_disk(), disk=guest.disk))
    program.chmod(0o755)
    for host in pool.hosts:
        (pool.work / host).mkdir()
        pool.inside(host, "mount", "--bind", pool.work / host, f"/dev/{group}")
        pool.inside(host, "mount", "--bind", program, "/sbin/lvm")
    guest.set_source("file", f"<source file='/dev/{group}/data'/>")
    guest.start("lab2").counts_on()
    expect(not (pool.work / "lab3/data").is_symlink(), "the volume is inactive on lab3")
    assert "lab3" not in "".join(line for line in pool.holdfast("pool", "check", "--vms", check=False).stdout.splitlines() if "db" in line)
    guest.ask("migrate", "--host", "lab3")
    within(60, "it runs on lab3", lambda: guest.host == "lab3" and guest.entry["state"] == "running")
    guest.counts_on()
    within(30, "lab2 has deactivated it", lambda: not (pool.work / "lab2/data").is_symlink())
    # The hook activates it for a migration by hand.
    assert guest.migrate_by_hand("lab3", "lab2", "--persistent")
    guest.counts_on()
    within(30, "lab3 has deactivated it", lambda: not (pool.work / "lab3/data").is_symlink())
    pool.holdfast("rule", "add", "first", "db", "--hosts", "lab1")
    guest.fail_over()
    guest.counts_on()
