"""Fence agents and the release of locks under random faults, on real libvirt, QEMU and nfs-ganesha (docs/how-to/fence-agents.md)."""

import signal
import time
from functools import partial

import pytest

from lab import Broken, expect, within
from lab.boards import IPMI
from lab.nfs.pool import NFSPool
from lab.storm import storm

pytestmark = pytest.mark.pool(kind=NFSPool, readmits=True, set=["fencing.gate=off"],
                              why="the stand-in for the NFS client sends from outside its host, so no gate would hold it back")


def first(signs, host, since):
    """The seconds from `since` to the first sign of another host than `host`; None if there is none."""
    return next((at - since for at, sender in signs if at > since and sender != host), None)


def disturb_server(pool, manner, chance):
    """Begins at about the time of the view."""
    if manner in ("restarts", "stalls"):
        time.sleep(chance.uniform(3, 8))
    if manner == "restarts":
        pool.restart_server()
    elif manner == "stalls":
        pool.server_process.send_signal(signal.SIGSTOP)
        time.sleep(chance.uniform(1, 8))
        pool.server_process.send_signal(signal.SIGCONT)


@pytest.mark.soak
@pytest.mark.needs("fence_ipmilan", "ipmitool", "ipmi_sim")
@pytest.mark.long
def test_storm(pool, pytestconfig):
    """Boards lie, hang, answer late or switch the wrong host; the NFS server restarts, stalls or loses a host's locks."""
    guests = {name: pool.add_guest(name) for name in ("vm-db", "vm-web", "vm-plain")}
    boards = pool.boards(IPMI)
    for name, host in zip(guests, pool.hosts):
        pool.move(name, host)
    pool.set_agents(board.agent(power_on=True) for board in boards.values())

    def strike(fault, host, chance):
        # Nothing can refute a false "off" about a host that is cut off from everything (docs/how-to/fence-agents.md).
        lies = ["lies", "wrong"] if fault in (pool.power_off, pool.unplug_network) else []
        manner = chance.choice(["honest", "hangs", "hangs", "late", *lies])
        server = chance.choice(["honest", "honest", "restarts", "stalls", "loses locks"])
        guest = guests[pool.vm_on(host)]
        boards[host].behave(manner, switches=pool.other(host) if manner == "wrong" else None)
        if server == "loses locks":
            pool.drop_client(host)
        order, begun = guest.entry["orderID"], time.time()
        fault(host)
        pool.away.add(host)
        disturb_server(pool, server, chance)
        if manner == "wrong":
            time.sleep(12)
        else:
            # It may come back on the same host, after that host's reboot.
            within(150, f"{guest.name} runs again",
                   lambda: (vm := guest.entry).get("orderID") != order and vm["note"].rstrip("123") == "runs on lab")
            expect(manner == "lies" or not pool.events("fence-agent-lied", begun), "no honest board is accused")
            certified, spoke = pool.events("certified", begun), first(pool.voices(guest), host, begun)
            if certified and spoke and begun + spoke < certified[0]["wallMilliseconds"] / 1000 - 0.2:
                raise Broken(f"{guest.name} was on the network before the certificate")
        print(f"  its board: {manner}, the server: {server}")
        boards[host].behave("honest")
        # A wrong board adds a second fault.
        return pool.hosts if manner == "wrong" else [host]

    def check():
        # An agent that is still at work may switch a host off once more.
        within(240, "every host has power and is a member",
               lambda: pool.fault("heal") or pool.readmit() or all(pool.finds_hosts_well(host) for host in pool.hosts))
        pool.heal()
        for guest in guests.values():
            guest.counts_on()
        pool.check()
        for host in pool.hosts:
            if pool.levels(host, pool.other(host))[0]["state"] == "distrusted":
                pool.holdfast("fence", "test", host, "--trust", on=pool.other(host))

    faults = {"power-off": pool.power_off, "isolate": pool.isolate, "cut-network": pool.unplug_network,
              "freeze": partial(pool.fault, "freeze")}
    storm(pool, pytestconfig, 12, {name: partial(strike, fault) for name, fault in faults.items()}, check)
