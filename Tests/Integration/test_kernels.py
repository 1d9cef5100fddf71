"""Fencing on real kernels. Each case makes one pool of machines, and plays several trials on it.

A trial strikes the host that runs the VM. Afterwards the pool must be whole again, and no other host may have been reset.
"""

import base64
import gzip
import re
import time
from datetime import datetime

import pytest

from lab import expect, happens, run, within
from lab.boards import ADDRESS
from lab.counting_guest import LoggedGuest, emulator_of
from lab.gated_machines import FIRST_QUEUE, SECOND_QUEUE, TARGET, Host, UserModeHost, make_pool, serve_lun
from lab.machines import Bench, folder_in_memory, start_ganesha
from lab.selection import repeats

pytestmark = [pytest.mark.kernel, pytest.mark.pool(kind=Bench), pytest.mark.needs("debootstrap", "qemu-nbd")]

SETTINGS = [
    # An emulated host takes seconds to start a program, so a crashed daemon needs a longer watchdog timeout.
    "--profile conservative",
    # The trials reset the same host more than three times in an hour.
    "--set policy.removal-limit=0 --set policy.self-fence-limit=0"]
# That profile's times, in seconds (docs/internals/timing.md).
GRACE, WATCHDOG, FEED, FENCE, UNHEARD, HEARTBEAT = 30, 15, 1, 1, 20, 2
# How far an emulated host may lag.
SLACK = 1
BY_SYSRQ = FENCE + SLACK
# What the kernel prints before each kind of reset.
LAST_WORDS = {"sysrq": "sysrq: Resetting", "softdog": "softdog: Initiating system reboot", "reboot": "reboot: Restarting system",
              "panic": "Kernel panic"}
KILL = "kill -KILL $(pidof holdfastd)"


class Drill:
    """A pool with one VM. `victim` runs it when a trial begins, and `peer` is another host."""

    def __init__(self, pool, count, place, *settings, kind=Host, **hardware):
        self.pool, self.hosts = pool, [kind(pool, f"host{number + 1}", number + 1, **hardware) for number in range(count)]
        make_pool(self.hosts, place, " ".join([*SETTINGS, *settings]))
        within(300, "the pool is whole", self.is_whole, every=3)
        # Each trial resets the host of the VM, and after three the pool would blame the VM.
        self.hosts[0].shell("holdfast pool set host-crash-window=off")
        # On user-mode Linux, the daemon sets a shorter timeout than the profile's.
        self.by_watchdog = min(WATCHDOG, self.hosts[0].report()["fencing"]["timeoutMilliseconds"] / 1000) + FEED + SLACK
        self.guest = LoggedGuest(pool, "web", ADDRESS).protect(self.hosts[1])
        self.recover()

    def play(self, *trials):
        for trial in trials:
            print(time.strftime("%T"), trial.__name__, flush=True)
            self.victim, = (host for host in self.hosts if emulator_of(host, "web"))
            self.peer = next(host for host in self.hosts if host is not self.victim)
            for host in self.hosts:
                host.forget_console()
            self.victim.shell('echo "<2>the time is $EPOCHREALTIME" >/dev/kmsg')
            trial(self, self.victim)
            self.recover()

    def expect_no_reset(self, seconds=0):
        happens(seconds, lambda: not all(host.is_on() for host in self.hosts))
        assert not [host.name for host in self.hosts if not host.is_on()], "these hosts were reset"

    def is_whole(self):
        self.expect_no_reset()
        for host in reversed(self.hosts):
            status = host.report()
            expect(len(status["members"]) == len(self.hosts) and status["poolState"] == "active" and status["fencing"]["isArmed"]
                   and status["statefile"]["isLive"] and has_lease(status), f"{host.name} is protected: {status}")
        return True

    def recover(self):
        seconds = within(300, "the pool is whole", self.is_whole, every=3)
        self.guest.wait_for_write(300 - seconds)
        self.expect_no_reset()

    def launch(self, command):
        """For a command that may end the victim's shell. Returns when it began."""
        self.victim.send(f"echo the fault begins >/dev/console; {command}")
        return self.victim.prints("the fault begins")

    def fence(self):
        self.peer.shell(f"holdfast host fence {self.victim.name} --yes --no-wait")

    def expect_reset(self, cause, bound, since=None, reason=""):
        """Judges the victim's reset, and boots it. Without `since`, the bound counts from the daemon's message that it fences."""
        host = self.victim
        begun = since or host.prints("this host stops itself")
        within(max(90, bound), f"{host.name} is reset", lambda: not host.is_on())
        events, text = host.events(), host.console()
        seconds = events["SHUTDOWN"] - begun
        causes = ["card"] * ("WATCHDOG" in events) + [name for name, words in LAST_WORDS.items() if words in text]
        assert causes[:1] == [cause] and reason in text
        if not since and cause in LAST_WORDS:
            seconds = seconds_from_fence(text, LAST_WORDS[cause])
        print(f"  {host.name} was reset by {cause} after {seconds:.2f} s; the bound is {bound} s")
        assert seconds <= bound
        host.power_on()

    def leave(self):
        """The victim is then out of the pool until its daemon starts again."""
        if emulator_of(self.victim, "web"):
            self.victim.shell("holdfast vm stop web")
        within(90, "no guest runs", lambda: not self.victim.report()["hasGuests"], every=2)
        self.victim.shell("holdfast host leave --wait 90")


def has_lease(status, milliseconds=0):
    return status["phase"] == "member" and status["lease"].get("leftMilliseconds", 0) > milliseconds


def seconds_from_fence(console, last_words):
    """Uses the host's own clocks, because a busy machine delays the console."""
    uptime, then = map(float, re.search(r"([\d.]+)\] the time is ([\d.]+)", console).groups())
    fenced = datetime.fromisoformat(re.search(r"(\d{4}-\S+Z) .*this host stops itself", console)[1]).timestamp()
    return float(re.search(rf"([\d.]+)\] {last_words}", console)[1]) - uptime - (fenced - then)


def replace_daemon(host, command, seconds=20):
    former = host.report()["incarnation"]["nonce"]
    host.shell(command)
    within(seconds, "a new daemon is a member",
           lambda: (status := host.report())["phase"] == "member" and status["incarnation"]["nonce"] != former, every=1)


def own_processor(host):
    """A fence has one second to stop the guests and save its recording. A real host does not share that with other machines."""
    return host.preferred(nice=-10)


def on_nfs(pool):
    return f"nfs://{ADDRESS}{start_ganesha(pool)}"


# --- Trials in which no host may be reset

def daemon_killed(drill, host):
    before = host.report()
    replace_daemon(host, KILL)
    drill.expect_no_reset(2 * WATCHDOG)
    after = host.report()
    assert (after["members"], after["incarnation"]["number"]) == (before["members"], before["incarnation"]["number"])
    # A new daemon does without the gate until it has seen a heartbeat pass. That can take two views.
    assert after["epoch"] - before["epoch"] in (0, 2)
    assert [one.get("isGated") for one in after["hosts"]] == [one.get("isGated") for one in before["hosts"]]


def storage_of_all(drill, _):
    run("kill", "-STOP", drill.target.pid)
    drill.expect_no_reset(2 * GRACE)
    run("kill", "-CONT", drill.target.pid)


def memory_exhausted(drill, host):
    """tail keeps the last line, which never ends. User-mode Linux would run out of memory mappings first."""
    drill.launch("tail /dev/zero &")
    host.prints("Killed process", seconds=240)
    drill.expect_no_reset(2 * GRACE)
    assert re.findall(r"Killed process \d+ \((.*?)\)", host.console()) == ["tail"]


def nowayout(drill, host):
    """Each step lasts longer than the watchdog's timeout, so a missed feed resets the host."""
    def stop():
        within(60, "the new daemon joins", lambda: has_lease(host.report()), every=2)
        drill.leave()
        host.shell("touch /run/stopped; kill $(pidof holdfastd)")

    for step in drill.leave, lambda: host.shell(KILL), stop, lambda: host.shell("rm /run/stopped"):
        step()
        drill.expect_no_reset(2.5 * WATCHDOG)
    assert "feeds it until the daemon is started again" in host.console()
    drill.peer.shell("holdfast vm start web --wait 0")


# --- Trials in which a host fences itself

def sysrq(drill, host):
    with own_processor(host):
        drill.fence()
        drill.expect_reset("sysrq", BY_SYSRQ)


def told_afterwards(drill, host):
    """After a fence, each host knows its reason and time, and the flight recording replays."""
    sysrq(drill, host)
    drill.recover()
    for asked in drill.hosts:
        assert '"fenced itself at 20' in asked.shell(f"holdfast why {host.name} --host --verbose", check=False)
    assert "this host fenced itself; its fence reason: fenced itself at 20" in host.console()
    *_, newest = host.shell("ls /var/lib/holdfast/flight/*self-fence*").split()
    packed = host.shell(f"gzip -1 <{newest} | base64")
    (file := drill.pool.work / "recording").write_bytes(gzip.decompress(base64.b64decode(packed)))
    replay = run(drill.pool.programs / "holdfast-sim", "replay", file, "--decisions-only", "--from", "-5s").stdout
    assert "selfFence" in replay or "stops itself" in replay


def watchdog_only(drill, host):
    """Neither sysrq nor reboot(2) works."""
    replace_daemon(host, "mount --bind /dev/null /proc/sysrq-trigger; touch /run/caged; kill -HUP $(pidof holdfastd)", 60)
    drill.fence()
    drill.expect_reset(host.watchdog, drill.by_watchdog)


def crash_limit(drill, host):
    for _ in range(2):
        replace_daemon(host, KILL)
    host.send(KILL)
    drill.expect_reset("sysrq", BY_SYSRQ, reason="crashed too often in a row")


def cpu_starved(drill, host):
    """It tries to begin right after a renewal, when the lease is longest."""
    happens(20, lambda: has_lease(host.report(), 1000 * GRACE - 250), every=0.02)
    begun = drill.launch("echo -1 >/proc/sys/kernel/sched_rt_runtime_us; chrt -r 99 sh -c 'while :; do :; done & while :; do :; done'")
    drill.expect_reset("sysrq", GRACE + FEED + BY_SYSRQ, begun)


def storage_of_one(drill, host):
    nft, begun = ("ip", "netns", "exec", drill.pool.switch, "nft"), time.time()
    run(*nft, "add table ip cut; add chain ip cut in { type filter hook input priority 0; };"
              f"add rule ip cut in ip saddr {host.address} tcp dport 3260 drop")
    drill.expect_reset("sysrq", GRACE + BY_SYSRQ, begun)
    run(*nft, "delete table ip cut")


def file_system_hung(drill, host):
    """The daemon needs its files neither to stay a member nor to fence."""
    host.shell("fsfreeze --freeze /var/lib/holdfast")
    drill.expect_no_reset(2 * GRACE)
    assert has_lease(host.report())
    sysrq(drill, host)


# --- Trials in which something else resets a host

def daemon_stopped(drill, host):
    drill.expect_reset(host.watchdog, drill.by_watchdog, drill.launch(f"kill -STOP {host.shell('pidof holdfastd')}"))


def kernel_panic(drill, host):
    """softdog stops in a panic, so there the kernel must reset the host."""
    timeout, cause, bound = (0, "card", drill.by_watchdog) if host.watchdog == "card" else (2, "panic", 2 + SLACK)
    drill.expect_reset(cause, bound, drill.launch(f"echo {timeout} >/proc/sys/kernel/panic; echo c >/proc/sysrq-trigger"))


def forced_reboot(drill, host):
    """As in `systemctl reboot --force`. The host leaves a tombstone, so it is removed before its silence could be noticed."""
    # The permit of a recent start would prevent the tombstone.
    drill.expect_no_reset(GRACE)
    drill.peer.forget_console()
    with own_processor(host):
        begun = drill.launch("exec /lib/systemd/systemd-shutdown reboot --log-target console")
        assert drill.peer.prints(" adopted (") - begun < UNHEARD - HEARTBEAT
    drill.peer.prints("[DEAD-2]", seconds=SLACK)
    drill.expect_reset("reboot", 120, begun)


def watchdog_test(drill, host):
    assert "holdfast host maintenance on" in host.shell("holdfast watchdog test --yes", check=False) and host.status
    drill.leave()
    drill.peer.shell("holdfast vm start web --wait 0")
    host.send("holdfast watchdog test --yes >/dev/console 2>&1")
    drill.expect_reset(host.watchdog, drill.by_watchdog, host.prints("and not fed"))
    drill.recover()
    assert re.search("last test: .*reset this host after", host.shell("holdfast watchdog info", check=False))


@pytest.mark.parametrize("kernel", [pytest.param("full", id="card"), repeats("cloud", id="softdog")])
@pytest.mark.alone
def test_hosts_with_the_gate(pool, kernel):
    """Only the full kernel has a driver for the watchdog card i6300esb."""
    Drill(pool, 2, on_nfs(pool), kernel=kernel).play(daemon_killed, memory_exhausted, told_afterwards, watchdog_only, kernel_panic)


@pytest.mark.soak("test_softdog, test_watchdog_that_cannot_be_stopped")
@pytest.mark.alone
def test_watchdog_card(pool):
    Drill(pool, 2, on_nfs(pool), kernel="full").play(daemon_stopped, cpu_starved, watchdog_test)


@pytest.mark.needs("tgtd")
@pytest.mark.parametrize("trials", [pytest.param([cpu_starved, file_system_hung, forced_reboot, watchdog_test], id="kernel"),
                                    repeats([daemon_stopped, crash_limit, storage_of_one, storage_of_all], id="as-in-the-labs")])
@FIRST_QUEUE
def test_softdog(pool, trials):
    """The statefile is on iSCSI, because the other cases have it on NFS."""
    run("truncate", "-s", "64M", lun := folder_in_memory(pool, "target") / "lun")
    target = serve_lun(pool, lun)
    # By default, a host that alone loses the statefile stays.
    drill = Drill(pool, 3, f"iscsi://{ADDRESS}/{TARGET}/1", "--set policy.on-storage-loss=fence", kind=UserModeHost)
    drill.target = target
    drill.play(*trials)


@SECOND_QUEUE
def test_watchdog_that_cannot_be_stopped(pool):
    Drill(pool, 2, on_nfs(pool), kind=UserModeHost, nowayout=True).play(nowayout, daemon_stopped, sysrq)
