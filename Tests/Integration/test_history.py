"""`holdfast history` against the gaps in the guests' own writes."""

import json
import random
import re
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime

import pytest

from lab import run, wait_for, within
from lab.cables import cables, is_isolated
from lab.guest import ARRAY


def outages(pool):
    return pool.ask("history")["outages"]


def migrate(pool, name, host):
    if pool.vm(name)["host"] != host:
        pool.holdfast("vm", "migrate", name, "--host", host)


def black_out(pool, seconds):
    for host in pool.hosts:
        pool.power_off(host)
    time.sleep(seconds)
    for host in pool.hosts:
        pool.power_on(host)
    pool.wait_until_whole()


def gaps(pool):
    """For each VM, when each of its runs wrote last and the next one first, in seconds since 1970."""
    offset = time.time() - time.clock_gettime(time.CLOCK_BOOTTIME)
    runs = json.loads(pool.control("check", "--json").stdout)["runs"]
    found = {}
    for name in {one["vm"] for one in runs}:
        own = sorted((one for one in runs if one["vm"] == name), key=lambda one: one["firstIssued"])
        found[name] = [(one["lastIssued"] / 1e9 + offset, two["firstIssued"] / 1e9 + offset) for one, two in zip(own, own[1:])]
    return found


def boot_seconds(pool, name, first_write):
    """From the start of the emulator, in libvirt's log, to that write. An outage ends between the two."""
    texts = "".join(log.read_text() for log in pool.root.glob(f"lab?/libvirt/log/qemu/{name}.log"))
    starts = [datetime.fromisoformat(at).timestamp() for at in re.findall("(.*): starting up", texts)]
    return first_write - max(at for at in starts if at < first_write)


def strike(pool, chance, kind):
    name, (host, pid) = chance.choice(sorted(pool.guests().items()))
    if kind == "kill":
        run("kill", "-KILL", pid)
    elif kind == "blackout":
        black_out(pool, 20)
    else:
        pool.may_reset(host)
        pool.fault(kind, host)
        pool.away.add(host)
    within(120, f"{name} runs again", lambda: pool.guests().get(name, (host, pid))[1] != pid)
    pool.heal()
    # The checker knows a run only by its writes.
    for guest in pool.lab_vms.values():
        guest.counts_on()


@pytest.mark.parametrize("faults, migrations", [(3, 6), (40, 1000)])
@pytest.mark.pool(readmits=True)
@pytest.mark.soak("test_all_four_cables, and the oracle HISTORY")
@pytest.mark.longest
def test_history_agrees_with_the_writes(pool, pytestconfig, faults, migrations):
    """Every restart is there with its length, and stays after routine work and a power cut of all hosts."""
    chance = random.Random(pytestconfig.getoption("seed"))
    pool.wait_until_whole()
    for kind in ["kill", "power-off", "blackout", *chance.choices(["kill", "power-off", "cut-network"], [3, 3, 1], k=faults - 3)]:
        strike(pool, chance, kind)
    print(pool.holdfast("history", "--since", "yesterday").stdout)
    before, worst = outages(pool), 0
    for name, own in gaps(pool).items():
        for (began, ended), outage in zip(own, [one for one in before if one["vm"] == name], strict=True):
            least, most = outage["ended"]["earliest"] - outage["began"]["latest"], outage["ended"]["latest"] - outage["began"]["earliest"]
            if " to " not in outage["lengthText"]:
                least = most = (max(least, 0) + most) // 2
                worst = max(worst, abs(ended - began - least))
                least, most = least - 3, most + 3
            most += boot_seconds(pool, name, ended)
            assert least <= ended - began <= most and abs(outage["began"]["earliest"] - began) < 8, (outage, began, ended)
    print(f"{len(before)} outages; the worst length is {worst:.1f} s off")
    pool.set("parallel-moves=3")
    for number in range(migrations // 3):
        jobs = [pool.begin(pool.command("lab1", "vm", "migrate", vm["name"], "--host", f"lab{int(vm['host'][-1]) % 3 + 1}")) for vm in pool.vms()]
        for job in jobs:
            text = job.communicate()[0]
            assert not job.returncode, text
    assert outages(pool) == before, "a migration is no outage, and pushes none out"
    black_out(pool, 1)
    report = pool.ask("history")
    assert report["outages"][:len(before)] == before
    assert any("set parallel-moves=3" in change["text"] for change in report["changes"])


def watch(guest, is_over):
    """The times of over 3 s in which the guest's counter has stood still."""
    found, count, since = [], guest.count(), time.time()
    while not is_over():
        time.sleep(0.25)
        if count != (count := guest.count()):
            found += [(since, time.time())] * (time.time() - since > 3)
            since = time.time()
    return found


@pytest.mark.pool(vms=1, set=["on-guest-storage-loss=20s"], why="the default would add a minute of waiting")
def test_all_four_cables(pool):
    guest, over = pool.lab_vms["vm-db"], []
    with ThreadPoolExecutor() as threads:
        watching = threads.submit(watch, guest, lambda: over)
        try:
            pool.fault("cut-storage", guest.host)
            time.sleep(10)
            pool.heal()
            guest.counts_on()
            within(20, "the outage has ended", lambda: any("ended" in one for one in outages(pool)))
            cables(pool, "down", *pool.hosts)
            within(60, "its host is isolated", lambda: is_isolated(pool, "lab1"))
            cables(pool, "up", *pool.hosts)
            pool.wait_until_whole()
            for kind in "cut-storage", "cut-network", "power-off":
                guest.counts_on()
                strike(pool, random, kind)
            guest.counts_on()
        finally:
            over.append(True)
    print(pool.holdfast("history").stdout, [(time.strftime("%T", time.gmtime(began)), ended - began) for began, ended in watching.result()])
    told = outages(pool)
    assert [one.get("hostCause", one["cause"]) for one in told] == ["disk-lost", "isolated", "guest-disk-lost", "partitioned", "crashed"]
    assert "fence reason" in pool.holdfast("why", told[3]["host"]).stdout
    assert "the operator asked for it" not in pool.log("lab1")
    for began, ended in watching.result():
        outage, = (one for one in told if one["began"]["earliest"] - 3 <= began <= one["began"]["latest"] + 3)
        boot = boot_seconds(pool, guest.name, ended) if "hostCause" in outage else 0
        assert outage["ended"]["earliest"] - 3 <= ended <= outage["ended"]["latest"] + boot + 3, (outage, began, ended)
        told.remove(outage)
    assert all(one["ended"]["earliest"] - one["began"]["latest"] <= 3 for one in told), "the history has an outage that never was"


@pytest.mark.pool(vms=1)
def test_an_outage_lasts_until_the_emulator_retransmits(pool):
    run(*pool.on_array, "nft", "add table ip cut; add chain ip cut in { type filter hook input priority 0; };"
        "add rule ip cut in ip saddr 10.77.1.1 ip protocol tcp drop")
    within(60, "the next retransmission is at least 10 s away",
           lambda: re.search(r"timer:\(on,\d\dsec", run(*pool.on_network("lab1"), "ss", "-nto", "state", "established", "dst", ARRAY).stdout))
    run(*pool.on_array, "nft", "delete table ip cut")
    pool.lab_vms["vm-db"].counts_on()
    wrote = time.time()
    ended, = wait_for(20, "the outage has ended", lambda: [one["ended"] for one in outages(pool) if "ended" in one])
    assert ended["earliest"] - 3 <= wrote <= ended["latest"] + 3


@pytest.mark.pool(vms=1)
def test_a_pause_outlives_a_manager_without_the_statefile(pool):
    guest = pool.lab_vms["vm-db"]
    host = guest.host
    pool.lose_statefile(host)
    pool.virsh(host, "suspend", guest.uuid)
    time.sleep(6)
    pool.virsh(host, "resume", guest.uuid)
    time.sleep(3)
    pool.fault("kill-manager", host)
    pool.heal()
    within(60, "the history has the pause", lambda: [one["cause"] for one in outages(pool) if "ended" in one] == ["paused"])
