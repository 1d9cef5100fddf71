"""Holdfast as the cluster stack below a stand-in for XAPI: XAPI itself hangs or fails."""

import fcntl
import subprocess
import time

import pytest

from lab import expect, run, within
from lab.xapi.pool import LONGER_THAN_D, VMS, XAPIPool
from lab.xapi.shared import uuid_of

pytestmark = [pytest.mark.xapi, pytest.mark.pool(kind=XAPIPool)]


def test_toolstack(pool):
    """A hung XAPI is restarted. If it hangs again, mastership moves, or the host is fenced where that is configured."""
    pool.configure('[xapi]\non-failure = "fence"', "lab3")
    pool.enable(XapiHealthCheckInterval=2, XapiHealthCheckTimeout=8)
    boots = pool.boots()
    for stays in True, False:
        hung = pool.pids("lab1", r"xapi\.py")
        pool.signal("STOP", hung)
        within(60, "the hung XAPI is gone", lambda: not set(hung) & set(pool.pids("lab1", r"xapi\.py")))
        pool.wait_until_whole()
        expect((pool.coordinator == "lab1") == stays and pool.boots() == boots, "only the second hang moves mastership")
    pool.may_reset("lab3")
    (pool.root / "lab3/run/sick").touch()
    within(60, "the failure is reported", lambda: pool.cli("lab3", "status", code=3, says="XAPI does not answer"))
    within(60, "lab3 is fenced", lambda: pool.boots()["lab3"] != boots["lab3"])
    pool.wait_until_whole()
    pool.cli("lab1", "why", "lab3", says="XAPI failed")
    pool.expect_messages("HOST_FENCED", "Host lab3 is fenced.*fence reason.*XAPI failed")
    expect("Host lab1 handed its role over" in pool.messages("COORDINATOR_CHANGED")[0], "XAPI hears of the handover")


def test_dead_toolstack(pool):
    """No handover begins while all hosts lack storage. A former coordinator whose XAPI never recovers keeps its VMs."""
    pool.enable(XapiHealthCheckInterval=2, XapiHealthCheckTimeout=8, XapiRestartAttempts=0, XapiRestartTimeout=15)
    time.sleep(8)
    boots, starts, xapi = pool.boots(), pool.xapi_events("start"), pool.pids("lab1", r"xapi\.py")
    pool.fault("cut-storage", "all", "--error")
    (pool.root / "lab1/run/sick").touch()
    time.sleep(LONGER_THAN_D)
    expect(xapi[0] in pool.pids("lab1", r"xapi\.py"), "XAPI is left alone")
    pool.fault("heal")
    within(90, "lab1 stays", lambda: "so they keep running" in pool.log("lab1"))
    (pool.root / "lab1/run/sick").unlink()
    pool.wait_until_whole()
    expect(pool.coordinator != "lab1" and (pool.boots(), pool.xapi_events("start")) == (boots, starts), "only mastership has moved")
    # The handover is over. A later failure with a young VM is a supporter's failure, also for the next daemon.
    (pool.root / "lab1/run/sick").touch()
    pool.evacuate("lab2")
    pool.upgrade("lab1")
    time.sleep(LONGER_THAN_D)
    expect(pool.boots() == boots, "no host was reset")


def test_failed_promotion(pool):
    """XAPI fails on a host from its promotion on. The host keeps the VMs that it ran as a supporter."""
    pool.enable(XapiHealthCheckInterval=2, XapiHealthCheckTimeout=8, XapiRestartAttempts=0, XapiRestartTimeout=15)
    pool.evacuate("lab1")
    time.sleep(8)
    for host in "lab2", "lab3":
        (pool.root / host / "run/sick").touch()
    # After a death, the other failing host would be fenced for blocking the new coordinator.
    pool.xe("host-prepare-for-poweroff", on="lab1")
    pool.fault("power-off", "lab1")
    boots = pool.boots()
    within(120, "a handover ends", lambda: "after the handover" in pool.log("lab2") + pool.log("lab3"))
    time.sleep(6)
    expect(pool.boots() == boots, "no host was reset")


def test_unrecorded_vm(pool):
    """A former coordinator is fenced if its XAPI started a VM while it was failing, and never recovers. Its daemon restarts meanwhile."""
    pool.enable(XapiHealthCheckInterval=2, XapiHealthCheckTimeout=8, XapiRestartAttempts=0, XapiRestartTimeout=25)
    time.sleep(8)
    boots = pool.boots()
    (pool.root / "lab1/run/sick").touch()
    pool.evacuate("lab2")
    within(60, "mastership moves", lambda: pool.coordinator != "lab1")
    pool.may_reset("lab1")
    pool.upgrade("lab1")
    within(90, "lab1 is fenced", lambda: pool.boots()["lab1"] != boots["lab1"])
    expect("may not have recorded the domains" in pool.log("lab1"), "the log has the reason")
    pool.wait_until_whole()


def test_unrecorded_promotion(pool):
    """A supporter's good health checks do not show that a failing coordinator has recorded its VM."""
    pool.enable(XapiHealthCheckInterval=1, XapiHealthCheckTimeout=12, XapiRestartAttempts=0, XapiRestartTimeout=15)
    pool.evacuate("lab1")
    (pool.root / "lab1/run/sick").touch()
    for name, host in pool.homes().items():
        pool.xe("vm-shutdown", name, on=host)
        pool.xe("vm-start", name, on=host)
    time.sleep(5)
    pool.may_reset("lab2", "lab3")
    for host in "lab2", "lab3":
        (pool.root / host / "run/sick").touch()
    within(120, "the promoted host is fenced", lambda: "may not have recorded" in pool.log("lab2") + pool.log("lab3"))


@pytest.mark.soak("test_dead_toolstack")
def test_busy_toolstack(pool):
    """Toolstack restarts that outlast the health check fence nobody, while each host's processors are busy."""
    pool.enable(30, XapiHealthCheckInterval=2, XapiHealthCheckTimeout=4, XapiRestartTimeout=10)
    time.sleep(8)
    before = pool.boots(), pool.xapi_events("start")
    loads = [subprocess.Popen([*pool.entry(host), "/bin/sh", "-c", "until [ -e /run/holdfast/calm ]; do :; done"]) for host in pool.hosts]
    try:
        for host in pool.hosts:
            (pool.root / host / "run/sick").touch()
            pool.xe("toolstack-restart", on=host)
        within(120, "the last remedy is used", lambda: "so they keep running" in pool.log("lab1"))
    finally:
        for host, load in zip(pool.hosts, loads):
            (pool.root / host / "run/sick").unlink(missing_ok=True)
            (pool.root / host / "run/calm").touch()
            load.wait()
    pool.wait_until_whole()
    expect((pool.boots(), pool.xapi_events("start")) == before, "no host was reset, and no VM restarted")


def test_lasting_toolstack(pool):
    """A coordinator that cannot end its XAPI is fenced. Here the process has an unexpected name."""
    (pool.root / "lab1/run/renamed").touch()
    pool.xe("toolstack-restart")
    pool.wait_for_xapi("lab1")
    pool.enable(XapiHealthCheckInterval=2, XapiHealthCheckTimeout=8, XapiRestartAttempts=0)
    boots = pool.boots()
    pool.may_reset("lab1")
    pool.signal("STOP", pool.pids("lab1", r"xapi\.py"))
    within(90, "lab1 is fenced", lambda: pool.boots()["lab1"] != boots["lab1"])
    expect("XAPI did not end" in pool.log("lab1"), "the log has the reason")
    pool.wait_until_whole()


def test_a_host_that_xapi_cannot_reach_is_reported(pool):
    """A second heartbeat network keeps a host live whose management cable is out."""
    for host in pool.hosts:
        peers = ", ".join(f'{uuid_of(other)} = "10.77.1.{other[3:]}"' for other in pool.hosts if other != host)
        pool.configure(f'[[heartbeat.network]]\nname = "storage"\nbind = "10.77.1.{host[3:]}"\npeers = {{ {peers} }}', host)
    pool.enable()
    pool.wait_until_whole()
    pool.fault("cut-network", "lab3")
    pool.expect_messages("CRITICAL_CONDITION", "Host lab3: this host runs, but is not heard over the management network")


def test_a_dead_toolstack_is_reported(pool):
    """XAPI shows a host as live while its toolstack is dead. A restart of the toolstack is no news."""
    pool.enable(XapiHealthCheckInterval=2, XapiHealthCheckTimeout=8, XapiRestartAttempts=0)
    pool.wait_until_whole()
    pool.xe("toolstack-restart", on="lab2")
    pool.signal("STOP", pool.pids("lab3", r"xapi\.py"))
    within(60, "a message names lab3", lambda: any("Host lab3: XAPI does not" in one["text"] for one in pool.xapi_events("message")))
    assert not any("lab2" in one["text"] for one in pool.xapi_events("message"))


def test_a_dead_toolstack_blocks_no_restart(pool):
    """A new coordinator restarts no VM for 30 minutes while a live host does not report to it."""
    pool.enable(XapiHealthCheckInterval=60, XapiHealthCheckTimeout=40, XapiRestartAttempts=0)
    pool.signal("STOP", pool.pids("lab3", r"xapi\.py"))
    within(120, "its check has failed", lambda: pool.cli("lab3", "status", code=3, says="XAPI does not answer"))
    pool.may_reset("lab3")
    pool.fault("power-off", "lab1")
    within(70, "the VM of lab1 runs elsewhere", lambda: pool.homes()["vm-db"] not in ("lab1", None))


def test_a_disabled_host_that_blocks_restarts_is_reported(pool):
    """It does so only if the coordinator's XAPI starts while it is disabled."""
    pool.enable(XapiHealthCheckInterval=2)
    pool.wait_until_whole()
    pool.evacuate("lab3")
    pool.xe("host.disable", "lab3")
    # A child of XAPI has that name until it runs its program. Its end is no start of XAPI.
    run(*pool.entry("lab1"), "sh", "-c", "printf xapi >/proc/self/comm && sleep 12 && true")
    time.sleep(6)
    pool.cli("lab1", "status")
    pool.xe("toolstack-restart")
    pool.expect_messages("CRITICAL_CONDITION", "waits up to 30 minutes for each disabled host: Host lab3")
    pool.cli("lab1", "status", code=3, says="xe host-enable")
    pool.xe("host.enable", "lab3")
    within(20, "the condition ends", lambda: pool.cli("lab1", "status"))


def test_a_disabled_coordinator_is_reported_also_after_a_restart_of_the_daemon(pool):
    """HA is enabled while the coordinator is in maintenance mode."""
    for name, host in zip(VMS, ("lab2", "lab2", "lab3")):
        pool.xe("vm-start", name, on=host)
    pool.xe("host.disable", "lab1")
    pool.enable(XapiHealthCheckInterval=2)
    pool.expect_messages("CRITICAL_CONDITION", "waits up to 30 minutes for each disabled host: Host lab1")
    former = pool.daemon("lab1")
    pool.signal("KILL", former)
    within(30, "the daemon is back", lambda: pool.daemon("lab1") not in ([], former))
    within(30, "the new daemon reports it", lambda: pool.cli("lab1", "status", code=3, says="xe host-enable"))
    pool.xe("host.enable", "lab1")
    within(20, "the condition ends", lambda: pool.cli("lab1", "status"))


def test_a_monitor_that_has_stopped_polling_is_reported(pool):
    """The monitor is paused, while XAPI answers all calls."""
    pool.enable(XapiHealthCheckInterval=2)
    pool.wait_until_whole()
    # In a quiet pool, only the monitor needs this lock.
    with open(pool.root / "xapi.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        within(100, "status reports it", lambda: pool.cli("lab1", "status", code=3, says="xe-toolstack-restart"), every=3)
        pool.expect_messages("CRITICAL_CONDITION", "Host lab1: XAPI's HA monitor on this host, the coordinator, has not asked")
    within(30, "the condition ends", lambda: pool.cli("lab1", "status"))


def test_what_is_said_about_a_pulled_cable_is_true(pool):
    """The message comes after 30 s, and has names. The host boots while its cable is still out."""
    pool.enable(60)
    pool.wait_until_whole()
    pool.may_reset("lab3")
    pool.fault("cut-network", "lab3")
    seconds = within(60, "XAPI gets a message", lambda: pool.messages("PROTECTION_REDUCED"))
    bodies = str(pool.messages("PROTECTION_REDUCED"))
    expect(seconds > 30 and "lab3" in bodies and uuid_of("lab3") not in bodies, f"after {seconds:.0f} s: {bodies}")
    within(60, "lab3 is reset", lambda: "lab3" in pool.resets())
    pool.fault("cut-storage", "lab3", "--error")
    pool.ran("lab3", "ha_start_daemon -> 8")
    within(30, "it says that it has not joined", lambda: "has not joined again" in
           run(*pool.entry("lab3"), "/opt/holdfast/bin/holdfast", "status", check=False).stdout)
