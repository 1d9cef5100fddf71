"""Two machines with real DRBD, LVM, libvirt and QEMU, and a guest that reports each acknowledged write."""

import base64
import json
import re
import shutil
import sys
import time

from lab.boards import ADDRESS
from lab.bare import token_in
from lab.commands import TREE, Broken, expect, run, within
from lab.counting_guest import boot_sector, define, emulator_of
from lab.gated_machines import Host, UserModeHost
from lab.linux import linux_kernel, make_initrd, unpack
from lab.machines import start_ganesha
from lab.sites import DebianMachine

MODULES = "drbd dm-mod dm-delay loop sch_prio sch_netem cls_u32 hmac sha256_generic"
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
    within(120, f"{host.name} may join", lambda: host.shell("holdfast host clear-quarantine"), every=3)


class ReportingGuest:
    """It uses its disk's write cache. Its serial port leads to the switch, past every cut that a `Pair` makes."""

    def __init__(self, site, name, host, address=ADDRESS, **disk):
        self.name, self.log, port = name, site.work / f"{name}.reports", 9000 + len(site.logged_guests)
        site.spawn("ip", "netns", "exec", site.switch, sys.executable, "-c", LISTENER % port, stdout=open(self.log, "a"))
        site.logged_guests.append(self)
        self.image = f"/var/lib/libvirt/images/{name}.qcow2"
        self.start(host, f"<serial type='udp'><source mode='connect' host='{address}' service='{port}'/></serial>", **disk)
        host.shell("sync")

    def start(self, host, serial, source=None, size=9000960, data_mebibytes=0):
        """The default size is no multiple of a page or an extent."""
        if source:
            return define(host, self.name, "network", source, devices=serial, cache="none")
        host.shell(f"""echo {base64.b64encode(boot_sector(3, reports=True, caches=True)).decode()} | base64 -d >/tmp/raw
            && truncate -s {size} /tmp/raw && qemu-img convert -O qcow2 /tmp/raw {self.image}""")
        if data_mebibytes:
            host.shell(f"qemu-io -t none -c 'write 1M {data_mebibytes}M' {self.image}")
        define(host, self.name, "file", f"<source file='{self.image}'/>", driver="qcow2", devices=serial, cache="none")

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

    def stalls(self, since, over=3):
        """The pauses of its writes that are longer than so many seconds, up to now."""
        times = [since, *(at for at, _, _ in self.reports() if at > since), time.time()]
        return [later - earlier for earlier, later in zip(times, times[1:]) if later - earlier > over]

    def longest_stall(self, since):
        return max(self.stalls(since, over=0))


class DatabaseGuest(ReportingGuest):
    """Linux with ext4 and SQLite, which reports each commit. Its hosts have its kernel and initrd in /guest."""

    SCRIPT = r"""mount -t ext4 /dev/vda /mnt; exec 3>/dev/ttyS0; stty -F /dev/ttyS0 raw
        sql() { sqlite3 -bail /mnt/commits.db "pragma synchronous = extra; $1"; }
        sql 'create table if not exists commits (number integer primary key, data)'
        [ "$(sql 'pragma integrity_check')" = ok ] || exit
        while number=$(sql 'insert into commits (data) values (randomblob(6000)); select count(*) from commits'); do
            printf "\\$(printf %o $((number % 256)))" >&3
        done"""

    @classmethod
    def pack(cls, archive):
        """Makes the archive that a host unpacks."""
        (folder := archive.with_suffix("")).joinpath("guest").mkdir(parents=True)
        make_initrd(folder, cls.SCRIPT, "virtio_blk crc32c_generic", ["/usr/bin/sqlite3"], "sqlite3").rename(folder / "guest/initrd")
        shutil.copy(linux_kernel(), folder / "guest/kernel")
        run("tar", "-C", folder, "-cf", archive, "guest")

    def start(self, host, serial):
        host.shell(f"rm /tmp/raw; mke2fs -q -t ext4 /tmp/raw 64M && qemu-img convert -O qcow2 /tmp/raw {self.image}")
        define(host, self.name, "file", f"<source file='{self.image}'/>", driver="qcow2", devices=serial, cache="none", mebibytes=128,
               boot="<kernel>/guest/kernel</kernel><initrd>/guest/initrd</initrd>"
                    "<cmdline>console=null cryptomgr.notests no_timer_check mitigations=off</cmdline>")


class Pair:
    """The pool of docs/start/two-hosts.md. Its hosts are user-mode kernels."""

    address, patience, programs, modules = ADDRESS, 120, ("holdfast",), MODULES
    disk_size, make_volume_group = "256M", "vgcreate vg0 ${DISK}c"

    def __init__(self, site, count=2):
        self.site, self.statefile, self.repairs = site, f"nfs://{self.address}{start_ganesha(site)}", []
        disks = {number: site.work / f"host{number}.volumes" for number in range(1, count + 1)}
        run("truncate", "-s", self.disk_size, *disks.values())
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
            host.shell(f"""tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id;
                echo 'activation {{ udev_sync=0 udev_rules=0 monitoring=0 }}' >/etc/lvm/lvm.conf; {self.make_volume_group}
                && ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key
                && echo 'mkdir /run/sshd; /usr/sbin/sshd' >>/etc/lab-boot && mkdir /run/sshd && /usr/sbin/sshd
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
                text = host.shell(self.join(command, token) if "join" in command else command, check="protect" not in command, seconds=600)
                print(f"{host.name}# {command}\n{text}", flush=True)
                token = token_in(text) or token

    def join(self, command, token):
        return f"echo {token} | {command}"

    def ask(self, command, on=None):
        host = on or next(host for host in self.hosts if host.is_on())
        text = host.shell(f"holdfast {command} --json 2>/dev/null")
        return json.loads(text[text.index("{"):])

    def add_mirror(self, name):
        """Mirrors and protects a VM of `first`, and returns the seconds that the move took."""
        self.first.shell(f"holdfast vm protect {name}", check=False)
        begun = time.time()
        self.first.shell(f"holdfast vm move-disk {name} --mirror {self.second.name} --volume-group vg0", seconds=7200)
        return time.time() - begun

    def mirror(self, on=None, vm="web"):
        used = [mirror for mirror in self.ask("mirror list", on)["mirrors"] if mirror["isUsed"] and mirror["vm"] == vm]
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


class EquippedPair(Pair):
    """Its hosts unpack the archive that `pack` makes, from a fourth disk."""

    def make_host(self, number, disk):
        if not (archive := self.site.work / "extra.tar").exists():
            self.pack(archive)
        host = super().make_host(number, disk, f"ubddr={archive}")
        host.shell("tar -C / --keep-directory-symlink --skip-old-files -xf ${DISK}d")
        return host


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
