"""Everyday set-ups in which a host lacks something that a VM takes from it."""

import os
import re
import time

import pytest

from lab import expect, run, within
from lab import resources
from lab.guest import FileGuest, Guest, disk_xml
from lab.libvirt import EMULATOR
from lab.pool import EmptyPool
from lab.resources import CARD, guest_with, ip, lost_with, run_all

pytestmark = pytest.mark.pool(kind=EmptyPool, hosts=2)


def check(pool):
    return " ".join(pool.holdfast("pool", "check", "--vms", check=False).stdout.split())


def finds(pool, *phrases, seconds=20):
    def has_all():
        text = check(pool)
        expect(all(phrase in text for phrase in phrases), text)
        return True
    return within(seconds, f"pool check says {phrases}", has_all)


def runs_on(pool, host):
    return {vm["name"] for vm in pool.vms() if vm["state"] == "running" and vm["host"] == host}


def provide_disk_by_hook(pool):
    """A link to an image appears just before each start, as after `lvchange -aey` or `rbd map`."""
    guest = FileGuest(pool, "orders")
    guest.set_source("file", "<source file='/run/libvirt/volume'/>")
    for host in pool.hosts:
        hook = pool.hook(host).with_name("volume")
        hook.write_text(f'#!/bin/sh\ncase "$1 $2" in "orders prepare") ln -sf {guest.disk} /run/libvirt/volume ;;\n'
                        '"orders release") rm -f /run/libvirt/volume ;; esac\n')
        hook.chmod(0o755)
    guest.define("lab1")
    pool.virsh("lab1", "start", "orders")
    pool.refuses("lab2 does not reach /run/libvirt/volume", "vm", "protect", "orders")
    return guest


def test_promises(pool):
    """Secrets, console ports, devices and a hook's disks: what-if says what the failure then shows."""
    orders = provide_disk_by_hook(pool)
    flawed = {flaw: guest_with(pool, flaw.replace(" ", "-"), resources.encrypted_disk) for flaw in ("no secret", "empty secret", "old secret")}
    private, _ = guest_with(pool, "private", lambda guest: resources.encrypted_disk(guest, private="yes"))
    console = "<graphics type='vnc' port='5901' autoport='no' listen='0.0.0.0'/>"
    twin = f"<interface type='user'><mac address='52:54:00:00:00:07'/>{CARD}</interface>"
    for host in pool.hosts:
        ip(pool, host, "link add wall up type veth peer name wall-end")
        # An empty USB bus; this machine may have none.
        pool.inside(host, "sh", "-c", "mount -t tmpfs none /sys/bus && mkdir -p /sys/bus/usb/devices")
    firewall = Guest(pool, "firewall", f"<interface type='direct'><source dev='wall' mode='passthrough'/>{CARD}</interface>")
    dongle = Guest(pool, "dongle", "<hostdev mode='subsystem' type='usb'><source startupPolicy='optional'>"
                   "<vendor id='0x1234'/><product id='0x5678'/></source></hostdev>" + twin)
    dongle.xml = dongle.xml.replace("type='usb' model='none'", "type='usb'")
    run_all(pool, "lab2", [Guest(pool, "till", console + twin)])
    run_all(pool, "lab1", [*(guest for guest, _ in flawed.values()), private, firewall, dongle, Guest(pool, "shop", console)])
    within(20, "the hook's disk counts as missing", lambda: "orders" in lost_with(pool, "lab1"))
    orders.ask("set", "hook-provides-disks=true")
    for flaw, (_, flaws) in flawed.items():
        flaws[flaw]("lab2")
    seconds = finds(pool, "Secret not found: no secret", "does not have a value", "another value for the secret",
                    "the value of the private secret", "the disks that a hook provides", "MAC address 52:54:00:00:00:07 too")
    print(f"  the flaws are reported after {seconds:.0f} s")
    lost = {"no-secret", "empty-secret", "old-secret", "firewall", "shop"}
    within(20, f"what-if loses {lost}", lambda: lost_with(pool, "lab1") == lost)
    assert pool.holdfast("host", "what-if", "lab1", check=False).returncode == 3
    assert firewall.recorded().count("<interface") == 1
    pool.power_off("lab1")
    within(90, "the promised VMs run", lambda: runs_on(pool, "lab2") >= {"till", "orders", "private", "dongle"})
    assert not runs_on(pool, "lab2") & (lost - {"shop"})
    assert "macvtap" not in run(*pool.on_network("lab2"), "ip", "-d", "link").stdout


def test_transient_disks(pool):
    """The overlay needs a writable folder. An image that domains do not share must be writable too."""
    guests, flaws = [], []
    for share in "no", "yes":
        for part in "image", "directory":
            image, _ = resources.new_image(pool)
            guests.append(FileGuest(pool, f"{part}-{share}", disk_xml(image, "vdc", extra=f"<transient shareBacking='{share}'/>")))
            flaws.append(image if part == "image" else image.parent)
    run_all(pool, "lab1", guests)
    within(60, "all are promised", lambda: not lost_with(pool, "lab1"))
    for path in flaws:
        pool.inside("lab2", "mount", "--bind", "-o", "ro", path, path)
    lost = {"image-no", "directory-no", "directory-yes"}
    within(30, f"what-if loses {lost}", lambda: lost_with(pool, "lab1") == lost)
    pool.power_off("lab1")
    within(90, "only the promised VM runs", lambda: runs_on(pool, "lab2") == {"image-yes"})


@pytest.mark.pool(shared=True)
def test_protect_says_what_it_costs(pool):
    """Each host has room for one of these guests only."""
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") * 6 // 10 >> 20
    guests = [Guest(pool, f"large-{host}", memory=memory).define(host) for host in pool.hosts]
    for guest, host in zip(guests, pool.hosts):
        pool.virsh(host, "start", guest.uuid)
    within(30, "the pool sees them", lambda: all(guest.name in pool.holdfast("vm", "list").stdout for guest in guests))
    said = pool.holdfast("vm", "protect", "--all", check=False).stdout
    expect("with these VMs, the pool tolerates" in said, said)


def test_mapped_device(pool):
    """The VM gets the card that the operator has named for each host, and never the one with its old name."""
    for host, names in (("lab1", ["wall"]), ("lab2", ["wall", "outer"])):
        ip(pool, host, *(f"link add {name} up type veth peer name {name}-end" for name in names))
    guest = Guest(pool, "firewall", f"<interface type='direct'><source dev='wall' mode='passthrough'/>{CARD}</interface>").start("lab1")
    pool.holdfast("host", "set", "lab1", "device.wan=wall")
    pool.holdfast("host", "set", "lab2", "device.wan=absent")
    guest.ask("set", "devices=wan")
    finds(pool, "lab2 has no interface absent")
    pool.holdfast("host", "set", "lab2", "device.wan=outer")
    within(20, "it is promised", lambda: not lost_with(pool, "lab1"))
    guest.fail_over()
    guest.settles()
    for words in ([], ["--inactive"]):
        assert re.findall(r"<source dev='(\w+)'", guest.virsh("dumpxml", *words)) == ["outer"]
    pool.heal()
    ip(pool, "lab1", "link add wall up type veth peer name wall-end")
    within(20, "it is promised again", lambda: not lost_with(pool, "lab2"))
    guest.fail_over()
    assert re.findall(r"<source dev='(\w+)'", guest.virsh("dumpxml")) == ["wall"]


def test_slow_nas(pool):
    """After a power failure the hosts are back before the NAS, and before a network's bridge."""
    files, _ = guest_with(pool, "files")
    mail, _ = guest_with(pool, "mail", resources.volume)
    folder = pool.shared / re.search(r"pool='(\w+)'", mail.xml)[1]
    files.set_source("file", f"<source file='{files.disk.rename(folder / 'files')}'/>")
    for host in pool.hosts:
        pool.virsh(host, "pool-autostart", folder.name)
        pool.virsh(host, "net-define /dev/stdin; net-start lan; net-autostart lan", input="<network><name>lan</name>"
                   "<forward mode='bridge'/><bridge name='lan0'/></network>")
    resources.make_lan(pool, "lan0")
    web = FileGuest(pool, "web", f"<interface type='network'><source network='lan'/>{CARD}</interface>")
    run_all(pool, "lab1", [files, mail, web])
    pool.fault("power-off", "all")
    away = folder.rename(pool.shared / "not-yet")
    pool.fault("power-on", "all")
    pool.wait_until_whole()
    for host in pool.hosts:
        run(*pool.on_network(host), "ip", "link", "add", "lan0", "up", "type", "bridge", check=False)
    # Failed starts make the pause grow.
    time.sleep(40)
    assert [vm["name"] for vm in pool.vms() if vm["state"] == "running"] == ["web"]
    away.rename(folder)
    print(f"  all run {within(20, 'all VMs run', pool.all_vms_run):.0f} s after the NAS")
    for host in pool.hosts:
        pool.virsh(host, "net-destroy", "lan")
    time.sleep(5)
    assert not any("lan" in pool.virsh(host, "net-list") for host in pool.hosts), "no VM waits, so the operator's stop holds"
    run("kill", "-KILL", *web.emulators())
    within(30, "the network is started for it", lambda: web.emulators() and pool.all_vms_run())


@pytest.mark.pool(hosts=3)
def test_a_host_leaves_during_a_start(pool):
    """The pool gets a new view, and the start goes on with the same emulator."""
    emulator, held = pool.work / "emulator", pool.work / "held"
    emulator.write_text(f'#!/bin/sh\ncase "$*" in *guest=db,*) while [ -e {held} ]; do echo >{held}.seen; sleep 0.1; done ;; esac\n'
                        'exec qemu-system-x86_64 "$@"\n')
    emulator.chmod(0o755)
    guest = Guest(pool, "db", f"<emulator>{emulator}</emulator>").at_work("lab2")
    held.touch()
    run("kill", "-KILL", *guest.emulators())
    within(30, "its emulator begins", held.with_suffix(".seen").exists)
    pool.holdfast("host", "leave", "--wait", "30", on="lab3")
    held.unlink()
    guest.wait_until_running(seconds=15)
    log = pool.root / "lab2/libvirt/log/qemu/db.log"
    assert log.read_text().count("starting up libvirt") == 2


def test_backup_job(pool):
    """Maintenance names a running backup job, and goes on when it ends."""
    image = pool.shared / "ledger.qcow2"
    run("qemu-img", "create", "-f", "qcow2", image, "512k")
    guest = FileGuest(pool, "ledger", disk=image, kind="qcow2").start("lab1")
    guest.virsh("backup-begin", "/dev/stdin", input=f"<domainbackup mode='pull'><server transport='unix' socket='{pool.work}/backup'/>"
                f"<disks><disk name='vda' backup='no'/><disk name='vdb' type='file'><scratch file='{pool.work}/scratch'/></disk></disks></domainbackup>")
    within(10, "the dry run names the job",
           lambda: "a backup job" in pool.holdfast("host", "maintenance", "on", "lab1", "--dry-run", check=False).stdout)
    maintenance = pool.begin(pool.command("lab1", "host", "maintenance", "on", "lab1"))
    guest.says("a backup job", seconds=20)
    guest.virsh("domjobabort")
    guest.wait_until_running(besides="lab1", seconds=30)
    assert maintenance.wait(60) == 0


@pytest.mark.pool(shared=True)
def test_emulators_user(pool):
    """The emulator does not run as root. libvirt gives it a disk, but not the folder above it."""
    folder, _ = resources.new_folder(pool, pool.work)
    guest = FileGuest(pool, "db", disk=folder / "disk")
    guest.disk.write_bytes(bytes(512 * 1024))
    guest.disk.chmod(0o600)
    guest.enter()
    within(90, "lab2 has checked it", lambda: "has not checked" not in check(pool))
    assert "does not let" not in check(pool)
    folder.chmod(0o700)
    finds(pool, f"lab2 does not let the emulator (user {EMULATOR}) write {guest.disk}: Permission denied")
    assert "Permission denied" in pool.virsh("lab2", "create", "/dev/stdin", input=guest.xml.replace(guest.uuid[:8], "00000000").replace(">db<", ">x<"), check=False)
    folder.chmod(0o755)
    within(20, "the repair is noticed", lambda: "does not let" not in check(pool))


def test_other_domains(pool):
    """A domain outside the pool has a VM's port. The console of a protected VM then gets another one."""
    console = "<graphics type='vnc' port='5901' autoport='no' listen='0.0.0.0'/>"
    guest = Guest(pool, "shop", console).start("lab1")
    Guest(pool, "stranger", console).create("lab2")
    finds(pool, "lab2 runs 'stranger', which has the TCP port 5901")
    guest.fail_over()
    assert "port='5901'" not in guest.virsh("dumpxml") and "another console port" in pool.log("lab2", "holdfast-manager")
    guest.settles()
    assert "port='5901'" in guest.virsh("dumpxml", "--inactive") and "autoport='yes'" not in guest.recorded()
