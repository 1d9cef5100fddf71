"""Cases in which a guest's data is at stake."""

import hashlib
import time

import pytest

from lab import Broken, expect, happens, run, within
from lab.guest import FileGuest, Guest, disk_xml
from lab.pool import EmptyPool

pytestmark = pytest.mark.pool(kind=EmptyPool)


def test_stale_disks(pool):
    """After a snapshot, a block copy, a commit and a hot-plug, each VM comes back with the disks that it used."""
    guests = snapshot, copy, commit, plug = [FileGuest(pool, name).start("lab3") for name in ("snap", "copy", "commit", "plug")]
    snapshot.counts_on()
    snapshot.snapshot()
    begun = time.monotonic()
    is_followed = happens(20, lambda: snapshot.is_recorded(snapshot.disk))
    delay = time.monotonic() - begun
    copy.copy_disk()
    base = commit.disk
    commit.snapshot()
    is_followed &= happens(20, lambda: commit.is_recorded(commit.disk))
    commit.virsh("blockcommit", "vdb", "--active", "--wait", "--pivot")
    commit.disk = base
    added = plug.new_disk()
    plug.virsh("attach-device", "/dev/stdin", input=disk_xml(added, "vdc"))
    is_followed &= happens(20, lambda: plug.is_recorded(added))
    for guest in guests:
        guest.counts_on()
    pool.power_off("lab3")
    for guest in guests:
        guest.wait_until_running(besides="lab3")
        guest.check_disk()
        guest.counts_on()
    expect(str(added) in plug.virsh("domblklist"), "the hot-plugged disk is back")
    expect(is_followed, "the record followed each change")
    print(f"  the record followed a snapshot after {delay:.1f} s")


def test_unreported_disks(pool):
    """A host dies before it has reported a snapshot, or during a block copy: the operator decides."""
    snapshot, copy = FileGuest(pool, "snap").start("lab3"), FileGuest(pool, "copy").start("lab3")
    target = copy.copy_disk(ending="")
    is_alerted = happens(30, lambda: pool.alerted("vm-at-risk", target.name))
    base = snapshot.disk
    pool.hide_libvirt("lab3")
    pool.stop_manager("lab3")
    snapshot.snapshot()
    snapshot.counts_on()
    content = base.read_bytes()
    pool.power_off("lab3")
    snapshot.stays_down(f"needs the operator: {snapshot.disk}", base)
    expect(is_alerted, "the risk of the block copy was alerted beforehand")
    copy.says("needs the operator: a block job")
    pool.refuses("overlay", "vm", "start", "snap")
    if base.read_bytes() != content:
        raise Broken("the base image was written")
    snapshot.correct_disk(base, "qcow2")
    snapshot.counts_on()
    copy.ask("start", "--force")
    copy.counts_on()


def endorsement(state):
    """The certificate that a TPM got when it was made."""
    return hashlib.sha256(state[state.index(b"swtpm-localca"):][:600]).hexdigest()


@pytest.mark.needs("swtpm")
def test_firmware(pool):
    """UEFI variables and TPM state bind a VM to its host, until they are shared or the pool carries them."""
    def uefi(name, nvram, devices=""):
        system = ("<loader readonly='yes' type='pflash'>/usr/share/OVMF/OVMF_CODE_4M.fd</loader>"
                  f"<nvram template='/usr/share/OVMF/OVMF_VARS_4M.fd'>{nvram}</nvram>")
        return Guest(pool, name, devices, system, memory=128, machine="q35")

    def variables():
        return pool.root / guest.host / "libvirt/lib/qemu/nvram/efi.fd"

    def tpm():
        return (pool.root / guest.host / f"libvirt/lib/swtpm/{guest.uuid}/tpm2/tpm2-00.permall").read_bytes()

    guest = uefi("efi", "/var/lib/libvirt/qemu/nvram/efi.fd", "<tpm model='tpm-crb'><backend type='emulator' version='2.0'/></tpm>")
    # Made by hand, so libvirt deletes the TPM at its end.
    guest.create("lab3")
    pool.protect(guest)
    guest.wait_until_running()
    identity = endorsement(tpm())
    is_alerted = happens(40, lambda: pool.alerted("vm-at-risk", "UEFI variables or TPM"))
    guest.stop()
    guest.ask("start")
    guest.wait_until_running()
    if endorsement(tpm()) != identity:
        raise Broken("the VM has another TPM after a stop")
    expect(guest.host == "lab3" and is_alerted, "it starts where its state is, and that binding is alerted")
    pool.refuses("efi: it cannot restart everywhere: lab1 does not have the current", "pool", "check", "--vms")
    text = uefi("unstarted", "/var/lib/libvirt/qemu/nvram/unstarted.fd").enter()
    expect("will bind it to the host of its first start" in text, f"the command warns: {text}")
    shared = uefi("shared-efi", pool.shared / "vars.fd").start("lab3")
    shared.fail_over()
    shared.stop()
    guest.says("does not have the current")
    pool.heal()
    guest.wait_until_running()
    (pool.shared / "state").mkdir()
    pool.set(f"guest-state-directory={pool.shared}/state")
    within(40, "every host has the state", lambda: pool.holdfast("pool", "check", "--vms"))
    # Stands for a boot entry: a mark in the block after the variable store. OVMF would erase one inside the store.
    with variables().open("r+b") as file:
        file.seek(0x40800)
        file.write(b"BOOT-ENTRY")
    # Read below the mount, because bindfs hides a file that is being replaced (findings/bindfs-rename-hides-the-target.sh).
    within(30, "the change is carried", lambda: b"BOOT-ENTRY" in (pool.work / f"disks/state/{guest.uuid}.nvram").read_bytes())
    guest.fail_over()
    if b"BOOT-ENTRY" not in variables().read_bytes() or endorsement(tpm()) != identity:
        raise Broken("the VM came back with other UEFI variables or another TPM")


@pytest.mark.needs("swtpm")
def test_shared_tpm(pool):
    """With a shared /var/lib/libvirt/swtpm, a VM keeps its TPM through a host's loss and a stop. Whether it can migrate is known beforehand."""
    def check():
        guest.counts_on()
        if endorsement(state.read_bytes()) != identity:
            raise Broken("the VM has another TPM")

    (pool.shared / "swtpm").mkdir()
    for host in pool.hosts:
        pool.inside(host, "mount", "--mkdir", "--bind", pool.shared / "swtpm", "/var/lib/libvirt/swtpm")
    guest = Guest(pool, "tpm", "<tpm model='tpm-crb'><backend type='emulator' version='2.0'/></tpm>").start("lab3")
    state = pool.work / f"disks/swtpm/{guest.uuid}/tpm2/tpm2-00.permall"
    identity = endorsement(state.read_bytes())
    guest.counts_on()
    within(40, "every host has the state", lambda: "does not have" not in pool.holdfast("pool", "check", "--vms", check=False).stdout)
    guest.fail_over()
    check()
    guest.stop()
    guest.ask("start", "--host", "lab2")
    check()
    refusal = "where its swtpm cannot migrate"
    if happens(10, lambda: refusal in pool.holdfast("pool", "check", "--vms", check=False).stdout):
        pool.refuses(refusal, "host", "maintenance", "on", "lab2")
        text = guest.virsh("migrate", "--live", "--p2p", pool.migration_uri("lab1"), check=False)
        expect("swtpm does not support migration with shared storage" in text, f"libvirt refuses it too: {text}")
        print("  this swtpm cannot migrate, and the pool knew it")
    else:
        guest.ask("migrate", "--host", "lab1")
        guest.wait_until_running(besides="lab2")
    check()


def test_second_copies(pool):
    """The pool starts no second copy of what a person has started."""
    def stays_single(guest, host):
        for _ in range(12):
            if len(guest.emulators()) > 1 or "is to start it" in guest.history():
                raise Broken(f"{guest.name} was started a second time")
            time.sleep(0.5)
        expect(host is None or guest.host == host, f"{guest.name} stays on {host}")

    guest = FileGuest(pool, "by-hand").without_locks()
    pool.stop_manager("lab3")
    guest.create("lab3")
    guest.name, guest.xml = "other-name", guest.xml.replace("by-hand", "other-name")
    guest.restore(is_started=True)
    stays_single(guest, None)
    guest.says("waiting for lab3")
    pool.heal()
    within(30, "the pool takes libvirt's name", lambda: guest.entry["name"] == "by-hand")
    pool.holdfast("rule", "add", "first", guest.entry["name"], "--hosts", "lab1")
    guest.settles()
    guest.virsh("destroy")
    pool.virsh("lab3", "start", guest.uuid)
    stays_single(guest, "lab3")
    expect("/guests/" in run("cat", f"/proc/{guest.emulators()[0]}/cgroup").stdout, "a fence would stop the new emulator")

    pool.holdfast("host", "maintenance", "on", "lab2")
    resting = FileGuest(pool, "on-resting-host").without_locks()
    resting.create("lab2")
    resting.restore(is_started=True)
    resting.says("runs on lab2, outside the pool")
    stays_single(resting, None)
    pool.power_off("lab2")
    pool.holdfast("host", "confirm-off", "lab2", "--yes")
    resting.wait_until_running()


@pytest.mark.pool(shared=True)
def test_identity(pool):
    """A VM is its UUID. Its name follows libvirt, and no two VMs share a UUID or a writable disk."""
    guest = FileGuest(pool, "Büro Süd und Co." + " x" * 92).start("lab1")
    guest.stop()
    guest.virsh("domrename", "web")
    within(20, "the name follows", lambda: guest.entry["name"] == "web")
    guest.ask("start")
    guest.ask("migrate", "--host", "lab2")
    guest.wait_until_running(besides="lab1")
    unrelated = FileGuest(pool, "web")
    unrelated.create("lab3")
    emulator = unrelated.emulators()
    guest.stop()
    guest.ask("start", "--host", "lab3")
    guest.counts_on()
    guest.stop()
    expect(unrelated.emulators() == emulator and not pool.alerted("vm-twice", "web"), "the namesake is left alone")
    guest.ask("start", "--host", "lab1")
    expect(guest.settles() == "lab1" and guest.virsh("domname").strip() == guest.entry["name"] == "web", "it has its name back")
    pool.refuses("has the disk", "vm", "protect", FileGuest(pool, "twin", disk=guest.disk).define("lab1").uuid)
    common = disk_xml(guest.new_disk(), "vdc", extra="<shareable/>")
    for name in ("one", "two"):
        FileGuest(pool, name, common).enter()
