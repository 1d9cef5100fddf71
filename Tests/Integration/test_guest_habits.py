"""What users' tools and guests do while all hosts live.

The cases share one lab.
"""

import os
import re
import time

import pytest

from lab import run, within
from lab.commands import happens
from lab.guest import FileGuest, Guest, disk_xml
from lab.resources import CARD, add, lost_with, make_lan
from lab.site import Site


pytestmark = pytest.mark.pool(kind=Site, hosts=2, shared=True)


def protect(guest, host="lab1"):
    guest.pool.virsh(host, "start", guest.define(host).name)
    guest.pool.show("vm", "protect", guest.name)
    guest.wait_until_running()
    return guest


def runs_anew(guest, emulators):
    return happens(40, lambda: time.sleep(1) or guest.emulators() not in ([], emulators) and guest.entry["state"] == "running")


@pytest.mark.parametrize("action", ["poweroff", "shutdown"])
def test_guest_watchdog(pool, action):
    """Kind: the wrong author for a stop. The watchdog's press of the power button is not the operator's."""
    guest = protect(Guest(pool, f"relay-{action}", f"<watchdog model='ib700' action='{action}'/>"))
    guest.counts_on()
    before = guest.emulators()
    # As the guest's driver arms it, for 2 s. Nobody feeds it.
    guest.virsh("qemu-monitor-command", "--hmp", "o/b 0x443 14")
    is_back = runs_anew(guest, before)
    pool.show("history", guest.name, "--steps")
    assert is_back, f"{guest.entry['note']}; alerted: {pool.alerted('vm-down', guest.name)}"


def test_transient_disk_after_a_power_off_inside(pool):
    """Kind: the record follows something that is not the VM's. libvirt deletes the overlay at each stop."""
    guest = FileGuest(pool, "kiosk")
    add(guest, disk_xml(guest.new_disk(), "vdc", extra="<transient/>"))
    protect(guest).counts_on()
    before = guest.emulators()
    guest.power_off_inside()
    assert runs_anew(guest, before), guest.entry["note"]


def test_template_and_linked_clones(pool):
    """Kind: a VM that is off takes a disk from those that run."""
    template = FileGuest(pool, "base").define("lab1")
    for name in "web1", "web2":
        run("qemu-img", "create", "-f", "qcow2", "-b", template.disk, "-F", "raw", pool.shared / name)
        pool.virsh("lab1", "start", FileGuest(pool, name, disk=pool.shared / name, kind="qcow2").define("lab1").name)
    pool.show("vm", "protect", "--all")
    assert happens(10, lambda: pool.running_on("lab1") >= {"web1", "web2"}), "the running clones are not protected"


def test_terraform_replaces_a_vm(pool):
    """Kind: one try only. A change of memory makes a new domain, with the same name and disk and another UUID."""
    pool.set("protect-new-vms=true")
    try:
        old = protect(FileGuest(pool, "app"))
        new = FileGuest(pool, "app", disk=old.disk, memory=24)
        pool.virsh("lab1", "destroy app; undefine app; define /dev/stdin; start app", input=new.xml)
        print(f"  protected after {within(60, 'the new VM is protected', lambda: new.entry['state'] == 'running', every=2):.0f} s")
        assert [vm["uuid"] for vm in pool.vms()] == [new.uuid]
    finally:
        print(*(line for line in pool.log("lab1", "holdfast-manager").splitlines() if "'app' is not protected" in line))
        pool.set("protect-new-vms=false")


def test_network_that_ends_at_the_host(pool):
    """Kind: running, but useless. libvirt's own networks have the same name on each host, and are not connected.

    The mode `open` stands for `nat` and for an isolated network, which need iptables.
    """
    for host in pool.hosts:
        pool.own(host, "/var/lib/libvirt/dnsmasq/leases")
        pool.virsh(host, "net-create", "/dev/stdin", input="<network><name>inside</name><forward mode='open'/>"
                   "<bridge name='virbr7' stp='off'/><dns enable='no'/><ip address='192.168.122.1' prefix='24'/></network>")
    for name in "firewall", "client":
        protect(Guest(pool, name, f"<interface type='network'><source network='inside'/>{CARD}</interface>"))
    said = pool.show("pool", "check", "--vms").stdout + pool.show("vm", "migrate", "client", "--host", "lab2").stdout
    assert "inside" in said + pool.show("status").stdout, "nothing says that the client loses its firewall"


def test_optional_usb_stick_migrates(pool):
    """Kind: a needless refusal."""
    for host in pool.hosts:
        pool.inside(host, "sh", "-c", "mount -t tmpfs none /sys/bus && mkdir -p /sys/bus/usb/devices")
    guest = Guest(pool, "heating", "<hostdev mode='subsystem' type='usb'><source startupPolicy='optional'>"
                  "<vendor id='0x1234'/><product id='0x5678'/></source></hostdev>")
    guest.xml = guest.xml.replace("type='usb' model='none'", "type='usb' model='qemu-xhci'")
    protect(guest)
    refusal = pool.show("host", "maintenance", "on", "lab1", "--dry-run")
    guest.virsh("migrate", "--live", "--p2p", pool.migration_uri("lab2"))
    guest.wait_until_running(besides="lab1")
    assert not refusal.returncode, "libvirt migrates it, but the pool refuses"


def test_more_processors_than_the_host(pool):
    """Kind: a false alarm. The pool says that no host can start the VM, and then restarts it."""
    guest = Guest(pool, "wide")
    guest.xml = guest.xml.replace("<vcpu>1<", f"<vcpu>{os.cpu_count() + 1}<")
    before = protect(guest).emulators()
    said = pool.show("pool", "check", "--vms").stdout
    run("kill", "-KILL", *before)
    assert runs_anew(guest, before), guest.entry["note"]
    assert "vm-cannot-start" not in said


def test_host_shutdown_while_high_availability_is_off(pool):
    """Kind: the wrong author for a stop. libvirt-guests stops the VM for the host, and the manager still runs."""
    guest = protect(Guest(pool, "database"))
    guest.counts_on()
    pool.disable()
    pool.holdfast("host", "evacuate", "--by", "shutdown", on="lab1")
    guest.virsh("shutdown")
    within(30, "it has shut down", lambda: not guest.emulators())
    time.sleep(4)
    pool.fault("power-off", "all")
    pool.fault("power-on", "all")
    within(120, "high availability is on", lambda: pool.holdfast("pool", "ha-enable"), every=5)
    assert runs_anew(guest, []), guest.entry["note"]


def link(pool, host, *lines):
    return run(*pool.on_network(host), "ip", "-batch", "-", input="".join(f"link {line}\n" for line in lines)).stdout


def test_a_bridge_is_made_anew(pool):
    """Kind: running, but useless. A restart of networking leaves the taps on no bridge. That is reported, and then repaired."""
    make_lan(pool, "br-lan", "uplink")
    guest = protect(Guest(pool, "web", f"<interface type='bridge'><source bridge='br-lan'/>{CARD}</interface>"))
    link(pool, "lab1", "delete br-lan")
    within(30, "the status says so", lambda: "no longer on the bridge br-lan" in pool.holdfast("status", on="lab2", check=False).stdout)
    link(pool, "lab1", "add br-lan up type bridge", "set uplink master br-lan")
    within(30, "the tap is attached", lambda: "vnet" in link(pool, "lab1", "show master br-lan"))
    # The guest has no driver for its card, so only QEMU can have sent a frame from its address.
    address = re.search(r"mac address='(.*?)'", guest.virsh("dumpxml"))[1]
    pool.power_off("lab1")
    guest.wait_until_running(besides="lab1")
    within(15, "the new host's bridge has heard of it", lambda: address in run(*pool.on_network("lab2"), "bridge", "fdb").stdout)
    pool.power_on("lab1")
    pool.wait_until_whole()


def test_one_hung_guest_does_not_silence_libvirt(pool):
    """Another client's call waits for an emulator that stands still."""
    hung, other = protect(Guest(pool, "hung")), protect(Guest(pool, "other"))
    emulators = hung.emulators()
    run("kill", "-STOP", *emulators)
    pool.spawn("virsh", "-c", pool.uri("lab1"), "qemu-monitor-command", "hung", "--hmp", "info status")
    pool.inside("lab1", "touch", "/run/libvirt/qemu/hung.xml")
    try:
        assert not happens(25, lambda: time.sleep(1) or "libvirt" in pool.holdfast("status", on="lab1", check=False).stdout)
        before = other.emulators()
        run("kill", "-KILL", *before)
        assert runs_anew(other, before), other.entry["note"]
    finally:
        run("kill", "-CONT", *emulators)


def test_a_state_directory_is_made(pool):
    """`vm protect` is the only step for a VM with a TPM."""
    guest = FileGuest(pool, "sealed", "<tpm model='tpm-tis'><backend type='emulator' version='2.0'/></tpm>")
    pool.virsh("lab1", "start", guest.define("lab1").name)
    assert "with --yes, this command makes" in pool.show("vm", "protect", "sealed").stdout
    try:
        assert not pool.show("vm", "protect", "sealed", "--yes").returncode
        assert any((guest.disk.parent / "holdfast-state").iterdir()) and "sealed" not in lost_with(pool, "lab1")
    finally:
        pool.set("guest-state-directory=")
