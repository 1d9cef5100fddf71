"""The commands of every day, with several VMs at once (docs/how-to/manage-vms.md)."""

import re
from datetime import datetime, timedelta, timezone

import pytest

from lab.guest import Guest
from lab.pool import EmptyPool


@pytest.mark.pool(kind=EmptyPool, hosts=2)
def test_commands_take_several_vms(pool):
    def say(line, **options):
        text = pool.holdfast(*line.split(), timeout=300, **options).stdout
        print(f"$ holdfast {line}\n{text}")
        return text

    web, db = guests = [Guest(pool, name).at_work("lab1") for name in ("web", "db")]
    pool.set("stop-grace=2s")
    pool.refuses("there is no VM 'bd'", "vm", "stop", "web", "bd")
    assert web.entry["isDesiredOn"]
    say("vm set web db order=3")
    assert len(re.findall(r"^order +3$", say("vm show web db"), re.M)) == 2

    for line in "vm restart web db", "vm restart web db --force":
        before = [guest.emulators() for guest in guests]
        say(line)
        assert all(guest.emulators() not in ([], *before) and guest.host == "lab1" for guest in guests)
    for guest in guests:
        guest.counts_on()

    assert "to even out memory" in say("pool rebalance")
    assert (db.host, web.host) == ("lab2", "lab1") and "nothing needs to move" in say("pool rebalance")
    pool.refuses("db: 'db' runs on lab2 already", "vm", "migrate", "db", "web", "--host", "lab2")
    assert web.host == "lab2"
    say("vm stop web db --force")
    for guest in guests:
        guest.is_off()
    pool.refuses("does not run", "vm", "restart", "web")
    say("vm start web db")
    assert web.emulators() and db.emulators()

    for line in "events --since 1h", "history --since yesterday", "why web":
        shown = re.findall(r"(\S+ \d\d:\d\d:\d\d)\S* NPT", say(line, env={"TZ": "NPT-5:45"}))[-1]
        assert abs(datetime.fromisoformat(shown + "+05:45") - datetime.now(timezone.utc)) < timedelta(minutes=10)
    assert not say("events --since 2999-01-01 --json").strip()
