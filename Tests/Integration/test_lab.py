"""The README's pool: its quick start, storms of all the lab's faults, and the lab's own checks."""

import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial

import pytest

from lab import Broken, Pool, expect, run, wait_for, within
from lab.bare import token_in
from lab.cables import are_gated
from lab.selection import repeats
from lab.storm import storm


@pytest.mark.quick
@pytest.mark.pool(vms=1)
def test_a_vm_survives_its_host(pool):
    """No limit here is a measurement, so a busy machine gives the same result."""
    guest = pool.lab_vms["vm-db"]
    pool.power_off("lab1")
    guest.wait_until_running(besides="lab1", seconds=300)
    guest.counts_on(300)
    pool.heal()


@pytest.mark.pool(vms=1)
def test_the_pool_has_its_defaults_and_the_checker_sees_a_second_writer(pool):
    within(60, "every host uses the gate", lambda: are_gated(pool))
    settings = pool.ask("pool", "get")["settings"]
    assert settings["timing.profile"] == "default" and pool.status()["statefile"]["path"].startswith("nfs://")
    assert [int(settings[f"policy.{kind}-limit"]) for kind in ("removal", "self-fence", "crash")] == [3, 3, 3]
    pool.check()
    pool.hook("lab2").unlink()
    pool.virsh("lab2", "create", "/dev/stdin", input=pool.lab_vms["vm-db"].clone())
    with pytest.raises(Broken, match="vm-db: "):
        within(60, "the checker objects", pool.check)
    pool.check = lambda: None


# The words of `holdfast-lab fault`, and the hosts that may reset themselves then. HOST and NEXT are two hosts.
FAULTS = {
    "power-off HOST": "", "reset HOST": "", "power-off HOST; power-off NEXT": "", "freeze HOST": "HOST",
    "cut-storage HOST": "HOST", "cut-storage HOST --error": "HOST", "cut-storage all": "", "cut-storage all --error": "",
    "slow-storage HOST --delay 500": "HOST", "stalling-death HOST --seconds 30": "",
    "cut-network HOST": "HOST", "cut-network HOST --silent": "HOST", "cut-network all": "", "cut-network all; cut-storage all": "",
    "cut-network HOST; cut-storage HOST": "HOST", "cut-network HOST; cut-storage NEXT": "lab1 lab2 lab3",
    "one-way HOST NEXT": "HOST NEXT", "loss HOST --percent 50": "lab1 lab2 lab3",
    "kill-daemon HOST": "", "kill-manager HOST": "", "stop-manager HOST": "",
    "stop-manager HOST; lose-state HOST": "HOST", "lose-state HOST --reset": "HOST",
    "clone HOST --storage-only": "", "clone HOST --same-hardware; stop-daemon HOST": "HOST", "clone HOST; reset HOST": "HOST",
    **{f"server {kind}": "" for kind in ("stopped", "killed", "removed", "full")},
}


def strike(pool, fault, host, chance):
    def words(text):
        return text.replace("HOST", host).replace("NEXT", f"lab{int(host[3:]) % 3 + 1}").split()

    for part in fault.split(";"):
        pool.fault(*words(part))
    # The shortest end before any host reacts, and the longest after a failover.
    time.sleep(chance.uniform(0.3, 35))
    return words(FAULTS[fault])


def recovers(pool):
    pool.heal()
    for name, guest in pool.lab_vms.items():
        # A best-effort VM gets one try.
        if name == "vm-batch" and not guest.entry["isDesiredOn"]:
            guest.ask("start")
        guest.counts_on(120)
        assert guest.host == pool.guests()[name][0], f"the pool knows where {name} runs"


@pytest.mark.pool(readmits=True)
@pytest.mark.parametrize("count", [2, repeats(2 * len(FAULTS))])
@pytest.mark.longest
def test_storm(pool, pytestconfig, count):
    for host, rate in zip(pool.hosts, (-500, 0, 500)):
        pool.fault("clock-rate", host, f"--ppm={rate}")
    storm(pool, pytestconfig, count, {fault: partial(strike, pool, fault) for fault in FAULTS}, partial(recovers, pool))


class ChangingPool(Pool):
    """Its operator repeats a command that a fault has defeated."""

    def insist(self, *words, besides):
        member = next(host for host in self.hosts if host != besides)

        def works():
            self.restore_addresses()
            result = self.holdfast(*words, on=member, check=False)
            expect(not result.returncode or "there is no host" in result.stdout, result.stdout)
            return result

        return wait_for(600, f"{words} works", works, every=2).stdout

    def rotate(self, host, _):
        self.insist("pool", "key", "rotate", "--yes", besides=host)

    def readdress(self, host, chance):
        self.add_address(host, address := f"10.77.0.{host[3:]}{chance.randrange(3, 10)}")
        self.insist("pool", "network", "address", host, address, "--yes", besides=host)

    def retime(self, host, chance):
        self.insist(*self.set_words(f"timing.storage-stall-tolerance={chance.randint(6, 9)}s"), besides=host)

    def renew(self, host, _):
        """The host is removed, and a new machine joins under its name."""
        self.insist("pool", "remove", host, "--yes", besides=host)
        token = token_in(self.insist("pool", "tokens", "new", besides=host))
        self.wipe(host)
        within(600, "it joins", lambda: self.configuration(host).exists() or run(*self.join_command(host, token)), every=2)


@pytest.mark.pool(kind=ChangingPool, readmits=True)
@pytest.mark.soak("the swarm's changes, and test_a_running_pool_changes")
@pytest.mark.long
def test_faults_in_changes_of_the_pool(pool, pytestconfig):
    def during(change, host, chance):
        before, subject = pool.guests(), chance.choice([other for other in pool.hosts if other != host])
        fault = chance.choice(["power-off", "reset", "cut-storage", "cut-network", "kill-daemon", "kill-manager", "stop-manager"]) + " HOST"
        with ThreadPoolExecutor() as thread:
            pause = chance.uniform(0, 3)
            job = thread.submit(change, subject, chance)
            time.sleep(pause)
            pool.resettable.update(strike(pool, fault, host, chance))
            pool.fault("heal")
            job.result()
        pool.expect_untouched(before, besides=[host, subject * (change == pool.renew)])
        return []

    changes = pool.rotate, pool.readdress, pool.retime, pool.renew
    storm(pool, pytestconfig, 24, {change.__name__: partial(during, change) for change in changes}, partial(recovers, pool))
