"""A protected VM is defined on one host, and no other copy can do harm (docs/reference/libvirt.md)."""

import pytest

from lab import Broken, expect, run, within
from lab.guest import FileGuest, Guest
from lab.pool import EmptyPool

pytestmark = pytest.mark.pool(kind=EmptyPool)


def autostarts(pool, host):
    return pool.virsh(host, "list", "--all", "--autostart", "--name").split()


def outside(pool):
    return {vm["name"]: vm["home"] for vm in pool.ask("vm", "list")["outside"]}


def refused(pool, host, guest):
    """What `virsh start` says; the guest must not have started."""
    before, answer = guest.emulators(), run("virsh", "-c", pool.uri(host), "start", guest.uuid, check=False)
    if answer.returncode == 0 or guest.emulators() != before:
        raise Broken(f"{guest.name} has started on {host}")
    return answer.stdout


def test_protect_and_release(pool):
    """One command protects VMs as they are, wherever they are, and one gives them back."""
    web, cold, _ = Guest(pool, "web").define("lab2"), Guest(pool, "cold").define("lab3").define("lab1"), Guest(pool, "other").define("lab2")
    for words in ("start", "web"), ("autostart", "web"), ("start", "other"):
        pool.virsh("lab2", *words)
    emulator = web.emulators()
    within(20, "the VMs outside the pool are listed", lambda: len(pool.ask("vm", "list")["outside"]) == 4)
    expect("Not protected: " in pool.holdfast("status", check=False).stdout and "3 VMs are not" in pool.ask("status", check=False)["unprotected"], "status counts them")
    pool.refuses("no VM 'wob'", "vm", "protect", "web", "wob")
    pool.refuses("lab1 and lab3 have it", "vm", "protect", "cold")
    text = pool.holdfast("vm", "protect", "web").stdout + pool.holdfast("vm", "protect", "cold", "--host", "lab3").stdout
    for phrase in "web is protected; it runs on lab2", "cold is protected; it is off", "guest agent", "1 VM is not protected":
        expect(phrase in text, f"'{phrase}' in: {text}")
    expect(cold.settles() == "lab3" and web.emulators() == emulator and not cold.emulators(), "each keeps its power state")
    within(20, "autostart is off", lambda: not autostarts(pool, "lab2"))
    text = pool.holdfast("host", "what-if", "lab2").stdout + pool.holdfast("pool", "check", check=False).stdout
    for phrase in "web runs on", "other stays down", "vm-unprotected":
        expect(phrase in text and "no-hook" not in text, f"'{phrase}' in: {text}")
    expect("holdfast_pool_vms_unprotected 1" in pool.holdfast("metrics").stdout, "the metrics count it")

    cold.define("lab1")
    expect("the home of 'cold' is lab3" in refused(pool, "lab1", cold), "the hook names the home")
    web.migrate()
    home = web.settles()
    pool.holdfast("vm", "release", "--all")
    expect(autostarts(pool, home) == ["web"] and not pool.vms(), "it has its autostart back, on its new home")
    web.counts_on()
    pool.virsh("lab3", "start", "cold")

    pool.set("protect-new-vms=true", on="lab1")
    new = Guest(pool, "new").define("lab1")
    within(20, "the new VM is protected", lambda: new.entry["haRestartPriority"] == "restart")
    expect([vm["name"] for vm in pool.vms()] == ["new"], "no other one is")
    new.virsh("undefine")
    within(40, "an undefined VM leaves the pool", lambda: not pool.vms())
    pool.hook("lab2").chmod(0o644)
    pool.refuses("no-hook", "pool", "check")


def test_who_stopped_it(pool):
    """A stop by the operator stays off. A power-off inside, a reboot and a killed emulator do not."""
    names = "destroyed", "acpi", "inside", "rebooted", "terminated", "told"
    guests = destroyed, acpi, inside, rebooted, terminated, told = [Guest(pool, name).protect("lab2") for name in names]
    told.ask("set", "on-guest-shutdown=stay-off")
    terminated.ask("set", "on-guest-shutdown=stay-off")
    for guest in guests:
        guest.counts_on()
    rebooted.virsh("reboot")
    within(30, "it has rebooted", lambda: rebooted.count() and len(set(rebooted.records.values())) == 2)
    before = {guest: guest.emulators() for guest in guests}
    destroyed.virsh("destroy")
    acpi.virsh("shutdown")
    run("kill", *terminated.emulators())
    for guest in inside, rebooted, told:
        guest.power_off_inside()
    for guest in inside, rebooted, terminated:
        within(60, f"{guest.name} is restarted", lambda: guest.emulators() not in ([], before[guest]))
    expect("through the guest agent" in inside.history(), "the restart says what cannot be told")
    for guest in destroyed, acpi, told:
        guest.is_off()
    pool.power_off("lab2")
    inside.wait_until_running(besides="lab2")
    expect(not destroyed.emulators() and not acpi.emulators(), "a failover starts none of them")
    acpi.ask("migrate", "--host", "lab1")
    expect(acpi.settles() == "lab1", "a VM that is off can leave a dead home")
    acpi.virsh("start")
    acpi.wait_until_running()


def test_a_returning_host(pool):
    """Its old definition names the image below an overlay, and has saved memory. Neither is ever used."""
    guest, spare = FileGuest(pool, "db").without_locks().protect("lab3"), FileGuest(pool, "spare").define("lab3")
    guest.counts_on()
    guest.virsh("managedsave")
    guest.is_off()
    pool.power_off("lab3")
    within(90, "it starts elsewhere", lambda: guest.ask("start"))
    guest.settles()
    base = guest.disk
    guest.snapshot()
    guest.wait_until_recorded(guest.disk)
    guest.stop()
    content = base.read_bytes()
    # Without this file, the host's services do not start.
    configuration = pool.configuration("lab3")
    configuration.rename(pool.work / "configuration")
    pool.power_on("lab3")
    within(60, "libvirt is back", lambda: guest.uuid in pool.virsh("lab3", "list", "--all", "--uuid"))
    expect("holdfast vm allow-start" in refused(pool, "lab3", guest), "without a manager, the hook says how to override it")
    pool.virsh("lab3", "start", spare.uuid)
    pool.virsh("lab3", "destroy", spare.uuid)
    (pool.work / "configuration").rename(configuration)
    guest.settles(90)
    saved = list(pool.root.glob(f"lab3/libvirt/lib/holdfast/saved/{guest.uuid}.*"))
    expect(len(saved) == 1 and str(base) in saved[0].read_text(), "the old definition was saved")
    pool.wait_until_whole()
    guest.ask("migrate", "--host", "lab3")
    guest.settles()
    guest.virsh("start")
    guest.counts_on()
    guest.check_disk()
    if base.read_bytes() != content:
        raise Broken("the base image was written")


@pytest.mark.pool(shared=True)
def test_an_old_definition_is_put_back(pool):
    """A tool defines the XML from before a snapshot again. A restart by the pool still uses the overlay."""
    guest = FileGuest(pool, "db").protect("lab2")
    guest.snapshot()
    guest.wait_until_recorded(guest.disk)
    guest.define("lab2")
    guest.wait_until_recorded("holdfast:kept")
    emulator = guest.emulators()
    run("kill", "-KILL", *emulator)
    within(60, "it is restarted", lambda: guest.emulators() not in ([], emulator))
    guest.wait_until_running()
    guest.check_disk()


def test_an_unrecorded_edit_survives_a_reboot(pool):
    guest = Guest(pool, "db").define("lab3")
    pool.holdfast("vm", "protect", "db")
    pool.stop_manager("lab3")
    guest.virsh("setmaxmem", "24M", "--config")
    pool.power_off("lab3")
    pool.power_on("lab3")
    within(120, "the pool has the edit", lambda: guest.entry["memoryMiB"] == 24)


def test_without_high_availability(pool):
    """Protect, start, stop, edit, migrate, reboot and release without a master; then the first master takes it all over."""
    old = FileGuest(pool, "old").protect("lab1")
    pool.disable()
    guest, gone, stopped = (FileGuest(pool, name).without_locks().protect("lab2") for name in ("db", "gone", "stopped"))
    for each in guest, gone:
        each.virsh("autostart")
    expect("db runs on" in pool.holdfast("host", "what-if", "lab2").stdout, "what-if has the real VMs")
    for each in stopped, old, guest:
        each.virsh("destroy")
        each.is_off()
    old.virsh("start")
    guest.virsh("setmaxmem", "24M", "--config")
    guest.virsh("start")
    guest.wait_until_running()
    guest.virsh("migrate", "--live", "--p2p", pool.migration_uri("lab3"))
    within(30, "its home moves", lambda: guest.settles(5) == "lab3")
    guest.snapshot()
    guest.wait_until_recorded(guest.disk)
    guest.define("lab2")
    expect("the home of 'db' is lab3" in refused(pool, "lab2", guest), "the hook names the new home")
    pool.holdfast("vm", "release", "gone")
    expect(autostarts(pool, "lab2") == ["gone"], "the released VM has its autostart back")
    emulator = guest.emulators()
    pool.fault("reset", "lab3")
    within(120, "its host starts it at boot, as before", lambda: guest.emulators() not in ([], emulator))
    pool.enable()
    pool.wait_until_whole()
    for each in guest, old:
        each.wait_until_running()
    expect(guest.host == "lab3" and stopped.entry["state"] == "off" and outside(pool) == {"gone": "lab2"}, "the master has taken it over")
    guest.fail_over()
    guest.check_disk()
    guest.counts_on()
    expect(guest.entry["memoryMiB"] == 24, "the edit has travelled")
    emulator = old.emulators()
    run("kill", "-KILL", *emulator)
    within(60, "a VM that was started by hand is protected", lambda: old.emulators() not in ([], emulator))


def test_a_release_that_a_host_has_missed(pool):
    guest = Guest(pool, "db").protect("lab3")
    guest.fail_over()
    home = guest.settles()
    pool.holdfast("vm", "release", "db")
    pool.power_on("lab3")
    within(90, "it is defined once", lambda: guest.defined_on() == [home])


@pytest.mark.pool(shared=True)
def test_a_new_record_keeps_the_definitions(pool):
    """An import from an old backup must not put an old definition over a newer one."""
    guest = FileGuest(pool, "db").protect("lab2")
    pool.holdfast("pool", "export", pool.work / "backup")
    guest.snapshot()
    pool.holdfast("vm", "release", "db")
    pool.virsh("lab2", "destroy", "db")
    pool.holdfast("pool", "import", pool.work / "backup", "--yes")
    guest.wait_until_running()
    guest.check_disk()
