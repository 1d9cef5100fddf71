#!/usr/bin/env python3
"""Runs the bundle in the dom0 of a real Xen, in an emulated machine. The statefile is on NBD, as XOSTOR serves it.

usage: scripts/xapi/xen.py TREE [TRIAL...]      (without trials: all)
It needs 'make xcp-bundle', 'scripts/install-deps.sh --servers' and 'scripts/install-vm-deps.sh --xen'.
Exit status: 0 passed; 2 failed. The pool has one host, and the tree lies in /srv, not in /opt. No XAPI runs.
"""

import gzip
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
import uuid
from pathlib import Path

sys.dont_write_bytecode = True
import liveset
from pool import CONFIGURATION, EXTRAS, expect, play, run
from records import xhad_conf
from shared import uuid_of

CACHE = Path(os.environ.get("HOLDFAST_LAB_CACHE", "/var/cache/holdfast-lab"))
KERNEL, XEN = CACHE / "kernels/full", CACHE / "xen"
# softdog takes /dev/watchdog, as a board's own watchdog can. Holdfast must find xen_wdt by itself.
MODULES = "nbd watchdog softdog xen_wdt xen-privcmd xenfs xen-evtchn xen-gntdev"
INIT = f"""#!/bin/busybox sh
/bin/busybox --install -s /bin
export PATH=/bin:/usr/bin:/srv/tree/bin
mount -t proc proc /proc; mount -t sysfs sysfs /sys; mount -t devtmpfs dev /dev
for module in {MODULES}; do insmod /$module.ko $(sed -n "s/.* $module\\.//p" /proc/cmdline); done
mount -t xenfs xenfs /proc/xen; mkdir /dev/pts; mount -t devpts pts /dev/pts
mount -t cgroup2 cgroup /sys/fs/cgroup; mkdir /sys/fs/cgroup/toolstack
ip link set lo up; ip address add 10.77.0.1/32 dev lo
xenstored --internal-db; xen-init-dom0; xenconsoled
head -c 266240 /dev/urandom >/disk
qemu-nbd --fork --format raw --connect /dev/nbd0 /disk
ln -s /dev/nbd0 /etc/xensource/static-vdis/0/disk
tail -F /var/log/holdfastd.log 2>/dev/null &
script() {{ holdfast-cluster-stack "$@"; echo "$* -> $?"; }}
echo $$ >/sys/fs/cgroup/toolstack/cgroup.procs
script ha_set_pool_state init
script ha_start_daemon
script ha_propose_master
. /trial
echo "the trial is over"
poweroff -f
"""
JOINED = ["ha_set_pool_state init -> 0", "ha_start_daemon -> 0", "ha_propose_master -> 0"]
# The watchdog's timeout in seconds, with XAPI's default timeout.
W = 5


def fill(root, tree, trial, settings, changes):
    programs = [shutil.which("qemu-nbd"), XEN / "usr/bin/xenstore-list",
                *[next(XEN.glob(f"usr/lib/xen-*/bin/{name}")) for name in ("xenstored", "xenconsoled", "xen-init-dom0", "xl")]]
    folders = {"LD_LIBRARY_PATH": str(XEN / "usr/lib/x86_64-linux-gnu")}
    libraries = re.findall(r"(/\S+) \(0x", subprocess.check_output(["ldd", *programs], text=True, env=os.environ | folders))
    files = {f"/usr/bin/{Path(path).name}": Path(path).read_bytes() for path in programs}
    files |= {path.removeprefix(str(XEN)): Path(path).read_bytes() for path in ["/bin/busybox", "/lib/x86_64-linux-gnu/libgcc_s.so.1", *libraries]}
    files |= {f"/{name}.ko": next(KERNEL.rglob(f"{name}.ko")).read_bytes() for name in MODULES.split()}
    files |= {"/vmlinuz": next(KERNEL.glob("boot/vmlinuz*")).read_bytes()}
    files |= {path: text.encode() for path, text in {
        "/init": INIT, "/trial": trial, "/etc/xensource/ptoken": uuid_of("secret"), "/etc/xen/xl.conf": "",
        CONFIGURATION: xhad_conf(uuid.uuid4(), ["lab1"], "lab1", 60, changes),
        EXTRAS: f'[statefile]\nlate-write-wait = "0s"\n{settings}',
        "/opt/xensource/libexec/xapi-health-check": "#!/bin/sh\n[ ! -e /sick ]\n"}.items()}
    for path, content in files.items():
        file = root / path[1:]
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(content)
        file.chmod(0o700)
    for folder in "proc sys dev run var/lock var/log/xen var/run/xen var/lib/xen etc/xensource/static-vdis/0".split():
        (root / folder).mkdir(parents=True)
    shutil.copytree(tree, root / "srv/tree", symlinks=True)


class Console:
    """Boots a host, enables HA, and plays the shell commands of `trial`. A reset ends the emulator."""

    def __init__(self, trial, settings="", kernel="", **changes):
        with tempfile.TemporaryDirectory() as folder:
            fill(Path(folder, "root"), sys.argv[1], trial, settings, changes)
            run("sh", "-c", "find . | busybox cpio -o -H newc >../initrd", cwd=f"{folder}/root")
            Path(folder, "xen").write_bytes(gzip.decompress(next(XEN.glob("boot/xen-*.gz")).read_bytes()))
            with subprocess.Popen(
                    ["timeout", "600", "qemu-system-x86_64", "-m", "1024", "-nographic", "-no-reboot", "-nic", "none",
                     "-kernel", "xen", "-append", "console=com1 dom0_mem=700M,max:700M",
                     "-initrd", f"root/vmlinuz console=hvc0 loglevel=7 {kernel},initrd"],
                    cwd=folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, errors="replace") as machine:
                self.lines = [(time.monotonic(), line) for line in machine.stdout]
        self.text = "".join(line for _, line in self.lines)

    def shows(self, phrase):
        """Returns the time at which the phrase first appeared."""
        times = [at for at, line in self.lines if phrase in line]
        expect(times, f"the console shows '{phrase}':\n{self.text}")
        return times[0]

    def scripts_ended(self, *results):
        found = re.findall(r"ha_\w+(?: \w+)? -> \w+", self.text)
        expect(found == [*JOINED, *results], f"the scripts end with {results}, not {found}:\n{self.text}")


def disable():
    """The host outlasts the end of its toolstack's cgroup and a crash of its daemon. It is not reset after a disable."""
    # In an emulator on a busy machine, a new daemon needs a longer watchdog timeout to resume.
    slow = 3 * W
    console = Console(rf"""
        echo $$ >/sys/fs/cgroup/cgroup.procs
        echo 1 >/sys/fs/cgroup/toolstack/cgroup.kill
        kill -KILL $(pidof holdfastd)
        sleep {2 * slow}
        script ha_query_liveset
        for link in /proc/$(pidof holdfastd)/fd/*; do
            [ "$(readlink $link)" != /dev/nbd0 ] || grep flags "${{link%/fd/*}}/fdinfo/${{link##*/}}"
        done
        for device in /sys/class/watchdog/*; do echo "$(cat $device/identity) is $(cat $device/state)"; done
        script ha_set_pool_state invalid
        script ha_stop_daemon
        sleep {2 * slow}
        script ha_start_daemon""", HeartbeatTimeout=12 * slow)
    console.scripts_ended("ha_query_liveset -> 0", "ha_set_pool_state invalid -> 0", "ha_stop_daemon -> 0", "ha_start_daemon -> 11")
    console.shows("xen_wdt is active")
    console.shows("Software Watchdog is inactive")
    answer = liveset.read(re.search(r"<\?xml.*</ha_liveset_info>", console.text, re.S)[0], [uuid_of("lab1")], uuid_of("lab1"))
    expect(answer["master"] == answer["statefile_access"] == [uuid_of("lab1")], f"the host is master: {answer}")
    flags, wanted = [int(text, 8) for text in re.findall(r"flags:\s*(\d+)", console.text)], os.O_DIRECT | os.O_SYNC
    expect(flags and all(one & wanted == wanted for one in flags), f"NBD is open with O_DIRECT and O_SYNC: {flags}")


def watchdog():
    """Xen resets a host whose daemon is stopped."""
    console = Console(f"echo the fault begins; kill -STOP $(pidof holdfastd); sleep {3 * W}")
    console.scripts_ended()
    delay = console.shows("watchdog rebooting machine") - console.shows("the fault begins")
    expect(delay < W + 1, f"Xen resets the host within {W + 1} s, not after {delay:.1f} s")
    print(f"  Xen reset the host after {delay:.1f} s; W is {W} s")


def nowayout():
    """A watchdog that cannot be stopped is fed while HA is off, and guards the host again afterwards."""
    console = Console(f"""
        script ha_set_pool_state invalid
        script ha_stop_daemon
        sleep {3 * W}
        sed -i 's/<GenerationUUID>[^<]*/<GenerationUUID>{uuid.uuid4()}/' {CONFIGURATION}
        script ha_set_pool_state init
        script ha_start_daemon
        kill -STOP $(pidof holdfastd)
        sleep {3 * W}""", kernel="xen_wdt.nowayout=1")
    console.scripts_ended("ha_set_pool_state invalid -> 0", "ha_stop_daemon -> 0", *JOINED[:2])
    console.shows("cannot be stopped (nowayout): process")
    console.shows("watchdog rebooting machine")


def sysrq():
    """A host that fences itself does not wait for the watchdog."""
    console = Console("touch /sick; sleep 60", '[xapi]\non-failure = "fence"\n', XapiHealthCheckInterval=2, XapiRestartAttempts=0)
    console.scripts_ended()
    console.shows("sysrq: Resetting")
    console.shows("Dom0 shutdown: rebooting machine")


def guest():
    """A disarmed host can leave only when Xen has no guest on it. A stand-in for systemctl reports the shutdown."""
    console = Console("""
        xl create -p -e /dev/null 'name="guest"' 'type="pv"' 'kernel="/vmlinuz"' memory=128
        script ha_disarm_fencing
        script ha_stop_daemon
        script ha_set_excluded
        xl destroy guest
        printf '#!/bin/sh\\necho stopping' >/usr/bin/systemctl; chmod +x /usr/bin/systemctl
        script ha_set_excluded
        holdfast-cluster-stack dumpstatefile --json""")
    console.scripts_ended("ha_disarm_fencing -> 0", "ha_stop_daemon -> 0", "ha_set_excluded -> 17", "ha_set_excluded -> 0")
    console.shows("Xen lists the domains [1]")
    console.shows('"phase" : "left"')


def one(trial):
    print(f"== {trial.__name__}: {trial.__doc__}")
    expect(shutil.which("qemu-nbd"), "qemu-nbd is installed; run scripts/install-deps.sh --servers")
    expect((XEN / "ready").exists(), "Xen is there; run scripts/install-vm-deps.sh --xen")
    begun = time.monotonic()
    trial()
    print(f"  passed in {time.monotonic() - begun:.0f} s")


TRIALS = {trial.__name__: trial for trial in (disable, watchdog, nowayout, sysrq, guest)}
if len(sys.argv) < 2 or not set(sys.argv[2:]) <= set(TRIALS):
    sys.exit(f"{__doc__}Trials: {' '.join(TRIALS)}")
sys.exit(max([play(lambda: one(TRIALS[name])) for name in sys.argv[2:] or TRIALS]))
