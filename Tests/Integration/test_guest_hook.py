"""The hook admits nothing on silence, but for a domain that provably touches no disk of the pool."""

import os
import signal
import time

import pytest

from lab import expect, within
from lab.guest import FileGuest, disk_xml
from lab.pool import EmptyPool

pytestmark = pytest.mark.pool(kind=EmptyPool, hosts=2)


def on_a_local_disk(pool, host, name, file="own.img"):
    """A guest that has nothing on shared storage, but for its boot sector."""
    (pool.root / host / "libvirt/lib" / file).write_bytes(bytes(512 * 1024))
    guest = FileGuest(pool, name, disk=f"/var/lib/libvirt/{file}")
    guest.xml = guest.xml.replace("directsync", "writethrough")
    return guest


@pytest.mark.pool(shared=True)
def test_no_clone_starts_while_the_manager_is_late_or_away(pool):
    guest = FileGuest(pool, "db").without_locks().at_work("lab1")
    as_volume = guest.clone(guest.as_volume(guest.disk, "lab1"))
    os.link(guest.disk, link := guest.new_path())
    manager = pool.pid("lab1", "holdfast-manager")
    os.kill(manager, signal.SIGSTOP)
    job = pool.spawn("virsh", "-c", pool.uri("lab1"), "create", "/dev/stdin", stdin=-1, stderr=-1, text=True)
    job.stdin.write(as_volume)
    job.stdin.close()
    within(60, "the hook asks", lambda: pool.processes(f"vm admit .*{pool.root}/lab1"), every=0.05)
    time.sleep(3.5)
    os.kill(manager, signal.SIGCONT)
    said = job.stderr.read()
    expect(job.wait() and "of 'db', and two users would destroy it" in said, f"the late manager's reason counts: {said}")
    pool.stop_manager("lab1")
    for xml in as_volume, guest.clone().replace(str(guest.disk), str(link)):
        expect("of the VM 'db'" in pool.virsh("lab1", "create", "/dev/stdin", input=xml, check=False), "the hook finds the disk")
    pool.heal()
    guest.counts_on()


@pytest.mark.pool(shared=True)
def test_an_unrelated_domain_starts_while_manager_and_storage_hang(pool):
    FileGuest(pool, "db").at_work("lab1")
    own = on_a_local_disk(pool, "lab2", "own")
    own.xml = own.xml.replace(disk_xml(pool.shared / "boot.img", "vda", extra="<readonly/><boot order='1'/>", cache="writethrough"), "")
    own.define("lab2")
    pool.stop_manager("lab2")
    storage = pool.children[0]
    storage.send_signal(signal.SIGSTOP)
    try:
        # The hook would wait 7.5 s for the manager. It is timed alone, because QEMU's start takes seconds on a busy machine.
        pool.beside_libvirt("lab2", "--pid", pool.hook("lab2"), "own", "prepare", "begin", "-", input=own.xml, timeout=7)
        pool.virsh("lab2", "start", "own", timeout=30)
    finally:
        storage.send_signal(signal.SIGCONT)
    pool.heal()


def test_local_files_with_one_path_are_two_disks(pool):
    """Equal servers have equal paths. Neither router locks the other one out, or gets its disk."""
    first, second = (on_a_local_disk(pool, host, f"router-{host}").define(host) for host in pool.hosts)
    pool.virsh("lab2", "start", second.uuid)
    pool.protect(first)
    first.ask("start")
    for is_in_pool in False, True:
        pool.virsh("lab2", "destroy", second.uuid)
        within(20, "it starts by hand", lambda: pool.try_virsh("lab2", "start", second.uuid))
        if not is_in_pool:
            pool.protect(second)
            second.wait_until_running()
    second.stop()
    pool.power_off("lab1")
    first.says("has another file at /var/lib/libvirt/own.img", seconds=90)
    assert not first.emulators()


@pytest.mark.parametrize("how", ["libvirt", "monitor"])
@pytest.mark.pool(shared=True)
def test_a_disk_that_is_plugged_into_a_rescue_domain_holds_the_start(pool, how):
    guest = FileGuest(pool, "db").without_locks().at_work("lab1")
    guest.stop()
    FileGuest(pool, "rescue").without_locks().create("lab2")
    (link := guest.new_path()).symlink_to(guest.disk)
    if how == "libvirt":
        pool.virsh("lab2", "attach-disk", "rescue", link, "vdc", "--subdriver", "raw")
    else:
        pool.virsh("lab2", "qemu-monitor-command", "rescue", "--hmp", f"drive_add 0 if=none,id=a,format=raw,file={link}")
    guest.ask("start", "--force", "--wait", 0)
    guest.says("'rescue' on lab2 uses its disk")
    assert not guest.emulators() and not pool.try_virsh("lab1", "start", "db")
    pool.allow_start("lab1", guest)
    assert not pool.try_virsh("lab1", "start", "db")
    pool.virsh("lab2", "destroy", "rescue")
    guest.counts_on()
