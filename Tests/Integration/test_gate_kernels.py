"""The gate on Debian's Linux 6.1 (clsact) and 6.12 (tcx), with the kernel's own NFS and iSCSI clients.

Two emulated machines run the real daemon and manager, from a shell and without systemd.
"""

import json
import os
import time

import pytest

from lab import Broken, expect, happens, run, within
from lab.boards import ADDRESS
from lab.linux import linux_kernel
from lab.machines import Bench, Machine, pack
from test_nfs_kernels import start_ganesha

pytestmark = [pytest.mark.kernel, pytest.mark.slow, pytest.mark.pool(kind=Bench), pytest.mark.needs("tgtd", "nft")]

TARGET = "iqn.2026-01.invalid:disk"
# On the first host it writes both disks for ever. On the other one it writes them once.
GUEST = """#!/bin/sh
for disk in /mnt/disk /dev/sda; do
    while echo "$HOLDFAST_HOST $(cat /proc/uptime)" | dd of=$disk bs=4096 conv=sync,notrunc oflag=direct 2>/dev/null; do
        [ "$HOLDFAST_HOST" = old ] && sleep 0.5 || break
    done &
done
sleep 9999
"""


class Host(Machine):
    megabytes = 1024

    def __init__(self, pool, name, number, kernel):
        self.programs, self.kernel = pool.programs, linux_kernel(kernel)
        programs = [*(pool.programs / name for name in ("holdfast", "holdfastd", "holdfast-manager", "holdfast-storage-probe")),
                    "/usr/sbin/nft", "/sbin/iscsistart"]
        modules = "nfsv4 iscsi_tcp sd_mod softdog nf_tables bridge sch_ingress cls_bpf"
        super().__init__(pool, name, number, pack(pool, "host", modules, programs, "netbase open-iscsi libopeniscsiusr libisns0", kernel))

    def prepare(self):
        """NFS 4.2 would not work on Linux 6.12 (findings/ganesha-nfs42-reads-zeros.sh)."""
        self.shell(f"""PATH=$PATH:{self.programs}; mount -t cgroup2 none /sys/fs/cgroup; echo root:x:0:0::/:/bin/sh >/etc/passwd;
            mount -t nfs -o vers=4.1,addr={ADDRESS},clientaddr={self.address} {ADDRESS}:/disks /mnt &&
            iscsistart -i iqn.2026-01.invalid:{self.name} -t {TARGET} -g 1 -a {ADDRESS} -P node.conn[0].timeo.noop_out_interval=0""")
        within(60, "the LUN appears", lambda: self.shell("echo 300 >/sys/block/sda/device/timeout") == "")
        self.shell("""for program in holdfastd holdfast-manager; do (until [ -e /etc/holdfast/holdfast.toml ]; do sleep 1; done;
            while :; do $program --config /etc/holdfast/holdfast.toml; sleep 1; done) >>/tmp/$program.log 2>&1 & done""")
        # The console keeps the reason of a reset.
        self.shell("tail -F /tmp/holdfastd.log >/dev/console 2>&1 & true")

    def cable(self, state):
        run("ip", "-n", self.pool.switch, "link", "set", self.tap, state)


@pytest.mark.parametrize("kernel", ["cloud", "newer"])
def test_writes_of_the_kernel_wait_behind_the_gate(pool, kernel):
    old, new = hosts = [Host(pool, name, number, kernel) for number, name in enumerate(("old", "new"), 1)]
    export, inside = start_ganesha(pool), ("ip", "netns", "exec", pool.switch)
    disks = export / "disk", pool.work / "lun"
    for disk in disks:
        disk.write_bytes(bytes(1 << 20))
    (export / "statefile").mkdir()
    (export / "guest").write_text(GUEST)
    (export / "guest").chmod(0o755)
    control = "-C", os.getpid() % 30000 + 1
    pool.spawn(*inside, "tgtd", "-f", *control, "--iscsi", f"portal={ADDRESS}:3260")
    admin = (*inside, "tgtadm", *control, "--lld", "iscsi", "--tid", "1")
    within(10, "tgtd answers", lambda: run(*admin, "-m", "target", "-o", "new", "-T", TARGET))
    run(*admin, "-m", "logicalunit", "-o", "new", "--lun", "1", "-b", disks[1])
    run(*admin, "-m", "target", "-o", "bind", "-I", "ALL")

    def blocks():
        return [disk.read_bytes()[:40].rstrip(b"\0").decode() for disk in disks]

    def both_are_written():
        before = blocks()
        if not happens(180, lambda: all(now != then for now, then in zip(blocks(), before))):
            pytest.fail(f"the old guest does not write both disks: {blocks()}\n"
                        + old.shell("dmesg | tail; ps | tail -20; holdfast vm list; tail -n 15 /tmp/*.log", check=False))

    def report(host):
        return json.loads(host.shell("holdfast status --json 2>/dev/null", check=False))

    for host in hosts:
        host.prepare()
    answers = [old.shell(f"holdfast-storage-probe passage {place}") for place in ("/mnt/disk", "/dev/sda")]
    expect(answers == ["passes"] * 2, f"both disks pass the gate: {answers}")
    setup = "--yes --driver process --set fencing.allow-softdog=true --set host.hardware-id-file=/proc/sys/kernel/random/boot_id"
    place = f"nfs://{ADDRESS}{export}/statefile"
    token = old.shell(f"holdfast pool create --statefile {place} --network 10.77.0.0/24 {setup}").split("--token ")[1].split()[0]
    new.shell(f"holdfast pool join {place} --token {token} {setup}")
    old.shell("""echo '{"command": ["/mnt/guest"], "passesGate": true}' >/tmp/vm;
        holdfast vm register vm --memory 16MiB --ha-restart-priority restart --host old --definition /tmp/vm""")
    within(120, "both use the gate", lambda: [host.get("isGated") for host in report(old)["hosts"]] == [True, True], every=3)
    expect("passed" in old.shell("holdfast gate test --yes"), "the gate's own test passes")
    both_are_written()

    for state, pause in ("down", 40), ("up", 0):
        for host in hosts:
            host.cable(state)
        time.sleep(pause)
    both_are_written()
    expect("lastIsolation" in report(old)["gate"], "the VM's host has waited behind its gate")

    old.cable("down")
    old.shell("""nft 'add table inet mute; add chain inet mute out { type filter hook output priority 0; };
        add rule inet mute out meta mark 0x46 drop; add chain inet mute in { type filter hook input priority 0; };
        add rule inet mute in udp dport 7694 drop'""")
    within(180, "the VM restarts", lambda: all(block.startswith("new") for block in blocks()))
    old.cable("up")
    time.sleep(70)
    expect("isolatedMilliseconds" in report(old)["gate"], "the old host still waits")
    old.process.stdin.write(b"0 nft flush ruleset\n")
    within(60, "the old host resets", lambda: not old.is_on())
    if not all(block.startswith("new") for block in blocks()):
        raise Broken(f"an old write has landed: {blocks()}")
