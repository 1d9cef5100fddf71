"""The statefile's server fails, or a host's death stalls the storage (docs/how-to/storage.md)."""

import time

import pytest

from lab import expect, happens, run, within
from lab.bare import BarePool
from lab.guest import FileGuest
from lab.pool import EmptyPool
from lab.selection import repeats

# The default place is outside the folders that each host has for itself.
SOCKET = "/run/gluster/glusterd.socket"


class GlusterPool(BarePool):
    """Each host runs its own glusterd, brick and FUSE client on the network `stor`. They end with the host."""

    needs = (*BarePool.needs, "glusterd", "glusterfs")

    def on_network(self, host):
        # The launcher is the first process with that name, and the host's own first process is its child.
        first = run("pgrep", "-P", self.pid(host, "holdfast-lab-host")).stdout.strip()
        return "nsenter", "--target", first, "--net", "--mount", "--pid"

    def place(self, host):
        return self.work / "mount/statefile"

    def after_boot(self):
        (self.work / "mount").mkdir(parents=True)
        addresses = {host: f"10.77.1.{host[3:]}" for host in self.machines}
        for host in self.machines:
            within(30, f"{host} has booted", lambda: run(*self.on_network(host), "true"))
            for name, folder in {"state": "/var/lib/glusterd", "run": "/run/gluster", "log": "/var/log/glusterfs"}.items():
                (self.work / host / name).mkdir(parents=True)
                run(*self.on_network(host), "mount", "--mkdir", "--bind", self.work / host / name, folder)
            run(*self.on_network(host), "glusterd", "--pid-file=/run/gluster/pid", f"--xlator-option=*.glusterd-sockfile={SOCKET}")
        command = (*self.on_network("lab1"), "gluster", "--mode=script", f"--glusterd-sock={SOCKET}")
        for host in self.machines[1:]:
            within(60, f"{host} is a peer", lambda: run(*command, "peer", "probe", addresses[host]))
        bricks = [f"{addresses[host]}:{self.work / host}/brick" for host in self.machines]
        within(60, "the volume is made", lambda: run(*command, "volume", "create", "ha", "replica", len(bricks), *bricks, "force"))
        # Without these two, GlusterFS answers O_DIRECT from its caches.
        run(*command, "volume", "set", "ha", "performance.strict-o-direct", "on", "network.remote-dio", "off")
        run(*command, "volume", "start", "ha")
        for host in self.machines:
            run(*self.on_network(host), "glusterfs", "--volfile-server", addresses[host], "--volfile-id", "ha", self.work / "mount")
            within(60, f"{host} can write", lambda: run(*self.on_network(host), "touch", self.work / "mount" / host))
            # libvirtd has its own mounts, and gets the new one at its next start.
            run("kill", self.pid(host, "libvirtd"))
        super().after_boot()

    def check_statefile(self):
        return run(*self.command("lab1", "statefile", "check", "--config", self.root / "lab1/holdfast.toml"), check=False)


@pytest.mark.parametrize("statefile, faults", [("nfs", "stopped killed removed"), ("iscsi", "stopped wrong-unit wrong-secret")],
                         ids=["nfs", "iscsi"])
def test_an_outage_of_the_server_stops_no_host(new_pool, statefile, faults):
    pool = new_pool(statefile=statefile, why="each transport fails in its own way")
    before = pool.guests()
    for fault in faults.split():
        pool.fault("server", fault)
        within(60, "all live on by their heartbeats", lambda: {pool.status(host)["lease"]["ground"] for host in pool.hosts} == {"all-lost"})
        assert not happens(10, pool.resets)
        pool.heal()
    pool.expect_untouched(before)


@pytest.mark.pool(readmits=True)
@pytest.mark.parametrize("statefile, stalls", [("nfs", [20]), *(
    repeats(kind, [30, 70, 110] * 3 + [30]) for kind in ("nfs", "iscsi"))], ids=["once", "nfs", "iscsi"])
@pytest.mark.long
def test_a_death_that_stalls_the_storage_costs_no_other_host(new_pool, statefile, stalls):
    """Every second victim is the master [LEASE-Q]."""
    pool = new_pool(statefile=statefile, why="each transport fails in its own way")
    for number, seconds in enumerate(stalls):
        victim = next(host for host in pool.hosts if (host == pool.master()) == (number % 2 == 0))
        pool.move("vm-db", victim)
        pool.fault("stalling-death", victim, "--seconds", seconds)
        pool.away.add(victim)
        took = pool.lab_vms["vm-db"].wait_until_running(besides=victim, seconds=seconds + 90)
        print(f"vm-db ran {took - seconds:.1f} s after a stall of {seconds} s")
        pool.heal()


@pytest.mark.pool(kind=GlusterPool)
def test_a_death_on_a_real_glusterfs(pool):
    """The master loses power with its GlusterFS brick, and nobody else is reset. As a pool of two, it was warned."""
    token = pool.create()
    joined, of_two = pool.join("lab2", token), pool.check_statefile()
    expect("run 'holdfast pool check'; it has" in joined, f"the join points to the warnings: {joined}")
    warnings = pool.holdfast("pool", "check", check=False).stdout
    pool.join("lab3", token)
    pool.start_vms()
    of_three, audit = pool.check_statefile(), pool.holdfast("pool", "check", check=False).stdout
    for result in (of_two, of_three):
        print(*(f"  | {line}" for line in result.stdout.splitlines()[:3]), sep="\n")
    before, victim = pool.guests(), pool.master()
    expect(victim in [host for host, _ in before.values()], f"{victim} runs a VM")
    # The lab kills a host's processes before it removes the cables. Real power loss closes no connection.
    pool.fault("cut-network", victim, "--link", "stor", "--silent")
    pool.power_off(victim)
    begun = time.monotonic()

    def has_storage():
        return pool.ask("status", check=False)["statefile"]["isLive"]

    within(30, "the storage stalls", lambda: not has_storage())
    within(150, "the stall ends", lambda: pool.resets() or has_storage())
    stall = time.monotonic() - begun
    expect(not pool.resets(), f"no host is reset: {pool.resets()} after {stall:.0f} s")
    took = within(120, "all VMs run", lambda: len(pool.guests()) == len(before))
    print(f"the storage stalled for {stall:.0f} s, and the VMs of {victim} ran {took:.0f} s after that")
    expect(not pool.resets(), f"no host is reset: {pool.resets()}")
    pool.expect_untouched(before, besides=[victim])
    expect("storage-stall" in warnings and of_two.returncode == 3 and "GlusterFS" in of_two.stdout, "a pool of two is warned")
    expect("storage-stall" not in audit and of_three.returncode == 0 and "GlusterFS" in of_three.stdout, "a pool of three is not")


class GlusterGuestPool(EmptyPool, GlusterPool):
    """Its statefile is on NFS."""

    place = EmptyPool.place


@pytest.mark.pool(kind=GlusterGuestPool)
def test_guests_on_a_real_glusterfs(pool):
    """The other hosts probe the disk, and the guest still migrates, fails over and loses nothing."""
    run(*pool.on_network("lab1"), "dd", "if=/dev/zero", f"of={pool.work}/mount/db", "bs=512k", "count=1")
    guest = FileGuest(pool, "db", disk=pool.work / "mount/db")
    # This machine has no client, so it reads a brick.
    guest.disk = pool.work / "lab1/brick/db"
    guest.at_work("lab2").ask("migrate", "--host", "lab3")
    guest.counts_on()
    pool.fault("cut-network", "lab3", "--link", "stor", "--silent")
    pool.power_off("lab3")
    print(f"restarted after {guest.wait_until_running(besides='lab3', seconds=240):.0f} s")
    guest.counts_on(120)
