"""A plug-in that runs as many labs side by side as the machine has room for.

Labs mostly wait, but not while they start. Too many at once miss their deadlines, and too few leave the machine idle.
"""

import fcntl
import itertools
import math
import os
import time

import pytest

# So many lanes never wait.
FREE_LANES = 3
# Any other lane begins a case when that many processors have been spare for that many seconds, or when its patience ends.
SPARE, SECONDS, PATIENCE = 0.35, 3, 600
INHERITS_LAB = pytest.StashKey()


def spare_seconds():
    """The processor time so far that was idle, or went to work with a low priority."""
    with open("/proc/stat") as file:
        _, _, nice, _, idle, waiting, *_ = file.readline().split()
    return (int(nice) + int(idle) + int(waiting)) / os.sysconf("SC_CLK_TCK")


def pytest_collection_modifyitems(items):
    """A group keeps one lane busy for long. If it began late, the other lanes would end long before it.

    The cases on XAPI have no emulators and would leave the machine idle, so they are spread among the others.
    """
    def rank(item):
        markers = {marker.name for marker in item.iter_markers()}
        if "xdist_group" in markers:
            return -1
        if "last" in markers:
            return math.inf
        return next(of_xapi if "xapi" in markers and "kernel" not in markers else of_others)

    of_xapi, of_others = itertools.count(step=5), itertools.count()
    items.sort(key=rank)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_protocol(item, nextitem):
    if nextitem and (group := item.get_closest_marker("xdist_group")) and group == nextitem.get_closest_marker("xdist_group"):
        nextitem.stash[INHERITS_LAB] = True
    if INHERITS_LAB in item.stash or int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw")) < FREE_LANES:
        return
    # One lane looks at a time, so each sees what the one before it has begun.
    with open(__file__) as turn:
        fcntl.flock(turn, fcntl.LOCK_EX)
        # Count from here, or all waiting lanes would lose their patience at once.
        deadline = time.monotonic() + PATIENCE
        while time.monotonic() < deadline:
            before = spare_seconds()
            time.sleep(SECONDS)
            if spare_seconds() - before >= SPARE * SECONDS:
                break
