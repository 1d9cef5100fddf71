"""The manager's code for logical volumes, on two user-mode kernels that share real LVM disks (docs/reference/libvirt.md)."""
import pytest

from lab import run, within
from lab.machines import Bench, UserModeMachine, pack


class LVMBench(Bench):
    needs = ("qemu-img",)


pytestmark = [pytest.mark.kernel, pytest.mark.pool(kind=LVMBench)]


class Host(UserModeMachine):
    def __init__(self, pool, name, number, is_locked):
        self.probe = pool.programs / "holdfast-storage-probe"
        programs = ["/sbin/lvm", "/sbin/lvmlockd", "/usr/sbin/sanlock", "/usr/sbin/wdmd", "/usr/bin/qemu-img", self.probe]
        initrd = pack(pool, "lvm", "dm-mod dm-mirror softdog", programs,
                      "lvm2 lvm2-lockd sanlock libsanlock1 libsanlock-client1 libdevmapper-event1.02.1 libdlm3", "uml")
        # The flag c shares a disk.
        drives = [f"ubd{disk}c={pool.work}/{disk}.img" for disk in "ab"]
        super().__init__(pool, name, number, initrd, *drives)
        settings = (f"activation {{ udev_sync=0 udev_rules=0 monitoring=0 }} devices {{ obtain_device_list_from_udev=0 }}"
                    f" global {{ use_lvmlockd={int(is_locked)} }} local {{ host_id={number} }}")
        self.shell(f"mkdir -p /etc/lvm /run/lvm /run/lock /run/sanlock /var/log; echo '{settings}' >/etc/lvm/lvm.conf; rm -f /etc/lvm/lvmlocal.conf")
        if is_locked:
            self.shell("mkdir -p /dev/shm /run/wdmd; wdmd -G root; sleep 2")
            # A short I/O timeout saves minutes. With 1 s, a lease is shorter than wdmd's 10 s between tests, and wdmd never feeds.
            self.shell("sanlock daemon -w 1 -U root -G root; sleep 2; lvmlockd -g sanlock -o 3; sleep 2")

    def refresh(self, path, kind="raw"):
        return self.shell(f"{self.probe} refresh {path} {kind}")

    def first_word(self, path):
        return self.shell(f"dd if={path} bs=4096 count=1 iflag=direct 2>/dev/null | head -c 4")

    def write(self, path, word):
        self.shell(f"printf {word} | dd of={path} bs=4096 conv=sync,fsync")


def two_hosts(pool, is_locked=False):
    for disk in "ab":
        run("truncate", "-s", "1G", pool.work / f"{disk}.img")
    return Host(pool, "a", 1, is_locked), Host(pool, "b", 2, is_locked)


def test_stale_volumes(pool):
    """One host makes, grows and moves volumes. The other one sees each change only after a refresh."""
    a, b = two_hosts(pool)
    a.shell("lvm vgcreate vg /dev/ubda /dev/ubdb && lvm lvcreate -y -n data -L 8M vg /dev/ubda")
    a.write("/dev/vg/data", "mine")
    b.shell("test ! -e /dev/vg/data")
    b.refresh("/dev/vg/data")
    assert b.first_word("/dev/vg/data") == "mine"

    a.shell("lvm pvmove -i 1 /dev/ubda /dev/ubdb && lvm lvcreate -y -n other -L 8M vg /dev/ubda")
    a.write("/dev/vg/other", "else")
    assert b.first_word("/dev/vg/data") == "else", "without a refresh, the device shows another volume"
    a.shell("lvm lvextend -L 16M vg/data")
    b.refresh("/dev/mapper/vg-data")
    assert (b.first_word("/dev/vg/data"), b.shell("blockdev --getsize64 /dev/vg/data")) == ("mine", str(16 << 20))

    a.shell("lvm lvcreate -y -n base -L 8M vg && lvm lvcreate -y -n top -L 8M vg")
    a.shell("qemu-img create -f qcow2 -F raw -b /dev/vg/base /dev/vg/top && sync")
    assert b.refresh("/dev/vg/top", "qcow2") == "/dev/vg/top /dev/vg/base"
    b.shell("test -e /dev/vg/base")
    assert b.refresh("/dev/ubda") == "/dev/ubda"
    a.shell("lvm lvcreate -y -n new -L 8M vg")
    b.shell(f"{b.probe} contract /dev/vg/new LVMBackend /dev/vg/none")
    b.shell(f"{b.probe} contract /dev/ubda FileBackend /dev/ubdz")


def test_overlays_in_a_volume_group(pool):
    """An active overlay is found under either name of its base, and is the same disk under both."""
    run("truncate", "-s", "64M", pool.work / "a.img", pool.work / "b.img")
    host, prefixes = Host(pool, "a", 1, is_locked=False), ("/dev/my-vg/", "/dev/mapper/my--vg-")
    host.shell("lvm vgcreate my-vg /dev/ubda")
    for name, prefix in zip(("db", "web", "idle"), prefixes * 2):
        host.shell(f"""lvm lvcreate -y -L 4M -n {name} my-vg && lvm lvcreate -y -L 4M -n {name}_top my-vg
            && qemu-img create -f qcow2 -F raw -b {prefix}{name} {prefix}{name}_top && sync""")
    host.shell("lvm lvchange -an my-vg/idle_top")

    def overlays(name):
        return [host.shell(f"{host.probe} overlays {prefix}{name}").split() for prefix in prefixes]

    for name in "db", "web":
        found = overlays(name)
        assert found == [[f"{prefix}{name}_top", found[0][1]] for prefix in prefixes]
        assert overlays(f"{name}_top") == [[], []]
    assert overlays("idle") == [[], []]


def test_under_lvmlockd(pool):
    """Both hosts can hold a volume, as a migration needs. One that another host holds alone is refused with the reason."""
    a, b = two_hosts(pool, is_locked=True)
    a.shell("lvm vgcreate --shared vg /dev/ubda /dev/ubdb && lvm lvcreate -y -an -Zn -n data -L 8M vg", seconds=400)
    # Without udev, LVM makes this node only after lvmlockd has looked for it.
    b.shell("mkdir -p /dev/mapper; ln -s /dev/dm-0 /dev/mapper/vg-lvmlock; lvm vgchange --lock-start", seconds=400)
    a.refresh("/dev/vg/data")
    a.write("/dev/vg/data", "mine")
    b.refresh("/dev/vg/data")
    assert b.first_word("/dev/vg/data") == "mine"
    a.shell("lvm lvcreate -y -n alone -L 8M vg")
    assert "locked by other host" in b.shell(f"{b.probe} refresh /dev/vg/alone raw", check=False) and b.status
    a.shell("lvm lvchange -an vg/alone")
    within(60, "it is free", lambda: b.refresh("/dev/vg/alone"))
