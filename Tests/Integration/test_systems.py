"""Hosts that differ from Debian 13 with its defaults, each with the real software (docs/reference/systems.md).

Without `--packages`, the hosts get this machine's programs as `make install` would install them.
"""

import re
import shutil
import time

import pytest

from lab import expect, happens, run, within
from lab.bare import token_in
from lab.counting_guest import define, emulator_of, make_disk
from lab.debian import backports_system, firewalled_system, modular_system, old_libvirt_system
from lab.linux import linux_kernel, make_initrd
from lab.sites import ContainerSite, SELinuxSite, make_vm
from test_quick_start import (PATIENCE, ask, expect_writes, follow_the_readme, in_containers, migrate_over_ssh, quick_start, type_in,
                              wait_until_whole)

pytestmark = pytest.mark.packages
PACKAGE_STEP = "/usr/libexec/holdfast/package-step"


@pytest.fixture
def software(pytestconfig, programs):
    return pytestconfig.getoption("packages") or programs


@pytest.fixture
def steps(pytestconfig):
    """The README's commands. Without packages, the package's own last step replaces apt."""
    return [(number, f"{PACKAGE_STEP} after-install" if command.startswith("apt") and not pytestconfig.getoption("packages") else command)
            for number, command in quick_start()]


@pytest.fixture
def new_site(new_containers, software):
    return lambda system, count=3: new_containers(count, kind=ContainerSite).start(software, system)


def says(host, *words):
    return " ".join(host.run("holdfast", *words, check=False).stdout.split())


def place_of(site, name):
    return next((host for host in site.hosts if host.is_on() and emulator_of(host, name)), None)


FIREWALLS = {"firewalld": ("systemctl enable --now firewalld", "firewall-cmd --reload; firewall-cmd --complete-reload; systemctl restart firewalld"),
             "ufw": ("ufw allow ssh && ufw --force enable && systemctl enable ufw", "ufw reload && ufw disable && ufw --force enable")}


@in_containers
@pytest.mark.parametrize("firewall", FIREWALLS)
def test_behind_a_firewall(firewall, new_site, steps):
    """Only the commands that Holdfast prints open its port."""
    def opening(text):
        return re.search(f"^ *({'ufw' if firewall == 'ufw' else 'firewall-cmd'} .*694.*?)\r?$", text, re.M)[1]

    def reload():
        for host in site.hosts:
            host.run("sh", "-ec", FIREWALLS[firewall][1])

    def are_isolated():
        return all("isolatedMilliseconds" in host.status()["gate"] for host in site.hosts)

    site = new_site(firewalled_system)
    first, second, third = site.hosts
    for host in site.hosts:
        host.run("sh", "-ec", FIREWALLS[firewall][0])
    *installs, create, join, last_join, protect, look = steps
    created = type_in(site, [*installs, create])
    assert f"{firewall} blocks UDP port 694" in created
    token = token_in(created)
    refusal = type_in(site, [join], check=False, token=token)
    assert "has not joined: no answer comes from host1" in refusal
    assert opening(refusal).split("--add")[-1] == opening(created).split("--add")[-1]
    first.run("sh", "-ec", opening(refusal))
    second.run("sh", "-ec", opening(type_in(site, [join], token=token)))
    third.run("sh", "-ec", opening(created))
    assert "blocks UDP" not in type_in(site, [last_join], token=token)
    follow_the_readme(site, [protect, look])
    migrate_over_ssh(site)
    reload()
    wait_until_whole(site)
    assert expect_writes(site.hosts, 2) is first

    # The gate cannot stop writes to the hosts' shared directory, so a VM on NBD replaces web.
    first.run("holdfast", "vm", "stop", "web", "--force")
    within(60, "web is removed", lambda: first.run("holdfast", "vm", "remove", "web", "--yes"))
    guest = site.new_guest("db").protect(first)
    within(120, "all hosts use the gate", lambda: all(host.get("isGated") for host in first.status()["hosts"]))
    reload()
    guest.wait_for_write(30)
    # The way to the VM's disk stays open, so only the gate holds its writes back.
    nft = "ip", "netns", "exec", site.switch, "nft"
    run(*nft, "add table bridge gap; add chain bridge gap it { type filter hook prerouting priority -1; };"
        "add rule bridge gap it udp dport 694 drop; add rule bridge gap it tcp dport 2049 drop")
    within(60, "all hosts are isolated", are_isolated)
    time.sleep(2)
    before = guest.counters()
    reload()
    time.sleep(15)
    assert guest.counters() == before and are_isolated()
    assert "holdfast-gate" in first.run("nft", "list", "tables").stdout
    run(*nft, "delete table bridge gap")
    guest.wait_for_write(120)
    wait_until_whole(site)
    assert guest.boots() == 1


@in_containers
def test_an_old_libvirt_is_refused(new_site, steps):
    """Debian 11's libvirt 7.0 serves the host's socket, first before the pool is made, and then below a running pool."""
    def use_old_libvirt():
        host.run("sh", "-ec", """systemctl stop 'libvirtd*'
            systemd-run -u old -p Type=notify -p RootDirectory=/old -p MountAPIVFS=yes -p BindPaths=/run/libvirt /usr/sbin/libvirtd""")
        within(120, "it answers", lambda: "daemon: 7.0.0" in host.run("virsh", "version", "--daemon").stdout)

    site = new_site(None, count=1)
    host, = site.hosts
    host.run("virsh", "destroy web; undefine web")
    run("cp", "-a", old_libvirt_system(), host.root / "old")
    (host.root / "old/etc/libvirt").mkdir(exist_ok=True)
    (host.root / "old/etc/libvirt/libvirtd.conf").write_text('auth_unix_rw = "none"\nauth_unix_ro = "none"\n')
    (host.root / "old/etc/libvirt/qemu.conf").write_text('user = "root"\ngroup = "root"\n')
    install, create, *_ = (step for step in steps if step[0] == 1)
    use_old_libvirt()
    phrase = "libvirt 7.0.0 is too old: Holdfast needs 8.9.0 or later"
    assert phrase in type_in(site, [install, create], check=False)
    assert not host.succeeds("test", "-e", "/etc/holdfast/holdfast.toml")
    host.run("sh", "-ec", "systemctl stop old; systemctl start libvirtd")
    type_in(site, [create])
    use_old_libvirt()
    within(60, "the status names both versions", lambda: phrase in says(host, "status"))


@in_containers
def test_modular_daemons(new_site, steps):
    def is_active(host, daemon):
        return host.unit(daemon, "ActiveState") == "active"

    site = new_site(modular_system)
    first, second, third = site.hosts
    follow_the_readme(site, steps)
    migrate_over_ssh(site)
    emulator = emulator_of(first, "web")
    for command in "restart", "kill -s KILL --kill-whom=main":
        former = first.unit("virtqemud", "MainPID")
        first.run("systemctl", *command.split(), "virtqemud")
        within(60, "a new virtqemud runs", lambda: first.unit("virtqemud", "MainPID") not in (former, "0"))
        wait_until_whole(site)
    assert expect_writes(site.hosts, 2) is first and emulator_of(first, "web") == emulator
    assert not re.search("no-hook|no-migration|libvirt-down", says(first, "pool", "check"))

    # The daemon ends when it is idle, and the manager's next connection starts it.
    third.run("systemctl", "stop", "holdfast-manager")
    within(180, "virtqemud ends", lambda: not is_active(third, "virtqemud"), every=5)
    third.run("systemctl", "start", "holdfast-manager")
    wait_until_whole(site)
    assert is_active(third, "virtqemud")

    third.run("systemctl", "stop", "virtqemud*")
    for host in first, third:
        within(90, f"{host} names the daemon", lambda: "systemctl status virtqemud'" in says(host, "status"))
        assert "libvirtd" not in says(host, "status") + says(host, "pool", "check")
    third.run("systemctl", "start", "virtqemud")
    wait_until_whole(site)

    # A VM that needs the daemons for storage and networks, which restart below the managers' open connections.
    for host in site.hosts:
        host.run("sh", "-ec", """virsh pool-info srv || virsh 'pool-define-as srv dir --target /srv; pool-autostart srv; pool-start srv'
            ip link add br0 up type bridge
            echo "<network><name>lan</name><forward mode='bridge'/><bridge name='br0'/></network>" | virsh net-define /dev/stdin
            virsh 'net-autostart lan; net-start lan'""")
    make_disk(site.shared / "db.img")
    for host in site.hosts:
        host.run("virsh", "pool-refresh", "srv")
    define(first, "db", "volume", "<source pool='srv' volume='db.img'/>")
    first.run("holdfast", "vm", "protect", "db")
    wait_until_whole(site)
    for host in second, third:
        host.run("systemctl", "restart", "virtstoraged", "virtnetworkd", "virtsecretd", "virtnodedevd", "virtnwfilterd")
    time.sleep(15)  # The managers use their broken connections meanwhile, which must do no harm.
    first.power_off()
    within(120, "db restarts", lambda: place_of(site, "db"))
    expect_writes([second, third], 3)
    first.power_on()
    wait_until_whole(site)


@in_containers
@pytest.mark.needs("busybox")
def test_a_rolling_upgrade_of_qemu(new_site, steps):
    """QEMU 11.1 arrives on all hosts in the middle of a rolling reboot, while the guests run with 10.0."""
    def reboots(host):
        within(PATIENCE, f"{host} goes down", lambda: not host.is_on())
        host.boot()

    def linux_writes():
        text = first.run("dd", "if=/srv/linux.img", "iflag=direct", "count=1", "status=none").stdout
        return text.split("\n")[0].split()

    site = new_site(backports_system)
    first, second, third = site.hosts
    type_in(site, steps[:-1])
    script = "while sleep 1; do echo $(cat /proc/sys/kernel/random/boot_id) $((n += 1)) | dd of=/dev/vda conv=fsync; done"
    for file in linux_kernel(), make_initrd(site.work, script, "virtio_blk", []):
        shutil.copy(file, site.shared / file.name.split("-")[0])
    run("truncate", "-s", "1M", site.shared / "linux.img")
    define(first, "linux", "file", "<source file='/srv/linux.img'/>", mebibytes=192,
           boot="<kernel>/srv/vmlinuz</kernel><initrd>/srv/initrd.img</initrd><cmdline>quiet</cmdline>")
    make_disk(site.shared / "ide.img")
    first.run("virt-install", "--name", "ide", "--memory", 32, "--virt-type", "qemu", "--osinfo", "generic", "--import", "--machine", "pc",
              "--graphics", "none", "--network", "none", "--memballoon", "none", "--noautoconsole", "--disk", "/srv/ide.img,bus=ide,cache=none")
    within(PATIENCE, "Linux writes", lambda: len(linux_writes()) == 2, every=5)
    boot, _ = linux_writes()
    first.run("holdfast", "vm", "protect", "linux", "ide")
    wait_until_whole(site)
    assert "restart" not in says(first, "pool", "reboot", "--dry-run")

    first.run("holdfast", "pool", "reboot", "--yes", "--no-wait")
    reboots(second)
    within(PATIENCE, "host3 goes down", lambda: not third.is_on())
    run("chroot", third.root, "sh", "-c", "dpkg -i /opt/backports/*.deb")
    for host in first, second:
        host.run("sh", "-c", "dpkg -i /opt/backports/*.deb")
    within(120, "the pool knows", lambda: "cannot migrate to host2" in says(first, "pool", "check", "--vms"))
    third.boot()
    stop = says(first, "pool", "reboot", "--status")
    print(stop)
    command = re.search("finish with '(holdfast pool reboot host1 --restart)', which restarts linux, web$", stop)[1]
    for words in ("check", "--vms"), ("reboot", "--dry-run"):
        print(text := says(first, "pool", *words))
        assert set(re.findall(r"(\w+)(?:: it)? cannot (?:migrate to|leave)", text)) == {"linux", "web"}
    # The prediction is true.
    assert not first.succeeds("virsh", "migrate", "--live", "--p2p", "linux", "qemu+ssh://holdfast-ssh@10.0.0.2/system", "tcp://10.0.0.2")
    assert "vring.num 1024 exceeds" in second.run("cat", "/var/log/libvirt/qemu/linux.log").stdout
    wait_until_whole(site)
    assert linux_writes()[0] == boot

    first.run(*command.split(), "--yes", "--no-wait")
    reboots(first)
    assert "their VMs are back" in first.run("holdfast", "pool", "reboot", "--status", timeout=PATIENCE).stdout
    assert {vm["host"] for vm in ask(first, "vm", "list")["vms"]} == {"host1"}
    expect_writes(site.hosts, 2)
    within(PATIENCE, "Linux has booted again", lambda: linux_writes()[0] != boot, every=5)
    assert {outage["vm"] for outage in ask(first, "history")["outages"]} == {"linux", "web"}, "the guest without virtio has only migrated"
    assert "cannot" not in says(first, "pool", "check", "--vms") + says(first, "pool", "reboot", "--dry-run")


@pytest.mark.kernel
@pytest.mark.alone
def test_selinux_enforcing(new_pool, software, steps):
    """The quick start, a migration and a UEFI guest's failover cause no kind of denial that plain libvirt does not cause."""
    def denials(host):
        lines = re.findall("(?:avc: +denied|SELINUX_ERR|type=1401).*", host.run("dmesg", "--read-clear").stdout)
        return {tuple(re.findall(r"(?:context=\w+:\w+:|tclass=)(\w+)", line)): line for line in lines}

    def findings(host):
        text = says(host, "pool", "check", "--color", "never")
        assert "softdog" in text, text
        found = dict(re.findall("(no-selinux-module|selinux-boolean|no-hook|no-migration)(.{0,200})", text.replace(" warning ", "\n")))
        print(found)
        return set(found)

    site = new_pool(kind=SELinuxSite).start(software)
    first, second, third = site.hosts
    steps = [(number, command.replace("nfs://10.0.0.10/export/holdfast", site.statefile) + " --allow-softdog" * (" pool " in command))
             for number, command in steps]
    type_in(site, steps[:3])
    usual = {}
    for host in site.hosts:
        make_vm(host, "plain")
        host.run("virsh", "destroy plain; undefine plain")
        usual |= {kind: line for kind, line in denials(host).items() if "holdfast" not in line}
    print("without a pool:", *usual, sep="\n")
    make_vm(first, "web")
    follow_the_readme(site, steps[3:])
    migrate_over_ssh(site)
    assert ":svirt_t:" in first.run("ps", "-o", "label=", "-C", "qemu-system-x86").stdout
    expect(happens(120, lambda: not findings(second), every=5), "the hook works, and each host reaches the others")
    first.run("sh", "-c", "virsh dumpxml --migratable web >/srv/web.xml")
    assert "Hook script execution failed" in second.run("virsh", "create", "/srv/web.xml", check=False).stdout

    second.run("sh", "-ec", "mkdir /srv/state; holdfast pool set guest-state-directory=/srv/state; truncate -s 1M /srv/efi.img")
    second.run("virt-install", "--name", "efi", "--memory", 128, "--virt-type", "qemu", "--osinfo", "generic", "--import", "--machine", "q35",
               "--boot", "uefi", "--tpm", "none", "--graphics", "none", "--network", "none", "--noautoconsole", "--disk", "/srv/efi.img,cache=none")
    second.run("holdfast", "vm", "protect", "efi", check=False)
    wait_until_whole(site)
    found = denials(second)
    second.power_off()
    within(PATIENCE, "efi runs with its restored variables", lambda: place_of(site, "efi"), every=5)
    assert place_of(site, "efi").run("cat", "/var/lib/libvirt/qemu/nvram/efi_VARS.fd.holdfast").stdout.strip().isdigit()
    first.run("holdfast", "vm", "stop", "efi", "--force")
    for host in first, third:
        assert host.run("getenforce").stdout == "Enforcing"
        found |= denials(host)
    unusual = [line for kind, line in found.items() if kind not in usual or "holdfast" in line]
    expect(not unusual, "\n".join(["Holdfast causes no denial", *unusual]))

    third.run("sh", "-ec", f"{PACKAGE_STEP} unload-policy; setsebool virt_use_nfs off")
    assert {"no-selinux-module", "selinux-boolean"} <= findings(first)
    third.run("sh", "-ec", f"{PACKAGE_STEP} load-policy; setsebool virt_use_nfs on")
    within(180, "the remedies help", lambda: not findings(first), every=10)
