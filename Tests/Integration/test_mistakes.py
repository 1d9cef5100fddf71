"""Mistakes in a host's holdfast.toml. A restart must wait until the file is repaired, and no host may be reset."""

import json
import os
import re
import shutil
import signal
import time

import pytest

from lab import happens, run, within

pytestmark = pytest.mark.pool(hosts=2, vms=1)
WRONG_PORT = '\n[heartbeat.interfaces]\nnet1 = ["mgmd"]\n'
# A pattern in the file, its replacement, and what the report must say.
MISTAKES = {
    "key-of-another-host": (r"lab1/host\.key", "lab2/host.key", "is not the key with which lab1 joined"),
    "key-path": (r"lab1/host\.key", "lab1/host.ky", "key is missing"),
    "statefile-path": ('shared/statefile"', 'shared/statefil"', "statefil:"),
    "copy-of-the-statefile": ('lab1/shared/statefile"', 'copy"', "is not the statefile"),
    "watchdog-path": ('dev/watchdog"', 'dev/watchdog1"', "fencing.watchdog"),
    "host-name": ('name = "lab1"', 'name = "lab-1"', "did you mean 'lab1'"),
    "port": (r"\Z", WRONG_PORT, "this host has no such port; did you mean 'mgmt'"),
    "state-directory": ('lab1/state"', 'lab1/run"', "paths.state-directory"),
}


def warns(pool, code):
    return any(warning["code"] == code for warning in pool.status("lab1")["warnings"])


def wait_until_well(pool, besides=None, seconds=60):
    """`besides` is a run of the daemon that must have ended."""
    within(seconds, "a daemon is well on lab1",
           lambda: pool.is_well("lab1") and not warns(pool, "restart-waits") and pool.daemon_run("lab1") != besides)


def restart(pool):
    os.kill(pool.pid("lab1", "holdfastd"), signal.SIGHUP)


def edit(pool, pattern, replacement):
    """Returns the function that repairs the file."""
    file = pool.configuration("lab1")
    good = file.read_text()
    assert re.search(pattern, good), f"the file has no {pattern}"
    file.write_text(re.sub(pattern, replacement, good))
    return lambda: file.write_text(good)


@pytest.mark.pool(shared=True, statefile="file", why="one mistake names a copy of that file")
@pytest.mark.parametrize("mistake", MISTAKES)
def test_a_restart_waits_until_the_file_is_repaired(pool, mistake):
    pattern, replacement, phrase = MISTAKES[mistake]
    wait_until_well(pool)
    shutil.copy(pool.root / "lab1/shared/statefile", pool.root / "copy")
    (pool.root / "copy").chmod(0o600)
    boot, former = pool.boot_id("lab1"), pool.daemon_run("lab1")
    repair = edit(pool, pattern, replacement)
    checked = run(*pool.on_network("lab1"), pool.programs / "holdfastd", "--config", pool.configuration("lab1"),
                  "--check-config", check=False)
    print(checked.stdout)
    assert checked.returncode and phrase in checked.stdout
    restart(pool)
    within(20, "the restart waits", lambda: warns(pool, "restart-waits"))
    assert phrase in json.dumps(pool.status("lab1"))
    # Longer than the watchdog's timeout, which would expire if the daemon had exited.
    time.sleep(6)
    assert (pool.boot_id("lab1"), pool.daemon_run("lab1")) == (boot, former)
    repair()
    wait_until_well(pool, former)
    assert pool.boot_id("lab1") == boot


def test_a_missing_port_is_no_evidence_about_the_network(pool):
    """A member restarts with a port that does not exist. Then the switch port of the other host breaks."""
    wait_until_well(pool)
    boot, former = pool.boot_id("lab1"), pool.daemon_run("lab1")
    repair = edit(pool, r"\Z", WRONG_PORT)
    pool.fault("kill-daemon", "lab1")
    wait_until_well(pool, former)
    within(10, "it warns of the port", lambda: warns(pool, "port-missing"))
    # netOK is gained after 2 Tn + 2h.
    time.sleep(13)
    pool.fault("cut-network", "lab2", "--silent")
    within(30, "lab1 holds or is reset", lambda: pool.boot_id("lab1") != boot or pool.status("lab1")["hold"])
    time.sleep(6)
    assert pool.boot_id("lab1") == boot
    pool.fault("restore-network", "lab2")
    within(30, "the hold ends", lambda: not pool.status("lab1")["hold"])
    repair()
    former = pool.daemon_run("lab1")
    restart(pool)
    wait_until_well(pool, former)


def test_a_host_with_nothing_to_guard_does_not_start_without_its_port(pool):
    wait_until_well(pool)
    repair = edit(pool, r"\Z", WRONG_PORT)
    pool.fault("reset", "lab1")
    within(30, "it warns of the port", lambda: warns(pool, "port-missing"))
    within(60, "it refuses to start", lambda: re.search("the daemon does not start: .*mgmd", pool.log("lab1")))
    assert not happens(5, lambda: pool.status("lab1")["phase"] == "member")
    repair()
    wait_until_well(pool, seconds=80)


def test_a_clean_leave_raises_no_alarm(pool):
    wait_until_well(pool)
    for vm in pool.ask("vm", "list")["vms"]:
        if vm.get("host") == "lab1":
            pool.holdfast("vm", "stop", vm["name"])
    within(60, "lab1 is empty", lambda: not pool.status("lab1")["hasGuests"])
    pool.holdfast("host", "leave", "--wait", 60, "--by", "test")
    # Longer than Ts, so that a lost statefile would have been reported.
    time.sleep(8)
    assert not pool.events("storage-lost", on="lab1")
