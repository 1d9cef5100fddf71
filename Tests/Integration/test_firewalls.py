"""The firewall profiles and the commands of docs/how-to/networks.md, with the real firewalld and ufw in a network namespace."""

import re
import shutil

import pytest

from lab import TREE, run
from lab.debian import base_system, cached, install

pytestmark = [pytest.mark.packages, pytest.mark.needs("debootstrap")]
PROFILES = {"firewalld": ("holdfast.xml", "etc/firewalld/services/holdfast.xml"), "ufw": ("holdfast.ufw", "etc/ufw/applications.d/holdfast")}
STARTS = {"ufw": "ufw --force enable",
          "firewalld": "mkdir /run/dbus; dbus-daemon --system; firewalld; timeout 60 sh -c 'until firewall-cmd --state; do sleep 1; done'"}
# The host is 10.0.0.1. Its peer and a stranger are on the other end of a cable.
SCRIPT = """mount -t proc -o ro proc /proc; mount -t tmpfs none /run; ip link set lo up
    ip netns add others; ip link add eth0 up type veth peer name eth0 netns others; ip address add 10.0.0.1/24 dev eth0
    ip -n others link set eth0 up; ip -n others address add 10.0.0.2/24 dev eth0; ip -n others address add 10.0.0.3/24 dev eth0
    {start}
    {commands}
    for port in 213 214 341 342; do socat -u TCP-LISTEN:$port,fork - & done; socat -u UDP-RECV:694 - & sleep 2
    for host in 10.0.0.2 10.0.0.3; do for port in TCP:213 TCP:214 TCP:341 TCP:342 UDP:694; do
        echo admitted $host $port | timeout 2 nsenter --net=/run/netns/others socat -u - ${{port%:*}}:10.0.0.1:${{port#*:}},bind=$host || true
    done; done; sleep 1"""


@cached
def firewall_system(root):
    run("cp", "-a", base_system(), root)
    install(root, "firewalld ufw socat netbase")


@pytest.mark.parametrize("firewall", PROFILES)
def test_only_the_pools_hosts_are_admitted(firewall, tmp_path):
    commands = re.search(f"```sh\n# with {firewall}.*?\n(.*?)```", (TREE / "docs/how-to/networks.md").read_text(), re.S)[1]
    run("cp", "-a", firewall_system(), root := tmp_path / "root")
    source, target = PROFILES[firewall]
    shutil.copy(TREE / "integrations/firewall" / source, root / target)
    result = run("unshare", "--mount", "--net", "--pid", "--kill-child", "sh", "-c", 'mount --bind "$1" "$1" && exec chroot "$@"', "sh",
                 root, "sh", "-ec", SCRIPT.format(start=STARTS[firewall], commands=commands), check=False, timeout=300)
    shutil.rmtree(root)
    assert re.findall("admitted (.*)", result.stdout) == ["10.0.0.2 TCP:214", "10.0.0.2 TCP:341", "10.0.0.2 UDP:694"], result
