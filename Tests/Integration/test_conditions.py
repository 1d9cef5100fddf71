"""What is wrong shows in the headline, the exit status and an alert, on every member."""

import pytest

from lab import Pool, expect, wait_for, within
from lab.guest import FileGuest, Guest
from lab.pool import EmptyPool

pytestmark = pytest.mark.pool(kind=EmptyPool)


def says(pool, host, headline, code=None):
    result = pool.holdfast("status", on=host, check=False)
    expect(result.stdout.startswith(headline + "\n") and result.returncode == (3 if code else 0), result.stdout)
    return not code or code in [one["code"] for one in pool.conditions(host)]


def is_protected(pool):
    return all(says(pool, host, "Protected") for host in pool.hosts)


def is_reduced(pool, code):
    return all(says(pool, host, "Protection is reduced", code) for host in pool.hosts)


@pytest.mark.pool(shared=True)
def test_a_missing_hook_and_a_second_copy(pool):
    guest = FileGuest(pool, "db").protect("lab3")
    within(60, "the pool is protected", lambda: is_protected(pool))
    pool.hook("lab2").chmod(0o644)
    within(30, "every host says so, without an audit", lambda: is_reduced(pool, "no-hook"))
    within(60, "it is alerted", lambda: pool.alerted("condition", "lab2 does not run Holdfast's hook"))
    assert 'holdfast_condition{code="no-hook",severity="critical",subject="lab2"} 1' in pool.holdfast("metrics").stdout
    # The second copy gets a disk of its own, so that the case harms no data.
    guest.xml = guest.xml.replace(str(guest.disk), str(guest.new_disk()))
    guest.create("lab2")
    pool.hook("lab2").chmod(0o755)
    within(30, "the end is alerted", lambda: pool.alerted("condition-ended", "lab2 does not run Holdfast's hook"))
    within(60, "the second copy is alerted", lambda: pool.alerted("vm-twice", "db"))
    assert is_reduced(pool, "vm-twice")


@pytest.mark.pool(shared=True)
def test_a_hook_that_does_not_ask(pool):
    """Only the audit can find that. The host then repeats its audit until the hook works."""
    Guest(pool, "db").protect("lab3")
    hook = pool.hook("lab2")
    text = hook.read_text()
    hook.write_text("#!/bin/sh\n")
    pool.refuses("no-hook", "pool", "check")
    within(20, "every host keeps saying so", lambda: is_reduced(pool, "no-hook"))
    hook.write_text(text)
    within(60, "the repair is noticed", lambda: is_protected(pool))


@pytest.mark.pool(shared=True)
def test_a_vm_without_another_host_is_not_protected(pool):
    Guest(pool, "win").protect("lab3")
    within(60, "the pool is protected", lambda: is_protected(pool))
    pool.holdfast("rule", "add", "licence", "win", "--hosts", "lab3", "--required")
    within(20, "every host says so", lambda: is_reduced(pool, "vm-at-risk"))
    text = pool.holdfast("status", check=False).stdout
    assert "Not protected: win." in text and "may fail" not in text, text


@pytest.mark.pool(kind=Pool, vms=1)
def test_a_vm_that_is_down_and_an_acknowledged_warning(pool):
    pool.wait_until_whole()
    assert "one heartbeat network" in pool.holdfast("status").stdout
    code, = (one["code"] for one in pool.conditions() if "ne heartbeat network" in one["text"])
    pool.refuses("is not a list of the codes of warnings", "pool", "set", "acknowledged-warnings=no-hook", "--yes")
    pool.holdfast("pool", "set", f"acknowledged-warnings={code}", "--yes")
    within(20, "it leaves the first screen", lambda: "one heartbeat network" not in pool.holdfast("status", on="lab2").stdout)
    assert code in pool.holdfast("status", "--verbose").stdout
    assert code not in pool.holdfast("pool", "check", check=False).stdout
    Guest(pool, "broken", "<interface type='bridge'><source bridge='none'/></interface>").enter()
    pool.holdfast("vm", "start", "broken", "--no-wait")
    result = wait_for(60, "status names the VM", lambda: pool.refuses("broken should run", "status"))
    assert result.returncode == 3, result.stdout
