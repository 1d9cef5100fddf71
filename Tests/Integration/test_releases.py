"""This version takes over the pool of each release (docs/reference/stability.md).

An archive in releases/ holds a lab pool that has lost power: its statefile and its hosts' files, with keys that guard nothing else.
Never change one. To add that of a new release, run this file as root, with the folder of its programs as the argument.
"""

import json
import sys
import tarfile
from pathlib import Path

import pytest

from lab import expect, run, within
from lab.bare import BarePool
from lab.crowd import MixedBuilds
from lab.guest import Guest
from lab.libvirt import LibvirtPool

RELEASES = Path(__file__).parent / "releases"
# The hosts' copies of the pool record are left out, so the VMs can only come from the statefile.
HOST_FILES = ["holdfast.toml", "host.key", "hardware_id", "state"]
LEFT_OUT = {"record.json", "flight", "hooks", "log", "cache", "lib", "libvirtd.conf", "qemu.conf"}


def contents(pool):
    return json.loads(pool.holdfast("pool", "export", "-").stdout)


def expect_kept(former, present, place="export"):
    """A later version may add keys."""
    if isinstance(former, dict):
        for key, value in former.items():
            expect_kept(value, present[key], f"{place}.{key}")
    elif isinstance(former, list):
        for index, pair in enumerate(zip(former, present, strict=True)):
            expect_kept(*pair, f"{place}.{index}")
    else:
        assert former == present, place


def running(pool):
    """The argument of each VM's `sleep`, without asking Holdfast."""
    pids = [pid for host in pool.hosts for pid in run("ip", "netns", "pids", f"hfl-{pool.name}-{host}").stdout.split()]
    return sorted(words[1] for pid, words in pool.processes("^/bin/sleep [0-9]d") if str(pid) in pids)


def restore(pool, version):
    pool.fault("power-off", "all")
    run("tar", "-xf", RELEASES / f"{version}.tar.xz", "-C", pool.work)
    run("dd", f"if={pool.work}/statefile", f"of={pool.root}/disks/statefile", "bs=1M", "conv=notrunc,sparse")
    pool.hosts = pool.machines
    for host in pool.hosts:
        file = pool.configuration(host)
        own = pool.local_settings(host) if file.exists() else pool.sample(host)
        run("cp", "-a", pool.work / host, pool.root)
        cgroups = [settings["fencing"]["guest-cgroup"] for settings in (pool.local_settings(host), own)]
        file.write_text(file.read_text().replace(*cgroups).replace("relmaker", pool.name))
    pool.fault("power-on", "all")


@pytest.mark.ci
@pytest.mark.pool(kind=BarePool, hosts=2)
def test_the_pool_of_the_first_release_is_taken_over(pool):
    """Its VMs are processes."""
    restore(pool, "1.0.0")
    within(180, "the VMs that were on run again", lambda: running(pool) == ["1d", "2d"] and pool.all_vms_run())
    expect_kept(json.loads((pool.work / "export.json").read_text()), contents(pool))
    pool.holdfast("vm", "start", "spare", on="lab2")
    expect(running(pool) == ["1d", "2d", "3d"], "the pool takes a change")


class KeptPool(LibvirtPool):
    """Its definitions name their disks, so these have the same path in every lab."""
    defaults = {**LibvirtPool.defaults, "hosts": 2, "profile": "default"}
    shared = Path("/var/tmp/holdfast-release-disks")

    def before_boot(self):
        run("sh", "-c", f"umount -l {self.shared}; rmdir {self.shared}", check=False)
        super().before_boot()
        self.guests_by_name = {name: Guest(self, name, disk=self.shared / name) for name in ("db", "web", "spare")}
        for guest in self.guests_by_name.values():
            guest.disk.write_bytes(bytes(512 << 10))


@pytest.mark.libvirt
@pytest.mark.pool(kind=KeptPool)
@pytest.mark.parametrize("version", ["2.0.0"])
def test_the_pool_of_a_release_is_taken_over(pool, version):
    restore(pool, version)
    db, web, spare = pool.guests_by_name.values()
    for guest in db, web:
        # Without its host's copy of the record, a VM waits for the operator's word on its disks.
        within(120, "it waits", lambda: "needs the operator" in pool.vm(guest.name)["note"])
        pool.holdfast("vm", "start", guest.name, "--force")
        guest.counts_on(180)
    expect_kept(json.loads((pool.work / "export.json").read_text()), contents(pool))
    assert any(outage["cause"] == "crashed" for outage in pool.ask("history", "--since", "2026-12-01")["outages"])
    pool.holdfast("vm", "start", "spare", on="lab2")
    spare.counts_on()


def keep_release(programs):
    with KeptPool(programs, "relmaker") as pool:
        db, web, spare = pool.guests_by_name.values()
        db.at_work("lab1")
        web.at_work("lab2")
        pool.protect(spare.define("lab1"))
        pool.holdfast("vm", "set", "web", "order=2", "on-host-shutdown=restart")
        pool.holdfast("rule", "add", "spread", "db", "web", "--apart")
        pool.set("stop-grace=10min", "ha-host-failures-to-tolerate=1")
        run("kill", "-KILL", *db.emulators())
        within(60, "db has had an outage", lambda: any("ended" in one for one in pool.ask("history")["outages"]))
        (pool.work / "export.json").write_text(json.dumps(contents(pool), indent=1))
        version = pool.holdfast("--version").stdout.strip()
        pool.fault("power-off", "all")
        with tarfile.open(RELEASES / f"{version}.tar.xz", "x:xz") as archive:
            archive.add(pool.work / "export.json", "export.json")
            archive.add(pool.root / "disks/statefile", "statefile")
            for name in (f"{host}/{file}" for host in pool.hosts for file in HOST_FILES):
                archive.add(pool.root / name, name, filter=lambda entry: None if Path(entry.name).name in LEFT_OUT else entry)


if __name__ == "__main__":
    keep_release(sys.argv[1])


class UpgradedPool(MixedBuilds, LibvirtPool):
    pass


@pytest.mark.libvirt
def test_guests_move_and_fail_over_during_an_upgrade(new_pool, programs, former_programs):
    """The master is upgraded last. The former build runs without a hook, because the tree has only the new one."""
    pool = new_pool(kind=UpgradedPool, product=former_programs, profile="default")
    hook = pool.hook("lab1").read_text()
    for host in pool.hosts:
        pool.hook(host).write_text("#!/bin/sh\n")
    guest = Guest(pool, "db").on_nbd().at_work("lab2")
    pool.install(programs, "holdfast", "holdfastd", "holdfast-manager")

    def upgrade(host):
        emulators = guest.emulators()
        for program, request in ("holdfastd", "-HUP"), ("holdfast-manager", "-TERM"):
            pid = pool.pid(host, program)
            run("kill", request, pid)
            within(60, "the new program runs", lambda: pool.pid(host, program) != pid and pool.is_whole())
        pool.hook(host).write_text(hook)
        assert guest.emulators() == emulators

    upgrade("lab3")
    assert guest.migrate_by_hand("lab2", "lab3", "--persistent")
    guest.wait_until_running(besides="lab2")
    guest.fail_over()
    pool.heal()
    upgrade("lab2")
    upgrade("lab1")
    within(60, "the hosts without that VM use the gate", lambda: sum(bool(host.get("isGated")) for host in pool.status()["hosts"]) >= 2)
    guest.fail_over()
    guest.counts_on()
    assert not any("damaged" in pool.log(host, "holdfast-manager") for host in pool.hosts)
