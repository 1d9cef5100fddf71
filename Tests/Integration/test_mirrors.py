"""Mirrors on real kernels (docs/how-to/mirrors.md). Each case follows docs/start/two-hosts.md, and then plays several trials.

A trial gets the host that runs the guest, and the one with the other copy. Afterwards the lab repairs the hardware. The pool must
then protect the VM again by itself, and both volumes must have every acknowledged write.
"""

import random
import time

import pytest

from lab import happens, wait_for, within
from lab.counting_guest import emulator_of
from lab.gated_machines import FIRST_QUEUE, SECOND_QUEUE
from lab.machines import Bench
from lab.mirrors import PackagedPair, Pair, boot, page_commands
from lab.sites import MachineSite

pytestmark = [pytest.mark.kernel, pytest.mark.pool(kind=Bench), pytest.mark.needs("debootstrap")]


def play(pair, *trials):
    for trial in trials:
        begun = time.time()
        print(time.strftime("%T"), trial.__name__, flush=True)
        trial(pair, pair.first, pair.second)
        pair.heal()
        print(f"  the longest stall was {pair.web.longest_stall(begun):.1f} s; {pair.web.counters()} writes so far", flush=True)


def shows(pair, host, words):
    within(60, f"DRBD on {host.name} is {words}", lambda: words in pair.drbd(host), every=0.5)


def says(host, words, command="status"):
    within(90, f"'{command}' says '{words}'", lambda: words in " ".join(host.shell(f"holdfast {command}", check=False).split()), every=3)


def refuses(host, words, command):
    text = " ".join(host.shell(command, check=False).split())
    assert host.status and words in text, text


def stands_still(pair, seconds=20):
    before = pair.web.counters()
    assert not happens(seconds, lambda: pair.web.counters() != before)


def restarts_on(pair, host):
    within(200, f"web starts on {host.name}", lambda: emulator_of(host, "web"), every=2)
    pair.web.wait_for_write()


# --- Single faults

def primary_dies(pair, first, second):
    first.power_off()
    restarts_on(pair, second)
    says(second, "does not have two current copies")
    boot(first)


def secondary_dies(pair, first, second):
    emulator = emulator_of(first, "web")
    second.power_off()
    pair.web.wait_for_write()
    assert emulator_of(first, "web") == emulator
    boot(second)


def link_is_cut(pair, first, second):
    pair.cut_mirror()
    pair.web.wait_for_write()
    shows(pair, second, "UpToDate/DUnknown")
    refuses(second, "State change failed", f"drbdsetup primary {pair.minor}")
    says(second, "has an older copy of vda")
    refuses(first, "has an older copy of vda", "holdfast vm migrate web")


def hosts_lose_each_other(pair, first, second):
    pair.cut_hosts()
    pair.web.wait_for_write()


def primary_is_cut_off(pair, first, second):
    pair.cut_statefile(first)
    pair.cut_hosts()
    restarts_on(pair, second)
    pair.mend()
    within(120, "the old primary is reset", lambda: not first.is_on())
    boot(first)


def statefile_is_away(pair, first, second):
    begun = time.time()
    pair.cut_statefile(first, second)
    time.sleep(25)
    pair.web.wait_for_write()
    assert pair.web.longest_stall(begun) < 5


def secondary_is_taken_down(pair, first, second):
    second.shell(f"drbdsetup down holdfast-{pair.minor}")
    shows(pair, second, "UpToDate/UpToDate")


def secondary_loses_its_disk(pair, first, second):
    pair.break_disk(second)
    says(first, f"{second.name} cannot use its copy of vda")
    pair.web.wait_for_write()


def primary_loses_its_disk(pair, first, second):
    pair.break_disk(first)
    says(second, f"{first.name} cannot use its copy of vda")
    pair.web.wait_for_write()
    refuses(first, "has the only current copy", f"holdfast host maintenance on {second.name}")
    first.shell("holdfast vm migrate web")


def disk_is_replaced(pair, first, second):
    second.shell(f"dmsetup wipe_table /dev/{pair.volume}")
    shows(pair, second, "Diskless")
    within(60, "the volumes are gone", lambda: second.shell("lvremove --yes vg0"))


def managers_crash(pair, first, second):
    for host in first, second:
        host.shell("kill -9 $(pidof holdfast-manager)")
    pair.web.wait_for_write()


def migration(pair, first, second):
    assert f"running on {second.name}" in first.shell("holdfast vm migrate web")
    shows(pair, first, "Secondary/Primary")
    within(10, "DRBD refuses two primaries again", lambda: "two-primaries" not in second.shell("drbdsetup show all"))


SINGLE = [primary_dies, secondary_dies, link_is_cut, hosts_lose_each_other, primary_is_cut_off, statefile_is_away, secondary_is_taken_down,
          secondary_loses_its_disk, primary_loses_its_disk, disk_is_replaced, managers_crash, migration]


# --- Two faults

def cut_without_statefile(pair, first, second):
    pair.cut_statefile(first, second)
    pair.cut_mirror()
    shows(pair, first, " s---")
    stands_still(pair)


def only_copy_dies(pair, first, second):
    """DRBD calls the other copy up to date."""
    pair.cut_mirror()
    pair.web.wait_for_write()
    first.power_off()
    says(second, "has an older copy of vda", "why web")
    stands_still(pair, 30)
    boot(first)
    restarts_on(pair, first)


def only_copy_loses_the_statefile(pair, first, second):
    """Another host of two would be reset after 100 s."""
    pair.cut_mirror()
    pair.web.wait_for_write()
    says(second, "has an older copy of vda")
    pair.cut_statefile(first)
    assert not happens(125, lambda: not first.is_on())
    pair.web.wait_for_write()


def unrecorded_disk_loss(pair, first, second):
    """No handler is called and no manager writes, so only the state of the disk keeps the old copy from being used."""
    # The second manager could attach the disk again. A resync would then mark the copy as incomplete, which is the easier case.
    for host in first, second:
        host.shell("kill -STOP $(pidof holdfast-manager)")
    pair.break_disk(second)
    shows(pair, first, "/Diskless")
    pair.web.wait_for_write()
    first.power_off()
    pair.mend()
    second.shell("kill -CONT $(pidof holdfast-manager)")
    says(second, f"cannot tell without {first.name}")
    stands_still(pair)
    boot(first)


def diskless_primary_is_cut(pair, first, second):
    pair.break_disk(first)
    shows(pair, first, "Diskless")
    pair.cut_mirror()
    restarts_on(pair, second)


def both_lose_power(pair, first, second):
    for host in first, second:
        host.power_off()
    for host in second, first:
        boot(host)


def cut_with_two_primaries(pair, first, second):
    """A slow link keeps the migration going."""
    pair.strike(f"tc qdisc add dev {second.tap} root tbf rate 1mbit burst 16k latency 100ms", f"tc qdisc del dev {second.tap} root")
    first.shell("holdfast vm migrate web --no-wait")
    shows(pair, first, "Primary/Primary")
    within(60, "the destination has the disk open", lambda: emulator_of(second, "web"))
    pair.cut_mirror()
    pair.web.wait_for_write()
    within(120, "one emulator is left", lambda: bool(emulator_of(first, "web")) != bool(emulator_of(second, "web")), every=2)
    pair.web.wait_for_write()


def frozen_primary_has_lost(pair, first, second):
    """Its disk was resynced, and it has not heard that the other host has taken its claim back."""
    pair.break_disk(first)
    says(second, "cannot use its copy")
    within(30, "the other host has its permit", lambda: second.shell(f"ls /run/holdfast/mirrors/{pair.minor}/permit"))
    second.shell("kill -STOP $(pidof holdfast-manager)")
    pair.mend()
    shows(pair, first, "UpToDate/UpToDate")
    pair.cut_mirror()
    shows(pair, second, "DUnknown")
    second.shell("kill -CONT $(pidof holdfast-manager)")
    restarts_on(pair, second)


# --- The operator

def old_copy_is_chosen(pair, first, second):
    """The newer copy returns, and the operator goes back to it."""
    pair.cut_mirror()
    pair.web.wait_for_write()
    refuses(second, f"may run on {first.name}", f"holdfast mirror choose web --host {second.name} --yes")
    first.power_off()
    says(second, "has an older copy of vda", "why web")
    newer = pair.web.log.read_text()
    pair.web.log.write_text("")
    refuses(second, "ago. The VM loses all", f"holdfast mirror choose web --host {second.name}")
    within(60, "the pool accepts", lambda: second.shell(f"holdfast mirror choose web --host {second.name} --yes"), every=3)
    restarts_on(pair, second)
    pair.mend()
    boot(first)
    says(second, f"has a split brain: the copy on {second.name} was in use last")
    second.shell("holdfast vm stop web")
    within(60, "the guest is off", lambda: not emulator_of(second, "web"))
    pair.web.log.write_text(newer)
    within(60, "the pool accepts", lambda: second.shell(f"holdfast mirror choose web --host {first.name} --yes"), every=3)
    second.shell("holdfast vm start web")


def copy_of_unknown_age_is_chosen(pair, first, second):
    first.shell("holdfast vm stop web")
    shows(pair, first, "Secondary/Secondary")
    first.power_off()
    shows(pair, second, "DUnknown")
    second.shell(f"drbdsetup down holdfast-{pair.minor}")
    says(second, f"cannot tell without {first.name}")
    within(90, "the pool accepts", lambda: second.shell(f"holdfast mirror choose web --host {second.name} --yes"), every=3)
    second.shell("holdfast vm start web")
    boot(first)


def maintenance_waits_for_the_resync(pair, first, second):
    """After one migration, its resync is that of findings/drbd-skipped-sync-splits.sh."""
    first.shell(f"drbdsetup pause-sync {pair.minor}")
    second.shell(f"drbdsetup invalidate {pair.minor}")
    says(first, "is being resynced")
    second.shell(f"holdfast host maintenance on {first.name} --no-wait")
    says(second, "the resync of its mirror (0 % done) has to end first", "vm list")
    first.shell(f"drbdsetup resume-sync {pair.minor}")
    second.shell(f"holdfast host maintenance on {first.name}")
    first.power_off()
    pair.web.wait_for_write()
    says(second, f"while {first.name} is in maintenance")
    boot(first)
    second.shell(f"holdfast host maintenance off {first.name}")
    restarts_on(pair, first)
    within(60, "the migration is over", lambda: not emulator_of(second, "web"))


def work_by_hand_while_off(pair, first, second):
    first.shell("holdfast pool ha-disable --yes; virsh shutdown web")
    shows(pair, first, "Secondary/Secondary")
    first.shell("virsh start web")
    pair.cut_mirror()
    pair.web.wait_for_write()
    pair.mend()
    first.shell("holdfast pool ha-enable")
    refuses(first, "migrate it with 'holdfast vm migrate'", f"virsh migrate --live web 'qemu+ssh://holdfast-ssh@{second.address}/system'")
    refuses(first, "has a copy of a disk", f"holdfast pool remove {second.name} --yes")
    refuses(first, "only the pool opens", "holdfast vm release web")


def new_statefile_and_key(pair, first, second):
    (folder := pair.site.work / "export/second").mkdir()
    first.shell(f"holdfast statefile move {pair.statefile}/{folder.name} --yes")
    pair.wait_until_protected()
    first.shell("holdfast pool key rotate --yes")
    primary_dies(pair, first, second)


def growth(pair, first, second):
    refuses(first, "never shrinks", "holdfast mirror grow web --size 4MiB")
    refuses(first, "add a disk with 'vgextend'", "holdfast mirror grow web --size 1GiB")
    second.shell("holdfast mirror grow web --size 30MiB")
    assert str(30 << 20) in first.shell("virsh domblkinfo web vda | grep Capacity")
    pair.wait_until_protected()
    primary_dies(pair, first, second)
    assert second.shell(f"blockdev --getsize64 /dev/drbd{pair.minor}") == str(30 << 20)


def back_to_a_file_and_on(pair, first, second):
    move, device = "holdfast vm move-disk web", f"/dev/drbd{pair.minor}"
    refuses(first, "such a mirror already", f"{move} --mirror {second.name} --volume-group vg0")
    refuses(first, "name another host", f"{move} --mirror {first.name} --volume-group vg0")
    refuses(first, "there is no volume group 'vg1'", f"{move} --mirror {second.name} --volume-group vg1")
    refuses(first, "is a disk of 'web'", f"holdfast mirror remove {device} --yes")
    first.shell(f"{move} --to /var/lib/libvirt/images --local")
    says(first, f"holdfast mirror remove {device}", "pool check")
    first.shell(f"holdfast mirror remove {device} --yes")
    assert [host.shell("lvs --noheadings 2>/dev/null") for host in (first, second)] == ["", ""]
    first.shell("holdfast vm stop web")
    within(60, "a stopped VM is mirrored", lambda: first.shell(f"{move} --mirror {second.name} --volume-group vg0"), every=3)
    first.shell("holdfast mirror grow web --size 40MiB")
    both_lose_power(pair, first, second)
    says(first, "it grows when its VM runs", "mirror list")
    first.shell(f"holdfast vm start web --host {second.name} --wait 90")
    within(60, "the disk has grown", lambda: str(40 << 20) in second.shell("virsh domblkinfo web vda | grep Capacity"), every=3)


def another_partner(pair, first, second):
    third, = set(pair.hosts) - {first, second}
    refuses(first, f"{third.name}: has no copy of vda", f"holdfast vm migrate web --host {third.name}")
    first.shell("""qemu-img create -q /var/lib/libvirt/images/second.img 2M
        && virsh attach-disk web /var/lib/libvirt/images/second.img vdb --persistent""")
    says(first, "second.img")
    first.shell(f"holdfast vm move-disk web --mirror {third.name} --volume-group vg0")
    pair.wait_until_protected()
    assert [mirror["device"] for mirror in pair.ask("mirror list")["mirrors"] if mirror["isUsed"]] == ["vda", "vdb"]
    primary_dies(pair, first, third)


def distant_statefile(pair, first, second):
    for host in first, second:
        host.shell(f"""tc qdisc add dev eth0 root handle 1: prio bands 4 && tc qdisc add dev eth0 parent 1:4 netem delay 100ms
            && tc filter add dev eth0 parent 1: protocol ip u32 match ip dst {pair.address} match ip protocol 6 0xff flowid 1:4""")
    time.sleep(20)
    for trial in link_is_cut, primary_dies:
        play(pair, trial)


def switch_reboots(pair, first, second):
    emulator = emulator_of(first, "web")
    pair.cut_statefile(first, second)
    pair.cut_hosts()
    time.sleep(40)
    pair.heal()
    assert emulator_of(first, "web") == emulator


def pool_reboots(pair, first, second):
    first.shell("holdfast pool reboot --yes --no-wait")
    for _ in pair.hosts:
        wait_for(900, "a host goes down", lambda: next((host for host in pair.hosts if not host.is_on()), None)).power_on()
    within(600, "all is back", lambda: "their VMs are back" in first.shell("holdfast pool reboot --status", seconds=600), every=5)


@FIRST_QUEUE
def test_the_operators_commands(pool):
    play(Pair(pool), migration, maintenance_waits_for_the_resync, growth, back_to_a_file_and_on, work_by_hand_while_off, old_copy_is_chosen,
         copy_of_unknown_age_is_chosen, new_statefile_and_key)


@SECOND_QUEUE
def test_the_page_and_single_faults(pool):
    assert len(page_commands()) <= 6
    play(Pair(pool), *SINGLE)


@SECOND_QUEUE
def test_two_faults(pool):
    play(Pair(pool), cut_without_statefile, only_copy_dies, only_copy_loses_the_statefile, unrecorded_disk_loss, diskless_primary_is_cut,
         both_lose_power, cut_with_two_primaries, frozen_primary_has_lost)


@FIRST_QUEUE
def test_a_pair_among_three_hosts(pool):
    play(Pair(pool, count=3), another_partner)


@pytest.mark.soak("link_is_cut, primary_dies")
def test_a_distant_statefile(pool):
    play(Pair(pool), distant_statefile)


@pytest.mark.soak
def test_fifty_random_faults(pool, pytestconfig):
    play(Pair(pool), *random.Random(pytestconfig.getoption("--seed")).choices(SINGLE, k=50))


@pytest.mark.soak
@pytest.mark.packages
def test_the_page_on_debian_13(pytestconfig, new_pool):
    packages = pytestconfig.getoption("--packages") or pytest.skip("name the folder debian13 of 'make packages' with --packages")
    (site := new_pool(kind=MachineSite)).make_image(packages)
    play(PackagedPair(site), primary_dies, switch_reboots, pool_reboots)
