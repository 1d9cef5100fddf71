"""A created pool with many VMs, and what it costs its iSCSI target."""

import re
import uuid
from collections import Counter
from pathlib import Path

from lab.bare import BarePool
from lab.commands import run, within


def add_crowd(pool, names, **fields):
    """Imports VMs without disks, which are off. A part of each definition does not compress."""
    def definition(name):
        return (f"<domain type='qemu'><name>{name}</name><uuid>{uuid.uuid4()}</uuid><memory unit='MiB'>8</memory>"
                f"<description>{'option ' * 100}</description><os><type arch='x86_64' machine='pc'>hvm</type></os>"
                "<devices><controller type='usb' model='none'/><memballoon model='none'/></devices></domain>")

    pool.restore([{"name": name, "memoryMiB": 8, "priority": "restart", "order": 0, "startDelaySeconds": 0, "isStarted": False,
                   "definition": definition(name), **fields} for name in names])


class MixedBuilds:
    """For a `Pool`: with `product`, the hosts run that build's programs, so that two builds meet the same lab."""

    def __init__(self, programs, name, product=None, **options):
        super().__init__(programs, name, **options)
        self.product = product

    def before_boot(self):
        super().before_boot()
        if self.product:
            lab, self.programs = self.programs, self.work
            self.options.update(binaries=self.work)
            self.install(lab, "*holdfast-lab*")
            self.install(self.product, "holdfast", "holdfastd", "holdfast-manager")

    def setup(self, host):
        """Before version 3, the guests' folder does not follow the state folder, and would be one of this machine."""
        is_old = self.product and re.search(r"\d+", run(Path(self.product, "holdfast"), "--version").stdout)[0] in ("1", "2")
        return super().setup(host) + [f"--set=manager.guest-directory={self.root / host}/state/guests"] * bool(is_old)

    def install(self, folder, *patterns):
        for program in (program for pattern in patterns for program in Path(folder).resolve().glob(pattern)):
            (self.work / program.name).unlink(missing_ok=True)
            (self.work / program.name).symlink_to(program)


class CrowdedPool(MixedBuilds, BarePool):
    defaults = {**BarePool.defaults, "statefile": "iscsi", "why": "tgt counts requests"}

    def grow(self, count, *words):
        if not self.hosts:
            self.join_token = self.create(*words)
        for host in self.machines[len(self.hosts):count]:
            # With --json, no check of the whole pool follows.
            self.join(host, self.join_token, "--json")

    def sleepers(self, host):
        """How many of the VMs run on a host, without asking Holdfast."""
        return sum(place == host for place, _ in self.guests().values())

    def wait_for_sleepers(self, count, seconds=900):
        def are_there():
            return sum(self.sleepers(host) for host in self.hosts if host not in self.away) == count
        within(seconds, f"{count} VMs run", are_there, every=2)

    def target(self, words):
        """Runs `tgtadm` for the statefile's target."""
        pid = next(pid for pid, _ in self.processes("^[^ ]*tgtd") if f"-{self.name}-" in run("ip", "netns", "identify", pid).stdout)
        return run("nsenter", "--target", pid, "--mount", "--net", "tgtadm", "--lld", "iscsi", "--mode", "target", "--tid", 1,
                   *words.split()).stdout

    def traffic(self):
        """The target's own counts, by logical unit and session."""
        rows = [list(map(int, line.split())) for line in self.target("--op stat").splitlines() if re.match(r"\s*\d", line)]
        return {(row[1], row[2]): Counter(read=row[3], reads=row[4], written=row[7], writes=row[8]) for row in rows}

    def traffic_since(self, before):
        return [counts - before.get(session, Counter()) for session, counts in self.traffic().items()]
