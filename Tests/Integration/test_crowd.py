"""Pools with so many VMs that their record has segments. Requests are counted here; Benchmarks/cost.py has the times."""

import time

import pytest

from lab import expect, within
from lab.crowd import CrowdedPool, add_crowd
from lab.selection import repeats

pytestmark = pytest.mark.pool(kind=CrowdedPool, vms=1)
NAMES = [f"vm{number}" for number in range(120)]


def fill(pool):
    pool.grow(3)
    pool.start_vms()
    add_crowd(pool, NAMES)
    within(180, "the record has libvirt's form of each", lambda: all("<emulator>" in vm["definition"] for vm in stopped_vms(pool)), every=3)


def stopped_vms(pool):
    """The definition of a VM that runs changes with each start."""
    return [vm for vm in pool.backup()["vms"] if vm["name"] in NAMES]


def test_a_pool_at_rest_is_quiet(pool):
    fill(pool)
    assert "has room for about" in pool.holdfast("pool", "status").stdout

    def is_quiet():
        before = pool.traffic()
        time.sleep(12)
        busy = [counts for counts in pool.traffic_since(before) if counts]
        expect(len(busy) == 3 and all(counts["read"] < 12 * 60_000 for counts in busy), f"only the daemons work: {busy}")
        return pool.traffic().keys() == before.keys()
    within(120, "the managers do no I/O, and keep their sessions", is_quiet)
    # Without datagrams, the slots tell of a change.
    for host in pool.hosts:
        pool.ip(host, "link", "set", "mgmt", "down")
    pool.holdfast("vm", "set", "vm7", "order=5", on="lab3")
    within(20, "every host has the change", lambda: all(pool.vm("vm7", host)["order"] == 5 for host in pool.hosts))


@pytest.mark.parametrize("statefile", [repeats("iscsi"), "nfs"])
def test_the_statefile_alone_has_the_record(new_pool, statefile):
    """After a new key and a power failure in which every host has lost its own copy."""
    pool = new_pool(statefile=statefile, why="each transport stores the record in its own way")
    fill(pool)
    pool.holdfast("pool", "key", "rotate", "--yes")
    before = stopped_vms(pool)
    pool.fault("power-off", "all")
    for host in pool.hosts:
        (pool.root / host / "state/record.json").unlink()
    pool.fault("power-on", "all")
    # Its host cannot say what became of its disks.
    guest = pool.lab_vms["vm-db"]
    guest.says("has lost its state directory", seconds=180)
    guest.ask("start", "--force")
    guest.counts_on()
    assert stopped_vms(pool) == before and len(before) == len(NAMES)
    assert not any("damaged" in pool.log(host, "holdfast-manager") for host in pool.hosts)
