"""What an operator reads during a fault and on the next morning is true, and in the manual's words."""

import re

import pytest

from lab import run, within
from lab.guest import Guest
from lab.pool import EmptyPool

pytestmark = pytest.mark.pool(kind=EmptyPool)
JARGON = re.compile(r"incarnation|liveset|\bview \d+|epoch|certified|lease-expiry|register")


def text(pool, *words, **options):
    said = pool.holdfast(*words, check=False, **options).stdout
    print("$ holdfast", *words, "\n" + said)
    assert not JARGON.search(said)
    return said


def test_a_lost_host_is_told_in_plain_words(pool):
    """The alert is the text of the mail. The cause stays when the host is back."""
    guest = Guest(pool, "db").at_work("lab2")
    within(60, "what-if counts with the gate", lambda: "after about 15 s" in text(pool, "host", "what-if", "lab2"))
    guest.fail_over()
    within(30, "the pool alerts", lambda: pool.events("host-lost"))
    assert pool.events("host-lost")[0]["message"] == "lab2 stopped answering; it ran db"
    pool.heal()
    for words in ("why", "lab2"), ("history", "lab2"), ("history", "db"):
        assert "because it lost power, crashed or was reset; it was back after" in text(pool, *words)


def test_the_views_agree_on_a_vm_that_no_other_host_can_start(pool):
    guest = Guest(pool, "legacy", "<interface type='bridge'><source bridge='only1'/><rom enabled='no'/></interface>")
    run(*pool.on_network("lab1"), "ip", "link", "add", "only1", "up", "type", "bridge")
    pool.virsh("lab1", "start", guest.define("lab1").uuid)
    within(60, "patch day names the command", lambda: "holdfast vm protect legacy" in text(pool, "pool", "reboot", "--dry-run"))
    for words in ("vm", "protect", "--all", "--wait", "60"), ("vm", "list"), ("status",), ("pool", "check", "--vms"):
        said = text(pool, *words).lower()
        assert "no other host would restart legacy if lab1 failed" in said and "not protected" in said


@pytest.mark.pool(shared=True)
def test_the_last_report_of_a_host_without_its_storage_is_not_current(pool):
    guest = Guest(pool, "db").at_work("lab3")
    pool.lose_statefile("lab3")
    run("kill", "-KILL", *guest.emulators())
    within(90, "the pool alerts", lambda: "is known of db" in "".join(pool.ask("alerts", "status", check=False)["problems"]))
    assert "0 of 1 VM runs" in text(pool, "status") and guest.entry["state"] == "unknown"
