"""The pool promises only what it can keep, also when a host is sick but alive, or time alone breaks a proof."""

import fcntl
import os
import struct
import subprocess

import pytest

from lab import run, within
from lab.bare import BarePool, token_in
from lab.guest import FileGuest, Guest
from lab.pool import EmptyPool

pytestmark = pytest.mark.pool(kind=EmptyPool, hosts=2)


def shows(pool, code, on=None, seconds=90):
    within(seconds, f"the status has {code}", lambda: any(one["code"] == code for one in pool.conditions(on)), every=2)
    print(pool.holdfast("status", on=on, check=False).stdout)


def stays_down(pool, host, **options):
    return {loss["vm"]: loss["reason"] for loss in pool.ask("host", "what-if", host, check=False, **options)["losses"]}


@pytest.mark.pool(hosts=3)
def test_a_vm_that_crashes_its_hosts_is_held(pool):
    guest = Guest(pool, "db").at_work("lab2")
    for _ in range(3):
        within(90, "db runs", lambda: "db" in pool.guests())
        guest.counts_on()
        pool.fault("reset", pool.guests()["db"][0])
        within(10, "db is gone", lambda: "db" not in pool.guests())
    guest.says("it may crash its hosts", 90)
    pool.wait_until_whole()
    shows(pool, "vm-halted")
    assert not guest.emulators()
    guest.ask("start")
    guest.counts_on()


def test_a_disk_that_a_host_serves(pool):
    guest, address = FileGuest(pool, "db"), pool.address("lab1")
    pool.spawn(*pool.on_network("lab1"), "qemu-nbd", "--persistent", "--shared=0", "-f", "raw", "-x", "disk", "-b", address, guest.disk,
               stderr=subprocess.DEVNULL)
    guest.set_source("network", f"<source protocol='nbd' name='disk'><host name='{address}'/></source>")
    pool.virsh("lab2", f"define /dev/stdin; start {guest.uuid}", input=guest.xml)
    said = pool.holdfast("vm", "protect", "db", check=False)
    assert said.returncode == 3 and "db stops when lab1 fails" in said.stdout
    shows(pool, "host-serves-disk")
    assert stays_down(pool, "lab1") == {"db": "lab1 serves its disk"}
    pool.refuses("lab1 serves disks of db", "host", "maintenance", "on", "lab1")
    pool.set(f"floating-addresses={address}")
    within(30, "an address that moves is believed", lambda: not stays_down(pool, "lab1"))


class ServedByLab1(BarePool):
    """lab1 relays the NFS server's ports, so the statefile has its address and dies with it."""

    def place(self, host):
        return super().place(host).replace("10.78.1.100", "10.78.1.1")


@pytest.mark.needs("socat")
@pytest.mark.pool(kind=ServedByLab1)
def test_a_statefile_that_a_host_serves(pool):
    for port in 111, 2049, 20048:
        pool.spawn(*pool.on_network("lab1"), "socat", f"TCP-LISTEN:{port},fork,nodelay", f"TCP:10.78.1.100:{port},lowport,nodelay")
    created = run(*pool.create_command()).stdout
    assert "this host itself serves the statefile" in created and "about 15 s after their host dies" in created
    pool.hosts = ["lab1"]
    pool.join("lab2", token_in(created))
    shows(pool, "host-serves-statefile", on="lab2")
    pool.virsh("lab2", "start", Guest(pool, "db").define("lab2").uuid)
    pool.refuses("db is in the pool, but not protected", "vm", "protect", "db")
    assert "serves the statefile" in stays_down(pool, "lab1")["db"]


@pytest.mark.pool(shared=True)
def test_a_guest_that_never_reaches_its_agent(pool):
    guest = Guest(pool, "shop", "<channel type='unix'><target type='virtio' name='org.qemu.guest_agent.0'/></channel>").protect("lab1")
    guest.ask("set", "guest-heartbeat=10s", "ready-timeout=5s")
    shows(pool, "guest-agent-missing")


@pytest.mark.pool(hosts=3)
def test_lost_packets_and_a_missing_address(pool):
    run(*pool.on_network("lab3"), "nft", "add table ip loss; add chain ip loss in { type filter hook input priority 0; };"
        "add rule ip loss in meta l4proto udp numgen inc mod 5 == 0 drop")
    within(90, "lab3 is named", lambda: [one["hosts"] for one in pool.conditions() if one["code"] == "packet-loss"] == [["lab3"]], every=2)
    run(*pool.on_network("lab3"), "ip", "address", "flush", "to", pool.address("lab3"))
    shows(pool, "address-missing", seconds=30)


@pytest.mark.needs("openssl")
def test_the_certificate_of_the_consoles_expires(pool):
    """Running guests go on, but QEMU starts no new one."""
    def sign(days):
        run("openssl", "x509", "-new", "-subj", "/CN=server", "-CA", "ca-cert.pem", "-CAkey", "server-key.pem",
            "-force_pubkey", "public.pem", "-days", days, "-out", "server-cert.pem", cwd=pool.work)

    run("openssl", "req", "-x509", "-nodes", "-subj", "/CN=ca", "-keyout", "server-key.pem", "-out", "ca-cert.pem", cwd=pool.work)
    run("openssl", "pkey", "-in", "server-key.pem", "-pubout", "-out", "public.pem", cwd=pool.work)
    (pool.work / "server-key.pem").chmod(0o644)
    sign(1)
    pool.inside("lab2", "sh", "-c", f"""printf 'vnc_tls = 1\nvnc_tls_x509_cert_dir = "{pool.work}"\n' >>/etc/libvirt/qemu.conf""")
    old = pool.pid("lab2", "libvirtd")
    run("kill", "-KILL", old)
    within(90, "libvirtd is back", lambda: pool.pid("lab2", "libvirtd") != old and pool.virsh("lab2", "uri"))
    pool.wait_until_whole()
    Guest(pool, "desk", "<graphics type='vnc' autoport='yes' listen='0.0.0.0'/>").at_work("lab1").ask("test-failover")
    sign(0)
    within(90, "the promise is taken back", lambda: "has expired" in stays_down(pool, "lab1").get("desk", ""))


class OwnDisk(EmptyPool):
    """lab1 keeps the files of Holdfast and libvirt on a system disk that the case can break."""

    def before_boot(self):
        super().before_boot()
        run("mke2fs", "-q", "-t", "ext4", self.work / "system.img", "32M")
        run("mount", "--mkdir", "-o", "loop", self.work / "system.img", self.work / "system")
        (self.work / "system/holdfast").mkdir(mode=0o700)

    def sample(self, host):
        settings = super().sample(host)
        if host == "lab1":
            settings["paths"]["state-directory"] = f"{self.work}/system/holdfast"
        return settings

    def after_boot(self):
        super().after_boot()
        for name, place in ("etc", "/etc/libvirt"), ("log", "/var/log/libvirt"), ("lib", "/var/lib/libvirt"):
            self.inside("lab1", "cp", "-a", place, self.work / "system" / name)
            self.inside("lab1", "mount", "--bind", self.work / "system" / name, place)

    def break_system_disk(self):
        """ext4 shuts down, as after its disk has gone: each access fails with EIO."""
        folder = os.open(self.work / "system", os.O_RDONLY)
        fcntl.ioctl(folder, 0x8004587D, struct.pack("I", 2))
        os.close(folder)


@pytest.mark.pool(kind=OwnDisk)
def test_a_host_whose_system_disk_has_died(pool):
    """lab1 can start nothing now, so it is no refuge for lab2's VM. Its own VM must be able to leave."""
    Guest(pool, "wiki").at_work("lab1")
    Guest(pool, "crm").at_work("lab2")
    pool.break_system_disk()
    shows(pool, "system-disk-failed", on="lab2", seconds=60)
    within(90, "the promise is taken back", lambda: "crm" in stays_down(pool, "lab2", on="lab2"))
    within(90, "the start check fails", lambda: "lab1 cannot start any domain" in pool.holdfast("why", "crm", on="lab2").stdout)
    pool.holdfast("host", "maintenance", "on", "lab1", "--no-wait", on="lab2")
    within(90, "wiki runs on lab2", lambda: [pool.vm("wiki", "lab2").get(key) for key in ("host", "state")] == ["lab2", "running"])


@pytest.mark.pool(shared=True)
def test_a_vm_leaves_a_host_that_keeps_killing_it(pool):
    guest = Guest(pool, "ledger").at_work("lab1")
    for host in "lab1", "lab1", "lab2":
        killed = guest.emulators()
        run("kill", "-KILL", *killed)
        within(150, "it runs again", lambda: guest.emulators() not in ([], killed) and guest.entry["state"] == "running")
        guest.counts_on()
        assert guest.host == host
