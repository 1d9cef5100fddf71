"""Migrations by hand between two hosts of the pool, and guests that a migration or a backup has paused."""

import os
import signal

import pytest

from lab import expect, happens, run, within
from lab.guest import FileGuest, Guest
from lab.pool import EmptyPool
from lab.resources import with_arguments

pytestmark = pytest.mark.pool(kind=EmptyPool)


def at_work_with_much_memory(pool):
    """Its memory is not empty, so that a migration takes over a minute."""
    (fill := pool.shared / "fill").write_bytes(os.urandom(96 << 20))
    guest = with_arguments(Guest(pool, "db", memory=128), "-device", f"loader,file={fill},addr=0x1000000,force-raw=on")
    # Post-copy needs root or vm.unprivileged_userfaultfd=1, and the lab changes no setting of this machine.
    guest.xml = guest.xml.replace("</domain>", "<seclabel type='static' model='dac' relabel='yes'><label>+0:+0</label></seclabel></domain>")
    guest.at_work("lab2").virsh("migrate-setspeed", 1)
    return guest


def test_the_source_of_a_live_migration_by_hand_loses_its_power(pool):
    """No connection is closed, so the destination's emulator would wait for the rest of the memory."""
    guest = at_work_with_much_memory(pool)
    pool.spawn("virsh", "-c", pool.uri("lab2"), "migrate", "db", "--p2p", "--live", pool.migration_uri("lab3"))
    guest.wait_until_it_sends("lab2")
    guest.says("is being migrated by hand to lab3")
    emulators = set(guest.emulators())
    pool.power_off("lab2")
    within(60, "it runs again", lambda: guest.entry["note"].startswith("runs") and guest.host != "lab2"
           and len(now := set(guest.emulators())) == 1 and now.isdisjoint(emulators))
    guest.counts_on()


@pytest.mark.parametrize("victim", ["lab2", "lab3"], ids=["source", "destination"])
@pytest.mark.parametrize("how", ["paused", "post-copy"])
def test_a_host_dies_during_a_migration_by_hand(pool, how, victim):
    """Without --live the guest is paused meanwhile. In post-copy it needs both emulators, and so must be restarted."""
    guest = at_work_with_much_memory(pool)
    flags = ["--live", "--postcopy", "--postcopy-bandwidth", "1"] * (how == "post-copy")
    pool.spawn("virsh", "-c", pool.uri("lab2"), "migrate", "db", "--p2p", *flags, pool.migration_uri("lab3"))
    guest.wait_until_it_sends("lab2")
    if flags:
        within(20, "post-copy begins", lambda: pool.try_virsh("lab2", "migrate-postcopy", "db"))
    guest.says("is being migrated by hand to lab3" + " with post-copy" * bool(flags))
    assert not happens(15, lambda: pool.alerted("vm-down", "db") or pool.alerted("vm-twice", "db"))
    emulators = set(guest.emulators())
    pool.power_off(victim)
    survives = (how, victim) == ("paused", "lab3")
    within(180, "it runs again", lambda: guest.entry["note"].startswith("runs") and guest.host != victim
           and len(now := set(guest.emulators())) == 1 and now.isdisjoint(emulators) != survives)
    guest.counts_on()
    assert not pool.alerted("vm-down", "may run anywhere")
    outage, = pool.ask("history")["outages"]
    assert not survives or outage["cause"] == "paused"


def test_an_emulator_is_freed_from_a_migration_that_does_not_end(pool):
    """A stopped process stands in for an emulator whose monitor is silent, so that libvirt's abort does nothing."""
    guest = Guest(pool, "db").at_work("lab2")
    emulator = int(guest.emulators()[0])
    run(*pool.on_network("lab2"), "tc", *"qdisc replace dev mgmt root tbf rate 200kbit burst 16k latency 100ms".split())
    guest.ask("migrate", "--host", "lab3", "--no-wait")

    def sends():
        return f"pid={emulator}," in run(*pool.on_network("lab2"), "ss", "-Htnp", "dst", pool.address("lab3")).stdout

    within(60, "it sends", sends)
    os.kill(emulator, signal.SIGSTOP)
    try:
        pool.power_off("lab3")
        within(90, "its connection is closed", lambda: "was closed" in pool.log("lab2", "holdfast-manager") and not sends())
    finally:
        os.kill(emulator, signal.SIGCONT)
    guest.says("its last migration failed")
    guest.counts_on()
    assert guest.emulators() == [str(emulator)]


class ScratchPool(EmptyPool):
    def before_boot(self):
        super().before_boot()
        (self.work / "scratch").mkdir()
        run("mount", "-t", "tmpfs", "-o", "size=1m", "none", self.work / "scratch")


@pytest.mark.pool(kind=ScratchPool, hosts=2)
def test_a_guest_that_a_full_scratch_file_has_paused_is_not_restarted(pool):
    run("qemu-img", "create", "-f", "qcow2", "-o", "preallocation=full", image := pool.shared / "db.qcow2", "8M")
    guest = FileGuest(pool, "db", disk=image, kind="qcow2").start("lab2")
    emulator = guest.emulators()
    guest.virsh("suspend")
    guest.virsh("backup-begin", "/dev/stdin", input=f"<domainbackup mode='pull'><server transport='unix' socket='{pool.work}/nbd'/><disks>"
                f"<disk name='vda' backup='no'/><disk name='vdb' type='file'><scratch file='{pool.work}/scratch/db'/></disk></disks></domainbackup>")
    run("dd", "if=/dev/zero", f"of={pool.work}/scratch/rest", check=False)
    guest.virsh("resume")
    guest.says("the backup's scratch file is full")
    expect(not happens(45, lambda: guest.emulators() != emulator), "it is not restarted")
    guest.virsh("domjobabort")
    guest.counts_on()
