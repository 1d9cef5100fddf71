#!/usr/bin/python3 -B
"""How long a guest's writes stop when a host dies: on a mirror, and on shared storage, in one pool of two real kernels.

usage: Benchmarks/mirror.py PROGRAMS      (root; after scripts/prepare-cases.sh)
"""

import statistics
import subprocess
import sys
import time

from lab.counting_guest import boot_sector
from lab.machines import Bench
from lab.mirrors import Pair, ReportingGuest, boot


def stalls(pair, victim, *guests):
    begun = time.time()
    victim.power_off()
    for guest in guests:
        guest.wait_for_write()
    seconds = [guest.longest_stall(begun) for guest in guests]
    boot(victim)
    pair.heal()
    return seconds


with Bench(sys.argv[1], "mirror") as site:
    pair = Pair(site)
    (disk := site.work / "shared.img").write_bytes(boot_sector(3, reports=True, caches=True).ljust(1 << 20, b"\0"))
    site.spawn("ip", "netns", "exec", site.switch, "qemu-nbd", "--persistent", "--shared=0", "-f", "raw", "-b", pair.address, disk,
               stderr=subprocess.DEVNULL)
    shared = ReportingGuest(site, "shared", pair.first, f"<source protocol='nbd'><host name='{pair.address}' port='10809'/></source>")
    pair.first.shell("holdfast vm protect shared")
    # Both guests die with the same host, and restart together.
    runs = [stalls(pair, pair.first, pair.web, shared) + stalls(pair, pair.second, pair.web) for _ in range(3)]
    medians = [statistics.median(column) for column in zip(*runs)]
    for name, median, column in zip(("restart on a mirror", "restart on shared storage", "stall when the other host dies"), medians, zip(*runs)):
        print(f"{name:<32}{median:5.1f} s  {median / medians[1]:.2f}  each run: {' '.join(f'{seconds:.1f}' for seconds in column)}")
