#!/usr/bin/env python3
"""Measures the idle cost of holdfast-manager with 3 and with 1,000 VMs, for several builds side by side.

usage: Benchmarks/manager.py [--libvirt] PROGRAMS [PROGRAMS...]      (root; about six minutes)

Each build gets a lab of three hosts with the process driver, or with libvirt. Three VMs run, and the others are off. The
figures are medians over the three managers, and the ratios refer to the first build. The last build then gets a larger
statefile and 2,000 VMs.
"""

import json
import os
import subprocess
import sys
import time
import uuid
from pathlib import Path
from statistics import median

sys.dont_write_bytecode = True
from processor import processor_seconds

SECONDS = 60
DRIVER = "libvirt" if "--libvirt" in sys.argv else "process"


def run(*words):
    return subprocess.run([str(word) for word in words], check=True, stdout=subprocess.PIPE, text=True).stdout


def managers(lab):
    return [Path("/proc", pid) for pid in run("pgrep", "-f", f"holdfast-manager --config /run/holdfast-lab/{lab}/").split()]


def resident_mebibytes(process):
    return int((process / "statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE") / 2**20


def definition(number):
    """It has the size of a small domain XML, and a part that does not compress."""
    if DRIVER == "process":
        return json.dumps({"command": ["/bin/true", os.urandom(32).hex(), "--option " * 150]})
    return (f"<domain type='qemu'><name>off-{number}</name><uuid>{uuid.uuid4()}</uuid><title>{os.urandom(16).hex()}</title>"
            f"<description>{'--option ' * 130}</description><memory unit='MiB'>64</memory><os><type>hvm</type></os></domain>")


def fill(lab, programs, numbers):
    vms = [{"name": f"off-{number}", "memoryMiB": 64, "priority": "restart", "order": 0, "startDelaySeconds": 0, "isStarted": False,
            "definition": definition(number)} for number in numbers]
    root = Path("/run/holdfast-lab", lab)
    (root / "backup.json").write_text(json.dumps({"settings": {}, "vms": vms}))
    run(programs / "holdfast", "pool", "import", root / "backup.json", "--wait", 120, "--run-directory", root / "lab1/run")


def enlarge(lab, programs):
    root = Path("/run/holdfast-lab", lab)
    run("ip", "netns", "exec", f"hfl-{lab}-lab1", programs / "holdfast", "statefile", "move", root / "disks/large-statefile",
        "--record-size", "4MiB", "--yes", "--config", root / "lab1/holdfast.toml", "--run-directory", root / "lab1/run")


def measure(labs, count):
    # Each libvirtd checks every new definition once.
    time.sleep(40 + (count // 5 if DRIVER == "libvirt" else 0))
    before = {process: processor_seconds(process) for lab in labs for process in managers(lab)}
    time.sleep(SECONDS)
    rows = [(median(processor_seconds(process) - before[process] for process in managers(lab)),
             median(map(resident_mebibytes, managers(lab)))) for lab in labs]
    for programs, (seconds, memory) in zip(labs.values(), rows):
        print(f"{count:5} VMs  {seconds:6.3f} CPU s a minute (1/{rows[0][0] / seconds:.1f})"
              f"  {memory:4.0f} MiB (1/{rows[0][1] / memory:.1f})  {programs}", flush=True)


def main():
    labs = {f"idle{number}": Path(programs).resolve() for number, programs in enumerate(word for word in sys.argv[1:] if word != "--libvirt")}
    if not labs:
        sys.exit(__doc__)
    try:
        for lab, programs in labs.items():
            run(programs / "holdfast-lab", "up", "--id", lab, "--driver", DRIVER)
        measure(labs, 3)
        for lab, programs in labs.items():
            fill(lab, programs, range(997))
        measure(labs, 1000)
        lab, programs = list(labs.items())[-1]
        enlarge(lab, programs)
        fill(lab, programs, range(997, 1997))
        measure({lab: programs}, 2000)
    finally:
        for lab, programs in labs.items():
            subprocess.run([programs / "holdfast-lab", "down", "--id", lab], stdout=subprocess.DEVNULL)


main()
