"""VMs return after work on a host, and `pool reboot` does that work. test_systemd.py has it with real reboots."""

import os
import signal
import time

import pytest

from lab import expect, happens, within


def places(pool):
    return {vm["name"]: vm.get("host") for vm in pool.vms()}


def spread(pool):
    pool.wait_until_whole()
    for name, host in {"vm-web": "lab2", "vm-db": "lab1", "vm-batch": "lab3"}.items():
        if pool.vm(name)["host"] != host:
            pool.holdfast("vm", "migrate", name, "--host", host)
    return places(pool)


def cycle(pool, host):
    pool.power_off(host)
    time.sleep(1)
    pool.power_on(host)


def is_told_to_reboot(pool, host):
    """A lab host has no systemd, so the case does what its manager asks for."""
    return "this host is to reboot" in pool.log(host, "holdfast-manager")


def test_vms_return_after_a_shutdown_and_after_maintenance(pool):
    before = spread(pool)
    pool.holdfast("host", "leave", "--shutdown", "--wait", 60, on="lab2")
    cycle(pool, "lab2")
    within(120, "the VM is back", lambda: places(pool) == before and pool.is_whole())
    assert "tolerates 1 host failure instead of 2" in pool.holdfast("host", "maintenance", "on", "lab3").stdout
    pool.holdfast("host", "maintenance", "off", "lab3")
    within(60, "the VM is back", lambda: places(pool) == before and pool.is_whole())
    pool.holdfast("host", "maintenance", "on", "lab3")
    pool.holdfast("host", "maintenance", "off", "lab3", "--no-move-back")
    pool.wait_until_whole()
    time.sleep(10)
    assert "lab3" not in places(pool).values()


def test_all_hosts_reboot(pool):
    before = spread(pool)
    assert "vm-web goes to" in pool.holdfast("pool", "reboot", "--dry-run").stdout
    pool.holdfast("pool", "reboot", "--yes", "--no-wait")
    for host in "lab2", "lab3", "lab1":
        within(120, f"it is the turn of {host}", lambda: is_told_to_reboot(pool, host))
        assert host not in places(pool).values()
        cycle(pool, host)
    assert "all hosts have rebooted" in pool.holdfast("pool", "reboot", "--status", on="lab2", timeout=180).stdout
    assert "all hosts have rebooted" in pool.holdfast("pool", "reboot", "--status").stdout
    assert places(pool) == before and not pool.ask("history")["outages"]


@pytest.mark.soak("EmptyingTests.lateFailure, test_a_reboot_is_checked_until_its_host_goes")
def test_the_reboots_stop_at_a_power_loss(pool):
    spread(pool)
    job = pool.begin(pool.command("lab1", "pool", "reboot", "--yes"))
    within(120, "it is the turn of lab2", lambda: is_told_to_reboot(pool, "lab2"))
    pool.power_off("lab3")
    cycle(pool, "lab2")
    text = job.communicate(timeout=300)[0]
    expect(job.returncode == 1 and "lab3 is not rebooted" in text, text)
    assert not is_told_to_reboot(pool, "lab1")
    pool.heal()


def test_a_reboot_is_checked_until_its_host_goes(pool):
    """The pause of lab2's manager stands for a migration that takes a minute."""
    spread(pool)
    manager = pool.pid("lab2", "holdfast-manager")
    os.kill(manager, signal.SIGSTOP)
    pool.holdfast("pool", "reboot", "lab2", "--yes", "--no-wait")
    within(30, "it is the turn of lab2", lambda: "in maintenance" in pool.holdfast("host", "list").stdout, every=0.1)
    pool.refuses("is in maintenance for 'pool reboot'", "host", "maintenance", "on", "lab2", "--by", "bob")
    pool.power_off("lab3")
    pool.refuses("lab2 is not rebooted: lab3", "pool", "reboot", "--status")
    os.kill(manager, signal.SIGCONT)
    pool.heal()
    assert not is_told_to_reboot(pool, "lab2")


@pytest.mark.soak("EmptyingTests.switchedOff")
def test_the_reboots_end_when_high_availability_is_switched_off(pool):
    spread(pool)
    pool.holdfast("pool", "reboot", "lab2", "lab3", "--yes", "--no-wait")
    within(90, "it is the turn of lab2", lambda: is_told_to_reboot(pool, "lab2"))
    pool.holdfast("pool", "ha-disable", "--yes")
    within(20, "they have ended", lambda: "high availability was switched off" in pool.holdfast("pool", "reboot", "--cancel").stdout)
    cycle(pool, "lab2")
    within(180, "high availability is on", lambda: pool.holdfast("pool", "ha-enable"))
    pool.wait_until_whole()
    assert not happens(20, lambda: is_told_to_reboot(pool, "lab3"))


@pytest.mark.pool(shared=True)
def test_no_reboots_without_the_statefile_or_high_availability(pool):
    pool.holdfast("pool", "ha-disable", "--yes")
    within(30, "it is off", lambda: not pool.status("lab1")["fencing"]["isArmed"])
    for word in "--dry-run", "--yes":
        said = pool.refuses("high availability is off", "pool", "reboot", word).stdout
        expect(said.count("\n") == 1, f"it says only that: {said}")
    within(60, "it is on", lambda: pool.holdfast("pool", "ha-enable"))
    pool.wait_until_whole()
    pool.fault("cut-storage", "lab1")
    within(20, "lab1 has lost the statefile", lambda: not pool.status("lab1")["statefile"]["isLive"])
    pool.refuses("lab1 has lost the statefile", "pool", "reboot", "--yes", on="lab1")
    assert "lab1 has lost the statefile" in pool.holdfast("history", on="lab1").stdout
    pool.heal()


@pytest.mark.pool(shared=True)
def test_remove_says_what_it_breaks(pool):
    spread(pool)
    assert "with this rule" in pool.holdfast("rule", "add", "split", "vm-web", "vm-db", "--apart", "--required").stdout
    pool.set("ha-host-failures-to-tolerate=1")
    pool.refuses("instead of 1, and ha-host-failures-to-tolerate is 1", "pool", "remove", "lab3")
    pool.holdfast("rule", "remove", "split")
    pool.set("ha-host-failures-to-tolerate=none")


@pytest.mark.pool(shared=True)
def test_start_says_what_it_costs(pool):
    spread(pool)
    pool.holdfast("vm", "stop", "vm-db", "--force")
    within(30, "it is off", lambda: pool.vm("vm-db")["state"] == "off")
    pool.holdfast("vm", "set", "vm-db", "memory=4090MiB")
    said = pool.holdfast("vm", "start", "vm-db").stdout
    expect("once it runs, the pool tolerates" in said, said)
    assert "tolerates" not in pool.holdfast("vm", "start", "vm-db").stdout
    pool.holdfast("vm", "set", "vm-db", "memory=16MiB")
