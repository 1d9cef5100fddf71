"""Three hosts with no storage but Ceph: the statefile is in RADOS, and QEMU guests write to RBD images (docs/how-to/ceph.md)."""

import re
import time
from functools import partial

import pytest

from lab import Broken, expect, run, within
from lab.ceph import CephPool
from lab.machines import Machine, pack
from lab.storm import storm

pytestmark = [pytest.mark.ceph, pytest.mark.pool(kind=CephPool, vms=3, readmits=True)]

# The object with the statefile's slots.
STATEFILE = "holdfast"
# How long Ceph keeps a dead client that nobody blocklists.
WATCH_SECONDS = 30


def roles(pool):
    return {"master": pool.master(), "leading monitor": pool.leading_monitor(), "primary": pool.primary(STATEFILE)}


def runs(pool):
    return {vm: record["run"] for vm, record in pool.writers().items()}


def protect_alike(pool):
    """The lab's VMs would start one after the other, and the best-effort one may stay off."""
    for vm in pool.writers():
        pool.holdfast("vm", "set", vm, "ha-restart-priority=restart", "order=0")


def lose_power(pool, victim):
    """Returns the seconds from the power loss until Ceph serves writes, and until the victim's last VM writes elsewhere."""
    def its_vms():
        return [vm for vm, record in pool.writers().items() if record["host"] == victim]

    if not its_vms():
        pool.holdfast("vm", "migrate", "vm-db", "--host", victim)
        within(120, f"a VM writes on {victim}", its_vms)
        pool.wait_until_whole()
    others = {vm: life for vm, life in runs(pool).items() if vm not in its_vms()}
    begun = time.monotonic()
    pool.power_off(victim)
    stall = pool.wait_until_ceph_writes() - begun
    within(240, f"the VMs of {victim} write elsewhere", lambda: pool.resets() or not its_vms(), every=0.1)
    took = time.monotonic() - begun
    expect(not pool.resets(), f"no host is reset: {pool.resets()}")
    pool.wait_until_all_write()
    expect(others.items() <= runs(pool).items(), "no other VM is restarted")
    return stall, took


def test_vms_survive_a_host_with_its_osd_and_monitor(pool):
    lose_power(pool, pool.primary(STATEFILE))


@pytest.mark.soak
def test_ten_power_losses(pool):
    protect_alike(pool)
    delays = []
    for number in range(10):
        holders = roles(pool)
        victim = [*holders.values(), "lab2", "lab3"][number % 5]
        stall, took = lose_power(pool, victim)
        delays.append(took - stall)
        print(f"{victim} {[role for role, host in holders.items() if host == victim]}: Ceph stalled for {stall:.1f} s,"
              f" and the VMs wrote {took - stall:.1f} s after that", flush=True)
        pool.heal()
    expect(not pool.resets(), f"no host is reset: {pool.resets()}")
    expect(max(delays) < WATCH_SECONDS, f"no VM waits until Ceph forgets its former client: {delays}")


@pytest.mark.soak("test_dead_clients")
@pytest.mark.pool(ceph="separate")
def test_power_losses_beside_a_separate_cluster(pool):
    protect_alike(pool)
    delays = []
    for victim in pool.hosts:
        role = "master" if victim == pool.master() else "member"
        delays.append(lose_power(pool, victim)[1])
        print(f"{victim} ({role}): the VMs wrote {delays[-1]:.1f} s after the power loss", flush=True)
        pool.heal()
    expect(max(delays) < WATCH_SECONDS, f"no VM waits until Ceph forgets its former client: {delays}")


def has_statefile(pool):
    return [pool.status(host)["statefile"]["isLive"] for host in pool.hosts]


def frozen_primary(pool):
    host = pool.primary(STATEFILE)
    pool.signal(host, "ceph-osd", "STOP")
    within(30, "the statefile stalls", lambda: not any(has_statefile(pool)))
    within(120, "every host has found the new primary", lambda: all(has_statefile(pool)))
    pool.signal(host, "ceph-osd", "CONT")


def lost_quorum(pool):
    for host in "lab1", "lab2":
        pool.signal(host, "ceph-mon", "STOP")
    time.sleep(300)
    print(f"  without a quorum, the hosts have the statefile: {has_statefile(pool)}")
    for host in "lab1", "lab2":
        pool.signal(host, "ceph-mon", "CONT")


def stay_full(pool, seconds):
    within(90, "the pool is full", lambda: "full" in pool.ceph("osd dump")["pools"][0]["flags_names"])
    time.sleep(seconds)
    print(f"  in a full pool, the hosts have the statefile: {has_statefile(pool)}")


def used_up_quota(pool):
    pool.ceph("osd pool set-quota", pool="rbd", field="max_bytes", val="1")
    stay_full(pool, 60)
    pool.ceph("osd pool set-quota", pool="rbd", field="max_bytes", val="0")


def full_osds(pool):
    # An OSD takes the highest of these limits as that of being full.
    defaults = {"nearfull": 0.85, "backfillfull": 0.9, "full": 0.95}
    for name in defaults:
        pool.ceph(f"osd set-{name}-ratio", ratio=0.0001)
    stay_full(pool, 60)
    for name, ratio in defaults.items():
        pool.ceph(f"osd set-{name}-ratio", ratio=ratio)


def rolling_restart(pool):
    for number, host in enumerate(pool.hosts):
        epoch = pool.ceph("osd dump")["epoch"]
        pool.signal(host, "ceph-osd", "TERM")
        within(120, f"the OSD of {host} is back", lambda: pool.ceph("osd dump")["osds"][number]["up_from"] > epoch)
        pool.wait_until_ceph_writes()
        within(120, "Ceph has recovered", pool.is_ceph_whole)


@pytest.mark.soak
def test_troubles_of_ceph_reset_nobody(pool):
    before = runs(pool)
    for trouble in frozen_primary, rolling_restart, used_up_quota, full_osds, lost_quorum:
        begun = time.monotonic()
        trouble(pool)
        lasted = time.monotonic() - begun
        took = pool.wait_until_whole() + pool.wait_until_all_write()
        expect(not pool.resets(), f"{trouble.__name__} resets no host: {pool.resets()}")
        expect(runs(pool) == before, f"{trouble.__name__} restarts no VM")
        print(f"{trouble.__name__} for {lasted:.0f} s: all was well {took:.0f} s later", flush=True)


@pytest.mark.soak
def test_storm(pool, pytestconfig):
    def of_host(name, host, chance):
        pool.fault(name, host)
        # The longest pause outlasts Ceph's stall and D, so the VMs start elsewhere before the repair.
        time.sleep(chance.choice([2, 8, 25, 55]))
        return [host]

    def kill(program, host, chance):
        pool.signal(host, program, "KILL")
        time.sleep(3)
        return []

    def pause(program, host, chance):
        pool.signal(host, program, "STOP")
        time.sleep(chance.uniform(3, 35))
        pool.signal(host, program, "CONT")
        return []

    def stirred(fault, host, chance):
        """The fault strikes while a VM migrates to its host, unless one runs there."""
        if host not in [record["host"] for record in pool.writers().values()]:
            pool.holdfast("vm", "migrate", chance.choice(["vm-db", "vm-web"]), "--host", host, "--no-wait")
            time.sleep(chance.uniform(0, 4))
        return fault(host, chance)

    def check():
        pool.heal()
        pool.wait_until_all_write()

    protect_alike(pool)
    faults = {name: partial(of_host, name) for name in ("power-off", "reset", "cut-network", "cut-storage", "freeze")}
    faults |= {f"kill-{name}": partial(kill, name) for name in ("holdfastd", "holdfast-manager", "holdfast-ceph", "ceph-osd")}
    faults |= {f"pause-{name}": partial(pause, name) for name in ("ceph-osd", "ceph-mon")}
    storm(pool, pytestconfig, 40, {name: partial(stirred, fault) for name, fault in faults.items()}, check)
    print(pool.control("check").stdout)


def test_the_checker_sees_a_second_writer_on_an_image(pool):
    pool.spawn(*pool.on_network("lab2"), "qemu-system-x86_64", "-m", 8, "-nodefaults", "-display", "none",
               "-drive", f"file={pool.root}/lab2/run/boot/guest.img,format=raw,if=virtio,readonly=on",
               "-drive", f"file=rbd:rbd/vm-db:id=libvirt:conf={pool.conf},format=raw,if=virtio,cache=none")
    with pytest.raises(Broken, match="vm-db: "):
        within(120, "the checker objects", pool.check, every=5)
    pool.check = lambda: None


class BareCephPool(CephPool):
    defaults = {**CephPool.defaults, "ceph": "separate"}

    def make(self):
        """The case does that."""


@pytest.mark.pool(kind=BareCephPool)
def test_each_mistake_names_the_command_that_repairs_it(pool):
    def repair(pattern):
        result = run(*pool.create_command(), check=False)
        print(result.stdout)
        advice = re.search(pattern, " ".join(result.stdout.split()))
        assert result.returncode and advice
        pool.tool("sh", "-c", advice[0].replace("/etc/ceph", str(pool.conf.parent)))

    key = run("ceph-authtool", "--gen-print-key").stdout.split()[-1]
    (pool.conf.parent / "ceph.client.libvirt.keyring").write_text(f"[client.libvirt]\nkey = {key}\n")
    repair(r"ceph auth get client.libvirt -o [^']+")
    pool.ceph("osd pool delete", pool="rbd", pool2="rbd", yes_i_really_really_mean_it=True)
    repair(r"ceph osd pool create [^']+")
    for mon, osd in ("profile rbd", "profile rbd pool=other"), ("allow r", "profile rbd"):
        pool.ceph("auth caps", entity="client.libvirt", caps=["mon", mon, "osd", osd])
        repair(r"ceph auth caps client.libvirt( \w+ '[^']+')+")
    pool.create()


@pytest.mark.kernel
@pytest.mark.needs("ceph-mds")
@pytest.mark.pool(kind=BareCephPool)
def test_cephfs_and_a_mapped_image_are_refused(pool):
    """An emulated machine uses the kernel's clients."""
    holdfast = pool.programs / "holdfast"
    machine = Machine(pool, "client", 100, pack(pool, "client", "rbd ceph cbc softdog", [holdfast], ""))
    for name in "names", "files":
        pool.ceph("osd pool create", pool=name, pg_num=1)
    pool.ceph("fs new", fs_name="fs", metadata="names", data="files")
    keyring = pool.work / "mds.keyring"
    pool.tool("ceph", "auth", "get-or-create", "mds.a", "mon", "profile mds", "osd", "allow *", "mds", "allow", "-o", keyring)
    pool.spawn("ip", "netns", "exec", pool.switch, "ceph-mds", "-f", "-c", pool.conf, "-i", "a", "-k", keyring, "--admin-socket=")
    key = pool.ceph("auth get-or-create", entity="client.kernel", caps=["mon", "allow *", "osd", "allow *", "mds", "allow *"])[0]["key"]
    monitor, login = re.search(r"v2:([\d.:]+)", pool.conf.read_text())[1], f"name=kernel,secret={key},ms_mode=crc"
    machine.shell("ip route add default dev eth0")
    for image, features in ("locked", "layering,exclusive-lock"), ("plain", "layering"):
        pool.tool("rbd", "create", image, "--size", "1G", "--image-feature", features)
        machine.shell(f"echo '{monitor} {login} rbd {image} -' >/sys/bus/rbd/add_single_major")
    within(120, "CephFS is mounted", lambda: machine.shell(f"mount -t ceph -o {login} {monitor}:/ /mnt && echo mounted"))

    def create(path):
        """No daemon runs there, so a command that has made its pool waits."""
        command = f"timeout 30 {holdfast} pool create --statefile {path} --set fencing.allow-softdog=true --yes"
        return " ".join(machine.shell(command, check=False).split())

    assert re.search("is on CephFS.* use rados://POOL/holdfast", create("/mnt/statefile"))
    assert re.search("with exclusive-lock.* use rados://rbd/holdfast", create("/dev/rbd0"))
    assert "start holdfastd" in create("/dev/rbd1")
