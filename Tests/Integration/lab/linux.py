"""Debian's kernel in a small emulated VM, for what this machine's kernel may lack or must not be asked to do."""

import os
import re
import subprocess
from pathlib import Path

import pytest

from lab import Failed, run, within

CACHE = Path(os.environ.get("HOLDFAST_LAB_CACHE", "/var/cache/holdfast-lab"))


def kernel_folder(kind="cloud"):
    """Skips the case if the kernel has not been fetched."""
    folder = CACHE / "kernels" / kind
    if not (folder / "modules.ready").exists():
        pytest.skip(f"{folder} has no kernel; scripts/install-vm-deps.sh fetches it")
    return folder


def linux_kernel(kind="cloud"):
    return next(kernel_folder(kind).rglob("vmlinuz*"))


def unpack(packages, work, folder):
    """Packages that are only unpacked start no service here."""
    if packages:
        run("sh", "-ec", f"apt-get download {packages}; for name in {packages}; do dpkg -x ${{name}}_*.deb {folder}; done", cwd=work)


def make_initrd(work, script, modules, programs, packages="", kernel="cloud"):
    """Packs programs with their libraries. A script that begins with `exec` replaces the first process.

    The kernel's argument `softdog` holds the parameters of that module.
    """
    root = work / "initrd"
    root.mkdir()
    unpack(packages, work, "initrd")
    files = ["/bin/busybox"]
    for program in programs:
        unpacked = Path(f"{root}{program}")
        if not unpacked.exists():
            files.append(program)
        text = run("env", f"LD_LIBRARY_PATH={root}/lib/x86_64-linux-gnu", "ldd", unpacked if unpacked.exists() else program).stdout
        files += [path for path in re.findall(r"/\S+", text) if not path.startswith(str(root))]
    version = (kernel_folder(kernel) / "modules.ready").read_text().strip()
    names = modules.split() if kernel == "uml" else ["virtio_pci", *modules.split()]
    text = run("modprobe", "--show-depends", "-d", kernel_folder(kernel), "-S", version, "-a", *names).stdout
    drivers = list(dict.fromkeys(re.findall(r"insmod (\S+)", text)))
    run("cp", "--parents", "-L", *set(files), *drivers, root)
    (root / "init").write_text(f"""#!/bin/busybox sh
        /bin/busybox --install -s /bin; mkdir -p /proc /sys /mnt /run /tmp
        mount -t devtmpfs none /dev; mount -t proc none /proc; mount -t sysfs none /sys
        for driver in {" ".join(drivers)}; do case $driver in */softdog.ko) insmod $driver $softdog;; *) insmod $driver;; esac; done
        {script if script.startswith("exec ") else f"({script})"}
        poweroff -f""")
    (root / "init").chmod(0o755)
    run("sh", "-c", "find . | busybox cpio -o -H newc >../initrd.img", cwd=root)
    return work / "initrd.img"


class Linux:
    """A VM outside the pool, in the network namespace of lab1."""

    def __init__(self, pool, initrd, *options):
        self.console = pool.work / "console"
        self.console.touch()
        self.process = pool.spawn(*pool.on_network("lab1"), "qemu-system-x86_64", "-accel", "tcg", "-cpu", "max", "-m", "1536",
                                 "-nodefaults", "-display", "none", "-no-reboot", "-kernel", linux_kernel(), "-initrd", initrd,
                                 "-append", "console=ttyS0 quiet panic=-1", "-chardev", f"stdio,id=line,logfile={self.console}",
                                 "-serial", "chardev:line", *options, stdin=subprocess.PIPE, bufsize=0)

    def prints(self, phrase):
        def text():
            return self.console.read_text(errors="replace")
        try:
            within(180, phrase, lambda: phrase in text() or self.process.poll() is not None)
        finally:
            if phrase not in text():
                raise Failed(f"the VM prints '{phrase}': {text()}")

    def press_enter(self):
        self.process.stdin.write(b"\n")
