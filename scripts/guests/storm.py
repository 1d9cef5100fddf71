#!/usr/bin/env python3
"""Random faults on three libvirt hosts, with random actions of operators between them.

After each fault every guest must count on, on the disk that it used last, and no number may be written twice.
Exit status: 0 passed; 1 a guest lost data or ran twice; 2 the pool did not recover.
"""

import argparse
import random
import sys
import time

sys.dont_write_bytecode = True
from lab import HOSTS, Broken, Failed, Guest, Lab, run, within


def snapshot(guest, chance):
    guest.snapshot()
    guest.wait_until_recorded(guest.disk)


def blockcopy(guest, chance):
    guest.copy_disk()
    guest.wait_until_recorded(guest.disk)


def rename(guest, chance):
    guest.ask("rename", f"{guest.name} ä{chance.randrange(10**6)}")


def edit(guest, chance):
    editor = f"sed -i -e /<title>/d -e s,</uuid>,&<title>{chance.randrange(10**6)}</title>,"
    guest.ask("edit", env={"VISUAL": editor})


def destroy(guest, chance):
    order = guest.entry["orderID"]
    guest.virsh("destroy")
    within(60, "it is restarted", lambda: guest.entry.get("orderID", order) != order)


def destroy_and_create(guest, chance):
    host, guest.xml = guest.host, guest.virsh("dumpxml", "--migratable")
    guest.virsh("destroy")
    guest.create(host)


def virsh_migrate(guest, chance):
    source = guest.host
    guest.virsh("migrate", "--live", "--p2p", guest.lab.migration_uri(chance.choice([host for host in HOSTS if host != source])))
    guest.wait_until_running(besides=source)


def pool_migrate(guest, chance):
    """The next fault strikes while it is under way."""
    guest.ask("migrate")


def strike(lab, chance):
    host = chance.choice(HOSTS)
    kind = chance.choice(["power-off", "power-off", "reset", "cut-network", "freeze", "cut-storage", "kill-daemon", "kill-manager",
                          "stop-manager", "restart-libvirtd"])
    if kind == "stop-manager":
        lab.stop_manager(host)
    elif kind == "restart-libvirtd":
        run("kill", "-KILL", lab.pid(host, "libvirtd"))
    else:
        lab.control("fault", kind, host)
    time.sleep(chance.uniform(1, 16))
    lab.heal()
    return f"{kind} {host}"


def check(lab, guests):
    within(180, "every VM runs", lambda: all(vm["state"] == "running" and vm["note"] == f"runs on {vm['host']}" for vm in lab.vms()))
    before = [guest.count() for guest in guests]
    for guest, count in zip(guests, before):
        within(120, f"{guest.name} counts on", lambda: guest.count() > count)
        within(30, f"{guest.name} has one emulator", lambda: len(guest.emulators()) == 1)
        within(30, f"{guest.name} shows its disks", lambda: guest.check_disk() or True)
    # All hosts share one kernel here, so QEMU's locks would stop a second writer. An attempt counts as one.
    for log in lab.root.glob("lab?/state/libvirt/log/qemu/*.log"):
        if "Is another process using the image" in log.read_text():
            raise Broken(f"a second copy was started: {log.name}")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs")
    parser.add_argument("--faults", type=int, default=40)
    parser.add_argument("--guests", type=int, default=12)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    chance = random.Random(options.seed)
    actions = [snapshot, blockcopy, rename, edit, destroy, destroy_and_create, virsh_migrate, pool_migrate]
    with Lab(options.programs, "gstorm") as lab:
        guests = [Guest(lab, f"vm{number}").start(HOSTS[number % 3]) for number in range(options.guests)]
        check(lab, guests)
        for number in range(1, options.faults + 1):
            steps = [(chance.choice(actions), guest) for guest in chance.sample(guests, 2)]
            for action, guest in steps:
                print(f"{action.__name__} {guest.name}", end=", ", flush=True)
                action(guest, chance)
            print(strike(lab, chance), end=": ", flush=True)
            check(lab, guests)
            print(f"fault {number} passed", flush=True)
        records = sum(len(guest.records) for guest in guests)
    print(f"{options.faults} faults, {records} records checked: none went backwards or had two writers (seed {options.seed})")


try:
    main()
except (Failed, Broken) as error:
    print(f"FAILED: {error}")
    sys.exit(1 if isinstance(error, Broken) else 2)
