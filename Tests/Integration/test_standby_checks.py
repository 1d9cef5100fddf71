"""The checks of a standby host find a fault of its disks, its networks and its starts, whatever the cause."""

import os
import shutil
import signal
import time
from pathlib import Path

import pytest

from lab import happens, run, within
from lab.cables import OneCable
from lab.commands import shared_mount
from lab.guest import FileGuest, Guest
from lab.pool import EmptyPool
from lab.resources import CARD, ip, make_lan

pytestmark = pytest.mark.pool(kind=EmptyPool, hosts=2)


def findings(guest, host="lab2"):
    """The result and the code of each check of the host that has not passed."""
    row, = [row for row in guest.pool.ask("why", guest.name, check=False)["standbys"] if row["host"] == host]
    assert row["checks"], row
    return {check["check"]: f"{check['result']} {check['reason']['code']}" for check in row["checks"] if check["result"] != "passed"}


def finds(guest, seconds=90, host="lab2", **expected):
    within(seconds, f"{host} has {expected or 'passed'} for {guest.name}", lambda: findings(guest, host) == expected)


def at_work(guest):
    """Unlike `Guest.at_work`, it accepts a VM that is at risk."""
    guest.pool.virsh("lab1", "start", guest.define("lab1").uuid)
    guest.pool.protect(guest)
    guest.wait_until_running()
    return guest


def in_own_directory(pool, name):
    (directory := pool.shared / name).mkdir()
    (directory / "disk.img").write_bytes(bytes(512 * 1024))
    return FileGuest(pool, name, disk=directory / "disk.img")


def test_a_clone_of_the_share_is_not_the_share(pool):
    """The clone has the counter file too. It is refused after the VM's host has died, until the operator confirms it."""
    guest = in_own_directory(pool, "shop").at_work("lab1")
    finds(guest, 20)
    stale = shutil.copytree(guest.disk.parent, pool.shared / "clone") / "disk.img"
    pool.inside("lab2", "mount", "--bind", stale.parent, guest.disk.parent)
    finds(guest, disks="failed copied-storage")
    content = stale.read_bytes()
    assert "copy" in guest.ask("migrate", "--host", "lab2", check=False)
    assert not guest.migrate_by_hand("lab1", "lab2")
    pool.power_off("lab1")
    guest.says("on a copy of the VM's storage")
    assert not happens(5, guest.emulators) and stale.read_bytes() == content
    guest.ask("start", "--force")
    within(30, "it writes to the clone", lambda: stale.read_bytes() != content)


def test_a_vm_that_has_never_run_does_not_start_on_a_clone(pool):
    """It has no storage counter yet, so that of a running VM in its directory decides."""
    neighbour = in_own_directory(pool, "shop").at_work("lab1")
    finds(neighbour, 20)
    (disk := neighbour.disk.with_name("new.img")).write_bytes(bytes(512 * 1024))
    stale = shutil.copytree(disk.parent, pool.shared / "clone") / disk.name
    pool.inside("lab2", "mount", "--bind", stale.parent, disk.parent)
    finds(neighbour, disks="failed copied-storage")
    pool.protect(guest := FileGuest(pool, "new", disk=disk).define("lab2"))
    assert "on a copy of the VM's storage" in pool.virsh("lab2", "start", guest.uuid, check=False)
    assert not any(stale.read_bytes())


@pytest.mark.pool(shared=True)
def test_a_running_vm_is_not_migrated_onto_a_replaced_image(pool):
    """rsync puts a copy in the image's place. The emulator writes on to the file that it has open."""
    guest = FileGuest(pool, "mail").at_work("lab1")
    finds(guest, 20)
    shutil.copy(guest.disk, pool.shared / ".mail.tmp").replace(guest.disk)
    content = guest.disk.read_bytes()
    guest.ask("migrate", "--host", "lab2", check=False)
    finds(guest, 20, disks="failed replaced-image")
    assert guest.host == "lab1" and guest.disk.read_bytes() == content


@pytest.mark.pool(shared=True)
def test_a_vm_does_not_boot_while_its_image_is_restored(pool):
    guest = FileGuest(pool, "files").at_work("lab1")
    backup = guest.content()
    guest.disk.unlink()
    guest.power_off_inside()
    within(60, "it is down", lambda: not guest.emulators() and str(guest.disk) in guest.entry["note"])
    notes = set()
    with open(guest.disk, "wb", buffering=0) as image:
        for start in range(0, len(backup), step := len(backup) // 8):
            image.write(backup[start:start + step])
            assert not happens(2, guest.emulators), f"the pool has booted it after {start + step} bytes"
            notes.add(guest.entry["note"])
    assert any("as in a restore" in note for note in notes), notes
    guest.wait_until_running(seconds=45)


@pytest.mark.pool(shared=True)
def test_a_device_without_an_identity_is_local(pool):
    """Like a ZFS volume, this loop device shows nothing that would tell it from a replica."""
    guest = FileGuest(pool, "zvol")
    device = run("losetup", "--find", "--show", guest.disk).stdout.strip()
    identity = f"/sys/block/{Path(device).name}/loop"
    try:
        for host in pool.hosts:
            pool.inside(host, "mount", "-t", "tmpfs", "none", identity)
        guest.set_source("block", f"<source dev='{device}'/>")
        finds(at_work(guest), 20, disks="failed local-device")
        pool.set("shared-devices=/dev/loop*")
        finds(guest, 20)
        guest.stop()
    finally:
        pool.set("shared-devices=")
        for host in pool.hosts:
            pool.inside(host, "umount", identity)
        run("losetup", "--detach", device)


def on_bridge(pool, bridge, extra=""):
    return Guest(pool, bridge, f"<interface type='bridge'><source bridge='{bridge}'/>{extra}{CARD}</interface>")


@pytest.mark.pool(shared=True)
def test_a_bridge_must_reach_the_segment(pool):
    """One bridge has no port on lab2, and the other one a smaller MTU."""
    make_lan(pool, "empty")
    make_lan(pool, "jumbo", mtu=9000)
    ip(pool, "lab2", "link set emptyu nomaster", "link set jumbou mtu 1500")
    empty, jumbo = at_work(on_bridge(pool, "empty")), at_work(on_bridge(pool, "jumbo"))
    finds(empty, 20, network="failed other-segment")
    finds(jumbo, 20, network="failed smaller-mtu")
    ip(pool, "lab2", "link set jumbou mtu 9000")
    pool.set("unprobed-networks=empty")
    finds(empty, 20)
    finds(jumbo)
    assert "hfprobe" not in run(*pool.on_network("lab2"), "ip", "link", "show", "master", "empty").stdout
    pool.set("unprobed-networks=")


@pytest.mark.skipif(not Path("/proc/sys/net/bridge").exists(), reason="it needs br_netfilter")
def test_a_firewall_begins_to_drop_bridged_packets(pool):
    """Docker does that when it is installed. A restart of the standby's manager before that is no fault."""
    make_lan(pool, "br0")
    finds(guest := at_work(on_bridge(pool, "br0")), 20)
    run("kill", "-KILL", pool.pid("lab2", "holdfast-manager"))
    assert not happens(15, lambda: guest.entry["protection"] != "protected", every=0.3)
    run(*pool.on_network("lab2"), "sysctl", "net.bridge.bridge-nf-call-iptables=1")
    run(*pool.on_network("lab2"), "nft", "add table ip filter; add chain ip filter FORWARD { type filter hook forward priority 0; policy drop; }")
    finds(guest, network="failed other-segment")


@pytest.mark.needs("ovs-vswitchd")
@pytest.mark.pool(kind=OneCable, vms=0)
def test_a_vlan_on_open_vswitch(pool):
    """lab1's VM is on a libvirt network with VLAN 42 of Open vSwitch. lab2 has that network on a plain bridge."""
    make_lan(pool, "br0")
    ip(pool, "lab1", "link del br0")
    pool.virsh("lab1", "net-define /dev/stdin; net-start lan", input="<network><name>lan</name><forward mode='bridge'/>"
               "<bridge name='ovs0'/><virtualport type='openvswitch'/><vlan><tag id='42'/></vlan></network>")
    pool.virsh("lab2", "net-define /dev/stdin; net-start lan", input="<network><name>lan</name><forward mode='bridge'/>"
               "<bridge name='br0'/></network>")
    with pool.open_vswitch("lab1", "br0u", "10.80.0.1/24"):
        guest = at_work(Guest(pool, "web", f"<interface type='network'><source network='lan'/>{CARD}</interface>"))
        finds(guest, 30, network="failed other-segment")
        run("ovs-vsctl", "set", "port", "br0u", "tag=42")
        finds(guest, 30)
        guest.stop()


@pytest.mark.pool(shared=True)
def test_a_network_filter_lacks_a_part(pool):
    make_lan(pool, "br1")
    for host in pool.hosts:
        pool.virsh(host, "nwfilter-define", "/dev/stdin", input="<filter name='office'><filterref filter='printers'/></filter>")
    pool.virsh("lab1", "nwfilter-define", "/dev/stdin", input="<filter name='printers'/>")
    finds(at_work(on_bridge(pool, "br1", "<filterref filter='office'/>")), 20, network="failed missing-filter")


@pytest.mark.pool(shared=True)
def test_a_standby_that_can_start_no_domain(pool):
    """libvirtd answers, but it cannot open a domain's log."""
    pool.inside("lab2", "mount", "-t", "tmpfs", "-o", "ro", "none", "/var/log/libvirt")
    try:
        finds(guest := at_work(Guest(pool, "crm")), start="failed cannot-start-domains")
    finally:
        pool.inside("lab2", "umount", "/var/log/libvirt")
    finds(guest, 40)


def test_a_standby_that_starts_domains_slowly(pool):
    """A VM may take 60 s to start, so the test domain may too. QEMU's delay stands for a host under load."""
    installed, wrapper, log = shutil.which("qemu-system-x86_64"), pool.shared / "slow-qemu", pool.shared / "starts"
    # QEMU finds its modules relative to its own path, so it stays in its directory.
    pool.inside("lab2", "mount", "--bind", installed, program := shutil.which("qemu-system-i386"))
    log.touch()
    log.chmod(0o666)
    wrapper.write_text(f'#!/bin/sh\ncase "$*" in *holdfast-test-vm*) sleep 36; echo started >>{log} ;; esac\nexec {program} "$@"\n')
    wrapper.chmod(0o755)
    pool.inside("lab2", "mount", "--bind", wrapper, installed)
    guest = at_work(Guest(pool, "crm"))
    within(90, "the slow start goes on", log.read_text)
    finds(guest, 20)


def test_protect_waits_while_the_test_domain_blocks_libvirt(pool):
    """libvirt lists no domain while it prepares one. The hook's delay stands for a host under load."""
    hook = pool.root / "lab2/libvirt/etc/hooks/qemu"
    hook.write_text('#!/bin/sh\n[ "$1 $2" != "holdfast-test-vm prepare" ] || ! mkdir "$0.done" || sleep 25\n')
    hook.chmod(0o755)
    pool.restart_libvirtd("lab2")
    pool.wait_until_whole()
    pool.virsh("lab1", "start", Guest(pool, "crm").define("lab1").uuid)
    assert "crm is protected" in pool.holdfast("vm", "protect", "crm").stdout
    assert "(it does not answer)" in pool.log("lab2", "holdfast-manager")


class TwoMounts(EmptyPool):
    """It has a second mount of the shared file system."""

    def before_boot(self):
        super().before_boot()
        (second := self.work / "second").mkdir()
        self.second_server = self.spawn(*shared_mount(self.work / "disks", second))
        within(10, "bindfs is mounted", second.is_mount)


@pytest.mark.pool(kind=TwoMounts)
def test_a_hung_mount_is_unknown_only_for_its_vms(pool):
    stuck, other = in_own_directory(pool, "stuck").at_work("lab1"), in_own_directory(pool, "other").at_work("lab1")
    pool.inside("lab2", "mount", "--bind", pool.work / "second/stuck", stuck.disk.parent)
    # The host looks for new mounts every 10 s.
    time.sleep(12)
    finds(stuck, 20)
    os.kill(pool.second_server.pid, signal.SIGSTOP)
    try:
        finds(stuck, disks="unknown overdue")
        # That is longer than any result counts.
        assert not happens(80, lambda: findings(other))
        other.migrate()
    finally:
        os.kill(pool.second_server.pid, signal.SIGCONT)
    finds(stuck, 30)
