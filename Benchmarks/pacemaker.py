#!/usr/bin/env python3
"""Measures Debian's Pacemaker, corosync and sbd at rest: three hosts, one shared disk, three Dummy resources.

usage: Benchmarks/pacemaker.py PROGRAMS      (root)

Nothing is installed: only the lab's hosts see the unpacked packages. sbd can reset a machine, so keep `GUARD`.
Without CAP_SYS_RESOURCE corosync does not lock its memory, and so has less of it than on a real host.
"""

import os
import re
import sys
import time
from pathlib import Path
from xml.etree import ElementTree

sys.dont_write_bytecode = True
from lab.bare import BarePool
from lab.commands import expect, run, within
from processor import processor_seconds

PACKAGES = "pacemaker", "corosync", "sbd"
NO_RESET = "setpriv", "--bounding-set=-sys_boot,-sys_module,-sys_admin,-sys_rawio,-mknod", "--inh-caps=-all"

# The host gets its own files, and a /dev in which the only watchdog is the lab's.
MOUNTS = """
hostname $HOST
for name in usr etc; do
    mkdir $name.work
    mount -t overlay -o lowerdir=/$name,upperdir=$name,workdir=$name.work overlay /$name
done
mount --mkdir -t tmpfs tmpfs dev
cp -a /dev/null /dev/zero /dev/random /dev/urandom /dev/fd dev
cp -aL $LAB/statefile-device dev/sbd
mkdir -m 1777 dev/shm
for name in watchdog sysrq; do touch dev/$name; mount --bind $LAB/dev/$name dev/$name; done
mount --rbind dev /dev
if [ -e /proc/sysrq-trigger ]; then mount --bind /dev/sysrq /proc/sysrq-trigger; fi
for name in /proc/sys /sys; do mount --bind -o ro $name $name; done
for name in /run /tmp /var/lib /var/log; do mount -t tmpfs tmpfs $name; done
exec "$@"
"""
# Each line must hold, or the shell ends. Bit 22 is CAP_SYS_BOOT.
GUARD = """
[ $$ = 1 ]
[ $(stat -Lc %i /proc/self/ns/net) = $LAB_NETWORK ]
[ $(stat -Lc %i /proc/self/ns/mnt) != $OUTER_MOUNTS ]
for set in Bnd Prm Inh; do [ $((0x$(grep Cap$set /proc/1/status | cut -f2) >> 22 & 1)) = 0 ]; done
for name in /dev/watchdog* /dev/sysrq; do [ $(findmnt -no FSTYPE $name) = fuse.holdfast-lab ]; done
[ ! -e /proc/sysrq-trigger -o /proc/sysrq-trigger -ef /dev/sysrq ]
[ ! -w /proc/sys/kernel/sysrq ]
"""
# What the packages' scripts and units would do.
START = """
groupadd --system --force haclient
id hacluster || useradd --system --gid haclient hacluster
install -d -o hacluster -g haclient /var/lib/pacemaker/{,cib,cores,pengine} /var/log/pacemaker
mkdir /var/lib/corosync /run/resource-agents
echo SBD_DEVICE=/dev/sbd >>/etc/default/sbd
set -a
. /etc/default/sbd
if [ $HOST = lab1 ]; then sbd create; fi
corosync
sbd -p /run/sbd.pid watch
pacemakerd &
wait
"""
NODES = "".join(f"node {{\nname: lab{n}\nnodeid: {n}\nring0_addr: 10.77.0.{n}\n}}\n" for n in (1, 2, 3))
COROSYNC = ("totem {\nversion: 2\ncluster_name: lab\n}\nquorum {\nprovider: corosync_votequorum\n}\n"
            f"nodelist {{\n{NODES}}}\n")
DUMMIES = "".join(f'<primitive id="vm{n}" class="ocf" provider="pacemaker" type="Dummy"><operations>'
                  f'<op id="monitor{n}" name="monitor" interval="10s"/></operations></primitive>' for n in (1, 2, 3))
RESOURCES = f'<resources><primitive id="fence" class="stonith" type="external/sbd"/>{DUMMIES}</resources>'


def download(folder):
    """Fetches the packages and what they need besides this machine's own. Returns their versions."""
    plan = run("apt-get", "install", "--simulate", "--reinstall", "--no-install-recommends",
               *PACKAGES, "pacemaker-cli-utils").stdout
    versions = dict(re.findall(r"^Inst (\S+) .*?\((\S+)", plan, re.M))
    run("apt-get", "download", *versions, cwd=folder)
    return ", ".join(f"{name} {versions[name]}" for name in PACKAGES)


class Host:
    def __init__(self, pool, name):
        self.pool, self.name = pool, name
        # A reset of the host, and the lab's end, kill all in this cgroup.
        self.cgroup = Path(pool.sample(name)["fencing"]["guest-cgroup"])
        self.disk = Path("/sys/block") / Path(pool.place(name)).resolve().name

    def start(self):
        pool, files = self.pool, self.pool.work / self.name
        for package in pool.work.glob("*.deb"):
            run("dpkg-deb", "--extract", package, files)
        (files / "etc/corosync/corosync.conf").write_text(COROSYNC)
        self.cgroup.mkdir(exist_ok=True)
        environment = {"PATH": "/usr/sbin:/usr/bin", "HOST": self.name, "LAB": pool.root / self.name,
                       "LAB_NETWORK": str(os.stat(f"/run/netns/hfl-{pool.name}-{self.name}").st_ino),
                       "OUTER_MOUNTS": str(os.stat("/proc/self/ns/mnt").st_ino)}
        with open(pool.work / f"{self.name}.log", "w") as log:
            pool.spawn("sh", "-ec", f'echo $$ >{self.cgroup}/cgroup.procs; exec "$@"', "sh",
                       *pool.on_network(self.name), "unshare", "--pid", "--kill-child", "--mount-proc", "--uts",
                       "--ipc", "sh", "-euxc", MOUNTS, "sh", *NO_RESET, "bash", "-euxc", GUARD + START,
                       cwd=files, env=environment, stdout=log, stderr=log)
        within(60, f"Pacemaker runs on {self.name}", lambda: self.run("cibadmin", "--query"), every=2)

    def run(self, *words):
        return run("nsenter", "--all", "--target", self.pool.pid(self.name, "pacemakerd"), *NO_RESET, *words).stdout

    def daemons(self):
        """The folder in /proc and the title of each daemon."""
        pids = ",".join((self.cgroup / "cgroup.procs").read_text().split())
        rows = [line.split(None, 2) for line in run("ps", "-wwo", "pid=,comm=,args=", "-p", pids).stdout.splitlines()]
        return {Path("/proc", pid): title for pid, program, title in rows if program.startswith(PACKAGES)}

    def is_well(self):
        status = ElementTree.fromstring(self.run("crm_mon", "--output-as=xml"))
        expect(status.findall("summary/current_dc[@with_quorum='true']"), "the cluster is quorate")
        expect(len(status.findall("nodes/node[@online='true'][@unclean='false']")) == 3, "three nodes are online")
        expect(len(status.findall("resources/resource[@role='Started'][@failed='false']")) == 4, "all resources run")
        for part in ("inquisitor", "watcher: /dev/sbd", "watcher: Pacemaker", "watcher: Cluster"):
            expect(any(part in title for title in self.daemons().values()), f"sbd has its {part}")
        expect(self.run("sbd", "-d", "/dev/sbd", "list").count("clear") == 3, "the disk has three clear slots")
        return not self.pool.resets()

    def counters(self, daemons):
        """Seconds: of the clock, of the daemons, of those and their agents. Then the disk's bytes and requests."""
        disk = [int(word) for word in (self.disk / "stat").read_text().split()]
        return (time.monotonic(), sum(map(processor_seconds, daemons)),
                int((self.cgroup / "cpu.stat").read_text().split()[1]) / 1e6,
                512 * (disk[2] + disk[6]), disk[0] + disk[4])


def mebibytes(processes, field):
    texts = [(process / "smaps_rollup").read_text() for process in processes]
    return sum(int(re.search(rf"^{field}: +(\d+)", text, re.M)[1]) for text in texts) / 1024


def start_cluster(pool):
    """Returns the packages' versions and the hosts."""
    versions = download(pool.work)
    hosts = [Host(pool, name) for name in pool.machines]
    for host in hosts:
        host.start()
    within(90, "the cluster has a leader", lambda: "with quorum" in hosts[0].run("crm_mon", "-1"), every=3)
    hosts[0].run("cibadmin", "--replace", "--scope", "resources", "--xml-text", RESOURCES)
    within(90, "the cluster is well", lambda: all(host.is_well() for host in hosts), every=3)
    return versions, hosts


def measure(pool):
    versions, hosts = start_cluster(pool)
    time.sleep(20)
    daemons = {host: host.daemons() for host in hosts}
    before = {host: host.counters(daemons[host]) for host in hosts}
    time.sleep(60)
    rows = []
    for host, own in daemons.items():
        seconds, *used = (new - old for new, old in zip(host.counters(own), before[host]))
        alone, with_agents, size, requests = (amount / seconds for amount in used)
        rows.append(f"| {host.name} | {len(own)} | {60 * alone:.3f} | {60 * with_agents:.3f}"
                    f" | {mebibytes(own, 'Pss'):.1f} MiB | {mebibytes(own, 'Rss'):.1f} MiB"
                    f" | {size:.0f} | {requests:.2f} |")
    expect(all(host.is_well() for host in hosts), "the cluster is still well")
    print(f"| {versions} | processes | CPU seconds a minute | the same with agents | PSS | RSS"
          " | storage bytes/s | storage requests/s |", "|---" * 8 + "|", *rows, sep="\n")


if __name__ == "__main__":
    with BarePool(sys.argv[1], "pcmk", statefile="block") as lab:
        measure(lab)
