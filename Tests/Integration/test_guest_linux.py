"""A real Linux guest with ext4 and SQLite loses no commit that it has acknowledged."""

import random
import re
import shutil
import sqlite3

import pytest

from lab import run, within
from lab.guest import FileGuest
from lab.pool import EmptyPool
from lab.linux import linux_kernel, make_initrd

pytestmark = [pytest.mark.soak, pytest.mark.needs("mkfs.ext4", "busybox"), pytest.mark.pool(kind=EmptyPool, readmits=True)]

SCRIPT = """mount -t ext4 /dev/vdb /mnt && { echo 'PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL; CREATE TABLE IF NOT EXISTS t(token, fill);'
    while sleep 0.1; do
        echo "INSERT INTO t VALUES (hex(randomblob(8)), randomblob(900)); SELECT 'ack ' || token FROM t WHERE rowid = last_insert_rowid();"
    done; } | /usr/bin/sqlite3 -bail /mnt/db"""


@pytest.mark.long
def test_no_commit_is_lost(pool, pytestconfig):
    """The client is the file behind the guest's serial port. No lock keeps a second emulator off the disk."""
    disk, notes = pool.shared / "root.img", pool.shared / "client"
    run("mkfs.ext4", "-q", disk, "64M")
    initrd = make_initrd(pool.work, SCRIPT, "virtio_blk ext4", ["/usr/bin/sqlite3"], "sqlite3")
    kernel, initrd = (shutil.copy(path, pool.shared) for path in (linux_kernel(), initrd))
    notes.touch()
    guest = FileGuest(pool, "db", f"<serial type='file'><source path='{notes}' append='on'/></serial>", disk=disk, memory=192,
                  system=f"<kernel>{kernel}</kernel><initrd>{initrd}</initrd><cmdline>console=ttyS0 quiet</cmdline>").without_locks()
    guest.protect("lab2")

    def acknowledged():
        return set(re.findall(r"ack ([0-9A-F]{16})", notes.read_text(errors="replace")))

    def commits_on():
        before = len(acknowledged())
        within(240, "the guest commits", lambda: len(acknowledged()) > before + 10)

    faults = ["power-off"] * 7 + ["cut-network"] * 6 + ["migrate"] * 7
    random.Random(pytestconfig.getoption("seed")).shuffle(faults)
    for fault in faults:
        commits_on()
        host = guest.host
        if fault == "migrate":
            guest.migrate()
            continue
        pool.may_reset(host)
        pool.fault(fault, host)
        pool.away.add(host)
        guest.wait_until_running(besides=host, seconds=180)
        pool.away.clear()
        pool.heal()
    commits_on()
    guest.ask("stop", "--force")
    guest.is_off()
    run("e2fsck", "-p", "-E", "journal_only", disk)
    report = run("e2fsck", "-f", "-n", disk).stdout
    for name in "db", "db-wal":
        run("debugfs", "-R", f"dump /{name} {pool.work}/{name}", disk)
    database = sqlite3.connect(pool.work / "db")
    assert database.execute("PRAGMA integrity_check").fetchall() == [("ok",)]
    assert not acknowledged() - {token for token, in database.execute("SELECT token FROM t")}
    print(f"{len(acknowledged())} commits\n{report}")
