"""The options and fixtures of the integration suite (docs/internals/lab.md)."""

import os
import shutil
import signal
import threading
from collections import Counter
from contextlib import ExitStack
from pathlib import Path

import pytest

from lab import TREE, Pool
from lab.base import SERVERS, lab_obstacle
from lab.containers import Containers, cgroup_mount
from lab.guest import Guest

pytest_plugins = ["lab.selection", "lab.lanes"]

HAS_FAILED, NEXT_CASE = pytest.StashKey(), pytest.StashKey()
# The README's pool. Other values need the option `why`.
USUAL = {"profile": "default", "statefile": "nfs", "guest": Guest, "set": []}
# How many cases with `shared` have each set of options. Too many in one lab would keep a lane busy after the others have ended.
SHAPES, CASES_PER_LAB = Counter(), 12


def pytest_addoption(parser):
    add = parser.getgroup("holdfast").addoption
    add("--programs", default=TREE / ".build-quick/release", type=Path, help="the directory with Holdfast's programs")
    add("--packages", type=Path, help="the directory debian13 of 'make packages', for test_quick_start.py")
    add("--lab-id", default="it", help="what the ids of this run's labs begin with; at most 9 letters")
    add("--lab", action="append", default=[], metavar="KEY=VALUE",
        help="an option for every pool, such as statefile=iscsi or profile=fast")
    add("--bundle", type=Path, help="the output directory of packaging/xcp/build.sh; the XAPI cases then run that bundle")
    add("--faults", type=int, help="how many faults a storm plays")
    add("--seed", type=int, default=1, help="the seed of the storms")


def pytest_configure():
    """After a time limit's SIGTERM, the labs are still judged and taken down."""
    if threading.current_thread() is threading.main_thread():
        signal.signal(signal.SIGTERM, signal.default_int_handler)


def skip_without(*programs):
    if missing := [program for program in programs if not shutil.which(program)]:
        pytest.skip(f"{', '.join(missing)} not installed; 'make integration' installs what the cases need")


def skip_without_lab(*options):
    if reason := lab_obstacle():
        pytest.skip(reason)
    skip_without("ip", "nft", *(program for option in options for program in SERVERS.get(option, [])))


def pytest_runtest_setup(item):
    skip_without(*(program for marker in item.iter_markers("needs") for program in marker.args))


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item):
    if (yield).get_result().failed:
        item.stash[HAS_FAILED] = True


def pytest_runtest_logreport(report):
    """Shows the error of a failed case at once, because the run may go on for an hour."""
    if report.failed and "PYTEST_XDIST_WORKER" not in os.environ:
        print(f"\n{report.longreprtext}", flush=True)


@pytest.fixture(scope="session")
def programs(pytestconfig):
    folder = pytestconfig.getoption("programs").resolve()
    if not (folder / "holdfast-lab").exists():
        pytest.fail(f"{folder} has no holdfast-lab; build it, or name another directory with --programs", pytrace=False)
    return folder


@pytest.fixture(scope="session")
def lab_id(pytestconfig):
    """Each worker of pytest-xdist has an id of its own."""
    return pytestconfig.getoption("lab_id") + os.environ.get("PYTEST_XDIST_WORKER", "").removeprefix("gw")


def pytest_runtest_protocol(item, nextitem):
    item.stash[NEXT_CASE] = nextitem


def options_of(case):
    """The options in a case's `pool` markers. The nearest marker wins."""
    options = {}
    for marker in reversed(list(case.iter_markers("pool"))):
        options.update(marker.kwargs)
    return options


def pytest_itemcollected(item):
    """Cases that share a lab follow each other on one lane."""
    if (options := options_of(item)).get("shared"):
        shape = repr(sorted(options.items()))
        SHAPES[shape] += 1
        item.add_marker(pytest.mark.xdist_group(f"shared-{list(SHAPES).index(shape)}-{(SHAPES[shape] - 1) // CASES_PER_LAB}"))


def lab_of(case):
    return case.get_closest_marker("xdist_group")


def pool_for(case, programs, name, **arguments):
    options = options_of(case) | arguments
    kind = options.pop("kind", Pool)
    named = kind.defaults | options
    if (changed := [key for key, usual in USUAL.items() if named.get(key, usual) != usual]) and "why" not in named:
        pytest.fail(f"the case changes {', '.join(changed)} of the README's pool; add the option why=\"...\"", pytrace=False)
    options |= {key: value for key, value in (word.split("=", 1) for word in case.config.getoption("lab")) if key not in arguments}
    if case.get_closest_marker("xapi"):
        options["bundle"] = case.config.getoption("bundle")
    pool = kind(programs, name, **options)
    skip_without_lab(pool.options["statefile"])
    skip_without(*pool.needs)
    return pool


@pytest.fixture
def new_pool(request, programs, lab_id):
    """Brings up a lab as the case's `pool` markers say. The arguments win over them."""
    pools = []

    def bring_up(**arguments):
        pools.append(stack.enter_context(pool_for(request.node, programs, lab_id + ["", "b", "c"][len(pools)], **arguments)))
        return pools[-1]

    with ExitStack() as stack:
        yield bring_up
        for pool in pools:
            pool.has_failed = HAS_FAILED in request.node.stash


@pytest.fixture(scope="session")
def handed_on():
    """The lab that the last case has left for the next one, with its options."""
    pools = []
    yield pools
    for _, pool in pools:
        pool.take_down()


@pytest.fixture
def pool(request, programs, lab_id, handed_on):
    """A running lab, which the checker judges after the case. With `shared`, a case that has passed hands it on, repaired."""
    case, options = request.node, options_of(request.node)
    if handed_on and handed_on[0][0] != options:
        handed_on.pop()[1].take_down()
    pool = handed_on.pop()[1] if handed_on else pool_for(case, programs, lab_id + "s" * bool(options.get("shared"))).__enter__()
    with ExitStack() as stack:
        stack.push(pool)
        yield pool
        pool.has_failed, following = HAS_FAILED in case.stash, case.stash[NEXT_CASE]
        if options.get("shared") and not pool.has_failed and following and lab_of(following) == lab_of(case):
            pool.hand_on()
            handed_on.append((options, pool))
            stack.pop_all()


@pytest.fixture
def bundle(pytestconfig):
    if not pytestconfig.getoption("bundle"):
        pytest.skip("it needs the XCP-ng bundle; build it with packaging/xcp/build.sh, and name its directory with --bundle")
    return pytestconfig.getoption("bundle").resolve()


@pytest.fixture
def new_containers(request, programs, lab_id):
    """Makes the network of this many container hosts, and removes the hosts after the case."""
    skip_without_lab()
    skip_without("debootstrap", "systemd-nspawn")
    if not cgroup_mount("cgroup2"):
        pytest.skip("no cgroup v2 is mounted")
    sites = []

    def bring_up(count, kind=Containers):
        sites.append(stack.enter_context(kind(programs, lab_id, count)))
        return sites[-1]

    with ExitStack() as stack:
        yield bring_up
        for site in sites:
            site.has_failed = HAS_FAILED in request.node.stash
