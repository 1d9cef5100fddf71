"""What `host what-if` promises, against what real libvirt does.

Each pair is a drawn definition that runs on lab1, and a drawn flaw of lab2. Then lab1 loses its power.
"""

import random
import time
import uuid

import pytest

from lab import expect, happens
from lab.guest import FileGuest
from lab.pool import EmptyPool
from lab.resources import RESOURCES, lost_with, run_all
from lab.selection import repeats


class QuietPool(EmptyPool):
    ticks = 250


pytestmark = pytest.mark.pool(kind=QuietPool, hosts=2)


def draw(pool, chance, number):
    """Returns a guest, the name of a flaw, and the flaw. One host in five has none."""
    guest = FileGuest(pool, f"vm{number}")
    flaws = [(f"{name}: {key}", flaw) for name in chance.sample(sorted(RESOURCES), chance.randint(1, 3))
             for key, flaw in RESOURCES[name](guest).items()]
    return guest, *(chance.choice(flaws) if chance.random() < 0.8 else ("no flaw", lambda host: None))


def starts_by_hand(pool, guest):
    """Under another identity, so that the pool's hook lets it pass."""
    xml = guest.xml.replace(guest.uuid, str(uuid.uuid4())).replace(f"<name>{guest.name}<", "<name>trial<")
    text = pool.virsh("lab2", "create", "--paused", "/dev/stdin", input=xml, check=False)
    pool.virsh("lab2", "destroy", "trial", check=False)
    return "error" not in text


# The 50 emulators of a large batch need most of two cores.
@pytest.mark.parametrize("batch, count", [(0, 16), *(repeats(batch, 50, marks=[pytest.mark.alone]) for batch in (1, 2, 3, 4))])
@pytest.mark.long
def test_prediction(pool, pytestconfig, batch, count):
    chance = random.Random(f"{pytestconfig.getoption('seed')} {batch}")
    pairs = [draw(pool, chance, number) for number in range(count)]
    flaws = {guest.name: name for guest, name, _ in pairs}
    run_all(pool, "lab1", [guest for guest, _, _ in pairs])
    # A group stays down with any of its VMs.
    groups = [[guest.name for guest, _, _ in pairs[first:first + 2]] for first in range(0, count, 16)]
    for group in groups:
        pool.holdfast("rule", "add", group[0], *group, "--together", "--required")
    expect(happens(60, lambda: not lost_with(pool, "lab1")), f"without flaws, all are promised: {lost_with(pool, 'lab1')}")
    for _, _, flaw in pairs:
        flaw("lab2")
    # A host has this long to notice a flaw.
    time.sleep(12)
    refused = lost_with(pool, "lab1")
    pool.power_off("lab1")

    def down():
        return {vm["name"]: vm["note"] for vm in pool.vms() if (vm["state"], vm.get("host")) != ("running", "lab2")}
    happens(60 + 3 * count, lambda: set(down()) <= refused)
    stays = down()
    needless = [guest.name for guest, _, _ in pairs if guest.name in refused and not any(guest.name in group for group in groups)
                and (guest.name not in stays or starts_by_hand(pool, guest) or guest.name not in down())]
    broken = {name: (flaws[name], note) for name, note in stays.items() if name not in refused}
    print(f"  {count} pairs: {count - len(refused)} promised, {len(broken)} of them down; {len(refused)} refused,"
          f" {len(needless)} of them needlessly: {sorted(flaws[name] for name in needless)}")
    expect(not broken, f"every promised VM runs: {broken}")
    assert 0 < len(refused) < count and len(needless) <= count // 5
