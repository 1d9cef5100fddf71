"""A disk is known by what it is, and not by its path or by what a guest writes into it."""

import json

import pytest

from lab import happens, run
from lab.guest import FileGuest, disk_xml
from lab.pool import EmptyPool
from lab.resources import lost_with

pytestmark = pytest.mark.pool(kind=EmptyPool)


@pytest.fixture
def attach(pool):
    """Gives one host an image as a block device, and returns a guest's source. Its path is the same on every host."""
    devices = []

    def attach(host, image):
        devices.append(run("losetup", "--find", "--show", image).stdout.strip())
        link = pool.root / host / "libvirt/lib/mapper/mpatha"
        link.parent.mkdir()
        link.symlink_to(devices[-1])
        return "<source dev='/var/lib/libvirt/mapper/mpatha'/>"
    yield attach
    run("losetup", "--detach", *devices, check=False)


@pytest.mark.pool(hosts=2)
def test_another_lun_under_the_same_name_is_not_written(pool, attach):
    guest, other, content = FileGuest(pool, "san"), pool.work / "other.lun", b"PAYROLL." * 65536
    other.write_bytes(content)
    attach("lab2", other)
    guest.set_source("block", attach("lab1", guest.disk))
    pool.virsh("lab1", "start", guest.define("lab1").uuid)
    pool.protect(guest)
    guest.wait_until_running()
    is_foreseen = happens(20, lambda: "san" in lost_with(pool, "lab1"))
    trial = pool.holdfast("vm", "test-failover", "san", check=False)
    pool.power_off("lab1")
    assert not happens(50, lambda: other.read_bytes() != content), "the VM has overwritten another LUN"
    assert is_foreseen and trial.returncode, f"the pool has promised a failover: {trial.stdout}"
    pool.refuses("has another disk", "vm", "start", "san", "--force")
    assert other.read_bytes() == content, "--force has overwritten another LUN"


@pytest.mark.pool(hosts=2)
def test_a_tool_cannot_make_a_moved_vm_again(pool, attach):
    """Terraform misses its domain on lab1, and makes another one on the same LUN."""
    old = FileGuest(pool, "shop")
    new = FileGuest(pool, "shop", disk=old.disk)
    for host, guest in ("lab1", old), ("lab2", new):
        guest.set_source("block", attach(host, old.disk))
    old.at_work("lab1").migrate()
    old.settles()
    assert not pool.try_virsh("lab1", "start", new.define("lab1").uuid)
    old.counts_on()


def test_a_guest_cannot_keep_another_vm_down(pool):
    guest = FileGuest(pool, "db").start("lab3")
    raw, image, overlay = guest.new_disk(), pool.work / "image", guest.new_path()
    other = FileGuest(pool, "other", devices=disk_xml(raw, "vdc")).start("lab2")
    # This stands for a write of the other guest to its own disk.
    run("qemu-img", "create", "-u", "-f", "qcow2", "-F", "raw", "-b", guest.disk, image, "512k")
    with raw.open("r+b") as disk:
        disk.write(image.read_bytes())
    other.virsh("snapshot-create-as", "--disk-only", "--no-metadata",
                "--diskspec", "vdb,snapshot=no", "--diskspec", f"vdc,file={overlay}")
    other.wait_until_recorded(overlay)
    pool.power_off("lab3")
    assert happens(120, lambda: guest.entry["state"] == "running" and guest.host != "lab3"), guest.entry["note"]


@pytest.mark.pool(shared=True)
def test_one_lun_behind_two_portals_is_one_disk(pool):
    for name, portal in ("first", "127.0.0.1"), ("second", "127.0.0.2"):
        guest = FileGuest(pool, name)
        guest.set_source("network", "<source protocol='iscsi' name='iqn.2026-01.org.example:array/1'>"
                                    f"<host name='{portal}' port='3260'/></source>")
        pool.holdfast("vm", "protect", guest.define("lab1").uuid, check=False)
    assert [vm["name"] for vm in pool.vms()] == ["first"]


@pytest.mark.needs("qemu-img")
def test_a_chain_ends_at_a_raw_base(programs, tmp_path):
    other, base, top = (tmp_path / name for name in ("other-vm.img", "base.img", "top.qcow2"))
    other.write_bytes(bytes(512 * 1024))
    # The guest keeps a qcow2 image on its raw disk. The operator then takes an external snapshot.
    run("qemu-img", "create", "-f", "qcow2", "-F", "raw", "-b", other, base)
    run("qemu-img", "create", "-f", "qcow2", "-F", "raw", "-b", base, top)
    layers = json.loads(run("qemu-img", "info", "--backing-chain", "--output=json", top).stdout)
    assert [layer["filename"] for layer in layers] == [str(top), str(base)]
    assert run(programs / "holdfast-storage-probe", "refresh", top, "qcow2").stdout.split() == [str(top), str(base)]
