"""Hypothesis draws an operator's actions and faults for three libvirt hosts, and a fourth one outside the pool.

Nothing waits for the pool between two steps. After each step no VM has a second writer, and none has written to a disk
that it had left. After each round the lab is repaired: no definition or snapshot is lost, a VM that nobody has touched runs
by itself, and each other VM of the pool runs once the operator has done what the pool asks for.
The output lists every command. A seed repeats the draws, but not the timing, so a failure is neither replayed nor shrunk.
"""

import random
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import pytest

from lab import happens, run, within
from lab.pool import EmptyPool
from lab.operated import OperatedGuest
from lab.selection import repeats

hypothesis = pytest.importorskip("hypothesis")
from hypothesis import stateful, strategies

ROUND_STEPS = 63
# The faults that can cost a host its membership. Two at once may reset any host.
HEAVY = ["power-off", "lose-statefile", "reset", "cut-network", "freeze", "hang-statefile", "lose-array", "kill-daemon"]
FAULTS = [*HEAVY, "kill-manager", "kill-libvirtd", *["power-off", "lose-statefile"], *["stop-manager", "ha-off"] * 2,
          "stall-manager", "stall-libvirtd", "restart-in-a-job", "restart-in-a-job"]


class StormPool(EmptyPool):
    defaults = {**EmptyPool.defaults, "hosts": 4}

    def after_boot(self):
        super().after_boot()
        self.make_outsider("lab4")
        # The hosts on which nobody can type.
        self.dark = set()
        # Each host's present fault, and when the last migration out of the pool must have been reported.
        self.faults, self.reported_by = {}, 0
        self.restarts_in_a_job, self.restart_count = False, 0

    def try_virsh(self, host, *words, **options):
        """Kills the host's libvirtd or manager in the middle of the next migration or snapshot."""
        if self.restarts_in_a_job and words[0] in ("migrate", "snapshot-create-as") and host in self.hosts:
            self.restarts_in_a_job, self.restart_count = False, self.restart_count + 1
            program = ("holdfast-manager", "libvirtd", "libvirtd")[self.restart_count % 3]
            print(f"{time.strftime('%T')} FAULT {program} of {host} is killed during {words[0]}", flush=True)
            pause = random.uniform(0, 1.5 if words[0] == "migrate" else 0.3)
            threading.Timer(pause, self.signal, (host, program, "KILL")).start()
        return super().try_virsh(host, *words, **options)

    def can_report(self, host):
        """Holdfast assumes that some host can report a migration out of the pool (docs/reference/assumptions.md)."""
        faults = {name: fault for name, fault in self.faults.items() if fault != "ha-off"}
        if host in faults:
            return len(faults) == 1 and faults[host] in ("stop-manager", "kill-manager", "lose-statefile", "hang-statefile")
        return "lose-array" not in faults.values()

    def lit(self):
        return [host for host in self.machines if host not in self.dark]

    def are_members(self):
        self.readmit()
        return all(self.is_well(host) and self.virsh(host, "uri") for host in self.hosts) and self.vms()

    def has_recovered(self):
        return not self.faults and happens(0.1, self.is_whole)

    def try_holdfast(self, *words):
        """The operator interrupts a command that hangs."""
        host = next(host for host in self.hosts if host not in self.away)
        result = run("timeout", 8, *self.command(host, *words), check=False)
        print(f"{time.strftime('%T')} {host}: holdfast", *words, f"-> {result.returncode} {result.stdout[:300].strip()}", flush=True)
        return result

    def signal(self, host, program, name):
        """A host that boots does not have the program yet."""
        happens(5, lambda: run("kill", f"-{name}", self.pid(host, program)))

    def strike(self, fault, host):
        """Returns the repair."""
        time.sleep(max(0, self.reported_by - time.monotonic()))
        self.faults[host] = fault
        match fault:
            case "power-off" | "freeze":
                self.fault(fault, host)
                self.dark.add(host)
                self.away.add(host)
                return lambda: self.fault("thaw" if fault == "freeze" else "power-on", host)
            case "lose-statefile" | "hang-statefile" | "lose-array":
                hosts = "all" if fault == "lose-array" else host
                self.fault("cut-storage", hosts, *["--error"] * (fault != "hang-statefile"))
                return lambda: self.fault("restore-storage", hosts)
            case "cut-network":
                self.fault(fault, host)
                return lambda: self.fault("restore-network", host)
            case "stop-manager":
                self.signal(host, "holdfast-manager", "STOP")
                self.away.add(host)
                return lambda: self.signal(host, "holdfast-manager", "CONT")
            case "stall-manager" | "stall-libvirtd":
                # It ends by itself, in the middle of the operator's commands.
                program = "libvirtd" if fault == "stall-libvirtd" else "holdfast-manager"
                self.signal(host, program, "STOP")
                timer = threading.Timer(random.uniform(1, 15), self.signal, (host, program, "CONT"))
                timer.start()
                return timer.join
            case "restart-in-a-job":
                self.restarts_in_a_job = True
            case "ha-off":
                self.try_holdfast("pool", "ha-disable", "--yes")
                return lambda: self.try_holdfast("pool", "ha-enable")
            case "reset":
                self.fault(fault, host)
            case _:
                self.signal(host, {"kill-daemon": "holdfastd", "kill-manager": "holdfast-manager"}.get(fault, "libvirtd"), "KILL")
        return lambda: None


class Round:
    """Three new VMs for the operator, one that is left alone, and at most two faults at a time."""

    def __init__(self, pool, number, tally):
        self.pool, self.tally, self.steps, self.repairs, self.has_heavy_fault = pool, tally, 0, {}, False
        self.guests = [OperatedGuest(pool, f"vm{number}{letter}", pool.hosts[(number + index) % 3]) for index, letter in enumerate("abcd")]
        for guest in self.guests:
            pool.virsh(guest.place, "start", guest.uuid)
        self.guests[3].take_snapshot(None, 0)
        pool.protect(*self.guests)
        within(30, "every host knows the VMs", lambda: all(guest.is_known_everywhere() for guest in self.guests))

    def disturb(self, faults, host, steps):
        """Strikes with the first of `faults` that is behind its turn, so that a short storm has each kind."""
        if host in self.repairs or len(self.repairs) == 2:
            return
        for guest in self.guests:
            guest.note_recorded_snapshots()
        fault = min(faults, key=lambda fault: (self.tally[f"fault {fault}"] + 1) / FAULTS.count(fault))
        print(f"{time.strftime('%T')} FAULT {fault} {host}", flush=True)
        if fault in ("cut-network", "freeze"):
            self.pool.may_reset(host)
        if fault in HEAVY:
            # The pool may not have recovered from the earlier one, because nothing has waited for that.
            self.pool.may_reset(*self.pool.hosts * (self.has_heavy_fault and not self.pool.has_recovered()))
            self.has_heavy_fault = True
        self.repairs[host] = self.steps + steps, self.pool.strike(fault, host)
        self.tally[f"fault {fault}"] += 1

    def repair(self, host):
        print(f"{time.strftime('%T')} REPAIR {host}", flush=True)
        self.repairs.pop(host)[1]()
        del self.pool.faults[host]
        self.pool.dark.discard(host)
        self.pool.away.discard(host)

    def operate(self, seed):
        """Takes one step with each of the three VMs, all at once. Only an action that was really tried counts."""
        def act(guest):
            chance, has_worked = random.Random(f"{seed} {guest.name}"), None
            actions = guest.actions()
            while has_worked is None:
                action = chance.choice(actions)
                has_worked = action(chance.choice(self.pool.lit()), chance.randrange(1200))
            return f"{action.__name__} {'worked' if has_worked else 'failed'}"

        with ThreadPoolExecutor() as threads:
            outcomes = threads.map(act, self.guests[:3])
            self.guests[3].look()
            self.tally.update(outcomes)
        self.steps += 3
        # Now and then the operator thinks, so that a failover can begin in the middle of the work.
        time.sleep(random.Random(seed).choice([0] * 7 + [6]))
        for host in [host for host, (due, _) in self.repairs.items() if due <= self.steps]:
            self.repair(host)

    def look(self):
        return [guest.look() for guest in self.guests]

    def spared_guest_runs(self):
        """It needs no operator, with one exception (decision 0102).

        While its host dies, a host outside the pool may make a disk of the same size. Nothing shows whose copy that is.
        """
        guest, unseen = self.guests[3], [path for other in self.guests for path in other.made_outside]

        def writes():
            if any(f"{path} has the size of its disk" in guest.entry["note"] for path in unseen):
                self.tally["held for a copy outside the pool"] += 1
                guest.by_pool("start", "--force", "--wait", 0)
            return guest.counts_on(5)

        within(120, f"{guest.name} writes again", writes, every=3)

    def end(self):
        pool = self.pool
        for host in list(self.repairs):
            self.repair(host)
        within(240, "the pool is whole", every=2,
               condition=lambda: self.look() and pool.try_holdfast("pool", "ha-enable") and pool.are_members())
        self.spared_guest_runs()
        for guest in self.guests:
            self.tally[guest.bring_back()] += 1
        for guest in self.guests:
            within(30, "its definition is kept", guest.check_definition, ignoring=[AssertionError])
            within(30, f"{guest.name} has {guest.snapshots}", guest.has_snapshots)
            self.tally["snapshots kept"] += len(guest.snapshots)
        pool.forbid_resets()
        print(pool.holdfast("vm", "list", check=False).stdout)
        within(90, "the VMs are gone", pool.remove_guests)


class Over(BaseException):
    """Passes through Hypothesis, which would replay an ordinary exception. Its cause is the failure, if there is one."""


@pytest.mark.pool(kind=StormPool)
@pytest.mark.parametrize("steps", [60, repeats(300)])
@pytest.mark.long
def test_storm(pool, pytestconfig, steps):
    tally = Counter()
    rounds = [Round(pool, 0, tally)]
    numbers = strategies.integers(0, 2**32)

    def step(number, *fault):
        try:
            if fault:
                rounds[-1].disturb(*fault)
            # Which actions are possible depends on the lab, and Hypothesis's draws must not. So it draws a number.
            rounds[-1].operate(f"{number} {tally.total()}")
            if rounds[-1].steps >= ROUND_STEPS:
                rounds[-1].end()
                if len(rounds) * ROUND_STEPS >= steps:
                    raise Over
                rounds.append(Round(pool, len(rounds), tally))
        except Exception as error:
            raise Over from error

    @hypothesis.seed(pytestconfig.getoption("seed"))
    class Storm(stateful.RuleBasedStateMachine):
        """Each example goes on where the last one has left the lab."""

        @stateful.rule(number=numbers)
        def work(self, number):
            step(number)

        @stateful.rule(number=numbers, faults=strategies.permutations(FAULTS), host=strategies.sampled_from(pool.hosts),
                       length=strategies.sampled_from([12, 6, 18, 30]))
        def work_during_a_new_fault(self, number, faults, host, length):
            step(number, faults, host, length)

    with pytest.raises(Over) as over:
        stateful.run_state_machine_as_test(Storm, settings=hypothesis.settings(
            max_examples=steps, stateful_step_count=12, deadline=None, database=None, phases=[hypothesis.Phase.generate],
            suppress_health_check=list(hypothesis.HealthCheck)))
    print(f"{sum(one.steps for one in rounds)} steps:", dict(sorted(tally.items())))
    if over.value.__cause__:
        raise over.value.__cause__
