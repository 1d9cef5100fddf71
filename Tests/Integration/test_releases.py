"""This version takes over the pools of 3.x. Of 2.0.0 it takes only the export (docs/how-to/upgrade.md).

An archive in releases/ holds a lab pool that has lost power: its statefile and its hosts' files, with keys that guard nothing else.
Never change one. To add that of a new release, run this file as root, with the folder of its programs as the argument.
"""

import json
import sys
import tarfile
from pathlib import Path

import pytest

from lab import run, within
from lab.bare import setup_words
from lab.crowd import MixedBuilds
from lab.guest import FileGuest, Guest
from lab.pool import EmptyPool

RELEASES = Path(__file__).parent / "releases"
# The hosts' copies of the pool record are left out, so the VMs can only come from the statefile.
HOST_FILES = ["holdfast.toml", "host.key", "hardware_id", "state"]
LEFT_OUT = {"record.json", "flight", "hooks", "log", "cache", "lib", "libvirtd.conf", "qemu.conf"}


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


def restore(pool, version):
    pool.fault("power-off", "all")
    run("tar", "-xf", RELEASES / f"{version}.tar.xz", "-C", pool.work)
    run("dd", f"if={pool.work}/statefile", f"of={pool.root}/disks/statefile", "bs=1M", "conv=notrunc")
    pool.hosts = pool.machines
    for host in pool.hosts:
        file = pool.configuration(host)
        own = pool.local_settings(host) if file.exists() else pool.sample(host)
        run("cp", "-a", pool.work / host, pool.root)
        cgroups = [settings["fencing"]["guest-cgroup"] for settings in (pool.local_settings(host), own)]
        file.write_text(file.read_text().replace(*cgroups).replace("relmaker", pool.name))
    pool.fault("power-on", "all")


class KeptPool(EmptyPool):
    """Its definitions name their disks, so these have the same path in every lab. Only one such lab can run at a time."""
    defaults = {**EmptyPool.defaults, "hosts": 2}
    shared = Path("/var/tmp/holdfast-release-disks")

    def before_boot(self):
        run("sh", "-c", f"umount -l {self.shared}; rmdir {self.shared}", check=False)
        super().before_boot()
        self.guests_by_name = {name: FileGuest(self, name, disk=self.shared / name) for name in ("db", "web", "spare")}
        for guest in self.guests_by_name.values():
            guest.disk.write_bytes(bytes(512 << 10))


def expect_refusal(pool):
    """The daemon refuses the host's file first. Without the keys that are gone, it refuses the statefile."""
    for host in pool.hosts:
        within(60, f"the log of {host} names the way", lambda: "holdfast pool import" in pool.log(host))
        run("sed", "-i", "/^driver /d; /^guest-directory /d", pool.configuration(host))
    for host in pool.hosts:
        within(60, f"{host} names the way", lambda: "holdfast pool import" in pool.status(host)["statefile"].get("error", ""))
        assert not pool.status(host)["fencing"]["isArmed"]


@pytest.mark.xdist_group("release-disks")
@pytest.mark.pool(kind=KeptPool, statefile="file", why="the archive holds a file")
def test_the_statefile_of_version_2_is_refused(pool):
    restore(pool, "2.0.0")
    expect_refusal(pool)
    run("cmp", pool.work / "statefile", pool.root / "disks/statefile")
    assert not any(guest.emulators() for guest in pool.guests_by_name.values())


@pytest.mark.xdist_group("release-disks")
@pytest.mark.pool(kind=KeptPool, statefile="file", why="the archive holds a file")
@pytest.mark.parametrize("version", ["3.0.0"])
def test_the_pool_of_a_release_is_taken_over(pool, version):
    restore(pool, version)
    db, web, spare = pool.guests_by_name.values()
    for guest in db, web:
        # Without its host's copy of the record, a VM waits for the operator's word on its disks.
        within(120, "it waits", lambda: "needs the operator" in pool.vm(guest.name)["note"])
        pool.holdfast("vm", "start", guest.name, "--force")
        guest.counts_on(180)
    expect_kept(json.loads((pool.work / "export.json").read_text()), pool.backup())
    assert any(outage["cause"] == "crashed" for outage in pool.ask("history", "--since", "2026-12-31")["outages"])
    pool.holdfast("vm", "start", "spare", on="lab2")
    spare.counts_on()


def keep_release(programs):
    with KeptPool(programs, "relmaker", statefile="file") as pool:
        db, web, spare = pool.guests_by_name.values()
        db.at_work("lab1")
        web.at_work("lab2")
        pool.protect(spare.define("lab1"))
        pool.holdfast("vm", "set", "web", "order=2", "on-host-shutdown=restart")
        pool.holdfast("rule", "add", "spread", "db", "web", "--apart")
        pool.set("stop-grace=10min", "ha-host-failures-to-tolerate=1")
        run("kill", "-KILL", *db.emulators())
        within(60, "db has had an outage", lambda: any("ended" in one for one in pool.ask("history")["outages"]))
        (pool.work / "export.json").write_text(json.dumps(pool.backup(), indent=1))
        version = pool.holdfast("--version").stdout.strip()
        pool.fault("power-off", "all")
        with tarfile.open(RELEASES / f"{version}.tar.xz", "x:xz") as archive:
            archive.add(pool.work / "export.json", "export.json")
            archive.add(pool.root / "disks/statefile", "statefile")
            for name in (f"{host}/{file}" for host in pool.hosts for file in HOST_FILES):
                archive.add(pool.root / name, name, filter=lambda entry: None if Path(entry.name).name in LEFT_OUT else entry)


if __name__ == "__main__":
    keep_release(sys.argv[1])


class FormerPool(MixedBuilds, EmptyPool):
    def exchange_services(self, programs):
        """The lab has no systemctl. Its services now wait until a command has replaced their file, and then run `programs`."""
        for name in "holdfastd", "holdfast-manager":
            (self.work / name).unlink()
            (self.work / name).write_text('#!/bin/sh\nuntil [ -e "$2.old" ] && [ "$2" -nt "$2.old" ]; do sleep 0.2; done\n'
                                          f'exec {programs / name} "$@"\n')
            (self.work / name).chmod(0o755)
            for host in self.hosts:
                pid = self.pid(host, name)
                run("kill", pid)
                within(30, f"{name} has ended", lambda: not Path(f"/proc/{pid}").exists())
        self.install(programs, "holdfast")

    def set_up(self, host, *words):
        """`words` end where the command takes the statefile."""
        own = self.sample(host)
        place = own["statefile"].get("url") or own["statefile"]["path"]
        return run(*self.command(host, "pool", *words, place, "--force", *setup_words(own, self.configuration(host)))).stdout


def test_the_way_from_version_2_stops_no_vm(new_pool, programs, former_programs):
    """The former build runs without a hook, because the tree has only the new one."""
    pool = new_pool(kind=FormerPool, product=former_programs)
    hook = pool.hook("lab1").read_text()
    for host in pool.hosts:
        pool.hook(host).write_text("#!/bin/sh\n")
    db, web = Guest(pool, "db").at_work("lab2"), FileGuest(pool, "web").at_work("lab1")
    spare = FileGuest(pool, "spare").define("lab3")
    pool.protect(spare)
    pool.holdfast("vm", "set", "web", "order=2")
    pool.set("stop-grace=10min")
    emulators, file = (db.emulators(), web.emulators()), pool.work / "export.json"

    pool.holdfast("pool", "export", file)
    pool.disable()
    pool.exchange_services(programs)
    for host in pool.hosts:
        pool.hook(host).write_text(hook)
    text = pool.set_up("lab1", "create", "--network", "10.77.0.0/24", "--uses", 2, "--statefile")
    for host in "lab2", "lab3":
        pool.set_up(host, "join", "--token", text.split("--token ")[1].split()[0])
    pool.holdfast("pool", "import", file, "--yes", timeout=300)

    within(120, "the pool has found its VMs", lambda: [pool.vm(name)["state"] for name in ("db", "web")] == ["running"] * 2)
    pool.wait_until_whole()
    assert (db.emulators(), web.emulators()) == emulators and not spare.emulators()
    former = json.loads(file.read_text())
    # The new pool has its own networks.
    del former["configuration"]
    expect_kept(former, pool.backup())
    pool.holdfast("vm", "start", "spare")
    spare.counts_on()
    db.fail_over()
    db.counts_on()
