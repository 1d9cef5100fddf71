"""Holdfast as a new user meets it on Debian 13: the README's commands as printed, an upgrade, and the Ansible role.

The cases need `--packages=.build/packages/debian13`.
"""

import json
import os
import re
import shlex
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from lab import TREE, expect, run, within
from lab.bare import token_in
from lab.sites import REPOSITORY, CephSite, ContainerSite, MachineSite, make_vm

pytestmark = pytest.mark.packages
in_containers = pytest.mark.needs("ganesha.nfsd", "rpcbind", "bindfs")
ANSIBLE = TREE / "integrations/ansible"
# Seconds for any one step. An emulated machine emulates its guest in turn.
PATIENCE = 600


def folder_of(config, option):
    return config.getoption(option) or pytest.skip(f"name the directory debian13 of 'make packages' with {option}")


@pytest.fixture
def containers(pytestconfig, new_containers):
    packages = folder_of(pytestconfig, "--packages")
    return new_containers(3, kind=ContainerSite).start(packages)


def quick_start():
    """The README's commands, each with the number of its host, in order."""
    section = (TREE / "README.md").read_text().split("## Quick start\n")[1].split("\n## ")[0]
    blocks = re.findall(r"```sh\n# on (.*?)\n(.*?)```", section, re.S)
    assert len(blocks) == section.count("```sh"), "each block says where it runs"
    return [(int(number), command) for where, block in blocks
            for number in ("123" if where == "every host" else re.findall(r"host(\d)", where)) for command in block.splitlines()]


def type_in(site, steps, check=True, token=None):
    """Types each command at a terminal, gives the token if it asks, and answers its question with yes. Returns what the last one prints."""
    for number, command in steps:
        if isinstance(site, MachineSite) and command.startswith("holdfast vm"):
            site.calm_down()
        give_token = f"until grep -qs Token: typescript; do sleep 1; done; echo {token};" * ("pool join" in command)
        command = shlex.quote(command)
        # apt discards what is typed before its question.
        script = (f"cd /root; rm -f typescript; ({give_token} while sleep 2 && echo y 2>/dev/null; do :; done) |"
                  f" NO_COLOR=1 TERM=dumb script -qfec {command} typescript")
        text = site.hosts[number - 1].run("sh", "-c", script, check=check).stdout
        print(f"host{number}# {command}\n{text}")
        token = token_in(text) or token
    return text


def ask(host, *words):
    return json.loads(host.run("holdfast", *words, "--json").stdout)


def counters(host):
    """How often the VM has written, and how often it has booted."""
    text = host.run("sh", "-c", "if [ -e /etc/ceph/ceph.conf ]; then rbd export web - 2>/dev/null;"
                    " else dd if=/srv/web.img iflag=direct bs=4096 count=1 status=none; fi | od -An -tu4 -j512 -N8").stdout
    return tuple(map(int, text.split()))


def expect_writes(hosts, boots):
    """Waits until the VM writes after so many boots, and returns its host."""
    before, _ = counters(hosts[0])
    within(PATIENCE, "the VM writes", lambda: (now := counters(hosts[0]))[0] > before and now[1] >= boots, every=5)
    assert counters(hosts[0])[1] == boots
    home, = (host for host in hosts if not host.run("pgrep", "-f", "guest=we[b],", check=False).returncode)
    return home


def wait_until_whole(site):
    for host in site.hosts:
        within(PATIENCE, f"{host.hostname} finds the pool whole", lambda: host.run("holdfast", "status"), every=5)


def follow_the_readme(site, steps=None):
    (*setup, look), (first, *others) = steps or quick_start(), site.hosts
    assert all(sum(step[0] == number and step[1].startswith("holdfast") for step in [*setup, look]) <= 4 for number in (1, 2, 3))
    type_in(site, setup)
    assert expect_writes(site.hosts, 1) is first
    first.power_off()
    print(f"back after {within(PATIENCE, 'the VM boots again', lambda: counters(others[0])[1] == 2, every=5):.0f} s")
    home = expect_writes(others, 2)
    within(60, "the status tells the story",
           lambda: f"web restarted on {home.hostname}." in " ".join(type_in(site, [look], check=False).split()), every=10)
    first.power_on()
    wait_until_whole(site)


def migrate_over_ssh(site):
    """Nobody has set it up, and host1 has just booted. The pool's keys give no shell."""
    first = site.hosts[0]
    assert "on host1" in first.run("holdfast", "vm", "migrate", "web", "--host", "host1", "--wait", PATIENCE).stdout
    assert expect_writes(site.hosts, 2) is first
    assert "uid=" not in first.run("timeout", 60, "ssh", "holdfast-ssh@10.0.0.2", "id", check=False).stdout


def purge(hosts, boots):
    hosts[0].run("holdfast", "pool", "ha-disable", "--yes")
    # The command waits only 10 s, and Ceph can pause for longer after a host's return.
    for host in hosts:
        within(PATIENCE, f"{host.hostname} is disarmed",
               lambda: "this host is not armed" in host.run("holdfast", "status", check=False).stdout)
        host.run("apt-get", "purge", "-y", "holdfast")
    assert "web" in expect_writes(hosts, boots).run("virsh", "list", "--persistent", "--autostart").stdout


def hang_a_daemon(site):
    """Only the watchdog card can end this host."""
    first, *others = site.hosts
    first.run("systemctl", "freeze", "holdfastd")
    print(f"reset after {within(120, 'the card resets host1', lambda: not first.is_on()):.0f} s")
    within(PATIENCE, "the VM boots again", lambda: counters(others[0])[1] == 3, every=5)
    expect_writes(others, 3)


def soft_reboot(site):
    """The kernel and its watchdog go on, and all services start again."""
    host = site.hosts[2]
    host.run("systemctl", "--no-block", "soft-reboot", check=False)
    within(PATIENCE, "host3 is back", lambda: host.run("systemctl", "show", "-P", "SoftRebootsCount").stdout.strip() == "1")
    wait_until_whole(site)
    within(120, "its maintenance is over", lambda: "maintenance" not in host.run("holdfast", "host", "list").stdout, every=5)


def expect_confinement(site):
    label = expect_writes(site.hosts, 2).run("ps", "-o", "label:80=", "-C", "qemu-system-x86").stdout
    assert re.search(r"libvirt-\S+ \(enforce\)", label), label
    # An emulated libvirt needs most of a trial's time limit.
    within(PATIENCE, "a stand-in starts", lambda: site.hosts[0].run("holdfast", "vm", "test-failover", "web", "--host", "host2"), every=10)
    for host in site.hosts:
        assert "libvirtd (enforce)" in host.run("ps", "-o", "label=", "-C", "libvirtd").stdout
        assert not re.findall("DENIED.*holdfast.*", host.run("dmesg").stdout)
    # A host whose hook cannot run would start a second copy.
    site.hosts[0].run("sh", "-c", "virsh dumpxml --migratable web >/srv/web.xml")
    refusal = site.hosts[1].run("virsh", "create", "/srv/web.xml", check=False).stdout
    assert re.search("Hook script execution failed.*(host1|Holdfast pool)", refusal, re.S), refusal


@in_containers
def test_the_quick_start_in_containers(containers):
    follow_the_readme(containers)
    migrate_over_ssh(containers)
    soft_reboot(containers)
    first, _, third = containers.hosts
    text = first.run("holdfast", "pool", "check", check=False).stdout
    expect("no-migration" not in text and "one-cable" in text, text)
    visit = "virsh", "-c", "qemu+ssh://holdfast-ssh@10.0.0.1/system?no_verify=1", "version"
    third.run(*visit)
    first.run("holdfast", "pool", "remove", "host3", "--yes")
    within(60, "a removed host is shut out", lambda: "Permission denied" in third.run(*visit, check=False).stdout, every=5)
    assert "was removed from the pool" in third.run("holdfast", "status", check=False).stdout
    third.run("virsh", "define", "/dev/stdin", input=first.run("virsh", "dumpxml", "--inactive", "web").stdout)
    assert "second copy of these VMs of the pool: web" in third.run("apt-get", "purge", "-y", "holdfast", check=False).stdout
    third.run("virsh", "undefine", "--keep-nvram", "--keep-tpm", "web")
    third.run("apt-get", "purge", "-y", "holdfast")
    purge(containers.hosts[:2], 2)


@in_containers
def test_pool_reboot_with_guests(containers):
    """Six guests on three hosts: once plainly, and once with a power loss in the middle."""
    def boots():
        script = "for disk in /srv/*.img; do dd if=$disk iflag=direct bs=4096 count=1 status=none | od -An -tu4 -j516 -N4; done"
        return dict(zip(sorted(homes), map(int, second.run("sh", "-c", script).stdout.split()), strict=True))

    def places():
        return {vm["name"]: vm.get("host") for vm in ask(second, "vm", "list")["vms"]}

    def see_reboot(host):
        within(PATIENCE, f"{host} goes down", lambda: not host.is_on())
        expect(host.container.returncode == 133 and not host.was_reset(), f"{host} ends by its reboot")

    first, second, third = containers.hosts
    type_in(containers, quick_start()[:-1])
    homes = {"web": first} | {f"vm{number}": containers.hosts[number % 3] for number in range(1, 6)}
    for name, host in list(homes.items())[1:]:
        make_vm(host, name)
        first.run("holdfast", "vm", "protect", name)
    wait_until_whole(containers)
    within(60, "each guest has booted", lambda: set(boots().values()) == {1})
    first.run("holdfast", "pool", "reboot", "--yes", "--no-wait")
    for host in second, third, first:
        see_reboot(host)
        host.boot()
    assert "their VMs are back" in first.run("holdfast", "pool", "reboot", "--status", timeout=PATIENCE).stdout
    assert places() == {name: host.hostname for name, host in homes.items()}
    assert set(boots().values()) == {1} and not ask(second, "history")["outages"]

    first.run("holdfast", "pool", "reboot", "--yes", "--no-wait")
    see_reboot(second)
    second.boot()
    see_reboot(third)
    lost = {name for name, host in places().items() if host == first.hostname}
    first.power_off()
    third.boot()
    within(PATIENCE, "the pool stops", lambda: "host1 is not rebooted" in second.run("holdfast", "history").stdout)
    within(PATIENCE, "only the lost guests boot again", lambda: boots() == {name: 1 + (name in lost) for name in homes})
    first.power_on()
    wait_until_whole(containers)


@in_containers
def test_ceph_under_systemd(pytestconfig, new_containers):
    """The quick start with rados://, then crashes of the daemon, two shutdowns at once, and the removal."""
    site = new_containers(3, kind=CephSite).start(folder_of(pytestconfig, "--packages"))
    first, second, third = site.hosts
    steps = [(number, re.sub(r"nfs://[^' ]+", "rados://rbd/holdfast", command).replace("install", "install ./holdfast-ceph_*.deb"))
             for number, command in quick_start()[:-1]]
    type_in(site, steps)
    wait_until_whole(site)
    for host in site.hosts:
        former = host.unit("holdfastd", "MainPID")
        host.run("systemctl", "kill", "-s", "KILL", "--kill-whom=main", "holdfastd")
        within(60, f"{host} has a new daemon", lambda: host.unit("holdfastd", "MainPID") not in (former, "0"))
        wait_until_whole(site)
    assert "stays installed" in first.run("apt-get", "remove", "-y", "holdfast-ceph", check=False).stdout

    first.run("systemctl", "--no-block", "poweroff", check=False)
    within(180, "host1 is off", lambda: not first.is_on())
    expect_writes([second, third], 1)
    assert "--ignore-storage" in second.run("holdfast", "host", "maintenance", "on", check=False).stdout
    second.run("systemctl", "--no-block", "poweroff", check=False)
    time.sleep(40)
    assert second.is_on() and expect_writes([third], 1), "host2 waits for Ceph"
    first.power_on()
    within(240, "host2 goes on", lambda: not second.is_on())
    second.power_on()
    wait_until_whole(site)
    assert not any(host.was_reset() for host in site.hosts)

    (home := expect_writes(site.hosts, 1)).power_off()
    expect_writes([host for host in site.hosts if host is not home], 2)
    home.power_on()
    wait_until_whole(site)
    purge(site.hosts, 2)


@pytest.mark.soak
@pytest.mark.kernel
def test_the_quick_start_on_machines(pytestconfig, new_pool):
    """It repeats the case in containers, without any stand-in."""
    site = new_pool(kind=MachineSite).start(folder_of(pytestconfig, "--packages"))
    follow_the_readme(site)
    migrate_over_ssh(site)
    expect_confinement(site)
    hang_a_daemon(site)
    site.hosts[0].power_on()
    wait_until_whole(site)
    purge(site.hosts, 3)


@pytest.mark.needs("ansible-lint")
def test_ansible_lint_finds_nothing():
    run("ansible-lint", "--offline", "--strict", "--profile", "production", "pool.yml", "update.yml", "roles/holdfast", cwd=ANSIBLE)


@in_containers
@pytest.mark.needs("ansible-playbook", "ssh")
def test_the_ansible_role(containers):
    """It makes a pool of two, adds a host that stands first in the inventory, and then changes nothing. An update follows."""
    def changes(hosts, *words, playbook="pool.yml"):
        inventory = {"holdfast": {"hosts": {host.hostname: {"ansible_host": host.address} for host in hosts}, "vars": settings}}
        (work / "hosts.json").write_text(json.dumps(inventory))
        text = run("ip", "netns", "exec", containers.switch, "ansible-playbook", "-v", "-i", work / "hosts.json", "--private-key",
                   work / "key", ANSIBLE / playbook, *words, timeout=1200, env={**os.environ, "LC_ALL": "C.UTF-8"}).stdout
        assert "joinCommand" not in text, "no token is logged"
        return {name for name, count in re.findall(r"(host\d) +: ok=\d+ +changed=(\d+)", text) if int(count)}

    work, (first, second, third) = containers.work, containers.hosts
    settings = {"holdfast_statefile": "nfs://10.0.0.10/export/holdfast", "holdfast_vms": ["web"],
                "holdfast_repository": f"file:{REPOSITORY}", "holdfast_repository_key": f"{first.root}{REPOSITORY}/holdfast.asc",
                "ansible_ssh_args": "-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null", "ansible_pipelining": True,
                "ansible_user": "root", "ansible_python_interpreter": "/usr/bin/python3"}
    run("ssh-keygen", "-t", "ed25519", "-N", "", "-f", work / "key")
    for host in containers.hosts:
        run("install", "-D", "-m", "600", work / "key.pub", host.root / "root/.ssh/authorized_keys")
    assert changes([first, second]) == {"host1", "host2"}
    assert changes([third, first, second]) == {"host1", "host3"}, "host1 makes the token"
    assert not changes(containers.hosts) and not changes(containers.hosts, "--check")
    wait_until_whole(containers)
    with ThreadPoolExecutor() as threads:
        for host in containers.hosts:
            # The hosts reach no mirror.
            (host.root / "etc/apt/sources.list").write_text("")
        update = threads.submit(changes, containers.hosts, "-e", '{"holdfast_always_reboot": true}', playbook="update.yml")
        for host in containers.hosts:
            within(PATIENCE, f"{host} goes down", lambda: not host.is_on() or update.done())
            if not host.is_on():
                host.boot()
        assert update.result() == {"host1", "host2", "host3"}
    assert expect_writes(containers.hosts, 1) is first
    wait_until_whole(containers)
    first.power_off()
    expect_writes([second, third], 2)
