"""The bundle in the dom0 of a real Xen, in an emulated machine. The statefile is on NBD, as XOSTOR serves it.

The pool has one host, and the tree lies in /srv, not in /opt. No XAPI runs.
"""

import gzip
import os
import re
import shutil
import subprocess
import tempfile
import time
import uuid
from pathlib import Path

from lab import expect, run
from lab.linux import CACHE
from lab.xapi.pool import CONFIGURATION, EXTRAS
from lab.xapi.shared import uuid_of, xhad_conf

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

    def __init__(self, bundle, trial, settings="", kernel="", **changes):
        with tempfile.TemporaryDirectory() as folder:
            fill(Path(folder, "root"), bundle / "tree", trial, settings, changes)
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
