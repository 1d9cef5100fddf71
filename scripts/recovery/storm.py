"""The storms of docs/RECOVERY.md: hosts fail while their boards and the storage server misbehave."""

import os
import random
import signal
import time

from agents import ON, other
from boards import IPMI
from early import first
from lab import HOSTS, Broken, expect, within

BOARD_MANNERS = ["honest", "lies", "hangs", "hangs", "late", "wrong"]
SERVER_MANNERS = ["honest", "honest", "restarts", "stalls", "loses locks"]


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


def play(pool, guests, fault_names):
    count, seed = int(os.environ.get("HOLDFAST_FAULTS", 12)), int(os.environ.get("HOLDFAST_SEED", 1))
    chance, boards, early_count = random.Random(seed), pool.boards(IPMI), 0
    for name, host in zip(guests, HOSTS):
        pool.move(name, host)
    pool.configure(board.agent(ON) for board in boards.values())
    faults = {"power-off": pool.power_off, "isolate": pool.isolate, "cut-network": pool.unplug_network,
              "freeze": lambda host: (pool.control("fault", "freeze", host), pool.away.add(host))}
    for number in range(1, count + 1):
        host, manner, server = chance.choice(HOSTS), chance.choice(BOARD_MANNERS), chance.choice(SERVER_MANNERS)
        # Nothing can refute a false "off" about a host that is cut off from everything (docs/RECOVERY.md).
        fault = chance.choice([name for name in fault_names if manner not in ("lies", "wrong") or name in ("power-off", "cut-network")])
        guest = guests[pool.place(host)]
        boards[host].behave(manner, switches=other(host) if manner == "wrong" else None)
        if server == "loses locks":
            pool.drop_client(host)
        order, begun = guest.entry["orderID"], time.time()
        faults[fault](host)
        disturb_server(pool, server, chance)
        if manner == "wrong":
            time.sleep(12)
        else:
            # It may come back on the same host, after that host's reboot.
            within(150, f"{guest.name} runs again", lambda: (vm := guest.entry)["orderID"] != order and vm["note"].rstrip("123") == "runs on lab")
            expect(manner == "lies" or not pool.events("fence-agent-lied", begun), "no honest board is accused")
            certified, spoke = pool.events("certified", begun), first(pool.voices(guest), host, begun)
            if certified and spoke and begun + spoke < certified[0]["wallMilliseconds"] / 1000 - 0.2:
                raise Broken(f"{guest.name} was on the network before the certificate")
        is_early = any(at > begun and "is started here with its links down" in text for at, text in pool.manager_log())
        early_count += is_early
        if is_early and server == "loses locks" and pool.knows_of_losses:
            raise Broken(f"{guest.name} started early, although {host} had lost its reservation")
        print(f"  {number}: {fault} {host}, its board: {manner}, the server: {server}; {time.time() - begun:.0f} s"
              + (", with an early start" if is_early else ""))
        boards[host].behave("honest")
        # An agent that is still at work may switch a host off once more.
        within(240, "every host has power and is a member", lambda: pool.control("fault", "heal") and all(
            pool.holdfast("status", on=each) for each in HOSTS))
        pool.heal()
        for each in guests.values():
            each.counts_on()
        pool.judge()
        if pool.levels(host, other(host))[0]["state"] == "distrusted":
            pool.holdfast("fence", "test", host, "--trust", on=other(host))
    print(f"  {count} faults, {early_count} with early starts; no two writers, and no two copies on the network")


def storm(pool):
    """Boards lie, hang, answer late or switch the wrong host; the NFS server restarts, stalls or loses a host's locks."""
    guests = {name: pool.add_guest(name, is_early=name != "vm-plain") for name in ("vm-db", "vm-web", "vm-plain")}
    play(pool, guests, ["power-off", "isolate", "cut-network", "freeze"])


def reservation_storm(pool):
    """The same boards; LIO restarts its service, stalls or loses the reservation. No old copy runs on: see LIOPool."""
    play(pool, {"vm-db": pool.add_guest("vm-db")}, ["power-off", "freeze"])


CASES = [(storm, "default"), (reservation_storm, "default")]
