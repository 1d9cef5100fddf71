#!/usr/bin/env python3
"""Plays random faults against three hosts below a stand-in for XAPI. Exit status as for cases.py."""

import argparse
import random
import sys
import time

sys.dont_write_bytecode = True
from pool import Pool, expect, play, within


def lose(*fault):
    def strike(pool, host):
        pool.fault(*fault, host)
        # A toolstack restart on another host overlaps the recovery.
        time.sleep(random.uniform(0, 14))
        (pool.root / random.choice([other for other in pool.hosts if other != host]) / "run/restart").touch()
        time.sleep(random.uniform(0, 14))
    return strike


def briefly(*fault):
    def strike(pool, host):
        pool.fault(*[word.format(host) for word in fault])
        time.sleep(random.uniform(3, 14))
    return strike


def hang(pool, host):
    hung = pool.pids(host, r"xapi\.py")
    pool.signal("STOP", hung)
    within(60, "the hang is noticed", lambda: pool.holdfast(host, "status", code=3, says="XAPI does not answer"))
    time.sleep(1)
    (pool.root / host / "run/restart").touch()


def reboot(pool, host):
    pool.evacuate(host)
    pool.xe("host-prepare-for-poweroff", on=host)
    pool.fault("reset", host)


HARMLESS = {
    "toolstack restart": lambda pool, host: pool.xe("toolstack-restart", on=host),
    "toolstack hang": hang,
    "daemon crash": lambda pool, host: pool.signal("KILL", pool.daemon(host)),
    "upgrade": Pool.upgrade,
    "storage hang": briefly("cut-storage", "{}"),
    "storage errors": briefly("cut-storage", "{}", "--error"),
    "array stall": briefly("cut-storage", "all"),
}
FATAL = {"power": lose("power-off"), "reset": lose("reset"), "network": lose("cut-network"), "freeze": lose("freeze"),
         "clean reboot": reboot}


def storm(options):
    random.seed(options.seed)
    with Pool(options.programs) as pool:
        # No host may stay out because it has failed so often.
        pool.configure("[policy]\nremoval-limit = 0\nself-fence-limit = 0\ncrash-limit = 0")
        pool.enable(XapiHealthCheckInterval=3, XapiHealthCheckTimeout=8)
        pool.wait_until_whole()
        for number in range(1, options.faults + 1):
            (name, strike), host = random.choice([*HARMLESS.items(), *FATAL.items()]), random.choice(pool.hosts)
            print(f"{number:3} {name} on {host}; the coordinator is {pool.coordinator}")
            before = pool.boots()
            strike(pool, host)
            pool.fault("heal")
            time.sleep(3)
            pool.wait_until_whole()
            reset = {other for other, boot in pool.boots().items() if boot != before[other]}
            expect(reset <= ({host} if name in FATAL else set()), f"{name} on {host} must not reset {reset}")
        summary = pool.control("check").stdout.splitlines()[-1]
    print(f"{summary}\n{options.faults} faults; XAPI was never misled")


parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("programs")
parser.add_argument("--faults", type=int, default=50)
parser.add_argument("--seed", type=int, default=1)
sys.exit(play(lambda: storm(parser.parse_args())))
