"""What every command prints in every state of a host. With -s, pytest shows all of it."""

import re
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest

from lab import expect, run, wait_for, within
from lab.bare import BarePool
from lab.guest import Guest
from lab.schemas import Schemas

# Each command in a form that leaves the state as it is: a question, a dry run, a request without effect, or one
# that lacks its confirmation.
LINES = """
status; status --verbose; why lab1; why web; events --last 3; metrics
vm list; history; vm protect web; vm release none; vm test-failover web; vm set web order=0 --wait 2; vm start web --wait 2; vm stop none
mirror list; mirror grow web --size 1GiB; mirror choose web --host lab1; mirror remove /dev/drbd1
vm show web; vm restart none; vm move-disk none --to /srv; vm move-disk web --cancel --wait 2
vm migrate none; vm remove web; vm allow-start web; rule list; rule add apart none other --apart; rule remove none
host list; host maintenance on --dry-run; host what-if lab1; host set lab1 rack= --wait 2
host fence lab1; host confirm-dead lab1 --by test; host confirm-off lab1; host clear-quarantine
host emergency-ha-disable --by test; fence list; fence test lab1; fence verify lab1; alerts status; alerts test
pool create; pool join /none CONFIG; pool check; pool status; pool status --fail lab1; pool get; pool versions
pool set stop-grace=9s --dry-run --wait 2; pool ha-enable --check; pool ha-disable; pool rebalance --dry-run; pool reboot --dry-run
pool tokens list; pool tokens new --uses 0; pool tokens revoke none; pool remove lab1; pool key rotate; pool shutdown
pool network add spare lab1=10.1.0.1; pool network drop none; pool network address lab1 10.77.0.1
pool export -; pool import /none; pool set-master none; pool force-form --by test
pool recover --statefile /none --dry-run CONFIG; statefile move /none/statefile --dry-run CONFIG
statefile dump CONFIG; statefile check --rounds 1 CONFIG; watchdog info CONFIG; gate test
support-bundle --flight; xapi status
""".strip().replace("\n", "; ").split("; ")
# These would act on the machine that runs the tests.
LEFT_OUT = {"watchdog test", "xapi install", "xapi uninstall"}
JARGON = r"(?i:epoch|incarnation|\bslots?\b|\bview\b|netOK)|\[[A-Z]+-\w+\]|\b(Ts|Tn|D|G|W)\b"

# For each state: what no command may say, and the exit status and a pattern for some lines.
STATES = {
    "no pool": ("systemctl (?!mask)|does not answer", {
        "status": (69, "in no pool.*pool create.*pool join"), "vm protect web": (69, "in no pool"),
        "statefile dump CONFIG": (65, "in no pool")}),
    "disarmed": ("enabling|left out by|stays on", {
        "status": (3, r"\AHigh availability is off.*pool ha-enable.*lab1 +0 +not armed"),
        "pool status": (75, "ha-enable"), "pool ha-enable --check": (0, "lab3"),
        "host list": (0, "lab1 +disabled"), "metrics": (0, r'state="disabled"[^\n]*} 1')}),
    "member": ("is enabling|is disabled|is down", {
        "status": (0, r"\AProtected\n  1 of 1 VM runs. No VM is left unprotected.\n  2 hosts may fail."),
        "status --verbose": (0, "incarnation"), "why web": (0, "web is running on lab3"),
        "vm stop none": (66, "none"), "host fence lab1": (64, "pass --yes"),
        "host clear-quarantine": (0, "was not staying out")}),
    "in maintenance": ("lost its storage|storage lost|is not heard", {
        "status": (3, r"\AThis host is in maintenance.*host maintenance off"),
        "host what-if lab1": (1, "cannot judge"), "pool ha-enable --check": (1, "cannot judge"),
        "host list": (0, "lab3[^\n]*is in maintenance")}),
    "without storage": ("lab[12] has lost its storage", {
        "status": (3, r"\AProtection is reduced.*cannot be used.*Repair this host's path")}),
    # The manager of such a host takes the pool for enabling, so the command must say that it cannot judge.
    "joining": (r"(?s)\A(?!.*cannot judge).*is enabling|has lost its storage", {
        "status": (3, r"\AThis host is not protected.*has not joined yet.*does not hear")}),
}


class Walk:
    """Runs the commands on lab3."""

    def __init__(self, pool):
        self.pool, self.schemas, self.faults = pool, Schemas(pool.programs, pool.work / "schemas"), []
        assert set(self.schemas.commands) - LEFT_OUT == set(map(self.schemas.command_of, LINES))

    def run(self, line, state=None, **options):
        if state == "no pool":
            # The usual places, but never those of this machine.
            hide = 'mount -t tmpfs none /run && { [ ! -d /etc/holdfast ] || mount -t tmpfs none /etc/holdfast; } && exec "$@"'
            words = ["unshare", "-mn", "env", "-u", "HOLDFAST_RUN_DIRECTORY", "sh", "-c", hide, "sh",
                     self.pool.programs / "holdfast", *line.replace("CONFIG", "").split()]
        else:
            words = self.pool.command("lab3", *line.replace("CONFIG", f"--config {self.pool.configuration('lab3')}").split())
        return run(*words, **{"check": False, "timeout": 120, **options})

    def json(self, line, check=True):
        command = self.schemas.command_of(line)
        self.schemas.check(line, self.run(line.replace(command, f"{command} --json", 1), stderr=subprocess.PIPE, check=check).stdout)

    def visit(self, line, state):
        result = self.run(line, state)
        if result.returncode in (0, 3) and state != "no pool" and self.schemas.command_of(line) in self.schemas.validators:
            self.json(line, check=False)
        return result

    def reach(self, pattern, on="lab3"):
        def shows():
            text = self.pool.holdfast("status", on=on, check=False).stdout
            expect(re.search(pattern, text, re.S), text)
            return text
        text = wait_for(120, f"the status of {on} has {pattern}", shows, every=1)
        print(f"[{on}] {text}")
        if re.search(JARGON, text):
            self.faults.append(text)

    def through(self, state):
        never, wanted = STATES[state]
        if state != "no pool":
            self.reach(wanted["status"][1])
        with ThreadPoolExecutor(6) as threads:
            results = dict(zip(LINES, threads.map(lambda line: self.visit(line, state), LINES)))
        for line, result in results.items():
            text = result.stdout
            note = f"[{state}] $ holdfast {line} -> {result.returncode}\n{text[:1500]}"
            print(note)
            status, pattern = wanted.get(line, (result.returncode, ""))
            is_present = not line.startswith(("metrics", "events", "xapi"))
            advice = re.findall(r"'holdfast (\w[^']*)'", " ".join(text.split()))
            rules = {
                "it ends as documented, and says something": result.returncode in (0, 1, 3, 64, 65, 66, 69, 73, 75) and text.strip(),
                "it shows no internals": not re.search(r"Optional\(|no reason given|Unknown option|Unexpected argument", text),
                "it explains in the operator's words": not (line.startswith("why") and re.search(JARGON, text)),
                "the commands that it advises exist": all(map(self.schemas.knows, advice)),
                "it says what this state calls for": result.returncode == status and re.search(pattern, text, re.S),
                "it does not contradict this state": not (is_present and re.search(never, text.split("oldest first")[0]))}
            self.faults += [f"NOT SO: {rule}: {note}" for rule, holds in rules.items() if not holds]


@pytest.mark.pool(kind=BarePool)
def test_every_command_in_every_state(pool):
    walk = Walk(pool)
    walk.through("no pool")
    local = [word for word in pool.setup("lab1") if word != "--yes"]
    asked = run(*pool.command("lab1", "pool", "create", "--statefile", "/dev/shm/none", *local, "--network", "10.77.0.0/24"), check=False)
    assert "is on a local file system" in asked.stdout

    token = pool.create("--disarmed")
    for force in [], ["--force"]:
        second = run(*pool.command("lab2", "pool", "create", "--statefile", pool.place("lab2"), "--network", "10.77.0.0/24",
                                   *pool.setup("lab2"), *force), check=False).stdout
        expect("holdfast pool join" in second and "ha-disable" not in second and "--force" not in second, second)
    for host in "lab2", "lab3":
        walk.schemas.check("pool join", pool.join(host, token, "--json"))
    within(60, "the hosts hear each other", lambda: walk.run("pool ha-enable --check", check=True), every=1)
    walk.through("disarmed")

    walk.json("pool ha-enable")
    Guest(pool, "web").protect("lab3")
    walk.through("member")
    assert "delay-not-measured" not in walk.run("pool check").stdout
    for line in "pool tokens new", "rule add near web --hosts lab3", "rule remove near", "pool set stop-grace=9s --yes":
        walk.json(line)
    Guest(pool, "other").protect("lab1")
    for line, state in ("vm migrate other --host lab2", "running"), ("vm stop other --force", "running"), ("vm remove other --yes", "off"):
        within(60, f"the other VM is {state}", lambda: pool.vm("other")["state"] == state)
        walk.json(line)

    assert "lab3 is empty and has left" in walk.run("host maintenance on", check=True).stdout
    walk.through("in maintenance")
    walk.reach(r"\AProtected.*1 more host may fail.*lab3 +0 +in maintenance", on="lab1")
    walk.json("host maintenance off --move-back")
    assert pool.status("lab3")["phase"] == "member", "the command waits until the host has joined"
    walk.reach(r"this host\) +1 +ok")
    within(60, "its VM has migrated back", lambda: pool.vm("web")["note"] == "runs on lab3")

    pool.power_off("lab3")
    walk.reach(r"lab3 +0 +off.*lab3 stopped answering .*at [\d:]{8} \S+\. After \d+ s the pool went on without it. web restarted on lab", on="lab1")
    pool.fault("cut-network", "lab3", "--silent")
    pool.power_on("lab3")
    walk.through("joining")

    pool.fault("restore-network", "lab3")
    walk.reach(r"\AProtect(ed|ion is starting)")
    pool.fault("cut-storage", "lab3", "--error")
    walk.through("without storage")
    pool.heal()
    for line in "pool set-master lab2", "pool ha-disable --yes":
        walk.json(line, check=False)
    print("answers that fit their schemas:", len(walk.schemas.seen), "not seen:", sorted(set(walk.schemas.validators) - walk.schemas.seen))
    assert not walk.schemas.faults, "\n".join(walk.schemas.faults)
    expect(not walk.faults, "\n".join(walk.faults))
    assert len(walk.schemas.seen) >= 35


@pytest.mark.pool(hosts=2, vms=2)
def test_a_soft_reboot_ends_the_maintenance_of_its_shutdown(pool):
    """systemd stops the units as for any shutdown and starts them again, but the kernel's boot id stays."""
    pool.wait_until_whole()
    pool.holdfast("host", "leave", "--shutdown", "--wait", 60, on="lab2")
    pool.fault("kill-manager", "lab2")
    pool.fault("kill-daemon", "lab2")
    within(90, "the maintenance is over", lambda: not pool.ask("pool", "status")["maintenance"])
    pool.wait_until_whole()
    assert not pool.resets()
