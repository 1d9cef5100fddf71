"""The limits that keep a failing host out of the pool ([FAULT-7], [FAULT-8]), as in production."""

import time

import pytest

from lab import within
from lab.guest import Guest

pytestmark = pytest.mark.pool(hosts=2, vms=0)


def wait_until_well(pool):
    """Returns the boot id of lab1."""
    within(60, "lab1 is a member and hears lab2", lambda: pool.is_well("lab1"))
    return pool.boot_id("lab1")


def wait_for_boot(pool, former):
    within(60, "lab1 boots again", lambda: pool.boot_id("lab1") != former)


def wait_for_phase(pool, phase):
    within(60, f"lab1 is {phase}", lambda: pool.status("lab1")["phase"] == phase)


def stays_out_until_cleared(pool, reason, on):
    wait_for_phase(pool, "quarantined")
    within(10, "lab1 is disarmed", lambda: not pool.status("lab1")["fencing"]["isArmed"])
    why = pool.holdfast("why", "lab1", "--verbose").stdout
    assert f"stays out, with fencing disarmed ({reason})" in why
    assert "clear-quarantine" in why
    pool.holdfast("host", "clear-quarantine", "lab1", "--by", "test", on=on)
    wait_for_phase(pool, "member")


def test_three_self_fences_keep_a_host_out(pool):
    wait_until_well(pool)
    Guest(pool, "sleeper").protect("lab1")
    for _ in range(3):
        boot = wait_until_well(pool)
        # A host without a VM would not be reset.
        pool.wait_until_whole()
        pool.move("sleeper", "lab1")
        pool.may_reset("lab1")
        pool.fault("cut-network", "lab1")
        wait_for_boot(pool, boot)
        pool.fault("restore-network", "lab1")
    stays_out_until_cleared(pool, "boot-loop", on="lab1")


def test_three_power_losses_keep_a_host_out(pool):
    for _ in range(3):
        boot = wait_until_well(pool)
        pool.fault("power-off", "lab1")
        time.sleep(1)
        pool.fault("power-on", "lab1")
        wait_for_boot(pool, boot)
    stays_out_until_cleared(pool, "flapping", on="lab2")


def test_the_third_crash_of_the_daemon_fences_its_host(pool):
    boot = wait_until_well(pool)
    pool.may_reset("lab1")
    for crash in (1, 2, 3):
        assert wait_until_well(pool) == boot, f"lab1 was reset after crash {crash - 1}"
        former = pool.daemon_run("lab1")
        pool.fault("kill-daemon", "lab1")
        if crash < 3:
            within(20, "a new daemon runs", lambda: pool.daemon_run("lab1") != former)
    wait_for_boot(pool, boot)
    wait_for_phase(pool, "member")
    within(10, "lab1 says why", lambda: "daemon crashed too often in a row" in pool.holdfast("why", "lab1").stdout)
