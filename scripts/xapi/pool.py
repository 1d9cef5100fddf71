"""Controls a lab of `holdfast-lab up --xapi` from outside."""

import json
import os
import re
import shutil
import sys
import tempfile
import time
from pathlib import Path

import liveset
from shared import STACKS, Refused, call, database, snapshot, uuid_of

TREE = Path(__file__).resolve().parents[2]
sys.path.append(str(TREE / "scripts/guests"))
from lab import Broken, Failed, expect, run, within

CONFIGURATION, EXTRAS = "/etc/xensource/xhad.conf", "/etc/xensource/holdfast.toml"
VMS = ["vm-db", "vm-web", "vm-batch"]


class Pool:
    """`speed` shortens the stand-in's polls and delays. HOLDFAST_BUNDLE names a bundle to use in place of the programs."""

    def __init__(self, programs, count=3, speed=5, name=None, options=()):
        self.programs, self.speed, self.options = Path(programs).resolve(), speed, options
        self.name = name or os.environ.get("HOLDFAST_LAB_ID", "xapi")
        self.root = Path("/run/holdfast-lab") / self.name
        self.hosts = [f"lab{number + 1}" for number in range(count)]

    def __enter__(self):
        self.links = Path(tempfile.mkdtemp(prefix="holdfast-xapi-"))
        for program in self.programs.glob("*holdfast*"):
            (self.links / program.name).symlink_to(program)
        if "HOLDFAST_BUNDLE" in os.environ:
            (self.links / "bundle").symlink_to(Path(os.environ["HOLDFAST_BUNDLE"]).resolve())
        self.control("up", "--xapi", "--hosts", len(self.hosts), "--binaries", self.links, *self.options)
        try:
            self.set_speed(self.speed)
            self.wait_for_xapi(*self.hosts)
        except BaseException:
            self.__exit__(*sys.exc_info())
            raise
        return self

    def __exit__(self, kind, *_):
        """A VM that ran twice, or a misleading answer, outweighs any other failure."""
        findings = json.loads(self.control("check", "--json", check=False).stdout)["findings"] + self.events("BROKEN")
        if kind or findings:
            logs = Path(f"{self.links}-logs")
            for host in self.hosts:
                shutil.copytree(self.root / host / "log", logs / host)
            for log in self.root.glob("*.log"):
                shutil.copy(log, logs)
            print(f"  logs: {logs}")
        self.control("down", check=False)
        shutil.rmtree(self.links)
        if findings:
            raise Broken(findings)

    def control(self, *words, check=True):
        return run(self.programs / "holdfast-lab", *words, "--id", self.name, check=check, cwd=TREE)

    def set_speed(self, speed):
        with database(self.root) as pool:
            pool["speed"] = speed

    def expect_disable(self):
        """Tells the stand-in that exit code 14 is now a right answer."""
        with database(self.root) as pool:
            pool["is_disabling"] = True

    def log(self, host):
        return (self.root / host / "log/holdfastd.log").read_text()

    def fault(self, *words):
        self.control("fault", *words)

    @property
    def coordinator(self):
        return snapshot(self.root)["coordinator"]

    def xe(self, method, *parameters, on=None):
        try:
            return call(self.root / (on or self.coordinator), method, *parameters)
        except (OSError, Refused) as error:
            raise Failed(f"xe {method}: {error}") from None

    def pids(self, host, pattern):
        inside = run("ip", "netns", "pids", f"hfl-{self.name}-{host}").stdout.split()
        return [pid for pid in run("pgrep", "-f", pattern, check=False).stdout.split() if pid in inside]

    def daemon(self, host):
        return self.pids(host, r"holdfastd --config \S+$")

    def signal(self, name, pids):
        run("kill", f"-{name}", *pids)

    def entry(self, host):
        """The command that enters a host's root folder."""
        pids = self.pids(host, r"dom0\.py")
        expect(pids, f"{host} is on")
        return ["nsenter", "-m", "-p", "-n", "-t", pids[0], "chroot", self.root / host / "root"]

    def inside(self, host, *words, code=0, says=""):
        result = run(*self.entry(host), *words, check=False)
        expect(result.returncode == code and says in result.stdout,
               f"{words} on {host} exits with {code} and says '{says}', not {result.returncode}: {result.stdout}")
        return result.stdout

    def script(self, host, name, *words, **expected):
        return self.inside(host, f"{STACKS}/holdfast/{name}", *words, **expected)

    def holdfast(self, host, *words, **expected):
        return self.inside(host, "/opt/holdfast/bin/holdfast", *words, **expected)

    def file(self, host, path):
        return self.root / host / "root" / path[1:]

    def configure(self, text, *hosts):
        """Adds to Holdfast's optional settings; without `hosts`, on all. Every other setting has its default."""
        for host in hosts or self.hosts:
            with self.file(host, EXTRAS).open("a") as extras:
                extras.write(text + "\n")

    def query(self, host):
        names = {uuid_of(name): name for name in self.hosts}
        answer = liveset.read(self.script(host, "ha_query_liveset"), names, uuid_of(host))
        return {key: sorted(names.get(value, value) for value in values) for key, values in answer.items()}

    def events(self, kind=None):
        log = self.root / "xapi.log"
        events = map(json.loads, log.read_text().split("\n")[:-1] if log.exists() else [])
        return [event for event in events if kind in (None, event["kind"])]

    def messages(self, name):
        """The bodies of Holdfast's messages with this name, which any coordinator has got."""
        start = f"HOLDFAST_{name}: "
        return [one["text"].removeprefix(start) for one in self.events("message") if one["text"].startswith(start)]

    def expect_messages(self, name, *phrases):
        """XAPI has got one message with this name for each phrase, and no other."""
        within(60, f"XAPI gets {len(phrases)} messages {name}", lambda: len(self.messages(name)) >= len(phrases))
        bodies = self.messages(name)
        expect(len(bodies) == len(phrases) and all(map(re.search, phrases, bodies)), f"the messages say {phrases}: {bodies}")

    def homes(self):
        return {name: vm["host"] for name, vm in snapshot(self.root)["vms"].items() if vm["protected"]}

    def boots(self):
        return {host["name"]: (host["bootCount"], host["power"]) for host in json.loads(self.control("status", "--json").stdout)["hosts"]}

    def enable(self, timeout=10, **changes):
        """Starts a VM on each host, as on a real pool, and then enables HA."""
        for name, host in zip(VMS, self.hosts):
            if name not in self.homes():
                self.xe("vm-start", name, on=host)
        self.xe("pool-ha-enable", timeout, changes)

    def evacuate(self, host):
        for name in [name for name, home in self.homes().items() if home == host]:
            self.xe("vm-shutdown", name, on=host)
            self.xe("vm-start", name, on=next(other for other in self.hosts if other != host))

    def upgrade(self, host):
        """Replaces the programs as a package does, and waits for the new daemon."""
        former = self.daemon(host)
        for program in [one for one in self.file(host, "/opt/holdfast").glob("*/*") if not one.is_symlink()]:
            os.rename(shutil.copy(program, program.with_name("new")), program)
        self.inside(host, "/opt/holdfast/bin/holdfast-cluster-stack", "restart")
        within(90, "a new daemon answers", lambda: not set(former) & set(self.daemon(host)) and self.query(host))

    def damage_slot(self, host):
        with open(self.root / "disks/statefile", "r+b") as statefile:
            statefile.seek(4096 * (1 + sorted(self.hosts, key=uuid_of).index(host)) + 64)
            statefile.write(b"damaged")
        within(10, "the damage is seen", lambda: self.holdfast(self.coordinator, "why", host, says="read as torn"))

    def wait_for_xapi(self, *hosts):
        for host in hosts:
            within(180, f"XAPI on {host} is ready", lambda: self.xe("state", on=host)["is_ready"])

    def wait_for_vms(self, besides=None):
        def write():
            report = json.loads(self.control("check", "--json", check=False).stdout)
            writing = {one["vm"]: one["host"] for one in report["runs"] if report["takenAt"] - one["lastIssued"] < 1e9}
            return writing == self.homes() and besides not in writing.values()
        return within(300, "every VM writes to its disk", write)

    def wait_until_whole(self):
        def is_whole(host):
            state = dict(is_ready=True, coordinator=self.coordinator, is_monitoring=True)
            return self.xe("state", on=host) == state and self.holdfast(host, "status") and host in snapshot(self.root)["live"]
        within(300, "the pool is whole", lambda: all(map(is_whole, self.hosts)))
        self.wait_for_vms()

    def survives(self, seconds, *fault):
        """Plays a fault that must reset no host and restart no VM."""
        before = self.boots(), self.events("start")
        if fault:
            self.fault(*fault)
        time.sleep(seconds)
        self.fault("heal")
        self.wait_until_whole()
        expect((self.boots(), self.events("start")) == before, f"{fault} resets no host and restarts no VM")


def play(work):
    """Returns the exit status: 0 passed; 1 a VM ran twice or XAPI was misled; 2 any other failure."""
    sys.stdout.reconfigure(line_buffering=True)
    try:
        work()
        return 0
    except (Failed, Broken) as error:
        print(f"  FAILED: {error}")
        return 1 if isinstance(error, Broken) else 2
