"""A lab of three libvirt hosts, for tests that treat guests as operators and backup tools do.

The guests' disks are in one folder that all hosts share. It is a FUSE mount (bindfs), because libvirt migrates a guest only
if its disks are on a file system that it knows as shared. Each guest writes a rising counter to its disk.
"""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
import uuid
from pathlib import Path

HOSTS = ["lab1", "lab2", "lab3"]
PROFILE = "fast"


class Failed(Exception):
    """Something did not happen, which a busy machine can also cause."""


class Broken(Exception):
    """A guest lost data or ran twice."""


def run(*words, check=True, **options):
    result = subprocess.run([str(word) for word in words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                            timeout=400, **options)
    if check and result.returncode:
        raise Failed(f"{' '.join(map(str, words))}: exit status {result.returncode}: {result.stdout}")
    return result


def expect(condition, sentence):
    if not condition:
        raise Failed(sentence)


def within(seconds, sentence, condition):
    """Waits until the condition holds, and returns how long that took."""
    begun, problem = time.monotonic(), ""
    while time.monotonic() - begun < seconds:
        try:
            if condition():
                return time.monotonic() - begun
        except Failed as error:
            problem = f" ({error})"
        time.sleep(0.5)
    raise Failed(f"not within {seconds} s: {sentence}{problem}")


def happens(seconds, condition):
    """Whether the condition comes to hold. A case notes its messages in this way, and judges behaviour first."""
    try:
        within(seconds, "", condition)
    except Failed:
        return False
    return True


def play_cases(known, play, usage):
    """Plays the cases that the command line names, and returns the exit status."""
    cases = {case.__name__: case for case in known}
    if len(sys.argv) < 2 or not set(sys.argv[2:]) <= set(cases):
        print(f"{usage}Cases: {' '.join(cases)}", file=sys.stderr)
        return 64
    sys.stdout.reconfigure(line_buffering=True)
    statuses = []
    for name in sys.argv[2:] or cases:
        print(f"== {name}: {cases[name].__doc__}")
        begun = time.monotonic()
        try:
            play(cases[name], sys.argv[1])
            print(f"  passed in {time.monotonic() - begun:.0f} s")
        except (Failed, Broken) as error:
            print(f"  FAILED: {error}")
            statuses.append(1 if isinstance(error, Broken) else 2)
    return min(statuses, default=0)


class Lab:
    def __init__(self, programs, name):
        self.programs, self.name = Path(programs).resolve(), name
        self.root = Path("/run/holdfast-lab") / name
        self.work = Path("/var/tmp") / f"holdfast-{name}-{os.getpid()}"
        self.shared = self.work / "shared"
        # Hosts that cannot answer questions at the moment.
        self.away = set()
        self.children = []

    def __enter__(self):
        (self.work / "disks").mkdir(parents=True)
        self.mount(self.shared)
        try:
            self.control("up", "--driver", "libvirt", "--profile", PROFILE, "--no-guests")
            self.wait_until_whole(300)
        except BaseException:
            self.__exit__(None, None, None)
            raise
        sector = bytearray((self.root / "lab1/run/boot/vm-db.img").read_bytes())
        sector[509] = 6  # three records a second
        (self.shared / "boot.img").write_bytes(sector)
        return self

    def __exit__(self, kind, *_):
        if kind:
            self.keep_logs()
        self.control("down", check=False)
        for child in self.children:
            child.kill()
            child.wait()
        for name in os.listdir(self.work):
            run("umount", "--lazy", self.work / name, check=False)
        shutil.rmtree(self.work)

    def keep_logs(self):
        for host in HOSTS:
            shutil.copytree(self.root / host / "log", f"{self.work}-logs/{host}", dirs_exist_ok=True)
        print(f"  logs: {self.work}-logs")

    def spawn(self, *words, **options):
        self.children.append(subprocess.Popen([str(word) for word in words], stdout=subprocess.DEVNULL, **options))
        return self.children[-1]

    def mount(self, place):
        place.mkdir()
        self.spawn("bindfs", "-f", "-o", "subtype=glusterfs", self.work / "disks", place)
        within(10, "bindfs is mounted", place.is_mount)

    def control(self, *words, check=True):
        return run(self.programs / "holdfast-lab", *words, "--id", self.name, check=check)

    def holdfast(self, *words, on=None, env=None, **options):
        on = on or next(host for host in HOSTS if host not in self.away)
        environment = {**os.environ, **(env or {}), "HOLDFAST_RUN_DIRECTORY": str(self.root / on / "run")}
        return run(self.programs / "holdfast", *words, env=environment, **options)

    def refuses(self, phrase, *words, **options):
        result = self.holdfast(*words, check=False, **options)
        expect(result.returncode and phrase in result.stdout, f"{words} is refused with '{phrase}': {result.stdout}")

    def virsh(self, host, *words, **options):
        socket = self.root / host / "run/libvirt/libvirt-sock"
        return run("virsh", "-q", "-c", f"qemu+unix:///system?socket={socket}", *words, **options).stdout

    def migration_uri(self, host):
        return re.search('migration-uri = "(.*)"', (self.root / host / "holdfast.toml").read_text())[1]

    def address(self, host):
        return re.search("//(.*):", self.migration_uri(host))[1]

    def on_network(self, host):
        """The words that run a command in a host's network namespace."""
        return "ip", "netns", "exec", f"hfl-{self.name}-{host}"

    def pid(self, host, program):
        pids = run("ip", "netns", "pids", f"hfl-{self.name}-{host}").stdout.split()
        lines = run("ps", "--sort", "start_time", "-o", "pid=,comm=", "-p", ",".join(pids)).stdout.splitlines()
        found = [int(line.split()[0]) for line in lines if line.split()[1] == program[:15]]
        expect(found, f"{program} runs on {host}")
        return found[0]

    def inside(self, host, *words):
        """Runs a command in the mount namespaces of a host's libvirtd and manager."""
        for program in ("libvirtd", "holdfast-manager"):
            run("nsenter", "-m", "-p", "-t", self.pid(host, program), *words)

    def vms(self):
        report = json.loads(self.holdfast("vm", "list", "--json").stdout)
        # With the former key, the cases can also show how an old build fails.
        return report["vms"] if "vms" in report else report["machines"]

    def alerted(self, name, phrase):
        lines = self.holdfast("events", "--last", "1000", "--json").stdout.splitlines()
        return any(f'"{name}"' in line and phrase in line for line in lines)

    def boot_id(self, host):
        return (self.root / host / "boot_id").read_text()

    def power_off(self, host):
        self.control("fault", "power-off", host)
        self.away.add(host)

    def stop_manager(self, host):
        run("kill", "-STOP", self.pid(host, "holdfast-manager"))
        self.away.add(host)

    def hide_libvirt(self, host, peers="0.0.0.0/0"):
        """Keeps other hosts from this host's libvirtd."""
        port = re.search(r":(\d+)/", self.migration_uri(host))[1]
        run(*self.on_network(host), "nft", "add table ip hide; add chain ip hide in { type filter hook input priority 0; };"
            f"add rule ip hide in ip saddr {peers} tcp dport {port} drop")

    def heal(self):
        self.control("fault", "heal")
        for host in self.away:
            within(30, "the manager runs", lambda: run("kill", "-CONT", self.pid(host, "holdfast-manager")))
        self.away.clear()
        self.wait_until_whole()

    def wait_until_whole(self, seconds=120):
        for host in HOSTS:
            within(seconds, f"{host} is protected", lambda: self.holdfast("status", on=host) and self.virsh(host, "uri"))
        within(seconds, "every host takes VMs", lambda: "objection" not in self.holdfast("host", "list", "--json").stdout)


def ganesha(lab, prefix, folder, grace_seconds=0):
    """Exports a folder as /disks over NFSv4; `prefix` enters the server's network namespace."""
    grace = f"Grace_Period = {grace_seconds}" if grace_seconds else "Graceless = true"
    (lab.work / "ganesha.conf").write_text(f"""
        NFS_CORE_PARAM {{ Protocols = 4; Enable_NLM = false; Enable_RQUOTA = false; Enable_UDP = false; }}
        NFSV4 {{ {grace}; RecoveryRoot = {lab.work}/recovery; }}
        NFS_KRB5 {{ Active_krb5 = false; }}
        EXPORT {{ Export_Id = 1; Path = {folder}; Pseudo = /disks; Protocols = 4; Access_Type = RW; Squash = None;
                  SecType = sys; FSAL {{ Name = VFS; }} }}""")
    # An empty /run hides this machine's own portmapper.
    lab.spawn(*prefix, "unshare", "-m", "sh", "-c", "mount -t tmpfs none /run && exec ganesha.nfsd -F "
              f"-f {lab.work}/ganesha.conf -L {lab.work}/ganesha.log -p /run/ganesha.pid")


def disk_xml(path, target="vdb", kind="raw", extra=""):
    return (f"<disk type='file' device='disk'><driver name='qemu' type='{kind}' cache='directsync'/>"
            f"<source file='{path}'/><target dev='{target}' bus='virtio'/>{extra}</disk>")


class Guest:
    """A VM, and everything that was ever seen on its disk."""

    def __init__(self, lab, name, devices="", system="", disk=None, kind="raw", memory=16, machine="pc"):
        self.lab, self.uuid, self.name = lab, str(uuid.uuid4()), name
        self.disk = disk or self.new_disk()
        self.records = {}
        self.xml = f"""<domain type='qemu'><name>{name}</name><uuid>{self.uuid}</uuid><memory unit='MiB'>{memory}</memory>
            <vcpu>1</vcpu><os><type arch='x86_64' machine='{machine}'>hvm</type>{system}</os><features><acpi/></features>
            <devices>{disk_xml(lab.shared / "boot.img", "vda", extra="<readonly/><boot order='1'/>")}
            {disk_xml(self.disk, kind=kind, extra="<boot order='2'/>")}{devices}
            <controller type='usb' model='none'/><memballoon model='none'/></devices></domain>"""

    def new_path(self):
        return self.lab.shared / uuid.uuid4().hex[:8]

    def new_disk(self):
        path = self.new_path()
        path.write_bytes(bytes(512 * 1024))
        return path

    def set_source(self, kind, source):
        """Lets the VM reach its disk in another way than as a file."""
        head, tail = self.xml.split(f"<source file='{self.disk}'/>")
        self.xml = f"'{kind}'".join(head.rsplit("'file'", 1)) + source + tail

    def register(self, *words, **options):
        return self.lab.holdfast("vm", "register", self.name, "--definition", "-", "--ha-restart-priority", "restart", *words,
                                 input=self.xml, **options)

    def start(self, host):
        self.register("--host", host)
        self.wait_until_running()
        expect(self.host == host, f"{self.name} starts on {host}")
        return self

    def create(self, host):
        self.lab.virsh(host, "create", "/dev/stdin", input=self.xml)

    def ask(self, verb, *words, **options):
        return self.lab.holdfast("vm", verb, self.entry["name"], *words, **options).stdout

    def virsh(self, verb, *words, **options):
        return self.lab.virsh(self.host, verb, self.uuid, *words, **options)

    @property
    def entry(self):
        found = [vm for vm in self.lab.vms() if vm.get("uuid", vm["name"]) in (self.uuid, self.name)]
        expect(found, f"the pool has {self.name}")
        return found[0]

    @property
    def host(self):
        host = self.entry.get("host")
        expect(host, f"{self.name} has a host")
        return host

    def emulators(self):
        return run("pgrep", "-f", f"qemu-system.* -uuid {self.uuid}", check=False).stdout.split()

    def says(self, phrase, seconds=60):
        within(seconds, f"{self.name} says '{phrase}'", lambda: phrase in self.entry["note"])

    def wait_until_running(self, besides=None, seconds=90):
        def runs():
            entry = self.entry
            return entry["state"] == "running" and entry["host"] != besides and entry["note"].startswith("runs")
        return within(seconds, f"{self.name} runs", runs)

    def is_recorded(self, text):
        return str(text) in self.ask("definition")

    def wait_until_recorded(self, text):
        return within(20, f"the pool record has {text}", lambda: self.is_recorded(text))

    def stop(self):
        self.ask("stop", "--force")
        within(30, f"{self.name} is off", lambda: self.entry["state"] == "off")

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
        # A copy that stayed near the disk would look like the target of a block copy.
        with tempfile.NamedTemporaryFile() as copy:
            run("qemu-img", "convert", "-U", "-O", "raw", self.disk, copy.name)
            return Path(copy.name).read_bytes()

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

    def check_disk(self):
        """The counter cannot show this: writes to a base image are also seen through its overlay."""
        disks = self.virsh("domblklist")
        if str(self.disk) not in disks:
            raise Broken(f"{self.name} does not run from {self.disk}: {disks}")

    def fail_over(self):
        host = self.host
        self.lab.power_off(host)
        self.wait_until_running(besides=host)
