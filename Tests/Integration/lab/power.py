#!/usr/bin/env python3
"""Connects a management board's emulator to the power of a lab host.

usage: power.py BOARD get power | set power 0|1      as the chassis program of OpenIPMI's ipmi_sim
       power.py BOARD redfish SETTINGS               runs sushy-tools' Redfish emulator

BOARD is a JSON file that names the lab, the host and the board's manner. It is read for every request.
"""

import json
import subprocess
import sys
import time
from pathlib import Path


def board():
    return json.loads(Path(sys.argv[1]).read_text())


def lab(*words):
    return subprocess.run([board()["program"], *words, "--id", board()["lab"]], check=True, capture_output=True).stdout


def is_on():
    if board()["manner"] == "lies":
        return False
    hosts = json.loads(lab("status", "--json"))["hosts"]
    return next(host for host in hosts if host["name"] == board()["host"])["power"] != "off"


def switch(on):
    if board()["manner"] != "lies":
        lab("fault", "power-on" if on else "power-off", board()["host"])
    if board()["manner"] == "late":
        time.sleep(3)


def redfish():
    from sushy_tools.emulator import main
    from sushy_tools.emulator.resources.systems.fakedriver import FakeDriver
    FakeDriver.get_power_state = lambda *_: "On" if is_on() else "Off"
    FakeDriver.set_power_state = lambda _, __, state: switch("On" in state)
    main.app.configure(config_file=sys.argv[3])
    settings = main.app.config
    main.app.run(host=settings["ADDRESS"], port=settings["PORT"], ssl_context=(settings["CERTIFICATE"], settings["KEY"]))


if sys.argv[2] == "redfish":
    redfish()
elif sys.argv[2:] == ["get", "power"]:
    print(f"power:{int(is_on())}")
elif sys.argv[2:4] == ["set", "power"]:
    switch(sys.argv[4] == "1")
else:
    sys.exit(1)
