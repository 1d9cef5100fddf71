"""Hosts that make their end known (docs/NOTICE.md).

The lab's hosts share one kernel and have no systemd. So a script sends the kernel's console line, and a file stands in for the
name of PID 1. `holdfast-lab vm` has the same causes, and the power button, on real kernels.
"""

import hmac
import json
import os
import statistics
import subprocess
import sys
import time

from agents import fail_over, other
from lab import HOSTS, expect, run

SEND = """import socket, sys
for pair in sys.argv[1:]:
    port, peer = pair.split("@")
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
        sender.bind(("", int(port)))
        sys.stdin.read()
        sender.sendto(b"Kernel panic - not syncing\\n", (peer, 7694))
"""


def status(pool, host):
    return json.loads(pool.holdfast("status", "--json", on=host, check=False).stdout)


def console(pool, host, offset=0):
    """Returns a program that sends the host's panic line when its input ends; an offset makes the ports wrong."""
    key = bytes.fromhex((pool.root / host / "pool.key").read_text())
    nonce = int(status(pool, host)["incarnation"]["nonce"], 16).to_bytes(8, "little")
    pairs = []
    for row, peer in enumerate(HOSTS):
        code = hmac.digest(key, b"HFpn" + nonce + bytes([HOSTS.index(host), row]), "sha256")
        port = 1024 + (int.from_bytes(code[:8], "little") + offset) % 64512
        pairs += [f"{port}@10.77.0.{row + 1}"] if peer != host else []
    return pool.spawn(*pool.on_network(host), sys.executable, "-c", SEND, *pairs, stdin=subprocess.PIPE)


def speak(kernel):
    kernel.communicate()
    expect(kernel.returncode == 0, "the console line is sent")


def panic(pool, host):
    kernel = console(pool, host)
    time.sleep(1)
    return lambda _: (speak(kernel), pool.power_off(host))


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
    return lambda _: (pool.control("fault", "cut-network", host), pool.away.add(host))


def notices(pool):
    """Each notice brings the view sooner than the same fault without it."""
    faults = {"power cut": lambda pool, _: pool.power_off, "panic": panic, "forced reboot": forced_reboot,
              "silent port": lambda pool, _: pool.unplug_network, "no carrier": pulled_cable}
    print(f"  {'profile ' + pool.profile:<18}{'view':>7}{'proof':>8}{'new copy':>10}  each view")
    views = {}
    for name, prepare in faults.items():
        runs = []
        for _ in range(int(os.environ.get("HOLDFAST_RUNS", 3))):
            host = other(pool.master())
            pool.place(host)
            time.sleep(9)  # While the permit of a recent start is valid, no stop of the guests is proved.
            runs.append(fail_over(pool, host, prepare(pool, host))[0])
            pool.heal()
        views[name], proof, start = map(statistics.median, zip(*runs))
        print(f"  {name:<18}{views[name]:>5.1f} s{proof:>6.1f} s{start:>8.1f} s  " + " ".join(f"{each[0]:.1f}" for each in runs))
    for name, plain in {"panic": "power cut", "forced reboot": "power cut", "no carrier": "silent port"}.items():
        expect(views[name] < 0.8 * views[plain], f"the view after '{name}' comes sooner than after '{plain}'")


def false_notices(pool):
    """A survived oops, its replay, a forged line and a switch that reboots remove nobody."""
    before = status(pool, "lab1")["epoch"]

    def stall(host):
        pool.control("fault", "stop-daemon", host, "--seconds", "2.7")
        time.sleep(6)

    speak(console(pool, "lab2"))
    time.sleep(4)
    speak(console(pool, "lab2"))
    stall("lab2")
    speak(console(pool, "lab3", offset=1))
    speak(console(pool, "lab3"))
    stall("lab3")
    pool.control("fault", "cut-network", "all")
    time.sleep(20)
    for host in HOSTS:
        pool.control("fault", "restore-network", host)
        time.sleep(1.5)
    pool.wait_until_whole()
    expect(status(pool, "lab1")["epoch"] == before, "the pool has the same view")


CASES = [(false_notices, "default"), (notices, "default")]
