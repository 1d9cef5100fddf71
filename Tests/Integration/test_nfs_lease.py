"""A guest whose NFS lock has expired can never write again, although the storage is back. Only a new emulator helps."""

import signal
import time

import pytest

from lab import within
from lab.nfs.pool import NFSPool

pytestmark = pytest.mark.pool(kind=NFSPool, hosts=2)


def test_a_guest_is_restarted_after_an_outage_that_outlasts_the_lease(pool):
    """The clients of both hosts stand still for 90 s, and the server's lease is 60 s."""
    guest = pool.add_guest("vm-db")
    guest.ask("start", "--host", "lab2")
    guest.wait_until_running(seconds=180)
    guest.counts_on()
    clients = [child for child in pool.children if any("mount.py" in str(word) for word in child.args)]
    for name, pause in (signal.SIGSTOP, 90), (signal.SIGCONT, 0):
        for client in clients:
            client.send_signal(name)
        time.sleep(pause)
    within(60, "the server has dropped the lock", lambda: pool.writes(guest, "refused"))
    back = time.time()
    within(180, "the guest writes again", lambda: pool.writes(guest)[-1][0] > back)
    assert "not through its open file" in guest.history()
