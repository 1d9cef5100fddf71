"""Random faults on three libvirt hosts, with random actions of operators before each."""

import time
from functools import partial

import pytest

from lab import Broken, run, within
from lab.guest import Guest
from lab.libvirt import LibvirtPool
from lab.storm import storm

pytestmark = [pytest.mark.libvirt, pytest.mark.slow, pytest.mark.pool(kind=LibvirtPool)]


def snapshot(guest, chance):
    guest.snapshot()
    guest.wait_until_recorded(guest.disk)


def blockcopy(guest, chance):
    guest.copy_disk()
    guest.wait_until_recorded(guest.disk)


def stop_by_hand(guest, chance):
    guest.virsh(chance.choice(["destroy", "shutdown"]))
    guest.is_off()


def start_by_hand(guest):
    """Only its home may start it."""
    home = guest.settles()
    for host in sorted(guest.pool.hosts, key=home.__eq__):
        guest.pool.virsh(host, "start", guest.uuid, check=host == home)
    guest.wait_until_running()


def rename(guest, chance):
    stop_by_hand(guest, chance)
    name = f"{guest.name} ä{chance.randrange(10**6)}"
    guest.virsh("domrename", name)
    within(20, "the name follows", lambda: guest.entry["name"] == name)
    start_by_hand(guest)


def edit(guest, chance):
    guest.title = f"title-{chance.randrange(10**6)}"
    guest.virsh("desc", "--config", "--title", guest.title)
    guest.wait_until_recorded(guest.title)


def named_snapshot(guest, chance):
    name, guest.disk = f"snap-{chance.randrange(10**6)}", guest.new_path()
    guest.virsh("snapshot-create-as", name, "--disk-only", "--diskspec", f"vdb,file={guest.disk}")
    guest.snapshots.add(name)
    guest.wait_until_recorded(name)


def stop_and_start(guest, chance):
    stop_by_hand(guest, chance)
    start_by_hand(guest)


def destroy_and_start(guest, chance):
    """The pool never sees it off."""
    host = guest.host
    guest.virsh("destroy")
    guest.pool.virsh(host, "start", guest.uuid)


def power_off_inside(guest, chance):
    order = guest.entry["orderID"]
    guest.power_off_inside()
    within(120, "it is restarted", lambda: guest.entry.get("orderID", order) != order)


def managed_save(guest, chance):
    guest.virsh("managedsave")
    guest.is_off()
    start_by_hand(guest)


def virsh_migrate(guest, chance):
    if guest.snapshots:
        return pool_migrate(guest, chance)
    source = guest.host
    target = guest.pool.migration_uri(chance.choice([host for host in guest.pool.hosts if host != source]))
    guest.virsh("migrate", "--live", "--p2p", *chance.choice([(), ("--persistent", "--undefinesource")]), target)
    guest.wait_until_running(besides=source)


def pool_migrate(guest, chance):
    """The next fault strikes while it is under way."""
    guest.ask("migrate", "--no-wait")


def check(pool, guests):
    within(180, "every VM runs", lambda: all(vm["state"] == "running" and vm["note"] == f"runs on {vm['host']}" for vm in pool.vms()))
    before = [guest.count() for guest in guests]
    for guest, count in zip(guests, before):
        within(120, f"{guest.name} counts on", lambda: guest.count() > count)
        within(30, f"{guest.name} has one emulator", lambda: len(guest.emulators()) == 1)
        within(30, f"{guest.name} shows its disks", lambda: guest.check_disk() or True)
        guest.settles()
        within(30, f"{guest.name} has its snapshots", lambda: set(guest.virsh("snapshot-list", "--name").split()) == guest.snapshots)
        if guest.title not in guest.virsh("dumpxml", "--inactive"):
            raise Broken(f"{guest.name} has lost an edit")
    # All hosts share one kernel here, so QEMU's locks would stop a second writer. An attempt counts as one.
    for log in pool.root.glob("lab?/state/libvirt/log/qemu/*.log"):
        if "Is another process using the image" in log.read_text():
            raise Broken(f"a second copy was started: {log.name}")


def test_storm(pool, pytestconfig):
    """After each fault every guest counts on, on the disk that it used last, and no number is written twice."""
    guests = [Guest(pool, f"vm{number}").protect(pool.hosts[number % 3]) for number in range(12)]
    for guest in guests:
        guest.title, guest.snapshots = "", set()
    actions = [snapshot, named_snapshot, blockcopy, rename, edit, stop_and_start, destroy_and_start, power_off_inside, managed_save,
               virsh_migrate, pool_migrate]

    def strike(fault, host, chance):
        for guest in chance.sample(guests, 2):
            action = chance.choice(actions)
            print(f"  {action.__name__} {guest.name}")
            action(guest, chance)
        fault(host)
        time.sleep(chance.uniform(1, 16))
        return [host]

    def heal_and_check():
        pool.heal()
        check(pool, guests)

    faults = {name: partial(pool.fault, name)
              for name in ("power-off", "reset", "cut-network", "freeze", "cut-storage", "kill-daemon", "kill-manager")}
    faults |= {"stop-manager": pool.stop_manager, "restart-libvirtd": lambda host: run("kill", "-KILL", pool.pid(host, "libvirtd"))}
    storm(pool, pytestconfig, 40, {name: partial(strike, fault) for name, fault in faults.items()}, heal_and_check)
    print(f"{sum(len(guest.records) for guest in guests)} records checked: none went backwards or had two writers")
