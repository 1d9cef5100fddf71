"""The pool does not get in the way of a patch day, an installation or a backup, and it reports hosts that differ."""

import os
import time
from pathlib import Path

import pytest

from lab import happens, run, within
from lab.guest import FileGuest, Guest, LocalGuest
from lab.linux import linux_kernel, make_initrd
from lab.site import Site
from test_reboots import cycle, is_told_to_reboot

pytestmark = pytest.mark.pool(kind=Site, hosts=2)


def test_a_vm_on_a_local_disk_waits_for_the_reboot_of_its_host(pool):
    guest = LocalGuest(pool, "recorder", "lab2")
    pool.virsh("lab2", "start", guest.define("lab2").uuid)
    pool.protect(guest)
    guest.wait_until_running()
    within(30, "its disk is known to be local", lambda: guest.entry.get("localDisk"))
    refusal = pool.show("pool", "reboot", "--dry-run")
    assert refusal.returncode and "--restart" in refusal.stdout
    assert "started again when lab2 is back" in pool.holdfast("pool", "reboot", "--dry-run", "--restart").stdout
    pool.holdfast("pool", "reboot", "lab2", "--restart", "--yes", "--no-wait")
    within(90, "lab2 is to reboot", lambda: is_told_to_reboot(pool, "lab2"))
    assert not guest.emulators() and guest.entry["reason"]["code"] == "host-rebooting"
    said = pool.show("status").stdout
    assert "Not protected: recorder" in said and "is protected" not in said
    cycle(pool, "lab2")
    assert "all hosts have rebooted" in pool.holdfast("pool", "reboot", "--status", timeout=150).stdout
    assert guest.host == "lab2" and guest.emulators()


def test_the_reboots_wait_for_a_libvirt_that_pauses(pool):
    """The pause of lab2's manager stands for the migration that keeps lab1's libvirt busy."""
    FileGuest(pool, "db").at_work("lab1")
    manager, libvirtd = pool.pid("lab2", "holdfast-manager"), pool.pid("lab1", "libvirtd")
    run("kill", "-STOP", manager)
    job = pool.begin(pool.command("lab1", "pool", "reboot", "lab2", "--yes"))
    within(30, "it is the turn of lab2", lambda: "in maintenance" in pool.holdfast("host", "list").stdout)
    run("kill", "-STOP", libvirtd)
    within(60, "lab1 misses its libvirt", lambda: "libvirt does not answer" in pool.log("lab1", "holdfast-manager"))
    run("kill", "-CONT", manager)
    assert not happens(20, lambda: is_told_to_reboot(pool, "lab2"))
    run("kill", "-CONT", libvirtd)
    assert job.poll() is None, job.communicate()[0]
    within(60, "lab2 is to reboot", lambda: is_told_to_reboot(pool, "lab2"))
    cycle(pool, "lab2")
    text = job.communicate(timeout=150)[0]
    assert job.returncode == 0 and "the reboot of lab2 waits: lab1 gets no answer from its hypervisor" in text, text


def install(pool, name):
    """The installer ends with a reboot, on which libvirt stops the domain. virt-install then starts the installed system."""
    guest = FileGuest(pool, name)
    tool = pool.begin([
        "virt-install", "--connect", pool.uri("lab1"), "--name", name, "--uuid", guest.uuid, "--memory", 32, "--virt-type", "qemu",
        "--osinfo", "generic", "--graphics", "none", "--network", "none", "--noautoconsole", "--wait", "--machine", "pc",
        "--check", "path_in_use=off", "--cdrom", pool.shared / "installer.iso",
        "--disk", f"{pool.shared}/boot.img,format=raw,bus=virtio,readonly=on,boot.order=1",
        "--disk", f"{guest.disk},format=raw,bus=virtio,cache=none,boot.order=2"])
    guest.wait_until_running(seconds=120)
    guest.counts_on()
    boots = set(installer := guest.emulators())
    guest.virsh("qemu-monitor-command", "--hmp", "o/b 0xcf9 6", check=False)
    happens(15, lambda: boots.update(guest.emulators()), every=0.1)
    tool.terminate()
    said = tool.communicate()[0] + guest.history()
    assert len(boots - set(installer)) == 1, f"the first boot of the installed system was cut off: {said}"
    assert tool.returncode == 0 and guest.entry["state"] == "running", said
    guest.stop()


@pytest.mark.needs("virt-install")
def test_virt_install_restarts_its_new_vms(pool):
    """virt-install looks once a second, so it would race with the pool's own restart."""
    (pool.shared / "installer.iso").write_bytes(bytes(1 << 20))
    pool.set("protect-new-vms=true")
    for number in range(6):
        install(pool, f"fresh{number}")


def test_a_start_by_hand_that_races_with_the_pool_is_adopted(pool):
    """`virsh start` comes at different moments of the pool's restart. Whoever wins, no emulator is killed."""
    guest = FileGuest(pool, "web").at_work("lab1")
    for tenths in range(0, 20, 3):
        time.sleep(2)
        former, = guest.emulators()
        os.kill(int(former), 9)
        time.sleep(tenths / 10)
        tool, boots = pool.begin(["virsh", "-c", pool.uri("lab1"), "start", guest.uuid]), set()
        happens(8, lambda: boots.update(set(guest.emulators()) - {former}), every=0.05)
        said = tool.communicate()[0]
        guest.wait_until_running()
        assert boots <= set(guest.emulators()), said + guest.history()


def test_a_slow_freeze_for_a_backup_is_no_hang(pool):
    """The guest's database needs 50 s to flush. Its agent answers nobody else meanwhile."""
    script = ("printf '#!/bin/sh\\n[ $1 = thaw ] || sleep 50\\n' >/hook; chmod +x /hook; sleep 2; "
              "/usr/sbin/qemu-ga -t / -F/hook -p /dev/vport*p1; sleep 1000")
    initrd = make_initrd(pool.work, script, "virtio_console", ["/usr/sbin/qemu-ga"], packages="qemu-guest-agent")
    guest = Guest(pool, "db", "<channel type='unix'><target type='virtio' name='org.qemu.guest_agent.0'/></channel>",
                  f"<kernel>{linux_kernel()}</kernel><initrd>{initrd}</initrd>", memory=192)
    guest.protect("lab1", "--set", "guest-heartbeat=30s")
    within(240, "its agent answers", lambda: guest.virsh("domtime"), every=3)
    # The pool asks every 2 s, and judges only an agent that has answered once.
    time.sleep(8)
    emulators = guest.emulators()
    said = guest.virsh("domfsfreeze", check=False) + guest.virsh("domfsthaw", check=False)
    assert not happens(5, lambda: guest.emulators() != emulators), said + guest.history()


def test_a_damaged_bitmap_without_a_checkpoint_is_removed(pool):
    """A backup tool has made the bitmap itself. It stays while it is intact."""
    run("qemu-img", "create", "-f", "qcow2", disk := pool.shared / "db", "512K")
    run("qemu-img", "bitmap", "--add", disk, "nightly")
    guest = FileGuest(pool, "db", disk=disk, kind="qcow2").at_work("lab2")
    assert "nightly" in guest.virsh("qemu-monitor-command", "query-named-block-nodes")
    guest.fail_over()
    within(30, "the history names the bitmap", lambda: "bitmaps nightly" in guest.history())
    guest.virsh("blockresize", "vdb", "1M")


def test_hosts_that_differ(pool):
    """A migration would give the image to the other host's user, and the running guest could write no more."""
    def differences():
        return {one["code"] for one in pool.ask("pool", "check", check=False)["findings"] if one["code"].startswith("mixed-")}

    guest = FileGuest(pool, "db")
    guest.disk.chmod(0o600)
    guest.at_work("lab1")
    assert not differences()
    pool.inside("lab2", "mount", "--bind", "/usr/share/zoneinfo/Europe/Berlin", "/etc/localtime")
    pool.inside("lab2", "sh", "-c", """printf 'user = "+64100"\\ngroup = "+64100"\\n' >>/etc/libvirt/qemu.conf""")
    pool.restart_libvirtd("lab2")
    within(60, "both differences are found", lambda: differences() == {"mixed-time-zones", "mixed-emulator-users"})
    assert "UTC+1/UTC+2" in pool.show("pool", "check").stdout
    refusal = pool.show("vm", "migrate", "db")
    assert refusal.returncode and "runs QEMU as user 64100" in refusal.stdout
    assert guest.disk.stat().st_uid == Path(f"/proc/{guest.emulators()[0]}").stat().st_uid
    guest.fail_over()
