"""The RPM of the XCP-ng bundle, in a root folder that has only a shell."""

import os
import shutil

import pytest

from lab import run

pytestmark = [pytest.mark.xapi, pytest.mark.needs("rpm", "busybox"),
              pytest.mark.skipif(os.geteuid() != 0, reason="it mounts and enters a root directory, which needs root")]

STACK = "/usr/libexec/xapi/cluster-stack/holdfast"
# It stands in for modprobe, journalctl and systemctl, and accepts only the expected commands, which systemd 219 has.
STAND_IN = """#!/bin/sh
case "${0##*/} ${*% holdfast-xapi-check.timer}" in
"modprobe xen_wdt" | "journalctl --update-catalog" | "systemctl daemon-reload") ;;
"systemctl enable" | "systemctl start" | "systemctl stop" | "systemctl disable") ;;
*) echo "$0 $*" >>/unexpected ;;
esac
echo "$*" >>/calls
"""


@pytest.fixture
def root(tmp_path):
    run("mount", "-t", "tmpfs", "tmpfs", tmp_path)
    try:
        for folder in "bin", "sbin", "dev", "proc", "run/holdfast/xapi":
            (tmp_path / folder).mkdir(parents=True)
        (tmp_path / "dev/null").touch()
        shutil.copy(shutil.which("busybox"), tmp_path / "bin/sh")
        for name in "grep", "ln", "mkdir", "mv", "rm":
            (tmp_path / "bin" / name).symlink_to("sh")
        for path in "bin/systemctl", "bin/journalctl", "sbin/modprobe":
            (tmp_path / path).write_text(STAND_IN)
            (tmp_path / path).chmod(0o755)
        yield tmp_path
    finally:
        run("umount", "--lazy", tmp_path)


def test_rpm(bundle, root):
    """It installs in /opt and elsewhere, upgrades, stays while HA runs, and is removed."""
    def exits(status, *words):
        # The namespaces hide this machine's processes, and end whatever the command leaves running.
        result = run("unshare", "--mount", "--pid", "--fork", "--kill-child", "sh", "-c",
                     'mount -t proc -o ro proc "$0/proc" && "$@"; exit $?', root, *words, check=False)
        assert result.returncode == status, result.stdout

    rpm, (package,) = ("rpm", "--root", root, "--nodeps"), bundle.glob("*.rpm")
    choice, session = root / "etc/xapi.conf.d/holdfast.conf", root / "run/holdfast/xapi/session"
    for prefix in "/opt/holdfast", "/srv/elsewhere":
        exits(0, *rpm, "--install", "--prefix", prefix, package)
        assert os.access(root / prefix[1:] / "bin/holdfastd", os.X_OK)
        assert "xen_wdt" in (root / "calls").read_text()
        exits(14, "chroot", root, f"{STACK}/ha_query_liveset")
        # This script needs the program that reads xhad.conf, which is missing.
        exits(6, "chroot", root, f"{STACK}/ha_start_daemon")
        exits(0, "chroot", root, "/usr/bin/holdfast", "xapi", "install")
        exits(0, *rpm, "--upgrade", "--replacepkgs", "--prefix", prefix, package)
        assert "cluster-stack-default = holdfast" in choice.read_text()
        session.touch()
        exits(1, *rpm, "--erase", "holdfast-xcp")
        session.unlink()
        exits(0, *rpm, "--erase", "holdfast-xcp")
        for path in root / prefix[1:], choice, root / STACK[1:], root / "unexpected":
            assert not path.exists()
