#!/usr/bin/env python3
"""Plays harmless everyday disturbances in the simulator, and prints how many hosts reset. docs/how-to/networks.md has the table.

usage: Benchmarks/disturbances.py HOLDFAST-SIM table|limits [PROFILE] [SEEDS] [gate|no-gate]

Layouts: `one` cable carries heartbeats and statefile. `two` networks carry heartbeats, and the second also the statefile;
a disturbance strikes that one. `apart` has one heartbeat network, and storage on its own path.
"""

import json
import re
import subprocess
import sys
import tempfile
from pathlib import Path

POOLS = [(layout, hosts) for layout in ("one", "two", "apart") for hosts in (2, 3)]


def storage(who, seconds, at=0):
    return [(at, f"cut storage of {who}"), (at + seconds, f"plug storage of {who}")]


def cable(layout, who, seconds, how="cut", at=0, every=False):
    """`cut` takes the carrier, `silence` leaves it. With `every`, all of the host's networks are struck."""
    network = "network 2" if layout == "two" and not every else "network"
    steps = [(at, f"{how} {network} of {who}"), (at + seconds, f"plug {network} of {who}")]
    return steps + (storage(who, seconds, at) if layout != "apart" else [])


def pair(layout, seconds):
    link = "link on network 2" if layout == "two" else "link"
    return [(0, f"cut {link} from lab2 to lab1"), (seconds, f"plug {link} from lab2 to lab1")]


def others(hosts):
    return "lab1" if hosts == 2 else "lab1, lab3"


# Each gives the steps for a layout and a number of hosts. A step without a time is a setting.
CATALOGUE = {
    "a link negotiates anew, 4 s": lambda layout, n: cable(layout, "lab2", 4),
    "a cable is moved, 10 s": lambda layout, n: cable(layout, "lab2", 10),
    "a card hangs and resets, 6 + 4 s": lambda layout, n: cable(layout, "lab2", 6, "silence") + cable(layout, "lab2", 4, at=6),
    "a flap of 1 s with STP, 31 s": lambda layout, n: cable(layout, "lab2", 1) + cable(layout, "lab2", 30, "silence", 1),
    "LACP: the flow to one peer is lost, 90 s": lambda layout, n: pair(layout, 90),
    "LACP: the flow to the storage is lost, 90 s": lambda layout, n: storage("lab2", 90) if layout != "apart" else [],
    "STP blocks all ports, 30 s": lambda layout, n: cable(layout, "all", 30, "silence"),
    "a switch reboots, 180 s": lambda layout, n: cable(layout, "all", 180),
    "the same, one port 30 s late": lambda layout, n: cable(layout, others(n), 180) + cable(layout, "lab2", 180) + cable(layout, "lab2", 30, "silence", 180),
    "the same, and another host is a spare": lambda layout, n: [(None, "empty lab1"), *CATALOGUE["the same, one port 30 s late"](layout, n)],
    "a switch reboots, with a spare and a LUN": lambda layout, n: [(None, "empty lab1"), (None, "storage-behind-kernel yes"), *cable(layout, "all", 180)],
    "networking restarts, 5 s": lambda layout, n: cable(layout, "lab2", 5, every=True),
    "nmcli con up br0, 30 s": lambda layout, n: cable(layout, "lab2", 30, "silence"),
    "Open vSwitch restarts, 2 s": lambda layout, n: cable(layout, "lab2", 2, "silence", every=True),
    "a firewall reloads, 1 s": lambda layout, n: cable(layout, "lab2", 1, "silence", every=True),
    "a firewall drops the heartbeats, 60 s": lambda layout, n: [(0, f"cut link from {others(n)} to lab2"), (60, f"plug link from {others(n)} to lab2")],
    "the NAS reboots, 180 s": lambda layout, n: storage("all", 180),
    "controller failover, 45 s, begins 10 s apart": lambda layout, n: storage("lab2", 45) + storage(others(n), 35, 10),
    "controller failover, 45 s, ends 45 s apart": lambda layout, n: storage("lab2", 90) + storage(others(n), 45),
    "one host's path fails over, 15 s": lambda layout, n: storage("lab2", 15),
    "a busy NAS, 0.1 to 2 s a request, 10 min": lambda layout, n: [(0, "set storage-latency 100ms to 2s"), (600, "set storage-latency 1ms to 5ms")],
    "a full link, 10 % loss, 10 min": lambda layout, n: [(0, "set network-loses one in 10"), (0, "set network-delay 10ms to 200ms"),
                                                    (0, "set storage-latency 20ms to 600ms"), (600, "set network-loses never")],
    "MTU mismatch to the storage, 50 s": lambda layout, n: storage("lab2", 50),
    "a host stands still, 5 s": lambda layout, n: [(0, "freeze lab2 for 5s")],
    "all daemons restart at once": lambda layout, n: [(0, "restart daemon of all")],
    "a daemon's restart takes 5 s": lambda layout, n: [(None, "daemon-restart-time 5s to 5s"), (0, "restart daemon of lab2")],
    "a full root disk": lambda layout, n: [(0, "fill own disk of lab2"), (120, "clear own disk of lab2")],
}
LIMITS = {
    "one cable, no carrier": lambda layout, s: cable(layout, "lab2", s),
    "one cable, silent": lambda layout, s: cable(layout, "lab2", s, "silence"),
    "one host's storage": lambda layout, s: storage("lab2", s),
    "the switch": lambda layout, s: cable(layout, "all", s),
    "a host stands still": lambda layout, s: [(0, f"freeze lab2 for {int(s * 1000)}ms")],
}


def resets(layout, hosts, steps):
    """For each seed, how many hosts were reset."""
    with tempfile.TemporaryDirectory() as folder:
        for seed in range(1, seeds + 1):
            begin = (45_000 if profile == "default" else 120_000) + seed * 2000 // seeds + seed * 37
            timed = sorted(((begin + int(at * 1000), text) for at, text in steps if at is not None), key=lambda step: step[0])
            lines = ["# a disturbance", f"hosts {hosts}", f"profile {profile}", f"seed {seed}", f"networks {1 + (layout == 'two')}",
                     *["gated all"] * (gate == "gate"), *(text for at, text in steps if at is None), *(f"at {at}ms {text}" for at, text in timed),
                     f"run {max([begin, *(at for at, _ in timed)]) + 90_000}ms"]
            Path(folder, f"{seed}.scenario").write_text("\n".join(lines) + "\n")
        text = subprocess.run([simulator, "run", "--json", "--trace", *Path(folder).iterdir()], stdout=subprocess.PIPE).stdout
    runs = json.loads(text)
    assert all(run["holds"] for run in runs), [run["failures"] for run in runs]
    return [len(set(re.findall(r"(lab\d) is fenced", "\n".join(run["decisions"])))) for run in runs]


def count(layout, hosts, make):
    found = resets(layout, hosts, make(layout, hosts))
    return f"{max(found)}" + ("" if min(found) == max(found) else f" ({sum(map(bool, found))} of {seeds})")


def limit(layout, hosts, make):
    """The longest length, in steps of half a second, that resets nobody with any seed."""
    if not any(resets(layout, hosts, make(layout, 64))):
        return "over 64 s"
    low, high = 0, 16 if profile == "default" else 64
    while high - low > 0.5:
        middle = (low + high) / 2
        low, high = (low, middle) if any(resets(layout, hosts, make(layout, middle))) else (middle, high)
    return f"{low:g} s"


simulator, mode, profile, seeds, gate = (*sys.argv[1:], *("default", 10, "gate")[len(sys.argv) - 3:])
seeds = int(seeds)
rows, cell = (CATALOGUE, count) if mode == "table" else (LIMITS, limit)
print(f"| {profile}, {gate} |", " | ".join(f"{layout}, {hosts}" for layout, hosts in POOLS), "|\n" + "|---" * 7 + "|")
for name, make in rows.items():
    print(f"| {name} |", " | ".join(cell(*pool, make) for pool in POOLS), "|", flush=True)
