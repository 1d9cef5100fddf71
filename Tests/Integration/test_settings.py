"""The settings of VMs and of the pool: set, get, export and import (docs/how-to/pool.md)."""

import json
import sys
import time

import pytest

from lab import expect, run, wait_for, within
from lab.guest import Guest

pytestmark = pytest.mark.pool(vms=1)

MAIL = ["alerts.receivers.ops.type=mail", "alerts.receivers.ops.from=pool@lab.example",
        "alerts.receivers.ops.url=smtp://127.0.0.1:2525", "alerts.receivers.ops.to=old@lab.example"]


def settings(pool, on=None):
    return wait_for(60, "all settings are known", lambda: pool.ask("pool", "get", on=on))["settings"]


def test_settings_change_whole_and_come_back_from_a_backup(pool):
    Guest(pool, "extra", memory=64).enter()
    pool.holdfast("vm", "set", "extra", "order=-1", "devices=wan")
    changes = [pool.begin(pool.command(host, "vm", "set", "extra", one))
               for host, one in (("lab2", "restart-budget=5"), ("lab3", "ready-timeout=1min"))]
    assert [change.wait() for change in changes] == [0, 0]
    pool.refuses("is not in 0s ... 3600s", "vm", "set", "extra", "order=1", "start-delay=2000min")
    pool.refuses("there is no setting", "vm", "set", "extra", "order=1", "affinity=lab3")
    pool.holdfast("rule", "add", "third", "extra", "--hosts", "lab3:2,lab1", "--required")
    rules = pool.ask("rule", "list")
    spec = {"ha-restart-priority": "restart", "memory": "64MiB", "order": "-1", "devices": "wan", "restart-budget": "5", "ready-timeout": "60s"}
    within(30, "the VM has its settings", lambda: pool.vm("extra")["settings"] == spec)

    before = settings(pool)
    assert (before["stop-grace"], before["policy.on-storage-loss"]) == ("60s", "stay")
    # The command line, the master and a member each refuse one of these.
    for phrase, wrong in [("is not a time", "migration-limit=soon"), ("no such key", "timing.profil=fast"),
                          ("cannot tolerate 3", "ha-host-failures-to-tolerate=3"),
                          ("nothing was changed", "heartbeat.network.net1.addresses.lab2=10.77.0.99")]:
        pool.refuses(phrase, *pool.set_words("stop-grace=9s", "fencing.agent-check-interval=2h", *MAIL, wrong))
        assert settings(pool) == before

    pool.set("stop-grace=9s", "fencing.agent-check-interval=2h", *MAIL, timeout=300)
    saved, backup = settings(pool), pool.work / "backup.json"
    assert (saved["stop-grace"], saved["fencing.agent-check-interval"]) == ("9s", "2h")
    pool.holdfast("pool", "export", backup)
    key = json.loads((pool.root / "lab1/state/pool/configuration.json").read_text())["keys"]["current"]
    assert backup.stat().st_mode & 0o777 == 0o600 and key not in backup.read_text()
    pool.holdfast("vm", "remove", "extra", "--yes")
    pool.set("stop-grace=", "fencing.agent-check-interval=", "alerts.receivers.ops=", timeout=300)
    assert settings(pool) == before
    pool.holdfast("pool", "import", backup, "--yes", timeout=300)
    assert settings(pool) == saved and pool.vm("extra")["settings"] == spec and pool.ask("rule", "list") == rules


@pytest.mark.needs("curl")
def test_a_new_mail_address_restarts_nothing_and_outlasts_the_statefile(pool):
    pytest.importorskip("aiosmtpd")
    mails = pool.work / "mails.log"
    with mails.open("w") as file:
        pool.spawn(*pool.on_network("lab2"), sys.executable, "-u", "-m", "aiosmtpd", "-n", "-l", "127.0.0.1:2525", stdout=file)

    def mail_reaches(address):
        mails_before = mails.read_text().count(f"To: {address}")
        pool.holdfast("alerts", "test", on="lab2")
        return mails.read_text().count(f"To: {address}") > mails_before

    pool.wait_until_whole()
    services, epoch = pool.services(), pool.status()["epoch"]
    pool.holdfast("pool", "set", *MAIL)
    within(60, "lab2 mails to the first address", lambda: mail_reaches("old@lab.example"))
    within(30, "lab3 has read the receiver", lambda: "old@lab.example" in pool.holdfast("pool", "get", on="lab3").stdout)
    pool.holdfast("pool", "set", "alerts.receivers.ops.to=new@lab.example", on="lab3")
    within(60, "lab2 mails to the new address", lambda: mail_reaches("new@lab.example"))
    expect((pool.services(), pool.status()["epoch"]) == (services, epoch), "no process and no view is new")

    manager = pool.pid("lab2", "holdfast-manager")
    # A process cannot end while one of its reads hangs, so none may be under way at the cut.
    run("kill", "-STOP", manager)
    time.sleep(1)
    pool.fault("cut-storage", "lab2")
    pool.fault("kill-manager", "lab2")
    within(60, "the manager has restarted", lambda: pool.pid("lab2", "holdfast-manager") != manager)
    within(60, "lab2 still mails to the new address", lambda: mail_reaches("new@lab.example"))
    shown = pool.ask("pool", "get", on="lab2", check=False)["settings"]
    assert (shown["stop-grace"], shown["alerts.receivers"], shown["policy.on-storage-loss"]) == (None, None, "stay")
    pool.refuses("unknown", "pool", "get", "stop-grace", on="lab2")


@pytest.mark.pool(shared=True)
def test_an_export_without_the_daemon_saves_the_vms(pool):
    backup = pool.work / "backup.json"
    (pool.work / "manager.sock").symlink_to(pool.root / "lab1/run/manager.sock")
    result = pool.holdfast("pool", "export", backup, "--run-directory", pool.work)
    assert "not the daemons' settings" in result.stdout
    saved = json.loads(backup.read_text())
    assert "configuration" not in saved and len(saved["vms"]) == len(pool.vms()) > 0


@pytest.mark.pool(shared=True)
def test_wrong_input(pool):
    pool.wait_until_whole()
    pool.refuses("is not today, yesterday", "history", "--since", "2026-02-30")
    pool.refuses("there is no VM 'none'", "history", "none")
    pool.refuses("this host has no directory /none", *pool.set_words("guest-state-directory=/none"))
    said = pool.set("alerts.receivers.ops.type=webhook", "alerts.receivers.ops.url=http://127.0.0.1:9/hook").stdout
    assert "127.0.0.1 does not answer on port 9" in said
    assert "no program /none" in pool.holdfast("vm", "set", "vm-db", "ready=program:/none").stdout
