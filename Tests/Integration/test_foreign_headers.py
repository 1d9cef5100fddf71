"""A guest cannot hold another VM by a header in its own raw disk (SECURITY.md). The guest here is not protected by the pool."""

import struct

import pytest

from lab import happens, within
from lab.guest import FileGuest
from lab.pool import EmptyPool

pytestmark = pytest.mark.pool(kind=EmptyPool, hosts=2, shared=True)


def write_header(guest, base):
    """Into the first sector, as the guest could: qcow2 version 2, with the name of a backing file."""
    name = str(base).encode()
    with open(guest.disk, "r+b") as disk:
        disk.write(struct.pack(">4sIQIIQ", b"QFI\xfb", 2, 72, len(name), 16, 512 * 1024).ljust(72, b"\0") + name)


@pytest.mark.parametrize("naming", ["volume", "link"])
def test_a_header_of_a_running_neighbour_does_not_stop_a_failover(pool, naming):
    """The neighbour's definition does not name its disk by the plain path."""
    guest, neighbour = FileGuest(pool, "db").at_work("lab2"), FileGuest(pool, "neighbour")
    if naming == "volume":
        neighbour.xml = neighbour.as_volume(neighbour.disk, "lab1")
    else:
        (pool.work / "images").symlink_to(pool.shared)
        neighbour.xml = neighbour.xml.replace(str(neighbour.disk), f"{pool.work}/images/{neighbour.disk.name}")
    neighbour.create("lab1")
    neighbour.counts_on()
    write_header(neighbour, guest.disk)
    within(30, "the pool knows the neighbour", lambda: "neighbour" in str(pool.ask("vm", "list").get("outside")))
    pool.power_off("lab2")
    assert happens(60, lambda: guest.entry.get("host") == "lab1" and guest.emulators()), f"db stays down: {guest.entry['note']}"


def test_a_header_of_a_neighbour_that_is_off_does_not_stop_a_start(pool):
    """Only the neighbour's own host has its definition, and the link in its disk's path."""
    guest, neighbour = FileGuest(pool, "db"), FileGuest(pool, "neighbour")
    (link := pool.root / "lab2/libvirt/lib/neighbour.img").symlink_to(neighbour.disk)
    pool.undoings.append(link.unlink)
    neighbour.xml = neighbour.xml.replace(str(neighbour.disk), "/var/lib/libvirt/neighbour.img")
    neighbour.define("lab2")
    guest.enter("lab1")
    write_header(neighbour, guest.disk)
    guest.ask("start", "--host", "lab1")
    guest.counts_on()
