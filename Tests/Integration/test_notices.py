"""Hosts that make their end known (docs/NOTICE.md).

The lab's hosts have no systemd, so a file stands in for the name of PID 1. `holdfast-lab vm` has the same causes on real kernels.
"""

import statistics
import time

import pytest

from lab import expect, run
from lab.fencing import FencingPool

pytestmark = pytest.mark.pool(kind=FencingPool)


def forced_reboot(pool, host):
    """Signals the guests and the daemon as systemd-shutdown does, and cuts the power when the daemon has exited."""
    daemon, guest = pool.pid(host, "holdfastd"), pool.pid(host, "holdfast-lab-guest")
    (pool.work / "comm").write_text("systemd-shutdow\n")
    run("nsenter", "-m", "-p", "-t", daemon, "mount", "--bind", pool.work / "comm", "/proc/1/comm")
    boot = pool.boot_id(host)

    def fault(_):
        run("kill", "-TERM", guest, pool.pid(host, "holdfast-manager"), daemon)
        run("kill", "-HUP", daemon, check=False)
        run("timeout", "10", "tail", "--pid", daemon, "--sleep-interval", "0.02", "-f", "/dev/null")
        expect(pool.boot_id(host) == boot and pool.power(host) == "on", "the host is not reset")
        pool.power_off(host)
    return fault


def pulled_cable(pool, host):
    pool.may_reset(host)
    return lambda _: (pool.fault("cut-network", host), pool.away.add(host))


@pytest.mark.slow
def test_notices(pool):
    """Each notice brings the view sooner than the same fault without it."""
    faults = {"power cut": lambda pool, _: pool.power_off, "forced reboot": forced_reboot,
              "silent port": lambda pool, _: pool.unplug_network, "no carrier": pulled_cable}
    print(f"  {'profile ' + pool.profile:<18}{'view':>7}{'proof':>8}{'new copy':>10}  each view")
    views = {}
    for name, prepare in faults.items():
        runs = []
        for _ in range(3):
            host = pool.other()
            pool.place(host)
            time.sleep(9)  # While the permit of a recent start is valid, no stop of the guests is proved.
            runs.append(pool.fail_over(host, prepare(pool, host))[0])
            pool.heal()
        views[name], proof, start = map(statistics.median, zip(*runs))
        print(f"  {name:<18}{views[name]:>5.1f} s{proof:>6.1f} s{start:>8.1f} s  " + " ".join(f"{each[0]:.1f}" for each in runs))
    for name, plain in {"forced reboot": "power cut", "no carrier": "silent port"}.items():
        expect(views[name] < 0.8 * views[plain], f"the view after '{name}' comes sooner than after '{plain}'")


def test_rebooting_switch(pool):
    """All hosts lose their carrier, and get it back one by one. Nobody is removed."""
    before = pool.status("lab1")["epoch"]
    pool.fault("cut-network", "all")
    time.sleep(20)
    for host in pool.hosts:
        pool.fault("restore-network", host)
        time.sleep(1.5)
    pool.wait_until_whole()
    expect(pool.status("lab1")["epoch"] == before, "the pool has the same view")
