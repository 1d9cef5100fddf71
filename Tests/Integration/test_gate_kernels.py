"""The gate on Debian's Linux 6.1 (clsact) and 6.12 (tcx), with the kernel's own bond, NFS client and iSCSI initiator."""

import time

import pytest

from lab import Broken, expect, happens, run, within
from lab.boards import ADDRESS
from lab.gated_machines import Host, make_pool, serve_lun, wait_for_gates
from lab.machines import Bench, start_ganesha

pytestmark = [pytest.mark.kernel, pytest.mark.slow, pytest.mark.pool(kind=Bench), pytest.mark.needs("tgtd", "nft")]

# On the first host it writes both disks for ever. On the other one it writes them once.
GUEST = """#!/bin/sh
for disk in /mnt/disk /dev/sda; do
    while echo "$HOLDFAST_HOST $(cat /proc/uptime)" | dd of=$disk bs=4096 conv=sync,notrunc oflag=direct 2>/dev/null; do
        [ "$HOLDFAST_HOST" = old ] && sleep 0.5 || break
    done &
done
sleep 9999
"""


@pytest.mark.parametrize("kernel", ["cloud", "newer"])
def test_writes_of_the_kernel_wait_behind_the_gate(pool, kernel):
    old, new = hosts = [Host(pool, name, number, kernel=kernel) for number, name in enumerate(("old", "new"), 1)]
    export = start_ganesha(pool)
    disks = export / "disk", pool.work / "lun"
    for disk in disks:
        disk.write_bytes(bytes(1 << 20))
    (export / "statefile").mkdir()
    (export / "guest").write_text(GUEST)
    (export / "guest").chmod(0o755)
    serve_lun(pool, disks[1])

    def blocks():
        return [disk.read_bytes()[:40].rstrip(b"\0").decode() for disk in disks]

    def both_are_written():
        before = blocks()
        if not happens(180, lambda: all(now != then for now, then in zip(blocks(), before))):
            pytest.fail(f"the old guest does not write both disks: {blocks()}\n"
                        + old.shell("dmesg | tail; ps | tail -20; holdfast vm list; tail -n 15 /tmp/*.log", check=False))

    for host in hosts:
        host.mount()
        host.log_in()
    answers = [old.shell(f"{pool.programs}/holdfast-storage-probe passage {place}") for place in ("/mnt/disk", "/dev/sda")]
    expect(answers == ["passes"] * 2, f"both disks pass the gate: {answers}")
    make_pool(hosts, f"nfs://{ADDRESS}{export}/statefile")
    old.register("vm", "/mnt/guest")
    wait_for_gates(hosts)
    expect("passed" in old.shell("holdfast gate test --yes"), "the gate's own test passes")
    both_are_written()

    for state, pause in ("down", 40), ("up", 0):
        for host in hosts:
            host.cable(state)
        time.sleep(pause)
    both_are_written()
    expect("lastIsolation" in old.report()["gate"], "the VM's host has waited behind its gate")

    old.cable("down")
    old.shell("""nft 'add table inet mute; add chain inet mute out { type filter hook output priority 0; };
        add rule inet mute out meta mark 0x46 drop; add chain inet mute in { type filter hook input priority 0; };
        add rule inet mute in udp dport 7694 drop'""")
    within(180, "the VM restarts", lambda: all(block.startswith("new") for block in blocks()))
    old.cable("up")
    time.sleep(70)
    expect("isolatedMilliseconds" in old.report()["gate"], "the old host still waits")
    old.process.stdin.write(b"0 nft flush ruleset\n")
    within(60, "the old host resets", lambda: not old.is_on())
    if not all(block.startswith("new") for block in blocks()):
        raise Broken(f"an old write has landed: {blocks()}")


def bonded_hosts(pool):
    """Open vSwitch is the switch. Each bond has an address of its own, as systemd gives it one."""
    hosts, inside = [], ("ip", "netns", "exec", pool.switch, "env", f"OVS_RUNDIR={pool.work}", f"OVS_LOGDIR={pool.work}")
    run("ovsdb-tool", "create", pool.work / "ovs.db")
    pool.spawn(*inside, "ovsdb-server", pool.work / "ovs.db", f"--remote=punix:{pool.work}/db.sock", "-vconsole:off")
    within(30, "the database answers", lambda: run(*inside, "ovs-vsctl", "--no-wait", "init"))
    pool.spawn(*inside, "chrt", 1, "ovs-vswitchd", "--pidfile", "--disable-system", "-vconsole:off")
    run(*inside, "ovs-vsctl", "--timeout=60", "add-br", "ovs0", "--", "set", "bridge", "ovs0", "datapath_type=netdev")
    run("ip", "-n", pool.switch, "-batch", "-", input=f"address flush dev br-mgmt\naddress add {ADDRESS}/24 dev ovs0\nlink set ovs0 up\n")
    # Otherwise the kernel answers on the legs too, past Open vSwitch.
    run(*inside, "sysctl", "net.ipv4.conf.all.arp_ignore=1")
    for number in 1, 2:
        legs, options = [f"leg{number}{leg}" for leg in (1, 2)], []
        for leg in legs:
            run("ip", "-n", pool.switch, "-batch", "-", input=f"tuntap add {leg} mode tap\nlink set {leg} up\n")
            options += ["-netdev", f"tap,id={leg},ifname={leg},script=no,downscript=no,vnet_hdr=off",
                        "-device", f"virtio-net-pci,netdev={leg},speed=1000,duplex=full,mac=02:77:00:00:02:{leg[3:]}"]
        hosts.append(Host(pool, f"host{number}", number, *options))
        hosts[-1].cables = legs
    for number, host in enumerate(hosts, 1):
        host.shell(f"""ip address flush dev eth0; ip link set eth0 down; ip link set bond0 address 02:77:00:00:03:0{number};
            cd /sys/class/net/bond0/bonding; echo 802.3ad >mode; echo 100 >miimon; echo fast >lacp_rate;
            echo +eth1 >slaves; echo +eth2 >slaves; cd /; ip link set bond0 up; ip address add {host.address}/24 dev bond0""")
        run(*inside, "ovs-vsctl", "add-bond", "ovs0", f"bond{number}", *host.cables, "lacp=active", "bond_mode=balance-tcp",
            "other_config:lacp-time=fast")
        within(180, "the bond works", lambda: host.shell(f"ping -c 1 -W 2 {ADDRESS}"))
    return hosts


@pytest.mark.needs("ovs-vswitchd")
@pytest.mark.parametrize("has_spare", [True, False])
def test_the_switch_reboots_with_lacp_and_a_statefile_behind_the_kernel(pool, has_spare):
    """Linux sends LACP from each card's permanent address. The initiator's packets have no mark, so only a peer can open a gate."""
    hosts, export = bonded_hosts(pool), start_ganesha(pool)
    (pool.work / "lun").write_bytes(bytes(64 << 20))
    serve_lun(pool, pool.work / "lun")
    for host in hosts:
        host.mount()
        host.log_in()
        host.shell("mkdir -p /dev/disk/by-id; ln -s ../../sda /dev/disk/by-id/scsi-statefile")
    make_pool(hosts, "/dev/disk/by-id/scsi-statefile")
    disks = {host: export / host.name for host in hosts[:2 - has_spare]}
    for host in disks:
        host.register(f"on-{host.name}", "/bin/sh", "-c", f"while sleep 1; do echo $$ | dd of=/mnt/{host.name} conv=notrunc,fsync; done")

    def writers():
        since = time.time()
        within(120, "each guest writes", lambda: all(disk.stat().st_mtime > since and disk.read_text() for disk in disks.values() if disk.exists())
               and all(disk.exists() for disk in disks.values()))
        return [disk.read_text() for disk in disks.values()]

    wait_for_gates(hosts)
    before = writers()
    for state, pause in ("down", 50), ("up", 0):
        for host in hosts:
            host.cable(state)
        time.sleep(pause)
    expect(writers() == before and all(host.is_on() for host in hosts), "nobody is reset, and the same guests write again")
    expect(all("lastIsolation" in host.report()["gate"] for host in hosts), "both have waited")
