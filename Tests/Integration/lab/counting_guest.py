"""The guest of hosts in containers and emulated machines: one boot sector that counts its writes and its boots."""

import re
import struct
import subprocess
import tempfile
from pathlib import Path

from lab.commands import Broken, run, within

MARK = b"counters"


def boot_sector(ticks, reports=False, caches=False):
    """It writes both counters to the next sector, and then sleeps for so many ticks of 55 ms.

    With `reports`, it repeats a write that fails, and then sends the lowest byte of its number to the serial port.
    With `caches`, it accepts the disk's write cache, as Linux and Windows do. No flush then hides a write that completes too early.
    """
    with tempfile.TemporaryDirectory() as folder:
        run("as", "--32", f"--defsym=TICKS={ticks}", f"--defsym=REPORTS={reports:d}", f"--defsym=CACHES={caches:d}",
            Path(__file__).with_suffix(".s"), cwd=folder)
        run("objcopy", "-O", "binary", "-j", ".text", "a.out", cwd=folder)
        return Path(folder, "a.out").read_bytes()


def make_disk(file):
    file.write_bytes((boot_sector(ticks=3) + bytes(8) + MARK).ljust(1 << 20, b"\0"))
    file.chmod(0o666)
    return file


def counters(file):
    """How often the guest of this disk has written, and how often it has booted."""
    return struct.unpack_from("<II", file.read_bytes(), 512)


def define(host, name, kind, source, emulator="/usr/bin/qemu-system-x86_64", driver="raw", devices="", cache="directsync",
           mebibytes=16, boot=""):
    """Defines and starts a VM, as an operator does before `vm protect`."""
    xml = f"""<domain type='qemu'><name>{name}</name><memory unit='MiB'>{mebibytes}</memory>
        <os><type arch='x86_64' machine='pc'>hvm</type>{boot}</os><features><acpi/></features><devices><emulator>{emulator}</emulator>
        <disk type='{kind}'><driver type='{driver}' cache='{cache}'/>{source}<target dev='vda' bus='virtio'/></disk>
        {devices}<controller type='usb' model='none'/><memballoon model='none'/></devices></domain>"""
    host.run("sh", "-c", f'echo "{xml}" | virsh "define /dev/stdin; start {name}"')


def emulator_of(host, name):
    """The process of the VM on this host; empty if it does not run there."""
    return host.run("pgrep", "-f", f"[g]uest={name},", check=False).stdout


class LoggedGuest:
    """Its disk is on an NBD server at the switch, which has no lock and logs each write. The site judges the log at its end."""

    def __init__(self, site, name, address):
        self.name, self.log, port = name, site.work / f"{name}.writes", 10809 + len(site.logged_guests)
        self.source = f"<source protocol='nbd' name='{name}'><host name='{address}' port='{port}'/></source>"
        self.log.touch()
        disk, at_switch = make_disk(site.work / f"{name}.img"), ("ip", "netns", "exec", site.switch)
        site.spawn(*at_switch, "qemu-nbd", "--persistent", "--shared=0", "--cache=unsafe", "-b", address, "-p", port, "-x", name,
                   "--image-opts", f"driver=blklogwrites,file.filename={disk},log.filename={self.log}", stderr=subprocess.DEVNULL)
        within(30, "qemu-nbd listens", lambda: f":{port} " in run(*at_switch, "ss", "-lnt").stdout)
        site.logged_guests.append(self)

    def start(self, host):
        define(host, self.name, "network", self.source)
        return self

    def protect(self, host):
        self.start(host)
        host.run("holdfast", "vm", "protect", self.name)
        return self

    def counters(self):
        """Its writes and its boots so far. Raises `Broken` if two runs have ever written in turns."""
        log, last = self.log.read_bytes(), (0, 0)
        for mark in re.finditer(MARK, log):
            this = struct.unpack_from("<II", log, mark.start() - 8)
            if this[0] <= last[0] or this[1] < last[1]:
                raise Broken(f"{self.name} has run twice: the write and boot {this} have landed after {last}")
            last = this
        return last

    def boots(self):
        return self.counters()[1]

    def wait_for_write(self, seconds):
        before = self.counters()
        within(seconds, f"{self.name} writes", lambda: self.counters() != before, every=0.2)
