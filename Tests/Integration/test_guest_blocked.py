"""A stopped VM gets a new image. No start and no move boots the old one."""

import shutil
import time

import pytest

from lab import expect, within
from lab.guest import FileGuest
from lab.pool import EmptyPool

pytestmark = pytest.mark.pool(kind=EmptyPool)


def with_a_new_image(pool, guest, home, host):
    """Defines it on `host` with a copy of its disk, and returns the old disk."""
    stale, guest.disk = guest.disk, guest.new_path()
    shutil.copy(stale, guest.disk)
    pool.virsh(host, "define", "/dev/stdin", input=pool.virsh(home, "dumpxml", guest.uuid).replace(str(stale), str(guest.disk)))
    return stale


@pytest.mark.pool(hosts=2, shared=True)
def test_a_definition_with_another_disk_on_another_host_holds_the_vm(pool):
    guest = FileGuest(pool, "db").define("lab1")
    pool.protect(guest)
    stale = with_a_new_image(pool, guest, "lab1", "lab2")
    pool.virsh("lab1", "undefine", "db")
    guest.says("not known which definition is the newest")
    for said in (pool.virsh("lab2", "start", "db", check=False), guest.ask("migrate", "--host", "lab2", check=False),
                 guest.ask("start", "--host", "lab2", check=False), pool.holdfast("status", check=False).stdout):
        expect(str(stale) in said and str(guest.disk) in said, f"it names both disks: {said}")
    guest.keeps_off(stale, 15)
    pool.virsh("lab1", "define", "/dev/stdin", input=pool.virsh("lab2", "dumpxml", "db"))
    guest.keeps_off(stale, 60)
    guest.counts_on()


@pytest.mark.pool(hosts=2, shared=True)
def test_an_old_report_of_the_guest_does_not_unblock_it(pool):
    guest = FileGuest(pool, "db").at_work("lab2")
    pool.stop_manager("lab2")
    guest.virsh("destroy")
    stale = with_a_new_image(pool, guest, "lab2", "lab1")
    time.sleep(5)
    pool.heal()
    guest.says("not known which definition is the newest")
    guest.ask("start", "--wait", 0, check=False)
    guest.keeps_off(stale, 10)
    expect("db" in pool.virsh("lab1", "list", "--all", "--name"), "the new definition is kept")


@pytest.mark.parametrize("trouble", ["statefile", "manager", "withdrawal"])
@pytest.mark.pool(shared=True)
def test_an_edit_on_a_silent_home_is_not_passed_over(pool, trouble):
    """A host without VMs that loses the network too leaves the liveset. When its network is back, it is known to live."""
    guest = FileGuest(pool, "db").at_work("lab2")
    guest.stop()
    if trouble == "manager":
        pool.stop_manager("lab2")
    else:
        pool.lose_statefile("lab2")
    if trouble == "withdrawal":
        pool.fault("cut-network", "lab2")
        within(90, "lab2 has left", lambda: "lab2" not in pool.status("lab1")["liveset"])
        pool.fault("restore-network", "lab2")
        within(30, "lab2 is heard", lambda: pool.status("lab1")["hosts"][1]["isHeard"])
    stale = with_a_new_image(pool, guest, "lab2", "lab2")
    guest.ask("start", "--wait", 0)
    guest.says("waits for lab2, which may have a newer definition")
    guest.keeps_off(stale, 10)
    pool.heal()
    guest.keeps_off(stale, 60)
    guest.counts_on()
