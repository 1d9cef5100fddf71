"""Debian's fence agents against emulated management boards."""

import time

import pytest

from lab import Broken, expect, run, within
from lab.boards import IPMI, SECRET, Redfish, toml
from lab.fencing import FencingPool

pytestmark = [pytest.mark.pool(kind=FencingPool, vms=1, readmits=True), pytest.mark.needs("fence_ipmilan", "ipmitool", "ipmi_sim")]
WITHOUT_GATE = pytest.mark.pool(set=["fencing.gate=off"], why="after the loss of one host with the gate, time is quicker than an agent")


@pytest.mark.needs("fence_redfish", "sushy-emulator")
@pytest.mark.soak("test_second_agent, with another agent")
def test_redfish(pool):
    """`fence verify` switches the host off and on. Benchmarks/failover.py has the times."""
    host = pool.other()
    pool.set_agents([pool.boards(Redfish, 8001)[host].agent()])
    pool.verify(host)
    assert pool.levels(host, pool.master())[0]["isVerified"]


def test_a_host_with_the_gate_is_not_switched_off_without_a_word(pool):
    """The proof by time comes a second after the agent has begun."""
    pool.set_agents([pool.boards(IPMI)["lab2"].agent()])
    pool.fail_over("lab2", pool.isolate)
    pool.told("power-switched", "of lab2")


def test_checks(pool):
    """`fence test` finds each mistake, the hourly check alerts, and no secret shows anywhere."""
    boards = pool.boards(IPMI)
    board = boards["lab2"]
    pool.write_secret("wrong", "not-" + SECRET)
    pool.write_secret("public", SECRET)
    (pool.work / "public").chmod(0o644)
    pool.set_agents([board.agent({"verbose": True}, "wrong"), board.agent({"lanpuls": 1}, level=2),
                     board.agent({"power_wait": 1}, "public", level=3), boards["lab3"].agent(), boards["lab1"].agent(host="lab9")],
                    "fencing.agent-check-interval=5s")
    pool.holdfast("fence", "test", "lab3", on="lab1")
    pool.holdfast("fence", "test", "lab3", on="lab3")
    result = pool.holdfast("fence", "test", "lab2", on="lab1", check=False)
    print("  " + result.stdout.strip().replace("\n", "\n  "))
    for phrase in ("level 1: 'monitor' of fence_ipmilan failed", "no option lanpuls", "chmod 600"):
        expect(result.returncode == 3 and phrase in result.stdout, f"the test says '{phrase}'")
    pool.told("fence-agent-failed", "the pool has no host 'lab9'")
    pool.told("fence-agent-failed", "(level 1 of lab2) does not work")
    pool.write_secret("wrong", SECRET)
    pool.told("fence-agent-back", "(level 1 of lab2) works again")
    found = run("grep", "-rl", SECRET, *(pool.root / host / "log" for host in pool.hosts), check=False).stdout
    if found or SECRET in result.stdout:
        raise Broken(f"a log or the answer holds the secret: {found}")
    expect(not pool.events("power-switched"), "no check switches the power")


@pytest.mark.pool(profile="conservative", why="two boards in turn must beat the proof by time")
@WITHOUT_GATE
def test_second_agent(pool):
    """The first board hangs; the second one switches off a master that is cut off and still runs, and on again."""
    first, second = pool.boards(IPMI), pool.boards(IPMI, 6241)
    pool.set_agents([board.agent(timeout="2s") for board in first.values()]
                    + [board.agent(level=2, power_on=True) for board in second.values()])
    host = pool.other()
    assert "agent-not-verified" in pool.holdfast("pool", "check", check=False).stdout
    pool.holdfast("fence", "verify", host, "--level", 2, "--yes", on=pool.master(), timeout=900)
    pool.wait_until_whole()
    pool.holdfast("pool", "set-master", host)
    within(60, f"{host} is master", lambda: pool.master() == host)
    begun = time.time()
    first[host].behave("hangs")
    seconds, proof = pool.fail_over(host, pool.isolate)
    print(f"  the new copy wrote after {seconds[2]:.1f} s")
    expect(proof == "power", "the proof is by power")
    pool.told("fence-agent-failed", "no answer within 2", begun)
    pool.told("power-switched", f"(level 2 of {host}) confirmed", begun)
    pool.told("power-switched", "switched on again", begun)
    expect(pool.power(host) != "off", "it has power again")
    pool.heal()


@pytest.mark.soak("SequenceTests.inTurn and cleanup")
def test_verify_outlasts_its_terminal(pool):
    """The command is given on the very host that it switches off."""
    pool.set_agents(board.agent() for board in pool.boards(IPMI).values())
    host = pool.master()
    name, boot = pool.vm_on(host), pool.boot_id(host)
    job = pool.begin(pool.command(host, "fence", "verify", host, "--yes"))
    assert any("has begun" in line for line in job.stdout)
    job.kill()
    pool.refuses("must end first", "fence", "verify", pool.other(host), "--yes")
    within(300, f"{host} has booted again", lambda: pool.boot_id(host) != boot)
    pool.wait_until_whole()
    levels = pool.ask("fence", "list", check=False)["levels"]
    assert [level["host"] for level in levels if level["isVerified"]] == [host]
    within(60, "its VM is back", lambda: pool.vm(name)["host"] == host)
    assert not pool.ask("history")["outages"]


@WITHOUT_GATE
@pytest.mark.soak("ServiceLoopTests.hungLoop")
def test_hung_hypervisor(pool):
    """A fence agent and the alert about the lost host do not wait for the thread that drives the master's guests."""
    pool.set_agents(board.agent(power_on=True) for board in pool.boards(IPMI).values())
    master, host = pool.master(), pool.other()
    pool.verify(host)
    name, begun = pool.vm_on(host), time.time()
    with pool.hung_loop(master):
        pool.isolate(host)
        within(60, "the master alerts", lambda: pool.events("host-lost", begun, on=master))
        view, off, proof, alert = (pool.events(kind, begun, on=master)[0]["wallMilliseconds"] / 1000 - begun
                                   for kind in ("view-adopted", "power-switched", "certified", "host-lost"))
    print(f"  view {view:.1f} s, off {off:.1f} s, certificate {proof:.1f} s, alert {alert:.1f} s")
    expect(off < proof and alert - proof < 3, "the agent comes before the certificate, and the alert just after it")
    pool.wait_until_moved(name, host)
    pool.heal()


@WITHOUT_GATE
@pytest.mark.soak("PowerOffTests.together")
def test_two_supplies(pool):
    """With two agents on one level, one that confirms is no proof: the host is certified dead by time."""
    first, second = pool.boards(IPMI), pool.boards(IPMI, 6241)
    pool.set_agents(board.agent() for board in [*first.values(), *second.values()])
    host = pool.other()
    pool.verify(host)
    second[host].behave("hangs")
    expect(pool.fail_over(host, pool.power_off)[1] != "power", "one supply proves nothing")
    second[host].behave("honest")
    time.sleep(2)  # The board works off its queue.
    pool.heal()
    expect(pool.fail_over(host, pool.power_off)[1] == "power", "both supplies are a proof")
    pool.heal()


@pytest.mark.soak("PowerOffTests.spared, and the template agents-in-a-hold")
def test_spared(pool):
    """No agent switches a host that leaves, or any host while the whole network is gone."""
    pool.set_agents(board.agent() for board in pool.boards(IPMI).values())
    # The boards stay within reach: only the heartbeats are dropped.
    rules = "table inet hold { chain input { type filter hook input priority 0; udp dport 694 drop; }; }"
    for host in pool.hosts:
        run(*pool.on_network(host), "nft", rules)
    pool.told("hold-changed", "")
    time.sleep(25)
    for host in pool.hosts:
        run(*pool.on_network(host), "nft", "delete table inet hold")
    pool.wait_until_whole()
    host = pool.other()
    pool.holdfast("host", "maintenance", "on", host)
    within(60, f"{host} has left", lambda: pool.status(host)["phase"] == "left")
    time.sleep(25)
    asked = run("grep", "-r", "is asked to switch", *(pool.root / host / "log" for host in pool.hosts), check=False).stdout
    expect(not asked and all(pool.power(host) != "off" for host in pool.hosts), f"no agent was asked to switch: {asked}")


@WITHOUT_GATE
def test_liar(pool):
    """A board that says off for a running host is alerted, and no host asks it again until the operator trusts it."""
    boards = pool.boards(IPMI)
    master = pool.master()
    host, third = pool.other(master), pool.other(pool.other(master))
    pool.set_agents([boards[host].agent()])
    pool.verify(host)
    for asker in (master, third):
        within(60, "the first check passes", lambda: pool.levels(host, asker)[0]["state"] == "working")
    boards[host].behave("lies")
    pool.refuses("distrusted", "fence", "test", host, on=third)
    pool.told("fence-agent-lied", f"said that {host} is off")
    within(30, "the master has heard of it", lambda: pool.levels(host, master)[0]["state"] == "distrusted")
    pool.restart_managers()
    within(30, "status says so", lambda: pool.refuses(f"said that {host} was off", "status", on=master))
    begun = time.time()
    expect(pool.fail_over(host, pool.isolate)[1] != "power" and not pool.events("power-switched", begun), "it is not asked")
    pool.heal()
    pool.refuses("distrusted", "fence", "test", host, "--trust", on=master)
    boards[host].behave("honest")
    pool.refuses("distrusted", "fence", "test", host, on=master)
    pool.holdfast("fence", "test", host, "--trust", on=master)
    within(30, "all hosts trust it", lambda: all(pool.levels(host, asker)[0]["state"] != "distrusted" for asker in pool.hosts))

    # The host has lost only its network, so its slot still changes when the board says off.
    boards[host].behave("lies")
    expect(pool.fail_over(host, pool.unplug_network)[1] != "power", "the lie is not believed")
    pool.heal()


def test_set_ups_that_call_a_running_host_off_are_refused(pool):
    def refuses(phrase, *agents):
        pool.refuses(phrase, *pool.set_words(f"fencing.agent={toml([{'host': 'lab2', **agent} for agent in agents])}"))

    refuses("only the first outlet", {"program": "fence_apc_snmp", "options": {"ip": "10.77.0.254", "plug": "1,2"}})
    refuses("systems_uri", {"program": "fence_redfish", "options": {"ip": "10.77.0.254"}})
    refuses("cuts no power", {"program": "fence_sbd", "options": {"devices": "/dev/sdb"}})
    refuses("runs only /usr/sbin/fence_", {"program": "/bin/true"})
    board = {"program": "fence_ipmilan", "options": {"ip": "10.77.0.254"}}
    refuses("has the same options", board, {**board, "host": "lab3"})
    assert not pool.ask("fence", "list")["levels"]


@WITHOUT_GATE
def test_a_miswired_agent_is_not_verified(pool):
    """The board of one host switches another one. Before and after that, its word shortens nothing."""
    master = pool.master()
    host, third = pool.other(master), pool.other(pool.other(master))
    board = pool.boards(IPMI)[host]
    pool.set_agents([board.agent()])
    expect(pool.fail_over(host, pool.power_off)[1] != "power", "an agent that is not verified proves nothing")
    pool.told("power-switched", "that is no proof")
    pool.heal()
    pool.refuses("switches ANOTHER machine", "fence", "verify", host, on=master)
    board.behave("honest", switches=third)
    pool.refuses("it still runs", "fence", "verify", host, "--yes", on=master)
    assert not pool.levels(host, master)[0]["isVerified"]
    pool.heal()
    board.behave("honest")
    pool.verify(host)
    pool.restart_managers()
    assert all(pool.levels(host, asker)[0]["isVerified"] for asker in pool.hosts)
    pool.set_agents([board.agent({"power_wait": 1})])
    within(30, "other options are not verified", lambda: not pool.levels(host, master)[0]["isVerified"])
