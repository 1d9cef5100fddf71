#!/usr/bin/env python3
"""Measures Holdfast as XAPI's cluster stack, three times for each case.

usage: Benchmarks/xapi.py PROGRAMS BUNDLE [CASE...]      (root; all cases take about half an hour)
BUNDLE is the output folder of packaging/xcp/build.sh.
"""

import re
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
from lab import expect, run
from lab.xapi.pool import XAPIPool
from lab.xapi.shared import STACKS
from processor import processor_seconds

TIMER = f"""import os, statistics, sys, time
os.chroot(sys.argv[1])
spans = []
for _ in range(200):
    begun = time.perf_counter()
    pid = os.posix_spawn("{STACKS}/holdfast/ha_query_liveset", ["ha_query_liveset"], {{}},
                         file_actions=[(os.POSIX_SPAWN_OPEN, 1, "/answer", os.O_WRONLY | os.O_CREAT, 0o600)])
    assert os.waitpid(pid, 0)[1] == 0
    spans.append(time.perf_counter() - begun)
print(f"{{statistics.median(spans) * 1000:.1f}} ms, {{os.path.getsize('/answer') / 1000:.1f}} kB", end="")"""


def until_gone(pool, strike):
    begun = time.monotonic()
    strike()
    while "lab3" in pool.query("lab1")["liveness"]:
        expect(time.monotonic() - begun < 300, "lab3 leaves the liveset")
        time.sleep(0.1)
    return f"{time.monotonic() - begun:.1f} s"


def power(pool):
    return until_gone(pool, lambda: pool.fault("power-off", "lab3"))


def network(pool):
    """The host boots too slowly to prove its own death, as real servers do."""
    return until_gone(pool, lambda: pool.fault("cut-network", "lab3"))


def leave(pool):
    pool.evacuate("lab3")
    result = until_gone(pool, lambda: pool.xe("host-prepare-for-poweroff", on="lab3"))
    pool.fault("reset", "lab3")
    return result


def survives(seconds, *fault):
    return lambda pool: pool.survives(seconds, *fault) or "nobody fenced"


def writes_fail(pool):
    devices, boots = [pool.root / host / "statefile-device" for host in pool.hosts], pool.boots()
    try:
        run("blockdev", "--setro", *devices)
        time.sleep(90)
        expect("statefile_lost" in pool.query("lab1")["warnings"], "the writes fail")
    finally:
        run("blockdev", "--setrw", *devices)
    pool.wait_until_whole()
    expect(pool.boots() == boots, "no host was reset")
    return "nobody fenced"


def damaged_slot(pool):
    power(pool)
    boots = pool.boots()
    pool.damage_slot("lab3")
    time.sleep(65)
    expect(pool.boots() == boots and pool.query("lab1")["statefile_access"] == ["lab1", "lab2"], "the others live")
    return "nobody fenced"


def query(pool):
    """The whole process. All hosts and their stand-ins share this machine's cores meanwhile."""
    *enter, _, root = pool.entry("lab1")
    peak = run(*enter, "time", "-f", "%M", "chroot", root, f"{STACKS}/holdfast/ha_query_liveset").stdout.split()[-1]
    return f"{run(*enter, sys.executable, '-c', TIMER, root).stdout}, {int(peak) / 1024:.1f} MiB"


def idle(pool):
    """CPU time and resident memory of the daemon and its supervisor together."""
    processes = [Path("/proc", pid) for pid in pool.pids("lab1", "holdfastd --config|stack supervise")]
    before = sum(map(processor_seconds, processes))
    time.sleep(60)
    used = sum(map(processor_seconds, processes)) - before
    statuses = [(one / "status").read_text() for one in processes]
    resident, peak = ([int(re.search(rf"{key}:\s*(\d+)", text)[1]) * 1024 / 1e6 for text in statuses] for key in ("VmRSS", "VmHWM"))
    return f"{used:.3f} CPU s a minute, {sum(resident):.1f} MB (supervisor {min(resident):.1f}, the daemon's peak {max(peak):.1f})"


CASES = {"power": power, "power_t10": power, "network": network, "leave": leave,
         "storage_errors": survives(90, "cut-storage", "lab1", "--error"), "storage_hang": survives(65, "cut-storage", "lab1"),
         "slow_storage": survives(90, "slow-storage", "all", "--delay", 2000), "writes_fail": writes_fail,
         "damaged_slot": damaged_slot, "query": query, "query_64": query, "idle": idle}


def measure(name):
    with XAPIPool(sys.argv[1], "xapi", bundle=sys.argv[2], hosts=64 if name == "query_64" else 3, statefile="block",
                  speed=0.25 if name == "idle" else 1, boot_delay=45_000 if name == "network" else None) as pool:
        if name.startswith("storage_"):
            pool.configure('[policy]\nstorage-loss-limit = "never"')
        pool.enable(10 if name == "power_t10" else 60)
        results = []
        for _ in range(3):
            pool.fault("heal")
            pool.wait_until_whole()
            results.append(CASES[name](pool))
    print(f"{name}: {'; '.join(results)}", flush=True)


if len(sys.argv) < 3 or not set(sys.argv[3:]) <= set(CASES):
    sys.exit(f"{__doc__}Cases: {' '.join(CASES)}")
for case in sys.argv[3:] or CASES:
    measure(case)
