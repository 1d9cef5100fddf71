#!/usr/bin/env python3
"""Measures what a cut and a power loss cost three hosts with one cable each: this build, an earlier one, and Pacemaker with sbd.

usage: Benchmarks/outages.py [--former PROGRAMS] [--plot FILE.svg] [--restart | --throughput | --wake-up nbd|nfs] PROGRAMS      (root)

The free cut grows in steps of 1 s, each tried twice, until a host is reset. The restart time is the median of nine power losses.
--restart measures only that time, five times for each of the two builds, in this build's lab.
Holdfast's statefile is on NFS. sbd's disk is a block device, which stalls with the cable.
--throughput needs iperf3. --plot needs matplotlib.
--wake-up takes the switch away for 100 s and for 200 s, and measures from its return to a guest's next write. The disk is on NBD through
QEMU's client, or on the kernel's NFS in two emulated machines.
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
from lab.boards import ADDRESS
from lab.cables import GatedCable, cables
from lab.commands import expect, happens, run, within
from lab.counting_guest import make_disk
from lab.crowd import MixedBuilds
from lab.gated_machines import STORAGE_MODULES, Host, make_pool, wait_for_gates
from lab.guest import FileGuest
from lab.machines import Bench, start_ganesha
from pacemaker import start_cluster


class Holdfast(GatedCable):
    def settle(self):
        self.heal()
        self.move("vm-db", "lab3")
        time.sleep(15)
        return "lab3"

    def cut(self, host, seconds):
        self.unplug(seconds, f"stor{host[3:]}")

    def has_restarted(self, host):
        return {place for place, _ in self.guests().values()} - {host}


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
        return kind(programs, f"out{number}", profile=profile, readmits=True)
    times = sorted(restart_time(new_pool) for _ in range(9))
    figures = free_cut(new_pool, first_cut), (times[0], statistics.median(times), times[-1])
    print(kind.__name__, programs, profile, figures[0], times, file=sys.stderr, flush=True)
    return figures


class MixedHoldfast(MixedBuilds, Holdfast):
    def is_whole(self):
        """It asks only what every build can answer."""
        return all(map(self.is_well, self.hosts))


def restart_times(programs, former):
    def times(name, product):
        return sorted(restart_time(lambda: MixedHoldfast(programs, name, product, profile="default", readmits=True)) for _ in range(5))
    with ThreadPoolExecutor() as threads:
        new, old = threads.map(times, ("outnew", "outold"), (programs, former))
    print(f"power loss to restart: {new[2]:.1f} s ({new[0]:.1f} to {new[4]:.1f}), earlier {old[2]:.1f} s ({old[0]:.1f} to {old[4]:.1f}),"
          f" ratio {new[2] / old[2]:.2f}")


def throughput(programs):
    """lab2 has the gate, and a VM takes that of lab3 away. They send in turns."""
    with Holdfast(programs, "outrate") as pool:
        FileGuest(pool, "sleeper").start("lab3")
        within(30, "only lab3 has no gate", lambda: [bool(host.get("isGated")) for host in pool.status()["hosts"]] == [True, True, False])
        pool.spawn("ip", "netns", "exec", pool.switch, "iperf3", "--server")
        time.sleep(1)

        def rate(host):
            text = run(*pool.on_network(host), "iperf3", "--client", "10.77.1.254", "--time", 1, "--json").stdout
            return json.loads(text)["end"]["sum_received"]["bits_per_second"] / 1e9
        pairs = [(rate("lab2"), rate("lab3")) if turn % 2 else (rate("lab3"), rate("lab2"))[::-1] for turn in range(30)]
    print(f"\nthrough an open gate: {statistics.median(one / other for one, other in pairs):.3f} of the rate without one,"
          f" {statistics.median(other for _, other in pairs):.1f} Gbit/s")


def times_to_write(disk, switch):
    def writes():
        since = time.time()
        return within(300, "the guest writes", lambda: disk.stat().st_mtime > since, every=0.05)

    times = []
    for seconds in 100, 200:
        writes()
        time.sleep(10)
        switch("down")
        time.sleep(seconds)
        switch("up")
        times.append(writes())
    return times


def wake_up_nbd(name, programs):
    with Holdfast(programs, name) as pool:
        disk = pool.lab_vms["vm-db"].disk
        times = times_to_write(disk, lambda state: cables(pool, state, *pool.hosts))
        expect(not pool.resets(), "nobody is reset")
        return times


def wake_up_nfs(name, programs):
    with Bench(programs, name) as pool:
        hosts, export = [Host(pool, f"host{number}", number, modules=STORAGE_MODULES) for number in (1, 2)], start_ganesha(pool)
        (export / "statefile").mkdir()
        make_disk(export / "disk")
        make_disk(export / "other")
        for host in hosts:
            host.mount()
        make_pool(hosts, f"nfs://{ADDRESS}{export}/statefile")
        hosts[0].protect("writer", "/mnt/disk")
        hosts[1].protect("other", "/mnt/other")
        wait_for_gates(hosts)
        times = times_to_write(export / "disk", lambda state: [host.cable(state) for host in hosts])
        expect(all(host.is_on() for host in hosts), "nobody is reset")
        return times


def wake_up(storage, builds):
    # Two cores do not carry four emulated machines.
    with ThreadPoolExecutor(len(builds) if storage == "nbd" else 1) as threads:
        times = threads.map({"nbd": wake_up_nbd, "nfs": wake_up_nfs}[storage], (f"{storage}new", f"{storage}old"), builds)
        print(f"| {storage} | after 100 s | after 200 s |\n|---|---|---|")
        for name, (short, long) in zip(("this build", "earlier build"), times):
            print(f"| {name} | {short:.1f} s | {long:.1f} s |")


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
parser.add_argument("--restart", action="store_true")
parser.add_argument("--throughput", action="store_true")
parser.add_argument("--wake-up", choices=["nbd", "nfs"])
arguments = parser.parse_args()
if arguments.wake_up:
    sys.exit(wake_up(arguments.wake_up, [arguments.programs, *filter(None, [arguments.former])]))
if arguments.restart:
    sys.exit(restart_times(arguments.programs, arguments.former))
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
