"""Lost and restored statefiles, dead portals, and restarts that must wait (docs/how-to/lost-statefile.md)."""
import json
import time

import pytest

from lab import expect, run, within
from lab.guest import FileGuest
from lab.recovering import PausedRecovery, RecoveringPool
from lab.selection import repeats

pytestmark = pytest.mark.pool(kind=RecoveringPool, vms=2)


def test_a_wiped_statefile_is_not_read_without_pause(pool):
    """The storage thread has real-time priority, so it could starve the host. Such a round reads 64 files."""
    def packets():
        return json.loads(pool.ip("lab1", "-j", "-s", "link", "show", "stor").stdout)[0]["stats64"]["tx"]["packets"]
    pool.wipe_statefile()
    # The repetition begins after 8 s, and its first 50 rounds have no pause.
    time.sleep(20)
    begun, before = time.monotonic(), packets()
    time.sleep(3)
    print(rate := (packets() - before) / (time.monotonic() - begun), "packets a second")
    assert 0 < rate < 700
    pool.recover()
    pool.expect_recovered()


def test_a_running_pool_is_recovered(pool):
    """The statefile is wiped and the managers restart. No VM stops, and a failover works afterwards."""
    pool.refuses_recovery("the statefile works")
    before = pool.guests()
    pool.wipe_statefile()
    pool.fault("kill-manager", "all")
    for host in pool.hosts:
        within(30, f"{host} still has the definitions", lambda: pool.known(host) == pool.definitions)
    pool.refuses_recovery("answers, so it is not off", "--off", "lab3")
    pool.refuses_recovery("the other hosts of the pool are lab2, lab3", "--off", "lab9")
    pool.refuses_recovery("lab2:", place="/nowhere/statefile")
    assert "nothing was changed" in pool.recover("--dry-run").stdout
    assert all(pool.status(host)["fencing"]["isArmed"] for host in pool.hosts), "a refusal disarms no host"
    begun = time.monotonic()
    pool.recover()
    print(f"recovered in {time.monotonic() - begun:.1f} s")
    pool.expect_recovered()
    pool.expect_untouched(before)
    assert not pool.resets()
    pool.power_off("lab2")
    within(90, "its VMs run elsewhere", lambda: {host for host, _ in pool.guests().values()} <= {"lab1", "lab3"} and pool.all_vms_run())
    pool.heal()


@pytest.mark.parametrize("kind", ["iscsi", repeats("nfs")])
def test_on_a_server(new_pool, kind):
    """The server forgets the statefile; the pool is recovered once it answers again, and then at the same address."""
    pool = new_pool(statefile=kind, why="each transport formats in its own way")
    before = pool.guests()
    pool.fault("power-off", "all")
    pool.fault("server", "stopped")
    pool.fault("power-on", "all")
    pool.wait_for_daemons()
    pool.refuses_recovery("nothing was changed", place=pool.first)
    for file in run("find", *pool.root.glob("*server*"), pool.root / "disks", "-type", "f", "-size", "+100k", "-path", "*statefile*").stdout.split():
        run("dd", "if=/dev/zero", f"of={file}", "bs=64K", "count=2", "conv=notrunc,fsync")
    pool.fault("restore-server")
    within(120, "the pool is recovered", lambda: pool.recover("--wipe", place=pool.first))
    pool.expect_recovered()
    assert set(pool.guests()) == set(before)


@pytest.mark.parametrize("change", [repeats("tokens new"), "key rotate --yes"])
@pytest.mark.pool(statefile="file", why="the case copies it as one file")
def test_a_restored_statefile(pool, change):
    """All hosts boot on a snapshot that is one change old. They say so, and a recovery at the same address ends it."""
    snapshot = pool.work / "snapshot"
    run("cp", pool.root / "disks/statefile", snapshot)
    pool.holdfast("pool", *change.split())
    pool.holdfast("vm", "set", "vm-web", "order=7")
    time.sleep(6)
    pool.fault("power-off", "all")
    run("dd", f"if={snapshot}", f"of={pool.root}/disks/statefile", "bs=1M", "conv=notrunc,fsync")
    pool.fault("heal")
    within(60, "status says what has happened", lambda: pool.refuses("restored from a snapshot", "status"))
    pool.wait_for_alert("pool recover")
    assert {vm["state"] for vm in pool.vms()} == {"unknown"}
    pool.refuses("pool recover", "statefile", "format", pool.first)
    pool.recover(place=pool.root / "disks/statefile")
    pool.expect_recovered()
    assert pool.vm("vm-web")["order"] == 7


@pytest.mark.pool(statefile="file", why="only requests through the kernel can hang")
def test_a_slow_statefile_does_not_hang(pool):
    pool.fault("slow-storage", "all", "--delay", 2500)
    within(60, "no host has the statefile", lambda: not any(pool.status(host)["statefile"]["isLive"] for host in pool.hosts))
    assert "nothing was changed" in pool.recover("--dry-run").stdout
    pool.heal()


@pytest.mark.pool(statefile="file", why="only requests through the kernel can hang", vms=3, guest=FileGuest)
def test_a_host_that_is_off(pool):
    """A silent host stops the command. Confirmed off, it finds the pool later, although the old statefile is back."""
    before = pool.guests()
    pool.fault("cut-storage", "all")
    pool.wait_until_statefile_is_lost()
    pool.refuses_recovery("requests to its former statefile hang")
    pool.fault("cut-storage", "all", "--error")
    time.sleep(5)
    pool.power_off("lab3")
    pool.refuses_recovery("lab3 does not answer")
    pool.recover("--off", "lab3")
    pool.fault("restore-storage", "all")
    # Nobody knows what lab3 has done to its VM's disks meanwhile, so the operator confirms them.
    pool.lab_vms["vm-batch"].says("the last report of lab3 is lost")
    pool.lab_vms["vm-batch"].ask("start", "--force", "--no-wait")
    within(60, "the VMs of lab3 run elsewhere", lambda: len(pool.guests()) == len(before))
    pool.expect_untouched(before, besides=["lab3"])
    pool.heal()
    assert pool.status("lab3")["statefile"]["path"] == pool.second
    pool.expect_recovered()


@pytest.mark.parametrize("step", [repeats("the hosts abandon"), "is formatted", repeats("the hosts follow")])
def test_the_plug_is_pulled(pool, step):
    """The command and its host die at a step. Running it again on another host is enough."""
    pool.wipe_statefile()
    job = pool.begin(pool.recover_command())
    for line in job.stdout:
        if step in line:
            break
    time.sleep(0.3)
    job.kill()
    pool.power_off("lab1")
    within(200, "the pool is recovered", lambda: pool.recover("--off", "lab1", "--wipe", on="lab2"))
    pool.heal()
    pool.expect_recovered()


@pytest.mark.pool(hosts=2, vms=1)
def test_two_recoveries_without_each_other_leave_one_pool(pool):
    """Each host is recovered while the other one is off. Then the first one boots on a statefile that works [RECOVER-4]."""
    guest = pool.lab_vms["vm-db"]
    pool.bury("lab2")
    pool.hosts = ["lab1"]
    pool.wipe_statefile()
    pool.recover("--off", "lab2")
    within(60, "lab1 is armed", lambda: pool.status("lab1")["fencing"]["isArmed"])
    stored = pool.root / "lab1/state/pool/configuration.json"
    within(60, "its recovery has ended", lambda: not json.loads(stored.read_text())["recovery"]["isOpen"])
    pool.power_off("lab1")
    pool.hosts = ["lab2"]
    pool.power_on("lab2")
    within(90, "lab2 is recovered", lambda: pool.recover("--off", "lab1", "--wipe", place=pool.first, on="lab2"))
    guest.says("recovered without a host that may have run it since")
    within(60, "the operator starts the VM", lambda: guest.ask("start", "--force"))
    guest.counts_on()
    pool.power_on("lab1")
    guest.stays_single(60)
    assert "recovered twice" in pool.status("lab1")["statefile"]["error"]
    pool.holdfast("pool", "remove", "lab1", "--yes")
    pool.stop_services("lab1")
    pool.join("lab1", pool.token()["token"], "--force")
    pool.expect_recovered()


@pytest.mark.pool(hosts=2, vms=1)
def test_a_recovery_on_a_removed_host_leaves_one_pool(pool):
    """lab2 was off, and never hears of its removal. lab1 then boots on a statefile that works, and has no peer to ask [RECOVER-4]."""
    guest, place = pool.lab_vms["vm-db"], pool.root / "disks/of-lab2"
    pool.bury("lab2")
    pool.holdfast("pool", "remove", "lab2", "--yes")
    # After a clean shutdown, a pool of one starts its VMs without any wait.
    pool.holdfast("pool", "shutdown", "--yes", "--no-poweroff")
    pool.holdfast("host", "leave", "--shutdown", "--wait", 60)
    pool.power_off("lab1")
    pool.hosts = ["lab2"]
    pool.fault("cut-storage", "lab2", "--error")
    pool.power_on("lab2")
    within(90, "lab2 is recovered", lambda: pool.recover("--off", "lab1", place=place, on="lab2"))
    within(60, "the operator starts the VM", lambda: guest.ask("start", "--force"))
    guest.counts_on()
    before = pool.guests()
    pool.disable()
    pool.power_on("lab1")
    guest.stays_single(45)
    assert "a host that this one has removed" in pool.status("lab1")["statefile"]["error"]
    pool.holdfast("pool", "remove", "lab1", "--yes")
    pool.stop_services("lab1")
    pool.enable()
    pool.place = lambda _: place
    pool.join("lab1", pool.token()["token"], "--force")
    pool.expect_recovered()
    pool.expect_untouched(before)


def test_two_commands_at_once(pool):
    before = pool.guests()
    pool.wipe_statefile()
    places = {host: f"{pool.root}/disks/of-{host}" for host in ("lab1", "lab2")}
    jobs = [pool.begin(pool.recover_command(place=place, on=host)) for host, place in places.items()]
    print(*(job.communicate(timeout=300)[0] for job in jobs))
    if all(job.returncode for job in jobs):
        within(200, "a third command succeeds", lambda: any(not pool.recover(on=host, check=False).returncode for host in pool.hosts))
    pool.expect_recovered()
    pool.expect_untouched(before)
    for job, place in zip(jobs, places.values()):
        assert job.returncode or pool.status("lab3")["statefile"]["path"] == place, "only the command whose statefile is in use succeeds"


def test_an_overtaken_command_reports_no_success(pool):
    """Its success would tell the operator to configure a statefile that the pool does not use."""
    pool.wipe_statefile()
    slow = PausedRecovery(pool, before="the new statefile is formatted", place=pool.make_unused_place())
    pool.recover(on="lab2")
    slow.resume()
    status, errors = slow.result()
    assert status and "another command has given the pool a new statefile" in errors, errors
    pool.expect_recovered()


def test_an_overtaken_command_leaves_the_new_statefile_alone(pool):
    """Its --wipe is for what it has inspected, not for the statefile on which the pool runs by now."""
    pool.wipe_statefile()
    slow = PausedRecovery(pool, "--wipe", before="the new statefile is formatted", place=pool.first)
    pool.recover("--wipe", place=pool.first, on="lab2")
    slow.resume()
    status, errors = slow.result()
    assert status and "meanwhile; nothing was written" in errors and "cannot fail over" not in errors, errors
    pool.expect_recovered()


def test_a_late_command_keeps_no_host_out(pool):
    """The late command's order reaches lab1, which has not found the other's statefile yet. lab1 follows its peers all the same."""
    before = pool.guests()
    pool.wipe_statefile()
    late = PausedRecovery(pool, before="the hosts abandon", place=pool.make_unused_place())
    early = PausedRecovery(pool, before="the new statefile is formatted", on="lab3")
    pool.fault("cut-storage", "lab1", "--error")
    early.resume()
    within(60, "lab2 has the new statefile", lambda: pool.status("lab2")["statefile"]["isLive"])
    late.resume()
    status, errors = late.result()
    within(30, "lab1 has obeyed the late command", lambda: "/unused" in pool.log("lab1"))
    pool.heal()
    assert status and "another command has given the pool a new statefile" in errors, errors
    assert early.result()[0] == 0
    pool.expect_recovered()
    pool.expect_untouched(before)


@pytest.mark.pool(statefile="iscsi", vms=3, why="only iSCSI has portals")
def test_a_change_waits_for_a_dead_portal(pool):
    """Nothing restarts while a portal is down, so a failover still works. The change goes on once it is back."""
    pool.fault("server", "portal")
    for host in pool.hosts:
        within(60, f"{host} has noticed", lambda: any(path["state"] in ("failed", "connecting") for path in pool.status(host)["statefile"]["paths"]))
    services = pool.services()
    job = pool.begin(pool.command("lab1", "pool", "set", "policy.removal-limit=9", "--yes"))
    assert any("does not answer, and a restarted service" in line for line in job.stdout)
    run("kill", "-HUP", pool.pid("lab2", "holdfastd"))
    within(90, "the restart says why it waits", lambda: any("portal" in str(one["details"]) for one in pool.status("lab2")["warnings"]))
    assert pool.services() == services
    pool.power_off("lab3")
    within(90, "its VMs run elsewhere", lambda: len(pool.guests()) == len(pool.definitions))
    pool.heal()
    assert job.wait(200) == 0, job.stdout.read()
    pool.expect_recovered()


@pytest.mark.soak("the template death-in-a-change, RestartDeciderTests.orders, test_a_host_leaves_during_a_start")
def test_a_death_during_a_change(pool):
    """The master dies as a change begins. Its second restart group is not later than the first one and its delay."""
    master = pool.master()
    asker = next(host for host in pool.hosts if host != master)
    first, second = sorted(pool.guests())[:2]
    for vm in first, second:
        pool.move(vm, master)
    pool.holdfast("vm", "set", first, "order=0", "start-delay=10s", "ha-restart-priority=restart")
    pool.holdfast("vm", "set", second, "order=9", "ha-restart-priority=restart")
    file = pool.root / asker / "state/pool/configuration.json"
    text = file.read_text()
    job = pool.begin(pool.command(asker, "pool", "set", "policy.removal-limit=9", "--yes"))
    within(60, "the change is decided", lambda: file.read_text() != text, every=0.01)
    pool.power_off(master)
    begun = time.monotonic()
    seconds = [within(120, f"{vm} runs again", lambda: pool.guests().get(vm, (master,))[0] != master, every=0.1) and time.monotonic() - begun
               for vm in (first, second)]
    print(f"the VMs ran {seconds[0]:.1f} s and {seconds[1]:.1f} s after the failure")
    expect(seconds[1] - seconds[0] < 10 + 3 + 2, "the change delays the second group by at most 3 s")
    assert job.wait(200) == 0
    pool.heal()


@pytest.mark.pool(shared=True)
def test_unknown_is_not_empty(pool):
    """No answer of a manager that has just started claims that the pool has no VMs, with or without its copy."""
    for loses_copy in (False, True):
        pid = pool.pid("lab2", "holdfast-manager")
        run("kill", "-STOP", pid)
        if loses_copy:
            (pool.root / "lab2/state/record.json").unlink()
        run("kill", "-KILL", pid)
        end = time.monotonic() + 4
        while time.monotonic() < end:
            for words in (["vm", "list"], ["why", "vm-web"], ["pool", "export", "-"]):
                result = pool.holdfast(*words, on="lab2", check=False)
                assert "the pool has no VM" not in result.stdout and (result.returncode or "vm-web" in result.stdout), result.stdout
        pool.wait_until_whole()


@pytest.mark.pool(shared=True)
def test_a_pool_that_waits_for_confirm_dead_alerts(pool):
    pool.holdfast("host", "emergency-ha-disable", "--yes", "--by", "me", on="lab3")
    within(30, "lab3 is unguarded", lambda: not pool.status("lab3")["fencing"]["isArmed"])
    pool.power_off("lab3")
    pool.wait_for_alert("holdfast host confirm-dead lab3", on=pool.master())
    assert pool.events("cannot-fail-over")[0]["level"] == "critical"
    pool.holdfast("host", "confirm-dead", "lab3", "--yes", "--by", "me", on="lab1")
    pool.holdfast("host", "confirm-dead", "lab3", "--yes", "--by", "me", on="lab2", check=False)
    within(60, "the alert ends", lambda: pool.events("can-fail-over"))
    pool.heal()


def test_a_pool_without_daemons_alerts(pool):
    """After a cold start no daemon answers. Without storage none has armed its watchdog, so no host resets."""
    pool.fault("power-off", "all")
    pool.fault("cut-storage", "all")
    pool.fault("power-on", "all")
    within(30, "all services run", lambda: len(pool.services()) == 2 * len(pool.hosts))
    daemons = [pool.pid(host, "holdfastd") for host in pool.hosts]
    run("kill", "-STOP", *daemons)
    pool.wait_for_alert("holdfastd does not answer on lab2", on="lab2")
    run("kill", "-CONT", *daemons)
    pool.heal()
    within(60, "the alert ends", lambda: pool.events("can-fail-over"))
    pool.expect_recovered()


@pytest.mark.pool(shared=True)
def test_an_import_waits_for_the_hosts_of_its_export(pool):
    backup = pool.backup()
    backup["hosts"].append("former")
    (pool.work / "backup.json").write_text(json.dumps(backup))
    pool.holdfast("vm", "stop", "vm-web", "--force")
    within(60, "it is removed", lambda: pool.holdfast("vm", "remove", "vm-web", "--yes"))
    pool.holdfast("pool", "import", pool.work / "backup.json")
    within(30, "it says what it waits for", lambda: "waits for former" in pool.vm("vm-web")["note"])
    time.sleep(5)
    assert "vm-web" not in pool.guests()
    pool.holdfast("host", "confirm-off", "former", "--yes")
    pool.expect_recovered()


@pytest.mark.pool(shared=True)
def test_host_fence_waits_for_the_certificate(pool):
    pool.may_reset("lab3")
    pool.fault("stop-daemon", "lab3", "--seconds", 60)
    pool.holdfast("host", "fence", "lab3", "--yes")
    assert "lab3" in pool.resets()
    pool.heal()
    pool.power_off("lab2")
    within(60, "lab2 is certified dead", lambda: "lab2" not in pool.status()["liveset"])
    assert "is fenced" in pool.holdfast("host", "fence", "lab2", "--yes").stdout
    pool.heal()
