"""A VM never has two writers, whatever the operator does with libvirt. No disk here has a lock."""

import signal
import time

import pytest

from lab import happens, run, within
from lab.guest import ARRAY, FileGuest, Guest, disk_xml
from lab.pool import EmptyPool

pytestmark = pytest.mark.pool(kind=EmptyPool)


def test_a_vm_that_left_the_pool_while_it_was_off_is_not_started(pool):
    pool.make_outsider("lab3")
    pool.disable()
    guest = Guest(pool, "db").at_work("lab2")
    assert guest.migrate_by_hand("lab2", "lab3", "--persistent")
    within(40, "the first host sends an alert, and the VM's host shows it",
           lambda: "may run anywhere" in pool.log("lab1", "holdfast-manager") and pool.alerted("vm-down", "may run anywhere", on="lab2"))
    pool.enable()
    guest.stays_single(60)


@pytest.mark.parametrize("trouble, end", [("stop_manager", "kill-manager"), ("stop_manager", "power-off"),
                                          ("lose_statefile", "reset"), ("lose_statefile", "power-off")])
def test_a_vm_that_left_the_pool_unrecorded_is_not_started(pool, trouble, end):
    pool.make_outsider("lab3")
    guest = Guest(pool, "db").at_work("lab2")
    getattr(pool, trouble)("lab2")
    assert guest.migrate_by_hand("lab2", "lab3", "--persistent")
    time.sleep(10)
    pool.fault(end, "lab2")
    pool.fault("restore-storage", "lab2")
    guest.stays_single(45)
    guest.says("may run anywhere")


def test_a_departure_that_is_found_after_the_restart_is_an_alert(pool):
    """No host can report the migration, which breaks an assumption. So the case ends the copy outside in time."""
    pool.make_outsider("lab3")
    guest = Guest(pool, "db").at_work("lab2")
    pool.hide_libvirt("lab2")
    pool.stop_manager("lab2")
    assert guest.migrate_by_hand("lab2", "lab3", "--persistent")
    pool.virsh("lab3", "destroy", "db")
    guest.fail_over()
    pool.power_on("lab2")
    within(90, "the pool warns", lambda: pool.alerted("vm-twice", "db may run twice"))
    within(90, "it moves back by hand", lambda: guest.migrate_by_hand("lab1", "lab2"), every=3)
    assert not happens(10, lambda: "blockedReason" not in guest.entry)
    emulators = guest.emulators()
    guest.ask("start", "--force")
    within(30, "the alert ends", lambda: pool.alerted("vm-back", "no longer missing"))
    assert guest.emulators() == emulators


@pytest.mark.parametrize("how", ["off", "hidden"])
def test_a_namesake_does_not_hide_a_departure(pool, how):
    """libvirt's log is named after the domain. No other host can report the migration."""
    pool.make_outsider("lab3")
    guest = Guest(pool, "db").at_work("lab2")
    pool.disable() if how == "off" else pool.hide_libvirt("lab2")
    pool.stop_manager("lab2")
    assert guest.migrate_by_hand("lab2", "lab3", "--persistent", "--undefinesource")
    Guest(pool, "db").create("lab2")
    pool.virsh("lab2", "destroy", "db")
    pool.fault("kill-manager", "lab2")
    if how == "off":
        time.sleep(8)
        pool.enable()
    guest.stays_single(30)
    guest.says("may run anywhere")


def test_a_departure_after_an_aborted_migration_of_the_pool_holds_the_vm(pool):
    pool.make_outsider("lab3")
    guest = Guest(pool, "db").at_work("lab2")
    run(*pool.on_network("lab2"), "tc", *"qdisc replace dev mgmt root tbf rate 600kbit burst 16k latency 100ms".split())
    guest.ask("migrate", "--host", "lab1", "--no-wait")
    guest.wait_until_it_sends("lab2")
    time.sleep(2)
    pool.stop_manager("lab2")
    pool.virsh("lab2", "domjobabort", "db")
    run(*pool.on_network("lab2"), "tc", *"qdisc del dev mgmt root".split())
    within(20, "it leaves", lambda: guest.migrate_by_hand("lab2", "lab3", "--persistent"))
    pool.fault("kill-manager", "lab2")
    within(10, "one emulator is left", lambda: len(guest.emulators()) == 1)
    guest.stays_single(40)


@pytest.mark.parametrize("is_enabled", [True, False], ids=["on", "off"])
def test_a_migration_that_loses_its_client_holds_the_vm(pool, is_enabled):
    """The source stays paused, and cannot know whether the destination runs."""
    pool.make_outsider("lab3")
    guest = Guest(pool, "db").at_work("lab2")
    if not is_enabled:
        pool.disable()
    pool.virsh("lab2", "migrate-setspeed", "db", 1)
    pool.virsh("lab2", "migrate-setmaxdowntime", "db", 10)
    client = pool.spawn("virsh", "-c", pool.uri("lab2"), "migrate", "db", "--live", pool.uri("lab3"), f"tcp://{pool.address('lab3')}")
    guest.wait_until_it_sends("lab2")
    client.send_signal(signal.SIGSTOP)
    within(30, "the source has sent all", lambda: "paused" in pool.virsh("lab2", "domstate", "db"))
    time.sleep(2)
    client.kill()
    within(30, "the pool holds it", lambda: "may run anywhere" in guest.entry.get("blockedReason", ""))
    if is_enabled:
        pool.power_off("lab2")
        within(60, "the host is lost", lambda: pool.alerted("host-lost", "lab2"))
    else:
        pool.virsh("lab2", "destroy", "db")
        assert "may run anywhere" in pool.virsh("lab2", "start", "db", check=False)
        pool.enable()
    assert not happens(10, guest.emulators)
    guest.ask("start", "--force")
    guest.counts_on()


@pytest.mark.pool(shared=True)
def test_a_migration_of_the_pool_ends_although_it_is_disabled_meanwhile(pool):
    """The guest must not stay paused, and its new host must report what becomes of its disks."""
    guest = FileGuest(pool, "db").without_locks().at_work("lab2")
    stale = guest.disk
    guest.virsh("migrate-setspeed", 1)
    guest.ask("migrate", "--host", "lab3", "--no-wait")
    guest.wait_until_it_sends("lab2")
    manager = pool.pid("lab2", "holdfast-manager")
    run("kill", "-STOP", manager)
    pool.holdfast("pool", "ha-disable", "--yes")
    within(60, "the source has sent all", lambda: "shut off" in pool.virsh("lab2", "domstate", "db"))
    time.sleep(3)
    assert "paused" in pool.virsh("lab3", "domstate", "db")
    run("kill", "-CONT", manager)
    guest.counts_on()
    within(30, "lab3 is its home", lambda: guest.defined_on() == ["lab3"])
    guest.copy_disk_on("lab3")
    time.sleep(3)
    run("kill", "-KILL", *guest.emulators())
    content = stale.read_bytes()
    pool.enable()
    guest.counts_on()
    assert stale.read_bytes() == content


@pytest.mark.pool(shared=True)
def test_a_vm_that_ends_unseen_after_its_migration_is_restarted(pool):
    """The destination's new manager expects a domain that has come and gone."""
    guest = FileGuest(pool, "db").without_locks().at_work("lab2")
    guest.virsh("migrate-setspeed", 1)
    guest.ask("migrate", "--host", "lab3", "--no-wait")
    within(30, "it is arriving", lambda: len(guest.emulators()) == 2, every=0.01)
    destination = pool.pid("lab3", "holdfast-manager")
    run("kill", "-STOP", destination)
    within(60, "the source has sent all", lambda: "shut off" in pool.virsh("lab2", "domstate", "db"))
    run("kill", "-KILL", *guest.emulators())
    within(30, "libvirt has noticed", lambda: "db" not in pool.virsh("lab3", "list"))
    run("kill", "-KILL", destination)
    guest.counts_on()


@pytest.mark.parametrize("home, answer", [("answers", "lab2"), ("is hidden", "admitted as a migration")], ids=["asked", "hidden"])
@pytest.mark.pool(shared=True)
def test_a_start_after_a_failed_migration_does_not_pass_as_one(pool, home, answer):
    guest = Guest(pool, "db").at_work("lab2")
    if home == "is hidden":
        pool.hide_libvirt("lab2")
    # libvirt makes this call for a migration, and no further one if that fails early.
    pool.beside_libvirt("lab3", "/etc/libvirt/hooks/qemu.d/holdfast", "db", "migrate", "begin", "-", input=guest.xml)
    assert answer in pool.virsh("lab3", "create", "/dev/stdin", input=guest.xml, check=False)
    guest.stays_single(5)
    guest.counts_on()
    assert guest.host == "lab2"


@pytest.mark.pool(shared=True)
def test_an_emulator_that_fails_before_the_transfer_is_no_arrival(pool):
    """libvirt lists the destination's domain from the start of its emulator, and says only later that it migrates."""
    emulator = pool.work / "emulator"
    emulator.write_text('#!/bin/sh\ncase "$*" in *-incoming*) sleep 4; exit 1 ;; esac\nexec qemu-system-x86_64 "$@"\n')
    emulator.chmod(0o755)
    guest = Guest(pool, "db", f"<emulator>{emulator}</emulator>").at_work("lab2")
    assert not guest.migrate_by_hand("lab2", "lab3")
    guest.stays_single(10)
    assert "on lab3" not in guest.history() and "has received" not in pool.log(pool.master(), "holdfast-manager")
    assert guest.host == guest.settles() == "lab2"


def test_a_start_after_an_offline_migration_is_no_arrival(pool):
    """The site has a hook of its own, which delays Holdfast's call after a start by 4 s."""
    guest = Guest(pool, "db").at_work("lab2")
    own = pool.hook("lab3").with_name("firewall")
    own.write_text('#!/bin/sh\n[ "$2" != started ] || sleep 4\n')
    own.chmod(0o755)
    pool.virsh("lab2", "migrate", "db", "--offline", "--persistent", "--p2p", pool.migration_uri("lab3"))
    pool.virsh("lab3", "undefine", "db")
    assert not pool.try_virsh("lab3", "create", "/dev/stdin", input=guest.xml)
    guest.stays_single(5)


def test_a_twin_from_outside_is_not_received(pool):
    """A copy with its own disk runs outside. It migrates in, onto the disk of the VM that runs on lab2."""
    pool.make_outsider("lab3")
    guest = FileGuest(pool, "db").without_locks().at_work("lab2")
    own, text = guest.new_disk(), pool.work / "in.xml"
    pool.virsh("lab3", "create", "/dev/stdin", input=guest.xml.replace(str(guest.disk), str(own)))
    text.write_text(pool.virsh("lab3", "dumpxml", "db", "--migratable").replace(str(own), str(guest.disk)))
    assert not guest.migrate_by_hand("lab3", "lab1", "--xml", text)
    guest.counts_on()


@pytest.mark.pool(shared=True)
def test_an_offline_copy_of_a_running_vm_does_not_start(pool):
    guest = Guest(pool, "db").at_work("lab2")
    pool.virsh("lab2", "migrate", "db", "--offline", "--persistent", "--p2p", pool.migration_uri("lab3"))
    assert not pool.try_virsh("lab3", "start", "db")
    guest.counts_on()


def test_a_migration_to_a_host_without_the_statefile_is_refused(pool):
    guest = Guest(pool, "db").at_work("lab2")
    pool.lose_statefile("lab3")
    assert not guest.migrate_by_hand("lab2", "lab3", "--persistent", "--undefinesource")
    guest.counts_on()
    pool.heal()
    guest.fail_over()
    guest.counts_on()


@pytest.mark.pool(shared=True)
def test_a_migration_to_a_host_with_a_hung_manager_is_refused(pool):
    """A tool that keeps VMs running then starts it on its home."""
    guest = Guest(pool, "db").at_work("lab2")
    pool.stop_manager("lab3")
    assert not guest.migrate_by_hand("lab2", "lab3", "--persistent")
    assert not pool.try_virsh("lab2", "start", "db")
    pool.heal()
    guest.stays_single(15)
    guest.counts_on()


def test_no_copy_starts_while_the_pool_is_off_and_has_no_statefile(pool):
    guest = Guest(pool, "db").at_work("lab2")
    pool.disable()
    pool.fault("cut-storage", "all", "--error")
    assert not guest.migrate_by_hand("lab2", "lab3", "--persistent")
    assert not pool.try_virsh("lab2", "start", "db")
    assert not pool.try_virsh("lab1", "create", "/dev/stdin", input=guest.xml)
    guest.stays_single(5)


@pytest.mark.pool(shared=True)
def test_a_clone_on_the_disk_of_a_vm_never_runs_beside_it(pool):
    guest = Guest(pool, "db").at_work("lab2")
    clone = guest.clone()
    assert not pool.try_virsh("lab3", "create", "/dev/stdin", input=clone)
    guest.stop()
    pool.virsh("lab3", "create", "/dev/stdin", input=clone)
    within(20, "the pool sees the clone", lambda: pool.ask("vm", "list")["outside"])
    guest.ask("start", "--wait", 8, check=False)
    assert not guest.emulators()
    assert not pool.try_virsh("lab2", "start", "db")


@pytest.mark.pool(shared=True)
def test_a_clone_that_names_the_disk_as_a_volume_does_not_start(pool):
    guest = FileGuest(pool, "db").without_locks().at_work("lab2")
    time.sleep(5)
    assert "'db'" in pool.virsh("lab3", "create", "/dev/stdin", input=guest.clone(guest.as_volume(guest.disk, "lab3")), check=False)
    guest.counts_on()


@pytest.mark.pool(shared=True)
def test_the_hook_alone_knows_odd_names(pool):
    """One name needs escaping in XML, and one NBD export has no name."""
    odd = FileGuest(pool, "odd", disk=FileGuest(pool, "x").new_disk().rename(pool.shared / "R&D.img")).without_locks()
    odd.xml = odd.xml.replace("R&D", "R&amp;D")
    net = FileGuest(pool, "net")
    pool.spawn(*pool.on_array, "qemu-nbd", "-f", "raw", "--persistent", "--shared=0", "-p", 10900, net.disk)
    net.set_source("network", f"<source protocol='nbd'><host name='{ARRAY}' port='10900'/></source>")
    for guest in odd, net:
        guest.at_work("lab2")
    time.sleep(4)
    pool.stop_manager("lab3")
    for guest in odd, net:
        assert "holdfast" in pool.virsh("lab3", "create", "/dev/stdin", input=guest.clone(), check=False)


def test_the_vm_of_a_disarmed_host_is_not_restarted(pool):
    """The host has lost the statefile, and is disarmed in an emergency. Its network fails, and a peer's daemon restarts."""
    guest = Guest(pool, "db").at_work("lab3")
    pool.lose_statefile("lab3")
    pool.holdfast("host", "emergency-ha-disable", "--yes", "--by", "me", on="lab3")
    within(30, "it is disarmed", lambda: not pool.status("lab3")["fencing"]["isArmed"])
    pool.fault("cut-network", "lab3")
    time.sleep(15)
    pool.fault("kill-daemon", "lab1")
    guest.stays_single(90)


def test_no_file_overrides_the_hook(pool):
    """After a power failure the statefile stays away. Then only the two other hosts get it back, and start the VM."""
    guest = Guest(pool, "db").at_work("lab3")
    pool.fault("power-off", "all")
    pool.fault("cut-storage", "all", "--error")
    pool.fault("power-on", "all")
    within(90, "libvirt is back", lambda: pool.virsh("lab3", "domstate", "db"))
    # A plain file overrides nothing.
    (pool.root / f"lab3/libvirt/lib/holdfast/{guest.uuid}.pass").touch()
    assert not pool.try_virsh("lab3", "start", "db")
    for host in "lab1", "lab2":
        pool.fault("restore-storage", host)
    guest.counts_on(120)
    guest.stays_single(5)


def test_a_host_is_not_removed_with_a_vm_that_came_while_the_pool_was_off(pool):
    guest = Guest(pool, "db").at_work("lab2")
    pool.disable()
    assert guest.migrate_by_hand("lab2", "lab3", "--persistent")
    removal = pool.holdfast("pool", "remove", "lab3", "--yes", check=False)
    assert removal.returncode, removal.stdout
    pool.enable()
    guest.wait_until_running(besides="lab2")
    guest.stays_single(10)


@pytest.mark.pool(shared=True)
def test_a_vm_starts_once_a_rescue_domain_has_let_go_of_its_disk(pool):
    guest = FileGuest(pool, "db").without_locks().at_work("lab2")
    guest.stop()
    # The lab's guest does not confirm an unplugging, and SCSI needs no confirmation.
    disk = disk_xml(guest.disk, "sda").replace("virtio", "scsi")
    FileGuest(pool, "rescue", "<controller type='scsi' model='virtio-scsi'/>" + disk).without_locks().create("lab3")
    assert not pool.try_virsh("lab2", "start", "db")
    pool.virsh("lab3", "detach-disk", "rescue", "sda")
    within(30, "the pool starts it", lambda: guest.ask("start"))
    guest.counts_on()
