#!/usr/bin/env python3
"""Tests rehearsals and drills in the lab (root).

usage: scripts/lab-rehearsal.py BINARIES faults [NUMBER...] [--profile P] [--statefile KIND]
       scripts/lab-rehearsal.py BINARIES switches [--profile P] [--statefile KIND]
       scripts/lab-rehearsal.py BINARIES drills [FAULT...] [--profile P] [--statefile KIND]

faults
        Two labs get the same 20 faults, one at a time and healed in between. One lab rehearses, and the other is
        armed. What the first says must be what the second does. No rehearsing host may be armed or reset, and no
        VM may stop there. At the end the rehearsing pool goes live with one command.
switches
        A lab with the limits of production begins and ends rehearsals. Neither crashes of a rehearsing daemon nor
        the end itself may count against a host.
drills
        An armed lab holds the four drills. Each must go as predicted, reach the ledger and end by itself.

Exit status: 0 passed; 1 a VM ran twice, or a rehearsal armed, reset or stopped something; 2 another failure or a
timeout, which a busy machine can cause.
"""
import argparse
import json
import os
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

HOSTS = ["lab1", "lab2", "lab3"]
# The lab's faults, the host that an armed pool loses, and how it keeps its hosts otherwise.
# Losses of power come last, because nothing restarts the VMs of a pool that rehearses.
FAULTS = [
    (["cut-network lab1"], "lab1", None),
    (["cut-storage lab2"], None, "vouched"),
    (["kill-daemon lab3"], None, "resumed"),
    (["cut-network lab3 --silent"], "lab3", None),
    (["cut-storage all"], None, "all-lost"),
    (["freeze lab3"], "lab3", None),
    (["cut-network all"], None, "hold"),
    (["one-way lab1 lab2"], "lab2", None),
    (["cut-storage lab1 --error"], None, "vouched"),
    (["stop-daemon lab2 --seconds 0.5"], None, None),
    (["stop-daemon lab1 --seconds 12"], "lab1", None),
    (["cut-storage all --error"], None, "all-lost"),
    (["kill-manager lab1"], None, None),
    (["cut-network lab3", "cut-storage lab3"], "lab3", None),
    (["slow-storage lab2 --delay 50"], None, None),
    (["loss lab3 --percent 5"], None, None),
    (["kill-daemon lab1"], None, "resumed"),
    (["reset lab3"], "lab3", None),
    (["power-off lab2"], "lab2", None),
    (["power-off lab1"], "lab1", None),
]
# The events by which an armed host shows that it was kept.
KEPT = {"living-on-vouches": "vouched", "living-on-all-lost": "all-lost", "living-on-majority": "majority",
        "hold-changed": "hold"}


class Failure(Exception):
    def __init__(self, text, status=2):
        super().__init__(text)
        self.status = status


def within(seconds, what, condition):
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise Failure(f"not within {seconds} s: {what}")
        time.sleep(1)


class Lab:
    def __init__(self, options, suffix):
        self.options = options
        self.id = os.environ.get("HOLDFAST_LAB_ID", "reh") + suffix
        self.folder = f"/run/holdfast-lab/{self.id}"

    def lab(self, words, check=True):
        command = [f"{self.options.binaries}/holdfast-lab", *words.split(), "--id", self.id]
        done = subprocess.run(command, capture_output=True, text=True)
        if check and done.returncode:
            status = 1 if words == "check" else 2
            raise Failure(f"holdfast-lab {words}: {done.stdout}{done.stderr}", status)

    def up(self, more=""):
        choices = f"--profile {self.options.profile} --statefile {self.options.statefile} {more}"
        # The weights decide a partition, whichever host is master.
        self.lab(f"up --weights 300,200,100 {choices}")
        within(120, "the pool is whole", self.is_whole)

    def on(self, host, words):
        command = [f"{self.options.binaries}/holdfast", *words.split(), "--run-directory", f"{self.folder}/{host}/run"]
        return subprocess.run(command, capture_output=True, text=True, stdin=subprocess.DEVNULL)

    def do(self, host, words, statuses=(0,)):
        done = self.on(host, words)
        print(f"{host}# holdfast {words}\n{done.stdout}{done.stderr}", flush=True)
        if done.returncode not in statuses:
            raise Failure(f"holdfast {words} exited with {done.returncode}")
        return done.stdout + done.stderr

    def ask(self, host, words):
        """The command's JSON; empty while the host does not answer."""
        return json.loads(self.on(host, words + " --json").stdout or "{}")

    def boots(self):
        return {host: open(f"{self.folder}/{host}/boot_id").read() for host in HOSTS}

    def is_whole(self):
        if any(self.on(host, "status").returncode for host in HOSTS):
            return False
        vms = self.ask("lab1", "vm list").get("vms", [])
        return vms and all(vm["state"] == "running" for vm in vms if vm["haRestartPriority"] == "restart")

    def guests(self):
        """The processes in the guests' cgroups, as the kernel lists them."""
        found = set()
        for host in HOSTS:
            line = next(line for line in open(f"{self.folder}/{host}/holdfast.toml") if "guest-cgroup" in line)
            for folder, _, _ in os.walk(line.split('"')[1]):
                found |= set(open(f"{folder}/cgroup.procs").read().split())
        return found

    def rehearsals(self):
        return {host: self.ask(host, "pool rehearsal").get("rehearsal", {}) for host in HOSTS}

    def rehearses(self):
        return all(report.get("members") == HOSTS for report in self.rehearsals().values())

    def assert_never_armed(self, since):
        for host in HOSTS:
            log = open(f"{self.folder}/{host}/log/holdfastd.log").read()[since[host]:]
            if "fencing is armed" in log or "resets itself" in log:
                raise Failure(f"{host} was armed in a rehearsal", 1)

    def suffer(self, faults, seconds):
        for fault in faults:
            self.lab(f"fault {fault}")
        time.sleep(seconds)
        self.lab("fault heal")


def armed_outcome(lab, faults, seconds):
    """The hosts whose VMs are restarted, the hosts that reset themselves, and how hosts are kept."""
    def lives():
        return {host: lab.ask(host, "status")["incarnation"] for host in HOSTS}

    before, boots, began = lives(), lab.boots(), time.time() * 1000
    lab.suffer(faults, seconds)
    within(180, "the armed pool is whole", lab.is_whole)
    after = lives()
    lost = {host for host in HOSTS if after[host]["number"] != before[host]["number"]}
    kept = {"resumed" for host in set(HOSTS) - lost if after[host]["nonce"] != before[host]["nonce"]}
    for host in HOSTS:
        events = map(json.loads, lab.on(host, "events --json").stdout.splitlines())
        kept |= {KEPT[e["name"]] for e in events if e["name"] in KEPT and e["wallMilliseconds"] > began}
    return lost, {host for host in HOSTS if lab.boots()[host] != boots[host]} - powerless(faults), kept


def powerless(faults):
    return {fault.split()[1] for fault in faults if fault.split()[0] in ("power-off", "reset")}


def rehearsed_outcome(lab, faults, seconds):
    """The same, as the rehearsal says it, and its sentences."""
    before, boots, guests = lab.rehearsals(), lab.boots(), lab.guests()
    lab.suffer(faults, seconds)
    time.sleep(2)
    within(180, "the whole pool rehearses", lab.rehearses)
    if {host for host in HOSTS if lab.boots()[host] != boots[host]} != powerless(faults):
        raise Failure("a host was reset in a rehearsal", 1)
    if lab.guests() - guests or (not powerless(faults) and lab.guests() != guests):
        raise Failure("a VM was stopped or started in a rehearsal", 1)
    said = []
    for host, report in lab.rehearsals().items():
        known = max((old["number"] for old in before[host]["decisions"]), default=0)
        said += [decision for decision in report["decisions"] if decision["number"] > known]
    lost = {d["host"] for d in said if d["kind"] == "restart"}
    resets = {d["host"] for d in said if d["kind"].startswith("reset")}
    kept = {d["kind"] for d in said} & {*KEPT.values(), "resumed"}
    return (lost, resets, kept), sorted({*{(d["kind"], d["host"]): d["sentence"] for d in said}.values()})


def compare(armed, rehearsing, number, seconds):
    faults, host, way = FAULTS[number - 1]
    with ThreadPoolExecutor() as threads:
        doing = threads.submit(armed_outcome, armed, faults, seconds)
        saying = threads.submit(rehearsed_outcome, rehearsing, faults, seconds)
        done, (said, sentences) = doing.result(), saying.result()
    lost = {host} if host else set()
    # On its way into or out of an outage, a host may live on vouches for a moment.
    is_same = all(one[:2] == (lost, lost - powerless(faults)) and (not way or way in one[2]) for one in (done, said))
    print(f"{number:2}. {' and '.join(faults)}: {'the same' if is_same else f'DIFFERENT: armed {done}, said {said}'}")
    print("".join(f"      {sentence}\n" for sentence in sentences), end="", flush=True)
    return is_same


def play_faults(options, labs):
    armed, rehearsing = Lab(options, "a"), Lab(options, "r")
    for lab in (armed, rehearsing):
        labs.append(lab)
        lab.up()
    if "armed pool" not in rehearsing.do("lab1", "pool ha-enable --rehearse", [1]):
        raise Failure("an armed pool did not refuse the rehearsal")
    rehearsing.do("lab1", "pool ha-disable --yes")
    guests = rehearsing.guests()
    since = {host: len(open(f"{rehearsing.folder}/{host}/log/holdfastd.log").read()) for host in HOSTS}
    rehearsing.do("lab2", "pool ha-enable --rehearse")
    within(60, "the whole pool rehearses", rehearsing.rehearses)
    if not guests or rehearsing.guests() != guests:
        raise Failure("the VMs did not keep running when the rehearsal began", 1)
    seconds = armed.ask("lab1", "status")["timing"]["certainlyDeadMilliseconds"] / 1000 + 4
    numbers = [int(word) for word in options.which] or range(1, len(FAULTS) + 1)
    same = sum(compare(armed, rehearsing, number, seconds) for number in numbers)
    rehearsing.assert_never_armed(since)
    rehearsing.do("lab3", "pool rehearsal", [3])
    boots, guests = rehearsing.boots(), rehearsing.guests()
    rehearsing.do("lab3", "pool ha-enable")
    within(180, "the pool is whole after going live", rehearsing.is_whole)
    if rehearsing.boots() != boots or guests - rehearsing.guests():
        raise Failure("going live reset a host or stopped a VM", 1)
    print(f"{same} of {len(numbers)} faults: the rehearsal said what the armed pool did; nothing was reset")
    if same != len(numbers):
        raise Failure("the rehearsal and the armed pool differ")


def play_switches(options, labs):
    lab = Lab(options, "s")
    labs.append(lab)
    lab.up("--keep-limits")
    lab.do("lab1", "pool ha-disable --yes")
    lab.do("lab1", "pool ha-enable --rehearse")
    # After a boot, the real engine of this host needs many seconds until it writes its slot.
    lab.suffer(["reset lab3"], 5)
    within(120, "the whole pool rehearses", lab.rehearses)
    before = lab.rehearsals()
    lab.do("lab3", "pool rehearsal --end")
    within(60, "it has ended", lambda: all(report.get("state") == "ended" for report in lab.rehearsals().values()))
    if any(report["decisions"] != before[host]["decisions"] for host, report in lab.rehearsals().items()):
        raise Failure("the end of the rehearsal was taken for a fault")
    lab.do("lab2", "pool ha-enable --rehearse")
    for _ in range(4):
        lab.suffer(["kill-daemon lab1"], 2)
        within(120, "the whole pool rehearses", lab.rehearses)
    boots, guests = lab.boots(), lab.guests()
    lab.do("lab2", "pool ha-enable")
    time.sleep(5)
    within(180, "the pool is whole after going live", lab.is_whole)
    if lab.boots() != boots or guests - lab.guests():
        raise Failure("going live reset a host or stopped a VM", 1)
    print("two rehearsals began and ended, and the pool went live without a reset")


def play_drills(options, labs):
    lab = Lab(options, "d")
    labs.append(lab)
    lab.up()
    boots = lab.boots()
    lab.do("lab1", "drill lab1 --fault power --yes", [64])
    lab.do("lab1", "drill lab2 --fault power --force", [64])
    lab.do("lab1", "drill lab2 --fault power --dry-run")
    for fault in options.which or ["daemon", "power"]:
        # Drill a host that runs a protected VM.
        vms = lab.ask("lab1", "vm list")["vms"]
        host = next(vm["host"] for vm in vms if vm["haRestartPriority"] == "restart")
        other = next(name for name in HOSTS if name != host)
        lab.do(other, f"drill {host} --fault {fault} --yes --force")
        within(180, "the fault has ended by itself", lab.is_whole)
        reset = {name for name in HOSTS if lab.boots()[name] != boots[name]}
        if reset != ({host} if fault in ("network", "power") else set()):
            raise Failure(f"the {fault} drill on {host} has reset: {reset or 'no host'}")
        if f"{fault} drill on {host}, as predicted" not in lab.on(host, "vm ledger").stdout:
            raise Failure("the drill is not in the ledger")
        boots = lab.boots()
    print("every drill went as predicted, is in the ledger, and ended by itself")


def main():
    parts = {"faults": play_faults, "switches": play_switches, "drills": play_drills}
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("binaries", type=os.path.realpath)
    parser.add_argument("part", choices=parts)
    parser.add_argument("which", nargs="*")
    parser.add_argument("--profile", default="default")
    parser.add_argument("--statefile", default="file")
    parser.add_argument("--keep", action="store_true", help="leave the labs running")
    options, labs, status = parser.parse_args(), [], 0
    try:
        try:
            parts[options.part](options, labs)
        except (Failure, KeyError) as failure:
            print(f"lab-rehearsal: {failure!r}", file=sys.stderr)
            status = getattr(failure, "status", 2)
        for lab in labs:
            lab.lab("check")
    except Failure as failure:
        print(f"lab-rehearsal: {failure}", file=sys.stderr)
        status = 1
    finally:
        for lab in [] if options.keep else labs:
            lab.lab("down", check=False)
    return status


if __name__ == "__main__":
    sys.exit(main())
