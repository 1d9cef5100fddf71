#!/usr/bin/env python3
"""Plays the faster ways of recovery (docs/RECOVERY.md) against real agents and servers. Each case gets a new lab.

usage: scripts/recovery/cases.py PROGRAMS [CASE...]      (root; without cases: all)
  HOLDFAST_LAB_PROFILE   the profile of every case, for a busy machine
  HOLDFAST_RUNS          failures for each row of the table (3)
  HOLDFAST_FAULTS, HOLDFAST_SEED   of the storm (12, 1)
  HOLDFAST_SUSHY_PYTHON  a Python that has sushy-tools, for the table
Exit status: 0 passed; 1 a VM ran twice; 2 any other failure, which a busy machine can cause.
"""

import os
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[1] / "guests"))
import agents
import early
import kernels
import locks
import notices
import servers
import storm
from lab import play_cases
from machines import Bench
from nfs_pool import NFSPool
from pool import Pool

PROFILES = dict(kernels.CASES + locks.CASES + notices.CASES + agents.CASES + early.CASES + servers.CASES + storm.CASES)
POOLS = {case: NFSPool for case, _ in early.CASES} | servers.POOLS | {storm.storm: NFSPool, storm.reservation_storm: servers.LIOPool}


def play(case, programs):
    if not PROFILES[case]:
        with Bench(Pool(programs, os.environ.get("HOLDFAST_LAB_ID", "recovery"), None)) as lab:
            return case(lab)
    profile = os.environ.get("HOLDFAST_LAB_PROFILE", PROFILES[case])
    with POOLS.get(case, Pool)(programs, os.environ.get("HOLDFAST_LAB_ID", "recovery"), profile) as pool:
        try:
            case(pool)
        finally:
            pool.judge()


sys.exit(play_cases(PROFILES, play, __doc__))
