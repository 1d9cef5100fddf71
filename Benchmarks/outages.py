#!/usr/bin/env python3
"""Measures what a cut and a power loss cost three hosts with one cable each: this build, an earlier one, and Pacemaker with sbd.

usage: Benchmarks/outages.py [--former PROGRAMS] [--plot FILE.svg] [--throughput] PROGRAMS      (root)

The free cut grows in steps of 1 s, each tried twice, until a host is reset. The restart time is the median of three power losses.
Holdfast's statefile is on NFS. sbd's disk is a block device, which stalls with the cable. --throughput needs iperf3.
"""

import argparse
import json
import statistics
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.dont_write_bytecode = True
from lab.bare import BarePool
from lab.cables import GatedCable
from lab.commands import happens, run, within
from pacemaker import start_cluster


class Holdfast(GatedCable):
    def is_whole(self):
        """It asks only what every build can answer."""
        return all(len(self.status(host)["members"]) == 3 for host in self.hosts) and len(self.guests()) == 1

    def settle(self):
        self.heal()
        self.move("chatter", "lab3")
        time.sleep(15)
        return "lab3"

    def cut(self, host, seconds):
        self.unplug(seconds, f"stor{host[3:]}")

    def has_restarted(self, host):
        return self.guests().keys() - {host}


class Pacemaker(BarePool):
    defaults = {**BarePool.defaults, "statefile": "block"}

    def after_boot(self):
        self.nodes = start_cluster(self)[1]
        self.roots = {node.name: Path(f"/proc/{self.pid(node.name, 'pacemakerd')}/root") for node in self.nodes}

    def settle(self):
        """Returns the host of the first resource."""
        within(120, "the cluster is well", lambda: all(node.is_well() for node in self.nodes), every=3)
        return next(host for host in self.roots if self.has_restarted(None, [host]))

    def cut(self, host, seconds):
        self.fault("cut-storage", host)
        self.fault("cut-network", host)
        time.sleep(seconds)
        self.fault("heal")

    def has_restarted(self, host, among=None):
        return any((self.roots[one] / "run/Dummy-vm1.state").exists() for one in among or self.roots if one != host)


def free_cut(new_pool, seconds):
    with new_pool() as pool:
        while True:
            for _ in range(2):
                host = pool.settle()
                pool.may_reset(*pool.machines)
                pool.cut(host, seconds)
                if happens(15, pool.resets):
                    return seconds - 1
            seconds += 1


def restart_time(new_pool):
    with new_pool() as pool:
        host = pool.settle()
        pool.power_off(host)
        return within(90, "it restarts", lambda: pool.has_restarted(host), every=0.05)


def measure(number, kind, programs, profile, first_cut):
    def new_pool():
        return kind(programs, f"out{number}", profile=profile)
    times = sorted(restart_time(new_pool) for _ in range(3))
    figures = free_cut(new_pool, first_cut), times
    print(kind.__name__, programs, profile, figures, file=sys.stderr, flush=True)
    return figures


def throughput(programs):
    """lab2 has the gate, and a VM takes that of lab3 away. They send in turns."""
    with Holdfast(programs, "outrate") as pool:
        pool.holdfast("vm", "register", "sleeper", "--memory", "16MiB", "--host", "lab3", "--", "/bin/sleep", "infinity")
        within(30, "only lab3 has no gate", lambda: [bool(host.get("isGated")) for host in pool.status()["hosts"]] == [True, True, False])
        pool.spawn("ip", "netns", "exec", pool.switch, "iperf3", "--server")
        time.sleep(1)

        def rate(host):
            text = run(*pool.on_network(host), "iperf3", "--client", "10.77.1.254", "--time", 1, "--json").stdout
            return json.loads(text)["end"]["sum_received"]["bits_per_second"] / 1e9
        pairs = [(rate("lab2"), rate("lab3")) if turn % 2 else (rate("lab3"), rate("lab2"))[::-1] for turn in range(30)]
    print(f"\nthrough an open gate: {statistics.median(one / other for one, other in pairs):.3f} of the rate without one,"
          f" {statistics.median(other for _, other in pairs):.1f} Gbit/s")


def plot(figures, path):
    import matplotlib.pyplot as pyplot
    pyplot.rcParams["svg.fonttype"] = "none"
    figure, axis = pyplot.subplots(figsize=(7, 3.6), layout="constrained")
    for name, (cut, times) in figures.items():
        axis.errorbar(cut, times[1], [[times[1] - times[0]], [times[2] - times[1]]], marker="o", linestyle="", label=name)
    axis.set(xlabel="longest cut without a reset (s); more is better", ylabel="power loss to restart (s); less is better", xlim=0, ylim=0)
    axis.legend(loc="lower right")
    figure.savefig(path, metadata={"Date": None})


parser = argparse.ArgumentParser(usage=__doc__)
for option in "--former", "--plot", "programs":
    parser.add_argument(option)
parser.add_argument("--throughput", action="store_true")
arguments = parser.parse_args()
if arguments.throughput:
    sys.exit(throughput(arguments.programs))
systems = {"Holdfast, default": (Holdfast, arguments.programs, "default", 10), "Holdfast, fast": (Holdfast, arguments.programs, "fast", 2),
           "Pacemaker with sbd": (Pacemaker, arguments.programs, "default", 2)}
if arguments.former:
    systems["earlier build, default"] = Holdfast, arguments.former, "default", 3
with ThreadPoolExecutor(len(systems)) as threads:
    figures = dict(zip(systems, threads.map(lambda pair: measure(pair[0], *pair[1]), enumerate(systems.values()))))
print("| | longest free cut | power loss to restart |\n|---|---|---|")
for name, (cut, times) in figures.items():
    print(f"| {name} | {cut} s | {times[1]:.1f} s ({times[0]:.1f} to {times[2]:.1f}) |")
if arguments.plot:
    plot(figures, arguments.plot)
