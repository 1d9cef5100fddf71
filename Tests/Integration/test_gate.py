"""A host that is cut off waits behind its gate, and nothing of its VMs leaves it [GATE-1] to [GATE-6]."""

import os
import subprocess
import time
from pathlib import Path

import pytest

from lab import Broken, expect, happens, run, within
from lab.boards import ADDRESS
from lab.cables import GatedCable, are_gated, cables, is_isolated, screen
from lab.ceph import CephPool, RbdGuest
from lab.guest import FileGuest, Guest
from lab.pool import EmptyPool

pytestmark = pytest.mark.pool(kind=GatedCable)
WITH_QEMU = pytest.mark.pool(kind=EmptyPool)


def test_the_only_switch_is_away(pool):
    """Row 7 of the catalogue, and a cut of one host that is longer than its lease."""
    audit = pool.holdfast("pool", "check", check=False).stdout
    expect("the switch may be away for 600 s" in " ".join(audit.split()), f"the audit says so: {audit}")
    expect("passed: none of" in run(*pool.command("lab2", "gate", "test", "--yes")).stdout, "the gate's own test passes")
    pool.move("vm-db", "lab3")
    before = pool.guests()
    pool.unplug(11, "stor3")
    pool.wait_until_whole()
    cables(pool, "down", *pool.hosts)
    within(15, "all hosts are isolated", lambda: is_isolated(pool, "lab3"))
    time.sleep(15)
    expect("s. Its VMs run, without disks and network." in screen(pool, "lab3"), f"it says so: {screen(pool, 'lab3')}")
    cables(pool, "up", *pool.hosts)
    pool.wait_until_whole()
    expect(pool.guests() == before, "the same guest goes on")
    expect("It was not reset, and its VMs went on" in screen(pool, "lab3"), f"it is one incident: {screen(pool, 'lab3')}")


def test_the_gate_follows_the_host_and_its_vms(pool):
    def reason(host):
        return pool.status(host)["gate"].get("obstacle", {}).get("kind")

    run(*pool.on_network("lab2"), "tc", "qdisc", "add", "dev", "stor", "root", "tbf", "rate", "1gbit", "burst", "1m", "limit", "1m")
    within(20, "lab2 does without the gate", lambda: "port stor can hold packets back" in screen(pool, "lab2"))
    run(*pool.command("lab2", "gate", "test", "--yes"), check=False).returncode or pytest.fail("the test needs a gate")
    FileGuest(pool, "sleeper").start("lab3")
    within(20, "lab3 gives its gate up for a VM", lambda: reason("lab3") == "vm-disk" and pool.vm("sleeper")["state"] == "running")
    expect("Without the gate, and reset when cut off: lab2, lab3" in screen(pool, "lab1"), screen(pool, "lab1"))
    pool.holdfast("vm", "stop", "sleeper", "--force")
    within(20, "it is off", lambda: pool.holdfast("vm", "remove", "sleeper", "--yes"))
    run(*pool.on_network("lab2"), "tc", "qdisc", "del", "dev", "stor", "root")
    pool.wait_until_whole()
    # A firewall's rules were saved while the host was isolated, and are loaded again.
    nft = (*pool.on_network("lab1"), "nft")
    run(*nft, "add table bridge holdfast-gate; add chain bridge holdfast-gate forward; add table inet holdfast-gate;"
        "add chain inet holdfast-gate output; add chain inet holdfast-gate forward")
    within(10, "the seal is gone", lambda: "holdfast-gate" not in run(*nft, "list tables").stdout)
    pool.wait_until_whole()
    expect(pool.restart_daemons(*pool.hosts), "the daemons restart")
    pool.wait_until_whole()
    pool.set("fencing.gate=off")
    within(90, "no host has a gate", lambda: not any(host.get("isGated") for host in pool.status()["hosts"]))
    expect(reason("lab1") == "switched-off", "the setting is the reason")


def test_the_operator_can_log_in(pool):
    """Replies from port 22 pass both barriers, and those from another port do not."""
    pool.move("vm-db", "lab3")
    for port in 22, 23:
        pool.spawn(*pool.on_network("lab3"), "python3", "-m", "http.server", port, stderr=subprocess.DEVNULL)
    with pool.dropping("udp dport 694", "udp sport 694"):
        pool.fault("server", "stopped")
        within(20, "lab3 is isolated", lambda: is_isolated(pool, "lab3"))
        time.sleep(1)
        answers = [run("ip", "netns", "exec", pool.switch, "curl", "-s", "--noproxy", "*", "-m", 2, f"10.77.1.3:{port}", check=False).returncode == 0
                   for port in (22, 23)]
        expect(answers == [True, False], f"only the port of ssh answers: {answers}")
    pool.heal()


def signal_daemon(name):
    return lambda pool: run("kill", f"-{name}", pool.pid("lab3", "holdfastd"))


def on_lab3(*words):
    return lambda pool: run(*pool.on_network("lab3"), *words)


def reload_driver(pool):
    """The port comes back as a new interface, without a filter."""
    pool.ip("lab3", "link", "delete", "stor")
    run("ip", "-n", pool.switch, "-batch", "-", input=f"link add stor3 type veth peer name stor netns hfl-{pool.name}-lab3\n"
                                                      "link set stor3 master br-stor\n")
    pool.ip("lab3", "link", "set", "stor", "up", "master", "br0")


def restart_networking(tool):
    """The real tool takes the bridge over. The guest's tap is then put back, so that only the gate stops its frames."""
    def mishap(pool):
        script = Path(__file__).parent / "lab/networking.sh", pool.work / "tools"
        if not script[1].exists():
            run(*script, "fetch")
        run(*pool.on_network("lab3"), *script, tool, "10.77.1.3/24")
        pool.ip("lab3", "link", "set", "vnet0", "master", "br0")
    return mishap


MISHAPS = {
    "running": lambda pool: None, "stopped": signal_daemon("STOP"), "killed": signal_daemon("KILL"),
    "terminated": signal_daemon("TERM"), "firewall": on_lab3("nft", "flush", "ruleset"), "driver": reload_driver,
    **{tool: restart_networking(tool) for tool in ("ifupdown", "networkd", "NetworkManager")},
}


def returns_after_its_restart(pool, *mishaps):
    """lab3 is cut off, its VM restarts elsewhere, the mishaps strike, and the cable is back before lab3 resets."""
    pool.bridge("lab3")
    pool.wait_until_whole()
    pool.move("vm-db", "lab3")
    pool.chatter("lab3")
    frames = pool.count_frames("lab3")
    within(10, "the guest is heard in both ways", lambda: all(frames()))
    resets = len(pool.resets())
    pool.may_reset("lab3")
    cables(pool, "down", "lab3")
    within(40, "it runs elsewhere", lambda: len(pool.emulators()) == 2, every=0.1)
    expect(len(pool.resets()) == resets, "lab3 still waits")
    frames = pool.count_frames("lab3")
    for mishap in mishaps:
        MISHAPS[mishap](pool)
    cables(pool, "up", "lab3")
    within(30, "lab3 resets", lambda: len(pool.resets()) > resets)
    if any(frames()):
        raise Broken(f"after {mishaps}, the old guest was heard: {frames()}")
    pool.heal()


def test_a_dead_daemon_and_one_lost_barrier_let_nothing_out(pool):
    for mishap in "firewall", "driver":
        returns_after_its_restart(pool, "stopped", mishap)


@pytest.mark.soak
@pytest.mark.pool(readmits=True)
@pytest.mark.parametrize("mishap", MISHAPS)
def test_nothing_of_the_old_guest_is_seen(pool, mishap):
    for _ in range(17 if mishap in ("running", "stopped", "killed") else 3):
        returns_after_its_restart(pool, mishap)


def served_guest(pool, protocol):
    """A guest on lab3 whose disk is on a server at the switch."""
    if protocol == "nbd":
        return Guest(pool, protocol)
    guest, inside = FileGuest(pool, protocol), ("ip", "netns", "exec", pool.switch)
    control, name = ("-C", os.getpid() % 30000 + 1), "iqn.2026-01.invalid:disk/1"
    pool.spawn(*inside, "tgtd", "-f", *control, "--iscsi", f"portal={ADDRESS}:3260", stderr=subprocess.DEVNULL)
    admin = (*inside, "tgtadm", *control, "--lld", "iscsi", "--tid", "1")
    within(10, "tgtd answers", lambda: run(*admin, "-m", "target", "-o", "new", "-T", name[:-2]))
    run(*admin, "-m", "logicalunit", "-o", "new", "--lun", "1", "-b", guest.disk)
    run(*admin, "-m", "target", "-o", "bind", "-I", "ALL")
    guest.on_ide().set_source("network", f"<source protocol='{protocol}' name='{name}'><host name='{ADDRESS}'/></source>")
    return guest


def old_write_never_lands(pool, guest):
    """lab3 gets everything back but its daemon's traffic, for longer than TCP waits between two tries."""
    within(30, "all use the gate", lambda: are_gated(pool))
    old, nft = guest.emulators(), (*pool.on_network("lab3"), "nft")
    pool.may_reset("lab3")
    cables(pool, "down", "lab3")
    pool.away.add("lab3")
    run(*nft, "add table inet mute; add chain inet mute out { type filter hook output priority 0; };"
        "add rule inet mute out meta mark 0x46 drop; add chain inet mute in { type filter hook input priority 0; };"
        "add rule inet mute in udp dport 694 drop")
    guest.wait_until_running(besides="lab3")
    guest.counts_on()
    cables(pool, "up", "lab3")
    for _ in range(25):
        guest.count()
        time.sleep(2)
    expect(set(old) < set(guest.emulators()) and is_isolated(pool, "lab3"), "the old emulator still runs, behind its gate")
    run(*nft, "delete table inet mute")
    within(30, "lab3 resets", pool.resets)
    pool.heal()
    guest.counts_on()


@pytest.mark.needs("tgtd")
@WITH_QEMU
@pytest.mark.parametrize("protocol", ["nbd", "iscsi"])
def test_a_write_in_flight_never_lands(pool, protocol):
    old_write_never_lands(pool, served_guest(pool, protocol).at_work("lab3"))


@WITH_QEMU
def test_the_gate_follows_what_a_guest_has_now(pool):
    def gate():
        return pool.status("lab3")["gate"].get("obstacle", {}).get("subject", "")

    guest = served_guest(pool, "nbd").at_work("lab3")
    within(30, "all use the gate", lambda: are_gated(pool))
    # A hook may mount a local file system from a disk that other hosts have too.
    pool.holdfast("vm", "set", guest.name, "hook-provides-disks=true")
    within(20, "lab3 gives its gate up", lambda: "disks that a hook provides" in gate())
    pool.holdfast("vm", "set", guest.name, "hook-provides-disks=false")
    within(30, "all use the gate", lambda: are_gated(pool))
    # Such a device never enters the pool's definition.
    device = f"<shmem name='{pool.name}-gate'><model type='ivshmem-plain'/><size unit='M'>1</size></shmem>"
    try:
        pool.virsh("lab3", "attach-device", guest.name, "/dev/stdin", "--live", input=device)
        within(20, "lab3 gives its gate up", lambda: "<shmem>" in gate())
    finally:
        Path(f"/dev/shm/{pool.name}-gate").unlink(missing_ok=True)


@pytest.mark.ceph
@pytest.mark.pool(kind=CephPool, ceph="separate")
def test_a_write_to_ceph_never_lands(pool):
    old_write_never_lands(pool, RbdGuest(pool, "on-rbd").at_work("lab3"))


@pytest.mark.soak("test_the_only_switch_is_away, and the template gated-switch-reboots")
@pytest.mark.needs("tgtd")
@WITH_QEMU
def test_the_switch_reboots_and_one_port_is_late(pool):
    """Row 9. The same emulators write again."""
    guests = [served_guest(pool, "nbd").at_work("lab2"), served_guest(pool, "iscsi").at_work("lab3")]
    within(30, "all use the gate", lambda: are_gated(pool))
    before = [guest.emulators() for guest in guests]
    cables(pool, "down", *pool.hosts)
    time.sleep(180)
    cables(pool, "up", "lab1", "lab2")
    time.sleep(30)
    cables(pool, "up", "lab3")
    pool.wait_until_whole()
    print("they write again after", [round(guest.counts_on(180)) for guest in guests], "s")
    expect([guest.emulators() for guest in guests] == before and not happens(5, pool.resets), "nothing has restarted")
