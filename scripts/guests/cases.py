#!/usr/bin/env python3
"""Plays what operators, backup tools and failures do to real libvirt guests. Each case gets a new lab.

usage: scripts/guests/cases.py PROGRAMS [CASE...]      (root; without cases: all)
Exit status: 0 passed; 1 a guest lost data or ran twice; 2 any other failure, which a busy machine can cause.
"""

import os
import sys
import time

sys.dont_write_bytecode = True
import data
import storage
import uptime
from lab import Broken, Failed, Lab


def play(case, programs):
    with Lab(programs, os.environ.get("HOLDFAST_LAB_ID", "guests")) as lab:
        lab.holdfast("pool", "set-master", "lab1")
        try:
            case(lab)
        except Failed:
            print(lab.holdfast("vm", "list", check=False).stdout)
            raise


def main():
    cases = {case.__name__: case for case in data.CASES + uptime.CASES + storage.CASES}
    if len(sys.argv) < 2 or not set(sys.argv[2:]) <= set(cases):
        print(f"{__doc__}Cases: {' '.join(cases)}", file=sys.stderr)
        return 64
    sys.stdout.reconfigure(line_buffering=True)
    statuses = []
    for name in sys.argv[2:] or cases:
        print(f"== {name}: {cases[name].__doc__}")
        begun = time.monotonic()
        try:
            play(cases[name], sys.argv[1])
            print(f"  passed in {time.monotonic() - begun:.0f} s")
        except (Failed, Broken) as error:
            print(f"  FAILED: {error}")
            statuses.append(1 if isinstance(error, Broken) else 2)
    return min(statuses, default=0)


sys.exit(main())
