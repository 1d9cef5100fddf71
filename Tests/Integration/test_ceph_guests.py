"""Guests on RBD images, and the maintenance of hosts that run Ceph; with real Ceph and QEMU."""

import base64
import socket
import subprocess
import time

import pytest

from lab import expect, run, wait_for, within
from lab.ceph import CephPool, RbdGuest

APART = pytest.mark.pool(kind=CephPool, statefile="nfs", ceph="separate", why="a fault of Ceph must hit only the guests")
pytestmark = pytest.mark.ceph


def watchers(guest):
    import rbd
    with rbd.Image(guest.pool.objects, guest.disk, read_only=True) as image:
        return [watcher["addr"] for watcher in image.watchers_list()]


def blocklist(pool):
    return {entry["addr"] for entry in pool.ceph("osd blocklist ls") or []}


def client(guest):
    """The guest's only client, once its host has reported it."""
    def reported():
        found = watchers(guest)
        with socket.socket(socket.AF_UNIX) as manager:
            if manager.connect_ex(str(guest.pool.root / guest.host / "run/manager.sock")):
                return None
            manager.sendall(b'{"id":1,"command":"manager-status"}\n')
            status = manager.makefile().readline().replace("\\/", "/")
        return len(found) == 1 and found[0] in status and found[0]
    return wait_for(40, f"the client of {guest.name} is recorded", reported)


def restarts(guest, fault):
    """Returns how long a new emulator takes to write after `fault`."""
    old, begun = guest.emulators(), time.monotonic()
    fault()
    within(200, "a new emulator runs", lambda: set(guest.emulators()) - set(old))
    guest.counts_on()
    took = time.monotonic() - begun
    guest.wait_until_running()
    return f"{took:.1f} s"


def check_says(pool, *phrases):
    def says():
        text = " ".join(pool.holdfast("pool", "check", "--vms", check=False).stdout.split())
        expect(all(phrase in text for phrase in phrases), text)
        return True
    within(90, f"pool check says {phrases}", says)


@APART
def test_dead_clients(pool):
    """The clients of a crashed emulator and of a dead master are blocklisted, and no others."""
    before = blocklist(pool)
    guest = RbdGuest(pool, "web").start("lab2")
    guest.counts_on()
    crashed = client(guest)
    print("  writes after a crash:", restarts(guest, lambda: run("kill", "-KILL", *guest.emulators())))
    expect("does not know" not in pool.log("lab2", "holdfast-manager"), "its own stale watcher blocks no start")
    guest.ask("migrate", "--host", "lab1")
    guest.wait_until_running(besides="lab2")
    guest.counts_on()
    run("kill", "-KILL", pool.pid("lab1", "holdfast-manager"))
    lost = client(guest)
    guest.ask("test-failover", "--host", "lab3")
    expect(blocklist(pool) - before == {crashed}, "a migration and a trial blocklist nobody")
    print("  writes after a power loss:", restarts(guest, lambda: pool.power_off("lab1")))
    # The start does not wait for the master, and has Ceph make the same entry.
    within(20, "the new master blocklists it", lambda: pool.events("locks-released"))
    expect(blocklist(pool) - before == {crashed, lost}, "and no other client")
    pool.heal()
    guest.ask("migrate", "--host", "lab1")
    guest.says("runs on lab1")
    guest.counts_on()


@APART
def test_the_hook_names_an_unknown_client_each_time(pool):
    guest = RbdGuest(pool, "db").at_work("lab2")
    guest.stop()
    within(40, "Ceph forgets the emulator", lambda: not watchers(guest))
    pool.spawn(*pool.on_network("lab3"), "qemu-io", "-f", "raw", f"rbd:rbd/{guest.disk}:id=lab:conf={pool.conf}", stdin=subprocess.PIPE)
    within(30, "a stranger has the image open", lambda: watchers(guest))
    pool.stop_manager("lab3")
    for _ in range(4):
        assert "which the pool does not know" in pool.virsh("lab2", "start", "db", check=False)


@APART
def test_unknown_clients(pool):
    """A stranger blocks every start. A dead host's client does not, even if the host could not record it."""
    def open_image(*place):
        process = pool.spawn(*place, "qemu-io", "-f", "raw", f"rbd:rbd/{guest.disk}:id=lab:conf={pool.conf}",
                             stdin=subprocess.PIPE, stdout=subprocess.DEVNULL)
        within(30, "it has the image open", lambda: watchers(guest))
        return process

    guest = RbdGuest(pool, "web")
    stranger = open_image("ip", "netns", "exec", pool.switch)
    guest.enter("lab2")
    guest.ask("start", "--host", "lab2", "--no-wait")
    guest.says(f"{watchers(guest)[0]}, which the pool does not know")
    expect(not guest.emulators(), "no emulator is started")
    stranger.stdin.close()
    guest.counts_on()
    guest.stop()
    guest.settles()
    within(40, "Ceph forgets the emulator", lambda: not watchers(guest))
    stranger = open_image(*pool.on_network("lab2"))
    expect("which the pool does not know" in guest.virsh("start", check=False), "the hook refuses too")
    stranger.stdin.close()
    within(40, "the stranger is gone", lambda: not watchers(guest))
    guest.virsh("start")
    guest.counts_on()

    # Of two clients on its host, a manager records neither.
    guest = RbdGuest(pool, "unrecorded")
    stranger = open_image(*pool.on_network("lab3"))
    guest.protect("lab3").wait_until_running()
    guest.counts_on()
    print("  writes after a power loss:", restarts(guest, lambda: (pool.power_off("lab3"), stranger.kill())))
    expect(not pool.events("locks-released"), "the pool blocklists no client that it does not know")
    expect("'unrecorded' waits: the Ceph client" not in pool.log(guest.host, "holdfast-manager"), "they block no start")


@APART
def test_blocklisted_emulator(pool):
    """It is restarted, also if its manager never saw the entry."""
    def unseen():
        manager = pool.pid(guest.host, "holdfast-manager")
        host, address = guest.host, client(guest)
        run("kill", "-STOP", manager)
        pool.ceph("osd blocklist", blocklistop="add", addr=address)
        within(20, "it pauses", lambda: "paused" in pool.virsh(host, "domstate", guest.uuid))
        pool.ceph("osd blocklist", blocklistop="rm", addr=address)
        run("kill", "-KILL", manager)

    guest = RbdGuest(pool, "web").start("lab2")
    guest.counts_on()
    address = client(guest)
    print("  writes again:", restarts(guest, lambda: pool.ceph("osd blocklist", blocklistop="add", addr=address)))
    expect("blocklisted" in guest.history(), "the history says why")
    print("  after an entry that is gone:", restarts(guest, unseen))
    expect(not pool.resets(), "no host resets")


@APART
def test_disk_checks(pool):
    """Each flaw is found while the VM runs, with the command that repairs it, and none ends the guest."""
    def set_key(key):
        pool.virsh("lab3", "secret-set-value", guest.secret, "--file", "/dev/stdin", input=key)

    guest = RbdGuest(pool, "web").start("lab2")
    emulator = guest.emulators()
    key = pool.ceph("auth get-key", entity="client.libvirt")["key"]
    set_key(base64.b64encode(base64.b64decode(key)[:-16] + bytes(16)).decode())
    check_says(pool, "lab3", "ceph auth get-key client.libvirt")
    set_key(key)
    for mon, osd, phrase in (("allow r", "profile rbd", "cannot blocklist a dead client"),
                             ("profile rbd", "profile rbd-read-only", "cannot write it")):
        pool.ceph("auth caps", entity="client.libvirt", caps=["mon", mon, "osd", osd])
        check_says(pool, phrase, "ceph auth caps client.libvirt")
    pool.ceph("auth caps", entity="client.libvirt", caps=["mon", "profile rbd", "osd", "profile rbd"])
    other = RbdGuest(pool, "nowhere")
    other.xml = other.xml.replace("name='rbd/", "name='absent/")
    other.enter()
    check_says(pool, "ceph osd pool create absent")
    guest.counts_on()
    expect(guest.emulators() == emulator, "the guest runs on")


@APART
def test_lost_osds(pool):
    """A host that reaches only the monitors gives its guest up, unless all hosts have lost the OSDs."""
    pool.set("on-guest-storage-loss=25s")
    guest = RbdGuest(pool, "web").start("lab3")
    guest.counts_on()
    emulator = guest.emulators()
    for host in pool.hosts:
        run(*pool.on_network(host), "nft", "add table ip osd; add chain ip osd in { type filter hook input priority 0; };"
            "add rule ip osd in tcp sport 6800-7568 drop")
    guest.says(f"cannot use its disk rbd/{guest.disk}", seconds=90)
    time.sleep(35)
    expect(guest.emulators() == emulator, "an outage for all hosts kills nothing")
    print("  writes elsewhere:", restarts(guest, lambda: run(*pool.on_network("lab2"), "nft", "delete table ip osd")))
    expect(guest.host == "lab2" and not pool.resets() and "had lost rbd/" in guest.history(), "lab3 stays up and says why")


@pytest.mark.pool(kind=CephPool)
def test_maintenance(pool):
    """The second host stays until Ceph has recovered from the first."""
    def dry_run():
        return pool.ask("host", "maintenance", "on", "lab2", "--dry-run", check=False)

    def objects(phrase):
        within(90, f"Ceph objects with '{phrase}'", lambda: phrase in dry_run().get("refusal", ""))

    within(60, "the missing capability is named", lambda: "mgr 'allow r'" in dry_run().get("dutyNotChecked", ""))
    pool.ceph("auth caps", entity="client.libvirt", caps=["mon", "profile rbd", "osd", "profile rbd", "mgr", "allow r"])
    pool.ceph("osd pool set", pool="rbd", var="min_size", val="3")
    objects("ok-to-stop")
    pool.ceph("osd pool set", pool="rbd", var="min_size", val="2")
    within(60, "Ceph agrees", lambda: not {"refusal", "dutyNotChecked"} & set(dry_run()))
    within(30, "the first host may go", lambda: pool.holdfast("host", "maintenance", "on", "lab3"))
    pool.refuses("lab3 runs Ceph too", "host", "maintenance", "on", "lab2")
    pool.signal("lab3", "ceph-osd", "TERM")
    pool.power_off("lab3")
    objects("no quorum")
    pool.refuses("no quorum", "host", "evacuate", "--ceph-wait", "1", on="lab2")
    reboot = pool.begin(pool.command("lab2", "host", "evacuate"))
    pool.power_on("lab3")
    expect("waiting" in reboot.stdout.readline() + reboot.stdout.readline(), "a reboot waits")
    pool.holdfast("host", "maintenance", "off", "lab3")
    expect(reboot.wait(240) == 0 and pool.ceph("status")["osdmap"]["num_up_osds"] == 3, "it goes on when Ceph is back")
    expect(not pool.resets(), "no host resets")


@pytest.mark.pool(kind=CephPool)
def test_pool_shutdown(pool):
    """No host ends its shutdown, and so its part of Ceph, before the slowest has left."""
    def shut_down(host):
        pool.holdfast("host", "evacuate", "--ceph-wait", "1", on=host)
        return pool.begin(pool.command(host, "host", "leave", "--shutdown", "--wait", "180"))

    within(60, "all know their OSDs", lambda: pool.holdfast("host", "list", "--json").stdout.count('"osd.') == 3)
    pool.holdfast("pool", "shutdown", "--yes", "--no-poweroff")
    quick = [shut_down(host) for host in ("lab1", "lab2")]
    within(60, "two hosts leave", lambda: pool.status("lab3")["members"] == ["lab3"])
    time.sleep(10)
    expect(all(command.poll() is None for command in quick), "they wait for lab3")
    expect([command.wait(60) for command in (shut_down("lab3"), *quick)] == [0, 0, 0] and not pool.resets(), "all leave")
