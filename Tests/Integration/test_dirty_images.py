"""virt-install makes qcow2 images with lazy refcounts. After a host's death, QEMU checks all their metadata when it opens them."""

import pytest

from lab import run, within
from lab.commands import shared_mount
from lab.guest import FileGuest
from lab.pool import EmptyPool


class SlowPool(EmptyPool):
    """A scale model: 50 GiB read at 256 KiB/s take as long as 2 TiB at 10 MiB/s, which is 6 ms for each read of 64 KiB."""

    def before_boot(self):
        super().before_boot()
        (self.work / "slow").mkdir()
        self.spawn(*shared_mount(self.work / "disks", self.work / "slow", "--multithreaded", "--read-rate=256k"))
        within(10, "bindfs is mounted", (self.work / "slow").is_mount)


@pytest.mark.pool(kind=SlowPool)
def test_a_long_repair_is_no_hung_start(pool):
    """The repair needs about 100 s, and reads all the time. The pool must let it finish."""
    image = pool.work / "disks/large.qcow2"
    run("qemu-img", "create", "-f", "qcow2", "-o", "lazy_refcounts=on,preallocation=metadata", image, "50G")
    run("qemu-io", "-d", "unmap", "-c", "discard 0 1M", image)  # So that the guest's first write takes a new cluster.
    guest = FileGuest(pool, "large", disk=pool.work / "slow/large.qcow2", kind="qcow2")
    guest.xml = guest.xml.replace("directsync", "none")
    guest.start("lab3")
    within(60, "the image is marked as dirty", lambda: '"dirty-flag": true' in run("qemu-img", "info", "-U", "--output=json", image).stdout)
    pool.power_off("lab3")
    within(90, "the pool says what the start waits for", lambda: "reading or writing its files" in guest.entry["note"])
    print(f"  it runs again after {guest.wait_until_running(besides='lab3', seconds=240):.0f} s")
    assert "start failed" not in guest.history()
