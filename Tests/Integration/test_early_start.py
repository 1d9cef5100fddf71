"""Early starts on real libvirt, QEMU and nfs-ganesha (docs/RECOVERY.md)."""

import signal
import socket
import statistics
import time
from functools import partial

import pytest

from lab import Broken, expect, within
from lab.boards import IPMI
from lab.linux import linux_kernel, make_initrd
from lab.nfs.pool import NFSDPool, NFSPool
from lab.storm import storm

pytestmark = [pytest.mark.libvirt, pytest.mark.pool(kind=NFSPool)]

# The failures for each row of a table.
RUNS = 3


def first(signs, host, since):
    """The seconds from `since` to the first sign of another host than `host`; None if there is none."""
    return next((at - since for at, sender in signs if at > since and sender != host), None)


def event(pool, name, since):
    within(60, f"the event {name}", lambda: pool.events(name, since))
    return pool.events(name, since)[0]["wallMilliseconds"] / 1000 - since


def logged(pool, phrase, since):
    """The seconds from `since` to the first line of a manager's log that has the phrase."""
    times = [at - since for at, text in pool.manager_log() if at > since and phrase in text]
    expect(times, f"a manager logs '{phrase}'")
    return min(times)


def lose(pool, guest, host, fault):
    """Moves the guest to the host and lets that fail. Returns the time of the fault, once the guest is back on the network."""
    pool.move(guest.name, host)
    begun = time.time()
    fault(host)
    within(120, f"{guest.name} is on the network again", lambda: first(pool.voices(guest), host, begun))
    if first(pool.voices(guest), host, begun) < event(pool, "certified", begun) - 0.2:
        raise Broken(f"{guest.name} was on the network before the certificate")
    return begun


def test_early_start(pool):
    """An isolated member, then an isolated master: the old copy loses its disk, and the new one writes without a network."""
    guest, plain = pool.add_guest("vm-db"), pool.add_guest("vm-plain", is_early=False)
    for role in ("member", "master"):
        host = pool.master() if role == "master" else pool.other()
        pool.move(plain.name, host)
        begun = lose(pool, guest, host, pool.isolate)
        plain.counts_on()
        certified, wrote = event(pool, "certified", begun), first(pool.writes(guest), host, begun)
        refused = [at - begun for at, _ in pool.writes(guest, "refused") if at > begun]
        spoke = max(at for at, sender in pool.voices(guest) if sender == host) - begun
        print(f"  the {role}: the old copy's write failed after {min(refused, default=0):.1f} s and it fell silent after {spoke:.1f} s;"
              f" the new copy wrote after {wrote:.1f} s and spoke after {first(pool.voices(guest), host, begun):.1f} s;"
              f" certified after {certified:.1f} s")
        expect(refused and wrote < certified, "the old copy is shut out, and the new one writes before the certificate")
        if first(pool.writes(plain), host, begun) < certified - 0.2:
            raise Broken("a VM without early-start did not wait for the certificate")
        expect(f"dropped the locks of 'Linux NFSv4.2 {host}'" in guest.ask("ledger"), "the ledger has the server's answer")
        expect("<link" not in guest.recorded(), "the pool record keeps the links as the operator defined them")
        expect(not pool.alerted("machine-twice", guest.name), "the old copy raises no alert")
        pool.heal()
    print("  " + "\n  ".join(guest.ask("ledger").splitlines()[-5:]))
    print("  " + pool.holdfast("timing", "--vms").stdout.strip().replace("\n", "\n  "))


def test_early_troubles(pool):
    """What goes wrong during an early start: the new host's manager dies, the server hangs, a disk lies elsewhere."""
    guest = pool.add_guest("vm-db")

    def isolate_and_kill_managers(host):
        pool.isolate(host)
        guest.says("its network links stay down")
        pool.fault("kill-manager", guest.host)

    lose(pool, guest, pool.other(), isolate_and_kill_managers)
    expect("<link" not in guest.recorded(), "the pool record keeps the links as the operator defined them")
    pool.heal()

    def stop_server_and_isolate(host):
        pool.server_process.send_signal(signal.SIGSTOP)
        pool.isolate(host)
        guest.says("it has not started early: the NFS server")
        event(pool, "certified", time.time())
        pool.server_process.send_signal(signal.SIGCONT)

    lose(pool, guest, pool.other(), stop_server_and_isolate)
    pool.heal()

    # Not of the first disk's size: the lab's hosts see the server's folder, and would take that disk for a newer copy.
    extra = guest.new_path()
    extra.write_bytes(bytes(256 << 10))
    guest.virsh("attach-disk", extra, "vdc")
    within(30, "the obstacle is named", lambda: "is not on NFS" in pool.holdfast("why", guest.name).stdout)
    pool.refuses("no-early-start", "pool", "check", "--vms", "--json")
    host, begun = guest.host, time.time()
    pool.isolate(host)
    guest.wait_until_running(besides=host)
    guest.counts_on()
    if first(pool.writes(guest), host, begun) < event(pool, "certified", begun) - 0.2:
        raise Broken("a VM with a disk elsewhere did not wait for the certificate")


def print_row(title, role, runs):
    medians = [statistics.median(column) for column in zip(*runs)]
    print(f"  {title:<34}{role:<8}" + "".join(f"{seconds:>7.2f} s" for seconds in medians)
          + "   " + " ".join(f"{seconds[-1]:.2f}" for seconds in runs))
    return medians


@pytest.mark.slow
@pytest.mark.parametrize("profile", ["default", "fast"])
@pytest.mark.parametrize("kind", [NFSPool, pytest.param(NFSDPool, marks=pytest.mark.kernel)])
def test_storage_table(new_pool, kind, profile):
    """Pulls plugs below a VM that starts early; the order must come at most 1 s after the view."""
    pool = new_pool(kind=kind, profile=profile)
    guest, late = pool.add_guest("vm-db"), []
    print(f"  {'':<34}{'lost':<8}{'view':>9}{'proof':>9}{'order':>9}{'new copy':>9}{'order after the view':>22}, each run")
    for role in ("member", "master"):
        runs = []
        for _ in range(RUNS):
            host = pool.master() if role == "master" else pool.other()
            begun = lose(pool, guest, host, pool.power_off)
            view, proof, order = event(pool, "view-adopted", begun), *(
                logged(pool, phrase, begun) for phrase in ("it can no longer write", "an early start"))
            runs.append((view, proof, order, first(pool.writes(guest), host, begun), order - view))
            pool.heal()
        late += [role] if print_row(f"{pool.storage}, {pool.profile}", role, runs)[-1] > 1 else []
    expect(not late, f"the order comes at most 1 s after the view: {', '.join(late)}")


@pytest.mark.kernel
@pytest.mark.slow
def test_boot_table(pool):
    """A Linux guest whose service starts 20 s after its emulator; with an early start it must answer within 27 s."""
    # The emulator's own start takes about a second, before the kernel's clock begins.
    script = ("ip address add 10.79.0.1/24 dev eth0; ip link set eth0 up; echo 1 >/proc/sys/net/ipv4/conf/eth0/arp_notify; "
              "until [ $(cut -d. -f1 /proc/uptime) -ge 19 ]; do sleep 0.1; done; nc -ll -p 80 -e cat /proc/sys/kernel/random/boot_id")
    system = f"<kernel>{linux_kernel()}</kernel><initrd>{make_initrd(pool.work, script, 'virtio_net', [])}</initrd><cmdline>quiet</cmdline>"
    guest = pool.add_guest("vm-db", card="<model type='virtio'/><rom enabled='no'/>", system=system, memory=160)

    def answers():
        with pool.on_switch(socket.socket) as stream:
            stream.settimeout(0.2)
            try:
                stream.connect(("10.79.0.1", 80))
                return stream.recv(64)
            except OSError:
                time.sleep(0.05)

    print(f"  {'a guest that boots for 20 s':<34}{'lost':<8}{'started':>9}{'answers':>9}   each run")
    for setting in ("off", "links-down"):
        guest.ask("set", f"early-start={setting}")
        runs = []
        for _ in range(RUNS):
            host = pool.other()
            pool.move(guest.name, host)
            within(120, "the service answers", answers)
            before, begun = answers(), time.time()
            pool.power_off(host)
            while answers() in (None, before):
                expect(time.time() < begun + 150, "the service answers again")
            runs.append((logged(pool, "is started here", begun), time.time() - begun))
            pool.heal()
        seconds = print_row(f"early-start={setting}, {pool.profile}", "member", runs)[-1]
    expect(seconds <= 27, "the service answers within 27 s")


def disturb_server(pool, manner, chance):
    """Begins at about the time of the view."""
    if manner in ("restarts", "stalls"):
        time.sleep(chance.uniform(3, 8))
    if manner == "restarts":
        pool.restart_server()
    elif manner == "stalls":
        pool.server_process.send_signal(signal.SIGSTOP)
        time.sleep(chance.uniform(1, 8))
        pool.server_process.send_signal(signal.SIGCONT)


@pytest.mark.slow
@pytest.mark.needs("fence_ipmilan", "ipmitool", "ipmi_sim")
def test_storm(pool, pytestconfig):
    """Boards lie, hang, answer late or switch the wrong host; the NFS server restarts, stalls or loses a host's locks."""
    guests = {name: pool.add_guest(name, is_early=name != "vm-plain") for name in ("vm-db", "vm-web", "vm-plain")}
    boards = pool.boards(IPMI)
    for name, host in zip(guests, pool.hosts):
        pool.move(name, host)
    pool.set_agents(board.agent(power_on=True) for board in boards.values())

    def strike(fault, host, chance):
        # Nothing can refute a false "off" about a host that is cut off from everything (docs/RECOVERY.md).
        lies = ["lies", "wrong"] if fault in (pool.power_off, pool.unplug_network) else []
        manner = chance.choice(["honest", "hangs", "hangs", "late", *lies])
        server = chance.choice(["honest", "honest", "restarts", "stalls", "loses locks"])
        guest = guests[pool.place(host)]
        boards[host].behave(manner, switches=pool.other(host) if manner == "wrong" else None)
        if server == "loses locks":
            pool.drop_client(host)
        order, begun = guest.entry["orderID"], time.time()
        fault(host)
        pool.away.add(host)
        disturb_server(pool, server, chance)
        if manner == "wrong":
            time.sleep(12)
        else:
            # It may come back on the same host, after that host's reboot.
            within(150, f"{guest.name} runs again",
                   lambda: (vm := guest.entry)["orderID"] != order and vm["note"].rstrip("123") == "runs on lab")
            expect(manner == "lies" or not pool.events("fence-agent-lied", begun), "no honest board is accused")
            certified, spoke = pool.events("certified", begun), first(pool.voices(guest), host, begun)
            if certified and spoke and begun + spoke < certified[0]["wallMilliseconds"] / 1000 - 0.2:
                raise Broken(f"{guest.name} was on the network before the certificate")
        is_early = any(at > begun and "is started here with its links down" in text for at, text in pool.manager_log())
        print(f"  its board: {manner}, the server: {server}" + (", with an early start" if is_early else ""))
        boards[host].behave("honest")
        # A wrong board adds a second fault.
        return pool.hosts if manner == "wrong" else [host]

    def check():
        # An agent that is still at work may switch a host off once more.
        within(240, "every host has power and is a member",
               lambda: pool.fault("heal") or all(pool.holdfast("status", on=host) for host in pool.hosts))
        pool.heal()
        for guest in guests.values():
            guest.counts_on()
        pool.check()
        for host in pool.hosts:
            if pool.levels(host, pool.other(host))[0]["state"] == "distrusted":
                pool.holdfast("fence", "test", host, "--trust", on=pool.other(host))

    faults = {"power-off": pool.power_off, "isolate": pool.isolate, "cut-network": pool.unplug_network,
              "freeze": partial(pool.fault, "freeze")}
    storm(pool, pytestconfig, 12, {name: partial(strike, fault) for name, fault in faults.items()}, check)
