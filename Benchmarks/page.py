#!/usr/bin/python3
"""Measures the time until the Cockpit page shows a pool of 64 hosts and 2,000 VMs, in Cockpit and Chromium.

usage: Benchmarks/page.py PROGRAMS [SCREENSHOT-FOLDER]      (root; after scripts/install-deps.sh --page)

holdfast-large-pool serves the sockets. The time runs from the request for the page until the first painted frame with
status, hosts, VMs and the room for failures. It leaves out the login and Cockpit's own frame around the page.
"""

import subprocess
import sys
import time
from pathlib import Path
from statistics import median

sys.dont_write_bytecode = True
from lab import expect
from lab.browser import Browser, private_machine, wait

RUNS = 9


def first_picture(page):
    page.script("window.isOld = true; location.reload()")
    # Polling would take processor time from what is measured.
    time.sleep(3)
    return wait(60, "the first picture", lambda: page.script(
        "return !window.isOld && performance.getEntriesByName('first-picture')[0]?.startTime"))


def measure(page, pictures):
    page.log_in("ada")
    page.become_administrator()
    page.sees("#vm-summary", "Show all 2,000 VMs")
    times = [first_picture(page) for _ in range(RUNS)]
    print(f"first picture: median {median(times):.0f} ms, least {min(times):.0f} ms, most {max(times):.0f} ms"
          f" of {RUNS} loads (bar: 1000 ms)")
    for name, control, selector, phrase in [
            ("overview", "Overview", "#hosts", "host64"), ("what-if", "What if: host02 dies", "dialog", "run again after"),
            ("closed", "Close", "#hosts", "host64"), ("vms", "VMs", "#vms", "1–100 of 2,000")]:
        page.click(control)
        began = time.monotonic()
        page.sees(selector, phrase)
        if name == "what-if":
            print(f"what-if of one host: {time.monotonic() - began:.1f} s")
        if pictures and name != "closed":
            page.driver.save_screenshot(f"{pictures[0]}/large-{name}.png")
    complaints = page.complaints()
    expect(not complaints, f"the browser's console: {complaints}")


def main():
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    programs = Path(sys.argv[1]).resolve()
    with private_machine(programs, "/usr/local/share") as work:
        sockets = {"daemon": work / "share/holdfastd.sock", "manager": work / "share/manager.sock"}
        servers = [subprocess.Popen([programs / "holdfast-large-pool", *pair]) for pair in sockets.items()]
        try:
            wait(600, "the large pool is built", lambda: all(path.exists() for path in sockets.values()))
            with Browser(work) as page:
                measure(page, sys.argv[2:])
        finally:
            for server in servers:
                server.terminate()


main()
