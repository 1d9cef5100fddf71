#!/usr/bin/env python3
"""Runs the bundle on a real kernel in an emulated machine, with the statefile on NBD as XOSTOR serves it.

usage: scripts/xapi/nbd.py TREE      (after make xcp-bundle and scripts/install-vm-deps.sh --short; needs qemu-nbd)
Exit status: 0 passed; 2 failed. The pool has one host, and the tree lies in /srv, not in /opt.
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile
import uuid
from pathlib import Path

sys.dont_write_bytecode = True
import liveset
from pool import expect, play
from records import xhad_conf
from shared import uuid_of

INIT = r"""#!/bin/busybox sh
/bin/busybox --install -s /bin
export PATH=/bin:/usr/bin:/srv/tree/bin
mount -t proc proc /proc; mount -t sysfs sysfs /sys; mount -t devtmpfs dev /dev
for module in nbd watchdog softdog; do insmod /$module.ko; done
ip link set lo up; ip address add 10.77.0.1/32 dev lo
head -c 266240 /dev/urandom >/disk
qemu-nbd --fork --format raw --connect /dev/nbd0 /disk
ln -s /dev/nbd0 /etc/xensource/static-vdis/0/disk
script() { holdfast-cluster-stack "$@"; code=$?; echo "$* -> $code"; [ $code = 0 ] || poweroff -f; }
script ha_set_pool_state init
script ha_start_daemon
script ha_propose_master
script ha_query_liveset
for link in /proc/$(pidof holdfastd)/fd/*; do
    [ "$(readlink $link)" != /dev/nbd0 ] || grep flags "${link%/fd/*}/fdinfo/${link##*/}"
done
script ha_set_pool_state invalid
script ha_stop_daemon
# A watchdog that was left armed would reset this machine by now.
sleep 7
script ha_start_daemon
poweroff -f
"""
EXPECTED = ["ha_set_pool_state init -> 0", "ha_start_daemon -> 0", "ha_propose_master -> 0", "ha_query_liveset -> 0",
            "ha_set_pool_state invalid -> 0", "ha_stop_daemon -> 0", "ha_start_daemon -> 11"]


def fill(root, tree, kernel):
    server = shutil.which("qemu-nbd")
    expect(server, "qemu-nbd is installed; run scripts/install-deps.sh --servers")
    libraries = re.findall(r"/\S+", subprocess.check_output(["ldd", server], text=True))
    files = {path: Path(path).read_bytes() for path in [server, "/bin/busybox", *libraries]}
    files |= {f"/{name}": next(kernel.rglob(name)).read_bytes() for name in ("nbd.ko", "watchdog.ko", "softdog.ko")}
    files |= {"/init": INIT.encode(), "/etc/xensource/ptoken": uuid_of("secret").encode(),
              "/etc/xensource/xhad.conf": xhad_conf(uuid.uuid4(), ["lab1"], "lab1", 60, {}).encode(),
              "/etc/xensource/holdfast.toml": b'[fencing]\nallow-softdog = true\n[statefile]\nlate-write-wait = "0s"\n',
              "/usr/bin/xenstore-list": b"#!/bin/sh\necho 0\n", "/opt/xensource/libexec/xapi-health-check": b"#!/bin/sh\n"}
    for path, content in files.items():
        file = root / path[1:]
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(content)
        file.chmod(0o700)
    for folder in "proc", "sys", "dev", "var/lock", "var/log", "etc/xensource/static-vdis/0":
        (root / folder).mkdir(parents=True)
    shutil.copytree(tree, root / "srv/tree", symlinks=True)


def main():
    kernel = Path(os.environ.get("HOLDFAST_LAB_CACHE", "/var/cache/holdfast-lab")) / "kernels/cloud"
    expect((kernel / "modules.ready").exists(), "the kernel is there; run scripts/install-vm-deps.sh --short")
    with tempfile.TemporaryDirectory() as folder:
        fill(Path(folder, "root"), sys.argv[1], kernel)
        subprocess.run("find . | busybox cpio -o -H newc >../initrd 2>/dev/null", shell=True, cwd=f"{folder}/root", check=True)
        console = subprocess.run(
            ["timeout", "400", "qemu-system-x86_64", "-m", "512", "-nographic", "-no-reboot", "-nic", "none", "-kernel",
             next(kernel.glob("boot/vmlinuz*")), "-initrd", f"{folder}/initrd", "-append", "console=ttyS0 quiet panic=1"],
            stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace").stdout
    expect(re.findall(r"ha_\w+(?: \w+)? -> \w+", console) == EXPECTED, f"every step works:\n{console}")
    answer = liveset.read(re.search(r"<\?xml.*</ha_liveset_info>", console, re.S)[0], [uuid_of("lab1")], uuid_of("lab1"))
    expect(answer["master"] == answer["statefile_access"] == [uuid_of("lab1")], f"the host is master: {answer}")
    flags, wanted = [int(text, 8) for text in re.findall(r"flags:\s*(\d+)", console)], os.O_DIRECT | os.O_SYNC
    expect(flags and all(one & wanted == wanted for one in flags), f"NBD is open with O_DIRECT and O_SYNC: {flags}")
    print("On NBD: format, join, query and disable work, with O_DIRECT and O_SYNC.")


sys.exit(play(main) if len(sys.argv) == 2 else __doc__)
