"""A lab of three hosts whose VMs are processes, with settings that a case adds to every host's configuration."""

import json
import time
from datetime import datetime
from pathlib import Path

from boards import SECRET
from lab import HOSTS, Broken, Failed, Lab, run, within


class Pool(Lab):
    options = ()

    def __init__(self, programs, name, profile):
        super().__init__(programs, name)
        self.profile, self.switch = profile, f"hfl-{name}-sw"

    def __enter__(self):
        self.work.mkdir(parents=True, mode=0o700)
        try:
            self.write_secret("secret", SECRET)
            self.before_boot()
            self.control("up", "--profile", self.profile, *self.options)
            # A bridge borrows a port's MAC address, and changes it when that host loses power. The boards need a fixed one.
            run("ip", "-n", self.switch, "link", "set", "br-mgmt", "address", "02:77:00:00:00:fe")
            self.after_boot()
        except BaseException:
            self.__exit__(None, None, None)
            raise
        self.plain = {host: (self.root / host / "holdfast.toml").read_text() for host in HOSTS}
        return self

    def before_boot(self):
        """Hosts see only the mounts that exist now."""

    def after_boot(self):
        pass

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
        boards = {host: kind(self, host, first_port + row) for row, host in enumerate(HOSTS)}
        for board in boards.values():
            board.wait_until_listening()
        return boards

    def configure(self, agents, fencing=""):
        """Replaces the fence agents, and restarts the managers."""
        entries = "".join(agents)
        for host in HOSTS:
            text = self.plain[host].replace("[fencing]\n", f"[fencing]\n{fencing}\n") + entries
            (self.root / host / "holdfast.toml").write_text(text)
        self.restart_managers()

    def restart_managers(self):
        self.control("fault", "kill-manager", "all")
        time.sleep(1)
        self.wait_until_whole()

    def wait_until_whole(self, seconds=180):
        for host in HOSTS:
            within(seconds, f"{host} is protected", lambda: self.holdfast("status", on=host))
        within(seconds, "every host takes VMs", lambda: "objection" not in self.holdfast("host", "list", "--json").stdout)
        within(seconds, "every VM runs", lambda: all(vm["state"] == "running" for vm in self.vms() if vm["isWantedOn"]))

    def heal(self):
        self.control("fault", "heal")
        self.away.clear()
        self.wait_until_whole()

    def master(self):
        return json.loads(self.holdfast("status", "--json", check=False).stdout)["master"]

    def place(self, host):
        """Makes sure that a VM runs on the host, and returns its name."""
        if not any(vm.get("host") == host for vm in self.vms()):
            self.move("vm-db", host)
        return next(vm["name"] for vm in self.vms() if vm.get("host") == host)

    def move(self, name, host):
        """Starts the VM anew on the host, unless it runs there."""
        if self.vm(name).get("host") != host:
            self.holdfast("vm", "stop", name, "--force")
            within(60, f"{name} is off", lambda: self.vm(name)["state"] == "off")
            time.sleep(1)  # The stand-in for the NFS client unlocks a moment later.
            self.holdfast("vm", "start", name, "--host", host)
        self.wait_until_whole()

    def vm(self, name):
        return next(vm for vm in self.vms() if vm["name"] == name)

    def wait_until_moved(self, name, host):
        within(120, f"{name} has left {host}", lambda: (vm := self.vm(name))["state"] == "running" and vm["host"] != host)

    def isolate(self, host):
        """The host runs on, and nobody can see that."""
        self.unplug_network(host)
        self.control("fault", "cut-storage", host)

    def unplug_network(self, host):
        self.control("fault", "cut-network", host, "--silent")
        self.away.add(host)

    def events(self, name, since=0, on=None):
        """The events of one kind on the hosts that answer, oldest first; `since` is a time of `time.time`."""
        hosts = [on] if on else [host for host in HOSTS if host not in self.away]
        lines = [line for host in hosts for line in self.holdfast("events", "--last", "1000", "--json", on=host).stdout.splitlines()]
        events = [json.loads(line) for line in lines if line.startswith("{")]
        found = [event for event in events if event["name"] == name and event["wallMilliseconds"] >= since * 1000]
        return sorted(found, key=lambda event: event["wallMilliseconds"])

    def manager_log(self, hosts=HOSTS):
        """The times and texts of the lines that all managers have logged."""
        lines = [line for host in hosts for line in (self.root / host / "log/holdfast-manager.log").read_text().splitlines()]
        return [(datetime.fromisoformat(line.split()[0]).timestamp(), line) for line in lines if line[:4].isdigit()]

    def told(self, name, phrase, since=0, seconds=60):
        within(seconds, f"the event {name} says '{phrase}'",
               lambda: any(phrase in event["sentence"] for event in self.events(name, since)))

    def levels(self, host, on):
        report = json.loads(self.holdfast("fence", "list", "--json", on=on, check=False).stdout)
        return [level for level in report["levels"] if level["host"] == host]

    def power(self, host):
        return next(row for row in json.loads(self.control("status", "--json").stdout)["hosts"] if row["name"] == host)["power"]

    def first_write(self, name, besides, since):
        """When another host first wrote to the VM's disk, in seconds of the lab's clock after `since`."""
        logs = [self.root / "writes" / f"{host}.log" for host in HOSTS if host != besides]
        writes = [int(line.split()[0]) / 1e9 for log in logs if log.exists() for line in log.read_text().splitlines() if name in line]
        later = [at - since for at in writes if at > since]
        if not later:
            raise Failed(f"no other host has written the disk of {name}")
        return min(later)

    def judge(self):
        result = self.control("check", check=False)
        if result.returncode:
            raise Broken(result.stdout)
