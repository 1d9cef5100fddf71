"""Hosts with a booted systemd, in containers (systemd-nspawn).

The lab emulates watchdog and sysrq, so nothing can reset this machine. The hosts share /srv and one switch.
"""

import json
import shutil
import subprocess
import tempfile
import time
import uuid
from contextlib import suppress
from pathlib import Path

from lab.commands import expect, run, within
from lab.counting_guest import LoggedGuest
from lab.debian import overlay, remove

# Containers share this machine's kernel. The stand-in is mounted over /proc/sysrq-trigger at boot, and the daemon does
# not start if it can see the real one.
SYSRQ_GUARD = {
    "lab-sysrq.service": """[Unit]
ConditionPathExists=/proc/sysrq-trigger
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/mount --bind /dev/holdfast-sysrq /proc/sysrq-trigger
""",
    "holdfastd.service.d/lab.conf": """[Unit]
Requires=lab-sysrq.service
After=lab-sysrq.service
[Service]
ExecStartPre=/usr/bin/test ! -e /proc/sysrq-trigger -o /proc/sysrq-trigger -ef /dev/holdfast-sysrq
"""}


def cgroup_mount(kind, option=""):
    mounts = map(str.split, Path("/proc/self/mounts").read_text().splitlines())
    return next((Path(mount[1]) for mount in mounts if mount[2] == kind and option in mount[3]), None)


class Host:
    def __init__(self, site, number):
        self.site, self.name, self.address = site, f"lab{number}", f"{site.network}{number}"
        self.hostname = f"{site.hostname}{number}"
        self.folder, self.netns = site.work / self.name, f"hfc-{site.name}-{number}"
        self.root, self.cgroup = self.folder / "root", site.cgroup / self.name
        self.container = None
        # The parts of hardware.log in which it had power.
        self.powered = [slice(0, None)]

    def __repr__(self):
        return self.name

    def make(self, template, nowayout=False):
        """Gives the host its files and its hardware. With `nowayout`, an armed watchdog cannot be stopped."""
        for folder in (self.folder / "dev", self.folder / "log", self.cgroup):
            folder.mkdir(parents=True)
        overlay(template, self.root)
        (self.root / "etc/hostname").write_text(self.hostname + "\n")
        for name in ("etc/machine-id", "var/lib/dbus/machine-id"):
            (self.root / name).unlink(missing_ok=True)
        if (self.root / "etc/libvirt/qemu.conf").exists():
            self.prepare_libvirt()
        units = self.root / "etc/systemd/system"
        (units / "systemd-firstboot.service").symlink_to("/dev/null")
        for name, text in SYSRQ_GUARD.items():
            (units / name).parent.mkdir(exist_ok=True)
            (units / name).write_text(text)
        hardware = self.site.spawn(self.site.programs / "holdfast-lab-host", "hardware", self.site.work, self.name,
                                   log=self.folder / "log/hardware.log", stdin=subprocess.PIPE, bufsize=0)
        if nowayout:
            hardware.stdin.write(b"nowayout\n")
        within(30, f"the hardware of {self} is up", (self.folder / "dev/watchdog").exists)

    def prepare_libvirt(self):
        # A container can give its emulators neither devices nor namespaces, and it has this machine's UUID.
        (self.root / "etc/libvirt/qemu.conf").write_text("namespaces = []\ncgroup_controllers = []\nremember_owner = 0\n")
        (self.root / "etc/libvirt/libvirtd.conf").write_text('host_uuid_source = "machine-id"\n')
        (self.root / "etc/machine-id").write_text(uuid.uuid4().hex + "\n")
        (self.root / "etc/resolv.conf").write_text("")
        run("chroot", self.root, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", "/etc/ssh/ssh_host_ed25519_key")

    def boot(self):
        groups = [self.cgroup]
        if self.site.named_cgroup:
            groups.append(self.site.named_cgroup / self.name)
            groups[-1].mkdir(parents=True, exist_ok=True)
        (self.folder / "boot_id").write_text(f"{uuid.uuid4()}\n")
        enter = "".join(f"echo $$ >{group}/cgroup.procs && " for group in groups)
        self.container = self.site.spawn(
            "sh", "-c", enter + 'exec "$@"', "sh",
            "systemd-nspawn", "-q", "-D", self.root, "--boot", "--register=no", "--keep-unit",
            f"--machine={self.site.name}-{self}", f"--hostname={self.hostname}",
            f"--network-namespace-path=/run/netns/{self.netns}",
            "--console=pipe", "--capability=CAP_IPC_LOCK,CAP_SYS_NICE,CAP_NET_ADMIN", "--system-call-filter=bpf",
            f"--bind={self.site.shared}:/srv",
            f"--bind={self.folder}/dev/watchdog:/dev/watchdog", f"--bind={self.folder}/dev/sysrq:/dev/holdfast-sysrq",
            f"--bind={self.folder}/boot_id:/run/boot_id", log=self.folder / "log/console.log")
        # Units that fail in a container are not Holdfast's.
        within(120, f"{self} boots",
               lambda: self.run("systemctl", "is-system-running", check=False).stdout.strip() in ("running", "degraded"))

    def run(self, *words, **options):
        first = run("pgrep", "-P", self.container.pid, "-x", "systemd").stdout.strip()
        return run("nsenter", "-t", first, "-a", "--", "env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LANG=C.UTF-8",
                   "DEBIAN_FRONTEND=noninteractive", *words, **options)

    def succeeds(self, *words):
        return self.run(*words, check=False).returncode == 0

    def status(self):
        text = self.run("holdfast", "status", "--json", check=False, stderr=subprocess.DEVNULL).stdout
        expect(text.startswith("{"), f"the daemon of {self} answers")
        return json.loads(text)

    def is_member(self):
        return self.status()["phase"] == "member"

    def unit(self, name, key):
        return self.run("systemctl", "show", "-p", key, "--value", name).stdout.strip()

    def journal(self, unit, *words):
        return self.run("journalctl", "--no-pager", "-u", unit, *words).stdout

    def is_on(self):
        return self.container.poll() is None

    def was_reset(self):
        """The stand-in for its watchdog counts on while the host has no power, so that time is left out."""
        text = (self.folder / "log/hardware.log").read_text()
        return any("event reset" in text[part] for part in self.powered)

    def log_length(self):
        return len((self.folder / "log/hardware.log").read_text())

    def end_powered_span(self):
        self.powered[-1] = slice(self.powered[-1].start, self.powered[-1].stop or self.log_length())

    def power_off(self):
        self.end_powered_span()
        run("ip", "-n", self.site.switch, "link", "set", self.name, "down")
        (self.cgroup / "cgroup.kill").write_text("1")

    def power_on(self):
        # The host may have shut down by itself.
        self.end_powered_span()
        self.powered.append(slice(self.log_length(), None))
        run("ip", "-n", self.site.switch, "link", "set", self.name, "up")
        self.boot()


class Containers:
    """A context manager. `programs` is the folder with holdfast-lab-host."""

    network, hostname = "10.90.0.", "lab"

    def __init__(self, programs, name, count):
        self.programs, self.name, self.switch = programs, name, f"hfc-{name}-0"
        self.work = Path("/run/holdfast-lab") / f"{name}-containers"
        self.shared, self.children = self.work / "shared", []
        self.cgroup = cgroup_mount("cgroup2") / f"holdfast-containers-{name}"
        named = cgroup_mount("cgroup", "name=systemd")
        self.named_cgroup = named and named / self.cgroup.name
        self.hosts = [Host(self, number + 1) for number in range(count)]
        self.has_failed, self.resettable, self.logged_guests = False, set(), []

    def new_guest(self, name):
        return LoggedGuest(self, name, f"{self.network}10")

    def may_reset(self, *hosts):
        """Declares that these hosts may reset themselves."""
        self.resettable.update(hosts)

    def __enter__(self):
        self.take_down()
        self.shared.mkdir(parents=True)
        plan = json.loads(Path(__file__).with_name("container-plan.json").read_text())
        plan.update(id=self.name, hostCount=max(2, len(self.hosts)),
                    binaries=self.programs, directory=self.work, cgroup=self.cgroup)
        (self.work / "lab.json").write_text(json.dumps(plan, default=str))
        run("ip", "netns", "add", self.switch)
        run("ip", "-n", self.switch, "link", "add", "switch", "up", "type", "bridge")
        run("ip", "-n", self.switch, "address", "add", f"{self.network}10/24", "dev", "switch")
        for host in self.hosts:
            run("ip", "netns", "add", host.netns)
            run("ip", "-n", self.switch, "link", "add", host, "up", "master", "switch",
                "type", "veth", "peer", "name", "eth0", "netns", host.netns)
            run("ip", "-n", host.netns, "address", "add", f"{host.address}/24", "dev", "eth0")
            for link in ("lo", "eth0"):
                run("ip", "-n", host.netns, "link", "set", link, "up")
        return self

    def __exit__(self, kind, *_):
        try:
            undeclared = [host.name for host in self.hosts if host.container and host.was_reset() and host not in self.resettable]
            if kind or self.has_failed or undeclared:
                self.keep_logs()
            for guest in self.logged_guests:
                guest.counters()
            assert not undeclared, f"the case has not declared the resets of {undeclared} with may_reset"
        finally:
            self.take_down()

    def keep_logs(self):
        logs = Path(tempfile.mkdtemp(prefix=f"holdfast-{self.name}-logs-", dir="/var/tmp"))
        for host in self.hosts:
            if host.container:
                shutil.copytree(host.folder / "log", logs / host.name)
                journal = run("journalctl", "-D", host.root / "var/log/journal", check=False)
                (logs / host.name / "journal.log").write_text(journal.stdout)
        print(f"logs: {logs}")

    def take_down(self):
        with suppress(FileNotFoundError):
            (self.cgroup / "cgroup.kill").write_text("1")
        for child in self.children:
            child.kill()
            child.wait()
        time.sleep(0.5)
        for folder in self.shared, self.work / "export", *(host.folder / name for host in self.hosts for name in ("dev", "root")):
            run("umount", "--lazy", folder, check=False)
        for netns in [self.switch, *(host.netns for host in self.hosts)]:
            run("ip", "netns", "delete", netns, check=False)
        for group in filter(None, (self.cgroup, self.named_cgroup)):
            run("find", group, "-depth", "-type", "d", "-exec", "rmdir", "{}", ";", check=False)
        remove(self.work)

    def spawn(self, *words, log=None, stdin=subprocess.DEVNULL, **options):
        with open(log or self.work / "servers.log", "a") as file:
            self.children.append(subprocess.Popen(list(map(str, words)), stdin=stdin, **{"stdout": file, "stderr": file, **options}))
        return self.children[-1]

    def is_whole(self):
        return all(host.run("holdfast", "status") for host in self.hosts)

    def wait_until_whole(self, seconds=60):
        within(seconds, "the pool is whole", self.is_whole)
