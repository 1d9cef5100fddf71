#!/usr/bin/python3 -B
"""What a mirror costs, in one pool of two real kernels.

usage: Benchmarks/mirror.py [--repairs | --gibibytes N [--former PROGRAMS]] PROGRAMS      (root; after scripts/prepare-cases.sh)

Without options: how long a guest's writes stop when a host dies, on a mirror and on shared storage.
--repairs: how soon a guest writes again once a fault is repaired that the pool cannot get around.
--gibibytes: the speed of a move, of writes and of resyncs on a mirror of that size, and beside those of another build.
It needs fio, 14 GiB in /dev/shm, and an hour for 100 GiB.
"""

import argparse
import json
import os
import re
import statistics
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

from lab.commands import happens, run, within
from lab.counting_guest import boot_sector, emulator_of
from lab.machines import Bench
from lab.mirrors import EquippedPair, Pair, ReportingGuest, boot

DATA_MEBIBYTES = 512
LINK_RULE = """nft 'add table bridge link; add chain bridge link between { type filter hook forward priority 0; };
    add rule bridge link between ip protocol tcp %s'"""


def stalls(pair, victim, *guests):
    begun = time.time()
    victim.power_off()
    for guest in guests:
        guest.wait_for_write()
    seconds = [guest.longest_stall(begun) for guest in guests]
    boot(victim)
    pair.heal()
    return seconds


def failovers(site):
    pair = Pair(site)
    (disk := site.work / "shared.img").write_bytes(boot_sector(3, reports=True, caches=True).ljust(1 << 20, b"\0"))
    site.spawn("ip", "netns", "exec", site.switch, "qemu-nbd", "--persistent", "--shared=0", "-f", "raw", "-b", pair.address, disk,
               stderr=subprocess.DEVNULL)
    shared = ReportingGuest(site, "shared", pair.first, source=f"<source protocol='nbd'><host name='{pair.address}' port='10809'/></source>")
    pair.first.shell("holdfast vm protect shared")
    # Both guests die with the same host, and restart together.
    runs = [stalls(pair, pair.first, pair.web, shared) + stalls(pair, pair.second, pair.web) for _ in range(3)]
    medians = [statistics.median(column) for column in zip(*runs)]
    for name, median, column in zip(("restart on a mirror", "restart on shared storage", "stall when the other host dies"), medians, zip(*runs)):
        print(f"{name:<32}{median:5.1f} s  {median / medians[1]:.2f}  each run: {' '.join(f'{seconds:.1f}' for seconds in column)}")


def repairs(site):
    """Yields the name of each repair, and the seconds from there to the guest's next write."""
    pair = Pair(site)

    def seconds_after(repair):
        before = pair.web.counters()
        assert not happens(20, lambda: pair.web.counters() > before + 1), "the guest waits for the repair"
        begun = time.time()
        repair()
        pair.web.wait_for_write(300)
        seconds = next(at for at, _, _ in pair.web.reports() if at > begun) - begun
        pair.heal()
        return seconds

    def power_on():
        with ThreadPoolExecutor() as threads:
            list(threads.map(boot, [host for host in pair.hosts if not host.is_on()]))

    pair.cut_statefile(*pair.hosts)
    pair.cut_mirror()
    yield "the statefile is back, and the link is not", seconds_after(lambda: [pair.repairs.pop(0)() for _ in pair.hosts])
    for host in pair.hosts:
        host.power_off()
    yield "both hosts are switched on", seconds_after(power_on)
    pair.cut_mirror()
    pair.web.wait_for_write()
    pair.first.power_off()
    yield "the host with the only current copy is switched on", seconds_after(power_on)
    pair.first.shell(f"(sleep 3000 </dev/drbd{pair.minor} >/dev/null 2>&1 & echo $! >/run/reader); holdfast vm migrate web")
    pair.second.power_off()
    within(90, "the VM waits", lambda: "held open" in pair.first.shell("holdfast why web", check=False), every=3)
    yield "the program that held the device has ended", seconds_after(lambda: pair.first.shell("kill $(cat /run/reader)"))
    pair.cut_statefile(*pair.hosts)
    pair.second.power_off()
    pair.second.power_on()
    yield "the statefile is back after the other host's reboot", seconds_after(lambda: (pair.mend(), power_on()))


class LargePair(EquippedPair):
    """Each volume group is on a sparse file in memory. A loop device lies between, because it can zero blocks as an SSD does."""

    TABLE = "0 1000000000 %s /dev/loop0 8192"
    make_volume_group = f"""mke2fs -q -t ext4 -N 16 -E nodiscard,lazy_journal_init ${{DISK}}c
        && echo '{TABLE % "linear"}' >/etc/table && echo 'mount ${{DISK}}c /mnt; truncate -s 480G /mnt/disk;
        losetup --direct-io /dev/loop0 /mnt/disk; dmsetup create --noudevsync disk </etc/table; dmsetup mknodes' >/etc/lab-boot
        && . /etc/lab-boot && vgcreate vg0 /dev/mapper/disk"""

    def pack(self, archive):
        run("tar", "-chf", archive, "--hard-dereference", "/usr/bin/fio", *re.findall(r"=> (/\S+)", run("ldd", "/usr/bin/fio").stdout))

    def make_host(self, number, disk):
        file = self.site.endings.enter_context(tempfile.NamedTemporaryFile(dir="/dev/shm"))
        file.truncate(500 << 30)
        return super().make_host(number, file.name)

    def join(self, command, token):
        """A former build takes the token only as an option."""
        return f"{super().join(command, token)} || {command} --token {token}"

    def slow_down(self):
        for host in self.hosts:
            host.shell(f"echo '{self.TABLE % 'delay'} 5' >/etc/table; sync; dmsetup reload disk </etc/table && dmsetup resume --noudevsync disk")


def fio(host, device, options, seconds=None):
    """Writes a second. It spares the first MiB, in which the guest writes."""
    options += f" --time_based --runtime={seconds}" if seconds else ""
    text = host.shell(f"""fio --name=job --filename={device} --offset=1M --direct=1 --ioengine=libaio --bs=4k --rw=randwrite --norandommap
        --randrepeat=0 --output-format=json {options}""", seconds=3600)
    return json.loads(text[text.index("{"):])["jobs"][0]["write"]["iops"]


def resync_rate(host, minor, work):
    """MiB a second while `work` runs, and its result."""
    def left():
        return int(host.shell(f"grep -A1 ^{minor}: /proc/drbd").split("oos:")[1]) / 1024, time.time()
    (before, begun), result, (after, ended) = left(), work(), left()
    assert after > 0, "the resync has lasted"
    return (before - after) / (ended - begun), result


def speeds(site, gibibytes):
    """Yields the name and the value of each figure."""
    pair = LargePair(site)
    first, second = pair.first, pair.second
    for name, size in ("full", DATA_MEBIBYTES + 1 << 20), ("large", gibibytes << 30):
        guest = ReportingGuest(site, name, first, size=size, data_mebibytes=DATA_MEBIBYTES)
        yield f"seconds to mirror {DATA_MEBIBYTES} MiB in a disk of {size >> 20} MiB", pair.add_mirror(name)
    for name in "web", "full":
        first.shell(f"holdfast vm stop {name} --force")
    device = pair.mirror(vm="large")["path"]
    minor = device.removeprefix("/dev/drbd")

    def wait_for(state, seconds):
        within(seconds, state, lambda: state in second.shell(f"grep ^{minor}: /proc/drbd"), every=1)

    first.shell(f"lvcreate -y -L{gibibytes}G -n plain vg0")
    pair.slow_down()
    # The steady state: each extent of the activity log has been written once.
    fio(first, device, f"--iodepth=64 --rw=write:{4096 - 4}k --number_ios={gibibytes * 256}")
    for name, path in ("plain disk", "/dev/vg0/plain"), ("mirror", device):
        for depth in 16, 1:
            yield f"random writes a second at depth {depth}, {name}", fio(first, path, f"--iodepth={depth}", 20)

    def steady():
        return fio(first, device, "--iodepth=1 --size=16M", 12)

    yield "writes a second of a steady guest, alone", steady()
    # A former build has other ports.
    pair.strike(LINK_RULE % "drop", "nft delete table bridge link")
    guest.wait_for_write()
    fio(first, device, "--iodepth=8 --rw=write --bs=1M --size=3G --refill_buffers")
    pair.mend()
    wait_for("SyncTarget", 120)
    # DRBD's controller needs a moment to find its rate.
    time.sleep(5)
    yield "MiB a second of a resync, alone", resync_rate(second, minor, lambda: time.sleep(10))[0]
    rate, writes = resync_rate(second, minor, steady)
    yield "MiB a second of a resync, beside that guest", rate
    yield "writes a second of that guest, beside the resync", writes
    wait_for("UpToDate/UpToDate", 600)
    within(60, "the pool has seen that", lambda: pair.mirror(vm="large")["state"] == "current", every=2)

    first.send(f"fio --name=job --filename={device} --offset=1M --direct=1 --ioengine=libaio --rw=randwrite --norandommap --iodepth=16")
    time.sleep(10)
    first.power_off()
    within(200, "the VM restarts", lambda: emulator_of(second, "large"), every=2)
    pair.at_switch(LINK_RULE % "counter")
    boot(first)
    wait_for("SyncSource", 120)
    begun = time.time()
    wait_for("UpToDate/UpToDate", 7200)
    yield "seconds until both copies are current after a power loss", time.time() - begun
    counter = run("ip", "netns", "exec", site.switch, "nft", "list", "table", "bridge", "link").stdout
    yield "MiB over the link meanwhile", int(re.search(r"bytes (\d+)", counter)[1]) / 2**20


parser = argparse.ArgumentParser(usage=__doc__)
parser.add_argument("programs")
parser.add_argument("--former")
parser.add_argument("--repairs", action="store_true")
parser.add_argument("--gibibytes", type=int)
arguments = parser.parse_args()
former = {}
for programs in filter(None, [arguments.former, arguments.programs]):
    with Bench(programs, f"mirror{os.getpid() % 1000}") as site:
        if not (arguments.gibibytes or arguments.repairs):
            failovers(site)
            continue
        for name, value in repairs(site) if arguments.repairs else speeds(site, arguments.gibibytes):
            ratio = f"{value / former[name]:8.2f} of the former build" if name in former else ""
            print(f"= {name:<60}{value:9.1f}{ratio}", flush=True)
            former[name] = value
