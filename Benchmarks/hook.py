#!/usr/bin/python3
"""Measures what the libvirt hook adds to a start: for a VM of the pool on its home, and for a VM outside the pool.

usage: Benchmarks/hook.py PROGRAMS      (root; after scripts/install-deps.sh --servers)

It runs the hook as libvirt does, beside a lab host's libvirtd, on an idle pool of three. Entering the host is measured apart.
"""

import sys
import time
from statistics import median

sys.dont_write_bytecode = True
from lab import run
from lab.guest import FileGuest
from lab.pool import EmptyPool

RUNS = 9


def milliseconds(pool, words, text, pause):
    daemon, times = pool.pid("lab2", "libvirtd"), []
    for _ in range(RUNS):
        # The manager is idle again by then, as it is before most starts.
        time.sleep(pause)
        began = time.monotonic()
        run("nsenter", "-m", "-t", daemon, *words, input=text)
        times.append((time.monotonic() - began) * 1000)
    return median(times), max(times)


with EmptyPool(sys.argv[1], "hook") as pool:
    for guest in FileGuest(pool, "inside"), FileGuest(pool, "outside"):
        guest.define("lab2")
    pool.holdfast("vm", "protect", "inside")
    entering, _ = milliseconds(pool, ["/bin/true"], "", 0)
    for name, bar, pause in ("inside", 1000, 5), ("outside", 20, 0):
        middle, most = milliseconds(pool, [pool.hook("lab2"), name, "prepare", "begin", "-"], pool.virsh("lab2", "dumpxml", name), pause)
        print(f"{name} the pool: median {middle - entering:.0f} ms, most {most - entering:.0f} ms of {RUNS} starts (bar: {bar} ms)")
