"""The statefile in RADOS: its quarantine, its child process and its commands. test_ceph.py has the faults of Ceph."""

import time

import pytest

from lab import run, within
from lab.ceph import CephPool


class RadosPool(CephPool):
    defaults = {**CephPool.defaults, "vms": 1}

    def clients(self, host, purpose="rounds"):
        prefix = f"client/{purpose}/{self.hosts.index(host)}/"
        keys = self.tool("rados", "-p", "rbd", "listomapkeys", "holdfast").stdout.split()
        return {key.removeprefix(prefix) for key in keys if key.startswith(prefix)}

    def blocklist(self):
        return set(self.ceph("osd dump")["blocklist"])

    def child(self, host):
        (pid, _), = self.processes(f"holdfast-ceph statefile-1 .*{self.root}/.* rounds/{self.hosts.index(host)}$")
        return pid

    def expect_succession(self, host, fault, purpose="rounds"):
        before, begun = self.clients(host, purpose), time.monotonic()
        assert len(before) == 1
        fault()
        within(120, "a new client has taken over", lambda: not self.clients(host, purpose) & before)
        print(f"  taken over after {time.monotonic() - begun:.1f} s")
        assert before <= self.blocklist()
        self.wait_until_whole()

    def operate(self, *words, **options):
        return run(*self.command("lab1", *words, "--config", self.configuration("lab1")), **options)

    def findings(self):
        return {finding["code"] for finding in self.ask("pool", "check", check=False)["findings"]}


pytestmark = [pytest.mark.ceph, pytest.mark.pool(kind=RadosPool, shared=True)]


def test_each_successor_blocklists_its_predecessor(pool):
    before = pool.guests()
    pool.expect_succession("lab1", lambda: pool.fault("kill-daemon", "lab1"))
    pool.expect_succession("lab1", lambda: pool.fault("kill-manager", "lab1"), "records")
    for signal in "-KILL", "-STOP":
        pool.expect_succession("lab2", lambda: run("kill", signal, pool.child("lab2")))
    pool.expect_succession("lab3", lambda: pool.ceph("osd blocklist", blocklistop="add", addr=pool.clients("lab3").pop()))
    assert pool.guests() == before and not pool.resets()


def test_a_restart_waits_for_the_monitors(pool):
    before = pool.daemon_run("lab3")
    for host in "lab1", "lab2":
        pool.signal(host, "ceph-mon", "STOP")
    # The last monitor serves until its lease ends.
    time.sleep(20)
    pool.signal("lab3", "holdfastd", "HUP")
    within(60, "the daemon says why it waits", lambda: "ceph quorum_status" in pool.log("lab3"))
    assert pool.daemon_run("lab3") == before
    for host in "lab1", "lab2":
        pool.signal(host, "ceph-mon", "CONT")
    within(120, "the daemon restarts", lambda: pool.daemon_run("lab3") != before)
    pool.wait_until_whole()
    assert not pool.resets()


def test_the_checks_know_ceph(pool):
    print(pool.operate("statefile", "check", "--rounds", 20).stdout)
    assert not pool.findings() & {"ceph-min-size", "ceph-access", "storage-stall"}
    pool.ceph("osd pool set", pool="rbd", var="min_size", val="3")
    pool.ceph("config set", who="global", name="osd_heartbeat_grace", value="200")
    assert pool.findings() >= {"ceph-min-size", "storage-stall"}
    pool.ceph("osd pool set", pool="rbd", var="min_size", val="2")
    pool.ceph("config rm", who="global", name="osd_heartbeat_grace")


def test_a_daemon_that_may_not_blocklist_stays_in_quarantine(pool):
    def allow(mon):
        pool.ceph("auth caps", entity="client.libvirt", caps=["mon", mon, "osd", "profile rbd pool=rbd"])

    allow("allow r")
    assert "ceph-access" in pool.findings()
    pool.fault("kill-daemon", "lab2")
    within(60, "it names the command", lambda: "ceph auth caps" in pool.status("lab2")["statefile"].get("lateWriteWait", ""))
    allow("profile rbd")
    within(60, "its late-write wait ends", lambda: "lateWriteWait" not in pool.status("lab2")["statefile"])
    pool.wait_until_whole()
    assert not pool.resets()


def test_off_and_on_again(pool):
    """The second command follows at once, and must not find the pool still on."""
    pool.holdfast("pool", "ha-disable", "--yes")
    within(60, "the pool is enabled", lambda: pool.holdfast("pool", "ha-enable"))
    pool.wait_until_whole()
    assert not pool.resets()


def test_move_and_recover(pool):
    before, first = pool.guests(), pool.status()["statefile"]["path"]
    for place in first.replace("rbd/", "rbd/space/"), f"{pool.root}/disks/second-statefile", first:
        pool.operate("statefile", "move", place, "--yes")
        within(90, f"all hosts use {place}", lambda: {pool.status(host)["statefile"]["path"] for host in pool.hosts} == {place})
        pool.wait_until_whole()
    pool.objects.remove_object("holdfast")
    within(60, "no host has the statefile", lambda: not any(pool.status(host)["statefile"]["isLive"] for host in pool.hosts))
    pool.operate("pool", "recover", "--statefile", first, "--yes", "--by", "me")
    pool.wait_until_whole()
    assert pool.guests() == before and not pool.resets()


@pytest.mark.pool(ceph="separate")
def test_a_clone_blocklists_nobody(pool):
    before = pool.blocklist(), pool.clients("lab1")
    pool.fault("clone", "lab1", "--storage-only")
    within(60, "the clone has read its original's slot", lambda: pool.boot_id("lab1")[:8] in str(pool.status("lab1-clone")))
    time.sleep(30)
    assert (pool.blocklist(), pool.clients("lab1")) == before
    pool.fault("end-clone", "lab1")
