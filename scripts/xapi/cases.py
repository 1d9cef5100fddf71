#!/usr/bin/env python3
"""Tests Holdfast as XAPI's cluster stack, below a stand-in for XAPI. Each case gets a new lab.

usage: scripts/xapi/cases.py PROGRAMS [CASE...]      (root; without cases: all)
Exit status: 0 passed; 1 a VM ran twice or XAPI was misled; 2 any other failure, which a busy machine can cause.
"""

import json
import os
import subprocess
import sys
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

sys.dont_write_bytecode = True
from pool import CONFIGURATION, EXTRAS, Pool, expect, play, run, within
from shared import uuid_of

# With T = 10, D is 12.2 s.
LONGER_THAN_D = 15


def ran(pool, host, phrase):
    within(120, f"'{phrase}' on {host}", lambda: any(one["host"] == host and phrase in one["text"] for one in pool.events()))


def failover(pool):
    """A supporter dies, then the coordinator, then all. The statefile has XAPI's smallest size and old content."""
    (pool.root / "disks/statefile").write_bytes(os.urandom(266_240))
    pool.enable()
    pool.script("lab1", "ha_start_daemon", code=15)
    pool.script("lab1", "ha_set_pool_state", "init", code=15)
    pool.script("lab1", "ha_propose_master", says="TRUE\n")
    pool.script("lab2", "ha_propose_master", says="FALSE\n")
    pool.script("lab2", "dumpstatefile", "--json", says="266240")
    pool.holdfast("lab1", "pool", "set-master", uuid_of("lab2"), code=1, says="XAPI controls")
    plan = pool.holdfast("lab1", "xapi", "plan", code=3, says="its CD 'setup.iso' is on SR 'Local ISOs', which is not shared")
    expect("then no place for vm-" in plan, plan)
    mover = pool.file("lab1", "/sys/fs/cgroup/cpu/cgroup.procs").read_text().strip()
    pool.inside("lab1", "/bin/grep", "-q", "supervise", f"/proc/{mover}/cmdline")
    for host in "lab3", "lab1":
        pool.fault("power-off", host)
        pool.wait_for_vms(besides=host)
        pool.holdfast(pool.coordinator, "why", host, says="certified dead")
        pool.fault("heal")
        pool.wait_until_whole()
    expect(pool.events("wake") and pool.coordinator != "lab1", "XAPI was woken, and has a new coordinator")
    fences = ["Host lab3 is fenced.*nobody hears it", "Host lab1 is fenced.*nobody hears it"]
    pool.expect_messages("HOST_FENCED", *fences)
    pool.expect_messages("COORDINATOR_CHANGED", f"Host {pool.coordinator} is the new coordinator. Host lab1 has left")
    pool.fault("power-off", "all")
    pool.fault("heal")
    pool.wait_until_whole()
    pool.expect_messages("HOST_FENCED", *fences, *["is fenced"] * 3)
    pool.expect_messages("STATEFILE_LOST")


def lost_storage(pool):
    """XAPI would restart a VM on a host without storage, so that host is fenced first."""
    pool.enable()
    pool.evacuate("lab3")
    boots = pool.boots()
    pool.fault("cut-storage", "lab3")
    within(50, "lab3 is certified dead", lambda: "lab3" not in pool.query("lab1")["liveness"])
    pool.fault("power-off", "lab2")
    pool.wait_for_vms(besides="lab2")
    expect(pool.boots()["lab1"] == boots["lab1"], "lab1 was not reset")
    pool.expect_messages("STATEFILE_LOST", "Host lab3 has lost the statefile.*It is fenced when")
    pool.expect_messages("HOST_FENCED", "Host lab3 is fenced.*without storage", "Host lab2 is fenced")


def coordinator_without_storage(pool):
    """The coordinator loses its storage, and later two hosts of three do."""
    pool.enable()
    for cut in ["lab1"], ["lab2", "lab3"]:
        pool.wait_until_whole()
        boots = pool.boots()
        for host in cut:
            pool.fault("cut-storage", host)
        seconds = within(120, "the VMs move", lambda: {*pool.homes().values()} <= {*pool.hosts} - {*cut})
        print(f"  {' and '.join(cut)}: the VMs run elsewhere after {seconds:.0f} s")
        pool.wait_for_vms()
        expect([host for host, boot in pool.boots().items() if boot != boots[host]] == cut, f"only {cut} were reset")
        pool.fault("heal")
    pool.expect_messages("HOST_FENCED", "Host lab1 is fenced.*without storage", *["Host lab[23] is fenced.*without storage"] * 2)


def uneven_storage(pool):
    """With XAPI's default timeout, all hosts lose the storage for longer than the stall limit. It returns 30 s apart."""
    pool.enable(60)
    pool.wait_until_whole()
    boots = pool.boots()
    pool.fault("cut-storage", "all")
    time.sleep(65)
    pool.fault("restore-storage", "lab2")
    pool.survives(30)
    time.sleep(10)
    expect(pool.boots() == boots, "no host was reset")
    pool.expect_messages("STATEFILE_LOST", "No host reaches the statefile")


def staying_without_storage(pool):
    """The operator lets a host stay without storage. XAPI hears of each loss once, although the daemons restart."""
    pool.configure('[policy]\nstorage-loss-limit = "never"')
    pool.enable()
    pool.wait_until_whole()
    pool.fault("cut-storage", "lab3", "--error")
    pool.expect_messages("STATEFILE_LOST", "Host lab3 has lost the statefile.*It stays")
    pool.upgrade("lab1")
    pool.survives(2 * LONGER_THAN_D)
    pool.survives(LONGER_THAN_D, "cut-storage", "lab1", "--error")
    pool.expect_messages("STATEFILE_LOST", "Host lab3 has lost", "Host lab1 has lost the statefile.*It stays")


def death_with_stall(pool):
    """With XAPI's default timeout, a host's death stalls the storage for 55 s. A supporter dies, then the coordinator."""
    pool.enable(60)
    for victim in "lab3", "lab1":
        pool.wait_until_whole()
        boots = pool.boots()
        pool.fault("power-off", victim)
        pool.fault("cut-storage", "all")
        time.sleep(55)
        pool.fault("restore-storage", "all")
        print(f"  {victim}: its VMs write again {pool.wait_for_vms(besides=victim):.0f} s after the stall")
        expect([host for host, boot in pool.boots().items() if boot != boots[host]] == [victim], "nobody else was reset")
        pool.fault("heal")
    pool.expect_messages("STATEFILE_LOST", *["No host reaches the statefile"] * 2)
    pool.expect_messages("HOST_FENCED", "Host lab3 is fenced", "Host lab1 is fenced")


def boots_alone(pool):
    """After a power cut one host of three boots. It waits for a silent majority, which outlasts XAPI's time to join."""
    pool.enable(60)
    pool.wait_until_whole()
    pool.fault("power-off", "all")
    pool.fault("power-on", "lab1")
    seconds = within(200, "every VM is on lab1", lambda: {*pool.homes().values()} == {"lab1"})
    print(f"  the VMs are ordered after {seconds:.0f} s")
    pool.wait_for_vms()


def quick_reboot(pool):
    """A host dies and boots between two polls. XAPI sees its death, and so restarts its best-effort VM."""
    pool.enable()
    pool.xe("vm-set-best-effort", "vm-batch")
    pool.wait_until_whole()
    coordinator = pool.pids("lab1", r"xapi\.py")
    pool.signal("STOP", coordinator)
    pool.fault("reset", "lab3")
    time.sleep(20)
    pool.signal("CONT", coordinator)
    within(20, "the best-effort VM restarts", lambda: pool.homes()["vm-batch"] and len(pool.events("start")) == 4)
    within(20, "lab3 joins", lambda: "lab3" in pool.query("lab2")["liveness"])
    pool.expect_messages("HOST_FENCED", "Host lab3 is fenced")


def no_poll(pool):
    """A coordinator that does not poll keeps a host out for a minute, and no longer."""
    pool.enable()
    pool.signal("STOP", pool.pids("lab1", r"xapi\.py"))
    pool.fault("reset", "lab3")
    within(30, "lab3 is certified dead", lambda: "lab3" not in pool.query("lab2")["liveness"])
    seconds = within(70, "lab3 joins", lambda: "lab3" in pool.query("lab2")["liveness"])
    expect(seconds > 50, f"lab3 waits for a minute, not for {seconds:.0f} s")


def wrong_stack(pool):
    """An upgrade from the installer has removed Holdfast's choice from the hosts. HA is then enabled with xhad."""
    pool.holdfast("lab2", "xapi", "status", "--alert")
    for host in pool.hosts:
        pool.file(host, "/etc/xapi.conf.d/holdfast.conf").unlink()
    pool.xe("toolstack-restart")
    time.sleep(1)
    pool.wait_for_xapi("lab1")
    pool.xe("pool-ha-enable")
    for host in pool.hosts * 2:
        pool.holdfast(host, "xapi", "status", "--alert", code=3, says="ALARM: HA runs on xhad")
    pool.expect_messages("NOT_IN_USE", "HA runs on xhad.*generation [0-9a-f]{8}-")
    pool.holdfast("lab3", "xapi", "uninstall")
    pool.holdfast("lab1", "xapi", "status", "--alert", says="HA is on, with xhad")
    pool.holdfast("lab1", "xapi", "install")
    pool.holdfast("lab1", "xapi", "status", code=3, says="ALARM: HA runs on xhad")


def restarts(pool):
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
            within(60, "the weight counts", lambda: pool.script("lab1", "dumpstatefile", "--json", says='"weight" : 123'))
        finally:
            is_over = True
        asking.result()
    pool.wait_until_whole()
    expect(pool.boots() == boots, "no host was reset")


def disable(pool):
    """HA is disabled with a host off, while a daemon restarts, and without storage. Each enable is a new generation."""
    pool.enable()
    pool.fault("power-off", "lab3")
    pool.wait_for_vms(besides="lab3")
    pool.xe("pool-ha-disable")
    pool.fault("heal")
    ran(pool, "lab3", "ha_start_daemon -> 11")
    pool.wait_for_xapi("lab3")
    for host in pool.hosts:
        pool.holdfast(host, "xapi", "status", says="HA is off")
    boots = pool.boots()
    pool.enable(120)
    # The next daemon of lab3 finds the pool disabled, and the watchdog still counting.
    supervisor = pool.pids("lab3", "stack supervise")
    pool.signal("STOP", supervisor)
    pool.signal("KILL", pool.daemon("lab3"))
    with ThreadPoolExecutor() as threads:
        disabling = threads.submit(pool.xe, "pool-ha-disable")
        within(6, "the pool is disabled", lambda: sum("invalid -> 0" in one["text"] for one in pool.events()) == 2)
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
        pool.holdfast(host, "xapi", "status", "--alert", says="HA is off")
    pool.expect_messages("HA_IS_OFF")
    pool.holdfast("lab1", "xapi", "uninstall")
    pool.holdfast("lab1", "xapi", "status", says="uses xhad")


def hung_disable(pool):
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


def dead_toolstack(pool):
    """No handover begins while all hosts lack storage. A former coordinator whose XAPI never recovers keeps its VMs."""
    pool.enable(XapiHealthCheckInterval=2, XapiHealthCheckTimeout=8, XapiRestartAttempts=0, XapiRestartTimeout=15)
    time.sleep(8)
    boots, starts, xapi = pool.boots(), pool.events("start"), pool.pids("lab1", r"xapi\.py")
    pool.fault("cut-storage", "all", "--error")
    (pool.root / "lab1/run/sick").touch()
    time.sleep(LONGER_THAN_D)
    expect(xapi[0] in pool.pids("lab1", r"xapi\.py"), "XAPI is left alone")
    pool.fault("heal")
    within(90, "lab1 stays", lambda: "so they keep running" in pool.log("lab1"))
    (pool.root / "lab1/run/sick").unlink()
    pool.wait_until_whole()
    expect(pool.coordinator != "lab1" and (pool.boots(), pool.events("start")) == (boots, starts), "only mastership has moved")
    # The handover is over. A later failure with a young VM is a supporter's failure, also for the next daemon.
    (pool.root / "lab1/run/sick").touch()
    pool.evacuate("lab2")
    pool.upgrade("lab1")
    time.sleep(LONGER_THAN_D)
    expect(pool.boots() == boots, "no host was reset")


def failed_promotion(pool):
    """XAPI fails on a host from its promotion on. The host keeps the VMs that it ran as a supporter."""
    pool.enable(XapiHealthCheckInterval=2, XapiHealthCheckTimeout=8, XapiRestartAttempts=0, XapiRestartTimeout=15)
    pool.evacuate("lab1")
    time.sleep(8)
    for host in "lab2", "lab3":
        (pool.root / host / "run/sick").touch()
    pool.fault("power-off", "lab1")
    boots = pool.boots()
    within(120, "a handover ends", lambda: "after the handover" in pool.log("lab2") + pool.log("lab3"))
    time.sleep(6)
    expect(pool.boots() == boots, "no host was reset")


def unrecorded_vm(pool):
    """A former coordinator is fenced if its XAPI started a VM while it was failing, and never recovers. Its daemon restarts meanwhile."""
    pool.enable(XapiHealthCheckInterval=2, XapiHealthCheckTimeout=8, XapiRestartAttempts=0, XapiRestartTimeout=25)
    time.sleep(8)
    boots = pool.boots()
    (pool.root / "lab1/run/sick").touch()
    pool.evacuate("lab2")
    within(60, "mastership moves", lambda: pool.coordinator != "lab1")
    pool.upgrade("lab1")
    within(90, "lab1 is fenced", lambda: pool.boots()["lab1"] != boots["lab1"])
    expect("may not have recorded the domains" in pool.log("lab1"), "the log has the reason")
    pool.wait_until_whole()


def unrecorded_promotion(pool):
    """A supporter's good health checks do not show that a failing coordinator has recorded its VM."""
    pool.enable(XapiHealthCheckInterval=1, XapiHealthCheckTimeout=12, XapiRestartAttempts=0, XapiRestartTimeout=15)
    pool.evacuate("lab1")
    (pool.root / "lab1/run/sick").touch()
    for name, host in pool.homes().items():
        pool.xe("vm-shutdown", name, on=host)
        pool.xe("vm-start", name, on=host)
    time.sleep(5)
    for host in "lab2", "lab3":
        (pool.root / host / "run/sick").touch()
    within(120, "the promoted host is fenced", lambda: "may not have recorded" in pool.log("lab2") + pool.log("lab3"))


def busy_toolstack(pool):
    """Toolstack restarts that outlast the health check fence nobody, while each host's processors are busy."""
    pool.enable(30, XapiHealthCheckInterval=2, XapiHealthCheckTimeout=4, XapiRestartTimeout=10)
    time.sleep(8)
    before = pool.boots(), pool.events("start")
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
    expect((pool.boots(), pool.events("start")) == before, "no host was reset, and no VM restarted")


def waking(pool):
    """With XAPI's own delays and polls of 20 s, a certificate is followed by XAPI's own work only."""
    for host in pool.hosts:
        pool.holdfast(host, "xapi", "install", "--keep-poll-interval")
        pool.xe("toolstack-restart", on=host)
    time.sleep(1)
    pool.wait_for_xapi(*pool.hosts)
    pool.set_speed(1)
    pool.enable()
    time.sleep(25)
    # A new coordinator has a fuse of 10 s, and hosts enable themselves 10 s after its start.
    for host, limit in ("lab3", 4), ("lab1", 32):
        count = len(pool.events("start"))
        pool.fault("power-off", host)
        within(60, f"{host} is certified dead", lambda: host not in pool.query("lab2")["liveness"])
        certified = time.monotonic()
        within(120, "a VM starts", lambda: pool.events("start")[count:])
        delay = pool.events("start")[count]["at"] - certified
        print(f"  {host}: the first VM starts {max(delay, 0):.1f} s after the certificate")
        expect(delay < limit, f"that is within {limit} s")
    expect(any(one["host"] == "lab2" for one in pool.events("wake")), "the supporter was woken")


def not_waking(pool):
    """With `wake = false`, XAPI finds a death by its own poll."""
    pool.configure("[xapi]\nwake = false")
    pool.enable()
    pool.fault("power-off", "lab1")
    pool.wait_for_vms(besides="lab1")
    expect(not pool.events("wake"), "XAPI is never woken")


def lasting_toolstack(pool):
    """A coordinator that cannot end its XAPI is fenced. Here the process has an unexpected name."""
    (pool.root / "lab1/run/renamed").touch()
    pool.xe("toolstack-restart")
    pool.wait_for_xapi("lab1")
    pool.enable(XapiHealthCheckInterval=2, XapiHealthCheckTimeout=8, XapiRestartAttempts=0)
    boots = pool.boots()
    pool.signal("STOP", pool.pids("lab1", r"xapi\.py"))
    within(90, "lab1 is fenced", lambda: pool.boots()["lab1"] != boots["lab1"])
    expect("XAPI did not end" in pool.log("lab1"), "the log has the reason")
    pool.wait_until_whole()


def rolling_update(pool):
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


def emergency(pool):
    """An emergency disable restarts no running VM, and raises an alarm when XAPI then drops HA."""
    pool.enable()
    boots = pool.boots()
    pool.xe("host-emergency-ha-disable", True, on="lab2")
    ran(pool, "lab2", "ha_set_excluded -> 17")
    pool.script("lab2", "ha_start_daemon", code=17, says="VMs may run")
    pool.holdfast("lab2", "xapi", "status", code=3, says="this host is not armed")
    time.sleep(LONGER_THAN_D)
    expect("lab2" in pool.query("lab1")["liveness"], "a disarmed host with VMs stays live")
    pool.holdfast("lab1", "why", "lab2", says="confirm-dead")
    pool.evacuate("lab2")
    pool.xe("toolstack-restart", on="lab2")
    pool.wait_until_whole()
    pool.evacuate("lab1")
    pool.xe("host-emergency-ha-disable", on="lab1")
    time.sleep(3)
    expect(pool.query("lab3")["master"] == ["lab1"], "a disarmed coordinator keeps the lock, even without VMs")
    pool.xe("toolstack-restart", on="lab1")
    pool.wait_for_xapi("lab1")
    pool.holdfast("lab1", "why", "lab1", code=69, says="ALARM: HA went off")
    pool.holdfast("lab3", "why", "lab1", code=3, says="ALARM: XAPI has switched HA off")
    for _ in range(2):
        pool.holdfast("lab3", "xapi", "status", "--alert", code=3)
    pool.expect_messages("HA_IS_OFF", "XAPI has switched HA off")
    pool.holdfast("lab1", "xapi", "status", code=3, says="ALARM: HA went off")
    pool.holdfast("lab1", "xapi", "status", "--acknowledge", says="HA is off")
    expect(pool.boots() == boots, "no host was reset")


def disarmed_coordinator(pool):
    """Only a starting XAPI may join a disarmed coordinator again. By hand, that would make a second coordinator."""
    pool.enable()
    pool.evacuate("lab1")
    pool.xe("host-emergency-ha-disable", True, on="lab1")
    for words in ["ha_start_daemon"], ["ha_set_pool_state", "invalid"]:
        pool.script("lab1", *words, code=17, says="second coordinator")
    expect(pool.query("lab2")["master"] == ["lab1"], "the lock stays")
    pool.xe("toolstack-restart", on="lab1")
    pool.wait_until_whole()


def other_domain(pool):
    """Xen lists a domain while its host shuts down. The host stays live. An error would make XAPI reset it."""
    pool.enable()
    pool.evacuate("lab3")
    (pool.root / "lab3/run/other-domains").write_text("7\n")
    pool.xe("host-prepare-for-poweroff", on="lab3")
    ran(pool, "lab3", "Xen lists the domains [7]")
    time.sleep(LONGER_THAN_D)
    expect("lab3" in pool.query("lab1")["liveness"], "lab3 stays live")
    (pool.root / "lab3/run/other-domains").unlink()
    pool.fault("reset", "lab3")
    pool.wait_until_whole()


def hold_out(pool):
    """A host that was removed three times stays out, until `ha_clear_excluded` lets it in."""
    pool.enable(BootJoinTimeout=25)
    for _ in range(3):
        pool.wait_until_whole()
        pool.fault("power-off", "lab3")
        within(60, "lab3 is certified dead", lambda: "lab3" not in pool.query("lab1")["liveness"])
        pool.fault("heal")
    ran(pool, "lab3", "ha_start_daemon -> 13")
    ran(pool, "lab3", "stays out by itself")
    pool.script("lab3", "ha_clear_excluded")
    pool.wait_until_whole()


def emergency_without_storage(pool):
    """One host is disarmed while all lack storage. Its daemon stays for the others, even after an earlier SIGTERM."""
    pool.enable()
    pool.signal("TERM", pool.daemon("lab2"))
    boots, starts = pool.boots(), pool.events("start")
    pool.fault("cut-storage", "all", "--error")
    within(30, "the statefile is lost", lambda: "statefile_lost" in pool.query("lab2")["warnings"])
    pool.xe("host-emergency-ha-disable", on="lab2")
    ran(pool, "lab2", "ha_stop_daemon -> 17")
    pool.script("lab2", "ha_query_liveset", code=14)
    pool.script("lab2", "ha_start_daemon", code=8, says="stops by itself")
    time.sleep(LONGER_THAN_D)
    pool.fault("heal")
    within(60, "the disarmed daemon stops", lambda: not pool.daemon("lab2"))
    time.sleep(LONGER_THAN_D)
    expect("lab2" in pool.query("lab1")["liveness"], "the disarmed host stays live")
    expect((pool.boots(), pool.events("start")) == (boots, starts), "no host was reset, and no VM restarted")


def proposal_without_storage(pool):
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
        ran(pool, host, "ha_propose_master -> 0 FALSE")
    for host in "lab2", "lab3":
        pool.xe("disarm", on=host)
    time.sleep(LONGER_THAN_D)
    expect(pool.boots() == boots, "no host was reset")


def short_cut(pool):
    """With XAPI's default timeout, a host outlasts 17 s without its network."""
    pool.enable(60)
    pool.wait_until_whole()
    pool.survives(17, "cut-network", "lab1")


def invalid_from_outside(pool):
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


def toolstack(pool):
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
    (pool.root / "lab3/run/sick").touch()
    within(60, "the failure is reported", lambda: pool.holdfast("lab3", "status", code=3, says="XAPI does not answer"))
    within(60, "lab3 is fenced", lambda: pool.boots()["lab3"] != boots["lab3"])
    pool.wait_until_whole()
    pool.holdfast("lab1", "why", "lab3", says="XAPI failed")
    pool.expect_messages("HOST_FENCED", "Host lab3 is fenced.*last words.*XAPI failed")
    expect("Host lab1 handed its role over" in pool.messages("COORDINATOR_CHANGED")[0], "XAPI hears of the handover")


def forge(pool, row, is_signed):
    """Sends lab1 a heartbeat of lab2 that claims to be the tombstone of `row`; returns the new rejections."""
    def rejections():
        return sum(one["count"] for one in json.loads(pool.holdfast("lab1", "status", "--json"))["rejections"])

    pool.wait_until_whole()
    before = rejections()
    key = next((pool.root / "lab1/state/xapi").glob("*/pool.key")).read_text().strip() if is_signed else os.urandom(32).hex()
    run("ip", "netns", "exec", f"hfl-{pool.name}-lab1", sys.executable, "-c", f"""if True:
        import hmac, socket
        tap = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_UDP)
        while (found := tap.recvfrom(9000))[1][0] != "10.77.0.2":
            pass
        body = bytearray(found[0][28:-32])
        body[24:26], body[56:64] = [{row}, 4], (1 << 60).to_bytes(8, "little")
        socket.socket(type=socket.SOCK_DGRAM).sendto(body + hmac.digest(bytes.fromhex("{key}"), body, "sha256"), ("10.77.0.1", 694))""")
    within(10, "the datagram is counted as rejected", lambda: rejections() > before)


def forged_datagram(pool):
    """A stranger says in a member's name that it has left. xhad authenticates no datagram."""
    pool.enable()
    forge(pool, sorted(pool.hosts, key=uuid_of).index("lab2"), is_signed=False)
    pool.survives(LONGER_THAN_D)


def wild_index(pool):
    """Heartbeats with the right key name rows that the pool does not have."""
    pool.enable()
    daemon = pool.daemon("lab1")
    for row in 3, 63, 64, 255:
        forge(pool, row, is_signed=True)
    pool.survives(LONGER_THAN_D)
    expect(pool.daemon("lab1") == daemon, "the daemon did not crash")


def corrupt_slot(pool):
    """The slot of an absent host is damaged, after the coordinator has lost storage for a while. Under xhad the pool is lost."""
    pool.enable()
    pool.survives(13, "cut-storage", "lab1", "--error")
    expect(pool.coordinator == "lab1", "the coordinator keeps its role without storage")
    pool.fault("power-off", "lab3")
    boots = pool.boots()
    pool.damage_slot("lab3")
    pool.wait_for_vms(besides="lab3")
    expect(pool.boots() == boots, "the others live")
    pool.fault("heal")
    pool.wait_until_whole()


def sigterm(pool):
    """Armed members get SIGTERM. xhad obeys it."""
    pool.enable()
    daemons = list(map(pool.daemon, pool.hosts))
    pool.signal("TERM", daemons[0] + daemons[1])
    pool.survives(LONGER_THAN_D)
    expect(list(map(pool.daemon, pool.hosts)) == daemons and "xe pool-ha-disable" in pool.log("lab2"), "they stay, and say why")


def invalid_race(pool):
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


def mistakes(pool):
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
    expect(calls == ["--state", "--add-port=694/udp", "--permanent --add-port=694/udp"], f"the port is opened: {calls}")
    pool.script("lab1", "ha_disarm_fencing", code=14)
    pool.enable()
    pool.wait_until_whole()


def main():
    cases = {case.__name__: case for case in (failover, restarts, disable, hung_disable, rolling_update, emergency, toolstack,
                                              dead_toolstack, unrecorded_vm, lasting_toolstack, busy_toolstack, waking, not_waking,
                                              forged_datagram, wild_index, corrupt_slot, sigterm, invalid_race, mistakes,
                                              emergency_without_storage, proposal_without_storage, short_cut,
                                              invalid_from_outside, failed_promotion, unrecorded_promotion, disarmed_coordinator,
                                              other_domain, hold_out, lost_storage, coordinator_without_storage, uneven_storage,
                                              staying_without_storage, quick_reboot, no_poll, wrong_stack, death_with_stall,
                                              boots_alone)}
    if len(sys.argv) < 2 or not set(sys.argv[2:]) <= set(cases):
        print(f"{__doc__}Cases: {' '.join(cases)}", file=sys.stderr)
        return 64

    def one(name):
        print(f"== {name}: {cases[name].__doc__}")
        begun = time.monotonic()
        with Pool(sys.argv[1]) as pool:
            cases[name](pool)
        print(f"  passed in {time.monotonic() - begun:.0f} s")

    return min({play(lambda: one(name)) for name in sys.argv[2:] or cases} - {0}, default=0)


sys.exit(main())
