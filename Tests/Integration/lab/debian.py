"""A bare Debian 12 with systemd. It is made once, and kept in the lab's cache."""

import fcntl
import os
import shutil
from pathlib import Path

from lab.commands import run

CACHE = Path(os.environ.get("HOLDFAST_LAB_CACHE", "/var/cache/holdfast-lab"))


def remove(folder):
    run("rm", "-rf", "--one-file-system", folder)


def base_system():
    base, new = CACHE / "systemd-root", CACHE / "systemd-root.new"
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(CACHE / "systemd-root.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (base / "lib/systemd/systemd").exists():
            remove(new)
            # The mount namespace takes debootstrap's mounts away, however it ends.
            result = run("unshare", "--mount", "debootstrap", "--variant=minbase",
                         "--include=systemd,systemd-sysv,dbus,iproute2,procps", "bookworm", new, check=False, timeout=1200)
            if result.returncode:
                assert (new / "debootstrap/debpaths").exists(), f"debootstrap failed: {result.stdout[-1000:]}"
                install_the_rest(new)
            shutil.rmtree(new / "debootstrap", ignore_errors=True)
            for package in new.glob("var/cache/apt/archives/*.deb"):
                package.unlink()
            new.rename(base)
    return base


def install_the_rest(root):
    """Installs what debootstrap fetched before it failed.

    It calls dpkg with no packages when the pre-dependencies are already installed (seen with systemd 252.39).
    """
    wanted = (root / "debootstrap/base").read_text().split()
    paths = dict(line.split() for line in (root / "debootstrap/debpaths").read_text().splitlines())
    run("unshare", "--mount", "chroot", root, "sh", "-c", 'mount -t proc proc /proc && exec "$@"', "sh",
        "env", "DEBIAN_FRONTEND=noninteractive", "dpkg", "--force-depends", "--force-confold", "--force-overwrite",
        "--install", *(path for name, path in paths.items() if name in wanted), timeout=1200)
    if (real := root / "sbin/start-stop-daemon.REAL").exists():
        real.rename(real.with_suffix(""))
    (root / "usr/sbin/policy-rc.d").unlink(missing_ok=True)
