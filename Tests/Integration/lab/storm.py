"""Lets `holdfast-lab storm` play a case's own faults on the case's lab (StormCaller.swift)."""

import random
import subprocess

from lab import Broken, Failed


def storm(pool, config, count, faults, check):
    """Plays `count` faults, unless `--faults` says otherwise.

    `faults` maps names to functions of a host and a random generator. Each plays its fault until the repair is due, and
    returns the hosts that may be reset. `check` runs before the first fault and after each repair.
    """
    driver = pool.spawn(pool.programs / "holdfast-lab", "storm", "--id", pool.name, "--seed", config.getoption("seed"),
                        "--faults", config.getoption("faults") or count, "--caller-faults", *faults,
                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, bufsize=1)
    report = []
    try:
        for line in driver.stdout:
            match line.split():
                case ["?", "strike", name, host, seed]:
                    print(f"{name} {host}", flush=True)
                    pool.forbid_resets()
                    victims = list(faults[name](host, random.Random(seed)))
                    pool.resettable.update(victims)
                    print(*victims, file=driver.stdin)
                case ["?", "check"]:
                    check()
                    print(file=driver.stdin)
                case _:
                    report.append(line)
                    print(line, end="", flush=True)
    finally:
        # After a failure of the case, the driver still asks the checker, and names the seed.
        driver.stdin.close()
        print(driver.stdout.read(), end="")
    if driver.wait():
        raise (Failed if driver.returncode == 2 else Broken)("".join(report[-5:]))
