"""A libvirt guest that writes a rising counter to its disk."""

import itertools
import re
import subprocess
import tempfile
import time
import uuid
from functools import partial
from pathlib import Path

from lab.commands import Broken, expect, happens, run, within

# The switch's address on the storage network.
ARRAY = "10.77.1.254"
PORTS = itertools.count(11000)


def disk_xml(path, target="vdb", kind="raw", extra="", cache="directsync"):
    return (f"<disk type='file' device='disk'><driver name='qemu' type='{kind}' cache='{cache}'/>"
            f"<source file='{path}'/><target dev='{target}' bus='virtio'/>{extra}</disk>")


class Guest:
    """A VM, and everything that was ever seen on its disk.

    The disk is on a real NBD server, behind the host's storage cable and its gate. It has no lock, and the checker sees each write.
    """

    is_logged = True
    boot_image = "/var/lib/libvirt/boot/guest.img"

    def __init__(self, pool, name, devices="", system="", disk=None, kind="raw", memory=16, machine="pc"):
        self.pool, self.uuid, self.name = pool, str(uuid.uuid4()), name
        self.disk = disk or self.new_disk()
        self.records = {}
        self.xml = f"""<domain type='qemu'><name>{name}</name><uuid>{self.uuid}</uuid><memory unit='MiB'>{memory}</memory>
            <vcpu>1</vcpu><os><type arch='x86_64' machine='{machine}'>hvm</type>{system}</os><features><acpi/></features>
            <devices>{disk_xml(self.boot_image, "vda", extra="<readonly/><boot order='1'/>", cache="writethrough")}
            {disk_xml(self.disk, kind=kind, extra="<boot order='2'/>")}{devices}
            <controller type='usb' model='none'/><memballoon model='none'/></devices></domain>"""
        if self.is_logged and machine == "pc":
            self.on_ide()
        self.serve_disk()

    @classmethod
    def of_the_lab(cls, pool, name):
        """One of the usual VMs, whose disks the lab has made."""
        return cls(pool, name, disk=pool.root / f"disks/guests/{name}.disk" if cls.is_logged else None)

    def new_disk(self):
        path = self.pool.root / f"disks/guests/{self.uuid[:8]}.disk"
        path.write_bytes(bytes(512 * 1024))
        return path

    def on_ide(self):
        """While a virtio disk hangs, the BIOS spins with interrupts off. On IDE, the guest sleeps meanwhile."""
        self.xml = self.xml.replace("dev='vdb' bus='virtio'", "dev='hda' bus='ide'")
        return self

    def serve_disk(self):
        port, ready = next(PORTS), self.pool.work / f"{self.uuid}.pid"
        self.pool.spawn(*self.pool.on_array, "qemu-nbd", "--persistent", "--shared=0", "-f", "raw",
                        "-p", port, "-x", self.disk.stem, "--pid-file", ready, self.pool.root / "array/shared/guests" / self.disk.name,
                        stderr=subprocess.DEVNULL)
        within(60, "qemu-nbd listens", ready.exists, every=0.05)
        self.set_source("network", f"<source protocol='nbd' name='{self.disk.stem}'><host name='{ARRAY}' port='{port}'/></source>")

    def content(self):
        return Path(self.disk).read_bytes()

    def with_source(self, disk, kind, source):
        """Its text, in which it reaches that disk in another way than as a file."""
        head, tail = self.xml.split(f"<source file='{disk}'/>")
        return f"'{kind}'".join(head.rsplit("'file'", 1)) + source + tail

    def set_source(self, kind, source):
        self.xml = self.with_source(self.disk, kind, source)

    def clone(self, xml=None):
        """The text of another domain on the same disks."""
        return (xml or self.xml).replace(self.uuid, str(uuid.uuid4())).replace(f"<name>{self.name}", f"<name>{self.name}-clone")

    def wait_until_it_sends(self, host):
        log = self.pool.root / f"{host}/libvirt/log/qemu/{self.name}.log"
        within(40, "the migration begins", lambda: "initiating migration" in log.read_text(), every=0.01)

    def enter(self, host="lab1"):
        """The operator defines it, and protects it while it is off. Returns what the command says."""
        return self.pool.protect(self.define(host))

    def restore(self, is_started=False, **options):
        """The pool gets it from a backup, which is the only way for a definition that no host has."""
        memory = int(re.search(r"(\d+)</memory>", self.xml)[1])
        vm = {"name": self.name, "memoryMiB": memory, "priority": "restart", "order": 0, "startDelaySeconds": 0,
              "isStarted": is_started, "definition": self.xml}
        return self.pool.restore([vm], **options)

    def start(self, host):
        """The operator defines and protects it while it is off, and lets the pool start it."""
        self.enter(host)
        self.ask("start", "--host", host)
        self.wait_until_running()
        expect(self.host == host, f"{self.name} starts on {host}")
        self.settles()
        return self

    def define(self, host):
        self.pool.virsh(host, "define", "/dev/stdin", input=self.xml)
        return self

    def protect(self, host, *words):
        """As the README says: an ordinary VM runs, and one command protects it."""
        self.pool.virsh(host, f"define /dev/stdin; start {self.uuid}", input=self.xml)
        result = self.pool.holdfast("vm", "protect", self.name, *words, check=False)
        # With one host, the VM is at risk.
        expect(result.returncode == (3 if "the pool has no other host" in result.stdout else 0), f"vm protect: {result.stdout}")
        return self

    def at_work(self, host):
        """Protects it, and waits until it writes."""
        self.protect(host).wait_until_running()
        self.counts_on()
        return self

    def migrate_by_hand(self, source, target, *flags):
        return self.pool.try_virsh(source, "migrate", self.uuid, "--live", "--p2p", *flags, self.pool.migration_uri(target))

    def defined_on(self):
        hosts = [host for host in self.pool.hosts if host not in self.pool.away]
        return [host for host in hosts if self.uuid in self.pool.virsh(host, "list", "--all", "--persistent", "--uuid")]

    def settles(self, seconds=40):
        """Waits until its home alone has its definition, and returns that host."""
        within(seconds, f"{self.name} is defined on its home only", lambda: self.defined_on() == [self.entry.get("home")])
        return self.entry["home"]

    def migrate(self):
        host = self.host
        self.ask("migrate")
        self.wait_until_running(besides=host)

    def is_off(self):
        return within(30, f"{self.name} is off", lambda: self.entry["state"] == "off" and not self.emulators())

    def power_off_inside(self):
        self.virsh("qemu-monitor-command", "--hmp", "o/h 0x604 0x2000", check=False)

    def create(self, host):
        self.pool.virsh(host, "create", "/dev/stdin", input=self.xml)

    def ask(self, verb, *words, **options):
        return self.pool.holdfast("vm", verb, self.entry["name"], *words, **options).stdout

    def history(self):
        since = ["--since", f"{time.time() - self.pool.begun + 1:.0f}s"] if self.pool.begun else []
        return self.pool.holdfast("history", self.entry["name"], "--steps", *since, check=False).stdout

    def virsh(self, verb, *words, **options):
        return self.pool.virsh(self.entry.get("host") or self.entry["home"], verb, self.uuid, *words, **options)

    @property
    def entry(self):
        found = [vm for vm in self.pool.vms() if vm.get("uuid") == self.uuid]
        expect(found, f"the pool has {self.name}")
        return found[0]

    @property
    def host(self):
        host = self.entry.get("host")
        expect(host, f"{self.name} has a host")
        return host

    def emulators(self):
        return [str(pid) for _, identity, _, pid in self.pool.emulators() if identity == self.uuid]

    def says(self, phrase, seconds=60):
        within(seconds, f"{self.name} says '{phrase}'", lambda: phrase in self.entry["note"])

    def wait_until_running(self, besides=None, seconds=90):
        def runs():
            entry = self.entry
            return entry["state"] == "running" and entry["host"] != besides and entry["note"].startswith("runs")
        return within(seconds, f"{self.name} runs", runs)

    def recorded(self, on=None):
        return "".join(vm["definition"] for vm in self.pool.backup(on)["vms"] if vm["needs"]["uuid"] == self.uuid)

    def is_recorded(self, text):
        return str(text) in self.recorded()

    def wait_until_recorded(self, text):
        return within(20, f"the pool record has {text}", lambda: self.is_recorded(text))

    def stop(self):
        self.ask("stop", "--force")
        within(30, f"{self.name} is off", lambda: self.entry["state"] == "off")

    def count(self):
        """Reads the disk that the guest must use, and returns its highest counter."""
        found = {int(number): life for number, life in re.findall(rb"counter=(\d{10}) run=(\w{16})", self.content())}
        highest = max(found, default=0)
        if highest < max(self.records, default=0) or any(self.records.get(key, life) != life for key, life in found.items()):
            raise Broken(f"{self.name} counted backwards, or wrote a number twice")
        self.records.update(found)
        lives = [self.records[number] for number in sorted(self.records)]
        if sum(one != other for one, other in zip(lives, lives[1:])) >= max(1, len(set(lives))):
            raise Broken(f"two runs of {self.name} wrote in turns")
        return highest

    def counts_on(self, seconds=60):
        before = self.count()
        return within(seconds, f"{self.name} writes to {self.disk}", lambda: self.count() > before)

    def fail_over(self):
        host = self.host
        self.pool.power_off(host)
        self.wait_until_running(besides=host)

    def stays_single(self, seconds):
        """No migration may be under way."""
        if happens(seconds, lambda: len(self.emulators()) > 1):
            raise Broken(f"{self.name} has two emulators: {self.history()}")
        self.count()


class FileGuest(Guest):
    """Its disks are files in the shared folder. They cross no cable, so its host does without the gate."""

    is_logged = False

    @property
    def boot_image(self):
        return self.pool.shared / "boot.img"

    def serve_disk(self):
        pass

    def new_path(self):
        return self.pool.shared / uuid.uuid4().hex[:8]

    def new_disk(self):
        path = self.new_path()
        path.write_bytes(bytes(512 * 1024))
        return path

    def as_volume(self, disk, *hosts):
        """Names a file of the shared folder as a volume of a storage pool, which it starts on these hosts."""
        for host in hosts:
            self.pool.virsh(host, "pool-create-as", "images", "dir", "--target", self.pool.shared)
            self.pool.undoings.append(partial(self.pool.virsh, host, "pool-destroy", "images"))
        return self.with_source(disk, "volume", f"<source pool='images' volume='{disk.name}'/>")

    def without_locks(self):
        """No file lock stops a second emulator. A case about double runs needs this, or a plain `Guest`."""
        self.xml = self.xml.replace("<devices>", f"<devices><emulator>{self.pool.emulator_without_locks}</emulator>")
        return self

    def copy_disk_on(self, host, path=None):
        """Moves its disk without asking the pool where it runs, and returns the old one."""
        stale, self.disk = self.disk, path or self.new_path()
        self.pool.virsh(host, "blockcopy", self.uuid, "vdb", self.disk, "--format", "raw", "--transient-job", "--wait", "--pivot")
        return stale

    def correct_disk(self, stale, kind):
        """Names the right disk with `virsh edit`, on the home that the pool has found for it."""
        within(30, "it has a home that is on", lambda: self.entry["home"] not in self.pool.away)
        self.settles()
        text = re.sub(r"<backingStore .*</backingStore>", "", self.virsh("dumpxml"), flags=re.S)
        head, tail = text.split(str(stale))
        self.xml = re.sub(r"(.*)'(raw|qcow2)'", rf"\1'{kind}'", head, flags=re.S) + str(self.disk) + tail
        self.define(self.entry["home"])

    def snapshot(self, path=None):
        path = path or self.new_path()
        self.virsh("snapshot-create-as", "--disk-only", "--no-metadata", "--diskspec", f"vdb,file={path}")
        self.disk = path

    def copy_disk(self, ending="--pivot", path=None):
        path = path or self.new_path()
        self.virsh("blockcopy", "vdb", path, "--format", "raw", "--transient-job", "--wait", *ending.split())
        if ending:
            self.disk = path
        return path

    def content(self):
        with open(self.disk, "rb") as file:
            if file.read(3) != b"QFI":
                return super().content()
        # A copy that stayed near the disk would look like the target of a block copy.
        with tempfile.NamedTemporaryFile() as copy:
            # qemu-img takes the file's length when it opens it, and reads zeros from a cluster that the guest adds later.
            length = None
            while length != (length := Path(self.disk).stat().st_size):
                run("qemu-img", "convert", "-U", "-O", "raw", self.disk, copy.name)
            return Path(copy.name).read_bytes()

    def check_disk(self):
        """The counter cannot show this: writes to a base image are also seen through its overlay."""
        disks = self.virsh("domblklist")
        if str(self.disk) not in disks:
            raise Broken(f"{self.name} does not run from {self.disk}: {disks}")

    def stays_down(self, phrase, stale):
        """The VM must wait for the operator, and must not touch its `stale` disk."""
        content = stale.read_bytes()
        within(90, f"{self.name} waits, or runs again", lambda: phrase in self.entry["note"] or stale.read_bytes() != content)
        if stale.read_bytes() != content:
            raise Broken(f"{self.name} was started from its stale disk")

    def keeps_off(self, stale, seconds):
        """Watches its old disk until it writes to the right one, or for that long."""
        content, count = stale.read_bytes(), self.count()
        happens(seconds, lambda: stale.read_bytes() != content or self.count() > count + 10)
        if stale.read_bytes() != content:
            raise Broken(f"{self.name} writes to its old disk: {self.history()}")


class LocalGuest(FileGuest):
    """Its disk is a qcow2 overlay in a folder that each host has for itself."""

    def __init__(self, pool, name, host):
        super().__init__(pool, name, disk=f"/var/lib/libvirt/own/{name}.qcow2", kind="qcow2")
        self.disk = pool.root / host / f"libvirt/lib/own/{name}.qcow2"
        self.disk.parent.mkdir(exist_ok=True)
        self.disk.with_suffix(".base").write_bytes(bytes(512 * 1024))
        run("qemu-img", "create", "-f", "qcow2", "-F", "raw", "-b", f"{name}.base", self.disk)
        self.xml = self.xml.replace("directsync", "writethrough")
