"""Set-ups from public reports.

All chosen cases share one lab and one power loss, so `-k` makes a run smaller. Each case is a generator. It sets itself up and
yields its guests, which are then started on lab1 and protected. After lab1's death it goes on, and judges. The rule is always
the same: the pool either keeps its promise, or says beforehand that it cannot.
"""

import struct
import time
from contextlib import ExitStack
from pathlib import Path

import pytest

from lab.commands import happens
from lab.guest import FileGuest, disk_xml
from lab.resources import add, lost_with, with_arguments
from lab.site import Site

pytestmark = pytest.mark.xdist_group("reports")
CASES = {}


def case(function):
    CASES[function.__name__] = function
    return function


# --- Kind: the same path is taken for the same data.

@case
def shared_folder_below_a_missing_mount(pool):
    (pool.shared / "documents").mkdir()
    (pool.shared / "documents/letter").touch()
    pool.inside("lab2", "mount", "-t", "tmpfs", "none", pool.shared / "documents")
    guest = FileGuest(pool, "files", "<filesystem><driver type='virtiofs'/><binary path='/usr/lib/qemu/virtiofsd'/>"
                  f"<source dir='{pool.shared}/documents'/><target dir='documents'/></filesystem>")
    add(guest, top="<memoryBacking><source type='memfd'/><access mode='shared'/></memoryBacking>")
    yield [guest]
    assert "files" not in pool.running_on("lab2"), "it runs on an empty directory of lab2's own"
    pool.keeps_promise(guest)


# --- Kind: the record follows something that is not the VM's.

@case
def transient_disk(pool):
    guest = FileGuest(pool, "kiosk")
    add(guest, disk_xml(guest.new_disk(), "vdc", extra="<transient/>"))
    yield [guest]
    pool.keeps_promise(guest)
    disks = guest.virsh("domblklist")
    assert disks.count("TRANSIENT") <= 1, f"it builds on the overlay that it should have thrown away: {disks}"


# --- Kind: each VM fits, but not all of them together.

@case
def huge_pages_for_one_of_two(pool):
    """The hosts share a kernel: lab1's VMs use 16 pages, which go with it, and lab2 has 12."""
    pages = Path("/sys/kernel/mm/hugepages/hugepages-2048kB/nr_hugepages")
    if not pages.exists() or pages.read_text() != "0\n":
        pytest.skip("this machine has no huge pages, or uses them itself")
    pool.cleanup.callback(pages.write_text, "0")
    pages.write_text("28")
    pool.at_death.append(lambda: pages.write_text("12"))
    guests = [FileGuest(pool, f"huge{number}") for number in (1, 2)]
    for guest in guests:
        add(guest, top="<memoryBacking><hugepages><page size='2' unit='M'/></hugepages><source type='memfd'/></memoryBacking>")
    yield guests
    pool.keeps_promise(*guests)


# --- Kind: a need that nobody looks for counts as met.

@case
def ignition_file_in_an_argument(pool):
    pool.own("lab1", path := "/var/lib/libvirt/node.ign").write_text("{}")
    guest = with_arguments(FileGuest(pool, "coreos"), "-fw_cfg", f"name=opt/com.coreos/config,file={path}")
    yield [guest]
    pool.keeps_promise(guest)


@case
def console_log_in_a_folder_of_its_own(pool):
    pool.own("lab1", path := "/var/log/libvirt/qemu/serial/builder.log")
    guest = FileGuest(pool, "builder", f"<serial type='file'><source path='{path}'/></serial>")
    yield [guest]
    pool.keeps_promise(guest)


@case
def virtiofsd_not_installed(pool):
    (pool.shared / "media").mkdir()
    pool.inside("lab2", "mount", "-t", "tmpfs", "none", "/usr/share/qemu/vhost-user")
    guest = FileGuest(pool, "media", f"<filesystem><driver type='virtiofs'/><source dir='{pool.shared}/media'/><target dir='media'/></filesystem>")
    add(guest, top="<memoryBacking><source type='memfd'/><access mode='shared'/></memoryBacking>")
    yield [guest]
    pool.keeps_promise(guest)


# --- Needs that were always checked.

@case
def ignition_file_in_sysinfo(pool):
    pool.own("lab1", path := "/var/lib/libvirt/other.ign").write_text("{}")
    guest = FileGuest(pool, "flatcar")
    add(guest, top=f"<sysinfo type='fwcfg'><entry name='opt/com.coreos/config' file='{path}'/></sysinfo>")
    yield [guest]
    pool.keeps_promise(guest)


@case
def direct_kernel_boot(pool):
    # A multiboot header, then a halt.
    kernel = struct.pack("<8I", 0x1BADB002, 1 << 16, 0xE4514FFE, 1 << 20, 1 << 20, 0, 0, (1 << 20) + 32) + b"\xfa\xf4\xeb\xfd" + bytes(8192)
    for place in pool.own("lab1", "/var/lib/libvirt/kernel"), pool.shared / "kernel":
        place.write_bytes(kernel)
    yield [FileGuest(pool, "own-kernel", system="<kernel>/var/lib/libvirt/kernel</kernel>"),
           FileGuest(pool, "nas-kernel", system=f"<kernel>{pool.shared}/kernel</kernel>")]
    assert "own-kernel" in pool.lost and "nas-kernel" in pool.running_on("lab2")


@case
def guest_cluster_on_a_shared_disk(pool):
    (pool.shared / "quorum").write_bytes(bytes(65536))
    first, second = (FileGuest(pool, name, disk_xml(pool.shared / "quorum", "vdc", extra="<shareable/>")) for name in ("node1", "node2"))
    second.protect("lab2")
    yield [first]
    assert {"node1", "node2"} <= pool.running_on("lab2")


@pytest.fixture(scope="module")
def played(request, programs, lab_id):
    chosen = [item.callspec.params["name"] for item in request.session.items if item.originalname == "test_after_a_power_loss"]
    with ExitStack() as cleanup, Site(programs, lab_id, hosts=2) as pool:
        pool.cleanup, pool.at_death, cases, names = cleanup, [], {}, []
        for name in chosen:
            try:
                cases[name] = CASES[name](pool)
                for guest in next(cases[name]):
                    pool.virsh("lab1", "start", guest.define("lab1").name)
                    names.append(guest.name)
            except (Exception, pytest.skip.Exception) as error:
                cases[name] = error
        pool.show("vm", "protect", *names)
        for name in {"coreos", "builder", "media"} & set(names):
            pool.show("vm", "test-failover", name)
        # A case also passes if the pool promises nothing, so the pool gets time to copy and to check.
        time.sleep(15)
        for words in "pool check --vms", "host what-if lab1", "host maintenance on lab1 --dry-run", "vm list", "status":
            pool.show(*words.split())
        pool.lost = lost_with(pool, "lab1")
        pool.power_off("lab1")
        for action in pool.at_death:
            action()
        happens(60 + 4 * len(names), lambda: time.sleep(3) or pool.running_on("lab2") >= set(names) - pool.lost)
        time.sleep(10)
        pool.show("vm", "list")
        yield cases


@pytest.mark.parametrize("name", list(CASES))
def test_after_a_power_loss(played, name):
    if isinstance(played[name], BaseException):
        raise played[name]
    next(played[name], None)
