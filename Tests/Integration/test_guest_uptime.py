"""Cases in which a protected VM could stay down."""

import json
import os
import re
import shutil
import subprocess
import time
from pathlib import Path

import pytest

from lab import TREE, Failed, expect, happens, run, within
from lab.commands import shared_mount
from lab.guest import FileGuest, Guest
from lab.pool import EmptyPool
from lab.linux import linux_kernel, make_initrd

pytestmark = pytest.mark.pool(kind=EmptyPool)


def test_hung_manager(pool):
    """The master's manager hangs: another host says so, becomes master, and restarts VMs."""
    guest = Guest(pool, "db").start("lab3")
    pool.stop_manager("lab1")
    pool.power_off("lab3")
    print(f"  restarted after {guest.wait_until_running(besides='lab3'):.0f} s")
    pool.refuses("manager of this host does not answer", "status", on="lab1")
    pool.refuses("manager of lab1 is silent", "status")
    within(20, "it is alerted", lambda: pool.alerted("manager-silent", "lab1"))
    script = 'mount -t tmpfs -o ro none "$1/state/guests" && exec "$2" --config "$1/holdfast.toml"'
    text = run("unshare", "-m", "sh", "-c", script, "-", pool.root / "lab2", pool.programs / "holdfast-manager", check=False).stdout
    expect("EROFS" in text and "another" not in text, f"a read-only directory is named: {text}")


def test_failed_starts(pool):
    """A start that fails waits before the next, and an order leaves a host whose libvirtd hangs."""
    bad = Guest(pool, "bad", machine="pc-q35-99.0")
    bad.restore(is_started=True)
    time.sleep(20)
    orders = bad.history().count("is to start it")
    expect(0 < orders < 10, f"a failing start is ordered a few times in 20 s, not {orders} times")
    bad.says("does not support machine type")
    guest = Guest(pool, "good").start("lab2")
    pool.holdfast("rule", "add", "third", "good", "--hosts", "lab3")
    daemon = pool.pid("lab3", "libvirtd")
    run("kill", "-STOP", daemon)
    try:
        run("kill", "-KILL", *guest.emulators())
        guest.says("lab3 waits")
        print(f"  started elsewhere after {guest.wait_until_running(besides='lab3'):.0f} s")
    finally:
        run("kill", "-CONT", daemon)
    within(30, "nothing is left on lab3", lambda: len(guest.emulators()) == 1)
    guest.counts_on()
    ledger = bad.history()
    expect(bad.entry["failures"] < 12 and "bad running" not in ledger, f"the failing start backs off: {ledger}")


def test_dead_hosts_lock(pool):
    """A dead host's disk lock is waited out. qemu-io holds it here, in place of an NFS server."""
    guest = FileGuest(pool, "locked").start("lab3")
    guest.counts_on()
    pool.power_off("lab3")
    holder = pool.spawn("qemu-io", "-f", "raw", guest.disk, stdin=subprocess.PIPE)
    is_told = happens(60, lambda: "still locked for lab3, which is fenced; an NFSv4 server lets go by" in guest.entry["note"])
    # The first order became void when its host gave the gate up.
    before = guest.history().count("is to start it")
    time.sleep(15)
    tries = guest.history().count("is to start it") - before
    expect(tries == 0 and guest.entry["failures"] == 0, f"one order waits for the lock, not {tries + 1}, and no failure is counted")
    expect(is_told, "the VM says whose lock it is, and until when")
    expect("its disk is still locked for lab3" in " ".join(pool.holdfast("status", check=False).stdout.split()), "status says so too")
    holder.kill()
    print(f"  it wrote {guest.counts_on():.1f} s after the lock was gone")


def test_paused_guests(pool):
    """A disk error pauses a guest until the storage is back. Sleep is ended, and a person's pause is respected."""
    thin = pool.work / "thin"
    thin.mkdir()
    pool.inside("lab1", "sh", "-c", f"mount -t tmpfs -o size=4k none {thin}; truncate -s 512k {thin}/disk")
    full = FileGuest(pool, "full", disk=thin / "disk")
    full.xml = full.xml.replace("directsync", "writethrough")
    full.enter()
    full.ask("start", "--no-wait")
    sleeper, held = FileGuest(pool, "sleeper").start("lab2"), FileGuest(pool, "held").start("lab2")
    sleeper.counts_on()
    held.virsh("suspend")
    sleeper.virsh("qemu-monitor-command", "--hmp", "o/h 0x604 0x2400")
    within(30, "the sleeper is woken", lambda: "wakeup" in sleeper.virsh("domstate", "--reason"))
    within(60, "the disk error is alerted", lambda: pool.alerted("vm-down", "full is paused by a disk"))
    within(30, "the pause is alerted", lambda: pool.alerted("vm-down", "held is paused by somebody"))
    emulator = full.emulators()
    pool.inside("lab1", "mount", "-o", "remount,size=1m", thin)
    within(30, "it goes on", lambda: pool.alerted("vm-back", "full"))
    expect(full.emulators() == emulator and held.entry["state"] == "paused", "neither was restarted")


@pytest.mark.parametrize("state", ["armed", "ha-off", "no-statefile"])
@pytest.mark.pool(shared=True)
def test_paused_emulator_of_a_stopped_vm(pool, state):
    """Nobody is told that it has ended while it is there, and no second emulator starts beside it."""
    guest = FileGuest(pool, "db").without_locks().at_work("lab3")
    guest.stop()
    guest.virsh("start", "--paused")
    guest.says("has a paused emulator")
    if state == "ha-off":
        pool.disable()
    if state == "no-statefile":
        pool.lose_statefile("lab3")
    pool.try_virsh("lab2", "create", "/dev/stdin", input=guest.xml)
    guest.stays_single(3)
    if state == "ha-off":
        pool.refuses("high availability is off", "vm", "stop", "db", "--force")
        expect(guest.entry["state"] == "paused", f"it is shown as paused: {guest.entry}")
        pool.enable()
    guest.ask("stop", "--force")
    if state == "no-statefile":
        expect(not happens(5, lambda: guest.entry["state"] == "off" and guest.emulators()), "it is not shown as off")
        pool.heal()
    guest.is_off()


def test_a_host_dies_while_a_start_waits(pool):
    """The wait after a failed start holds back no other VM, and it ends in the new view too."""
    bad, good = FileGuest(pool, "bad"), FileGuest(pool, "good").start("lab3")
    bad.start("lab2").counts_on()
    hidden = bad.disk.rename(bad.disk.with_name("hidden"))
    bad.disk.mkdir()
    run("kill", "-KILL", *bad.emulators())
    within(60, "its starts fail", lambda: bad.entry["failures"] >= 3)
    pool.power_off("lab3")
    print(f"  restarted after {good.wait_until_running(besides='lab3'):.0f} s")
    bad.disk.rmdir()
    hidden.rename(bad.disk)
    print(f"  repaired after {bad.wait_until_running(besides='lab3', seconds=120):.0f} s")
    bad.counts_on()


@pytest.mark.soak("test_volume_disk, test_all_four_cables")
def test_lost_disks(pool):
    """A host that alone has lost a guest's disk gives the guest up. Without the statefile it fences itself."""
    pool.set("on-guest-storage-loss=5s")
    folder = pool.shared / "array"
    folder.mkdir()
    (folder / "disk").write_bytes(bytes(512 * 1024))
    paths = [pool.spawn("nsenter", "-m", "-t", pool.pid("lab2", program),
                        *shared_mount(pool.work / "disks/array", folder, "-o", "nonempty")) for program in ("libvirtd", "holdfast-manager")]
    for program in "libvirtd", "holdfast-manager":
        mounts = Path(f"/proc/{pool.pid('lab2', program)}/mountinfo")
        within(10, f"{program} has the mount", lambda: str(folder) in mounts.read_text())
    guest = FileGuest(pool, "stranded", disk=folder / "disk").start("lab2")
    guest.counts_on()
    boot = pool.boot_id("lab2")
    for path in paths:
        path.kill()
    print(f"  path with errors: restarted after {guest.wait_until_running(besides='lab2'):.0f} s")
    guest.counts_on()
    expect(pool.boot_id("lab2") == boot and "only this host had lost" in guest.history(), "lab2 stays up and says why")

    cut = Guest(pool, "cut").start("lab3")
    cut.counts_on()
    emulator = cut.emulators()
    for host in pool.hosts:
        pool.fault("cut-storage", host)
    time.sleep(35)
    pool.heal()
    cut.counts_on()
    expect(cut.emulators() == emulator, "an outage of the whole array kills nothing")
    pool.may_reset("lab3")
    pool.fault("cut-storage", "lab3")
    print(f"  cable pulled: restarted after {cut.wait_until_running(besides='lab3', seconds=120):.0f} s")
    cut.counts_on()


def test_definitions(pool):
    """What cannot start is known at once, on every host. An ISO keeps nothing down."""
    def warns(phrase, guest):
        text = guest.enter("lab3")
        expect(phrase in text, f"'{phrase}' in: {text}")

    local = pool.work / "local"
    local.mkdir()
    for name in ("base", "cd.iso"):
        (local / name).write_bytes(bytes(512 * 1024))
    for host in ("lab1", "lab2"):
        pool.inside(host, "mount", "-t", "tmpfs", "none", local)
    run("qemu-img", "create", "-f", "qcow2", "-F", "raw", "-b", local / "base", pool.shared / "cloud")
    cloud = FileGuest(pool, "cloud", disk=pool.shared / "cloud", kind="qcow2")
    warns(f"lab2 does not reach {local}/base", cloud)
    pool.refuses("takes 16 MiB", "vm", "set", "cloud", "memory=8")
    cloud.ask("start")
    cloud.wait_until_recorded(local / "base")
    within(20, "the plan knows it", lambda: "does not reach" in pool.holdfast("pool", "status", check=False).stdout)
    pool.set("ha-host-failures-to-tolerate=1")
    within(20, "the promise names it", lambda: pool.refuses("except that cloud would stay down", "pool", "status"))
    pool.set("ha-host-failures-to-tolerate=none")
    warns("does not reach /no/kernel", FileGuest(pool, "kernel", system="<kernel>/no/kernel</kernel>"))
    warns("volume none/a", FileGuest(pool, "volume", "<disk type='volume'><source pool='none' volume='a'/><target dev='vdc'/></disk>"))
    huge = FileGuest(pool, "huge", memory=1 << 20)
    huge.xml = huge.xml.replace("<vcpu>", "<memoryBacking><hugepages/></memoryBacking><vcpu>")
    text = huge.enter("lab3")
    # The VM's own check comes first, and the host's periodic count of its pages then takes its place.
    for host in pool.hosts:
        lacks = rf"{host} has too few huge pages (free|of 2 MiB): \d+ MiB, and 1048576 MiB are needed"
        expect(re.search(lacks, text), f"'{lacks}' in: {text}")
    counted = re.compile(r"too few huge pages of 2 MiB: \d+ MiB, and 1048576 MiB are needed")
    within(30, "the count has its unit", lambda: counted.search(pool.holdfast("pool", "check", check=False).stdout))
    card = "<interface type='hostdev'><source><address type='pci' bus='9' slot='0' function='1'/></source></interface>"
    warns("cannot migrate: it has a passed-through device", FileGuest(pool, "sr-iov", card))
    FileGuest(pool, "directory", f"<filesystem><source dir='{pool.shared}'/><target dir='x'/></filesystem>").start("lab2")
    pool.refuses("<filesystem>", "host", "maintenance", "on", "lab2")
    drive = f"<disk type='file' device='cdrom'><source file='{local}/cd.iso'/><target dev='hdc'/></disk>"
    installed = FileGuest(pool, "installed", drive)
    installed.xml = installed.xml.replace("<vcpu>1", "<vcpu current='1'>200")
    installed.start("lab3").fail_over()


def test_large_requests(pool):
    """An oversized request and an import that brings nothing new hold up no restart."""
    guest = Guest(pool, "db").start("lab2")
    large = Guest(pool, "large")
    large.xml = large.xml.replace("<vcpu>", f"<description>{os.urandom(400_000).hex()}</description><vcpu>")
    pool.refuses("at most 786432", "vm", "protect", large.define("lab1").uuid)
    backup = pool.work / "backup.json"
    pool.holdfast("pool", "export", backup)
    pool.stop_manager("lab3")
    pool.holdfast("pool", "import", backup)
    guest.fail_over()
    expect(backup.stat().st_mode & 0o777 == 0o600, "only root reads the export")


def test_new_pool(pool):
    """A pool is made again, as docs/how-to/pool.md says, and takes over the VMs. That is refused while they run."""
    guests = [Guest(pool, host).start(host) for host in ("lab1", "lab3")]
    emulators = [guest.emulators() for guest in guests]
    pool.holdfast("pool", "export", pool.work / "backup.json")
    with pytest.raises(Failed, match="is armed or runs VMs"):
        pool.create("--force")
    expect([guest.emulators() for guest in guests] == emulators, "the guests were not touched")
    for guest in guests:
        guest.counts_on()
        guest.stop()
    pool.holdfast("pool", "ha-disable", "--yes")
    pool.stop_services(*pool.hosts)
    token = pool.create("--force")
    for host in pool.machines[1:]:
        pool.join(host, token)
    pool.wait_until_whole()
    expect(not pool.vms(), "the old record is gone")
    pool.holdfast("pool", "import", pool.work / "backup.json", "--yes")
    for guest in guests:
        guest.wait_until_running()
        guest.counts_on()
    guests[1].fail_over()


def test_reboot(pool):
    """At a shutdown each VM migrates, is restarted elsewhere, or waits for the boot."""
    share = f"<filesystem><source dir='{pool.shared}'/><target dir='x'/></filesystem>"
    mover, stuck, waiter = Guest(pool, "mover").start("lab1"), Guest(pool, "stuck", share).start("lab1"), Guest(pool, "waiter").start("lab1")
    waiter.ask("set", "on-host-shutdown=wait")
    waiter.counts_on()
    units = TREE / "systemd"
    text = ""
    for unit in ("evacuate", "leave"):
        words = re.search("ExecStop=(.*)", (units / f"holdfast-{unit}.service").read_text())[1].split()
        text += pool.holdfast(*words[1:], on="lab1").stdout
    for phrase in ("takes at most", "mover has migrated to", "stuck was shut down"):
        expect(phrase in text, f"'{phrase}' in: {text}")
    pool.power_off("lab1")
    for guest in (mover, stuck):
        guest.wait_until_running(besides="lab1")
        guest.counts_on()
    expect(len(set(mover.records.values())) == 1, "the first was never restarted")
    waiter.says("waits until lab1 is back")
    pool.heal()
    waiter.wait_until_running()
    expect(waiter.host == "lab1", "the last starts where it was")


def test_slow_migration(pool):
    """A migration ends at its time limit, or when the operator cancels it."""
    noise = pool.work / "noise"
    noise.write_bytes(os.urandom(48 << 20))
    guest = Guest(pool, "heavy", memory=64)
    # An image that is loaded into the guest's memory, so that there is something to send.
    guest.xml = guest.xml.replace("</os>", f"<kernel>{linux_kernel()}</kernel><initrd>{noise}</initrd></os>").replace(">64<", ">256<")
    guest.start("lab1")
    time.sleep(3)
    guest.virsh("migrate-setspeed", "1")
    emulator = guest.emulators()
    guest.ask("migrate", "--no-wait")
    within(30, "it is being sent", lambda: len(guest.emulators()) == 2)
    guest.ask("migrate", "--cancel")
    within(30, "it is cancelled", lambda: "operator cancelled it" in guest.history())
    guest.wait_until_running()
    pool.set("migration-limit=5s")
    guest.ask("migrate", "--no-wait")
    within(40, "the limit ends it", lambda: "longer than migration-limit" in guest.history())
    guest.wait_until_running()
    expect(guest.emulators() == emulator, "it runs on where it was")


@pytest.mark.pool(shared=True)
def test_readiness(pool):
    """Later restart groups wait until a port accepts, and a program agrees."""
    port, program, web = [Guest(pool, name) for name in ("port", "program", "web")]
    for order, (guest, check) in enumerate([(port, "tcp:127.0.0.1:5432"), (program, f"program:{pool.work}/ready"), (web, "")]):
        guest.enter("lab2")
        guest.ask("set", f"ready={check}", f"order={order}")
        guest.ask("start", "--host", "lab2", "--no-wait")
    program.says("waits until port (order 0) is ready")
    pool.spawn(*pool.on_network("lab2"), "python3", "-c",
              "import socket, time; server = socket.create_server(('127.0.0.1', 5432)); time.sleep(60)")
    web.says("waits until program (order 1) is ready")
    shutil.copy("/bin/true", pool.work / "ready")
    web.wait_until_running()


@pytest.mark.kernel
def test_guest_agent(pool):
    """A Linux guest is ready when its agent answers, and is restarted when it falls silent, within a budget."""
    script = "sleep 2; /usr/sbin/qemu-ga -t / -p /dev/vport*p1 & sleep 15; kill $!; sleep 1000"
    initrd = make_initrd(pool.work, script, "virtio_console virtio_balloon", ["/usr/sbin/qemu-ga"], packages="qemu-guest-agent")
    guest = Guest(pool, "linux", "<channel type='unix'><target type='virtio' name='org.qemu.guest_agent.0'/></channel>",
                  f"<kernel>{linux_kernel()}</kernel><initrd>{initrd}</initrd>", memory=192)
    guest.xml = guest.xml.replace("memballoon model='none'", "memballoon model='virtio'")
    guest.enter()
    guest.ask("set", "ready=agent", "guest-heartbeat=10s", "restart-budget=1")
    expect("not ready yet" in guest.ask("start"), "the start waits for the agent")
    within(60, "it is restarted", lambda: "guest agent was silent" in guest.history())
    guest.says("restart-budget is used up", 180)


def test_audit(pool):
    """The audit names autostart, a disk that one host lacks, and exactly the pairs that cannot migrate."""
    def found(*codes):
        findings = json.loads(pool.holdfast("pool", "check", "--json", check=False).stdout)["findings"]
        return [(each["code"], *each["hosts"], each["text"]) for each in findings if each["code"] in codes]

    codes = ("no-hook", "autostart", "autostart-twice", "no-migration", "no-answer", "libvirt-down", "vm-obstacle")
    expect(found(*codes) == [], "a sound pool has none of these findings")
    for name, hosts in (("alone", ["lab1"]), ("both", ["lab2", "lab3"])):
        guest = Guest(pool, name)
        for host in hosts:
            pool.virsh(host, "define", "/dev/stdin", input=guest.xml)
            pool.virsh(host, "autostart", name)
    pool.hide_libvirt("lab3", pool.address("lab1"))
    pool.inside("lab2", "mount", "-t", "tmpfs", "none", pool.shared)
    FileGuest(pool, "web").start("lab1")
    within(40, "lab2 lacks the disk", lambda: any("lab2" in text for _, text in found("vm-obstacle")))
    seen = found(*codes[:-1])
    expect([each[:-1] for each in seen] == [("autostart-twice", "lab2", "lab3"), ("autostart", "lab1"), ("no-migration", "lab1")]
           and "to lab3" in seen[-1][-1], f"the findings are the expected ones: {seen}")
