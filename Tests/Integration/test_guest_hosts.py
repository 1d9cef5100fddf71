"""Cases in which a host, or its libvirt, cannot do what a VM needs."""

import time

import pytest

from lab import expect, run, within
from lab.guest import FileGuest, Guest
from lab.pool import EmptyPool

pytestmark = pytest.mark.pool(kind=EmptyPool)


def test_hung_creation(pool):
    """libvirt has received a start and hangs in it. The order leaves that host, whose other guests run on."""
    hook = pool.root / "lab3/libvirt/etc/hooks/qemu"
    hook.write_text('#!/bin/sh\n[ "$1 $2" != "stuck prepare" ] || exec sleep 1000\n')
    hook.chmod(0o755)
    pool.restart_libvirtd("lab3")
    pool.wait_until_whole()
    other, guest = FileGuest(pool, "other").start("lab3"), FileGuest(pool, "stuck").without_locks()
    emulator = other.emulators()
    guest.enter("lab3")
    guest.ask("start", "--host", "lab3", "--no-wait")
    print(f"  started elsewhere after {guest.wait_until_running(besides='lab3', seconds=120):.0f} s")
    guest.counts_on()
    expect("libvirt did not create it" in guest.history(), "the history says why")
    pool.wait_until_whole()
    expect(other.emulators() == emulator and len(guest.emulators()) == 1, "each has one emulator")
    other.counts_on()


@pytest.mark.pool(shared=True)
def test_crash_behind_silence(pool):
    """A guest crashes while its libvirtd hangs. It is restarted elsewhere, although an account's process poses as its emulator."""
    guest = FileGuest(pool, "db").without_locks().start("lab3")
    daemon = pool.pid("lab3", "libvirtd")
    pool.spawn("nsenter", "--pid", "--target", daemon, "--setuid", 4242, "--setgid", 4242,
               "sh", "-c", "sleep 600; :", "-no-user-config", "-uuid", guest.uuid)
    run("kill", "-STOP", daemon)
    try:
        run("kill", "-KILL", *guest.emulators())
        print(f"  restarted after {guest.wait_until_running(besides='lab3'):.0f} s")
    finally:
        run("kill", "-CONT", daemon)
    pool.wait_until_whole()
    guest.counts_on()
    expect(not pool.alerted("vm-twice", "db") and len(guest.emulators()) == 1, "it runs once")


@pytest.mark.pool(shared=True)
def test_host_needs(pool):
    """`vm protect` finds what a start would fail on, besides disks and memory."""
    def refused(phrase, devices="", before_vcpu="", **options):
        guest = FileGuest(pool, f"vm{len(pool.vms())}", devices, **options)
        guest.xml = guest.xml.replace("<vcpu>", before_vcpu + "<vcpu>")
        assert pool.refuses(phrase, "vm", "protect", guest.define("lab1").uuid).returncode == 3

    for check in ("partial", "full"):
        refused("required features: avx512er", before_vcpu=f"<cpu mode='custom' check='{check}'><model>qemu64</model>"
                "<feature policy='require' name='avx512er'/></cpu>")
    refused("Unknown CPU model", before_vcpu="<cpu mode='custom'><model>Future</model></cpu>")
    refused("has no processor 1000", before_vcpu="<cputune><vcpupin vcpu='0' cpuset='1000'/></cputune>")
    # libvirt itself refuses to define this one.
    FileGuest(pool, "foreign", "<emulator>/usr/libexec/other-qemu</emulator>").restore()
    within(60, "the emulator is missed", lambda: pool.refuses("/usr/libexec/other-qemu", "pool", "check", "--vms"))
    refused("no active network 'lan'", "<interface type='network'><source network='lan'/></interface>")
    refused("no interface br7", "<interface type='bridge'><source bridge='br7'/></interface>")
    refused("no network filter 'strict'", "<interface type='ethernet'><filterref filter='strict'/></interface>")
    refused("does not reach /no/logs", "<serial type='file'><source path='/no/logs/serial'/></serial>")
    refused("does not reach /no/share", "<filesystem><source dir='/no/share'/><target dir='x'/></filesystem>")
    refused("finds no qcow2 image", kind="qcow2")
    refused("Secret not found", f"<disk type='file'><source file='{FileGuest(pool, 'x').disk}'/><target dev='vdc'/><encryption format='luks'>"
            "<secret type='passphrase' uuid='11111111-2222-3333-4444-555555555555'/></encryption></disk>")
    refused("does not reach /no/vars", machine="q35", system="<loader readonly='yes' type='pflash'>/usr/share/OVMF/OVMF_CODE_4M.fd"
            "</loader><nvram template='/no/vars'>/var/lib/libvirt/qemu/nvram/x.fd</nvram>")
    card = "<interface type='direct'><source dev='mgmt' mode='passthrough'/></interface>"
    expect("cannot migrate" in FileGuest(pool, "macvtap", card).enter(), "a passed-through NIC binds its VM")
    console = FileGuest(pool, "console", f"<graphics type='vnc' autoport='yes' listen='{pool.address('lab2')}'/>")
    text = console.enter()
    expect("lab1 does not have the address" in text and "lab2 does not" not in text, f"only lab2 has the address: {text}")
    console.ask("start")
    console.wait_until_running()


def test_host_model(pool):
    """A host-model guest has a CPU feature that the other hosts lack. Maintenance knows it, and a restart works."""
    for host, options in (("lab1", "-global max-x86_64-cpu.aes=off"), ("lab2", "-global max-x86_64-cpu.aes=off"), ("lab3", "")):
        emulator = pool.root / host / "libvirt/lib/qemu-system-x86_64"
        emulator.write_text(f'#!/bin/sh\nexec qemu-system-x86_64 "$@" {options}\n')
        emulator.chmod(0o755)
        # The hosts share libvirt's cache of capabilities, which tells emulators apart by their time in seconds.
        time.sleep(1.1)
    guest = Guest(pool, "modern", "<emulator>/var/lib/libvirt/qemu-system-x86_64</emulator>")
    guest.xml = guest.xml.replace("<vcpu>", "<cpu mode='host-model'/><vcpu>")
    guest.start("lab3").counts_on()
    within(40, "both hosts have checked it",
           lambda: pool.holdfast("pool", "check", "--vms", check=False).stdout.count("required features: aes") == 2)
    pool.refuses("does not have the processor that the VM runs with", "host", "maintenance", "on", "lab3")
    guest.fail_over()
    pool.heal()
    guest.ask("migrate", "--host", "lab3")
    within(60, "it migrates to the better host", lambda: guest.entry["note"] == "runs on lab3")
    guest.ask("migrate", "--host", "lab2")
    guest.wait_until_running(besides="lab3")
    guest.counts_on()


def test_dead_media(pool):
    """An ISO that one host alone has stops no migration. One on a dead or hung server keeps no VM down."""
    local = pool.work / "local"
    local.mkdir()
    pool.inside("lab3", "sh", "-c", f"mount -t tmpfs none {local}; truncate -s 1M {local}/cd.iso")
    adopted = Guest(pool, "adopted", f"<disk type='file' device='cdrom'><source file='{local}/cd.iso'/><target dev='hdc'/></disk>")
    adopted.create("lab3")
    pool.protect(adopted)
    adopted.wait_until_running()
    adopted.ask("migrate")
    adopted.wait_until_running(besides="lab3", seconds=30)

    library = pool.work / "library"
    (pool.work / "disks/cd.iso").write_bytes(bytes(512 * 1024))
    library.mkdir()
    servers = [pool.spawn("nsenter", "-m", "-t", pool.pid("lab2", program), "bindfs", "-f", pool.work / "disks", library)
               for program in ("libvirtd", "holdfast-manager")]
    within(10, "lab2 has the library", lambda: not pool.inside("lab2", "test", "-e", library / "cd.iso"))
    for server in servers:
        run("kill", "-STOP", server.pid)
    time.sleep(2)
    try:
        for name, kind, source in (("hung", "file", f"<source file='{library}/cd.iso'/>"),
                                   ("web", "network", "<source protocol='http' name='/cd.iso'><host name='127.0.0.1'/></source>")):
            Guest(pool, name, f"<disk type='{kind}' device='cdrom'>{source}<target dev='hdc'/></disk>").start("lab2").counts_on()
    finally:
        for server in servers:
            server.kill()


@pytest.mark.pool(shared=True)
def test_watchdog_pause(pool):
    """A guest that its watchdog device has paused is alerted."""
    guest = Guest(pool, "hung", "<watchdog model='ib700' action='pause'/>").start("lab2")
    guest.virsh("qemu-monitor-command", "--hmp", "o/b 0x443 0x0e")
    within(60, "the pause is alerted", lambda: pool.alerted("vm-down", "hung is paused by its hypervisor"))
