"""A plug-in that chooses one day's share of the cases that CI does not always run (docs/internals/lab.md)."""

import time
import zlib
from datetime import date

import pytest

# Each case has its turn once in this many days. Its name decides the day, so a new case moves no other one.
DAYS = 21
# A case without the marker `slow` takes up to about five minutes, and twice as long on a slow machine.
CASE_SECONDS = 10 * 60


def pytest_addoption(parser):
    add = parser.getgroup("holdfast").addoption
    add("--share", type=date.fromisoformat, metavar="DATE", help="only that day's share of the cases that are not required")
    add("--part", metavar="K/N", help="only part K of N equal parts of the cases, counted from 0")
    add("--until", type=int, metavar="SECONDS", help="begin no case that may not end by this time, counted from 1970")


def checksum(text):
    return zlib.crc32(text.encode())


def pytest_collection_modifyitems(config, items):
    chosen = list(items)
    if part := config.getoption("part"):
        index, count = map(int, part.split("/"))
        chosen = [item for item in chosen if checksum(item.nodeid) % count == index]
    if day := config.getoption("share"):
        others = [item for item in chosen if not any(map(item.get_closest_marker, ("ci", "quick")))]
        short = [item for item in others if not any(map(item.get_closest_marker, ("slow", "packages")))]
        chosen = [item for item in short if checksum(item.nodeid) % DAYS == day.toordinal() % DAYS]
        # If time runs out, it is not the same cases that lose their turn each time.
        chosen.sort(key=lambda item: checksum(f"{day} {item.nodeid}"))
        print(f"\nSHARE of {day}: {len(chosen)} cases, besides {len(items) - len(others)} required ones. Left out:"
              f" {len(short) - len(chosen)} of other days, and {len(others) - len(short)} that are slow or need a release build")
    config.hook.pytest_deselected(items=[item for item in items if item not in chosen])
    items[:] = chosen


def pytest_runtest_setup(item):
    if (until := item.config.getoption("until")) and time.time() + CASE_SECONDS > until:
        pytest.skip("this run has no time left for it")
