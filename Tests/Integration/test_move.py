"""A pool moves to another statefile while its VMs run. test_recover.py has more faults for the same steps."""

import json
import os
import signal
import time

import pytest

from lab import Pool, expect, run, within
from lab.crowd import add_crowd
from lab.selection import repeats


class MovingPool(Pool):
    def after_boot(self):
        super().after_boot()
        self.places = self.here(), self.second

    def here(self):
        return self.status("lab1")["statefile"]["path"]

    def other(self):
        return self.places[0] if self.here() == self.places[1] else self.places[1]

    def wait_until_together(self, place=None, seconds=180):
        def are_together():
            states = {(one["poolState"], one["phase"], one["statefile"]["path"]) for one in map(self.status, self.hosts)}
            return states == {("active", "member", place or self.here())}
        within(seconds, f"all hosts are members on {place or 'one statefile'}", are_together)

    def move_command(self, place, *words):
        return self.command("lab1", "statefile", "move", place, *words, "--yes", "--config", self.configuration("lab1"))

    def move_to(self, place, seconds=30):
        run(*self.move_command(place))
        self.wait_until_together(place, seconds)

    def move_until(self, place, step):
        """Begins a move, and returns the running command when it announces this step."""
        log = self.work / "move.log"
        with log.open("w") as file:
            command = self.spawn(*self.move_command(place), stdout=file, stderr=file)
        within(180, f"the move says '{step}'", lambda: command.poll() is not None or step in log.read_text(), every=0.02)
        assert step in log.read_text()
        return command

    def wait_for_vms(self, on=None):
        within(90, "all VMs run", lambda: self.all_vms_run(on))


pytestmark = pytest.mark.pool(kind=MovingPool, vms=1)


@pytest.mark.parametrize("statefile", ["iscsi", repeats("nfs")])
def test_there_and_back(new_pool, statefile):
    pool = new_pool(statefile=statefile, why="each transport formats in its own way")
    add_crowd(pool, [f"off{number}" for number in range(120)])
    before = pool.guests()
    for _ in range(2):
        pool.move_to(pool.other())
        assert pool.guests() == before
    within(30, "the managers have followed", lambda: pool.holdfast("vm", "set", "off7", "order=1"))
    assert not any("damaged" in pool.log(host, "holdfast-manager") for host in pool.hosts)


@pytest.mark.pool(shared=True)
def test_a_refused_move_changes_nothing(pool):
    here = pool.here()
    run(*pool.move_command(pool.other(), "--dry-run"))
    for nowhere in ("/nowhere/at/all", here.replace("?", "-elsewhere/x?")):
        assert run(*pool.move_command(nowhere), check=False).returncode
    pool.wait_until_together(here, 5)


@pytest.mark.pool(shared=True)
@pytest.mark.parametrize("step", ["abandon", "formatted"])
def test_a_killed_move_is_run_again(pool, step):
    before, target = pool.guests(), pool.other()
    command = pool.move_until(target, step)
    command.kill()
    command.wait()
    pool.move_to(target, 60)
    assert pool.guests() == before


def test_a_host_loses_power_while_the_hosts_abandon_the_statefile(pool):
    """The command ends with it. `status` then names the remedy, which works once the host is back."""
    target = pool.other()
    command = pool.spawn(*pool.move_command(target))
    memories = [pool.root / host / "state/pool/statefile.json" for host in pool.hosts]
    within(40, "all have abandoned it", lambda: all("second" in file.read_text() for file in memories), every=0.001)
    command.kill()
    pool.power_off("lab3")
    for host in "lab1", "lab2":
        within(30, f"{host} says what to do", lambda: "run it again" in " ".join(pool.holdfast("status", on=host, check=False).stdout.split()))
        assert "Reboot" not in pool.holdfast("status", on=host, check=False).stdout
    pool.power_on("lab3")
    within(60, "lab3 waits too", lambda: pool.status("lab3").get("awaitedStatefile") == target)
    pool.move_to(target, 60)
    pool.wait_for_vms()


def test_a_host_loses_power_once_the_new_statefile_is_declared(pool):
    target = pool.other()
    command = pool.move_until(target, "the hosts follow")
    pool.power_off("lab3")
    time.sleep(5)
    pool.power_on("lab3")
    command.wait(400)
    pool.wait_until_together(target)
    pool.wait_for_vms()


@pytest.mark.pool(vms=3)
def test_a_member_does_not_resume_on_the_former_statefile(pool):
    """Its daemon crashes after the host has lost the new address, and before it has stored a view of the new statefile."""
    former, new = pool.places
    memory = pool.root / "lab3/state/pool/statefile.json"
    epoch = json.loads(memory.read_text())["memory"]["epoch"]
    pool.move_to(new)
    pool.may_reset("lab3")
    daemon = pool.pid("lab3", "holdfastd")
    os.kill(daemon, signal.SIGSTOP)
    (pool.root / "lab3/state/statefile").unlink()
    stored = json.loads(memory.read_text())
    stored["memory"]["epoch"] = epoch
    memory.write_text(json.dumps(stored))
    os.kill(daemon, signal.SIGKILL)
    within(60, "its watchdog resets it", pool.resets)
    within(60, "it says why it stays out", lambda: "older than" in pool.status("lab3")["statefile"].get("error", ""))
    within(120, "it is certified", lambda: "lab3" not in pool.status("lab1")["liveset"])
    pool.wait_for_vms()
    # What the message advises.
    file = pool.configuration("lab3")
    file.write_text(file.read_text().replace(former, new))
    run("kill", pool.pid("lab3", "holdfastd"))
    pool.wait_until_together(new, 60)


@pytest.mark.pool(shared=True)
def test_the_record_on_the_new_statefile_restarts_vms(pool):
    pool.move_to(pool.other())
    master = pool.master()
    expect(master in [host for host, _ in pool.guests().values()], f"{master} runs a VM")
    pool.power_off(master)
    within(60, "the VMs of the master are missed", lambda: not pool.all_vms_run(), every=0.2)
    pool.wait_for_vms()
    pool.power_on(master)
    pool.wait_until_together(seconds=90)
