"""The procedures of the operators' documents. Their commands are read from the documents, and run with VMs running.

Each runs once plainly, and once with a power loss at a random step. HOLDFAST_SEED chooses the step and the host.
"""
import os
import random
import re
import shlex
import time

import pytest

from lab import TREE, expect, happens, run, wait_for, within
from lab.boards import IPMI, SECRET, toml
from lab.recovering import RecoveringPool

DOCUMENTS = "OPERATING POOL STORAGE WATCHDOGS LIBVIRT RECOVERY REHEARSAL PAGE MONITORING AUDIT PACKAGES".split()


def procedures():
    """The commands of each section that prints some in a block or in numbered steps, by 'DOCUMENT: heading'.

    Each row of the table of changes is a procedure of its own.
    """
    found = {}
    for name in DOCUMENTS:
        is_block = is_step = False
        for line in (TREE / f"docs/{name}.md").read_text().splitlines():
            commands = []
            if line.lstrip().startswith("```"):
                is_block = not is_block
            elif is_block:
                commands = [line.split(" #")[0].strip().removeprefix("sudo ")]
            elif line.startswith("#"):
                section = f"{name}: {line.lstrip('#0123456789. ')}"
            elif name == "POOL" and (row := re.match(r"\| (.*?) \| `(holdfast .*?)`", line)):
                found[f"POOL: {row[1].replace('`', '')}"] = [row[2]]
            elif is_step := bool(re.match(r"\d+\. ", line) or is_step and line.startswith("   ")):
                commands = re.findall(r"[Rr]un `(.*?)`", line) + re.findall(r"and then `(.*?)`", line)
            for command in commands:
                if re.match(r"(virsh .*\| )?holdfast |systemctl ", command):
                    found.setdefault(section, []).append(command)
    return found


def lose_statefile(pool):
    pool.overwrite()
    within(60, "the statefile is lost", lambda: not any(pool.status(host)["statefile"]["isLive"] for host in pool.hosts))


def lose_portal(pool):
    pool.fault("server", "portal")

    def dead(host):
        return [path for path in pool.status(host)["statefile"]["paths"] if path["state"] in ("failed", "connecting")]
    for host in pool.hosts:
        address = wait_for(60, f"{host} has noticed", lambda: dead(host))[0]["name"].split(":")[0]
        text = pool.configuration(host).read_text()
        shorter = re.sub(rf"{re.escape(address)}(:\d+)?,|,{re.escape(address)}(:\d+)?", "", text, count=1)
        expect(shorter != text, f"{address} is in the statefile's address")
        pool.configuration(host).write_text(shorter)


def wire_board(pool):
    (pool.work / "secret").write_text(SECRET + "\n")
    (pool.work / "secret").chmod(0o600)
    board = IPMI(pool, "lab2", 6230)
    board.wait_until_listening()
    pool.set(f"fencing.agent={toml([board.agent()])}")
    pool.wait_until_whole()


# What has to be true before the first command, and the options of the lab.
PLAYED = {
    "OPERATING: Protect VMs": (None, {}),
    "OPERATING: Reserve room for failures": (None, {}),
    "OPERATING: One host": (None, {}),
    "OPERATING: Upgrade or change the configuration": (None, {}),
    "OPERATING: The whole pool": (None, {}),
    "OPERATING: The statefile": (None, {}),
    "OPERATING: A statefile that is lost": (lose_statefile, {}),
    "OPERATING: A portal that is gone for good": (lose_portal, {"statefile": "iscsi"}),
    "OPERATING: Move the statefile": (None, {}),
    "OPERATING: After a fence": (None, {}),
    "POOL: rotate the key": (None, {}),
    "POOL: change the times": (None, {}),
    "POOL: change heartbeat.*, policy.* or fencing.*": (None, {}),
    "PAGE: The support bundle": (None, {}),
    "RECOVERY: Set them up": (wire_board, {}),
    "REHEARSAL: Rehearse": (None, {}),
    "REHEARSAL: Drill": (None, {}),
}
# These need other hosts or other software. Their cases do not read the documents, and only some pull the plug.
ELSEWHERE = {
    "OPERATING: Set up a pool": "test_packages.py", "POOL: Make a pool": "test_packages.py", "STORAGE: Creating it": "test_packages.py",
    "POOL: Make a pool again": "test_guest_uptime.py", "LIBVIRT: Register a VM": "test_guest_hosts.py",
    "RECOVERY: Early start": "test_early_start.py",
    "MONITORING: Alerts by mail, webhook and Alertmanager": "test_monitoring.py",
    "POOL: change alerts.*, or a key without a section": "test_monitoring.py",
    **{f"POOL: {row}": "test_changes.py" for row in (
        "remove a host for good", "replace a dead host", "change an address", "add a network", "drop a network")},
}


@pytest.mark.ci
def test_no_procedure_is_forgotten():
    assert sorted(procedures()) == sorted([*PLAYED, *ELSEWHERE])
    assert all((TREE / "Tests/Integration" / file).exists() for file in ELSEWHERE.values())


def words_of(pool, command, host):
    """The command with the lab's names in place of the examples. It answers questions as an operator would."""
    examples = {"nfs://10.88.0.10/export/pool1": pool.second, "nfs://10.88.0.10/export/pool2": pool.second, "HOST": "lab2",
                "KEY=VALUE": "policy.removal-limit=9", "holdfast support-bundle": f"holdfast support-bundle --output {pool.work}/bundle.tar.gz",
                "4GiB": "64MiB", "/usr/local/bin/run-database": "/bin/sleep 100000"}
    for example, ours in examples.items():
        command = command.replace(example, ours)
    words = shlex.split(command)[1:]
    usage = run(pool.programs / "holdfast", *words[:words.index("--") if "--" in words else None], "--help", check=False).stdout
    options = ["--yes"] * ("--yes" in usage) + ["--config", pool.configuration(host)] * ("--config" in usage)
    end = words.index("--") if "--" in words else len(words)
    return pool.command(host, *words[:end], *options, *words[end:])


def begin(pool, command):
    """Starts one step; a restart is done on one host after the other."""
    if command.startswith("holdfast"):
        return pool.begin(words_of(pool, command, next(host for host in ("lab1", "lab3") if host not in pool.away)))
    program = command.removeprefix("systemctl restart ")
    for host in set(pool.hosts) - pool.away:
        pid = pool.pid(host, program)
        run("kill", "-HUP" if program == "holdfastd" else "-TERM", pid)
        within(90, f"{program} of {host} is new", lambda: pool.pid(host, program) != pid and pool.is_well(host))
    return pool.begin(["true"])


def succeeds(job):
    """Exit status 3 reports reduced protection, which is true in the middle of most procedures."""
    text = job.communicate(timeout=900)[0]
    print(text)
    return job.returncode in (0, 3)


def follow_advice(pool):
    """A pool that stays down must name a command that helps."""
    said = "".join(pool.holdfast(*words, on=host, check=False).stdout for host in pool.hosts for words in (["status"], ["host", "list"]))
    print(said)
    advice = set(re.findall(r"holdfast (?:pool ha-enable|host maintenance off lab\d)", said))
    expect(advice, "the pool says what to do")
    for command in advice:
        expect(succeeds(begin(pool, command)), f"'{command}' helps")


@pytest.mark.parametrize("loses_power", [False, True], ids=["plainly", "with-a-power-loss"])
@pytest.mark.parametrize("section", [pytest.param(name, marks=[pytest.mark.ci] * ("portal" in name or "whole" in name))
                                     for name in PLAYED], ids=lambda name: re.sub(r"\W+", "-", name))
def test_procedure(new_pool, section, loses_power):
    prepare, options = PLAYED[section]
    pool = new_pool(kind=RecoveringPool, **options)
    if prepare:
        prepare(pool)
    seed, commands = int(os.environ.get("HOLDFAST_SEED", 1)), procedures()[section]
    chance = random.Random(f"{seed} {section}")
    fatal = chance.randrange(len(commands)) if loses_power else None
    for step, command in enumerate(commands):
        print(f"$ {command}")
        job = begin(pool, command)
        if step == fatal:
            time.sleep(chance.uniform(0, 2))
            victim = chance.choice(pool.hosts)
            print(f"seed {seed}: {victim} loses power")
            if victim == "lab1":
                job.kill()
            pool.power_off(victim)
            time.sleep(chance.uniform(1, 30))
            pool.power_on(victim)
            pool.wait_for_daemons([victim])
        if fatal is None or step < fatal:
            expect(succeeds(job), f"'{command}' succeeds")
        elif not succeeds(job):
            # An operator waits for the host and tries again. The step may also be done already, so a refusal is no failure.
            any(time.sleep(20) or succeeds(begin(pool, command)) for _ in range(4))
    if loses_power and not happens(90, pool.is_whole):
        follow_advice(pool)
    pool.wait_until_whole()
    assert pool.definitions.items() <= pool.known().items(), "no definition is lost"
    assert loses_power or set(pool.resets()) <= ({"lab2"} if "Drill" in section else set()), "no host was reset"
