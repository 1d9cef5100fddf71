"""A plug-in that chooses a part of the cases (docs/internals/lab.md)."""

import os
import time
import zlib
from pathlib import Path

import pytest

# The machine is too slow for all cases; scripts/steps.sh decides that.
IS_SHORT = bool(os.environ.get("HOLDFAST_TEST_SHORT"))
# Seconds that the begun cases and the later steps need. In a short run, the swarms have not ended by then.
RESERVE = 780 if IS_SHORT else 600


def repeats(*values, marks=(), **options):
    """A set of parameters that only `make soak` runs, because it tests the same mechanism as another one."""
    return pytest.param(*values, marks=[pytest.mark.soak, *marks], **options)


def pytest_addoption(parser):
    add = parser.getgroup("holdfast").addoption
    add("--without", type=Path, metavar="FILE", help="leave out the files, functions and cases that this file names")
    add("--part", metavar="K/N", help="only part K of N equal parts of the cases, counted from 0")


def names_of(item):
    return {item.path.name, f"{item.path.name}::{item.originalname}", f"{item.path.name}::{item.name}"}


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config, items):
    chosen = list(items)
    if part := config.getoption("part"):
        index, count = map(int, part.split("/"))
        chosen = [item for item in chosen if zlib.crc32(item.path.name.encode()) % count == index]
    if file := config.getoption("without"):
        names = {line for line in file.read_text().splitlines() if line and not line.startswith("#")}
        # A file whose library is missing has no cases.
        known = {path.name for path in config.rootpath.glob("test_*.py")}.union(*map(names_of, items))
        if unknown := {name.removeprefix("last: ").removeprefix("always: ") for name in names} - known:
            raise pytest.UsageError(f"{file} names cases that do not exist: {', '.join(sorted(unknown))}")
        chosen = [item for item in chosen if not names & names_of(item)]
        for item in chosen:
            is_last, is_always = (any(f"{kind}: {name}" in names for name in names_of(item)) for kind in ("last", "always"))
            if is_last or (IS_SHORT and not is_always):
                item.add_marker("last")
    config.hook.pytest_deselected(items=[item for item in items if item not in chosen])
    items[:] = chosen


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item):
    # Cases that share a lab cost little, and run first.
    is_optional = item.get_closest_marker("last") and not item.get_closest_marker("xdist_group")
    if is_optional and float(os.environ.get("HOLDFAST_TEST_UNTIL", "inf")) - time.time() < RESERVE:
        pytest.skip("this run has no time left for it; see left-out.txt")
