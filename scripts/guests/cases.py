#!/usr/bin/env python3
"""Plays what operators, backup tools and failures do to real libvirt guests. Each case gets a new lab.

usage: scripts/guests/cases.py PROGRAMS [CASE...]      (root; without cases: all)
Exit status: 0 passed; 1 a guest lost data or ran twice; 2 any other failure, which a busy machine can cause.
"""

import os
import sys

sys.dont_write_bytecode = True
import data
import disks
import hosts
import storage
import uptime
from lab import Failed, Lab, play_cases


def play(case, programs):
    with Lab(programs, os.environ.get("HOLDFAST_LAB_ID", "guests")) as lab:
        lab.holdfast("pool", "set-master", "lab1")
        try:
            case(lab)
        except Failed:
            print(lab.holdfast("vm", "list", check=False).stdout)
            raise


sys.exit(play_cases(data.CASES + disks.CASES + uptime.CASES + hosts.CASES + storage.CASES, play, __doc__))
