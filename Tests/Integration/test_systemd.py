"""The units under a booted systemd, on two container hosts with libvirt. Each host runs one VM."""

import json
import re
import subprocess
import threading
import time
import uuid
from functools import partial

import pytest

from lab import expect, run, within
from lab.bare import token_in
from lab.counting_guest import emulator_of
from lab.debian import host_system, install_holdfast
from lab.machines import folder_in_memory
from lab.nfs.server import ganesha
from lab.selection import repeats

pytestmark = [pytest.mark.packages, pytest.mark.needs("ganesha.nfsd", "rpcbind", "qemu-nbd")]
STATEFILE = "nfs://10.90.0.10/export/holdfast"
# A container shows the boot id of its machine. /run/boot_id changes with each boot of the container.
# Nor has it a board, whose UUID would tell it from a clone. Its sysrq must be the lab's stand-in.
SETTINGS = ['host.boot-id-file="/run/boot_id"', 'host.hardware-id-file="/etc/board"', 'fencing.sysrq="/dev/holdfast-sysrq"']


@pytest.fixture
def site(new_containers, programs, request):
    """The watchdog of lab2 cannot be stopped. Each host has a disk for its state."""
    site = new_containers(getattr(request, "param", 2))
    for host in site.hosts:
        host.make(host_system(), nowayout=host.name == "lab2")
        install_holdfast(programs, host.root)
        (host.root / "etc/board").write_text(f"{uuid.uuid4()}\n")
        run("mke2fs", "-q", "-t", "ext4", image := host.root.with_name("state.img"), "32M")
        run("mount", "--mkdir", "-o", "loop", image, host.root / "var/lib/holdfast")
        request.addfinalizer(partial(run, "umount", "--lazy", host.root / "var/lib/holdfast"))
        host.boot()
    ganesha(site, folder_in_memory(site, "export"), version=3, path="/export/holdfast", privileged=True)
    options = ["--yes", *(f"--set={setting}" for setting in SETTINGS)]
    text = site.hosts[0].run("holdfast", "pool", "create", "--statefile", STATEFILE, "--uses", 2, *options).stdout
    for host in site.hosts[1:]:
        host.run("sh", "-c", f'echo {token_in(text)} | "$@"', "sh", "holdfast", "pool", "join", STATEFILE, *options)
    site.wait_until_whole(90)
    for number, host in enumerate(site.hosts, 1):
        site.new_guest(f"web{number}").protect(host).wait_for_write(60)
    return site


@pytest.fixture
def lab1(site):
    return site.hosts[0]


@pytest.fixture
def lab2(site):
    return site.hosts[1]


def vm(host, number):
    return emulator_of(host, f"web{number}")


def wait_for_vm(host, number, seconds=20):
    within(seconds, f"web{number} runs on {host}", lambda: vm(host, number))


def wait_for_new_daemon(host, former, seconds=20):
    within(seconds, f"a new daemon is a member on {host}", lambda: host.unit("holdfastd", "MainPID") != former and host.is_member())


def expect_alive(host):
    expect(host.is_on() and not host.was_reset() and host.is_member(), f"{host} is a member, and was not reset")


def break_configuration(host):
    """Returns the function that repairs it."""
    file = host.root / "etc/holdfast/holdfast.toml"
    text = file.read_text()
    file.write_text(text + "misspelt = 1\n")
    return lambda: file.write_text(text)


def crash(host):
    number, pid = host.status()["incarnation"]["number"], host.unit("holdfastd", "MainPID")
    time.sleep(2)
    host.run("systemctl", "kill", "-s", "KILL", "--kill-whom=main", "holdfastd")
    wait_for_new_daemon(host, pid, 10)
    expect(host.status()["incarnation"]["number"] == number, "it is the same member")
    assert host.status()["fencing"]["wasInherited"], "the watchdog comes from systemd's store of descriptors"
    time.sleep(9)
    expect_alive(host)


def the_units_are_clean_and_report_their_state(lab1):
    within(10, "the status text says member", lambda: "member" in lab1.unit("holdfastd", "StatusText"))
    assert "\nAllowSuspend=no" in "\n" + lab1.run("cat", "/run/systemd/sleep.conf.d/99-holdfast.conf").stdout
    for unit in ("holdfastd", "holdfast-manager", "holdfast-leave", "holdfast-evacuate"):
        # The container has no manual pages.
        assert not lab1.run("systemd-analyze", "verify", "--man=no", f"/usr/lib/systemd/system/{unit}.service").stdout
        print(lab1.run("systemd-analyze", "security", "--no-pager", unit).stdout.splitlines()[-1])


def the_group_holdfast_may_look(lab1):
    def as_nobody(group, *words):
        return lab1.run("setpriv", "--reuid=65534", f"--regid={group}", "--clear-groups", "holdfast", *words, check=False).stdout

    assert "lab1" in as_nobody("holdfast", "status")
    assert "web1" in as_nobody("holdfast", "vm", "list")
    assert "has read-only access" in as_nobody("holdfast", "host", "fence", "lab2", "--yes", "--by", "test")
    assert "run it again with sudo" in as_nobody("nogroup", "status")


def the_journal_explains_and_a_stopped_one_stops_nobody(lab1):
    crash(lab1)
    lab1.run("journalctl", "--update-catalog")
    assert "What to do:" in lab1.journal("holdfastd", "-x")
    export = lab1.journal("holdfastd", "-o", "export")
    for field in ("HOST=lab1", r"EPOCH=\d+", "LIVESET=.*lab2", r"LEASE_MS=\d+", "REASON=.+", "MESSAGE_ID=[0-9a-f]{32}"):
        assert re.search(f"^{field}", export, re.M), field
    lab1.run("systemctl", "kill", "-s", "STOP", "systemd-journald")
    time.sleep(25)
    expect_alive(lab1)
    lab1.run("systemctl", "kill", "-s", "CONT", "systemd-journald")


def a_crash_keeps_the_member_and_starts_by_hand_are_no_crashes(lab1):
    crash(lab1)
    for _ in range(3):
        assert not lab1.succeeds("holdfastd")
    crash(lab1)


@pytest.mark.soak
@pytest.mark.alone
def test_thirty_upgrades_on_a_starved_host_with_a_stalled_disk(site, programs, request):
    def state():
        return [(host.status()["incarnation"]["number"], vm(host, number)) for number, host in enumerate(site.hosts, 1)]

    for _ in range(4):
        request.addfinalizer(subprocess.Popen(["sh", "-c", "while :; do :; done"]).kill)
    before = state()
    for host in site.hosts:
        install_holdfast(programs, host.root)
        host.run("systemctl", "daemon-reload")
        host.run("systemd-sysusers")
    for number in range(1, 31):
        host = site.hosts[number % 2]
        run("fsfreeze", "--freeze", host.root / "var/lib/holdfast")
        thaw = threading.Timer(10, run, ["fsfreeze", "--unfreeze", host.root / "var/lib/holdfast"])
        thaw.start()
        try:
            host.run("systemctl", "restart", "holdfastd")
        finally:
            thaw.join()
        within(20, f"{host.name} is a member after restart {number}", host.is_member)
        expect(state() == before, f"restart {number} changes nothing")
    for host in site.hosts:
        assert host.status()["fencing"]["wasInherited"]
        expect_alive(host)


def the_gate_works_in_the_units_sandbox(lab1):
    def are_gated():
        return expect(all(host.get("isGated") for host in lab1.status()["hosts"]), f"both use the gate: {lab1.status()['gate']}") or True

    within(90, "the gate is in use", are_gated)
    assert "passed" in lab1.run("holdfast", "gate", "test", "--yes").stdout
    lab1.run("systemctl", "restart", "holdfastd")
    within(60, "the new daemon has taken the gate over", lambda: lab1.is_member() and are_gated())
    expect_alive(lab1)


def a_restart_waits_until_it_is_safe(lab1):
    guest, pid = vm(lab1, 1), lab1.unit("holdfastd", "MainPID")
    repair = break_configuration(lab1)
    lab1.run("systemctl", "--no-block", "restart", "holdfastd")
    time.sleep(10)
    expect_alive(lab1)
    assert "the restart waits" in lab1.unit("holdfastd", "StatusText")
    repair()
    wait_for_new_daemon(lab1, pid)
    # The unit that leaves the pool refuses a restart, so the command as a whole fails.
    lab1.run("systemctl", "restart", "holdfast*", check=False)
    within(20, "lab1 is a member", lab1.is_member)
    assert vm(lab1, 1) == guest


def a_daemon_stays_when_its_restart_is_taken_back(lab1):
    """Nothing would start it again."""
    repair = break_configuration(lab1)
    for verb in ("restart", "stop"):
        lab1.run("systemctl", "--no-block", verb, "holdfastd")
        time.sleep(3)
    repair()
    time.sleep(10)
    expect_alive(lab1)
    assert vm(lab1, 1)


def a_manager_that_hangs_is_restarted(lab1, lab2):
    former = lab1.unit("holdfast-manager", "MainPID")
    # An idle manager must outlive its WatchdogSec.
    time.sleep(35)
    lab1.run("kill", "-STOP", former)
    within(45, "the manager is gone", lambda: lab1.succeeds("test", "!", "-e", f"/proc/{former}"))
    wait_for_vm(lab1, 1)
    within(30, "every host takes VMs", lambda: '"obstacle"' not in lab2.run("holdfast", "host", "list", "--json").stdout)


def test_the_units_at_work(lab1, lab2):
    the_units_are_clean_and_report_their_state(lab1)
    the_group_holdfast_may_look(lab1)
    the_gate_works_in_the_units_sandbox(lab1)
    the_journal_explains_and_a_stopped_one_stops_nobody(lab1)
    a_manager_that_hangs_is_restarted(lab1, lab2)


def test_restarts_of_the_daemon(lab1):
    a_crash_keeps_the_member_and_starts_by_hand_are_no_crashes(lab1)
    a_restart_waits_until_it_is_safe(lab1)
    a_daemon_stays_when_its_restart_is_taken_back(lab1)


def test_a_reboot_moves_the_vm_and_a_nowayout_watchdog_is_fed(site, lab1, lab2):
    def has_feeder():
        return lab2.succeeds("pgrep", "-f", "--", "--feed-watchdog")

    lab2.run("systemctl", "--no-block", "reboot")
    within(60, "lab2 goes down", lambda: not lab2.is_on())
    expect(lab2.container.returncode == 133 and not lab2.was_reset(), "lab2 ends by its reboot, not by its watchdog")
    assert re.search(r"lab2, incarnation \d+ \(left", lab1.journal("holdfastd", "-o", "cat"))
    wait_for_vm(lab1, 2)
    lab2.boot()
    site.wait_until_whole(90)
    wait_for_vm(lab2, 2)
    within(60, "the migration back has ended", lambda: not vm(lab1, 2) and "runs on lab2" in lab2.run("holdfast", "vm", "list").stdout)
    assert "web2 has migrated to lab1" in lab2.journal("holdfast-evacuate", "-o", "cat")

    lab2.run("holdfast", "vm", "migrate", "web2", "--host", "lab1")
    lab2.run("systemctl", "stop", "holdfastd")
    assert has_feeder()
    # W is 4 s.
    time.sleep(12)
    expect(lab2.is_on() and not lab2.was_reset(), "lab2 is not reset")
    lab2.run("systemctl", "start", "holdfastd")
    within(60, "both hosts are members", lambda: lab1.is_member() and lab2.is_member())
    assert not has_feeder(), "only the daemon feeds the watchdog of a member"


@pytest.mark.parametrize("site", [3], indirect=True)
@pytest.mark.parametrize("loses_power", [False, repeats(True)], ids=["plainly", "with-a-power-loss"])
def test_pool_reboot(site, lab1, loses_power):
    """Three hosts and six VMs. The host on which the command was typed reboots too, or loses power before its turn."""
    def ask(*words):
        return json.loads(site.hosts[1].run("holdfast", *words, "--json").stdout)

    def places():
        return {vm["name"]: vm.get("host") for vm in ask("vm", "list")["vms"]}
    for number, host in enumerate(site.hosts, 4):
        site.new_guest(f"web{number}").protect(host).wait_for_write(20)
    site.wait_until_whole()
    before = places()
    lab1.run("holdfast", "pool", "reboot", "--yes", "--no-wait")
    for host in site.hosts[1:] + ([] if loses_power else [lab1]):
        within(180, f"{host} goes down", lambda: not host.is_on())
        expect(host.container.returncode == 133 and not host.was_reset(), f"{host} ends by its reboot")
        if loses_power and host is site.hosts[2]:
            lab1.power_off()
        host.boot()
    if loses_power:
        within(180, "the pool stops", lambda: "has failed: lab1 is not rebooted" in site.hosts[1].run("holdfast", "history").stdout)
        lab1.power_on()
    else:
        within(180, "the pool is done", lambda: "'pool reboot' has ended" in lab1.run("holdfast", "history").stdout)
        assert places() == before and not ask("history")["outages"]
    site.wait_until_whole(120)


def test_a_pool_shutdown_powers_the_hosts_off(site, lab1, lab2):
    assert "all VMs are off" in lab1.run("holdfast", "pool", "shutdown", "--yes").stdout
    within(90, "both hosts go down", lambda: not lab1.is_on() and not lab2.is_on())
    for host in site.hosts:
        expect(host.container.returncode == 0 and not host.was_reset(), f"{host} powers off, and is not reset")
        host.boot()
    site.wait_until_whole(120)
    within(60, "both VMs run again", lambda: all(vm(lab1, number) or vm(lab2, number) for number in (1, 2)))


def test_a_host_that_cannot_leave_fences_itself(lab1, lab2):
    lab1.site.may_reset(lab1)
    lab1.run("systemctl", "stop", "holdfast-manager")
    lab1.run("holdfast", "host", "leave", "--shutdown", "--wait", 5, "--by", "test", check=False)
    within(10, "lab1 is fenced", lab1.was_reset)
    wait_for_vm(lab2, 1, 60)
