"""Former lives and clones of a host [INC-2]. No healthy host may fence itself because of a clone."""

import json
import time

import pytest

from lab import expect, within

pytestmark = pytest.mark.pool(hosts=2, vms=2)
# Longer than D = 21 s. A clone that merely waited would have replaced the host by then.
BEYOND_DEATH = 25


@pytest.fixture
def boot(pool):
    """The boot id of lab1, the host under test, which runs a VM."""
    within(120, "both hosts hear each other", lambda: all(map(pool.is_well, pool.hosts)))
    pool.move("vm-db", "lab1")
    return pool.boot_id("lab1")


def clone_says(pool, phrase):
    return phrase in json.dumps(pool.status("lab1-clone"))


def clone_stays_out(pool):
    return clone_says(pool, '"obstacle": "other-incarnation"')


def test_a_host_that_loses_its_state_is_reset_before_its_vms_move(pool, boot):
    pool.fault("stop-manager", "lab1", "--seconds", 8)
    pool.may_reset("lab1")
    pool.fault("lose-state", "lab1")
    within(40, "lab1 is reset", lambda: pool.boot_id("lab1") != boot)
    pool.wait_until_whole(120)


@pytest.mark.soak("the scenario own-file-lost-at-a-reboot")
def test_a_host_that_boots_without_its_state_comes_back(pool, boot):
    pool.fault("lose-state", "lab1", "--reset")
    within(40, "lab1 is reset", lambda: pool.boot_id("lab1") != boot)
    pool.wait_until_whole(120)


# W is 4 s. With the same hardware UUID, as on some boards and on copied virtual hosts, the stall is below W minus one
# feed period: after a reset, nothing would tell the two apart, and either could win.
@pytest.mark.parametrize("options, stall", [([], 3.2), (["--same-hardware"], 2.7)], ids=["other-board", "same-board"])
def test_a_clone_stays_out_while_the_daemon_stalls(pool, boot, options, stall):
    pool.fault("clone", "lab1", *options)
    pool.may_reset("lab1")
    pool.fault("stop-daemon", "lab1", "--seconds", stall)
    within(40, "the clone stays out", lambda: clone_stays_out(pool))
    # The watchdog may have reset lab1: the last feed can be a second older than the stop.
    within(10, "the clone names the host",
           lambda: clone_says(pool, f"address is 10.77.0.1, its boot id {pool.boot_id('lab1').strip()}"))
    time.sleep(BEYOND_DEATH)
    expect(clone_stays_out(pool), "the clone still says that another host has its name")
    pool.fault("end-clone", "lab1")
    pool.wait_until_whole(120)


def test_a_clone_that_reaches_only_the_statefile_costs_no_host(pool, boot):
    pool.fault("clone", "lab1", "--storage-only")
    within(40, "the clone stays out", lambda: clone_stays_out(pool))
    time.sleep(BEYOND_DEATH)
    expect(pool.boot_id("lab1") == boot, "the healthy host is not reset")
    pool.wait_until_whole(20)
    pool.fault("end-clone", "lab1")
