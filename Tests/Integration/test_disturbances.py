"""Everyday disturbances cost no reboot without high availability. With default settings they cost none with it.

The numbers in the docstrings are rows of Benchmarks/disturbances.py.
"""

import time

import pytest

from lab import expect, happens, run, within
from lab.cables import OneCable, StorageApart, TwoNetworks, is_isolated
from lab.guest import FileGuest, Guest
from lab.pool import EmptyPool

pytestmark = pytest.mark.pool(kind=OneCable)
WITHOUT_GATE = pytest.mark.pool(guest=FileGuest, why="as on Fibre Channel, the disks outlast the cut, and the hosts have no gate")


def expect_no_reset(pool, seconds=6):
    expect(not happens(seconds, pool.resets), f"no host is reset: {pool.resets()}")


def codes(pool, host=None):
    return {one["code"] for one in pool.ask("status", on=host, check=False)["conditions"]}


@WITHOUT_GATE
def test_a_cut_that_ends_within_the_lease_costs_nothing(pool):
    """Rows 1 and 10."""
    expect("survives 6 s without its only cable" in pool.holdfast("pool", "check", check=False).stdout, "the audit says so")
    pool.unplug(5.7, "stor3")
    expect_no_reset(pool)
    pool.wait_until_whole()


@pytest.mark.soak("the scenario empty-host-and-stp, and test_unprotected_vms_outlive_a_cut_or_return_with_their_host")
def test_a_host_without_protected_vms_outlives_a_flap_with_stp(pool):
    """Row 4. NetworkManager's bridges have STP on. Nobody waits for this host's death, so its reset gains nothing."""
    pool.empty("lab3")
    pool.bridge("lab3")
    time.sleep(3)
    pool.ip("lab3", "link", "set", "br0", "type", "bridge", "stp_state", 1)
    within(15, "the bridge is found", lambda: "bridge-stp" in pool.holdfast("pool", "check", check=False).stdout)
    number = pool.status("lab3")["incarnation"]["number"]
    pool.unplug(1, "stor3")
    within(20, "lab3 waits with an open gate", lambda: is_isolated(pool, "lab3"))
    expect_no_reset(pool, 30)
    pool.wait_until_whole()
    expect(pool.status("lab3")["incarnation"]["number"] > number, "it is back under a new number")
    pool.move(pool.vms()[0]["name"], "lab3")


@pytest.mark.pool(kind=StorageApart)
@pytest.mark.soak("the scenarios heartbeat-cable-moved and firewall-drops-heartbeats")
def test_a_heartbeat_cable_is_moved_and_then_stays_out(pool):
    """Rows 2 and 14."""
    # An empty host would withdraw in the end.
    pool.move(pool.vms()[0]["name"], "lab3")
    pool.unplug(10, "mgmt3")
    expect_no_reset(pool, 15)
    with pool.dropping("oifname mgmt3"):
        within(15, "the pool says so at once", lambda: {"heartbeats-lost", "host-deaf"} & codes(pool, "lab3"))
        expect_no_reset(pool, 50)
    pool.wait_until_whole()
    time.sleep(13)
    pool.may_reset("lab3")
    pool.fault("cut-network", "lab3")
    seconds = within(40, "lab3 is fenced", pool.resets)
    expect(seconds > 18, f"it had D, and not {seconds:.0f} s")


@pytest.mark.soak("the template one-of-two-without-storage, and the next case")
@pytest.mark.pool(kind=TwoNetworks, hosts=2, vms=2)
@WITHOUT_GATE
def test_one_of_two_hosts_loses_its_storage(pool):
    """Rows 16, 18 and 6; then the cable stays out."""
    pool.unplug(15, "stor2")
    pool.wait_until_whole()
    with pool.dropping("oifname stor2 meta l4proto tcp"):
        time.sleep(10)
        pool.fault("server", "stopped", "--seconds", 35)
        time.sleep(35)
    pool.wait_until_whole()
    expect_no_reset(pool)
    pool.may_reset("lab2")
    with pool.dropping("oifname stor2 meta l4proto tcp"):
        seconds = within(110, "lab2 is fenced", pool.resets)
        expect(seconds > 85, f"it had the limit, and not {seconds:.0f} s")
        within(30, "its VMs run on lab1", lambda: {vm.get("host") for vm in pool.vms(on="lab1")} == {"lab1"})


@pytest.mark.pool(kind=TwoNetworks, hosts=2, vms=2)
def test_the_storage_switch_reboots_and_one_port_comes_late(pool):
    """Rows 8 and 9, with a shorter reboot."""
    with pool.dropping("iifname stor2", "oifname stor2"):
        pool.unplug(25, "stor1", "stor2")
        time.sleep(30)
    expect_no_reset(pool)
    pool.wait_until_whole()


@pytest.mark.parametrize("statefile", ["nfs", "iscsi"])
@WITHOUT_GATE
def test_a_session_is_opened_over_a_busy_link(new_pool, statefile):
    """Row 20. One missed deadline ends the session, and a new one needs a dozen round trips."""
    pool = new_pool(kind=TwoNetworks, hosts=2, vms=2, statefile=statefile, why="each transport has its own sessions")
    with pool.queueing("stor2", 120):
        time.sleep(5)
        with pool.dropping("oifname near meta l4proto tcp"):
            within(10, "lab2 loses the statefile", lambda: not pool.status("lab2")["statefile"]["isLive"])
        within(20, "lab2 has it again", lambda: pool.status("lab2")["statefile"]["isLive"])
    expect_no_reset(pool)


@pytest.mark.pool(kind=TwoNetworks)
def test_a_full_root_disk_and_a_reboot_of_the_nas(pool):
    """Rows 25 and 15. The outage outlasts the majority lease, so every host has to take part."""
    pool.fill_root_disk("lab2")
    expect(pool.restart_daemons("lab2"), "the daemon restarts")
    # The pool is not whole if lab2 has had to write its copy of the record since.
    within(60, "lab2 is a member, and all VMs run", lambda: pool.status("lab2")["phase"] == "member" and pool.all_vms_run())
    pool.fault("server", "killed")
    expect_no_reset(pool, 140)


@pytest.mark.pool(hosts=2, vms=2)
def test_a_full_root_disk_keeps_no_host_out(pool):
    pool.fill_root_disk("lab2")
    pool.power_off("lab2")
    pool.power_on("lab2")
    within(90, "lab2 is a member again", lambda: pool.status("lab2")["phase"] == "member")


@pytest.mark.pool(hosts=2, vms=2)
def test_a_restart_has_a_minute_and_a_death_takes_no_longer(pool):
    """Rows 24 and 23."""
    expect(pool.restart_with_stalled_disk("lab2", 12), "the daemon restarts")
    pool.wait_until_whole()
    expect(pool.restart_daemons("lab1", "lab2"), "both daemons restart")
    pool.wait_until_whole()
    expect_no_reset(pool, 3)
    pool.may_reset("lab2")
    run("kill", "-STOP", pool.pid("lab2", "holdfastd"))
    seconds = within(60, "the watchdog resets lab2", pool.resets)
    pool.power_off("lab2")
    expect(seconds < 7, f"W is what it was, and not {seconds:.0f} s")
    seconds += within(60, "lab2 is certified dead", lambda: "lab2" not in pool.status("lab1")["liveset"])
    expect(seconds < 27, f"D is what it was, and not {seconds:.0f} s")


@pytest.mark.pool(kind=StorageApart, hosts=2, vms=2)
def test_the_ports_follow_the_address(pool):
    """lab2's address moves to a new card, and the old cable is removed. Then lab1's port goes silent."""
    run("ip", "-n", pool.switch, "link", "add", "new2", "up", "master", "br-mgmt", "type", "veth",
        "peer", "name", "new", "address", "02:77:00:00:00:02", "netns", f"hfl-{pool.name}-lab2")
    pool.ip("lab2", "-batch", "-", input="link set new up\naddress flush dev mgmt\naddress add 10.77.0.2/24 dev new\nlink set mgmt down\n")
    within(5, "the new card counts", lambda: pool.status("lab2")["networks"][0]["interfaces"] == {"new": True})
    time.sleep(15)
    with pool.dropping("iifname mgmt1", "oifname mgmt1"):
        expect_no_reset(pool, 30)


@pytest.mark.needs("ovs-vswitchd")
@pytest.mark.pool(kind=StorageApart, hosts=2, vms=2)
def test_the_uplink_of_open_vswitch_counts(pool):
    """The switch runs in user space, because the kernel's module is not loaded outside of emulated machines."""
    with pool.open_vswitch("lab2", "mgmt", "10.77.0.2/24"):
        within(20, "the uplink is found", lambda: pool.status("lab2")["networks"][0]["interfaces"] == {"mgmt": True})
        pool.ip("lab2", "link", "set", "mgmt", "down")
        within(5, "its loss is seen", lambda: pool.status("lab2")["networks"][0]["interfaces"] == {"mgmt": False})
        assert "no port was found" not in pool.log("lab2")
        pool.ip("lab2", "link", "set", "mgmt", "up")


@pytest.mark.pool(hosts=2, vms=0)
def test_a_board_without_a_uuid_is_named(pool):
    """The lab's ports have no permanent address either."""
    (pool.root / "lab2/hardware_id").write_text("00000000-0000-0000-0000-000000000002\n")
    within(20, "the audit warns", lambda: "no usable UUID" in pool.holdfast("pool", "check", check=False).stdout)


@pytest.mark.pool(kind=EmptyPool, hosts=2)
def test_unprotected_vms_outlive_a_cut_or_return_with_their_host(pool):
    def state():
        return pool.virsh("lab2", "domid", "plain").strip(), pool.boot_id("lab2")

    Guest(pool, "plain").define("lab2")
    pool.virsh("lab2", "start", "plain")
    before = state()
    time.sleep(15)
    pool.fault("cut-network", "lab2")
    within(45, "lab2 withdraws", lambda: not pool.status("lab2")["fencing"]["isArmed"])
    pool.heal()
    pool.wait_until_whole()
    expect(state() == before, "the VM has run on")
    guest = Guest(pool, "db").start("lab2")
    time.sleep(15)
    pool.may_reset("lab2")
    pool.fault("cut-network", "lab2")
    guest.wait_until_running(besides="lab2")
    expect("outside the pool it ran plain" in pool.holdfast("events", on="lab1").stdout, "the incident names it")
    pool.heal()
    within(90, "it starts again", lambda: "running" in pool.virsh("lab2", "domstate", "plain"))
    pool.wait_until_whole()
    time.sleep(3)
    pool.power_off("lab2")
    pool.power_on("lab2")
    pool.wait_until_whole()
    expect(not happens(10, lambda: "running" in pool.virsh("lab2", "domstate", "plain")), "a loss of power is no fence")


class SlowNAS(OneCable):
    """While the pool is created, each request takes 30 ms, as a commit to spinning disks can."""

    def create(self, *words):
        with self.queueing("stor1", 30):
            return super().create(*words)


@pytest.mark.pool(kind=SlowNAS, hosts=2, vms=0)
def test_a_pool_is_created_on_a_slow_nas(pool):
    assert pool.is_whole()
