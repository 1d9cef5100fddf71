"""A closed gate lets out what its host needs to come back, and nothing of a guest [GATE-2], [GATE-3], [GATE-6].

The VM runs on lab2, and lab1 is a spare.
"""

import re
import subprocess
import sys
import time

import pytest

from lab import Broken, expect, run, within
from lab.cables import RELAY, GatedCable, are_gated, cables, is_isolated, screen

pytestmark = pytest.mark.pool(kind=GatedCable, hosts=2)

SWITCH = "10.77.1.254"
# Writes ARP and LLDP into a tap. Arguments: the device or its name, the sender's MAC address and its IP address.
LINK_TRAFFIC = """
import fcntl, os, socket, struct, sys, time
device, mac, address = sys.argv[1], bytes.fromhex(sys.argv[2].replace(":", "")), socket.inet_aton(sys.argv[3])
tap = os.open(device if "/" in device else "/dev/net/tun", os.O_RDWR)
fcntl.ioctl(tap, 0x400454CA, struct.pack("16sH22x", device[-15:].encode(), 0x1002))
arp = b"\\xff" * 6 + mac + bytes.fromhex("0806 0001 0800 06 04 0001") + mac + address + bytes(6) + bytes([192, 0, 2, 1])
while True:
    for frame in arp, bytes.fromhex("0180c200000e") + mac + b"\\x88\\xcc":
        try:
            os.write(tap, frame.ljust(60, b"\\0"))
        except OSError:
            pass
    time.sleep(0.1)
"""
MULTICAST = """
import contextlib, socket, time
while not time.sleep(0.1):
    with contextlib.suppress(OSError):
        socket.socket(socket.AF_INET6, socket.SOCK_DGRAM).sendto(b"data", ("ff02::fb", 5353, 0, socket.if_nametoindex("br0")))
"""
# Connects to the switch, and sends each line of its input.
CLIENT = f"import socket, sys\nlink = socket.create_connection(('{SWITCH}', int(sys.argv[1])))\nfor line in sys.stdin.buffer: link.send(line)"
SERVER = """
import socket, sys
link = socket.create_server(("", int(sys.argv[1]))).accept()[0]
while data := link.recv(99):
    open(sys.argv[2], "ab", 0).write(data)
"""


@pytest.fixture(autouse=True)
def vm_on_lab2(pool):
    pool.move("vm-db", "lab2")


def container(pool):
    """Returns the id of a process in a network namespace of its own."""
    pid = pool.spawn("unshare", "--net", "sleep", "900").pid
    within(5, "it has its namespace", lambda: "sleep" in open(f"/proc/{pid}/comm").read(), every=0.01)
    return pid


def counter(pool, port, match):
    """Returns a function that says how many such frames have come into that port of the switch."""
    nft, table = ("ip", "netns", "exec", pool.switch, "nft"), f"netdev seen{time.monotonic_ns()}"
    run(*nft, f"add table {table}; add chain {table} in {{ type filter hook ingress device {port} priority 0; }};"
        f"add rule {table} in {match} counter")
    return lambda: int(re.search(r"packets (\d+)", run(*nft, f"list table {table}").stdout)[1])


def isolate(pool):
    cables(pool, "down", *pool.hosts)
    within(20, "lab2 is isolated", lambda: is_isolated(pool, "lab2"))


def gate_obstacle(pool):
    return pool.status("lab2")["gate"].get("obstacle", {}).get("kind")


def test_a_busy_host_and_a_spare(pool):
    """A firewall rewrites marks, containers come and go, the neighbours are forgotten, and the spare's root disk stalls."""
    pool.bridge("lab2")
    pool.ip("lab2", "link", "set", "br0", "address", "02:46:00:00:00:02")
    inside = container(pool)
    pool.ip("lab2", "-batch", "-", input="".join(f"link add veth{n} up type veth peer name eth{n} netns {inside}\n" for n in range(40)))
    run(*pool.on_network("lab2"), "tc", "qdisc", "add", "dev", "veth1", "root", "tbf", "rate", "1gbit", "burst", "1m", "limit", "1m")
    run(*pool.on_network("lab2"), "nft", "add table ip uplinks; add chain ip uplinks out { type route hook output priority mangle; };"
        "add rule ip uplinks out meta mark set ct mark")
    time.sleep(15)
    expect("Every host uses the gate" in screen(pool, "lab1"), screen(pool, "lab2"))
    expect("passed: none of" in run(*pool.command("lab2", "gate", "test", "--yes")).stdout, "the gate's own test passes")
    with pool.stalled_root_disk("lab1"):
        isolate(pool)
        for number in range(60):
            brief = container(pool)
            pool.ip("lab2", "link", "add", f"brief{number}", "up", "type", "veth", "peer", "name", "eth0", "netns", brief)
            run("nsenter", "--net", "-t", brief, "ip", "link", "set", "eth0", "up")
            # Its neighbour discovery stays in this queue.
            run(*pool.on_network("lab2"), "tc", "qdisc", "add", "dev", f"brief{number}", "root", "tbf", "rate", "8bit", "burst", "100", "limit", "9k")
            time.sleep(0.1)
            run("kill", brief)
    expect("runs no VM of the pool, and its gate is open" in screen(pool, "lab1"), screen(pool, "lab1"))
    for space in pool.switch, *(f"hfl-{pool.name}-{host}" for host in pool.hosts):
        run("ip", "-n", space, "neigh", "flush", "all")
    cables(pool, "up", *pool.hosts)
    within(20, "both are back", lambda: not any(is_isolated(pool, host) for host in pool.hosts))
    expect(not pool.resets() and not pool.events("withdrawn"), "nobody was reset, and the spare has stayed")


def test_link_frames_of_guests(pool):
    """One guest has a card to itself, one uses the host's addresses, the host answers ARP for a third, and a fourth is a process."""
    pool.bridge("lab2")
    own = run(*pool.on_network("lab2"), "cat", "/sys/class/net/br0/address").stdout.strip()
    run("ip", "-n", pool.switch, "link", "add", "own2", "up", "type", "veth", "peer", "name", "own", "netns", f"hfl-{pool.name}-lab2")
    pool.ip("lab2", "-batch", "-", input="link set own address 52:54:00:00:00:02 up\n"
            "link add link own name macvtap0 address 52:54:00:00:00:02 up type macvtap mode passthru\n"
            "tuntap add twin mode tap\nlink set twin address fe:54:00:00:00:03 up master br0\nroute add 10.77.1.99 dev twin\n")
    run(*pool.on_network("lab2"), "sysctl", "net.ipv4.ip_forward=1", "net.ipv4.conf.br0.proxy_arp=1", "net.ipv4.neigh.br0.proxy_delay=0")
    numbers = run(*pool.on_network("lab2"), "sh", "-c", "cat /sys/class/net/macvtap0/tap*/dev").stdout.split(":")
    device = pool.work / "tap"
    run("mount", "--mkdir", "-t", "tmpfs", "none", device)
    run("mknod", device / "tap", "c", *map(int, numbers))
    for words in (device / "tap", "52:54:00:00:00:02", "192.0.2.10"), ("twin", own, "10.77.1.2"):
        pool.spawn(*pool.on_network("lab2"), sys.executable, "-c", LINK_TRAFFIC, *words)
    pool.spawn("ip", "netns", "exec", pool.switch, "sh", "-c", "while :; do ip neigh flush 10.77.1.99; busybox ping -c 1 -W 1 10.77.1.99; done",
               stdout=subprocess.DEVNULL)
    pool.spawn(*pool.on_network("lab2"), sys.executable, "-c", MULTICAST)
    counters = [counter(pool, "stor2", "udp dport 5353"), counter(pool, "own2", "arp daddr ip 192.0.2.1"), counter(pool, "own2", "ether type 0x88cc"),
                counter(pool, "stor2", "arp daddr ip 192.0.2.1"), counter(pool, "stor2", "arp saddr ip 10.77.1.99")]
    within(20, "all are heard", lambda: all(frames() for frames in counters))
    pool.wait_until_whole()
    with pool.dropping("udp dport 694"):
        pool.fault("server", "stopped")
        within(20, "lab2 is isolated", lambda: is_isolated(pool, "lab2"))
        time.sleep(1)
        before = [frames() for frames in counters]
        time.sleep(5)
        if before != (after := [frames() for frames in counters]):
            raise Broken(f"frames of guests leave an isolated host: {before}, then {after}")
    pool.heal()


def test_a_container_that_takes_a_port_keeps_its_network(pool):
    inside = container(pool)
    run("ip", "-n", pool.switch, "link", "add", "lent2", "up", "master", "br-stor", "type", "veth", "peer", "name", "lent",
        "netns", f"hfl-{pool.name}-lab2")
    time.sleep(3)
    pool.ip("lab2", "link", "set", "lent", "netns", inside)
    run("nsenter", "--net", "-t", inside, "ip", "-batch", "-", input="link set lent up\naddress add 10.77.1.77/24 dev lent\n")
    pool.set("fencing.gate=off")
    within(120, "no host has a gate", lambda: not any(host.get("isGated") for host in pool.status()["hosts"]))
    time.sleep(5)
    expect(pool.restart_daemons("lab2"), "the daemon restarts, as in the next upgrade")
    # The restart has left the former program open for 60 s longer than a lease.
    time.sleep(75)
    run("nsenter", "--net", "-t", inside, "busybox", "ping", "-c", 1, "-W", 3, SWITCH)


def test_heartbeats_that_need_what_the_gate_cuts(pool):
    """A routing daemon has made the route. Then the heartbeats come in again, as through a router VM."""
    pool.ip("lab2", "route", "add", "10.77.1.1", "dev", "stor", "proto", "bgp")
    within(20, "lab2 gives its gate up", lambda: gate_obstacle(pool) == "routing-daemon")
    pool.ip("lab2", "route", "delete", "10.77.1.1")
    pool.wait_until_whole()
    pool.ip("lab2", "-batch", "-", input="link add br0 up type bridge\nlink add front up type veth peer name back\nlink set back up master br0\n"
            "link set stor master br0\naddress flush dev stor\naddress add 10.77.1.2/24 dev front valid_lft 900 preferred_lft 900\n"
            "address add 10.78.1.2/24 dev front\n")
    run("ip", "-n", f"hfl-{pool.name}-lab1", "neigh", "flush", "all")
    run("ip", "-n", pool.switch, "neigh", "flush", "all")
    within(30, "lab2 gives its gate up", lambda: gate_obstacle(pool) == "mark-unseen")
    within(10, "the pool says so", lambda: "Without the gate, and reset when cut off: lab2" in screen(pool, "lab1"))
    expect("10.77.1.2, which the heartbeats or the storage use, comes from DHCP" in screen(pool, "lab2"), screen(pool, "lab2"))


def test_guests_are_woken(pool):
    """One connection has data in flight at the cut, and one gets its data later. A guest's kernel has multicast groups."""
    pool.bridge("lab2")
    guest = container(pool)
    pool.spawn(*pool.on_network("lab2"), sys.executable, "-c", RELAY, 0)
    within(10, "the taps exist", lambda: pool.ip("lab2", "-batch", "-", input=f"link set near up master br0\nlink set far netns {guest}\n"))
    run("nsenter", "--net", "-t", guest, "ip", "-batch", "-",
        input="link set far address 52:54:00:00:00:04 up\naddress add 192.0.2.4/24 dev far\naddress add 239.1.1.1 dev far autojoin\n")
    clients, files = [], [pool.work / name for name in ("early", "late")]
    for port, file in enumerate(files, 7001):
        pool.spawn("ip", "netns", "exec", pool.switch, sys.executable, "-c", SERVER, port, file)
        within(10, "it listens", lambda: f":{port} " in run("ip", "netns", "exec", pool.switch, "ss", "-lnt").stdout)
        clients.append(pool.spawn(*pool.on_network("lab2"), sys.executable, "-c", CLIENT, port, stdin=subprocess.PIPE, bufsize=0))
    pool.wait_until_whole()
    time.sleep(3)
    cables(pool, "down", *pool.hosts)
    clients[0].stdin.write(b"write\n")
    isolate(pool)
    time.sleep(2)
    clients[1].stdin.write(b"write\n")
    # Its probes come after 26 s and after 52 s.
    time.sleep(30)
    reports = [counter(pool, "stor2", f"ether saddr 52:54:00:00:00:04 {match}")
               for match in ("icmpv6 type mld2-listener-report", "ip protocol igmp")]
    cables(pool, "up", *pool.hosts)
    within(20, "lab2 is back", lambda: not is_isolated(pool, "lab2"))
    within(5, "both writes arrive", lambda: all(file.exists() for file in files))
    within(5, "the guest reports its groups", lambda: all(frames() for frames in reports))


def test_an_isolated_host_says_why_and_can_be_reset(pool):
    """The switch is back, but a firewall drops the packets of lab2. The spare's other guests keep their network."""
    nft = *pool.on_network("lab2"), "nft"
    isolate(pool)
    expect("and it hears no other host" in screen(pool, "lab2"), screen(pool, "lab2"))
    run(*nft, "add table inet mute; add chain inet mute out { type filter hook output priority 0; }; add rule inet mute out meta mark 0x46 drop")
    pool.fault("server", "stopped")
    cables(pool, "up", *pool.hosts)
    within(15, "it says why", lambda: "check its routes and its firewall" in screen(pool, "lab2"))
    expect(is_isolated(pool, "lab1") and run(*pool.on_network("lab1"), "busybox", "ping", "-c", 1, SWITCH), "the spare's gate is open")
    pool.refuses("holdfast host fence lab2", "host", "emergency-ha-disable", "--yes", "--by", "Ada", on="lab2")
    pool.may_reset("lab2")
    pool.holdfast("host", "fence", "lab2", "--yes", on="lab2", check=False)
    within(10, "it resets", lambda: pool.resets() == ["lab2"])


def test_a_reload_of_the_firewall_ends_the_wait(pool):
    nft = *pool.on_network("lab2"), "nft"
    isolate(pool)
    within(5, "the seal is set", lambda: "holdfast" in run(*nft, "list tables").stdout)
    pool.may_reset("lab2")
    run(*nft, "flush ruleset")
    within(20, "it resets", lambda: pool.resets() == ["lab2"])
    assert "its nftables rules were removed; do not reload the firewall" in pool.log("lab2")


def test_no_promise_without_the_word_of_a_manager(pool):
    """The view keeps the mark, but the new daemon would not wait behind its gate."""
    manager = pool.pid("lab2", "holdfast-manager")
    run("kill", "-STOP", manager)
    try:
        expect(pool.restart_daemons("lab2"), "the daemon restarts")
        within(10, "the pool says so", lambda: "Without the gate, and reset when cut off: lab2" in screen(pool, "lab1"))
    finally:
        run("kill", "-CONT", manager)
    within(30, "the gate is in force again", lambda: are_gated(pool))
