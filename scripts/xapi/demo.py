#!/usr/bin/env python3
"""Pulls the power, storage and network cables of two hosts below a stand-in for XAPI.

usage: scripts/xapi/demo.py PROGRAMS      (root; make demo-xapi)
"""

import sys
import time

sys.dont_write_bytecode = True
from pool import Pool, play, within


def list_vms(pool):
    print("$ xe vm-list params=name-label,resident-on")
    for name, host in pool.homes().items():
        print(f"  {name:8} {host}")


def scene(pool, title, fault, host):
    print(f"\n== {title}")
    if host not in pool.homes().values():
        pool.evacuate(pool.coordinator)
    pool.wait_until_whole()
    list_vms(pool)
    begun, shown = time.monotonic(), len(pool.events())
    pool.fault(fault, host)

    def is_recovered():
        nonlocal shown
        homes = set(pool.homes().values())
        time.sleep(0.3)  # A start is logged just after it is recorded.
        for event in pool.events()[shown:]:
            shown += 1
            if event["kind"] in ("message", "start"):
                print(f"  {event['at'] - begun:5.1f} s  {event['text']}")
        return not homes & {host, None}

    within(300, "the VMs are restarted", is_recovered)
    pool.wait_for_vms(besides=host)
    list_vms(pool)
    print(f"$ holdfast why {host}\n" + pool.holdfast(pool.coordinator, "why", host).split("\n\n")[0])
    pool.fault("heal")
    pool.wait_until_whole()
    print(f"The cable is back, and {host} has joined again.")


def demo():
    print("Two hosts run the real Holdfast. XAPI is a stand-in, with XAPI's own delays. This takes about 4 minutes.")
    with Pool(sys.argv[1], count=2, speed=1) as pool:
        print("$ holdfast xapi install\n$ xe pool-ha-enable ha-config:timeout=10")
        pool.enable(10)
        print("$ holdfast xapi status\n" + pool.holdfast("lab1", "xapi", "status"), end="")
        scene(pool, "The coordinator, lab1, loses power", "power-off", "lab1")
        scene(pool, "lab1 loses its storage", "cut-storage", "lab1")
        # After a third failure within an hour, lab1 would stay out of the pool.
        scene(pool, "The new coordinator, lab2, loses its network", "cut-network", "lab2")
        print("\n$ xe pool-ha-disable")
        pool.xe("pool-ha-disable")
        print(pool.control("check").stdout, end="")


sys.exit(play(demo) if len(sys.argv) == 2 else __doc__)
