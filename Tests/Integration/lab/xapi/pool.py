"""Controls a lab of `holdfast-lab up --xapi` from outside."""

import json
import os
import re
import shutil
import time
from pathlib import Path

from lab import Broken, Failed, expect, run, within
from lab.base import Lab
from lab.xapi import liveset
from lab.xapi.shared import STACKS, Refused, call, database, snapshot, uuid_of

CONFIGURATION, EXTRAS = "/etc/xensource/xhad.conf", "/etc/xensource/holdfast.toml"
VMS = ["vm-db", "vm-web", "vm-batch"]
# With T = 10, D is 12.2 s.
LONGER_THAN_D = 15


class XAPIPool(Lab):
    """`speed` shortens the stand-in's polls and delays. `bundle` is the output of packaging/xcp/build.sh; the hosts then run it."""

    defaults = {"xapi": True, "statefile": "file", "why": "XAPI attaches the statefile, and passes its path"}
    needs = ("busybox",)

    def __init__(self, programs, name, speed=5, bundle=None, **options):
        super().__init__(programs, name, **options)
        self.speed, self.bundle = speed, bundle

    def before_boot(self):
        if self.bundle:
            links = self.options["binaries"] = self.work / "programs"
            links.mkdir()
            for program in self.programs.glob("*holdfast*"):
                (links / program.name).symlink_to(program)
            (links / "bundle").symlink_to(Path(self.bundle).resolve() / "tree")

    def after_boot(self):
        self.set_speed(self.speed)
        self.wait_for_xapi(*self.hosts)

    def check(self):
        """An answer that misleads XAPI is as bad as a VM that runs twice."""
        super().check()
        if findings := self.xapi_events("BROKEN"):
            raise Broken(findings)

    def set_speed(self, speed):
        with database(self.root) as pool:
            pool["speed"] = speed

    def expect_disable(self):
        """Tells the stand-in that exit code 14 is now a right answer."""
        with database(self.root) as pool:
            pool["is_disabling"] = True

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

    def cli(self, host, *words, **expected):
        """Runs `holdfast` in the host's root folder."""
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

    def xapi_events(self, kind=None):
        log = self.root / "xapi.log"
        events = map(json.loads, log.read_text().split("\n")[:-1] if log.exists() else [])
        return [event for event in events if kind in (None, event["kind"])]

    def ran(self, host, phrase):
        within(120, f"'{phrase}' on {host}", lambda: any(one["host"] == host and phrase in one["text"] for one in self.xapi_events()))

    def messages(self, name):
        """The bodies of Holdfast's messages with this name, which any coordinator has got."""
        start = f"HOLDFAST_{name}: "
        return [one["text"].removeprefix(start) for one in self.xapi_events("message") if one["text"].startswith(start)]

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
        within(10, "the damage is seen", lambda: self.cli(self.coordinator, "why", host, "--verbose", says="read as torn"))

    def wait_for_xapi(self, *hosts):
        for host in hosts:
            within(180, f"XAPI on {host} is ready", lambda: self.xe("state", on=host)["is_ready"])

    def wait_for_vms(self, besides=None):
        def write():
            report = json.loads(self.control("check", "--json", check=False).stdout)
            writing = {one["vm"]: one["host"] for one in report["runs"] if report["takenAt"] - one["lastIssued"] < 1e9}
            return writing == self.homes() and besides not in writing.values()
        return within(300, "every VM writes to its disk", write)

    def wait_until_whole(self, seconds=300):
        def is_whole(host):
            state = dict(is_ready=True, coordinator=self.coordinator, is_monitoring=True)
            return self.xe("state", on=host) == state and self.cli(host, "status") and host in snapshot(self.root)["live"]
        within(seconds, "the pool is whole", lambda: all(map(is_whole, self.hosts)))
        self.wait_for_vms()

    def survives(self, seconds, *fault):
        """Plays a fault that must reset no host and restart no VM."""
        before = self.boots(), self.xapi_events("start")
        if fault:
            self.fault(*fault)
        time.sleep(seconds)
        self.fault("heal")
        self.wait_until_whole()
        expect((self.boots(), self.xapi_events("start")) == before, f"{fault} resets no host and restarts no VM")
