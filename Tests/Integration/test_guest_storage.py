"""Cases with disks that are not plain files: NBD, volumes of storage pools and NFS."""

import subprocess
import time

import pytest

from lab import expect, run, within
from lab.commands import shared_mount
from lab.guest import FileGuest
from lab.pool import EmptyPool
from lab.linux import Linux, make_initrd
from lab.nfs.server import ganesha

pytestmark = pytest.mark.pool(kind=EmptyPool)


def test_nbd_disk(pool):
    """A host that alone cannot reach an NBD server gives its guest up. An outage of the server kills nothing."""
    def serve():
        return pool.spawn(*pool.on_network("lab1"), "qemu-nbd", "--persistent", "--shared=0", "-f", "raw", "-x", "disk",
                         "-b", address, guest.disk, stderr=subprocess.DEVNULL)

    pool.set("on-guest-storage-loss=15s")
    guest, address = FileGuest(pool, "on-nbd").on_ide(), pool.address("lab1")
    server = serve()
    guest.set_source("network", f"<source protocol='nbd' name='disk'><host name='{address}'/></source>")
    guest.start("lab3").counts_on()
    emulator, boot = guest.emulators(), pool.boot_id("lab3")
    server.kill()
    time.sleep(35)
    serve()
    guest.counts_on()
    expect(guest.emulators() == emulator, "an outage of the server kills nothing")
    run(*pool.on_network("lab1"), "nft", "add table ip nbd; add chain ip nbd in { type filter hook input priority 0; };"
        f"add rule ip nbd in ip saddr {pool.address('lab3')} tcp dport 10809 drop")
    cut = time.monotonic()
    guest.says("its last writes may still reach its disk")
    guest.wait_until_running(besides="lab3", seconds=150)
    print(f"  restarted after {time.monotonic() - cut:.0f} s")
    guest.counts_on()
    expect(pool.boot_id("lab3") == boot and f"had lost tcp:{address}:10809" in guest.history(), "lab3 stays up and says why")
    # The killed emulator's last write must not arrive now.
    run(*pool.on_network("lab1"), "nft", "delete table ip nbd")
    within(130, "lab3 has nothing left to send",
           lambda: not run(*pool.on_network("lab3"), "ss", "-Htn", "state", "fin-wait-1", "dport = 10809").stdout)
    guest.counts_on()


def test_volume_disk(pool):
    """A host that has lost a volume gives its guest up, once another host has the volume. Each has its own path."""
    pool.set("on-guest-storage-loss=5s")
    guest = FileGuest(pool, "on-volume")
    guest.set_source("volume", f"<source pool='array' volume='{guest.disk.name}'/>")
    folder = pool.work / "array"
    folder.mkdir()
    paths = [pool.spawn("nsenter", "-m", "-t", pool.pid("lab2", program), *shared_mount(pool.work / "disks", folder))
             for program in ("libvirtd", "holdfast-manager")]
    within(10, "lab2 has the directory", lambda: not pool.inside("lab2", "test", "-e", folder / guest.disk.name))
    pool.virsh("lab2", "pool-create-as", "array", "dir", "--target", folder)
    guest.start("lab2").counts_on()
    emulator, boot = guest.emulators(), pool.boot_id("lab2")
    for path in paths:
        path.kill()
    time.sleep(25)
    expect(guest.emulators() == emulator, "it is not killed while no other host has the volume")
    pool.virsh("lab3", "pool-create-as", "array", "dir", "--target", pool.shared)
    print(f"  restarted {guest.wait_until_running(besides='lab2'):.0f} s after lab3 got the volume")
    guest.counts_on()
    expect(pool.boot_id("lab2") == boot and "had lost volume array/" in guest.history(), "lab2 stays up and says why")


@pytest.mark.kernel
@pytest.mark.needs("ganesha.nfsd")
def test_nfs_lock(pool):
    """A guest writes within 5 s after nfs-ganesha has let go of a dead NFSv4 client's lock."""
    # The lab's hosts open the exported file directly. A Linux VM takes lab3's place as the client that dies.
    disk = pool.work / "export/disk"
    disk.parent.mkdir()
    disk.write_bytes(bytes(512 * 1024))
    server = ganesha(pool, disk.parent, pool.on_network("lab1")).pid
    script = """set -e; ip link set eth0 up; ip address add 10.0.2.15/24 dev eth0
        mount -t nfs4 -o vers=4.2,addr=10.0.2.2,clientaddr=10.0.2.15 10.0.2.2:/disks /mnt
        echo mounted; read line
        qemu-io -f raw /mnt/disk"""
    client = Linux(pool, make_initrd(pool.work, script, "virtio_net nfsv4", ["/usr/bin/qemu-io"]), "-nic", "user,model=virtio")
    client.prints("mounted")
    guest = FileGuest(pool, "on-nfs", disk=disk).start("lab3")
    guest.counts_on()
    pool.power_off("lab3")
    client.press_enter()
    client.prints("qemu-io>")
    client.process.kill()
    died = locked = time.monotonic()
    guest.says("still locked for lab3, which is fenced")
    before = guest.count()
    while "lock:" in run("sh", "-c", f"grep -hs ':{disk.stat().st_ino} ' /proc/{server}/fdinfo/*", check=False).stdout:
        locked = time.monotonic()
        expect(locked - died < 150, "the server lets go of the lock")
        time.sleep(0.1)
    within(30, "it writes", lambda: guest.count() > before)
    delay = time.monotonic() - locked
    print(f"  the server let go {locked - died:.0f} s after the client's death; the guest wrote {delay:.1f} s later")
    expect(delay <= 5 and guest.entry["failures"] == 0, "it writes within 5 s, and no failure is counted")
