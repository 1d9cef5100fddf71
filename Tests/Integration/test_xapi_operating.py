"""Holdfast as the cluster stack below a stand-in for XAPI: operators enable, disable, upgrade, and make mistakes."""

import time
import uuid
from concurrent.futures import ThreadPoolExecutor

import pytest

from lab import expect, run, within
from lab.xapi.pool import CONFIGURATION, EXTRAS, LONGER_THAN_D, XAPIPool
from lab.xapi.shared import uuid_of

pytestmark = [pytest.mark.xapi, pytest.mark.pool(kind=XAPIPool)]


def test_wrong_stack(pool):
    """An upgrade from the installer has removed Holdfast's choice from the hosts. HA is then enabled with xhad."""
    pool.cli("lab2", "xapi", "status", "--alert")
    for host in pool.hosts:
        pool.file(host, "/etc/xapi.conf.d/holdfast.conf").unlink()
    former = pool.pids("lab1", r"xapi\.py")[0]
    pool.xe("toolstack-restart")
    within(30, "the former XAPI has ended", lambda: former not in pool.pids("lab1", r"xapi\.py"))
    pool.wait_for_xapi("lab1")
    pool.xe("pool-ha-enable")
    for host in pool.hosts * 2:
        pool.cli(host, "xapi", "status", "--alert", code=3, says="ALARM: HA runs on xhad")
    pool.expect_messages("NOT_IN_USE", "HA runs on xhad.*generation [0-9a-f]{8}-")
    pool.cli("lab3", "xapi", "uninstall")
    pool.cli("lab1", "xapi", "status", "--alert", says="HA is on, with xhad")
    pool.cli("lab1", "xapi", "install")
    pool.cli("lab1", "xapi", "status", code=3, says="ALARM: HA runs on xhad")


def test_restarts(pool):
    """Crashes, upgrades, SIGTERM, toolstack restarts and a rewritten configuration change no answer."""
    pool.enable(60)
    boots, is_over = pool.boots(), False

    def ask():
        while not is_over:
            answer = pool.query("lab1")
            expect((answer["liveness"], answer["master"]) == (pool.hosts, ["lab1"]), f"the answer stays: {answer}")

    with ThreadPoolExecutor() as threads:
        asking = threads.submit(ask)
        try:
            pool.file("lab1", CONFIGURATION).write_text("rewritten")
            for pattern in "holdfastd --config", "stack supervise", "holdfastd --config|stack supervise":
                pool.signal("KILL", pool.pids("lab1", pattern))
                time.sleep(3)
            for name in "STOP", "CONT", "TERM":
                pool.signal(name, pool.daemon("lab1"))
                time.sleep(2)
            pool.script("lab1", "ha_stop_daemon", code=17, says="armed")
            for host in pool.hosts:
                pool.xe("toolstack-restart", on=host)
                pool.upgrade(host)
            pool.script("lab2", "ha_set_host_weight", "storage", "23")
            within(60, "the weight counts", lambda: pool.script("lab1", "dumpstatefile", says='"weight" : 123'))
        finally:
            is_over = True
        asking.result()
    pool.wait_until_whole()
    expect(pool.boots() == boots, "no host was reset")


def test_disable(pool):
    """HA is disabled with a host off, while a daemon restarts, and without storage. Each enable is a new generation."""
    pool.enable()
    pool.fault("power-off", "lab3")
    pool.wait_for_vms(besides="lab3")
    pool.xe("pool-ha-disable")
    pool.fault("heal")
    pool.ran("lab3", "ha_start_daemon -> 11")
    pool.wait_for_xapi("lab3")
    for host in pool.hosts:
        pool.cli(host, "xapi", "status", says="HA is off")
    boots = pool.boots()
    pool.enable(120)
    # The next daemon of lab3 finds the pool disabled, and the watchdog still counting.
    supervisor = pool.pids("lab3", "stack supervise")
    pool.signal("STOP", supervisor)
    pool.signal("KILL", pool.daemon("lab3"))
    with ThreadPoolExecutor() as threads:
        disabling = threads.submit(pool.xe, "pool-ha-disable")
        within(6, "the pool is disabled", lambda: sum("invalid -> 0" in one["text"] for one in pool.xapi_events()) == 2)
        pool.signal("CONT", supervisor)
        disabling.result()
    time.sleep(11)
    expect(pool.boots() == boots, "a disable resets no host")
    pool.enable()
    pool.fault("cut-storage", "all", "--error")
    within(30, "the statefile is lost", lambda: "statefile_lost" in pool.query("lab1")["warnings"])
    pool.xe("pool-ha-disable")
    time.sleep(LONGER_THAN_D)
    expect(pool.boots() == boots and not any(map(pool.daemon, pool.hosts)), "every daemon stopped, and no host was reset")
    for host in pool.hosts:
        pool.cli(host, "xapi", "status", "--alert", says="HA is off")
    pool.expect_messages("HA_IS_OFF")
    pool.cli("lab1", "xapi", "uninstall")
    pool.cli("lab1", "xapi", "status", says="uses xhad")


def test_hung_disable(pool):
    """HA is disabled while the storage of a supporter hangs, and just as the coordinator's begins to."""
    boots = pool.boots()
    for host, seconds in ("lab3", 5), ("lab1", 0):
        pool.enable()
        pool.fault("cut-storage", host)
        time.sleep(seconds)
        pool.xe("pool-ha-disable")
        time.sleep(LONGER_THAN_D)
        pool.fault("heal")
    expect(pool.boots() == boots, "no host was reset")


def test_rolling_update(pool):
    """Each host leaves cleanly, reboots and joins again."""
    pool.enable()
    for host, witness in zip(pool.hosts, pool.hosts[1:] + pool.hosts):
        pool.evacuate(host)
        extras = pool.file(host, EXTRAS).read_text()
        pool.file(host, EXTRAS).write_text("a typo that must not keep the host from leaving")
        pool.xe("host-prepare-for-poweroff", on=host)
        pool.file(host, EXTRAS).write_text(extras)
        pool.xe("host-emergency-ha-disable", True, on=host)
        within(8, f"{host} is excluded", lambda: pool.query(witness)["excluded"] == [host])
        pool.script(host, "ha_clear_excluded")
        pool.fault("reset", host)
        pool.wait_until_whole()
    expect({count for count, _ in pool.boots().values()} == {2}, "each host booted once more")
    pool.expect_messages("HOST_FENCED")
    log = pool.log("lab1", "holdfastd")
    expect("XAPI has disarmed this host" in log and "unguarded" not in log, f"a clean shutdown is no emergency: {log}")


def test_emergency(pool):
    """An emergency disable restarts no running VM, and raises an alarm when XAPI then drops HA."""
    pool.enable()
    boots = pool.boots()
    pool.xe("host-emergency-ha-disable", True, on="lab2")
    pool.ran("lab2", "ha_set_excluded -> 17")
    pool.script("lab2", "ha_start_daemon", code=17, says="VMs may run")
    pool.cli("lab2", "xapi", "status", code=3, says="this host is not armed")
    time.sleep(LONGER_THAN_D)
    expect("lab2" in pool.query("lab1")["liveness"], "a disarmed host with VMs stays live")
    pool.cli("lab1", "why", "lab2", says="confirm-dead")
    pool.evacuate("lab2")
    pool.xe("toolstack-restart", on="lab2")
    pool.wait_until_whole()
    pool.evacuate("lab1")
    pool.xe("host-emergency-ha-disable", on="lab1")
    time.sleep(3)
    expect(pool.query("lab3")["master"] == ["lab1"], "a disarmed coordinator keeps the lock, even without VMs")
    pool.xe("toolstack-restart", on="lab1")
    pool.wait_for_xapi("lab1")
    pool.cli("lab1", "why", "lab1", code=69, says="ALARM: HA was on, but this host has not joined again")
    pool.cli("lab3", "why", "lab1", code=3, says="ALARM: XAPI has switched HA off")
    for _ in range(2):
        pool.cli("lab3", "xapi", "status", "--alert", code=3)
    pool.expect_messages("HA_IS_OFF", "XAPI has switched HA off")
    pool.cli("lab1", "xapi", "status", code=3, says="ALARM: HA went off")
    pool.cli("lab1", "xapi", "status", "--acknowledge", says="HA is off")
    expect(pool.boots() == boots, "no host was reset")


def test_disarmed_coordinator(pool):
    """Only a starting XAPI may join a disarmed coordinator again. By hand, that would make a second coordinator."""
    pool.enable()
    pool.evacuate("lab1")
    pool.xe("host-emergency-ha-disable", True, on="lab1")
    for words in ["ha_start_daemon"], ["ha_set_pool_state", "invalid"]:
        pool.script("lab1", *words, code=17, says="second coordinator")
    expect(pool.query("lab2")["master"] == ["lab1"], "the lock stays")
    pool.xe("toolstack-restart", on="lab1")
    pool.wait_until_whole()


def test_other_domain(pool):
    """Xen lists a domain while its host shuts down. The host stays live. An error would make XAPI reset it."""
    pool.enable()
    pool.evacuate("lab3")
    (pool.root / "lab3/run/other-domains").write_text("7\n")
    pool.xe("host-prepare-for-poweroff", on="lab3")
    pool.ran("lab3", "Xen lists the domains [7]")
    time.sleep(LONGER_THAN_D)
    expect("lab3" in pool.query("lab1")["liveness"], "lab3 stays live")
    (pool.root / "lab3/run/other-domains").unlink()
    pool.fault("reset", "lab3")
    pool.wait_until_whole()


def test_emergency_without_storage(pool):
    """One host is disarmed while all lack storage. Its daemon stays for the others, even after an earlier SIGTERM."""
    pool.enable()
    pool.signal("TERM", pool.daemon("lab2"))
    boots, starts = pool.boots(), pool.xapi_events("start")
    pool.fault("cut-storage", "all", "--error")
    within(30, "the statefile is lost", lambda: "statefile_lost" in pool.query("lab2")["warnings"])
    pool.xe("host-emergency-ha-disable", on="lab2")
    pool.ran("lab2", "ha_stop_daemon -> 17")
    pool.script("lab2", "ha_query_liveset", code=14)
    pool.script("lab2", "ha_start_daemon", code=8, says="stops by itself")
    time.sleep(LONGER_THAN_D)
    pool.fault("heal")
    within(60, "the disarmed daemon stops", lambda: not pool.daemon("lab2"))
    time.sleep(LONGER_THAN_D)
    expect("lab2" in pool.query("lab1")["liveness"], "the disarmed host stays live")
    expect((pool.boots(), pool.xapi_events("start")) == (boots, starts), "no host was reset, and no VM restarted")


def test_proposal_without_storage(pool):
    """The lock is free and no host has storage. Proposals end, so HA can be disabled."""
    pool.enable()
    toolstacks = [pid for host in ("lab2", "lab3") for pid in pool.pids(host, r"xapi\.py")]
    pool.signal("STOP", toolstacks)
    pool.fault("power-off", "lab1")
    within(60, "the lock is free", lambda: not any(pool.query(host)["master"] for host in ("lab2", "lab3")))
    boots = pool.boots()
    pool.fault("cut-storage", "all", "--error")
    pool.signal("CONT", toolstacks)
    for host in "lab2", "lab3":
        pool.ran(host, "ha_propose_master -> 0 FALSE")
    for host in "lab2", "lab3":
        pool.xe("disarm", on=host)
    time.sleep(LONGER_THAN_D)
    expect(pool.boots() == boots, "no host was reset")


def test_invalid_from_outside(pool):
    """`ha_set_pool_state invalid` disables the pool from a host without a daemon, with a configuration that -C names."""
    pool.enable()
    boots = pool.boots()
    pool.evacuate("lab3")
    pool.xe("host-emergency-ha-disable", on="lab3")
    pool.file("lab3", CONFIGURATION).rename(pool.file("lab3", "/etc/xensource/saved.xml"))
    pool.script("lab3", "ha_set_pool_state", "invalid", code=6, says="xhad.conf")
    pool.script("lab3", "ha_start_daemon", "-C", EXTRAS, code=7)
    pool.script("lab3", "dumpstatefile", "-C", "/etc/xensource/saved.xml", says="active")
    pool.expect_disable()
    pool.script("lab3", "ha_set_pool_state", "invalid", "-C", "/etc/xensource/saved.xml")
    within(60, "every daemon stops", lambda: not any(map(pool.daemon, pool.hosts)))
    pool.script("lab2", "ha_start_daemon", code=11)
    pool.script("lab2", "ha_set_pool_state", "invalid")
    time.sleep(6)
    expect(pool.boots() == boots, "no host was reset")


def test_sigterm(pool):
    """Armed members get SIGTERM. xhad obeys it."""
    pool.enable()
    daemons = list(map(pool.daemon, pool.hosts))
    pool.signal("TERM", daemons[0] + daemons[1])
    pool.survives(LONGER_THAN_D)
    expect(list(map(pool.daemon, pool.hosts)) == daemons and "xe pool-ha-disable" in pool.log("lab2"), "they stay, and say why")


def test_invalid_race(pool):
    """`ha_set_pool_state invalid` meets a daemon that is stopped, killed, or writing. xhad's script then writes past its daemon."""
    boots = pool.boots()
    for signals in ("STOP", "CONT"), ("STOP", "KILL"), ("CONT", "KILL"):
        pool.enable(60)
        daemon = pool.daemon("lab2")
        pool.expect_disable()
        with ThreadPoolExecutor() as threads:
            pool.signal(signals[0], daemon)
            marking = threads.submit(pool.script, "lab2", "ha_set_pool_state", "invalid")
            time.sleep(1 if signals[0] == "STOP" else 0.1)
            run("kill", f"-{signals[1]}", *daemon, check=False)
            marking.result()
        within(60, "every daemon stops", lambda: not any(map(pool.daemon, pool.hosts)))
        for host in pool.hosts:
            pool.script(host, "ha_start_daemon", code=11)
        pool.xe("pool-ha-disable")
    time.sleep(6)
    expect(pool.boots() == boots, "no host was reset")


def test_mistakes(pool):
    """Each mistake has its exit code and names its cause. A failed enable leaves nothing armed."""
    pool.script("lab1", "ha_query_liveset", code=14)
    pool.script("lab1", "ha_stop_daemon")
    pool.script("lab1", "ha_set_pool_state", "sideways", code=1, says="usage")
    pool.script("lab1", "ha_set_host_weight", "a=b", "1", code=1)
    pool.script("lab1", "ha_start_daemon", code=6, says="xhad.conf")
    generation = str(uuid.uuid4())
    pool.xe("preconfigure", "holdfast", generation, 10, {"EnableJoinTimeout": 4})
    pool.script("lab1", "ha_set_pool_state", "init")
    for path, right, wrong, code, says in [
            (CONFIGURATION, ">694<", ">port<", 7, "UDPport"), (CONFIGURATION, "0/disk", "1/disk", 8, "1/disk"),
            (CONFIGURATION, generation, uuid_of("other"), 10, generation), (CONFIGURATION, "0.1<", "0.9<", 2, "10.77.0.9"),
            (EXTRAS, "sysrq =", "sysreq =", 7, "holdfast.toml"), (EXTRAS, "[fencing]", '[fencing]\nwatchdog = "/none"', 4, "/none"),
            (EXTRAS, "[host]", "[host", 7, "not valid TOML"), ("/etc/xensource/ptoken", "-", "+", 9, "key")]:
        text = pool.file("lab1", path).read_text()
        pool.file("lab1", path).write_text(text.replace(right, wrong))
        pool.script("lab1", "ha_start_daemon", code=code, says=says)
        pool.file("lab1", path).write_text(text)
    firewall = pool.file("lab1", "/usr/bin/firewall-cmd")
    firewall.write_text('#!/bin/sh\n[ "$*" = --state ]\n')
    firewall.chmod(0o700)
    pool.script("lab1", "ha_start_daemon", code=2, says="firewalld")
    firewall.write_text('#!/bin/sh\necho "$*" >>/firewall\n')
    pool.script("lab1", "ha_start_daemon", code=12, says=uuid_of("lab2"))
    calls = pool.file("lab1", "/firewall").read_text().splitlines()
    rules = " ".join(f"--add-rich-rule=rule family=ipv4 source address=10.77.0.{number} port port=694 protocol=udp accept" for number in (2, 3))
    expect(calls == ["--state", rules, f"--permanent {rules}"], f"the port is opened for the other hosts: {calls}")
    pool.script("lab1", "ha_disarm_fencing", code=14)
    pool.enable()
    pool.wait_until_whole()


def test_support_bundle_and_names(pool):
    """Without options, the bundle has the statefile and the recordings, and `status` shows XAPI's names of the hosts."""
    pool.enable()
    pool.wait_until_whole()
    pool.cli("lab1", "support-bundle", "--directory", "/support")
    names = [file.name for file in pool.file("lab1", "/support").iterdir()]
    expect({"statefile.json", "xhad.conf", "daemon.log"} <= {*names} and any(name.endswith(".flight") for name in names), names)
    key = next((pool.root / "lab1/state/xapi").glob("*/pool.key")).read_bytes().strip()
    expect(not [file for file in pool.file("lab1", "/support").iterdir() if key in file.read_bytes()], "the key is left out")
    text = pool.cli("lab1", "status", "--verbose")
    expect("lab2" in text and uuid_of("lab2") not in text, text)
