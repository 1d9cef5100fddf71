"""Placement rules, racks, dead uplinks and the shutdown of a whole pool, on real libvirt."""

import re
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from lab import TREE, expect, within
from lab.guest import Guest
from lab.pool import EmptyPool
from lab.resources import make_lan, on_switch
from lab.selection import repeats

pytestmark = pytest.mark.pool(kind=EmptyPool)
CARD = "<interface type='bridge'><source bridge='br-lan'/><model type='virtio'/><rom enabled='no'/></interface>"


def places(pool):
    return {vm["name"]: vm["host"] for vm in pool.vms() if vm["state"] == "running" and not vm.get("isMoving")}


def wait_for_places(pool, seconds=90, **wanted):
    within(seconds, f"the VMs run as {wanted}", lambda: wanted.items() <= places(pool).items())


def test_rules_hold_through_a_failure_and_are_repaired(pool):
    for name, host in ("gateway", "lab1"), ("hidden", "lab1"), ("names1", "lab1"), ("names2", "lab1"):
        Guest(pool, name).protect(host)
    for host, rack in ("lab1", "north"), ("lab2", "south"), ("lab3", "south"):
        pool.holdfast("host", "set", host, f"rack={rack}")
    pool.holdfast("rule", "add", "inner", "gateway", "hidden", "--together", "--required")
    pool.holdfast("rule", "add", "home", "gateway", "--hosts", "lab1:2,lab2:1", "--failback")
    pool.refuses("would keep gateway and hidden together", "rule", "add", "wrong", "gateway", "hidden", "--apart")
    assert "names2 on lab1" in pool.holdfast("rule", "add", "names", "names1", "names2", "--apart", "--required").stdout
    for words in ("status",), ("pool", "check", "--vms"), ("rule", "list"):
        pool.refuses("rule 'names' requires its VMs on different hosts", *words)
    within(30, "the broken rule is alerted", lambda: pool.alerted("rule-broken", "'names'"))
    moves = pool.ask("pool", "rebalance", "--repair-only", "--dry-run")["moves"]
    assert len(moves) == 1 and set(places(pool).values()) == {"lab1"}
    pool.holdfast("pool", "rebalance", "--repair-only", timeout=120)
    pool.holdfast("rule", "list")
    pool.refuses("keeps them apart", "vm", "migrate", moves[0]["vms"][0], "--host", "lab1")
    pool.refuses("stays down", "host", "what-if", "south")
    within(20, "the plan knows the racks", lambda: "if the rack south fails" in pool.holdfast("pool", "status", check=False).stdout)

    promised = {restart["vm"]: restart["target"] for restart in pool.ask("host", "what-if", "lab1")["restarts"]}
    assert promised["gateway"] == promised["hidden"] == "lab2" and len(promised) == 3
    pool.power_off("lab1")
    wait_for_places(pool, **promised)
    assert places(pool)["names1"] != places(pool)["names2"]
    pool.heal()
    wait_for_places(pool, gateway="lab1", hidden="lab1")
    pool.holdfast("rule", "list")


def test_a_dead_uplink_is_avoided_and_left(pool):
    make_lan(pool, "br-lan")
    Guest(pool, "intranet", CARD).protect("lab3").wait_until_running()
    on_switch(pool, "link set br-lan-lab1 down")
    within(20, "the check names it", lambda: "br-lan has lost its uplink on lab1" in pool.holdfast("pool", "check", "--vms", check=False).stdout)
    pool.power_off("lab3")
    wait_for_places(pool, intranet="lab2")
    on_switch(pool, "link set br-lan-lab1 up")
    on_switch(pool, "link set br-lan-lab2 down")
    within(30, "it is alerted", lambda: pool.alerted("vm-cut-off", "br-lan"))
    wait_for_places(pool, intranet="lab1")


def test_maintenance_restarts_what_cannot_migrate(pool):
    guest = Guest(pool, "stuck").protect("lab1")
    for host in "lab2", "lab3":
        pool.hide_libvirt(host, verdict="reject")
    text = pool.holdfast("host", "maintenance", "on", "lab1", check=False, timeout=300).stdout
    expect(re.search("stuck does not migrate: .*connect.*--restart", " ".join(text.split())), f"it says why, and what to do: {text}")
    pool.holdfast("host", "maintenance", "on", "lab1", "--restart", timeout=300)
    guest.wait_until_running(besides="lab1")
    guest.counts_on()


@pytest.mark.parametrize("by", ["each host", repeats("one command")])
def test_a_ups_stops_the_vms_in_reverse_order(pool, by):
    def shut_down(host):
        units = [(TREE / f"systemd/holdfast-{unit}.service").read_text() for unit in ("evacuate", "leave")]
        return "".join(pool.holdfast(*re.search("ExecStop=(.*)", unit)[1].split()[1:], on=host, timeout=200).stdout for unit in units)

    def sequence(kind):
        return [line["vm"] for line in pool.ask("history", "--steps")["steps"] if line["kind"] == kind][-3:]

    names = ["database", "app", "web"]
    for order, (name, host) in enumerate(zip(names, pool.hosts)):
        guest = Guest(pool, name)
        if name == "app":
            # It does not hear its power button.
            guest.xml = guest.xml.replace("<acpi/>", "")
        guest.protect(host).ask("set", f"order={order}")
    pool.set("shutdown-limit=30s")
    begun = time.monotonic()
    if by == "one command":
        shown = re.findall("still running: (.*)", pool.holdfast("pool", "shutdown", "--yes", "--no-poweroff").stdout)
        assert [set(line.split(", ")) for line in shown] == [set(names[:count]) for count in (3, 2, 1)]
    with ThreadPoolExecutor() as threads:
        text = "".join(threads.map(shut_down, pool.hosts))
    print(f"  all hosts have left after {time.monotonic() - begun:.0f} s")
    expect(time.monotonic() - begun < 50 and "migrate" not in text, f"they keep the limit, and claim no migration: {text}")
    assert by == "one command" or all(f"{name} was shut down" in text for name in names), text
    pool.fault("power-off", "all")
    pool.heal()
    within(90, "all VMs run again", lambda: len(places(pool)) == 3)
    assert sequence("stopped") == names[::-1] and sequence("running") == names


@pytest.mark.pool(hosts=2)
def test_a_host_limits_its_own_starts(pool):
    names = [Guest(pool, f"vm{number}").protect("lab2").name for number in range(3)]
    pool.refuses("not in 1 ... 16", *pool.set_words("parallel-starts=0"))
    pool.set("parallel-starts=1")
    assert [restart["wave"] for restart in pool.ask("host", "what-if", "lab2")["restarts"]] == [1, 2, 3]
    pool.power_off("lab2")
    wait_for_places(pool, **dict.fromkeys(names, "lab1"))
    steps = re.findall(r"'(vm\d)' (?:waits: libvirt is creating|is started here)", pool.log("lab1", "holdfast-manager"))
    assert len(steps) >= 6 and steps == sorted(steps, key=steps.index)
