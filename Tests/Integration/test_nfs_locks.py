"""The locks of dead hosts on a real nfs-ganesha with its default lease of 60 s.

The lab's hosts cannot mount NFS. So lab/nfs/client.py takes their locks, and each manager is shown a mount table and a host name.
"""

import fcntl
import time

import pytest

from lab import Broken, expect, run, within
from lab.boards import ADDRESS
from lab.nfs import client
from lab.nfs.server import ganesha
from lab.fencing import FencingPool

pytestmark = [pytest.mark.pool(kind=FencingPool), pytest.mark.needs("ganesha.nfsd")]


class Export:
    def __init__(self, pool):
        self.pool, self.folder = pool, pool.work / "export"
        self.folder.mkdir()
        ganesha(pool, self.folder)

    def mount(self, names=None, version="4.2"):
        """Shows each manager a mount of the export, and waits until the pool record has it."""
        self.pool.restart_managers()
        self.version, self.names = version, {host: host for host in self.pool.hosts} | (names or {})
        for host in self.pool.hosts:
            self.pool.show_mount(host, self.names[host], version, ADDRESS)
        within(60, "every host reports its mount",
               lambda: self.pool.holdfast("host", "list", "--json").stdout.count(f"Linux NFSv{version} ") == len(self.pool.hosts))

    def lock(self, host):
        (self.folder / host).touch()
        within(30, f"{host} locks its file", lambda: run(
            *self.pool.on_network(host), client.__file__, ADDRESS, self.version[-1],
            f"Linux NFSv{self.version} {self.names[host]}", "disks", host))
        expect(self.is_locked(host), f"the server holds the lock of {host}")

    def is_locked(self, host):
        with open(self.folder / host, "r+") as file:
            try:
                fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except OSError:
                return True
        return False

    def must_keep(self, hosts):
        for host in hosts:
            if not self.is_locked(host):
                raise Broken(f"the lock of {host} was taken away")


def test_dead_locks(pool):
    """A dead host's lock is kept until its certificate, and freed long before the lease ends. Other hosts keep theirs."""
    export = Export(pool)
    for version, role in (("4.2", "member"), ("4.1", "master")):
        export.mount(version=version)
        host = pool.master() if role == "master" else pool.other()
        for each in pool.hosts:
            export.lock(each)
        begun = time.time()
        pool.power_off(host)
        while export.is_locked(host):
            expect(time.time() < begun + 45, "the lock is freed before the lease runs out")
            time.sleep(0.02)
        freed = time.time()
        export.must_keep(set(pool.hosts) - {host})
        pool.told("locks-released", f"Linux NFSv{version} {host}", begun)
        delay = freed - pool.events("certified", begun)[0]["wallMilliseconds"] / 1000
        print(f"  NFSv{version}, the {role} is lost: its lock is free after {freed - begun:.1f} s, {delay:.2f} s after the certificate")
        # The event's time is taken a moment after the certificate.
        if delay < -0.2:
            raise Broken("the lock was freed before the certificate")
        pool.heal()
        for each in pool.hosts:
            (export.folder / each).unlink()


def test_living_locks(pool):
    """No lock is taken from a host that has left cleanly, or from one that has the same name as a dead host."""
    export = Export(pool)
    master = pool.master()
    host, twin = pool.other(master), pool.other(pool.other(master))
    export.mount()
    export.lock(host)
    pool.holdfast("host", "maintenance", "on", host)
    within(40, f"{host} has left", lambda: '"left"' in pool.holdfast("host", "list", "--json", on=master).stdout)
    time.sleep(5)
    export.must_keep([host])
    pool.holdfast("host", "maintenance", "off", host, on=master)
    pool.wait_until_whole()

    export.mount({host: "same", twin: "same"})
    export.lock(twin)
    pool.power_off(host)
    pool.told("locks-kept", f"{twin} has the same client name or address")
    export.must_keep([twin])
