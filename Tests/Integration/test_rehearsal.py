"""Rehearsals (docs/how-to/rehearsal.md). No rehearsing host may be armed or reset, and no VM may stop there."""

import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from lab import Broken, expect, within

# The weights decide a partition, whichever host is master.
pytestmark = pytest.mark.pool(weights="300,200,100")
# policy.path-loss-limit, in seconds: a host whose links stay up may be outside the best clique for so long.
PATH_LOSS = 90
# The lab's faults, the host that an armed pool loses, and how it keeps its hosts otherwise.
# A fourth value makes the fault last that many seconds longer.
# Losses of power come last, because nothing restarts the VMs of a pool that rehearses.
FAULTS = [
    (["cut-network lab1"], "lab1", None),
    (["cut-storage lab2"], None, "vouched"),
    (["kill-daemon lab3"], None, "resumed"),
    (["cut-network lab3 --silent"], "lab3", None, PATH_LOSS),
    (["cut-storage all"], None, "all-lost"),
    (["freeze lab3"], "lab3", None),
    (["cut-network all"], None, "hold"),
    (["one-way lab1 lab2"], "lab2", None, PATH_LOSS),
    (["cut-storage lab1 --error"], None, "vouched"),
    (["stop-daemon lab2 --seconds 0.5"], None, None),
    (["stop-daemon lab1 --seconds 12"], "lab1", None),
    (["cut-storage all --error"], None, "all-lost"),
    (["kill-manager lab1"], None, None),
    (["cut-network lab3", "cut-storage lab3"], "lab3", None),
    (["slow-storage lab2 --delay 50"], None, None),
    (["loss lab3 --percent 5"], None, None),
    (["kill-daemon lab1"], None, "resumed"),
    (["reset lab3"], "lab3", None),
    (["power-off lab2"], "lab2", None),
    (["power-off lab1"], "lab1", None),
]
# The events by which an armed host shows that it was kept.
KEPT = {"living-on-vouches": "vouched", "living-on-all-lost": "all-lost", "living-on-majority": "majority",
        "hold-changed": "hold"}


def rehearsals(pool):
    return {host: pool.ask("pool", "rehearsal", on=host, check=False).get("rehearsal", {}) for host in pool.hosts}


def wait_until_rehearsing(pool):
    within(180, "the whole pool rehearses", lambda: all(one.get("members") == pool.hosts for one in rehearsals(pool).values()))


def wait_until_protected(pool):
    def is_protected():
        return all(pool.finds_hosts_well(host) for host in pool.hosts) and all(
            vm["state"] == "running" for vm in pool.vms() if vm["haRestartPriority"] == "restart")
    within(180, "all hosts and VMs are protected", is_protected, every=1)


def suffer(pool, faults, seconds):
    for fault in faults:
        pool.fault(*fault.split())
    time.sleep(seconds)
    pool.fault("heal")


def powerless(faults):
    return {fault.split()[1] for fault in faults if fault.split()[0] in ("power-off", "reset")}


def rebooted(pool, boots):
    return {host for host in pool.hosts if pool.boot_id(host) != boots[host]}


def go_live(pool, host):
    boots, guests = pool.boot_ids(), pool.guests()
    pool.holdfast("pool", "ha-enable", on=host)
    time.sleep(5)
    wait_until_protected(pool)
    if rebooted(pool, boots) or guests.items() - pool.guests().items():
        raise Broken("going live reset a host or stopped a VM")


def armed_outcome(pool, faults, seconds):
    """The hosts whose VMs are restarted, the hosts that reset themselves, and how hosts are kept."""
    def lives():
        return {host: pool.status(host)["incarnation"] for host in pool.hosts}

    before, boots, begun = lives(), pool.boot_ids(), time.time()
    suffer(pool, faults, seconds)
    wait_until_protected(pool)
    after = lives()
    lost = {host for host in pool.hosts if after[host]["number"] != before[host]["number"]}
    kept = {"resumed" for host in set(pool.hosts) - lost if after[host]["nonce"] != before[host]["nonce"]}
    kept |= {KEPT[event["name"]] for event in pool.events(since=begun) if event["name"] in KEPT}
    return lost, rebooted(pool, boots) - powerless(faults), kept


def rehearsed_outcome(pool, faults, seconds):
    """The same, as the rehearsal says it."""
    before, boots, guests = rehearsals(pool), pool.boot_ids(), pool.guests()
    suffer(pool, faults, seconds)
    time.sleep(2)
    wait_until_rehearsing(pool)
    if rebooted(pool, boots) != powerless(faults):
        raise Broken("a host was reset in a rehearsal")
    if pool.guests().items() - guests.items() or (not powerless(faults) and pool.guests() != guests):
        raise Broken("a VM was stopped or started in a rehearsal")
    said = []
    for host, report in rehearsals(pool).items():
        known = max((old["number"] for old in before[host]["decisions"]), default=0)
        said += [decision for decision in report["decisions"] if decision["number"] > known]
    print(*sorted({decision["sentence"] for decision in said}), sep="\n")
    lost = {one["host"] for one in said if one["kind"] == "restart"}
    resets = {one["host"] for one in said if one["kind"].startswith("reset")}
    return lost, resets, {one["kind"] for one in said} & {*KEPT.values(), "resumed"}


def difference(armed, rehearsing, faults, host, way, more_seconds=0):
    seconds = armed.status()["timing"]["certainlyDeadMilliseconds"] / 1000 + 4 + more_seconds
    armed.forbid_resets()
    armed.may_reset(*filter(None, [host]))
    with ThreadPoolExecutor() as threads:
        doing = threads.submit(armed_outcome, armed, faults, seconds)
        saying = threads.submit(rehearsed_outcome, rehearsing, faults, seconds)
        said, done = saying.result(), doing.result()
    lost = {host} if host else set()
    # On its way into or out of an outage, a host may live on vouches for a moment.
    if all(one[:2] == (lost, lost - powerless(faults)) and (not way or way in one[2]) for one in (done, said)):
        return None
    return f"{' and '.join(faults)}: the armed pool did {done}, the rehearsal said {said}"


@pytest.mark.parametrize("faults", [pytest.param(FAULTS[:1], id="one-fault"),
                                    pytest.param(FAULTS, id="twenty-faults", marks=pytest.mark.slow)])
def test_a_rehearsal_says_what_an_armed_pool_does(new_pool, faults):
    armed, rehearsing = new_pool(), new_pool()
    for pool in (armed, rehearsing):
        wait_until_protected(pool)
    assert rehearsing.refuses("armed pool", "pool", "ha-enable", "--rehearse").returncode == 1
    rehearsing.holdfast("pool", "ha-disable", "--yes")
    guests, since = rehearsing.guests(), {host: len(rehearsing.log(host)) for host in rehearsing.hosts}
    rehearsing.holdfast("pool", "ha-enable", "--rehearse", on="lab2")
    wait_until_rehearsing(rehearsing)
    assert guests and rehearsing.guests() == guests, "the VMs keep running when the rehearsal begins"
    differences = [found for fault in faults if (found := difference(armed, rehearsing, *fault))]
    for host in rehearsing.hosts:
        log = rehearsing.log(host)[since[host]:]
        assert "fencing is armed" not in log and "resets itself" not in log, f"{host} was armed in a rehearsal"
    expect(rehearsing.holdfast("pool", "rehearsal", on="lab3", check=False).returncode == 3, "the verdict names a fence")
    go_live(rehearsing, "lab3")
    expect(not differences, "\n".join(differences))


@pytest.mark.pool(keep_limits=True)
def test_neither_crashes_in_a_rehearsal_nor_its_end_count_against_a_host(pool):
    wait_until_protected(pool)
    pool.holdfast("pool", "ha-disable", "--yes")
    pool.holdfast("pool", "ha-enable", "--rehearse")
    # After a boot, the real engine of this host needs many seconds until it writes its slot.
    suffer(pool, ["reset lab3"], 5)
    wait_until_rehearsing(pool)
    before = rehearsals(pool)
    pool.holdfast("pool", "rehearsal", "--end", on="lab3")
    within(60, "it has ended", lambda: all(report.get("state") == "ended" for report in rehearsals(pool).values()))
    expect(all(report["decisions"] == before[host]["decisions"] for host, report in rehearsals(pool).items()),
           "the end of the rehearsal is not taken for a fault")
    pool.holdfast("pool", "ha-enable", "--rehearse", on="lab2")
    for _ in range(4):
        suffer(pool, ["kill-daemon lab1"], 2)
        wait_until_rehearsing(pool)
    go_live(pool, "lab2")
