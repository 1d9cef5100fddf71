#!/usr/bin/python3 -B
"""How much sooner a VM restarts with a fence agent, and after a host has made its end known. The hosts have no gate.

usage: Benchmarks/failover.py PROGRAMS agents|notices      (root; after scripts/prepare-cases.sh)
"""

import statistics
import sys
import time

from lab import expect, run
from lab.boards import IPMI, Redfish
from lab.fencing import FencingPool


def agents(pool):
    """Pulls plugs without agents, with IPMI and with Redfish, in one pool; each must need at most 0.45 of the first."""
    kinds = {"no agent": {}, "IPMI": pool.boards(IPMI), "Redfish": pool.boards(Redfish, 8001)}
    print(f"  {'profile default':<16}{'lost host':<11}{'view':>7}{'proof':>7}{'new copy':>10}  of no agent  each run")
    plain, slow = {}, []
    for kind, boards in kinds.items():
        pool.set_agents(board.agent() for board in boards.values())
        pool.verify(*boards)
        for role in ("member", "master"):
            runs = []
            for _ in range(3):
                seconds, proof = pool.fail_over(pool.master() if role == "master" else pool.other(), pool.power_off)
                expect((proof == "power") == bool(boards), f"the proof is by power only with agents; it was: {proof}")
                runs.append(seconds)
                pool.heal()
            view, proof, start = map(statistics.median, zip(*runs))
            share = start / plain.setdefault(role, start)
            print(f"  {kind:<16}{role:<11}{view:>5.1f} s{proof:>5.1f} s{start:>8.1f} s{share:>13.2f}  "
                  + " ".join(f"{seconds[2]:.1f}" for seconds in runs))
            slow += [f"{kind} ({role})"] if boards and share > 0.45 else []
    expect(not slow, f"at most 0.45 of the time without agents: {', '.join(slow)}")


def forced_reboot(pool, host):
    """Signals the guests and the daemon as systemd-shutdown does, and cuts the power when the daemon has exited."""
    daemon, guest = pool.pid(host, "holdfastd"), pool.pid(host, "qemu-system-x86_64")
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


def notices(pool):
    """Each notice brings the view sooner than the same fault without it."""
    faults = {"power cut": lambda pool, _: pool.power_off, "forced reboot": forced_reboot,
              "silent port": lambda pool, _: pool.unplug_network, "no carrier": pulled_cable}
    print(f"  {'profile default':<18}{'view':>7}{'proof':>8}{'new copy':>10}  each view")
    views = {}
    for name, prepare in faults.items():
        runs = []
        for _ in range(3):
            host = pool.other()
            pool.vm_on(host)
            time.sleep(9)  # While the permit of a recent start is valid, no stop of the guests is proved.
            runs.append(pool.fail_over(host, prepare(pool, host))[0])
            pool.heal()
        views[name], proof, start = map(statistics.median, zip(*runs))
        print(f"  {name:<18}{views[name]:>5.1f} s{proof:>6.1f} s{start:>8.1f} s  " + " ".join(f"{each[0]:.1f}" for each in runs))
    for name, plain in {"forced reboot": "power cut", "no carrier": "silent port"}.items():
        expect(views[name] < 0.8 * views[plain], f"the view after '{name}' comes sooner than after '{plain}'")


if len(sys.argv) != 3 or sys.argv[2] not in ("agents", "notices"):
    sys.exit(__doc__)
with FencingPool(sys.argv[1], "failover", vms=1, readmits=True, set=["fencing.gate=off"]) as lab:
    globals()[sys.argv[2]](lab)
