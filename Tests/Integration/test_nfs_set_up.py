"""The export, the mount and the bridge of docs/start/one-host-to-a-pool.md as printed, with Debian's own units and nfsd."""

import base64
import re
import time

import pytest

from lab import TREE, run, within
from lab.debian import nfs_system
from lab.linux import make_initrd
from lab.machines import SHELL, Bench, UserModeMachine

pytestmark = [pytest.mark.kernel, pytest.mark.pool(kind=Bench), pytest.mark.needs("debootstrap")]


class Debian(UserModeMachine):
    """systemd on a disk of its own. `prepare` runs before it."""

    network = "10.0.0."

    def __init__(self, pool, name, number, prepare):
        (boot := pool.work / name).mkdir()
        run("mke2fs", "-q", "-t", "ext4", "-d", nfs_system(), disk := boot / "root.img", "1G")
        script = f"""exec sh -c 'mount -t ext4 /dev/ubda /mnt; {prepare}
            ln -sf /dev/null /mnt/etc/systemd/system/systemd-firstboot.service; ({SHELL}) & exec chroot /mnt /lib/systemd/systemd'"""
        super().__init__(pool, name, number, make_initrd(boot, script, "crc32c_generic nfsd nfsv4 bridge", [], kernel="uml"), f"ubd0={disk}")

    def wait_for_boot(self):
        """A mount that still waits for its server does not hold the boot up."""
        self.shell("true")
        within(200, f"{self.name} has booted", lambda: self.shell("chroot /mnt systemctl is-active multi-user.target"), every=3)

    def type(self, commands):
        return self.shell(f"echo {base64.b64encode(commands.encode()).decode()} | base64 -d | chroot /mnt /bin/sh -e && sync")


def block(beginning):
    """The page's block of code that has this line. The lab's Debian has the packages already."""
    blocks = re.findall(r"^```\w+\n(.*?)^```", (TREE / "docs/start/one-host-to-a-pool.md").read_text(), re.M | re.S)
    text, = [text for text in blocks if beginning in text]
    return re.sub(r"^apt install .*\n", "", text, flags=re.M)


def test_the_disks_are_mounted_when_the_nas_comes_last(pool):
    nas = Debian(pool, "nas", 10, "ip address add 10.0.0.10/24 dev eth0")
    host = Debian(pool, "host1", 1, "ip link set eth0 name eno1")
    nas.wait_for_boot()
    nas.type(block("# on the NFS server"))
    host.wait_for_boot()
    host.type(f"cat >/etc/network/interfaces <<END\n{block('auto br0')}END\nifup br0\n{block('/etc/fstab')}")
    nas.type("echo disk >/export/vms/web.img")
    assert host.type("ls /srv/vms /sys/class/net/br0/brif").split()[1::2] == ["web.img", "eno1"]

    for machine in nas, host:
        machine.power_off()
    host.power_on()
    host.wait_for_boot()
    # systemd gives a mount 90 s by default, and mount.nfs tries for two minutes.
    time.sleep(150)
    nas.power_on()
    nas.wait_for_boot()
    within(150, "the host has the disks", lambda: host.type("ls /srv/vms") == "web.img", every=3)
