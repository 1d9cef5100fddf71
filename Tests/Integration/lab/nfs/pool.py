"""A lab of three libvirt hosts whose guests have their disks on a real NFS server, and speak on a network of their own.

Each host reaches the server through mount.py, and its manager is shown a mount table that calls this NFSv4.2. Neither
the disks nor the guests' network use the cables that the lab cuts. So an isolated host's guests go on with both.
"""

import os
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lab import Broken, Failed, expect, run, within
from lab.boards import ADDRESS
from lab.guest import FileGuest
from lab.pool import EmptyPool
from lab.nfs.client import Session, enter_network
from lab.nfs.server import ganesha
from lab.fencing import FencingPool

HERE = Path(__file__).resolve().parent
DISKS = "/var/lib/libvirt/nfs"
ALL_FRAMES = 3


class NFSPool(FencingPool, EmptyPool):
    needs = ("ganesha.nfsd", "as", "objcopy")
    storage, server, ticks = "NFSv4.2 on nfs-ganesha", ADDRESS, 2

    def before_boot(self):
        self.added, self.frames, self.is_over = [], [], False
        self.export = self.work / "export"
        for folder in (self.export, self.shared):
            folder.mkdir()
        for host in self.machines:
            (self.work / host).mkdir()
            self.spawn(HERE / "mount.py", self.switch, self.server, f"Linux NFSv4.2 {host}", self.work / host, self.work / f"{host}.log")
            within(30, "the stand-in is mounted", (self.work / host).is_mount)

    def after_boot(self):
        self.start_server()
        for words in ("link add guests type bridge", "address add 10.79.0.254/24 dev guests", "link set guests up"):
            run("ip", "-n", self.switch, *words.split())
        for host in self.machines:
            next(path for path in (self.root / host).rglob("lib/images")).with_name("nfs").symlink_to(self.work / host)
        for job in (self.equip_hosts, self.listen):
            threading.Thread(target=job, daemon=True).start()
        run("as", "--32", "-o", self.work / "beacon.o", HERE / "beacon.s")
        run("objcopy", "-O", "binary", "-j", ".text", self.work / "beacon.o", self.shared / "beacon.rom")
        code = (self.shared / "beacon.rom").read_bytes().ljust(511, b"\0")
        (self.shared / "beacon.rom").write_bytes(code + bytes([-sum(code) % 256]))
        super().after_boot()

    def take_down(self):
        self.is_over = True
        super().take_down()

    def start_server(self):
        """The server keeps a list of its clients, and lets them reclaim their locks after a restart."""
        self.server_process = ganesha(self, self.export, grace_seconds=10)

    def restart_server(self):
        self.server_process.kill()
        self.server_process.wait()
        self.start_server()

    def equip_hosts(self):
        """Gives each new boot a bridge to the guests' network, and each new manager its mount table."""
        boots, managers = {}, {}
        while not self.is_over:
            time.sleep(0.3)
            for host in self.machines:
                try:
                    if not Path(f"/proc/{managers.get(host)}").exists():
                        pid = self.pid(host, "holdfast-manager")
                        if boots.get(host) != self.boot_id(host):
                            self.connect(host)
                            boots[host] = self.boot_id(host)
                        device = os.stat(self.work / host).st_dev
                        self.show_mount(host, host, "4.2", self.server, f"{os.major(device)}:{os.minor(device)}")
                        managers[host] = pid
                except (Failed, OSError):
                    continue

    def connect(self, host):
        run("ip", "-n", self.switch, "link", "delete", f"vm-{host}", check=False)
        run("ip", "-n", self.switch, "link", "add", f"vm-{host}", "up", "master", "guests", "type", "veth",
            "peer", "uplink", "netns", f"hfl-{self.name}-{host}")
        for words in ("link add guests up type bridge", "link set uplink up master guests"):
            run("ip", "-n", f"hfl-{self.name}-{host}", *words.split())

    def on_switch(self, make, *arguments):
        """Calls `make` in the switch's network namespace. Its sockets stay there."""
        with ThreadPoolExecutor(1, initializer=enter_network, initargs=[self.switch]) as thread:
            return thread.submit(make, *arguments).result()

    def drop_client(self, host):
        """The server loses the host's locks, as if a stranger had mounted under its name."""
        self.on_switch(Session, self.server, 2, f"Linux NFSv4.2 {host}", "disks", os.urandom(8))

    def listen(self):
        """Notes the time, the last byte of the sender's address and the host of each guest's frame."""
        with self.on_switch(socket.socket, socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ALL_FRAMES)) as tap:
            while not self.is_over:
                frame, (port, _, direction, *_) = tap.recvfrom(14)
                if frame[6:9] == b"\x52\x54\0" and port.startswith("vm-") and direction != socket.PACKET_OUTGOING:
                    self.frames.append((time.time(), frame[11], port[3:]))

    def add_guest(self, name, card="<model type='ne2k_pci'/><rom file='{shared}/beacon.rom'/>", **options):
        """Protects a guest that counts on its disk, and sends frames."""
        number = len(self.added) + 1
        disk = self.export / f"{name}.raw"
        disk.write_bytes(bytes(512 << 10))
        interface = (f"<interface type='bridge'><source bridge='guests'/><mac address='52:54:00:00:00:{number:02x}'/>"
                     f"{card.format(shared=self.shared)}</interface>")
        guest = FileGuest(self, name, interface, disk=disk, **options)
        guest.xml, guest.number = guest.xml.replace(str(self.export), DISKS), number
        guest.content = disk.read_bytes  # The server's lock keeps qemu-img out.
        guest.enter()
        self.added.append(guest)
        return guest

    def is_whole(self):
        expect(super().is_whole() and self.all_vms_run(), "every VM runs")
        expect(self.holdfast("host", "list", "--json").stdout.count("Linux NFSv4.2 ") == len(self.hosts),
               "every host has the guests' bridge and shows its mount")
        return True

    def move(self, name, host):
        if self.vm(name).get("host") != host:
            next(guest for guest in self.added if guest.name == name).stop()
            time.sleep(1)  # The stand-in for the NFS client unlocks a moment later.
            self.holdfast("vm", "start", name, "--host", host)
        self.wait_until_whole()

    def writes(self, guest, outcome="written"):
        """The times and hosts of the guest's writes, oldest first."""
        lines = [(line.split(), host) for host in self.hosts for line in (self.work / f"{host}.log").read_text().splitlines()]
        return sorted((float(words[0]), host) for words, host in lines if words[1:] == [guest.disk.name, outcome])

    def voices(self, guest):
        """The times and hosts of the guest's frames, oldest first."""
        return [(at, host) for at, number, host in list(self.frames) if number == guest.number]

    def check(self):
        super().check()
        for guest in self.added:
            guest.count()
            for what, signs in (("wrote", self.writes(guest)), ("were on the network", self.voices(guest))):
                turns = [sign for before, sign in zip(signs, signs[1:]) if before[1] != sign[1]]
                # No VM moves twice within a second, so hosts that take turns so fast run it at the same time.
                if any(later[0] - earlier[0] < 1 for earlier, later in zip(turns, turns[1:])):
                    raise Broken(f"two copies of {guest.name} {what} in turns")
