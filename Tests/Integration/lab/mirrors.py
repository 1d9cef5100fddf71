"""Two machines with real DRBD, LVM, libvirt and QEMU, and a guest that reports each acknowledged write."""

import base64
import json
import re
import sys
import time

from lab.boards import ADDRESS
from lab.bare import token_in
from lab.commands import TREE, Broken, expect, run, within
from lab.counting_guest import boot_sector, define, emulator_of
from lab.gated_machines import Host, UserModeHost
from lab.linux import unpack
from lab.machines import start_ganesha
from lab.sites import DebianMachine

MODULES = "drbd dm-mod sch_prio sch_netem cls_u32 hmac sha256_generic"
LISTENER = """import socket, time
line = socket.socket(type=socket.SOCK_DGRAM)
line.bind(("", %d))
while True:
    data, (address, port) = line.recvfrom(100)
    for byte in data:
        print(time.time(), f"{address}:{port}", byte, flush=True)"""


def page_commands():
    """Those of docs/start/two-hosts.md, each with the number of its host, in order."""
    blocks = re.findall(r"```sh\n# on (.*?)\n(.*?)```", (TREE / "docs/start/two-hosts.md").read_text(), re.S)
    return [(int(number), command) for where, block in blocks for number in re.findall(r"host(\d)", where) for command in block.splitlines()]


def boot(host):
    """The trials end a host more often than the pool lets it return."""
    host.power_on()
    within(120, f"{host.name} may join", lambda: host.shell("holdfast host clear-hold-out"), every=3)


class ReportingGuest:
    """It uses its disk's write cache. Its serial port leads to the switch, past every cut that a `Pair` makes."""

    def __init__(self, site, name, host, source=None, address=ADDRESS):
        self.name, self.log, port = name, site.work / f"{name}.reports", 9000 + len(site.logged_guests)
        site.spawn("ip", "netns", "exec", site.switch, sys.executable, "-c", LISTENER % port, stdout=open(self.log, "a"))
        site.logged_guests.append(self)
        serial = f"<serial type='udp'><source mode='connect' host='{address}' service='{port}'/></serial>"
        if source:
            define(host, name, "network", source, devices=serial, cache="none")
        else:
            # The size is no multiple of a page or an extent.
            image = f"/var/lib/libvirt/images/{name}.qcow2"
            host.shell(f"""echo {base64.b64encode(boot_sector(3, reports=True, caches=True)).decode()} | base64 -d >/tmp/raw
                && truncate -s 9000960 /tmp/raw && qemu-img convert -O qcow2 /tmp/raw {image}""")
            define(host, name, "file", f"<source file='{image}'/>", driver="qcow2", devices=serial, cache="none")
        host.shell("sync")

    def reports(self):
        """The time, the emulator and the byte of each."""
        return [(float(at), sender, int(byte)) for at, sender, byte in map(str.split, self.log.read_text().split("\n")[:-1])]

    def counters(self):
        """The number of its last acknowledged write. Raises `Broken` if one was lost, or two emulators have written in turns."""
        number, senders = 0, [None]
        for at, sender, byte in self.reports():
            if sender != senders[-1]:
                senders.append(sender)
            # A write can land without its report.
            step = (byte - number) % 256
            if number and not 1 <= step <= 3 or sender in senders[:-1]:
                raise Broken(f"at {time.ctime(at)}, {self.name} on {sender} goes on with the byte {byte} after its write {number}")
            number += step
        return number

    def wait_for_write(self, seconds=120):
        before = self.counters()
        within(seconds, f"{self.name} writes", lambda: self.counters() > before + 3, every=0.2)

    def longest_stall(self, since):
        times = [since] + [at for at, _, _ in self.reports() if at > since]
        return max(later - earlier for earlier, later in zip(times, times[1:]))


class Pair:
    """The pool of docs/start/two-hosts.md. Its hosts are user-mode kernels."""

    address, patience, programs, modules = ADDRESS, 120, ("holdfast",), MODULES

    def __init__(self, site, count=2):
        self.site, self.statefile, self.repairs = site, f"nfs://{self.address}{start_ganesha(site)}", []
        disks = {number: site.work / f"host{number}.volumes" for number in range(1, count + 1)}
        run("truncate", "-s", "256M", *disks.values())
        self.make_hosts(disks)
        self.web = ReportingGuest(site, "web", self.hosts[0], address=self.address)
        self.follow_the_page()
        # The trials pull one plug after the other, and the pool would blame the VM.
        self.hosts[0].shell("holdfast pool set host-crash-window=off")
        self.wait_until_protected()

    def make_host(self, number, disk, *options):
        return UserModeHost(self.site, f"host{number}", number, f"ubdc={disk}", *options, modules=self.modules)

    def make_hosts(self, disks):
        self.hosts = [self.make_host(number, disk) for number, disk in disks.items()]
        for host in self.hosts:
            # These machines have no udev, systemd or polkit.
            host.shell("""tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id;
                echo 'activation { udev_sync=0 udev_rules=0 monitoring=0 }' >/etc/lvm/lvm.conf; vgcreate vg0 ${DISK}c
                && ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key
                && echo 'mkdir /run/sshd; /usr/sbin/sshd' >/etc/lab-boot && . /etc/lab-boot
                && printf 'unix_sock_group = "libvirt"\\nunix_sock_rw_perms = "0770"\\nauth_unix_rw = "none"\\n' >/etc/libvirt/libvirtd.conf && sync && kill -9 $(pidof libvirtd)""")
        for host in self.hosts:
            within(300, "libvirtd answers", lambda: host.shell("virsh uri"), every=2)

    def follow_the_page(self):
        token, count = None, len(self.hosts)
        for number, command in page_commands():
            if not command.startswith(self.programs):
                continue
            command = command.replace("nfs://10.0.0.10/export/holdfast", self.statefile)
            if command.startswith(("apt", "holdfast pool")):
                command += " --yes" + " --allow-softdog" * (self.hosts[0].watchdog == "softdog")
                command += f" --uses {count - 1}" * ("create" in command and count > 2)
            for host in self.hosts[1:] if "join" in command else [self.hosts[number - 1]]:
                text = host.shell(f"echo {token} | " * ("join" in command) + command, check="protect" not in command, seconds=600)
                print(f"{host.name}# {command}\n{text}", flush=True)
                token = token_in(text) or token

    def ask(self, command, on=None):
        host = on or next(host for host in self.hosts if host.is_on())
        text = host.shell(f"holdfast {command} --json 2>/dev/null")
        return json.loads(text[text.index("{"):])

    def mirror(self, on=None):
        used = [mirror for mirror in self.ask("mirror list", on)["mirrors"] if mirror["isUsed"]]
        expect(used, "the mirror is listed")
        return used[0]

    def wait_until_protected(self):
        """Afterwards `first` runs the guest, and `second` has the other copy."""
        def is_protected():
            assert all(host.is_on() for host in self.hosts), "no host is reset without need"
            return all(host.shell("holdfast status") for host in self.hosts)
        within(self.patience, "the pool is protected", is_protected, every=3)
        self.web.wait_for_write()
        mirror = self.mirror()
        self.first, = (host for host in self.hosts if emulator_of(host, "web"))
        self.second, = (host for host in self.hosts if host is not self.first and host.name in [copy["host"] for copy in mirror["copies"]])
        self.minor = mirror["path"].removeprefix("/dev/drbd")
        self.volume = f"vg0/holdfast-{self.minor}"
        for host in self.first, self.second:
            acknowledged = self.web.counters()
            assert self.stored(host) >= acknowledged, f"the copy on {host.name} has every acknowledged write"

    def stored(self, host):
        """The number of the last write on its volume."""
        return int(host.shell(f"dd if=/dev/{self.volume} iflag=direct bs=4096 count=1 status=none | od -An -tu4 -j512 -N4"))

    def drbd(self, host):
        return host.shell(f"grep ^{self.minor}: /proc/drbd")

    def at_switch(self, command):
        run("ip", "netns", "exec", self.site.switch, "sh", "-ec", command)

    def strike(self, fault, repair):
        self.at_switch(fault)
        self.repairs.append(lambda: self.at_switch(repair))

    def cut_mirror(self):
        rules = "for end in sport dport; do ip rule %s ipproto tcp $end 214-341 blackhole; done"
        for host in self.first, self.second:
            host.shell(rules % "add")
            self.repairs.append(lambda host=host: host.is_on() and host.shell(rules % "del", check=False))

    def cut_hosts(self):
        self.strike(*(f"for tap in tap1 tap2; do bridge link set dev $tap isolated {state}; done" for state in ("on", "off")))

    def cut_statefile(self, *hosts):
        for host in hosts:
            self.strike(*(f"ip route {verb} blackhole {host.address}" for verb in ("add", "del")))

    def break_disk(self, host):
        host.shell(f"dmsetup wipe_table /dev/{self.volume}")
        self.repairs.append(lambda: host.is_on() and host.shell(f"lvchange --refresh {self.volume}"))

    def hang_disk(self, host):
        """Requests for both volumes wait, and none fails."""
        each = f"for volume in {self.volume} {self.volume}-meta; do dmsetup %s /dev/$volume; done"
        host.shell(each % "suspend --nolockfs")
        self.repairs.append(lambda: host.is_on() and host.shell(each % "resume", check=False))

    def last_outage(self):
        """Its length in seconds, as the history has it."""
        outage = self.ask("history")["outages"][-1]
        return outage["ended"]["latest"] - outage["began"]["latest"]

    def mend(self):
        while self.repairs:
            self.repairs.pop()()

    def heal(self):
        self.mend()
        for host in self.hosts:
            if not host.is_on():
                host.power_on()
        self.wait_until_protected()


class WireGuardPair(Pair):
    """Debian's kernel under QEMU, because user-mode Linux has no WireGuard. A fourth disk brings the tools."""

    patience = 600

    def make_host(self, number, disk):
        if not (tools := self.site.work / "tools.tar").exists():
            unpack("wireguard-tools", self.site.work, "tools")
            run("tar", "-cf", tools, "-C", self.site.work / "tools", "usr/bin", "etc")
        return Host(self.site, f"host{number}", number, "-drive", f"file={disk},format=raw,if=virtio",
                    "-drive", f"file={tools},format=raw,if=virtio,readonly=on", kernel="full", modules=f"{MODULES} wireguard")


class PackagedPair(Pair):
    """Debian 13 under QEMU, on a `MachineSite`: our package, systemd, udev, AppArmor, a watchdog card and the gate."""

    address, patience, programs = "10.0.0.10", 600, ("holdfast", "apt")

    def make_hosts(self, disks):
        self.at_switch(f"ip address add {self.address}/24 dev br-mgmt")
        self.hosts = [DebianMachine(self.site, f"host{number}", number, "-drive", f"file={disk},format=raw,if=virtio")
                      for number, disk in disks.items()]
        for host in self.hosts:
            host.shell("cd /root && vgcreate vg0 /dev/vdb")
            host.make_key()
