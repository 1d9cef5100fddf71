#!/usr/bin/env python3
"""Measures an idle holdfastd in a pool of three that `holdfast pool create` has made, with room for 4, 16 and 64 hosts.

usage: Benchmarks/made_pool.py PROGRAMS      (root)
"""

import re
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
from lab.bare import BarePool
from processor import processor_seconds


def mebibytes(process, field):
    return int(re.search(rf"^{field}: +(\d+)", (process / "smaps_rollup").read_text(), re.M)[1]) / 1024


print("| room | resident | used in the minute | CPU seconds a minute |\n|---|---|---|---|")
for room in (4, 16, 64):
    with BarePool(sys.argv[1], "bench", profile="conservative") as pool:
        pool.form(3, "--hosts", room)
        time.sleep(20)
        daemon = Path(f"/proc/{pool.pid('lab2', 'holdfastd')}")
        (daemon / "clear_refs").write_text("1")
        before = processor_seconds(daemon)
        time.sleep(60)
        print(f"| {room} | {mebibytes(daemon, 'Rss'):.1f} MiB | {mebibytes(daemon, 'Referenced'):.1f} MiB"
              f" | {processor_seconds(daemon) - before:.3f} |", flush=True)
