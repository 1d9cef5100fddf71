#!/usr/bin/python3
"""Measures what a pool costs at rest, for one change and for a failover, for several builds in one run.

usage: Benchmarks/cost.py [--part hosts|vms|libvirt|thousand|largest]... [--plot FILE.svg] [NAME=]PROGRAMS...      (root)

The profile is `default`, and ratios refer to the first build. In `libvirt` and `thousand`, the VMs have disks. In the other parts,
they have none, and the statefile is on a real tgt. The last build's lab runs all hosts. `thousand` and `largest` run only
for the last build, and only on request. Put the libvirt hook of an earlier build beside its programs, as `hook`.
"""

import argparse
import os
import signal
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from statistics import median

sys.dont_write_bytecode = True
from lab import within
from lab.crowd import CrowdedPool, MixedBuilds, add_crowd
from lab.guest import FileGuest
from lab.pool import EmptyPool
from processor import processor_seconds


class MeasuredPool(CrowdedPool):
    count = 0

    def folders(self, program, hosts=None):
        return [Path(f"/proc/{self.pid(host, program)}") for host in hosts or self.hosts]

    def signal_managers(self, number, hosts=None):
        for folder in self.folders("holdfast-manager", hosts):
            os.kill(int(folder.name), number)

    def add(self, count, **fields):
        add_crowd(self, [f"vm{self.count + number}" for number in range(count)], **{"isStarted": True, **fields})
        self.count += count

    def during(self, work, processes):
        """The target's counts, the processor time of each process, and the length of `work`."""
        traffic, seconds, begun = self.traffic(), list(map(processor_seconds, processes)), time.monotonic()
        work()
        used = [processor_seconds(process) - before for process, before in zip(processes, seconds)]
        return self.traffic_since(traffic), used, time.monotonic() - begun

    def settle(self):
        within(1800, "the pool knows that its VMs run", self.all_vms_run, every=3)
        time.sleep(8)

    def rest(self, seconds, host="lab2"):
        """Bytes a second for each host, reads a second for all, and one host's processor seconds a minute."""
        processes = self.folders("holdfastd", [host]) + self.folders("holdfast-manager", [host])
        sessions, used, length = self.during(lambda: time.sleep(seconds), processes)
        total = sum(sessions, Counter())
        memory = sum(int((process / "statm").read_text().split()[1]) for process in processes) * os.sysconf("SC_PAGE_SIZE")
        return {"storage kB/s for each host": (total["read"] + total["written"]) / length / len(self.hosts) / 1000,
                "array reads/s": total["reads"] / length, "daemon's CPU s a minute": used[0] * 60 / length,
                "manager's CPU s a minute": used[1] * 60 / length, "MiB of daemon and manager": memory / 2**20}

    def change(self, pause):
        """Medians for `vm set` on a host that is not the master. Each includes the pause after it, without the daemons' writes."""
        host, rows = next(host for host in self.hosts if host != self.master()), []
        for number in range(5):
            def work():
                begun = time.monotonic()
                self.holdfast("vm", "set", f"vm{number}", f"start-delay={self.count % 7 + 1}", "--wait", 300, on=host)
                rows.append([time.monotonic() - begun])
                time.sleep(pause)
            sessions, used, length = self.during(work, self.folders("holdfast-manager"))
            rows[-1] += [sum(used), sum(sessions, Counter())["written"] / 1024 - 4 * length * len(self.hosts)]
        return dict(zip(["vm set: seconds", "vm set: managers' CPU s", "vm set: KiB written"], map(median, zip(*rows))))

    def failover(self, host):
        """Seconds from the master's certificate to the start of the last emulator, which the kernel has timed."""
        master, since, count = self.master(), time.time(), sum(map(self.sleepers, self.hosts))
        self.power_off(host)
        time.sleep(28)
        self.wait_for_sleepers(count)
        certified = self.events("certified", since, master)[0]
        pids = str(self.emulators()[-1][-1])
        ticks = int(Path("/proc", pids, "stat").read_text().split()[21])
        started = time.time() - time.clock_gettime(time.CLOCK_BOOTTIME) + ticks / os.sysconf("SC_CLK_TCK")
        return {"certificate to last start, s": started - certified["wallMilliseconds"] / 1000}


class FullHost(MixedBuilds, EmptyPool):
    """Two hosts, of which lab1 has all VMs. The guests write only every 7 s."""
    ticks = 120
    defaults = {**EmptyPool.defaults, "hosts": 2}

    def make(self):
        if (own := Path(self.product, "hook")).exists():
            for host in self.machines:
                self.hook(host).write_text(own.read_text())
        super().make()

    def is_whole(self):
        """It asks only what every build can answer."""
        return all(map(self.is_well, self.hosts))

    def fill(self, running, stopped):
        """Returns the seconds that virsh needs for the starts."""
        for number in range(running + stopped):
            (self.work / f"vm{number}.xml").write_text(FileGuest(self, f"vm{number}").xml)
        begun = time.monotonic()
        with ThreadPoolExecutor(4) as threads:
            list(threads.map(lambda number: self.virsh("lab1", f"define {self.work}/vm{number}.xml; start vm{number}"), range(running)))
        seconds = time.monotonic() - begun
        for first in range(running, running + stopped, 40):
            self.virsh("lab1", ";".join(f"define {self.work}/vm{number}.xml" for number in range(first, first + 40)))
        time.sleep(10)
        return seconds

    def protect_all(self, count):
        begun, calls = time.monotonic(), 0
        while len(self.vms()) < count and calls < 10:
            calls += 1
            result = self.holdfast("vm", "protect", "--all", "--wait", 60, check=False, timeout=900)
            if result.returncode:
                print(result.stdout[-400:], file=sys.stderr)
        return {"vm protect --all, s": time.monotonic() - begun, "its calls": calls, "VMs that it protected": len(self.vms())}

    def rest(self):
        time.sleep(20)
        processes = {f"{program} on {host}: CPU s a minute": Path(f"/proc/{self.pid(host, program)}")
                     for host in self.hosts for program in ("holdfast-manager", "libvirtd")}
        before = list(map(processor_seconds, processes.values()))
        time.sleep(60)
        return {name: processor_seconds(process) - old for (name, process), old in zip(processes.items(), before)}

    def failover(self, count):
        self.power_off("lab1")
        within(120, "the certificate", lambda: "is certified dead" in self.log("lab2", "holdfastd"))
        return within(300, "all run", lambda: len(self.virsh("lab2", "list", "--state-running", "--name").split()) >= count, every=1)


def libvirt(new_pool):
    with new_pool(FullHost) as pool:
        figures = {"virsh starts 60, s": pool.fill(60, 240)} | pool.protect_all(300) | pool.rest()
        jobs = [pool.begin(pool.command("lab1", "vm", "list")) for _ in range(30)]
        figures["answers to 30 commands at once"] = sum(job.communicate() and job.returncode == 0 for job in jobs)
        yield 300, "libvirt VMs", figures | {"certificate to last start, s": pool.failover(60)}


def thousand(new_pool):
    with new_pool(FullHost) as pool:
        pool.fill(0, 1000)
        yield 1000, "stopped libvirt VMs", pool.protect_all(1000)


def hosts(new_pool):
    with new_pool(hosts=32) as pool:
        for count in 3, 8, 16, 32:
            pool.grow(count)
            pool.add(count - pool.count)
            pool.settle()
            # A new host reports for a while that its links are not proved.
            time.sleep(15)
            yield count, "hosts", pool.rest(60 if count in (3, 32) else 15)


def vms(new_pool):
    """Three hosts. 30 of their 600 VMs run when the third is lost, and then 45 of 1,900."""
    with new_pool() as pool:
        pool.grow(3, "--hosts", 8, "--record-size", "4MiB")
        pool.add(10)
        pool.settle()
        yield 10, "VMs", pool.change(4)
        pool.add(20)
        pool.add(570, isStarted=False)
        pool.settle()
        yield 600, "VMs", pool.change(6) | pool.failover("lab3")
        pool.power_on("lab3")
        within(120, "lab3 takes VMs", lambda: '"obstacle"' not in pool.holdfast("host", "list", "--json").stdout)
        pool.add(15)
        pool.add(1285, isStarted=False)
        pool.settle()
        assert pool.sleepers("lab3") == 15
        yield 1900, "VMs", pool.rest(30, "lab3") | pool.change(10) | pool.failover("lab3")


def largest(new_pool):
    """64 hosts and 10,000 VMs, of which 64 run. On one machine, that needs the profile `conservative`."""
    with new_pool(hosts=64, profile="conservative") as pool:
        pool.grow(2)
        pool.add(9936, isStarted=False)
        # Each join is a change for every manager. They sleep through the joins, to save time.
        for count in range(3, 65):
            pool.grow(count)
            pool.signal_managers(signal.SIGSTOP, pool.hosts[-3:])
        pool.signal_managers(signal.SIGCONT)
        # On two cores, commands time out while all managers read the record.
        time.sleep(600)
        rest = pool.rest(10)
        pool.add(64)
        pool.wait_for_sleepers(64)
        yield 64, "hosts with 10,000 VMs", rest | pool.failover("lab64") | {"hosts reset": len(pool.resets())}


def plot(figures, path):
    import matplotlib.pyplot as pyplot
    pyplot.rcParams["svg.fonttype"] = "none"
    panels = [("hosts", "array reads/s"), ("hosts", "storage kB/s for each host"), ("VMs", "vm set: KiB written"),
              ("VMs", "vm set: managers' CPU s")]
    figure, axes = pyplot.subplots(2, 2, figsize=(8, 5.5), layout="constrained")
    for axis, panel in zip(axes.flat, panels):
        rows = {count: values for (count, *key), values in figures.items() if tuple(key) == panel}
        for name in next(iter(rows.values()), {}):
            axis.plot(list(rows), [values.get(name) for values in rows.values()], marker="o", label=name)
        axis.set(xlabel=panel[0], title=panel[1], ylim=0)
    axes.flat[0].legend()
    figure.savefig(path, metadata={"Date": None})


def main():
    parts = {part.__name__: part for part in (hosts, vms, libvirt, thousand, largest)}
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--part", action="append", choices=parts)
    parser.add_argument("--plot", help="needs python3-matplotlib")
    parser.add_argument("builds", nargs="+")
    arguments = parser.parse_args()
    builds, figures = [(word.split("=")[0], word.split("=")[-1]) for word in arguments.builds], {}
    for part in arguments.part or ["hosts", "vms", "libvirt"]:
        for name, programs in builds[-1:] if part in ("thousand", "largest") else builds:
            def new_pool(kind=MeasuredPool, **options):
                return kind(builds[-1][1], part, programs, **options)
            for count, unit, values in parts[part](new_pool):
                print(name, count, unit, values, file=sys.stderr, flush=True)
                for measure, value in values.items():
                    figures.setdefault((count, unit, measure), {})[name] = value
    print("| pool | measure |", " | ".join(name for name, _ in builds), "| ratio |\n" + "|---" * (3 + len(builds)) + "|")
    for (count, unit, measure), values in figures.items():
        row = [values.get(name) for name, _ in builds]
        print(f"| {count} {unit} | {measure} |", " | ".join("" if value is None else f"{value:.2f}" for value in row),
              f"| 1/{row[0] / row[-1]:.1f} |" if all(row) else "| |")
    if arguments.plot:
        plot(figures, arguments.plot)


if __name__ == "__main__":
    main()
