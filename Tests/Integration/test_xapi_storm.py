"""Random faults on three hosts below a stand-in for XAPI."""

import time

import pytest

from lab import within
from lab.storm import storm
from lab.xapi.pool import XAPIPool

pytestmark = [pytest.mark.xapi, pytest.mark.soak, pytest.mark.pool(kind=XAPIPool)]


@pytest.mark.longest
def test_storm(pool, pytestconfig):
    """XAPI is never misled, and a fault resets at most its own host."""
    def restart_toolstack(host):
        (pool.root / host / "run/restart").touch()

    def lose(fault):
        def strike(host, chance):
            pool.fault(fault, host)
            # A toolstack restart on another host overlaps the recovery.
            time.sleep(chance.uniform(0, 14))
            restart_toolstack(chance.choice([other for other in pool.hosts if other != host]))
            time.sleep(chance.uniform(0, 14))
            return [host]
        return strike

    def reboot(host, _):
        pool.evacuate(host)
        pool.xe("host-prepare-for-poweroff", on=host)
        pool.fault("reset", host)
        return [host]

    def harmless(action, seconds=(0, 0)):
        def strike(host, chance):
            action(host)
            time.sleep(chance.uniform(*seconds))
            return []
        return strike

    def hang(host):
        pool.signal("STOP", pool.pids(host, r"xapi\.py"))
        within(60, "the hang is noticed", lambda: pool.cli(host, "status", code=3, says="XAPI does not answer"))
        time.sleep(1)
        restart_toolstack(host)

    def check():
        time.sleep(3)
        pool.wait_until_whole()
        pool.check()

    # No host may stay out because it has failed so often.
    pool.configure("[policy]\nremoval-limit = 0\nself-fence-limit = 0\ncrash-limit = 0")
    pool.enable(XapiHealthCheckInterval=3, XapiHealthCheckTimeout=8)
    storm(pool, pytestconfig, 50, {
        "toolstack-restart": harmless(lambda host: pool.xe("toolstack-restart", on=host)),
        "toolstack-hang": harmless(hang),
        "daemon-crash": harmless(lambda host: pool.signal("KILL", pool.daemon(host))),
        "upgrade": harmless(pool.upgrade),
        "storage-hang": harmless(lambda host: pool.fault("cut-storage", host), (3, 14)),
        "storage-errors": harmless(lambda host: pool.fault("cut-storage", host, "--error"), (3, 14)),
        "array-stall": harmless(lambda _: pool.fault("cut-storage", "all"), (3, 14)),
        **{fault: lose(fault) for fault in ("power-off", "reset", "cut-network", "freeze")},
        "clean-reboot": reboot}, check)
