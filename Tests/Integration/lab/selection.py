"""A plug-in that chooses a part of the cases (docs/internals/lab.md)."""

import time
import zlib
from pathlib import Path

import pytest

# A case without the marker `slow` takes up to about five minutes, and twice as long on a slow machine.
CASE_SECONDS = 10 * 60


def pytest_addoption(parser):
    add = parser.getgroup("holdfast").addoption
    add("--listed", type=Path, metavar="FILE", help="only the cases that this file names, in its order")
    add("--part", metavar="K/N", help="only part K of N equal parts of the cases, counted from 0")
    add("--until", type=int, metavar="SECONDS", help="begin no case that may not end by this time, counted from 1970")


def checksum(text):
    return zlib.crc32(text.encode())


def pytest_collection_modifyitems(config, items):
    chosen = list(items)
    if part := config.getoption("part"):
        index, count = map(int, part.split("/"))
        chosen = [item for item in chosen if checksum(item.nodeid) % count == index]
    if file := config.getoption("listed"):
        names = [line for line in file.read_text().splitlines() if line and not line.startswith("#")]
        by_name = {item.nodeid: item for item in chosen}
        if unknown := [name for name in names if name not in by_name]:
            raise pytest.UsageError(f"{file} names cases that do not exist: {', '.join(unknown)}")
        chosen = [by_name[name] for name in names]
        required = sum(any(map(item.get_closest_marker, ("ci", "quick"))) for item in items)
        print(f"\nLISTED: {len(chosen)} cases, besides {required} required ones. Left out: {len(items) - len(chosen) - required}")
    config.hook.pytest_deselected(items=[item for item in items if item not in chosen])
    items[:] = chosen


def pytest_runtest_setup(item):
    if (until := item.config.getoption("until")) and time.time() + CASE_SECONDS > until:
        pytest.skip("this run has no time left for it")
