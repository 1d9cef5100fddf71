"""Random changes of a running pool, with a random fault in the middle of each."""

import os
import random
import time

from lab import expect, run, within

FAULTS = ["power-off", "reset", "cut-storage", "cut-network", "kill-daemon", "kill-manager", "stop-manager"]
# These faults may cost the host that they strike.
DEADLY = FAULTS[:4]


class Change:
    """A command, the host that runs it, how long it takes at least, and the host that it takes away."""

    def __init__(self, text, host, words, seconds, gone=None):
        self.text, self.host, self.words, self.seconds, self.gone = text, host, words, seconds, gone


def add(pool, chance):
    host = chance.choice([machine for machine in pool.machines if machine not in pool.hosts])
    pool.wipe(host)
    return Change(f"add {host}", host, pool.join_command(host, pool.token()["token"]), 3)


def bury(pool, host):
    pool.power_off(host)
    within(120, f"{host} is certified dead", lambda: host not in pool.ask("status", check=False)["liveset"])


def remove(pool, chance):
    gone, host = chance.sample(pool.hosts, 2)
    is_dead = chance.random() < 0.5
    if is_dead:
        bury(pool, gone)
    words = pool.command(host, "pool", "remove", gone, "--yes")
    return Change(f"remove {'the dead ' * is_dead}{gone}", host, words, 0.4 if is_dead else 4, gone)


def replace(pool, chance):
    host = chance.choice(pool.hosts)
    bury(pool, host)
    token = pool.token()["token"]
    pool.wipe(host)
    pool.away.add(host)
    return Change(f"replace {host}", host, pool.join_command(host, token, "--replace"), 2, host)


def address(pool, chance):
    host, moved = chance.choice(pool.hosts), chance.choice(pool.hosts)
    present = pool.ask("pool", "config", "show")["toml"]
    new = chance.choice([new for base in (100, 150) if f'"{(new := f"10.77.0.{base + int(moved[3:])}")}"' not in present])
    pool.add_address(moved, new)
    return Change(f"move {moved} to {new}", host, pool.command(host, "pool", "address", moved, new, "--yes"), 0.5)


def key(pool, chance):
    host = chance.choice(pool.hosts)
    return Change("rotate the key", host, pool.command(host, "pool", "key", "rotate", "--yes"), 2)


def profile(pool, chance):
    host = chance.choice(pool.hosts)
    # `fast` does not suit a busy machine.
    is_usual = "default" in pool.ask("pool", "config", "show")["toml"]
    setting = "timing.storage-stall-tolerance=7s" if is_usual else "timing.profile=default"
    return Change(setting, host, pool.command(host, "pool", "config", "set", setting, "--yes"), 15)


def finish(pool, change, command):
    """Waits for the command, and returns its last line. One that the fault defeated is run again."""
    while command.poll() is None:
        pool.sleep(0.5)
    line = command.stdout.read().strip().splitlines()[-1]
    is_join = "join" in change.words
    if command.returncode and not (is_join and (pool.root / change.host / "holdfast.toml").exists()):
        members = [host for host in pool.hosts if host != change.gone]
        within(300, "the members are back", lambda: pool.sleep(0.1) or all(
            set(members) <= set(pool.ask("status", on=host, check=False)["members"]) for host in members))
        is_removed = "remove" in change.words and change.gone not in pool.ask("pool", "config", "show", on=change.host)["hosts"]
        if not is_removed:
            run(*change.words)
        return f"failed ({line[:110]}), and was repeated"
    return "done"


def strike(pool, chance, change):
    """Injects a fault into a member, lets it last, and repairs it; returns the fault and the host."""
    fault = chance.choice(FAULTS)
    victim = chance.choice([host for host in pool.hosts if host != change.gone])
    time.sleep(chance.uniform(0, change.seconds))
    pool.control("fault", fault, victim, *(["--seconds", "5"] if fault == "stop-manager" else []))
    if fault == "power-off":
        within(120, f"the VMs of {victim} run elsewhere", lambda: pool.sleep(0.1) or len(pool.guests()) == pool.vm_count)
    elif fault in DEADLY:
        pool.sleep(chance.uniform(1, 20))
    repair = {"power-off": "power-on", "cut-storage": "restore-storage", "cut-network": "restore-network"}.get(fault)
    if repair:
        pool.control("fault", repair, victim)
    return fault, victim


def storm(pool):
    """Random changes with a random fault in each: no double writer, no needless restart, and the pool whole after each."""
    seed, count = int(os.environ.get("HOLDFAST_SEED", 1)), int(os.environ.get("HOLDFAST_CHANGES", 30))
    chance = random.Random(seed)
    pool.form(4)
    pool.vm_count = len(pool.guests())
    for number in range(1, count + 1):
        kinds = [address, key, profile, replace] + [add] * (len(pool.hosts) < len(pool.machines)) * 2 + [remove] * (len(pool.hosts) > 3) * 2
        before, resets, begun = pool.guests(), len(pool.resets()), time.monotonic()
        change = chance.choice(kinds)(pool, chance)
        command = pool.begin(change.words)
        fault, victim = strike(pool, chance, change)
        print(f"  {number}. {change.text}; {fault} {victim}: ", end="", flush=True)
        outcome = finish(pool, change, command)
        if "remove" in change.words:
            pool.hosts.remove(change.gone)
            pool.control("fault", "power-off", change.gone)
        elif change.host not in pool.hosts:
            pool.hosts.append(change.host)
        pool.away.clear()
        pool.wait_until_whole()
        struck = [victim] * (fault in DEADLY)
        expect(set(pool.resets()[resets:]) <= set(struck), f"only a host that was struck is reset: {pool.resets()[resets:]}")
        pool.expect_untouched(before, besides=[change.gone, *struck])
        pool.check()
        print(f"{outcome}; whole after {time.monotonic() - begun:.0f} s")
