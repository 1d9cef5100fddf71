#!/usr/bin/env python3
"""Measures `holdfast metrics` for 64 hosts and 2,000 running VMs: processor time and size.

usage: Benchmarks/metrics.py PROGRAMS

holdfast-large-pool stands in for daemon and manager. It answers from a simulated record with the manager's own code.
In the first row all standby checks have passed. In the second none has a result, so each VM is judged on every host.
Exit status: 0 within the bars (50 ms for the command, 2 MB); 1 not.
"""

import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from statistics import median

sys.dont_write_bytecode = True
from processor import processor_seconds

PROGRAMS = Path(sys.argv[1] if len(sys.argv) > 1 else sys.exit(__doc__)).resolve()
SOCKETS = "holdfastd.sock", "manager.sock"
RUNS = 21


def command_seconds(*words):
    _, status, usage = os.wait4(os.posix_spawn(PROGRAMS / "holdfast", ["holdfast", *words], os.environ), 0)
    assert status == 0
    return usage.ru_utime + usage.ru_stime


def server_seconds(server):
    return processor_seconds(Path(f"/proc/{server.pid}"))


def measure(title, folder, servers):
    while not all((folder / name).exists() for name in SOCKETS):
        assert all(server.poll() is None for server in servers), "holdfast-large-pool has ended"
        time.sleep(0.2)
    before = [server_seconds(server) for server in servers]
    command = median(command_seconds("metrics", "--run-directory", folder, "--output", folder / "out") for _ in range(RUNS))
    daemon, manager = ((server_seconds(server) - start) / RUNS for server, start in zip(servers, before))
    text = (folder / "out").read_text()
    assert text.count('state="running",priority=') == 2000 and text.count("\nholdfast_host_member{") == 64
    print(f"| {title} | {command * 1e3:.1f} ms | {daemon * 1e3:.1f} ms | {manager * 1e3:.1f} ms | {len(text) / 1e6:.2f} MB |")
    return command < 0.05 and len(text) <= 2e6


def measure_pool(title, manager):
    with tempfile.TemporaryDirectory() as name:
        started = [subprocess.Popen([PROGRAMS / "holdfast-large-pool", role, Path(name, socket)])
                   for role, socket in zip(("daemon", manager), SOCKETS)]
        try:
            return measure(title, Path(name), started)
        finally:
            for child in started:
                child.kill()


print("| VMs | command | daemon's answers | manager's answer | size |\n|---|---|---|---|---|")
results = [measure_pool("protected", "manager"), measure_pool("unverified", "unchecked")]
sys.exit(not all(results))
