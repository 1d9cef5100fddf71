#!/usr/bin/env python3
"""Tests Holdfast as XAPI's cluster stack, below a stand-in for XAPI. Each case gets a new lab.

usage: scripts/xapi/cases.py PROGRAMS [CASE...]      (root; without cases: all)
Exit status: 0 passed; 1 a VM ran twice or XAPI was misled; 2 any other failure, which a busy machine can cause.
"""

import json
import os
import sys
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

sys.dont_write_bytecode = True
from pool import Pool, expect, play, run, within
from shared import uuid_of

CONFIGURATION, EXTRAS = "/etc/xensource/xhad.conf", "/etc/xensource/holdfast.toml"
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
    pool.fault("power-off", "all")
    pool.fault("heal")
    pool.wait_until_whole()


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
    pool.holdfast("lab1", "xapi", "uninstall")
    pool.holdfast("lab1", "xapi", "status", "--acknowledge", says="uses xhad")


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
    """No handover begins while all hosts lack storage. A former coordinator whose XAPI never recovers is fenced."""
    pool.enable(XapiHealthCheckInterval=2, XapiHealthCheckTimeout=8, XapiRestartAttempts=0, XapiRestartTimeout=15)
    boots, xapi = pool.boots(), pool.pids("lab1", r"xapi\.py")
    pool.fault("cut-storage", "all", "--error")
    (pool.root / "lab1/run/sick").touch()
    time.sleep(LONGER_THAN_D)
    expect(xapi[0] in pool.pids("lab1", r"xapi\.py"), "XAPI is left alone")
    pool.fault("heal")
    within(90, "lab1 is fenced", lambda: pool.boots()["lab1"] != boots["lab1"])
    pool.wait_until_whole()
    expect(pool.coordinator != "lab1", "mastership has moved")


def lasting_toolstack(pool):
    """A coordinator that cannot end its XAPI is fenced. Here the process has an unexpected name."""
    (pool.root / "lab1/run/renamed").touch()
    pool.xe("toolstack-restart")
    pool.wait_for_xapi("lab1")
    pool.enable(XapiHealthCheckInterval=2, XapiHealthCheckTimeout=8, XapiRestartAttempts=0)
    boots = pool.boots()
    pool.signal("STOP", pool.pids("lab1", r"xapi\.py"))
    within(90, "lab1 is fenced", lambda: pool.boots()["lab1"] != boots["lab1"])
    expect("XAPI did not end" in (pool.root / "lab1/log/holdfastd.log").read_text(), "the log has the reason")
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
    expect(sum("HOLDFAST_HA_IS_OFF" in one["text"] for one in pool.events()) == 1, "XAPI gets the alarm once")
    expect(pool.boots() == boots, "no host was reset")


def toolstack(pool):
    """A hung XAPI is restarted. If it hangs again, mastership moves, or the host is fenced where that is configured."""
    with pool.file("lab3", EXTRAS).open("a") as extras:
        extras.write('[xapi]\non-failure = "fence"\n')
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


def damage(pool):
    """Altered heartbeats, a damaged slot of an absent host, and a coordinator without storage stop nothing."""
    pool.enable()
    # Captures one of Holdfast's heartbeats, and sends it again with each byte changed, the sender's index among them.
    run("ip", "netns", "exec", f"hfl-{pool.name}-lab2", sys.executable, "-c", """if True:
        import socket, time
        real = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_UDP).recv(9000)[28:]
        for place in range(len(real)):
            altered = real[:place] + bytes([real[place] ^ 0xF0]) + real[place + 1:]
            socket.socket(type=socket.SOCK_DGRAM).sendto(altered, ("10.77.0.1", 694))
            time.sleep(0.002)""")
    pool.survives(LONGER_THAN_D, "cut-storage", "lab1", "--error")
    rejections = json.loads(pool.holdfast("lab1", "status", "--json"))["rejections"]
    expect(sum(one["count"] for one in rejections) >= 100, f"the altered heartbeats are counted: {rejections}")
    expect(pool.coordinator == "lab1", "the coordinator keeps its role without storage")
    pool.fault("power-off", "lab3")
    boots = pool.boots()
    pool.damage_slot("lab3")
    pool.wait_for_vms(besides="lab3")
    expect(pool.boots() == boots, "the others live")
    pool.fault("heal")
    pool.wait_until_whole()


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
    pool.script("lab1", "ha_start_daemon", code=12, says=uuid_of("lab2"))
    pool.script("lab1", "ha_disarm_fencing", code=14)
    pool.enable()
    pool.wait_until_whole()


def main():
    cases = {case.__name__: case for case in (failover, restarts, disable, hung_disable, rolling_update, emergency, toolstack,
                                              dead_toolstack, lasting_toolstack, damage, mistakes)}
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
