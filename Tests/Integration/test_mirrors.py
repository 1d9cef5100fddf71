"""Mirrors on real kernels (docs/how-to/mirrors.md). Each case follows docs/start/two-hosts.md, and then plays several trials.

A trial gets the host that runs the guest, and the one with the other copy. Afterwards the lab repairs the hardware. The pool must
then protect the VM again by itself, and both volumes must have every acknowledged write.
"""

import base64
import random
import re
import time

import pytest

from lab import TREE, happens, run, within
from lab.counting_guest import define, emulator_of
from lab.gated_machines import FIRST_QUEUE, SECOND_QUEUE
from lab.linux import unpack
from lab.machines import Bench
from lab.mirrors import DatabaseGuest, EquippedPair, PackagedPair, Pair, WireGuardPair, boot, page_commands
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


# --- Partial failures

def primarys_disk_hangs(pair, first, second):
    begun = time.time()
    pair.hang_disk(first)
    restarts_on(pair, second)
    assert pair.web.longest_stall(begun) < 60
    assert not first.is_on(), "only a reset ends the emulator"
    boot(first)


def secondarys_disk_hangs(pair, first, second):
    begun, emulator = time.time(), emulator_of(first, "web")
    pair.hang_disk(second)
    says(first, f"the disk of {second.name}")
    pair.web.wait_for_write()
    assert not happens(30, lambda: len(pair.web.stalls(begun)) > 1)
    stall, = pair.web.stalls(begun)
    assert stall < 15 and emulator_of(first, "web") == emulator
    recorded = pair.last_outage()
    assert abs(recorded - stall) < 4, f"the history has {recorded} s of {stall:.0f} s"


def secondarys_disk_is_slow(pair, first, second):
    """Each request takes a second. That is no hang, so the copy stays."""
    def connections():
        return first.shell("dmesg | grep -c 'Peer authenticated'")

    count, volume = connections(), f"/dev/{pair.volume}"
    second.shell(f"dmsetup table {volume} | sed 's/linear/delay/; s/$/ 1000/' | dmsetup reload {volume} && dmsetup resume --noudevsync {volume}")
    pair.repairs.append(lambda: second.shell(f"lvchange --refresh {pair.volume}"))
    assert not happens(40, lambda: "UpToDate/UpToDate" not in pair.drbd(first), every=1) and connections() == count
    pair.web.wait_for_write()
    assert pair.web.stalls(time.time() - 30, over=1), "the disk has slowed the guest down"


def link_drops_large_frames(pair, first, second):
    """Heartbeats, and DRBD's handshake and pings, are small enough to pass."""
    pair.strike("""nft 'add table bridge mtu; add chain bridge mtu between { type filter hook forward priority 0; };
        add rule bridge mtu between ip protocol tcp meta length > 1400 drop'""", "nft delete table bridge mtu")
    begun = time.time()
    # This stands for one larger write of the guest, whose own writes have 512 bytes.
    first.shell(f"(dd if=/dev/zero of=/dev/drbd{pair.minor} oflag=direct bs=64k seek=16 count=1 status=none &)")
    says(second, "large ones do not")
    assert not happens(45, lambda: len(pair.web.stalls(begun)) > 1)
    stall, = pair.web.stalls(begun)
    assert stall < 15


def reader_stays_on_the_former_host(pair, first, second):
    """A backup, for example, has the device open during a migration. The failover waits for it, as the status has said."""
    first.shell(f"(sleep 3000 </dev/drbd{pair.minor} >/dev/null 2>&1 & echo $! >/run/reader)")
    first.shell("holdfast vm migrate web")
    says(second, f"held open by sleep (process {first.shell('cat /run/reader')})")
    second.power_off()
    says(first, "held open by sleep", "why web")
    first.shell("kill $(cat /run/reader)")
    restarts_on(pair, first)
    boot(second)


def start_by_hand_waits_for_a_slow_mirror(pair, first, second):
    first.shell("virsh shutdown web")
    shows(pair, first, "Secondary/Secondary")
    first.shell("""mv /sbin/drbdsetup /sbin/drbdsetup.real && printf '#!/bin/sh\\n[ $1 != primary ] || sleep 15; exec /sbin/drbdsetup.real "$@"\\n'
        >/sbin/drbdsetup && chmod +x /sbin/drbdsetup""")
    first.shell("virsh start web")
    first.shell("mv /sbin/drbdsetup.real /sbin/drbdsetup")


PARTIAL = [primarys_disk_hangs, secondarys_disk_hangs, link_drops_large_frames, reader_stays_on_the_former_host]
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


def dies_after_its_next_write(pair, seconds):
    """Then the VM may restart or wait, but it must not go on without a write that it has seen complete."""
    before = pair.web.counters()
    happens(seconds, lambda: pair.web.counters() > before, every=0.05)
    pair.first.power_off()
    pair.mend()
    before = pair.web.counters()
    if not happens(120, lambda: pair.web.counters() > before + 3, every=0.5):
        boot(pair.first)
        pair.web.wait_for_write(240)


def frozen_primary_meets_its_rebooted_peer(pair, first, second):
    """DRBD would complete the waiting writes, and call the peer up to date without them."""
    # Without its manager, the first host cannot claim the only current copy.
    first.shell("kill -STOP $(pidof holdfast-manager)")
    second.power_off()
    shows(pair, first, " s---")
    second.power_on()
    dies_after_its_next_write(pair, 150)


def frozen_primary_meets_a_disk_that_was_detached(pair, first, second):
    """The second host has its disk back before either has noticed the cut. The first manager goes on later."""
    first.shell("kill -STOP $(pidof holdfast-manager)")
    pair.cut_mirror()
    second.shell(f"drbdsetup detach {pair.minor} --force")
    shows(pair, first, " s---")
    shows(pair, second, "Consistent")
    pair.mend()
    stands_still(pair)
    first.shell("kill -CONT $(pidof holdfast-manager)")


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
    # The resync waits for another device, on which the operator has paused it.
    first.shell(f"""truncate -s 8M /tmp/other && losetup /dev/loop0 /tmp/other && drbdmeta 1 v08 /dev/loop0 internal --force create-md
        && drbdsetup new-resource other && drbdsetup new-minor other 1 0 && drbdsetup attach 1 /dev/loop0 /dev/loop0 internal
        && drbdsetup pause-sync 1 && drbdsetup disk-options {pair.minor} --resync-after=1""")
    second.shell(f"drbdsetup invalidate {pair.minor}")
    says(first, "is being resynced")
    second.shell(f"holdfast host maintenance on {first.name} --no-wait")
    says(second, "the resync of its mirror (0 % done) has to end first", "vm list")
    first.shell("drbdsetup resume-sync 1")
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
        is_down = happens(900, lambda: not all(host.is_on() for host in pair.hosts))
        assert is_down, "no host goes down: " + first.shell("timeout 60 holdfast pool reboot --status 2>&1", check=False)
        next(host for host in pair.hosts if not host.is_on()).power_on()
    within(600, "all is back", lambda: "their VMs are back" in first.shell("holdfast pool reboot --status", seconds=600), every=5)


# --- Security

MARKER = "data-of-a-deleted-vm"
NOBODY = "setpriv --reuid=nobody --regid=nogroup --clear-groups"


def leave_former_data(host):
    host.shell(f"lvcreate -y -L64M -n former vg0 && yes {MARKER} | head -c 64M >/dev/vg0/former && sync && lvremove -y vg0/former")


class UsedPair(Pair):
    """Each volume group has held another VM's disk before."""

    def make_hosts(self, disks):
        super().make_hosts(disks)
        for host in self.hosts:
            leave_former_data(host)


def is_clean(pair):
    """Neither the guest's disk nor a volume below it has the marker."""
    devices = (pair.first, f"drbd{pair.minor}"), (pair.first, pair.volume), (pair.second, pair.volume)
    return all(host.shell(f"dd if=/dev/{device} iflag=direct bs=1M status=none | grep -ac {MARKER}", check=False) == "0"
               for host, device in devices)


def grows_cleanly(pair, megabytes):
    pair.first.shell(f"holdfast mirror grow web --size {megabytes}MiB")
    assert str(megabytes << 20) in pair.first.shell("virsh domblkinfo web vda | grep Capacity")
    assert is_clean(pair), "the guest can read a deleted VM's data"


def grows_over_former_data(pair, first, second):
    assert is_clean(pair), "a new mirror is clean"
    # The first size lies within the volume's last extent.
    for megabytes in 10, 30:
        pair.wait_until_protected()
        grows_cleanly(pair, megabytes)


def grows_after_a_disk_was_replaced(pair, first, second):
    """What the guest has written to the grown part stays."""
    first.shell(f"echo kept | dd of=/dev/drbd{pair.minor} oflag=direct conv=sync bs=512 seek={(30 << 11) - 1}")
    second.shell(f"kill -STOP $(pidof holdfast-manager); drbdsetup down holdfast-{pair.minor} && lvremove --yes vg0")
    leave_former_data(second)
    second.shell("kill -CONT $(pidof holdfast-manager)")
    shows(pair, second, "UpToDate/UpToDate")
    pair.wait_until_protected()
    assert is_clean(pair)
    grows_cleanly(pair, 31)
    for host in first, second:
        host.shell(f"dd if=/dev/{pair.volume} iflag=direct bs=512 skip={(30 << 11) - 1} count=1 | grep -a kept")


def grows_after_an_interruption(pair, first, second):
    """A host loses its power when its volume is larger, and not yet zeroed."""
    second.shell("""mv /sbin/lvm /sbin/lvm.real && printf '#!/bin/bash\\n(exec -a lvm /sbin/lvm.real "$@") || exit\\n%s\\n'
        '[ $1 != lvextend ] || { mv /sbin/lvm.real /sbin/lvm; sync; touch /run/extended; sleep 25; }' >/sbin/lvm && chmod +x /sbin/lvm""")
    first.shell("(holdfast mirror grow web --size 50MiB >/dev/null 2>&1 &)")
    within(60, "the volume is larger", lambda: second.shell("ls /run/extended"), every=0.5)
    second.power_off()
    pair.web.wait_for_write()
    boot(second)
    pair.wait_until_protected()
    grows_cleanly(pair, 51)


def link_option(pair, host, name):
    return host.shell(f"drbdsetup show holdfast-{pair.minor} | grep {name}").split()[-1].strip('";')


def key_is_rotated(pair, first, second):
    """Whoever had the former pool key can compute the former secret."""
    def proofs():
        return int(first.shell("dmesg | grep -c 'Peer authenticated'"))

    former, emulator, count, begun = link_option(pair, first, "shared-secret"), emulator_of(first, "web"), proofs(), time.time()
    first.shell("holdfast pool key rotate --yes")
    for host in first, second:
        within(60, f"{host.name} has a new secret", lambda: link_option(pair, host, "shared-secret") != former, every=3)
    within(60, "the peer has proved it", lambda: proofs() > count, every=3)
    time.sleep(10)
    pair.wait_until_protected()
    assert emulator_of(first, "web") == emulator and pair.web.longest_stall(begun) < 10
    ends = " ".join(f"{host.address}:214" for host in (second, first))
    second.shell(f"""kill -STOP $(pidof holdfast-manager); drbdsetup disconnect {ends}
        && drbdsetup connect holdfast-{pair.minor} {ends} --protocol=C --cram-hmac-alg=sha256 --shared-secret={former}""")
    within(60, "the former secret is refused", lambda: first.shell("dmesg | grep 'Authentication of peer failed'"), every=2)
    second.shell("kill -CONT $(pidof holdfast-manager)")


def key_is_rotated_while_a_host_is_off(pair, first, second):
    former = link_option(pair, first, "shared-secret")
    second.power_off()
    pair.web.wait_for_write()
    within(120, "the pool rotates", lambda: first.shell("holdfast pool key rotate --yes"), every=5)
    within(60, "the link has a new secret", lambda: link_option(pair, first, "shared-secret") != former, every=3)
    boot(second)
    pair.wait_until_protected()
    assert link_option(pair, second, "shared-secret") != former


def account_comes_first(pair, first, second):
    """At each boot, before the services, it takes the name of the tools' lock and tries to bind the mirror's port."""
    port, lock = link_option(pair, first, "address.*" + first.address).split(":")[1], f"/run/lock/drbd-147-{pair.minor}"
    for host, command in (first, f"mkdir -p {lock}/inside"), (second, f"ln -s /nowhere/lock {lock}"):
        host.shell(f"""echo 'chmod 1777 /run/lock; {NOBODY} {command}; {NOBODY} socat TCP-LISTEN:{port},fork /dev/null &' >>/etc/lab-boot
            && sync""")
    for _ in pair.hosts:
        primary_dies(pair, pair.first, pair.second)
        pair.wait_until_protected()


def account_looks_for_the_secret(pair, first, second):
    """It can read the arguments of each program."""
    second.shell("""mv /sbin/drbdsetup /sbin/drbdsetup.real && printf '#!/bin/sh\\necho "$@" >>/run/arguments; exec /sbin/drbdsetup.real "$@"\\n'
        >/sbin/drbdsetup && chmod +x /sbin/drbdsetup && touch /run/arguments && chmod 644 /run/arguments""")
    secondary_is_taken_down(pair, first, second)
    secret = link_option(pair, second, "shared-secret")
    seen = second.shell(f"{NOBODY} sh -c 'cat /run/arguments; /sbin/drbdsetup.real show all; grep -rsaD skip {secret} /run /etc /var/lib/drbd'",
                        check=False)
    assert "attach" in seen and "cram-hmac-alg" in seen and secret not in seen


def link_moves_into_wireguard(pair, first, second):
    """It follows the manual. These hosts have no systemd, so it runs the command of wg-quick's unit."""
    section = (TREE / "docs/how-to/mirrors.md").read_text().split("## Encrypt the link")[1]
    make_key, settings, commands = re.findall(r"```\w+\n(.*?)```", section, re.S)[:3]
    keys = [host.shell("tar -xf /dev/vdd -C /; " + make_key.replace("\n", ";")).split()[-1] for host in pair.hosts]
    start, *others = commands.splitlines()
    for own, host in enumerate(pair.hosts):
        text = re.sub(r"\.([12])(?=[/:])", lambda end: f".{3 - int(end[1]) if own else end[1]}", settings)
        text = text.replace("10.0.0.", host.network).replace("KEY_OF_THE_OTHER_HOST", keys[1 - own])
        host.shell(f"echo {base64.b64encode(text.encode()).decode()} | base64 -d >/etc/wireguard/mirror.conf")
        host.shell(start.replace("systemctl enable --now wg-quick@", "wg-quick up "))
    for command in others:
        first.shell(command, seconds=600)
    for host in pair.hosts:
        within(120, "the mirror is in the tunnel", lambda: "10.99.0." in link_option(pair, host, "address"), every=3)
    pair.strike("""nft 'add table bridge plain; add chain bridge plain between { type filter hook forward priority 0; };
        add rule bridge plain between ip protocol tcp drop'""", "nft delete table bridge plain")
    time.sleep(20)
    pair.wait_until_protected()
    assert all(host.get("isGated") for host in first.report()["hosts"])


@FIRST_QUEUE
def test_the_operators_commands(pool):
    play(Pair(pool), migration, maintenance_waits_for_the_resync, growth, back_to_a_file_and_on, work_by_hand_while_off, old_copy_is_chosen,
         copy_of_unknown_age_is_chosen, new_statefile_and_key)


@SECOND_QUEUE
def test_the_page_and_single_faults(pool):
    assert len(page_commands()) <= 6
    play(Pair(pool), *SINGLE)


@pytest.mark.alone
def test_partial_failures(pool):
    """A timed stall includes QEMU's start. Beside two other pairs on two cores, that alone takes 20 s and more."""
    play(Pair(pool), *PARTIAL, secondarys_disk_is_slow, start_by_hand_waits_for_a_slow_mirror)


class LargeSectorPair(Pair):
    def use_large_sectors(self, host):
        host.shell("""vgremove --yes vg0 && pvremove ${DISK}c && losetup --sector-size 4096 --offset 4M /dev/loop0 ${DISK}c
            && vgcreate vg0 /dev/loop0""")


@SECOND_QUEUE
def test_a_disk_with_other_sectors_is_refused(pool):
    """On Linux 6.12, the first write of 512 bytes would detach that copy."""
    pair = LargeSectorPair(pool, count=3)
    first, second, third = pair.first, pair.second, pair.hosts[2]
    pair.use_large_sectors(third)
    refuses(first, f"those of {third.name} of 4096", f"holdfast vm move-disk web --mirror {third.name} --volume-group vg0")
    second.shell(f"kill -STOP $(pidof holdfast-manager); drbdsetup down holdfast-{pair.minor}")
    pair.use_large_sectors(second)
    second.shell("kill -CONT $(pidof holdfast-manager)")
    says(first, "has sectors of 4096 bytes, and the mirror has 512")
    pair.web.wait_for_write()


class UdevPair(EquippedPair):
    modules = f"{Pair.modules} raid1"

    def pack(self, archive):
        unpack("udev mdadm", self.site.work, "extra")
        run("tar", "-C", self.site.work / "extra", "-cf", archive, ".")


def guest_has_an_md_array(pair, first, second):
    # The member's superblock is in the second block of 4 KiB, which the lab's guest does not use.
    first.shell(f"""truncate -s 8M /tmp/member && losetup /dev/loop0 /tmp/member
        && mdadm --create /dev/md0 --run --homehost=web --metadata=1.2 --level=1 --raid-devices=1 --force /dev/loop0 && mdadm --stop /dev/md0
        && dd if=/tmp/member of=/dev/drbd{pair.minor} oflag=direct bs=4k skip=1 seek=1 count=1""")
    second.shell(": >/etc/lvm/lvm.conf; echo '/lib/systemd/systemd-udevd --daemon' >>/etc/lab-boot; sync")
    secondary_dies(pair, first, second)
    pair.wait_until_protected()
    assert "DM_NAME" in second.shell(f"udevadm info /dev/{pair.volume}"), "udev has seen the volume"
    assert "md1" not in second.shell("cat /proc/mdstat")


def guest_has_a_volume_group(pair, first, second):
    """LVM's label takes the first sector, so the guest's own disk cannot have one. A stopped VM's disk stands for it."""
    first.shell(f"""truncate -s 16M {(image := "/var/lib/libvirt/images/other.img")} && losetup /dev/loop1 {image}
        && vgcreate guest /dev/loop1 && lvcreate -y -Zn -an -L4M -n root guest && losetup -d /dev/loop1""")
    define(first, "other", "file", f"<source file='{image}'/>")
    first.shell("virsh destroy other")
    pair.add_mirror("other")
    volume = "/dev/vg0/holdfast-" + pair.mirror(vm="other")["path"].removeprefix("/dev/drbd")
    secondary_dies(pair, first, second)
    pair.wait_until_protected()
    assert second.shell(f"blkid -p -o value -s TYPE {volume}") == "LVM2_member"
    assert "LVM" not in second.shell(f"udevadm info {volume} | grep -E 'ID_FS_TYPE|LVM_VG_NAME_COMPLETE'", check=False)
    second.shell("vgchange -aay", check=False)
    assert "guest-" not in second.shell("dmsetup ls")


@SECOND_QUEUE
def test_a_host_activates_no_array_or_volume_group_of_a_guest(pool):
    play(UdevPair(pool), guest_has_an_md_array, guest_has_a_volume_group)


@SECOND_QUEUE
def test_two_faults(pool):
    play(Pair(pool), cut_without_statefile, only_copy_dies, only_copy_loses_the_statefile, unrecorded_disk_loss, diskless_primary_is_cut,
         both_lose_power, cut_with_two_primaries, frozen_primary_has_lost)


@FIRST_QUEUE
def test_no_write_is_lost_when_a_frozen_primary_meets_its_peer_again(pool):
    play(Pair(pool), frozen_primary_meets_a_disk_that_was_detached, frozen_primary_meets_its_rebooted_peer)


@SECOND_QUEUE
def test_a_guest_sees_no_data_of_a_deleted_volume(pool):
    play(UsedPair(pool), grows_over_former_data, grows_after_a_disk_was_replaced, grows_after_an_interruption)


@FIRST_QUEUE
def test_a_rotation_ends_the_former_secret_of_the_link(pool):
    play(Pair(pool), key_is_rotated, key_is_rotated_while_a_host_is_off)


@SECOND_QUEUE
def test_a_local_account_neither_reads_the_secret_nor_holds_a_mirror_up(pool):
    play(Pair(pool), account_comes_first, account_looks_for_the_secret)


@FIRST_QUEUE
def test_a_pair_among_three_hosts(pool):
    play(Pair(pool, count=3), another_partner)


class CabledPair(Pair):
    """Each host has a second port, and a switch of their own connects the two. `pool create` takes that network too."""

    modules = f"{Pair.modules} ipv6"

    def make_host(self, number, disk):
        self.at_switch(f"""[ {number} != 1 ] || ip link add br-own up type bridge
            ip tuntap add own{number} mode tap; ip link set own{number} master br-own up""")
        host = super().make_host(number, disk, f"eth1=tuntap,own{number},02:77:00:00:02:{number:02x}")
        host.shell(f"echo 'ip link set eth1 up; ip address add fd00::{number}/64 dev eth1 nodad' >/etc/lab-boot && . /etc/lab-boot")
        return host


def own_cable_is_pulled(pair, first, second):
    assert all("[fd00::" in link_option(pair, host, "address") for host in pair.hosts)
    emulator = emulator_of(first, "web")
    pair.strike(*(f"ip link set own1 {state}" for state in ("down", "up")))
    says(second, "has an older copy of vda")
    pair.web.wait_for_write()
    assert emulator_of(first, "web") == emulator


@FIRST_QUEUE
def test_a_mirror_over_ipv6_on_a_link_of_its_own(pool):
    play(CabledPair(pool), own_cable_is_pulled, primary_dies)


class RoomyPair(Pair):
    disk_size = "2G"


def twenty_mirrors_resync(pair, first, second):
    """Nineteen more VMs are stopped, so that the hosts' one processor carries them. Each has 32 MiB to resync."""
    orders = {f"vm{number}": 1 + number * 7 % 19 for number in range(19)}
    for name, order in orders.items():
        first.shell(f"qemu-img create -q -f qcow2 {(image := f'/var/lib/libvirt/images/{name}.qcow2')} 32M")
        define(first, name, "file", f"<source file='{image}'/>", driver="qcow2")
        first.shell(f"virsh destroy {name}")
        pair.add_mirror(name)
        first.shell(f"holdfast vm set {name} order={order}")
    minors = {name: pair.mirror(vm=name)["path"].removeprefix("/dev/drbd") for name in ("web", *orders)}
    first.shell("holdfast pool set mirror-resync-rate=8")
    # The copies that an operator invalidates all at once differ in every block.
    second.shell(f"""kill -STOP $(pidof holdfast-manager); for minor in {" ".join(minors.values())}; do
        drbdsetup pause-sync $minor; drbdsetup invalidate $minor; yes | head -c 8M >/dev/vg0/holdfast-$minor; done;
        sync; dmesg -C; kill -CONT $(pidof holdfast-manager)""")
    begun = time.time()
    says(first, "it waits for the resync of another mirror", "mirror list")
    says(first, "min left", "mirror list")
    within(400, "all are current", lambda: second.shell("grep -c UpToDate/UpToDate /proc/drbd", check=False) == "20", every=3)
    ended = re.findall(r"drbd(\d+): Resync done", second.shell("dmesg --color=never"))
    assert ended == [minors[name] for name in ("web", *sorted(orders, key=orders.get))]
    assert pair.web.longest_stall(begun) < 3
    # No heartbeat was missed for long enough to raise an alarm.
    assert not re.search("is not heard|stopped answering", first.shell("holdfast history --steps"))


@pytest.mark.soak
@pytest.mark.long
def test_twenty_mirrors_resync_in_the_order_of_their_vms(pool):
    play(RoomyPair(pool), twenty_mirrors_resync)


class DatabasePair(EquippedPair):
    pack = staticmethod(DatabaseGuest.pack)


@pytest.mark.soak
@pytest.mark.long
def test_a_database_loses_no_commit_in_ten_power_losses(pool):
    pair = DatabasePair(pool)
    database = DatabaseGuest(pool, "database", pair.first)
    database.wait_for_write(600)
    pair.add_mirror("database")
    for _ in range(10):
        pair.wait_until_protected()
        database.wait_for_write(600)
        victim, = (host for host in pair.hosts if emulator_of(host, "database"))
        victim.power_off()
        database.wait_for_write(600)
        print(f"{time.strftime('%T')} {victim.name} lost its power; {database.counters()} commits so far", flush=True)
        boot(victim)


@pytest.mark.alone
@pytest.mark.soak
def test_a_mirror_over_wireguard(pool):
    play(WireGuardPair(pool), link_moves_into_wireguard)


@pytest.mark.soak("link_is_cut, primary_dies")
def test_a_distant_statefile(pool):
    play(Pair(pool), distant_statefile)


@pytest.mark.soak
@pytest.mark.longest
def test_fifty_random_faults(pool, pytestconfig):
    play(Pair(pool), *random.Random(pytestconfig.getoption("--seed")).choices(SINGLE + PARTIAL, k=50))


@pytest.mark.soak
@pytest.mark.packages
def test_the_page_on_debian_13(pytestconfig, new_pool):
    packages = pytestconfig.getoption("--packages") or pytest.skip("name the directory debian13 of 'make packages' with --packages")
    (site := new_pool(kind=MachineSite)).make_image(packages)
    play(PackagedPair(site), primary_dies, switch_reboots, pool_reboots)
