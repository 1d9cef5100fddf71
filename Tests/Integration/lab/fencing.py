"""A pool for the faster ways of recovery (docs/how-to/fence-agents.md): fence agents, and managers that see an NFS mount."""

import ctypes
import os
import time
from contextlib import contextmanager
from datetime import datetime
from pathlib import Path

from lab import Failed, Pool, run, within
from lab.boards import SECRET, toml


class FencingPool(Pool):
    def after_boot(self):
        os.chown(self.work, 0, 0)
        self.work.chmod(0o711)
        self.write_secret("secret", SECRET)
        super().after_boot()

    def other(self, host=None):
        """The next host; without `host`, one that is not the master."""
        return self.hosts[(self.hosts.index(host or self.master()) + 1) % len(self.hosts)]

    def show_mount(self, host, name, version, server, device="0:51"):
        """Shows the host's present manager a host name and the mount table of an NFS client."""
        pid = self.pid(host, "holdfast-manager")
        inner = next(line for line in Path(f"/proc/{pid}/status").read_text().splitlines() if "NSpid" in line).split()[-1]
        table = f"90 22 {device} / /srv/disks rw - nfs4 nas:/disks rw,vers={version},proto=tcp,sec=sys,addr={server}\n"
        for text, place in ((name + "\n", "/proc/sys/kernel/hostname"), (table, f"/proc/{inner}/mountinfo")):
            source = self.work / f"{host}-{Path(place).name}"
            source.write_text(text)
            run("nsenter", "-m", "-p", "-t", pid, "mount", "--bind", source, place)

    def write_secret(self, name, text):
        (self.work / name).touch(mode=0o600)
        (self.work / name).write_text(text + "\n")

    def boards(self, kind, first_port=6231):
        boards = {host: kind(self, host, first_port + row) for row, host in enumerate(self.hosts)}
        for board in boards.values():
            board.wait_until_listening()
        return boards

    def set_agents(self, agents, *settings):
        """Replaces the fence agents."""
        self.set(f"fencing.agent={toml(list(agents))}", *settings)
        self.wait_until_whole()

    def verify(self, *hosts):
        """Proves that the agents of these hosts switch them off."""
        for host in hosts:
            self.holdfast("fence", "verify", host, "--yes", on=self.other(host), timeout=900)
            self.wait_until_whole()

    def restart_managers(self):
        self.restart_manager(*(host for host in self.hosts if host not in self.away))
        self.wait_until_whole()

    @contextmanager
    def hung_loop(self, host):
        """Stops only the main thread of the host's manager, as a hypervisor does that holds a call up."""
        seize, interrupt, detach = 0x4206, 0x4207, 17
        libc, pid = ctypes.CDLL(None, use_errno=True), self.pid(host, "holdfast-manager")
        for request in (seize, interrupt):
            if libc.ptrace(request, pid, None, None) != 0:
                raise Failed(f"ptrace of the manager of {host}: {os.strerror(ctypes.get_errno())}")
        os.waitpid(pid, 0)
        try:
            yield
        finally:
            libc.ptrace(detach, pid, None, None)

    def vm_on(self, host):
        """Makes sure that a VM runs on the host, and returns its name."""
        if not any(vm.get("host") == host for vm in self.vms()):
            self.move("vm-db", host)
        return next(vm["name"] for vm in self.vms() if vm.get("host") == host)

    def wait_until_moved(self, name, host):
        within(120, f"{name} has left {host}", lambda: (vm := self.vm(name))["state"] == "running" and vm["host"] != host)

    def isolate(self, host):
        """The host runs on, and nobody can see that."""
        self.unplug_network(host)
        self.fault("cut-storage", host)

    def unplug_network(self, host):
        self.may_reset(host)
        self.fault("cut-network", host, "--silent")
        self.away.add(host)

    def manager_log(self):
        """The times and texts of the lines that all managers have logged."""
        lines = [line for host in self.hosts for line in self.log(host, "holdfast-manager").splitlines()]
        return [(datetime.fromisoformat(line.split()[0]).timestamp(), line) for line in lines if line[:4].isdigit()]

    def told(self, name, phrase, since=0, seconds=60):
        within(seconds, f"the event {name} says '{phrase}'",
               lambda: any(phrase in event["message"] for event in self.events(name, since)))

    def levels(self, host, on):
        report = self.ask("fence", "list", on=on, check=False)
        return [level for level in report["levels"] if level["host"] == host]

    def first_write(self, name, besides, since):
        """When another host first wrote to the VM's disk, in seconds of the lab's clock after `since`."""
        lines = [line.split() for line in (self.root / "writes/array.log").read_text().split("\n")[:-1]]
        writes = [int(words[0]) / 1e9 for words in lines if words[2] != besides and words[3] == f"{name}.disk"]
        later = [at - since for at in writes if at > since]
        if not later:
            raise Failed(f"no other host has written the disk of {name}")
        return min(later)

    def fail_over(self, host, fault):
        """Returns the seconds from the fault to the view, the certificate and the new copy's first write, and the proof."""
        name = self.vm_on(host)
        wall, clock = time.time(), time.clock_gettime(time.CLOCK_BOOTTIME)
        fault(host)
        self.wait_until_moved(name, host)
        within(30, f"{name} writes", lambda: self.first_write(name, host, clock))
        view, certificate = (self.events(kind, wall)[0] for kind in ("view-adopted", "certified"))
        seconds = [event["wallMilliseconds"] / 1000 - wall for event in (view, certificate)]
        return (*seconds, self.first_write(name, host, clock)), "power" if "DEAD-4" in certificate["message"] else "other"
