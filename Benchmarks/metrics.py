#!/usr/bin/env python3
"""Measures `holdfast metrics` for 64 hosts and 2,000 VMs: processor time and size.

usage: Benchmarks/metrics.py PROGRAMS      (root; about a minute)

The manager is a real one in a lab of two hosts, with 2,000 VMs in its record; they are off. A lab cannot hold 64 hosts. So a stand-in
answers for the daemon, with a real daemon's replies widened to 64 hosts that all hear each other on two networks.
Exit status: 0 within the bars (50 ms for command and manager together, 2 MB); 1 not.
"""

import json
import os
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path
from statistics import median

PROGRAMS = Path(sys.argv[1] if len(sys.argv) > 1 else sys.exit(__doc__)).resolve()
ROOT = Path("/run/holdfast-lab/metrics")
REAL, WIDE = ROOT / "lab1/run", ROOT / "wide"
RUNS = 21


def run(*words):
    return subprocess.run([str(word) for word in words], check=True, stdout=subprocess.PIPE, text=True).stdout


def ask_daemon(command):
    with socket.socket(socket.AF_UNIX) as stream:
        stream.connect(str(REAL / "holdfastd.sock"))
        stream.sendall(json.dumps({"id": 1, "command": command}).encode() + b"\n")
        return json.loads(stream.makefile().readline())["result"]


def widened_replies():
    status, figures, names = ask_daemon("status"), ask_daemon("figures"), [f"host-{row:02}" for row in range(64)]
    status.update(members=names, liveset=names, hosts=[dict(status["hosts"][1], name=name, index=row, hears=names) for row, name in enumerate(names)])
    status["networks"] = [dict(status["networks"][0], name=name, peers=dict.fromkeys(names, "10.0.0.1:7694"),
                               heartbeatAgesMilliseconds=dict.fromkeys(names, 123)) for name in ("front", "back")]
    figures["heartbeatDelays"] *= 2
    return {"status": status, "figures": figures}


def serve(listener, replies):
    while True:
        with listener.accept()[0] as stream:
            for request in map(json.loads, stream.makefile()):
                stream.sendall(json.dumps({"id": request["id"], "ok": True, "result": replies[request["command"]]}).encode() + b"\n")


def command_seconds(*words):
    child = subprocess.Popen([PROGRAMS / "holdfast", *words], stdout=subprocess.DEVNULL)
    _, status, usage = os.wait4(child.pid, 0)
    assert status == 0
    return usage.ru_utime + usage.ru_stime


def measure():
    vms = [{"name": f"customer-{number:04}-database", "memoryMiB": 1, "priority": "restart", "order": 0, "startDelaySeconds": 0,
            "isStarted": False, "definition": json.dumps({"command": ["/bin/true"]})} for number in range(2000)]
    (ROOT / "backup.json").write_text(json.dumps({"settings": {}, "vms": vms}))
    run(PROGRAMS / "holdfast", "pool", "import", ROOT / "backup.json", "--wait", 300, "--run-directory", REAL)
    time.sleep(10)
    WIDE.mkdir()
    (WIDE / "manager.sock").symlink_to(REAL / "manager.sock")
    listener = socket.create_server(str(WIDE / "holdfastd.sock"), family=socket.AF_UNIX)
    threading.Thread(target=serve, args=(listener, widened_replies()), daemon=True).start()
    manager = Path("/proc", run("pgrep", "-f", f"holdfast-manager --config {ROOT}/lab1/").split()[0])
    thread = next(task for task in manager.glob("task/*") if (task / "comm").read_text() == "hf-socket\n")
    before = int((thread / "schedstat").read_text().split()[0])
    command = median(command_seconds("metrics", "--run-directory", WIDE, "--output", WIDE / "holdfast.prom") for _ in range(RUNS))
    share = (int((thread / "schedstat").read_text().split()[0]) - before) / 1e9 / RUNS
    start = median(command_seconds("--version") for _ in range(RUNS))
    text = (WIDE / "holdfast.prom").read_text()
    assert text.count("\nholdfast_vm_info{") == 2000 and text.count("\nholdfast_host_member{") == 64
    print("| command | of that, starting the program | manager | size |\n|---|---|---|---|")
    print(f"| {command * 1e3:.1f} ms | {start * 1e3:.1f} ms | {share * 1e3:.1f} ms | {len(text) / 1e6:.2f} MB |")
    return command + share < 0.05 and len(text) <= 2e6


try:
    run(PROGRAMS / "holdfast-lab", "up", "--id", "metrics", "--hosts", 2, "--no-guests", "--profile", "default")
    sys.exit(not measure())
finally:
    subprocess.run([PROGRAMS / "holdfast-lab", "down", "--id", "metrics"], stdout=subprocess.DEVNULL)
