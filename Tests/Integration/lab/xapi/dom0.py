#!/usr/bin/env python3
"""A stand-in for Xen's dom0, which `holdfast-lab up --xapi` starts on each host. Xen itself cannot run in the lab.

It gives Holdfast a root folder with dom0's paths, refuses every system call newer than Linux 4.19, and keeps xapi.py
running. If the lab's programs include a `bundle`, that root folder holds no library of this machine.
"""

import ctypes
import errno
import json
import os
import resource
import shutil
import struct
import subprocess
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
from shared import STACKS, run_inside, uuid_of

folder = Path(sys.argv[1])
root = folder / "root"
programs = Path(json.loads((folder.parent / "lab.json").read_text())["binaries"])

FILES = {
    "/etc/xensource/ptoken": uuid_of(str(folder.parent)),
    "/etc/xensource/holdfast.toml": """[host]\nboot-id-file = "/lab/boot_id"\nhardware-id-file = "/lab/hardware_id"
[fencing]\nsysrq = "/lab/sysrq\"""",
    "/usr/bin/xenstore-list":
        "#!/bin/sh\necho 0; grep -s . /run/holdfast/other-domains; grep -sl holdfast-lab-gu /proc/[0-9]*/comm | cut -d/ -f3",
    "/opt/xensource/libexec/xapi-health-check":
        "#!/bin/sh\n: >/run/holdfast/ping; while [ -e /run/holdfast/ping ]; do sleep 0.2; done",
    # XenServer 9 has no /sbin/service.
    "/usr/bin/systemctl": """#!/bin/sh\n[ "$*" = "restart xapi.service" ] && : >/run/holdfast/restart && exit
[ "$*" = is-system-running ] && [ -e /run/holdfast/stopping ] && echo stopping; exit 1""",
}


def place(path, is_folder=True):
    inside = root / str(path).lstrip("/")
    (inside if is_folder else inside.parent).mkdir(parents=True, exist_ok=True)
    if not inside.exists():
        inside.touch()
    return inside


def bind(source, path, options="bind"):
    subprocess.run(["mount", "-o", options, source, place(path, Path(source).is_dir())], check=True)


def install():
    for path, text in FILES.items():
        place(path, False).write_text(text + "\n")
        place(path, False).chmod(0o700)
    for path in STACKS, "/var/lib/xcp":
        place(path)
    shutil.copy(shutil.which("busybox"), place("/bin"))
    for name in "sh", "grep", "cut", "sleep":
        (root / "bin" / name).symlink_to("busybox")
    if (programs / "bundle").exists():
        shutil.copytree(programs / "bundle", root / "opt/holdfast", symlinks=True)
    else:
        for name in "holdfast", "holdfastd", "holdfast-cluster-stack", "holdfast-xapi-tool":
            shutil.copy(programs / name, place("/opt/holdfast/bin"))


def mount():
    subprocess.run(["mount", "--make-rslave", "/"], check=True)
    # /run may be mounted with noexec.
    bind(root, "/")
    subprocess.run(["mount", "-o", "remount,bind,exec", root], check=True)
    if not (programs / "bundle").exists():
        words = subprocess.check_output(["ldd", programs / "holdfastd"], text=True).split()
        for library_folder in sorted({Path(word).parent for word in words if word.startswith("/")}):
            bind(library_folder, library_folder, "bind,ro")
    bind("/proc", "/proc", "rbind")
    # The daemon finds its ports there. Each entry of the first is a link into the second.
    for path in "/sys/class/net", "/sys/devices":
        bind(path, path, "bind,ro")
    bind("/dev/null", "/dev/null")
    statefile = "statefile-device" if (folder / "statefile-device").exists() else "shared/statefile"
    for name, path in {"dev/watchdog": "/dev/watchdog", "dev/sysrq": "/lab/sysrq", "boot_id": "/lab/boot_id",
                       "hardware_id": "/lab/hardware_id", "run": "/run/holdfast", "state": "/var/lib/holdfast",
                       "log": "/var/log", statefile: "/etc/xensource/static-vdis/0/disk"}.items():
        bind(folder / name, path)
    # Plain files stand for the roots of cgroup v1. They record who moves there.
    for hierarchy in "cpu", "systemd":
        place(f"/sys/fs/cgroup/{hierarchy}/cgroup.procs", False).write_text("")


def refuse_new_system_calls():
    """Calls that came after Linux 4.19 have numbers from 424 on. A seccomp filter answers them with ENOSYS."""
    load_number, jump_if_at_least, give = 0x20, 0x35, 0x06
    steps = [(load_number, 0, 0, 0), (jump_if_at_least, 0, 1, 424), (give, 0, 0, 0x50000 | errno.ENOSYS), (give, 0, 0, 0x7FFF0000)]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
    if ctypes.CDLL(None).prctl(22, 2, struct.pack("HP", len(steps), ctypes.addressof(code))):
        sys.exit("the seccomp filter was refused")


def supervise():
    restart = folder / "run/restart"
    while True:
        xapi = subprocess.Popen([sys.executable, "-B", Path(__file__).with_name("xapi.py"), folder])
        while xapi.poll() is None and not restart.exists():
            time.sleep(0.2)
        restart.unlink(missing_ok=True)
        xapi.kill()
        xapi.wait()


del os.environ["LD_PRELOAD"]
is_new = not root.exists()
if is_new:
    install()
mount()
refuse_new_system_calls()
resource.setrlimit(resource.RLIMIT_NOFILE, (1024, resource.getrlimit(resource.RLIMIT_NOFILE)[1]))
if is_new:
    print(*run_inside(folder, "/opt/holdfast/bin/holdfast", "xapi", "install"), flush=True)
supervise()
