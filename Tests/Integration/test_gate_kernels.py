"""The gate on Debian's Linux 6.1 (clsact) and 6.12 (tcx), with the kernel's own bond, NFS client and iSCSI initiator."""

import time

import pytest

from lab import Broken, expect, run, within
from lab.boards import ADDRESS
from lab.counting_guest import counters, make_disk
from lab.gated_machines import LUN, STORAGE_MODULES, Host, make_pool, serve_lun, wait_for_gates
from lab.machines import Bench, start_ganesha
from lab.selection import repeats

pytestmark = [pytest.mark.kernel, pytest.mark.alone, pytest.mark.pool(kind=Bench), pytest.mark.needs("tgtd", "debootstrap")]


def boots_of_writers(disks, seconds):
    """Waits until each guest writes, and returns how often each has booted."""
    before = {disk: counters(disk) for disk in disks}
    within(seconds, "each guest writes", lambda: all(counters(disk) != before[disk] for disk in disks))
    return [counters(disk)[1] for disk in disks]


@pytest.mark.parametrize("kernel", ["cloud", "newer"])
def test_writes_of_the_kernel_wait_behind_the_gate(pool, kernel):
    old, new = hosts = [Host(pool, name, number, kernel=kernel, modules=STORAGE_MODULES) for number, name in enumerate(("old", "new"), 1)]
    export = start_ganesha(pool)
    disks = make_disk(export / "disk"), make_disk(pool.work / "lun")
    (export / "statefile").mkdir()
    serve_lun(pool, disks[1])
    for host in hosts:
        host.mount()
        host.log_in()
    answers = [old.shell(f"holdfast-storage-probe passage {place}") for place in ("/mnt/disk", "/dev/sda")]
    expect(answers == ["passes"] * 2, f"both disks pass the gate: {answers}")
    make_pool(hosts, f"nfs://{ADDRESS}{export}/statefile")
    old.protect("on-nfs", "/mnt/disk")
    old.protect("on-iscsi", LUN)
    wait_for_gates(hosts)
    expect("passed" in old.shell("holdfast gate test --yes"), "the gate's own test passes")
    assert boots_of_writers(disks, 180) == [1, 1]

    # The gate must close in time although other work fills the processor.
    # With autogroups, all these loops would share one turn. Their parent has priority, so that it starts them all at once.
    old.shell("""echo 0 >/proc/sys/kernel/sched_autogroup_enabled;
        setsid -f chrt --reset-on-fork 1 bash -c 'sleep 4; for _ in {1..40}; do while ((SECONDS < 14)); do :; done & done'""")
    for state, pause in ("down", 40), ("up", 0):
        for host in hosts:
            host.cable(state)
        time.sleep(pause)
    assert boots_of_writers(disks, 180) == [1, 1]
    expect("lastIsolation" in old.report()["gate"], "the VM's host has waited behind its gate")

    old.cable("down")
    old.shell("""nft 'add table inet mute; add chain inet mute out { type filter hook output priority 0; };
        add rule inet mute out meta mark 0x46 drop; add chain inet mute in { type filter hook input priority 0; };
        add rule inet mute in udp dport 694 drop'""")
    # Two starts under double emulation take a whole processor for over a minute.
    with new.preferred():
        within(180, "both VMs restart", lambda: all(counters(disk)[1] == 2 for disk in disks))
    # Otherwise the new guests would overwrite an old write.
    new.shell("virsh 'suspend on-nfs; suspend on-iscsi'")
    written = list(map(counters, disks))
    assert [boots for _, boots in written] == [2, 2]
    old.cable("up")
    time.sleep(70)
    expect("isolatedMilliseconds" in old.report()["gate"], "the old host still waits")
    old.send("nft flush ruleset")
    within(60, "the old host resets", lambda: not old.is_on())
    if (found := list(map(counters, disks))) != written:
        raise Broken(f"an old write has landed: {written} has become {found}")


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
        hosts.append(Host(pool, f"host{number}", number, *options, modules=STORAGE_MODULES))
        hosts[-1].cables = legs
    for number, host in enumerate(hosts, 1):
        host.shell(f"""ip address flush dev eth0; ip link set eth0 down; ip link set bond0 address 02:77:00:00:03:0{number};
            cd /sys/class/net/bond0/bonding; echo 802.3ad >mode; echo 100 >miimon; echo fast >lacp_rate;
            echo +eth1 >slaves; echo +eth2 >slaves; cd /; ip link set bond0 up; ip address add {host.address}/24 dev bond0""")
        run(*inside, "ovs-vsctl", "add-bond", "ovs0", f"bond{number}", *host.cables, "lacp=active", "bond_mode=balance-tcp",
            "other_config:lacp-time=fast")
        within(180, "the bond works", lambda: host.shell(f"busybox ping -c 1 -W 2 {ADDRESS}"))
    return hosts


@pytest.mark.needs("ovs-vswitchd")
@pytest.mark.parametrize("has_spare", [True, repeats(False)])
def test_the_switch_reboots_with_lacp_and_a_statefile_behind_the_kernel(pool, has_spare):
    """Linux sends LACP from each card's permanent address. The initiator's packets have no mark, so only a peer can open a gate."""
    hosts, export = bonded_hosts(pool), start_ganesha(pool)
    (pool.work / "lun").write_bytes(bytes(64 << 20))
    serve_lun(pool, pool.work / "lun")
    for host in hosts:
        host.mount()
        host.log_in()
    make_pool(hosts, LUN)
    disks = [make_disk(export / host.name) for host in hosts[:2 - has_spare]]
    for host, disk in zip(hosts, disks):
        host.protect(f"on-{host.name}", f"/mnt/{disk.name}")
    wait_for_gates(hosts)
    before = boots_of_writers(disks, 120)
    for state, pause in ("down", 50), ("up", 0):
        for host in hosts:
            host.cable(state)
        time.sleep(pause)
    expect(boots_of_writers(disks, 120) == before and all(host.is_on() for host in hosts),
           "nobody is reset, and the same guests write again")
    expect(all("lastIsolation" in host.report()["gate"] for host in hosts), "both have waited")
