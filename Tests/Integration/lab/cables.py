"""Pools on the layouts of cables that Benchmarks/disturbances.py names, made by an operator's commands."""

import re
import sys
import time
from contextlib import contextmanager
from pathlib import Path

import pytest

from lab.commands import expect, happens, run, within
from lab.pool import Pool

# Carries frames between the taps `near` and `far`, each so many seconds late. Not every kernel has netem.
RELAY = """
import collections, fcntl, os, select, struct, sys, time
ends, queue = [os.open("/dev/net/tun", os.O_RDWR) for _ in "ab"], collections.deque()
for end, name in zip(ends, (b"near", b"far")):
    fcntl.ioctl(end, 0x400454CA, struct.pack("16sH22x", name, 0x1002))
while True:
    for end in select.select(ends, [], [], max(0, queue[0][0] - time.monotonic()) if queue else None)[0]:
        queue.append((time.monotonic() + float(sys.argv[1]), sum(ends) - end, os.read(end, 9999)))
    while queue and queue[0][0] <= time.monotonic():
        try:
            os.write(*queue.popleft()[1:])
        except OSError:
            pass
"""


class OneCable(Pool):
    """The README's quick start: the cable `stor` carries the heartbeats, NFS and the disks. Each host has a small root disk of its own."""

    networks = ["10.77.1.0/24"]
    needs = (*Pool.needs, "mke2fs", "fsfreeze")

    def before_boot(self):
        super().before_boot()
        for host in self.machines:
            run("mke2fs", "-q", "-t", "ext4", "-b", 4096, "-m", 0, self.work / f"{host}.img", "16M")
            run("mount", "--mkdir", "-o", "loop", self.work / f"{host}.img", self.work / host)
            (self.work / host).chmod(0o700)

    def sample(self, host):
        sample = super().sample(host)
        sample["paths"]["state-directory"] = str(self.work / host)
        return sample

    def unplug(self, seconds, *ports):
        for state, pause in ("down", seconds), ("up", 0):
            run("ip", "-n", self.switch, "-force", "-batch", "-", input="".join(f"link set {port} {state}\n" for port in ports), check=False)
            time.sleep(pause)

    @contextmanager
    def dropping(self, *matches):
        """The switch drops these frames, and all carriers stay."""
        nft = "ip", "netns", "exec", self.switch, "nft"
        run(*nft, "add table bridge gap; add chain bridge gap it { type filter hook forward priority -1; };"
            + "".join(f"add rule bridge gap it {match} drop;" for match in matches))
        yield
        run(*nft, "delete table bridge gap")

    @contextmanager
    def queueing(self, port, milliseconds):
        """A round trip over this port takes so long, as on a link that a backup fills. No frame is lost."""
        batch = "ip", "-n", self.switch, "-batch", "-"
        relay = self.spawn("ip", "netns", "exec", self.switch, "chrt", 1, sys.executable, "-c", RELAY, milliseconds / 2000)
        within(20, "the relay runs", lambda: run(*batch, input="link show far"))
        run(*batch, input="link add queue up type bridge\nlink set far up master queue\nlink set near up master br-stor\n"
                          f"link set {port} master queue\n")
        yield
        run(*batch, input=f"link delete queue\nlink set {port} master br-stor\n", check=False)
        relay.kill()
        relay.wait()

    @contextmanager
    def open_vswitch(self, host, port, address):
        """Moves the address to a bridge above `port`."""
        folder = Path("/run/openvswitch")
        if (folder / "db.sock").exists():
            pytest.skip("this machine runs Open vSwitch itself")
        folder.mkdir(exist_ok=True)
        database = self.work / "ovs.db"
        run("ovsdb-tool", "create", database)
        servers = [self.spawn("ovsdb-server", database, f"--remote=punix:{folder}/db.sock")]
        try:
            within(10, "the database answers", lambda: run("ovs-vsctl", "--no-wait", "init"))
            servers.append(self.spawn(*self.on_network(host), "ovs-vswitchd", "--disable-system"))
            # Any news of a link makes the daemon ask the database, just before the bridge exists.
            self.ip(host, "link", "set", port, "alias", "uplink")
            time.sleep(1)
            run("ovs-vsctl", "--timeout=30", "add-br", "ovs0", "--", "set", "bridge", "ovs0", "datapath_type=netdev",
                "--", "add-port", "ovs0", port)
            self.ip(host, "-batch", "-", input=f"address flush dev {port}\naddress add {address} dev ovs0\nlink set ovs0 up\n")
            yield
        finally:
            for server in reversed(servers):
                server.terminate()
                server.wait()
            self.ip(host, "-force", "-batch", "-", input=f"link delete ovs0\naddress replace {address} dev {port}\n", check=False)

    def empty(self, host):
        for vm in self.vms():
            if vm.get("host") == host:
                self.move(vm["name"], "lab1")

    def bridge(self, host):
        """Moves the host's addresses to a new bridge above its cable."""
        number = host[3:]
        self.ip(host, "-batch", "-", input="link add br0 up type bridge\nlink set stor master br0\naddress flush dev stor\n"
                + "".join(f"address add {net}.{number}/24 dev br0\n" for net in ("10.77.1", "10.78.1", "10.78.2")))

    def fill_root_disk(self, host):
        for flags in "append", "append,sync":
            run("dd", "if=/dev/zero", f"of={self.work / host}/filler", "bs=4096", f"oflag={flags}", "conv=notrunc,fsync", check=False)

    def restart_daemons(self, *hosts):
        """What `systemctl restart holdfastd` sends. A daemon may refuse."""
        before = {host: self.daemon_run(host) for host in hosts}
        run("kill", "-HUP", *(self.pid(host, "holdfastd") for host in hosts))
        return happens(25 * len(hosts), lambda: all(self.status(host).get("incarnation", {}).get("nonce", old) != old for host, old in before.items()))

    @contextmanager
    def stalled_root_disk(self, host):
        """Writes wait and reads pass, as on a disk that is busy with an upgrade."""
        run("fsfreeze", "--freeze", self.work / host)
        try:
            yield
        finally:
            run("fsfreeze", "--unfreeze", self.work / host)

    def restart_with_stalled_disk(self, host, seconds):
        """The stall ends so long after the old daemon has begun its exit. A daemon may refuse to exit."""
        with self.stalled_root_disk(host):
            run("kill", "-HUP", self.pid(host, "holdfastd"))
            if exited := happens(25, lambda: "exits for a graceful restart" in self.log(host)):
                time.sleep(seconds)
        return exited


class TwoNetworks(OneCable):
    networks = ["10.77.0.0/24", "10.77.1.0/24"]


class StorageApart(OneCable):
    networks = ["10.77.0.0/24"]


class GatedCable(OneCable):
    """The same with one VM. It is whole only while every host uses the gate."""

    defaults = {**OneCable.defaults, "vms": 1}

    def chatter(self, host):
        """Runs lab/chatter.py in the cgroup of the host's guest, so that it ends with it."""
        emulator = next(pid for *_, place, pid in self.emulators() if place == host)
        group = next(file for file in self.cgroup.rglob("cgroup.procs") if str(emulator) in file.read_text().split())
        group.write_text(str(self.spawn(*self.on_network(host), sys.executable, "-I", Path(__file__).with_name("chatter.py")).pid))

    def is_whole(self):
        return super().is_whole() and are_gated(self)

    def count_frames(self, host):
        """Returns a function that says how many of the guest's frames have come from the host since."""
        nft, port = ("ip", "netns", "exec", self.switch, "nft"), f"iifname stor{host[3:]}"
        run(*nft, "add table bridge seen; delete table bridge seen; add table bridge seen;"
            "add chain bridge seen it { type filter hook prerouting priority -300; };"
            f"add rule bridge seen it {port} udp dport 9 counter; add rule bridge seen it {port} ether saddr 52:54:00:00:00:01 counter")
        return lambda: [int(count) for count in re.findall(r"packets (\d+)", run(*nft, "list table bridge seen").stdout)]


def are_gated(pool):
    status = pool.status()
    expect(all(host.get("isGated") for host in status["hosts"]), f"every host uses the gate: {status['gate']}")
    return True


def cables(pool, state, *hosts):
    lines = "".join(f"link set {link}{host[3:]} {state}\n" for host in hosts for link in ("mgmt", "stor"))
    run("ip", "-n", pool.switch, "-force", "-batch", "-", input=lines, check=False)


def is_isolated(pool, host):
    return "isolatedMilliseconds" in pool.status(host)["gate"]


def screen(pool, host):
    return " ".join(pool.holdfast("status", on=host, check=False).stdout.split())
