"""The options and fixtures of the integration suite (docs/internals/lab.md)."""

import os
import shutil
import signal
import threading
from contextlib import ExitStack
from functools import cache
from pathlib import Path

import pytest

from lab import TREE, Broken, Failed, Pool, run
from lab.containers import Containers, cgroup_mount

pytest_plugins = ["lab.selection"]

# The programs that an option of `holdfast-lab up` needs.
SERVERS = {"iscsi": ["tgtd"], "nfs": ["ganesha.nfsd"], "libvirt": ["libvirtd", "virsh", "qemu-system-x86_64"]}
HAS_FAILED = pytest.StashKey()


def pytest_addoption(parser):
    add = parser.getgroup("holdfast").addoption
    add("--programs", default=TREE / ".build/debug", type=Path, help="the folder with Holdfast's programs")
    add("--former-programs", type=Path, help="those of 2.0.0, for the case that leaves that version")
    add("--packages", type=Path, help="the folder debian13 of 'make packages', for test_quick_start.py")
    add("--lab-id", default="it", help="what the ids of this run's labs begin with; at most 9 letters")
    add("--lab", action="append", default=[], metavar="KEY=VALUE",
        help="an option of 'holdfast-lab up' for every pool, such as statefile=nfs or profile=fast")
    add("--bundle", type=Path, help="the output folder of packaging/xcp/build.sh; the XAPI cases then run that bundle")
    add("--faults", type=int, help="how many faults a storm plays")
    add("--seed", type=int, default=1, help="the seed of the storms")


def pytest_configure():
    """After a time limit's SIGTERM, the labs are still judged and taken down."""
    if threading.current_thread() is threading.main_thread():
        signal.signal(signal.SIGTERM, signal.default_int_handler)


@cache
def lab_obstacle():
    if os.geteuid():
        return f"the lab's network namespaces need root, and this is uid {os.geteuid()}"
    if not Path("/dev/fuse").is_char_device():
        return "the lab needs /dev/fuse for its watchdogs and disks, and this machine has none"
    if run("unshare", "--net", "true", check=False).returncode:
        return "this machine refuses a new network namespace (unshare --net); is CAP_SYS_ADMIN dropped?"
    return None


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


@pytest.fixture(scope="session")
def programs(pytestconfig):
    folder = pytestconfig.getoption("programs").resolve()
    if not (folder / "holdfast-lab").exists():
        pytest.fail(f"{folder} has no holdfast-lab; build it, or name another folder with --programs", pytrace=False)
    return folder


@pytest.fixture
def former_programs(pytestconfig):
    return (pytestconfig.getoption("former_programs") or pytest.skip("it needs --former-programs")).resolve()


@pytest.fixture(scope="session")
def lab_id(pytestconfig):
    """Each worker of pytest-xdist has an id of its own."""
    return pytestconfig.getoption("lab_id") + os.environ.get("PYTEST_XDIST_WORKER", "").removeprefix("gw")


@pytest.fixture
def new_pool(request, programs, lab_id):
    """Brings up a lab as the case's `pool` markers say. The nearest marker wins, and the arguments win over all."""
    pools = []

    def bring_up(**arguments):
        options = {}
        for marker in reversed(list(request.node.iter_markers("pool"))):
            options.update(marker.kwargs)
        for word in request.config.getoption("lab"):
            key, value = word.split("=", 1)
            options[key.replace("-", "_")] = value
        if request.node.get_closest_marker("xapi"):
            options["bundle"] = request.config.getoption("bundle")
        options.update(arguments)
        pool = options.pop("kind", Pool)(programs, lab_id + ["", "b", "c"][len(pools)], **options)
        skip_without_lab(pool.options.get("statefile"), pool.options.get("driver"))
        skip_without(*pool.needs)
        pools.append(stack.enter_context(pool))
        return pool

    with ExitStack() as stack:
        yield bring_up
        for pool in pools:
            pool.has_failed = HAS_FAILED in request.node.stash


@pytest.fixture
def pool(new_pool):
    """A running lab. After the case, the checker judges it and it is taken down."""
    return new_pool()


@pytest.fixture
def bundle(pytestconfig):
    if not pytestconfig.getoption("bundle"):
        pytest.skip("it needs the XCP-ng bundle; build it with packaging/xcp/build.sh, and name its folder with --bundle")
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


@pytest.fixture
def play(programs, lab_id):
    """Runs a command of `holdfast-lab` that makes, judges and removes its own lab: `storm`, `outages` or `vm`."""
    def command(*words, minutes=10, prefix=()):
        if "loopback" not in words:
            skip_without_lab(*words)
        lab = [*prefix, programs / "holdfast-lab"]
        try:
            result = run("timeout", "--kill-after=60", f"{minutes}m", *lab, *words, "--id", lab_id,
                         check=False, timeout=None, cwd=TREE)
        finally:
            run(*lab, "down", "--id", lab_id, check=False)
        print(result.stdout)
        if result.returncode == 75:
            pytest.skip(result.stdout.splitlines()[-1])
        if result.returncode:
            sentence = f"holdfast-lab {words[0]}: exit status {result.returncode}: {result.stdout[-1500:]}"
            raise {1: Broken, 2: Failed}.get(result.returncode, AssertionError)(sentence)
        return result.stdout
    return command
