"""The libvirt of a lab's hosts.

Disks that are files lie in one folder that all hosts share. It is a FUSE mount (bindfs), because libvirt migrates a guest only
if its disks are on a file system that it knows as shared.
"""

import json
import os
import re
import shutil
import time
import zlib
from pathlib import Path

from lab.base import Lab
from lab.commands import TREE, expect, run, shared_mount, within

# The user and group of the emulators: Debian's libvirt-qemu.
EMULATOR = 64055


class LibvirtLab(Lab):
    needs = ("libvirtd", "virsh", "qemu-system-x86_64", "bindfs", "qemu-img")
    # The pause between two records of a `FileGuest`, in ticks of 55 ms.
    ticks = 9

    def __init__(self, *words, **options):
        super().__init__(*words, **options)
        # What takes back the case's changes of the hosts, before the lab is handed on.
        self.undoings = []

    @property
    def shared(self):
        return self.work / "shared"

    @property
    def emulator_without_locks(self):
        """The emulators' user may not reach the source tree. All labs share one copy, because libvirt probes each new file."""
        script = (TREE / "Tests/Integration/lab/qemu-without-locks").read_bytes()
        copy = Path(f"/var/cache/holdfast-lab/qemu-without-locks-{zlib.crc32(script):x}")
        if not copy.exists():
            (draft := copy.with_suffix(f".{self.name}")).write_bytes(script)
            draft.chmod(0o755)
            draft.replace(copy)
        return copy

    def before_boot(self):
        # Emulators make their sockets here. The disks' folder belongs to root, as on a real host.
        os.chown(self.work, EMULATOR, EMULATOR)
        for folder in self.work / "disks", self.shared:
            folder.mkdir()
        self.spawn(*shared_mount(self.work / "disks", self.shared))
        within(10, "bindfs is mounted", self.shared.is_mount)

    def after_boot(self):
        for host in self.machines:
            within(120, "libvirtd answers", lambda: self.virsh(host, "uri"))
            self.hook(host).parent.mkdir(parents=True)
            shutil.copy(TREE / "integrations/libvirt/holdfast", self.hook(host))
            run("kill", "-HUP", self.pid(host, "libvirtd"))
        sector = bytearray((self.root / "lab1/run/boot/guest.img").read_bytes())
        sector[509] = self.ticks
        (self.shared / "boot.img").write_bytes(sector)

    def hook(self, host):
        return self.root / host / "libvirt/etc/hooks/qemu.d/holdfast"

    def keep_logs(self):
        if self.away < set(self.hosts):
            print(*(self.holdfast(*words, check=False).stdout for words in (["status"], ["vm", "list"])))
        super().keep_logs()

    def emulators(self, of_trials=False):
        """The name, UUID, host and process of each guest's emulator, oldest first; or else those of the trial starts."""
        return [(re.match("guest=(.*),debug", words[words.index("-name") + 1])[1], words[words.index("-uuid") + 1], host, pid)
                for host, pid, words in self.running("qemu-system-x86_64")
                if "-uuid" in words and words[words.index("-name") + 1].startswith("guest=holdfast-test-vm,") == of_trials]

    def guests(self):
        """The host and the process of each VM's newest emulator. A host behind its gate may still have an older one."""
        return {name: (host, pid) for name, _, host, pid in self.emulators()}

    def expect_untouched(self, before, besides=()):
        """`before` is a former answer of `guests`. The VMs of the hosts in `besides` may have restarted."""
        after = self.guests()
        restarted = [vm for vm, (host, _) in before.items() if host not in besides and after.get(vm) != before[vm]]
        expect(not restarted, f"no VM restarts without need: {restarted}")

    def uri(self, host):
        return f"qemu+unix:///system?socket={self.root / host}/run/libvirt/libvirt-sock"

    def virsh(self, host, *words, **options):
        return run("virsh", "-q", "-c", self.uri(host), *words, **options).stdout

    def try_virsh(self, host, *words, **options):
        """Whether it has worked, for commands that the pool may refuse."""
        result = run("virsh", "-q", "-c", self.uri(host), *words, check=False, **options)
        print(f"{time.strftime('%T')} {host}: virsh", *words, f"-> {result.returncode} {result.stdout.strip()}", flush=True)
        return result.returncode == 0

    def restart_libvirtd(self, host):
        old = self.pid(host, "libvirtd")
        run("kill", "-KILL", old)
        within(60, "libvirtd is back", lambda: self.pid(host, "libvirtd") != old and self.virsh(host, "uri"))

    def protect(self, *guests):
        """Exit status 3 says that no other host could start one of them, which many cases intend."""
        result = self.holdfast("vm", "protect", *(guest.uuid for guest in guests), check=False)
        expect(result.returncode in (0, 3), f"vm protect: exit status {result.returncode}: {result.stdout}")
        return result.stdout

    def restore(self, vms, **options):
        """Imports a backup of this pool that has just these VMs."""
        (self.work / "restored.json").write_text(json.dumps({**self.backup(), "vms": vms}))
        return self.holdfast("pool", "import", self.work / "restored.json", "--yes", "--wait", 600, timeout=1800, **options)

    def disable(self):
        self.holdfast("pool", "ha-disable", "--yes")
        within(30, "every host is disarmed", lambda: all(not self.status(host)["fencing"]["isArmed"] for host in self.hosts))
        time.sleep(3)

    def enable(self):
        within(180, "high availability is on", lambda: self.holdfast("pool", "ha-enable"))

    def make_outsider(self, host):
        """The host leaves the pool, and keeps only its libvirt."""
        self.holdfast("pool", "remove", host, "--yes")
        self.hosts.remove(host)
        self.hook(host).unlink()

    def lose_statefile(self, host):
        """The host stays a member, and keeps its guests' disks."""
        self.fault("cut-storage", host, "--error")
        within(60, f"{host} has lost the statefile", lambda: not self.status(host)["statefile"]["isLive"])

    def migration_uri(self, host):
        return self.local_settings(host)["manager"]["migration-uri"]

    def address(self, host):
        return re.search("//(.*):", self.migration_uri(host))[1]

    def inside(self, host, *words):
        """Runs a command in the mount namespaces of a host's libvirtd and manager."""
        for program in ("libvirtd", "holdfast-manager"):
            run("nsenter", "-m", "-p", "-t", self.pid(host, program), *words)

    def beside_libvirt(self, host, *words, **options):
        """Runs a tool for which the host's libvirtd is the local one."""
        return run("nsenter", "-m", "-t", self.pid(host, "libvirtd"), *words, **options)

    def allow_start(self, host, guest):
        self.beside_libvirt(host, "--pid", self.programs / "holdfast", "vm", "allow-start", guest.uuid, "--yes")

    def alerted(self, name, phrase, on=None):
        lines = self.holdfast("events", "--last", "1000", "--json", on=on).stdout.splitlines()
        return any(f'"{name}"' in line and phrase in line and json.loads(line)["wallMilliseconds"] >= self.begun * 1000 for line in lines)

    def stop_manager(self, host):
        run("kill", "-STOP", self.pid(host, "holdfast-manager"))
        self.away.add(host)

    def hide_libvirt(self, host, peers="0.0.0.0/0", verdict="drop"):
        """Keeps other hosts from this host's libvirtd, and from its events on a connection that is open already."""
        port = re.search(r":(\d+)/", self.migration_uri(host))[1]
        self.undoings.append(lambda: run(*self.on_network(host), "nft", "delete table ip hide"))
        run(*self.on_network(host), "nft", "add table ip hide; add chain ip hide in { type filter hook input priority 0; };"
            f"add rule ip hide in ip saddr {peers} tcp dport {port} {verdict};"
            "add chain ip hide out { type filter hook output priority 0; };"
            f"add rule ip hide out ip daddr {peers} tcp sport {port} tcp flags & rst == 0 drop")

    def heal(self):
        run("kill", "-CONT", *(pid for host, pid, _ in self.running("holdfast-manager") if host in self.away), check=False)
        super().heal()
