"""Fence agents against emulated management boards. Each case names the profile that it needs."""

import json
import os
import statistics
import time

from boards import IPMI, SECRET, Redfish
from lab import HOSTS, expect, run, within

ON = "power-on = true"


def other(host):
    return HOSTS[(HOSTS.index(host) + 1) % len(HOSTS)]


def fail_over(pool, host, fault):
    """Returns the seconds from the fault to the view, the certificate and the new copy's first write, and the proof."""
    name = pool.place(host)
    wall, clock = time.time(), time.clock_gettime(time.CLOCK_BOOTTIME)
    fault(host)
    pool.wait_until_moved(name, host)
    within(30, f"{name} writes", lambda: pool.first_write(name, host, clock))
    view, certificate = (pool.events(kind, wall)[0] for kind in ("view-adopted", "certified"))
    seconds = [event["wallMilliseconds"] / 1000 - wall for event in (view, certificate)]
    return (*seconds, pool.first_write(name, host, clock)), "power" if "DEAD-4" in certificate["sentence"] else "other"


def table(pool):
    """Pulls plugs without agents, with IPMI and with Redfish, in one pool; each must need at most 0.45 of the first."""
    kinds = {"no agent": {}, "IPMI": pool.boards(IPMI), "Redfish": pool.boards(Redfish, 8001)}
    print(f"  {'profile default':<16}{'lost host':<11}{'view':>7}{'proof':>7}{'new copy':>10}  of no agent  each run")
    plain, slow = {}, []
    for kind, boards in kinds.items():
        pool.configure(board.agent() for board in boards.values())
        for role in ("member", "master"):
            runs = []
            for _ in range(int(os.environ.get("HOLDFAST_RUNS", 3))):
                seconds, proof = fail_over(pool, pool.master() if role == "master" else other(pool.master()), pool.power_off)
                expect((proof == "power") == bool(boards), f"the proof is by power only with agents; it was: {proof}")
                runs.append(seconds)
                pool.heal()
            view, proof, start = map(statistics.median, zip(*runs))
            share = start / plain.setdefault(role, start)
            print(f"  {kind:<16}{role:<11}{view:>5.1f} s{proof:>5.1f} s{start:>8.1f} s{share:>13.2f}  "
                  + " ".join(f"{seconds[2]:.1f}" for seconds in runs))
            slow += [f"{kind} ({role})"] if boards and share > 0.45 else []
    expect(not slow, f"at most 0.45 of the time without agents: {', '.join(slow)}")


def checks(pool):
    """`fence test` finds each mistake, the hourly check alerts, and no secret shows anywhere."""
    boards = pool.boards(IPMI)
    board = boards["lab2"]
    pool.write_secret("wrong", "not-" + SECRET)
    pool.write_secret("public", SECRET)
    (pool.work / "public").chmod(0o644)
    pool.configure([board.agent(options=", verbose = true", secret="wrong"), board.agent("level = 2", ", lanpuls = 1"),
                    board.agent("level = 3", ", power_wait = 1", "public"), boards["lab3"].agent(),
                    boards["lab1"].agent().replace('"lab1"', '"lab9"')], 'agent-check-interval = "5s"')
    pool.holdfast("fence", "test", "lab3", on="lab1")
    pool.refuses("another host", "fence", "test", "lab3", on="lab3")
    result = pool.holdfast("fence", "test", "lab2", on="lab1", check=False)
    print("  " + result.stdout.strip().replace("\n", "\n  "))
    for phrase in ("level 1: 'monitor' of fence_ipmilan failed", "no option lanpuls", "chmod 600"):
        expect(result.returncode == 3 and phrase in result.stdout, f"the test says '{phrase}'")
    pool.told("fence-agent-failed", "the pool has no host 'lab9'")
    pool.told("fence-agent-failed", "(level 1 of lab2) does not work")
    pool.write_secret("wrong", SECRET)
    pool.told("fence-agent-back", "(level 1 of lab2) works again")
    print("  " + pool.holdfast("timing", "--vms", on="lab1").stdout.strip().replace("\n", "\n  "))
    found = run("grep", "-rl", SECRET, *(pool.root / host / "log" for host in HOSTS), check=False).stdout
    expect(not found and SECRET not in result.stdout, f"no log and no answer holds the secret: {found}")
    expect(not pool.events("power-switched"), "no check switches the power")


def second_agent(pool):
    """The first board hangs; the second one switches off a master that is cut off and still runs, and on again."""
    first, second = pool.boards(IPMI), pool.boards(IPMI, 6241)
    pool.configure([board.agent('timeout = "2s"') for board in first.values()]
                   + [board.agent(f"level = 2\n{ON}") for board in second.values()])
    host, begun = pool.master(), time.time()
    first[host].behave("hangs")
    seconds, proof = fail_over(pool, host, pool.isolate)
    print(f"  the new copy wrote after {seconds[2]:.1f} s")
    expect(proof == "power", "the proof is by power")
    pool.told("fence-agent-failed", "no answer within 2", begun)
    pool.told("power-switched", f"(level 2 of {host}) confirmed", begun)
    pool.told("power-switched", "switched on again", begun)
    expect(pool.power(host) != "off", "it has power again")
    pool.heal()


def two_supplies(pool):
    """With two agents on one level, one that confirms is no proof: the host is certified dead by time."""
    first, second = pool.boards(IPMI), pool.boards(IPMI, 6241)
    pool.configure(board.agent('timeout = "3s"') for board in [*first.values(), *second.values()])
    host = other(pool.master())
    second[host].behave("hangs")
    expect(fail_over(pool, host, pool.power_off)[1] != "power", "one supply proves nothing")
    second[host].behave("honest")
    time.sleep(2)  # The board works off its queue.
    pool.heal()
    expect(fail_over(pool, host, pool.power_off)[1] == "power", "both supplies are a proof")
    pool.heal()


def spared(pool):
    """No agent switches a host that leaves, or any host while the whole network is gone."""
    pool.configure(board.agent() for board in pool.boards(IPMI).values())
    # The boards stay within reach: only the heartbeats are dropped.
    rules = "table inet hold { chain input { type filter hook input priority 0; udp dport 7694 drop; }; }"
    for host in HOSTS:
        run(*pool.on_network(host), "nft", rules)
    pool.told("hold-changed", "")
    time.sleep(15)
    for host in HOSTS:
        run(*pool.on_network(host), "nft", "delete table inet hold")
    pool.wait_until_whole()
    host = other(pool.master())
    pool.holdfast("host", "maintenance", "on", host)
    within(60, f"{host} has left", lambda: json.loads(pool.holdfast("status", "--json", on=host, check=False).stdout)["phase"] == "left")
    time.sleep(15)
    asked = run("grep", "-r", "is asked to switch", *(pool.root / host / "log" for host in HOSTS), check=False).stdout
    expect(not asked and all(pool.power(host) != "off" for host in HOSTS), f"no agent was asked to switch: {asked}")


def rehearsal(pool):
    """A rehearsal starts no agent: not for a check, not for a test, and not when it would remove a host."""
    calls, program = pool.work / "calls", pool.work / "agent"
    program.write_text(f"#!/bin/sh\ncat >>{calls}\n")
    program.chmod(0o700)
    pool.configure((f'[[fencing.agent]]\nhost = "{host}"\nprogram = "{program}"\n' for host in HOSTS), 'agent-check-interval = "5s"')
    within(60, "the armed pool checks the agents", calls.exists)

    def report():
        return json.loads(pool.holdfast("pool", "rehearsal", "--json", check=False).stdout).get("rehearsal", {})

    pool.holdfast("pool", "ha-disable", "--yes")
    within(60, "the rehearsal begins", lambda: pool.holdfast("pool", "ha-enable", "--rehearse"))
    within(120, "all hosts rehearse", lambda: report().get("members") == HOSTS)
    calls.unlink()
    pool.refuses("no agent runs", "fence", "test", "lab2")
    pool.power_off("lab3")
    within(90, "it would restart VMs", lambda: any(decision["kind"] == "restart" for decision in report()["decisions"]))
    expect(not calls.exists(), "no agent has run")


def liar(pool):
    """A board that says off for a running host is alerted, and no host asks it again until the operator trusts it."""
    boards = pool.boards(IPMI)
    master = pool.master()
    host, third = other(master), other(other(master))
    pool.configure([boards[host].agent()])
    for asker in (master, third):
        within(60, "the first check passes", lambda: pool.levels(host, asker)[0]["state"] == "working")
    boards[host].behave("lies")
    pool.refuses("distrusted", "fence", "test", host, on=third)
    pool.told("fence-agent-lied", f"said that {host} is off")
    within(30, "the master has heard of it", lambda: pool.levels(host, master)[0]["state"] == "distrusted")
    pool.restart_managers()
    begun = time.time()
    expect(fail_over(pool, host, pool.isolate)[1] != "power" and not pool.events("power-switched", begun), "it is not asked")
    pool.heal()
    pool.refuses("distrusted", "fence", "test", host, "--trust", on=master)
    boards[host].behave("honest")
    pool.refuses("distrusted", "fence", "test", host, on=master)
    pool.holdfast("fence", "test", host, "--trust", on=master)
    within(30, "all hosts trust it", lambda: all(pool.levels(host, asker)[0]["state"] != "distrusted" for asker in HOSTS))

    # The host has lost only its network, so its slot still changes when the board says off.
    boards[host].behave("lies")
    expect(fail_over(pool, host, pool.unplug_network)[1] != "power", "the lie is not believed")
    pool.heal()


CASES = [(checks, "fast"), (second_agent, "default"), (two_supplies, "fast"), (spared, "fast"), (liar, "fast"),
         (rehearsal, "default"), (table, "default")]
