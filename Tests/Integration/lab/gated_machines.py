"""Emulated machines that run the real daemon and manager with the gate, from a shell and without systemd."""

import json
import os

from lab.boards import ADDRESS
from lab.commands import run, within
from lab.linux import linux_kernel
from lab.machines import Machine, pack

TARGET = "iqn.2026-01.invalid:disk"
SETUP = "--yes --driver process --set fencing.allow-softdog=true --set host.hardware-id-file=/proc/sys/kernel/random/boot_id"


class Host(Machine):
    megabytes, arguments = 1024, "no_timer_check"

    def __init__(self, pool, name, number, *options, kernel="cloud"):
        self.programs, self.kernel, self.cables = pool.programs, linux_kernel(kernel), [f"tap{number}"]
        programs = [*(pool.programs / name for name in ("holdfast", "holdfastd", "holdfast-manager", "holdfast-storage-probe")),
                    "/usr/sbin/nft", "/sbin/iscsistart"]
        modules = "nfsv4 iscsi_tcp sd_mod softdog nf_tables nft_reject_inet bridge bonding sch_ingress cls_bpf"
        initrd = pack(pool, "host", modules, programs, "netbase open-iscsi libopeniscsiusr libisns0", kernel)
        super().__init__(pool, name, number, initrd, *options)

    def mount(self):
        """NFS 4.2 would not work on Linux 6.12 (findings/ganesha-nfs42-reads-zeros.sh)."""
        self.shell(f"mount -t nfs -o vers=4.1,addr={ADDRESS},clientaddr={self.address} {ADDRESS}:/disks /mnt")

    def log_in(self):
        self.shell(f"iscsistart -i iqn.2026-01.invalid:{self.name} -t {TARGET} -g 1 -a {ADDRESS} -P node.conn[0].timeo.noop_out_interval=0")
        within(60, "the LUN appears", lambda: self.shell("echo 600 >/sys/block/sda/device/timeout") == "")

    def start_programs(self):
        self.shell(f"""PATH=$PATH:{self.programs}; mount -t cgroup2 none /sys/fs/cgroup; echo root:x:0:0::/:/bin/sh >/etc/passwd;
            for program in holdfastd holdfast-manager; do (until [ -e /etc/holdfast/holdfast.toml ]; do sleep 1; done;
            while :; do $program --config /etc/holdfast/holdfast.toml; sleep 1; done) >>/tmp/$program.log 2>&1 & done""")
        # The console keeps the reason of a reset.
        self.shell("tail -F /tmp/holdfastd.log >/dev/console 2>&1 & true")

    def register(self, name, *command):
        self.shell(f"""echo '{json.dumps({"command": command, "passesGate": True})}' >/tmp/vm;
            holdfast vm register {name} --memory 16MiB --ha-restart-priority restart --host {self.name} --definition /tmp/vm""")

    def report(self):
        return json.loads(self.shell("holdfast status --json 2>/dev/null", check=False))

    def cable(self, state):
        run("ip", "-n", self.pool.switch, "-batch", "-", input="".join(f"link set {cable} {state}\n" for cable in self.cables))


def make_pool(hosts, place, options=""):
    for host in hosts:
        host.start_programs()
    text = hosts[0].shell(f"holdfast pool create --statefile {place} --network 10.77.0.0/24 {options} {SETUP}", seconds=900)
    hosts[1].shell(f"holdfast pool join {place} --token {text.split('--token ')[1].split()[0]} {SETUP}", seconds=900)


def wait_for_gates(hosts):
    within(200, "both use the gate", lambda: [host.get("isGated") for host in hosts[0].report()["hosts"]] == [True, True], every=3)


def serve_lun(pool, file):
    inside, control = ("ip", "netns", "exec", pool.switch), ("-C", os.getpid() % 30000 + 1)
    pool.spawn(*inside, "tgtd", "-f", *control, "--iscsi", f"portal={ADDRESS}:3260")
    admin = (*inside, "tgtadm", *control, "--lld", "iscsi", "--tid", "1")
    within(10, "tgtd answers", lambda: run(*admin, "-m", "target", "-o", "new", "-T", TARGET))
    run(*admin, "-m", "logicalunit", "-o", "new", "--lun", "1", "-b", file)
    run(*admin, "-m", "target", "-o", "bind", "-I", "ALL")
