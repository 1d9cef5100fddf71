"""Holdfast as the cluster stack below a stand-in for XAPI: hosts, storage and network fail, and strangers send datagrams."""

import fcntl
import json
import os
import sys
import threading
import time

import pytest

from lab import expect, run, within
from lab.selection import repeats
from lab.xapi.pool import LONGER_THAN_D, XAPIPool
from lab.xapi.shared import snapshot, uuid_of

pytestmark = [pytest.mark.xapi, pytest.mark.pool(kind=XAPIPool)]


def test_failover(pool):
    """A supporter dies, then the coordinator, then all. The statefile has XAPI's smallest size and old content."""
    (pool.root / "disks/statefile").write_bytes(os.urandom(266_240))
    pool.enable()
    pool.script("lab1", "ha_start_daemon", code=15)
    pool.script("lab1", "ha_set_pool_state", "init", code=15)
    pool.script("lab1", "ha_propose_master", says="TRUE\n")
    pool.script("lab2", "ha_propose_master", says="FALSE\n")
    pool.script("lab2", "dumpstatefile", says="266240")
    pool.cli("lab1", "pool", "set-master", uuid_of("lab2"), code=1, says="XAPI controls")
    mover = pool.file("lab1", "/sys/fs/cgroup/cpu/cgroup.procs").read_text().strip()
    pool.inside("lab1", "/bin/grep", "-q", "supervise", f"/proc/{mover}/cmdline")
    for host in "lab3", "lab1":
        pool.fault("power-off", host)
        pool.wait_for_vms(besides=host)
        pool.cli(pool.coordinator, "why", host, says="is fenced")
        pool.fault("heal")
        pool.wait_until_whole()
    expect(pool.xapi_events("wake") and pool.coordinator != "lab1", "XAPI was woken, and has a new coordinator")
    fences = ["Host lab3 is fenced.*nobody hears it", "Host lab1 is fenced.*nobody hears it"]
    pool.expect_messages("HOST_FENCED", *fences)
    pool.expect_messages("COORDINATOR_CHANGED", f"Host {pool.coordinator} is the new coordinator. Host lab1 has left")
    pool.fault("power-off", "all")
    pool.fault("heal")
    pool.wait_until_whole()
    pool.expect_messages("HOST_FENCED", *fences, *["is fenced"] * 3)
    pool.expect_messages("STATEFILE_LOST")


def test_lost_storage(pool):
    """XAPI would restart a VM on a host without storage, so that host is fenced first."""
    pool.enable()
    pool.evacuate("lab3")
    boots = pool.boots()
    pool.may_reset("lab3")
    pool.fault("cut-storage", "lab3")
    within(50, "lab3 is certified dead", lambda: "lab3" not in pool.query("lab1")["liveness"])
    pool.fault("power-off", "lab2")
    pool.wait_for_vms(besides="lab2")
    expect(pool.boots()["lab1"] == boots["lab1"], "lab1 was not reset")
    pool.expect_messages("STATEFILE_LOST", "Host lab3 has lost the statefile.*It is fenced when")
    pool.expect_messages("HOST_FENCED", "Host lab3 is fenced.*without storage", "Host lab2 is fenced")


@pytest.mark.pool(hosts=2)
def test_pulled_cable_in_a_pool_of_two(pool):
    """No setting names a port. The host without a carrier gives way, also if it is the coordinator."""
    pool.enable()
    for _ in pool.hosts:
        pool.wait_until_whole()
        cut, boots = pool.coordinator, pool.boots()
        expect(cut in pool.homes().values(), f"{cut} has a VM")
        pool.may_reset(cut)
        pool.fault("cut-network", cut)
        within(120, "the VMs move", lambda: not {cut, None} & {*pool.homes().values()})
        pool.wait_for_vms(besides=cut)
        expect([host for host, boot in pool.boots().items() if boot != boots[host]] == [cut], f"only {cut} was reset")
        pool.fault("heal")


@pytest.mark.soak("test_lost_storage, XAPIMatrixTests")
def test_coordinator_without_storage(pool):
    """The coordinator loses its storage, and later two hosts of three do."""
    pool.enable()
    for cut in ["lab1"], ["lab2", "lab3"]:
        pool.wait_until_whole()
        boots = pool.boots()
        pool.may_reset(*cut)
        for host in cut:
            pool.fault("cut-storage", host)
        seconds = within(120, "the VMs move", lambda: {*pool.homes().values()} <= {*pool.hosts} - {*cut})
        print(f"  {' and '.join(cut)}: the VMs run elsewhere after {seconds:.0f} s")
        pool.wait_for_vms()
        expect([host for host, boot in pool.boots().items() if boot != boots[host]] == cut, f"only {cut} were reset")
        pool.fault("heal")
    pool.expect_messages("HOST_FENCED", "Host lab1 is fenced.*without storage", *["Host lab[23] is fenced.*without storage"] * 2)


def test_uneven_storage(pool):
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


def test_staying_without_storage(pool):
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


def test_boots_alone(pool):
    """After a power cut one host of three boots. It waits for a silent majority, which outlasts XAPI's time to join."""
    pool.enable(60)
    pool.wait_until_whole()
    pool.fault("power-off", "all")
    pool.fault("power-on", "lab1")
    seconds = within(200, "every VM is on lab1", lambda: {*pool.homes().values()} == {"lab1"})
    print(f"  the VMs are ordered after {seconds:.0f} s")
    pool.wait_for_vms()


def test_quick_reboot(pool):
    """A host dies and boots between two polls. XAPI sees its death, and so restarts its best-effort VM."""
    pool.enable()
    pool.xe("vm-set-best-effort", "vm-batch")
    pool.wait_until_whole()
    coordinator = pool.pids("lab1", r"xapi\.py")
    pool.signal("STOP", coordinator)
    pool.fault("reset", "lab3")
    time.sleep(20)
    pool.signal("CONT", coordinator)
    within(20, "the best-effort VM restarts", lambda: pool.homes()["vm-batch"] and len(pool.xapi_events("start")) == 4)
    within(20, "lab3 joins", lambda: "lab3" in pool.query("lab2")["liveness"])
    pool.expect_messages("HOST_FENCED", "Host lab3 is fenced")


def test_no_poll(pool):
    """A coordinator that does not poll keeps a host out for a minute, and no longer."""
    pool.enable()
    pool.signal("STOP", pool.pids("lab1", r"xapi\.py"))
    pool.fault("reset", "lab3")
    within(30, "lab3 is certified dead", lambda: "lab3" not in pool.query("lab2")["liveness"])
    seconds = within(70, "lab3 joins", lambda: "lab3" in pool.query("lab2")["liveness"])
    expect(seconds > 50, f"lab3 waits for a minute, not for {seconds:.0f} s")


def test_waking(pool):
    """With XAPI's own delays and polls of 20 s, a certificate is followed by XAPI's own work only."""
    pool.set_speed(1)
    pool.enable()
    time.sleep(25)
    # A new coordinator has a fuse of 10 s, and hosts enable themselves 10 s after its start.
    for host, limit in ("lab3", 4), ("lab1", 32):
        count = len(pool.xapi_events("start"))
        pool.fault("power-off", host)
        within(60, f"{host} is certified dead", lambda: host not in pool.query("lab2")["liveness"])
        certified = time.monotonic()
        within(120, "a VM starts", lambda: pool.xapi_events("start")[count:])
        delay = pool.xapi_events("start")[count]["at"] - certified
        print(f"  {host}: the first VM starts {max(delay, 0):.1f} s after the certificate")
        expect(delay < limit, f"that is within {limit} s")
    expect(any(one["host"] == "lab2" for one in pool.xapi_events("wake")), "the supporter was woken")


def test_not_waking(pool):
    """With `wake = false`, XAPI finds a death by its own poll."""
    pool.configure("[xapi]\nwake = false")
    pool.enable()
    pool.fault("power-off", "lab1")
    pool.wait_for_vms(besides="lab1")
    expect(not pool.xapi_events("wake"), "XAPI is never woken")


def test_quarantine(pool):
    """A host that was removed three times stays out, until `ha_clear_excluded` lets it in."""
    pool.enable(BootJoinTimeout=25)
    for _ in range(3):
        pool.wait_until_whole()
        pool.fault("power-off", "lab3")
        within(60, "lab3 is certified dead", lambda: "lab3" not in pool.query("lab1")["liveness"])
        pool.fault("heal")
    pool.ran("lab3", "ha_start_daemon -> 13")
    pool.ran("lab3", "stays out by itself")
    # The command meets one of XAPI's attempts to start the daemon, which holds this lock.
    with open(pool.root / "lab3/run/xapi/tool.lock", "w") as lock:
        fcntl.lockf(lock, fcntl.LOCK_EX)
        within(60, "the last attempt has ended", lambda: not (pool.root / "lab3/run/xapi/session").exists() and not pool.daemon("lab3"))
        threading.Timer(3, lock.close).start()
        pool.script("lab3", "ha_clear_excluded")
    pool.wait_until_whole()


def lose_storage(pool, host):
    (pool.root / host / "run/no-storage").touch()
    pool.fault("cut-storage", host)


def disabled(pool):
    return snapshot(pool.root).get("disabled", [])


def failed_starts(pool):
    return [one["text"] for one in pool.xapi_events("message") if "RESTART_FAILED" in one["text"]]


def test_a_host_without_storage_gets_no_vm(pool):
    """No host is changed in XAPI. When another one dies, XAPI learns of both ends together [XAPI-6]."""
    pool.enable(60)
    pool.wait_until_whole()
    pool.survives(30, "cut-storage", "lab2")
    pool.evacuate("lab2")
    pool.may_reset("lab2")
    lose_storage(pool, "lab2")
    pool.fault("power-off", "lab3")
    within(75, "the VM of lab3 runs on lab1", lambda: set(pool.homes().values()) == {"lab1"})
    expect(not failed_starts(pool) and not disabled(pool), failed_starts(pool))


def test_maintenance_that_begins_during_a_loss_of_storage_stands(pool):
    """The operator sees the alert, and puts the host into maintenance mode. Then the cable is back for a moment."""
    pool.enable(60)
    pool.wait_until_whole()
    pool.evacuate("lab2")
    lose_storage(pool, "lab2")
    time.sleep(20)
    pool.xe("host.disable", "lab2")
    pool.fault("restore-storage", "lab2")
    time.sleep(20)
    expect(disabled(pool) == ["lab2"], "the operator's choice stands")


def test_no_host_stays_disabled_after_ha_is_switched_off(pool):
    """The operator switches HA off during the loss, and then repairs the cable."""
    pool.enable(60)
    pool.wait_until_whole()
    lose_storage(pool, "lab2")
    time.sleep(20)
    pool.xe("pool-ha-disable")
    pool.fault("restore-storage", "lab2")
    within(45, "lab2 is enabled", lambda: not disabled(pool))


CABLE_TESTS = {"power": lambda pool: pool.fault("power-off", "lab2"), "storage": lambda pool: lose_storage(pool, "lab2"),
               "network": lambda pool: pool.fault("cut-network", "lab2")}


@pytest.mark.parametrize("cable", CABLE_TESTS)
@pytest.mark.parametrize("hosts", [pytest.param(2, marks=pytest.mark.pool(hosts=2)), repeats(3)])
@pytest.mark.pool(speed=1, boot_delay=120_000)
def test_the_manual_of_xcp_ng(pool, cable, hosts):
    """Its three tests, with XAPI's own delays and a server that boots slowly. docs/how-to/xcp-ng.md has the times."""
    pool.enable(60)
    pool.wait_until_whole()
    boots = pool.boots()
    pool.may_reset("lab2")
    CABLE_TESTS[cable](pool)
    seconds = within(115, "the VM of lab2 runs elsewhere", lambda: pool.homes()["vm-web"] not in ("lab2", None))
    print(f"  {cable}, {hosts} hosts: {seconds:.0f} s")
    expect(not failed_starts(pool) and all(pool.boots()[host] == boots[host] for host in pool.hosts if host != "lab2"), "only lab2 is hit")
    pool.expect_messages("HOST_FENCED", "Host lab2 is fenced")
    expect(cable != "power" or "keep running" not in str(pool.xapi_events("message")), "nobody says that its VMs run")


@pytest.mark.pool(hosts=2)
def test_a_hold_is_reported(pool):
    """Two hosts lose each other, and both keep their link. Both stay, and XAPI shows both as live."""
    pool.enable()
    pool.wait_until_whole()
    pool.fault("cut-network", "lab2", "--silent")
    within(45, "XAPI gets a message", lambda: any("no host hears another" in body for body in pool.messages("PROTECTION_REDUCED")))


def test_dead_host_is_not_blamed_for_the_stall(pool):
    """A host loses power, and that stalls the others' storage. The host itself had the statefile until it died."""
    pool.enable()
    pool.wait_until_whole()
    pool.fault("stalling-death", "lab3", "--seconds", "15", "--uneven", "0")
    pool.expect_messages("HOST_FENCED", "Host lab3 is fenced")
    expect("It had lost the statefile" not in pool.messages("HOST_FENCED")[0], pool.messages("HOST_FENCED")[0])


def forge(pool, row, is_signed):
    """Sends lab1 a heartbeat of lab2 that claims to be the tombstone of `row`; returns the new rejections."""
    def rejections():
        return sum(one["count"] for one in json.loads(pool.cli("lab1", "status", "--json"))["rejections"])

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
        # The kernel drops what comes from an unprivileged port.
        (sender := socket.socket(type=socket.SOCK_DGRAM)).bind(("", 600))
        sender.sendto(body + hmac.digest(bytes.fromhex("{key}"), body, "sha256"), ("10.77.0.1", 694))""")
    within(10, "the datagram is counted as rejected", lambda: rejections() > before)


def test_forged_datagram(pool):
    """A stranger says in a member's name that it has left. xhad authenticates no datagram."""
    pool.enable()
    forge(pool, sorted(pool.hosts, key=uuid_of).index("lab2"), is_signed=False)
    pool.survives(LONGER_THAN_D)


def test_wild_index(pool):
    """Heartbeats with the right key name rows that the pool does not have."""
    pool.enable()
    daemon = pool.daemon("lab1")
    for row in 3, 63, 64, 255:
        forge(pool, row, is_signed=True)
    pool.survives(LONGER_THAN_D)
    expect(pool.daemon("lab1") == daemon, "the daemon did not crash")


def test_corrupt_slot(pool):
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
