"""The procedures of the operators' documents. Their commands are read from the documents, and run with VMs running.

Each runs once plainly, and in `make soak` once with a power loss at a random step. HOLDFAST_SEED chooses the step and the host.
"""
import os
import random
import re
import shlex
import sys
import time
from functools import partial

import pytest

from lab import TREE, expect, happens, run, wait_for, within
from lab.bare import BarePool
from lab.boards import IPMI, SECRET, toml
from lab.guest import Guest, LocalGuest
from lab.recovering import RecoveringPool
from lab.selection import repeats

def procedures():
    """The commands of each section that prints some in a block or in numbered steps, by 'DOCUMENT: heading'.

    Each row of the table of changes is a procedure of its own.
    """
    found = {}
    for path in set(TREE.glob("docs/how-to/*.md")) - {TREE / "docs/how-to/xcp-ng.md"}:
        name = path.stem
        is_block = is_step = False
        for line in path.read_text().splitlines():
            commands = []
            if line.lstrip().startswith("```"):
                is_block = not is_block
            elif is_block:
                commands = [line.split(" #")[0].strip().removeprefix("sudo ")]
            elif line.startswith("#"):
                section = f"{name}: {line.lstrip('#0123456789. ')}"
            elif name == "pool" and (row := re.match(r"\| (.*?) \| `(holdfast .*?)`", line)):
                found[f"pool: {row[1].replace('`', '')}"] = [row[2]]
            elif is_step := bool(re.match(r"\d+\. ", line) or is_step and line.startswith("   ")):
                commands = re.findall(r"[Rr]un `(.*?)`", line) + re.findall(r"and then `(.*?)`", line)
            for command in commands:
                if re.match(r"holdfast |systemctl ", command):
                    found.setdefault(section, []).append(command)
    return found


def run_web(pool):
    pool.virsh("lab1", "start", Guest(pool, "web").define("lab1").uuid)


def keep_web(pool):
    """The lab's guests ignore the power button, so they get little time to shut down."""
    if "web" not in pool.known():
        Guest(pool, "web").at_work("lab1")
        pool.set("stop-grace=2s")
    within(60, "its host has defined it", lambda: not pool.vm("web").get("awaitsHome"))
    return {"/srv/vms": str(pool.shared)}


def name_receiver(pool):
    pytest.importorskip("aiosmtpd")
    pool.spawn(*pool.on_network("lab1"), sys.executable, "-m", "aiosmtpd", "-n", "-l", "127.0.0.1:2525")
    settings = "type=mail", "from=pool@lab.example", "to=ops@lab.example", "url=smtp://127.0.0.1:2525"
    pool.holdfast("pool", "set", *(f"alerts.receivers.ops.{one}" for one in settings))
    within(60, "the mail server answers", lambda: pool.holdfast("alerts", "test"))


def define_examples(pool):
    names = {"ns1", "mail", "files", "firewall", "ns2", "db1", "database", "gateway", "hidden", "db2"} - pool.known().keys()
    if names:
        pool.protect(*(Guest(pool, name).define("lab1") for name in names))


def expect_removal(pool):
    pool.hosts.remove("lab3")


def bring_new_machine(pool):
    pool.bury("lab3")
    token = pool.token()["token"]
    pool.wipe("lab3")
    words = [pool.place("lab3"), *pool.token_words("lab3", token), *pool.setup("lab3")[2:]]
    return {"operator": "lab3", "...": shlex.join(map(str, words))}


def give_address(pool):
    pool.add_address("lab2", "10.77.0.12")
    return {"10.0.0.12": "10.77.0.12"}


def name_addresses(pool):
    return {"lab1=10.1.0.1 lab2=10.1.0.2": "lab1=10.77.1.1 lab2=10.77.1.2 lab3=10.77.1.3"}


def add_network(pool):
    pool.holdfast("pool", "network", "add", "backup", *(f"lab{n}=10.77.1.{n}" for n in (1, 2, 3)), "--yes")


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


# What has to be true before the first command, and the options of the lab. The function may return further examples
# with the words that replace them, and the host on which the operator types.
PLAYED = {
    "protect-vms: Reserve capacity for failures": (None, {}),
    "move-disks: Move the disks": (keep_web, {}),
    "manage-vms: Look at a VM": (keep_web, {}),
    "manage-vms: Start, stop, restart and migrate": (keep_web, {}),
    "manage-vms: Set a VM aside": (keep_web, {}),
    "manage-vms: Delete a VM": (keep_web, {}),
    "test-failures: Ask first": (keep_web, {}),
    "test-failures: Afterwards": (None, {}),
    "placement: Rebalance": (None, {}),
    "networks: The gate": (None, {}),
    "ups: Shut down on a UPS": (None, {}),
    "placement: Rules": (define_examples, {}),
    "placement: Racks": (None, {}),
    "placement: Bound VMs": (define_examples, {}),
    "protect-vms: Prove a failover": (lambda _: {" web": " vm-db"}, {}),
    "upgrade-libvirt: Upgrade libvirt and QEMU": (lambda _: {"NAME": "vm-db"}, {}),
    "maintenance: One host": (None, {}),
    "configure: Change a host's configuration": (None, {}),
    "maintenance: The whole pool": (None, {}),
    "lost-statefile: Replace a lost statefile": (RecoveringPool.wipe_statefile, {}),
    "lost-portal: Remove a dead iSCSI portal": (lose_portal, {"statefile": "iscsi", "why": "only iSCSI has portals"}),
    "move-statefile: Move the statefile": (None, {}),
    "review-an-outage: What happened last night": (None, {}),
    "pool: remove a host for good": (expect_removal, {}),
    "pool: replace a dead host": (bring_new_machine, {}),
    "pool: change an address": (give_address, {}),
    "pool: add a network": (name_addresses, {}),
    "pool: drop a network": (add_network, {}),
    "pool: rotate the key": (None, {}),
    "pool: replace a host key": (None, {}),
    "pool: change the times": (None, {}),
    "pool: change heartbeat.*, policy.* or fencing.*": (None, {}),
    "pool: change alerts.*, or a key without a section": (lambda _: {"KEY=VALUE": "parallel-moves=3"}, {}),
    "review-an-outage: The support bundle": (None, {}),
    "protect-vms: Protect a VM": (run_web, {}),
    "monitoring: Alerts by mail and webhook": (name_receiver, {}),
    "fence-agents: Set them up": (wire_board, {}),
}
# These make a pool, so they begin with bare hosts.
MAKING = ["pool: Make a pool", "storage: Create it", "pool: Make a pool again"]
# test_systemd.py plays the first, because a reboot needs systemd. test_mirrors.py, test_standby_checks.py and test_systems.py play the others.
ELSEWHERE = ["maintenance: Patch day", "mirrors: Split brain", "mirrors: Encrypt the link", "backups: Restore a VM", "backups: Restore a share",
             "selinux: Run with SELinux"]


def test_no_procedure_is_forgotten():
    assert sorted(procedures()) == sorted([*PLAYED, *MAKING, *ELSEWHERE])


def words_of(pool, command, host):
    """The command with the lab's names in place of the examples. It answers questions as an operator would."""
    examples = {"nfs://10.88.0.10/export/pool1": pool.second, "nfs://10.88.0.10/export/pool2": pool.second, "HOST": "lab2",
                "KEY=VALUE": "policy.removal-limit=9", "holdfast support-bundle": f"holdfast support-bundle --output {pool.work}/bundle.tar.gz",
                "4GiB": "64MiB"}
    for example, ours in {**examples, **pool.examples}.items():
        command = command.replace(example, ours)
    words = shlex.split(command)[1:]
    usage = run(pool.programs / "holdfast", *words[:words.index("--") if "--" in words else None], "--help", check=False).stdout
    options = ["--yes"] * ("--yes" in usage) + ["--config", pool.configuration(host)] * ("--config" in usage)
    if "--config" in words:
        options = []
    end = words.index("--") if "--" in words else len(words)
    return pool.command(host, *words[:end], *options, *words[end:])


def begin(pool, command):
    """Starts one step; a restart is done on one host after the other."""
    if command.startswith("holdfast"):
        return pool.begin(words_of(pool, command, pool.operator))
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
        result = pool.holdfast(*command.split()[1:], on=pool.operator, check=False, timeout=900)
        print(result.stdout)
        expect(result.returncode in (0, 3), f"'{command}' helps")
        # The host that ran `fence verify` may have died between its off and its on.
        if "Switch it on" in result.stdout and pool.power(command.split()[-1]) == "off":
            pool.power_on(command.split()[-1])


# These leave a pool on which the next one can be played, so they share labs.
WALKS = {"reading": ["protect-vms: Prove a failover", "networks: The gate", "upgrade-libvirt: Upgrade libvirt and QEMU",
                     "review-an-outage: What happened last night", "review-an-outage: The support bundle", "maintenance: One host",
                     "monitoring: Alerts by mail and webhook", "protect-vms: Protect a VM", "protect-vms: Reserve capacity for failures"],
         "changing": ["pool: rotate the key", "pool: replace a host key", "pool: change alerts.*, or a key without a section", "maintenance: The whole pool",
                      "pool: change heartbeat.*, policy.* or fencing.*", "configure: Change a host's configuration",
                      "pool: change an address", "pool: add a network", "move-statefile: Move the statefile", "pool: change the times"],
         "managing": ["move-disks: Move the disks", "manage-vms: Look at a VM", "test-failures: Ask first", "manage-vms: Start, stop, restart and migrate",
                      "manage-vms: Set a VM aside", "placement: Rebalance", "test-failures: Afterwards", "manage-vms: Delete a VM"],
         "placing": ["placement: Rules", "placement: Racks", "placement: Bound VMs"],
         "repairing": ["lost-statefile: Replace a lost statefile", "pool: drop a network", "fence-agents: Set them up"],
         "replacing": ["ups: Shut down on a UPS", "pool: replace a dead host", "pool: remove a host for good"]}
WALKS |= {name: [name] for name in PLAYED if name not in sum(WALKS.values(), [])}


def short(name):
    return re.sub(r"\W+", "-", name)


@pytest.mark.parametrize("walk", WALKS, ids=short)
def test_procedures(new_pool, walk):
    pool = new_pool(kind=RecoveringPool, **PLAYED[WALKS[walk][0]][1])
    for section in WALKS[walk]:
        play(pool, section, loses_power=False)


@pytest.mark.soak("test_procedures, and the swarm's faults during maintenance and changes")
@pytest.mark.parametrize("section", PLAYED, ids=short)
def test_a_power_loss_in_a_procedure(new_pool, section):
    play(new_pool(kind=RecoveringPool, **PLAYED[section][1]), section, loses_power=True)


def play(pool, section, loses_power):
    prepare = PLAYED[section][0]
    pool.examples = prepare and prepare(pool) or {}
    pool.operator = pool.examples.pop("operator", "lab1")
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
            if victim == pool.operator:
                job.kill()
            pool.power_off(victim)
            time.sleep(chance.uniform(1, 30))
            pool.power_on(victim)
            # A machine that has not joined yet has no daemon.
            if pool.configuration(victim).exists():
                pool.wait_for_daemons([victim])
        if fatal is None or step < fatal:
            expect(succeeds(job), f"'{command}' succeeds")
        elif not succeeds(job):
            # An operator waits for the host and tries again. The step may also be done already, so a refusal is no failure.
            any(time.sleep(20) or succeeds(begin(pool, command)) for _ in range(4))
    if "UPS" in section:
        # A lab host has no systemd that could power it off.
        for fault in "power-off", "power-on":
            pool.fault(fault, "all")
    if loses_power and not happens(90, pool.is_whole):
        follow_advice(pool)
    pool.wait_until_whole()
    assert pool.definitions.items() <= pool.known().items(), "no definition is lost"


def making_steps(pool, command):
    """The hosts on which a command is typed, each with a function that gives its words there."""
    force = ["--force"] * ("--force" in command)
    if "pool create" in command:
        return [("lab1", partial(pool.create_command, *force))]
    if "pool join" in command:
        def join(host):
            token = wait_for(120, "lab1 makes a token", lambda: pool.ask("pool", "tokens", "new", on="lab1"))["token"]
            return pool.join_command(host, token, *force)
        return [(host, partial(join, host)) for host in ("lab2", "lab3")]
    return [("lab1", partial(words_of, pool, command, "lab1"))]


@pytest.mark.pool(kind=BarePool, vms=0)
def test_from_one_host_to_a_pool(pool):
    """Holdfast's commands of that page. The lab brings its own export, shared folder and network."""
    web = LocalGuest(pool, "web", "lab1").define("lab1")
    pool.virsh("lab1", "start", "web")
    pool.examples = {"/srv/vms": str(pool.shared), "host2": "lab2"}
    for command in re.findall(r"^holdfast .*", (TREE / "docs/start/one-host-to-a-pool.md").read_text(), re.M):
        for host, words in making_steps(pool, command):
            result = run(*words(), check=False, timeout=300)
            print(f"{host}$ {command}\n{result.stdout}")
            assert result.returncode == (3 if "vm protect" in command else 0)
        if "pool join" in command:
            pool.hosts = list(pool.machines)
            pool.wait_until_whole()
    assert result.stdout.startswith("Protected")
    web.disk, = pool.shared.glob("web-vd*")
    pool.power_off("lab2")
    web.wait_until_running(besides="lab2")
    web.counts_on()


@pytest.mark.parametrize("section, power_loss", [
    *(pytest.param(section, None, id=f"{short(section)}-plainly") for section in MAKING),
    *(repeats(section, "at random", id=f"{short(section)}-with-a-power-loss") for section in MAKING),
    repeats("storage: Create it", "once configured", id="with-a-power-loss-once-configured"),
])
def test_making_a_pool(new_pool, section, power_loss):
    """The host on which a step runs loses power. Its operator types the command again."""
    is_again, commands = "again" in section, procedures()[section]
    pool = new_pool(kind=RecoveringPool if is_again else BarePool, vms=1)
    pool.examples = {"FILE": str(pool.work / "backup.json"), "nfs://10.88.0.10/export/pool1": pool.place("lab1")}
    steps = [(command, *step) for command in commands for step in making_steps(pool, command)]
    chance = random.Random(f"{os.environ.get('HOLDFAST_SEED', 1)} {section}")
    targets = [step for step in steps if step[0].startswith("holdfast pool create" if power_loss == "once configured" else "holdfast")]
    fatal = chance.choice(targets) if power_loss else None
    for step in steps:
        command, host, words = step
        print(f"{host}$ {command}")
        if command.startswith("systemctl stop"):
            pool.stop_services(*pool.machines)
            continue
        if "ha-disable" in command:
            pool.wait_until_whole()
            for vm in pool.definitions:
                pool.holdfast("vm", "stop", vm, "--force")
            within(60, "the VMs are off", lambda: not pool.guests())
        job = pool.begin(words())
        if step is fatal:
            if power_loss == "once configured":
                within(60, "the host is configured", pool.configuration(host).exists, every=0.01)
            else:
                time.sleep(chance.uniform(0, 2))
            print(f"{host} loses power")
            is_create_cut_short = "pool create" in command and job.poll() is None
            job.kill()
            pool.power_off(host)
            pool.power_on(host)
            # The statefile may be formatted by now, and its key lost. The refusal and the manual then ask for --force.
            force = ["--force"] * ("pool create" in command and not pool.configuration(host).exists())
            # The step may be done already, so a refusal is no failure.
            any(time.sleep(20) or succeeds(pool.begin([*words(), *force])) for _ in range(3))
            # The pool may exist, and not be enabled yet. The manual then asks for what `status` says.
            if is_create_cut_short and "holdfast pool ha-enable" in pool.holdfast("status", on=host, check=False).stdout:
                pool.holdfast("pool", "ha-enable", on=host)
        else:
            expect(succeeds(job), f"'{command}' succeeds")
    pool.hosts = sorted({host for _, host, _ in steps})
    if is_again:
        pool.expect_recovered()
    else:
        pool.wait_until_whole()
        pool.start_vms()
