"""An operator's tasks on a pool of three hosts."""

import os
import subprocess
import time


import pytest

from lab import expect, within

pytestmark = pytest.mark.pool(shared=True)

# Feeds a watchdog until its input ends, and then closes it properly.
HOLD_WATCHDOG = 'exec 9>"$0"; while read -t 0.5; [ $? -gt 128 ]; do printf . >&9; done; printf V >&9'


def wait_for_vm(pool, name, state, seconds=30):
    within(seconds, f"{name} is {state}", lambda: pool.vm(name)["state"] == state)


def wait_for_pool(pool, state, seconds=15):
    within(seconds, f"the pool is {state}", lambda: pool.status()["poolState"] == state)


def fails(pool, *words):
    return pool.holdfast(*words, check=False).returncode != 0


def tolerate_one_failure(pool):
    pool.holdfast("pool", "set", "ha-host-failures-to-tolerate=1")
    within(30, "the pool tolerates a failure", lambda: pool.holdfast("pool", "status"))


def count(pool, event):
    return len(pool.events(event, on="lab1"))


def test_lists_and_a_plan(pool):
    pool.holdfast("host", "list")
    pool.holdfast("vm", "list", on="lab3")
    expect([host["state"] for host in pool.ask("host", "list", on="lab2")["hosts"]] == ["member"] * 3, "three members")
    pool.holdfast("pool", "status", "--failures", 1)


def test_a_pool_reports_that_it_is_over_committed_and_recovers(pool):
    tolerate_one_failure(pool)
    broken, kept = count(pool, "over-committed"), count(pool, "plan-holds")
    assert fails(pool, "vm", "set", "vm-db", "memory=5GiB"), "no host has 5 GiB"
    pool.holdfast("pool", "set", "ha-allow-overcommit=true")
    pool.holdfast("vm", "set", "vm-db", "memory=5GiB")
    within(30, "the over-commitment is reported", lambda: count(pool, "over-committed") > broken)
    assert fails(pool, "pool", "status")
    pool.holdfast("vm", "set", "vm-db", "memory=512MiB")
    within(30, "its end is reported", lambda: count(pool, "plan-holds") > kept)
    assert "host failure" in pool.holdfast("events", "--last", 2000, "--level", "notice").stdout
    pool.holdfast("pool", "set", "ha-host-failures-to-tolerate=none", "ha-allow-overcommit=false")


def test_a_hook_runs_behind_one_that_hangs(pool):
    output = pool.root / "hook-output"
    output.touch()
    hooks = {"10-hangs": "sleep 600", "20-reports": f'echo "$HOLDFAST_HOST $HOLDFAST_SUBJECT $HOLDFAST_MESSAGE" >>{output}'}
    for host in pool.hosts:
        folder = pool.root / host / "hooks.d/host-lost"
        folder.mkdir(parents=True)
        for name, line in hooks.items():
            (folder / name).write_text(f"#!/bin/sh\n{line}\n")
            (folder / name).chmod(0o755)
    master = pool.master()
    pool.power_off(master)
    within(90, "the hook names the master", lambda: f" {master} " in output.read_text())
    events = pool.holdfast("events", "--last", 400, "--level", "notice").stdout
    assert "stopped answering" in events or "master now" in events
    pool.power_on(master)
    pool.wait_until_whole(180)


def test_an_import_brings_a_removed_vm_back(pool):
    pool.holdfast("pool", "export", pool.work / "backup.json", on="lab2")
    pool.holdfast("vm", "stop", "vm-web", "--force")
    wait_for_vm(pool, "vm-web", "off")
    pool.holdfast("vm", "remove", "vm-web", "--yes")
    pool.holdfast("pool", "import", pool.work / "backup.json", on="lab3")
    wait_for_vm(pool, "vm-web", "running", 60)


def test_a_vm_that_shuts_down_restarts_or_stays_off(pool):
    former = pool.guests()["vm-web"]
    pool.lab_vms["vm-web"].power_off_inside()
    within(20, "vm-web runs again", lambda: pool.guests().get("vm-web", former) != former)
    wait_for_vm(pool, "vm-web", "running")
    pool.holdfast("vm", "set", "vm-web", "on-guest-shutdown=stay-off")
    pool.lab_vms["vm-web"].counts_on()
    pool.lab_vms["vm-web"].power_off_inside()
    wait_for_vm(pool, "vm-web", "off", 15)
    time.sleep(5)
    assert pool.vm("vm-web")["state"] == "off"
    pool.holdfast("vm", "set", "vm-web", "on-guest-shutdown=restart")
    pool.holdfast("vm", "start", "vm-web")
    wait_for_vm(pool, "vm-web", "running")


def test_protection_returns_by_itself_after_a_pause(pool):
    before = pool.guests()
    pool.holdfast("pool", "ha-disable", "--for", "20s", "--yes")
    wait_for_pool(pool, "disabled")
    wait_for_pool(pool, "active", 90)
    within(30, "all VMs run", pool.all_vms_run)
    pool.expect_untouched(before)


def test_a_pool_is_never_half_armed(pool):
    pool.holdfast("pool", "ha-disable", "--yes")
    wait_for_pool(pool, "disabled")
    pool.holdfast("pool", "ha-enable", "--check")
    pool.fault("cut-network", "lab3")
    within(30, "the check misses lab3", lambda: pool.refuses("does not hear lab3", "pool", "ha-enable", "--check"))
    assert fails(pool, "pool", "ha-enable")
    pool.fault("restore-network", "lab3")
    within(30, "the check passes", lambda: pool.holdfast("pool", "ha-enable", "--check"))
    holder = pool.spawn("bash", "-c", HOLD_WATCHDOG, pool.root / "lab2/dev/watchdog", stdin=subprocess.PIPE)
    within(10, "the watchdog is open", lambda: os.path.lexists(f"/proc/{holder.pid}/fd/9"))
    begun = time.monotonic()
    pool.refuses("lab2", "pool", "ha-enable")
    expect(time.monotonic() - begun < 60, "the refusal comes at once")
    holder.communicate()
    expect(pool.status()["poolState"] == "disabled", "the pool stays disabled")
    for _ in range(2):
        pool.holdfast("pool", "ha-enable")
    within(30, "all VMs run", pool.all_vms_run)


@pytest.mark.soak("AdmissionTests.secondMaintenance, PoolAlertsTests.lostHost and planned")
@pytest.mark.pool(shared=False, vms=2)
def test_a_host_in_maintenance_counts_as_the_failure_and_may_reboot(pool):
    def history():
        kinds = [entry["kind"] for entry in pool.ask("history", "--steps")["steps"]]
        alarms = pool.holdfast("events", "--last", 1000, "--level", "warning", "--json").stdout
        return kinds.count("ordered"), kinds.count("host-lost"), alarms

    tolerate_one_failure(pool)
    broken = count(pool, "over-committed")
    pool.holdfast("host", "maintenance", "on", "lab2", "--dry-run")
    pool.holdfast("host", "maintenance", "on", "lab2", "--until-left", 90)
    # A condition that lasts less than 5 s is not reported.
    time.sleep(8)
    pool.holdfast("pool", "status")
    expect(count(pool, "over-committed") == broken, "a maintenance that was allowed does not over-commit the pool")
    assert fails(pool, "host", "maintenance", "on", "lab3", "--dry-run")
    assert fails(pool, "host", "maintenance", "on", "lab3")
    before = history()
    for _ in range(2):
        pool.power_off("lab2")
        time.sleep(3)
        pool.power_on("lab2")
        time.sleep(15)
    after = history()
    expect(after == before, f"a reboot in maintenance restarts no VM and raises no alarm: {before}, then {after}")
    pool.holdfast("host", "maintenance", "off", "lab2", "--move-back")
    pool.wait_until_whole(150)


def test_enabling_does_not_fail_on_a_report_that_is_out_of_date(pool):
    pool.wait_until_whole()
    pool.holdfast("pool", "ha-disable", "--yes")
    within(30, "every host is disarmed", lambda: not any(pool.status(host)["fencing"]["isArmed"] for host in pool.hosts))
    pool.fault("cut-network", "lab2")
    within(60, "the cut is reported", lambda: pool.refuses("does not hear", "pool", "ha-enable", "--check"))
    pool.fault("restore-network", "lab2")
    pool.holdfast("pool", "ha-enable")


@pytest.mark.pool(shared=False, vms=2)
def test_commands_about_a_host_work_from_another(pool):
    pool.move("vm-db", "lab2")
    assert "vm-db" in pool.holdfast("host", "maintenance", "on", "lab2", "--dry-run", on="lab1").stdout
    pool.refuses("lab9", "host", "clear-quarantine", "lab9", on="lab1")
    pool.refuses("guests run", "host", "leave", on="lab2")
    assert pool.status("lab2")["phase"] == "member"
    pool.holdfast("host", "maintenance", "on", "lab2", "--until-left", 60, on="lab1", timeout=300)
    assert pool.status("lab2")["phase"] == "left" and pool.vm("vm-db")["host"] != "lab2"
    pool.holdfast("host", "emergency-ha-disable", "lab3", "--yes", "--by", "me", on="lab1")
    within(30, "lab3 is disarmed", lambda: not pool.status("lab3")["fencing"]["isArmed"])
    assert pool.status("lab1")["fencing"]["isArmed"]
