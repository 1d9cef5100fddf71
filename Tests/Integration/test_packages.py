"""The Debian packages on container hosts with a bare Debian or with libvirt, from `apt install` to the purge.

The statefile is on a real tgt. The hosts cannot reach a Debian mirror, so apt's cache is filled beforehand.
"""

import os
import re
import shutil
import tempfile
import time
from collections import Counter
from functools import cache
from pathlib import Path

import pytest

from lab import TREE, expect, run, within
from lab.bare import token_in
from lab.counting_guest import emulator_of
from lab.debian import base_system, host_system, inside, reach_mirror, remove

pytestmark = [pytest.mark.packages, pytest.mark.xdist_group("packages"),
              pytest.mark.needs("dpkg-buildpackage", "dh", "chrpath", "apt-ftparchive", "gpg")]
TARGET = "iqn.2026-01.invalid.holdfast:packages"
DOMAIN = "<domain type='qemu'><name>{name}</name><memory unit='MiB'>16</memory><os><type>hvm</type></os></domain>"
# Logs, caches and the records of apt and systemd.
MAY_CHANGE = re.compile(r"\./(var/(log|cache|tmp|backups|lib/(apt|dpkg|systemd/(timers|catalog)))|tmp|run)(/|$)|\./etc/[a-z]+-$")
# What libvirt keeps about its VMs.
OF_LIBVIRT = re.compile(r"\./(etc|var/lib)/libvirt/(?!.*holdfast)")


@pytest.fixture(scope="module")
def built(pytestconfig):
    """A folder with the Debian packages in deb/, and their repository in apt/."""
    programs = pytestconfig.getoption("programs").absolute()
    if "libswiftCore" in run("ldd", programs / "holdfast").stdout:
        pytest.skip(f"packages need programs with a static Swift runtime, as 'make build' makes them; {programs} has others")
    folder = Path(tempfile.mkdtemp(prefix="holdfast-packages-", dir="/var/tmp"))
    try:
        run(TREE / "packaging/build.sh", "deb", programs, folder / "deb", timeout=1200,
            env={**os.environ, "DPKG_DEB_COMPRESSOR_TYPE": "gzip", "DPKG_DEB_COMPRESSOR_LEVEL": "1"})
        run(TREE / "packaging/repository.sh", "apt", folder / "deb", folder / "apt", env={**os.environ, "SCRATCH": str(folder)})
        yield folder
    finally:
        remove(folder)


@cache
def template(built, system):
    """A system that knows the repository. It also has /opt/upgrade.deb: the same package with a higher version."""
    root, upgrade = built / system.name, built / f"{system.name}-upgrade"
    run("cp", "-a", system, root)
    shutil.copytree(built / "apt", root / "opt/holdfast-apt")
    run("install", "-D", "-m", "644", built / "apt/holdfast.asc", root / "etc/apt/keyrings/holdfast.asc")
    source = "deb [signed-by=/etc/apt/keyrings/holdfast.asc] file:/opt/holdfast-apt ./\n"
    (root / "etc/apt/sources.list.d/holdfast.list").write_text(source)
    reach_mirror(root)
    inside(root, "apt-get", "install", "-y", "--download-only", "holdfast")
    run("dpkg-deb", "--raw-extract", *built.glob("apt/holdfast_*.deb"), upgrade)
    control = upgrade / "DEBIAN/control"
    control.write_text(re.sub(r"(?m)^Version: .*", r"\g<0>+upgrade", control.read_text()))
    run("dpkg-deb", "-Znone", "--build", upgrade, root / "opt/upgrade.deb")
    return root


@pytest.fixture
def boot(new_containers, built):
    """Boots this many hosts. The watchdog of lab3 cannot be stopped."""
    def boot(count, system):
        site = new_containers(count)
        for host in site.hosts:
            host.make(template(built, system), nowayout=host.name == "lab3")
            host.boot()
            host.bare_files = files(host)
        return site
    return boot


def files(host):
    paths = run("find", ".", cwd=host.root).stdout.splitlines()
    return {path for path in paths if not MAY_CHANGE.match(path) and not OF_LIBVIRT.match(path)}


def apt(host, *words, **options):
    return host.run("apt-get", "-y", *words, **options)


def expect_clean_purge(host):
    """Purges Holdfast with all that apt brought, and compares the files with those of the bare host."""
    apt(host, "autoremove", "--purge", "-o", "APT::AutoRemove::RecommendsImportant=0",
        "-o", "APT::AutoRemove::SuggestsImportant=0", "~c")
    assert not sorted(files(host) ^ host.bare_files)


def running_units(host):
    return host.run("systemctl", "list-units", "--plain", "--no-legend", "--state=active,activating", "holdfast*").stdout


def runs_installed(host, program):
    return host.succeeds("test", f"/proc/{host.unit(program, 'MainPID')}/exe", "-ef", f"/usr/sbin/{program}")


class Disk:
    """What the VM has written."""

    def __init__(self, site):
        self.site, self.guest = site, site.new_guest("web")

    def host(self):
        host, = (host for host in self.site.hosts if host.is_on() and emulator_of(host, "web"))
        return host

    def is_written(self):
        before = self.guest.counters()
        time.sleep(2)
        return self.guest.counters() != before

    def expect_untouched(self):
        expect(self.is_written() and self.guest.boots() == 2, f"the VM writes, and has booted twice: {self.guest.counters()}")


def start_storage(site):
    def tgt(*words):
        return run("tgtadm", "--control-port", port, "--lld", "iscsi", *words)

    port = 2000 + os.getpid() % 30000
    run("truncate", "-s", "256M", site.work / "lun")
    Path("/var/run/tgtd").mkdir(exist_ok=True)
    site.spawn("ip", "netns", "exec", site.switch, "tgtd", "--foreground", "--control-port", port,
               "--iscsi", "portal=10.90.0.10:3260")
    within(10, "tgtd starts", lambda: tgt("--mode", "target", "--op", "new", "--tid", 1, "--targetname", TARGET))
    tgt("--mode", "logicalunit", "--op", "new", "--tid", 1, "--lun", 1, "--backing-store", site.work / "lun")
    tgt("--mode", "target", "--op", "bind", "--tid", 1, "--initiator-address", "ALL")


def protect_a_vm_through_a_power_loss(site, disk):
    """Returns how long that took. The further hosts get the line that the first one printed."""
    def type_in(host, *words):
        typed[host] += 1
        return host.run(*words).stdout

    begun, typed, (first, *others) = time.monotonic(), Counter(), site.hosts
    disk.guest.start(first)
    type_in(first, "apt-get", "install", "-y", "holdfast")
    text = type_in(first, "holdfast", "pool", "create", "--statefile", f"iscsi://10.90.0.10/{TARGET}/1", "--uses", "2", "--yes")
    assert "run 'holdfast pool check'; it has" in text, "it points to the warnings, which `audit` reads"
    for host in others:
        type_in(host, "apt-get", "install", "-y", "holdfast")
        type_in(host, "sh", "-c", f"echo {token_in(text)} | {re.search('^holdfast pool join .*', text, re.M)[0]} --yes")
    site.wait_until_whole()
    type_in(first, "holdfast", "vm", "protect", "web")
    within(30, "the VM runs", lambda: disk.guest.boots() == 1)
    lost = disk.host()
    lost.power_off()
    within(90, "the VM runs again", lambda: disk.guest.boots() == 2)
    assert disk.host() is not lost
    disk.expect_untouched()
    assert typed[first] <= 4 and all(typed[host] <= 2 for host in others)
    seconds = time.monotonic() - begun
    lost.power_on()
    site.wait_until_whole(120)
    for host in site.hosts:
        (host.folder / "log/hardware.log").write_text("")
    disk.expect_untouched()
    return seconds


def audit(site):
    def finds(code, phrase):
        result = site.hosts[0].run("holdfast", "pool", "check", check=False)
        assert result.returncode == 3 and f" {code}\n" in result.stdout and phrase in result.stdout, result.stdout
        return result.stdout

    text = finds("one-cable", "lab1, lab2, lab3: all heartbeats and the statefile use port eth0")
    assert " one-portal" in text
    expect("mtu" not in text and "no-answer" not in text, f"the MTU is fine: {text}")
    # A switch port that drops large packets, which no host can see in its own settings.
    nft = ["ip", "netns", "exec", site.switch, "nft"]
    run(*nft, "-f", "-", input="table bridge narrow { chain forward { type filter hook forward priority 0; "
                               "oifname lab3 ip length > 1400 drop; }; }\n")
    # Audits within two seconds share their measurements.
    time.sleep(2)
    finds("small-path-mtu", "lab1, lab2: packets of 1480 bytes do not reach lab3")
    run(*nft, "delete", "table", "bridge", "narrow")


def upgrade_host_after_host(site, disk):
    def lives():
        return [(status["incarnation"]["number"], status["master"]) for status in (host.status() for host in site.hosts)]

    # The view changes, because a daemon announces its restart in it ([RESTART-1]).
    before = lives()
    for host in site.hosts:
        assert "the daemon has restarted" in apt(host, "install", "/opt/upgrade.deb").stdout
        assert runs_installed(host, "holdfastd")
        within(5, f"{host} runs the new manager", lambda: runs_installed(host, "holdfast-manager"))
        site.wait_until_whole(30)
    expect(lives() == before, "no host has left the pool, and the master is the same")
    disk.expect_untouched()


def upgrade_with_a_broken_configuration(site, disk):
    """The new daemon would not start. apt ends, and the old daemon and manager keep working."""
    host = disk.host()
    file = host.root / "etc/holdfast/holdfast.toml"
    text = file.read_text()
    file.write_text(text + "misspelt = 1\n")
    assert "the old daemon keeps running" in host.run("dpkg", "--install", "/opt/upgrade.deb").stdout
    site.wait_until_whole(30)
    file.write_text(text)
    within(30, "the restart goes on", lambda: runs_installed(host, "holdfastd"))
    disk.expect_untouched()
    site.wait_until_whole(30)


def removal_with_a_vm_is_refused(site, disk):
    """Returns how long the refusal took."""
    host, begun = disk.host(), time.monotonic()
    # A failed autoremove makes apt forget which packages it had installed by itself.
    marks = host.root / "var/lib/apt/extended_states"
    text = marks.read_text()
    result = apt(host, "autoremove", "--purge", "holdfast", check=False)
    assert result.returncode and f"VMs run on {host}" in result.stdout, result.stdout
    marks.write_text(text)
    seconds = time.monotonic() - begun
    assert host.succeeds("curl", "--version"), "a refused removal leaves what the alerts need"
    assert host.run("dpkg-query", "-W", "-f", "${db:Status-Status}", "holdfast").stdout == "installed"
    apt(host, "check")
    site.wait_until_whole(30)
    disk.expect_untouched()
    return seconds


def purge_host_after_host(site, disk):
    home = disk.host()
    site.hosts[0].run("holdfast", "vm", "stop", "web")
    within(90, "the VM has stopped", lambda: not disk.is_written())
    within(20, "its host has no VM", lambda: not home.status()["hasGuests"])
    home.run("holdfast", "vm", "release", "web")
    for host in reversed(site.hosts):
        is_nowayout = host.name == "lab3"
        text = apt(host, "remove", "holdfast").stdout
        assert "has left" in text and ("nowayout" if is_nowayout else "is disarmed") in text, text
        assert not running_units(host)
        assert (host.root / "etc/holdfast/holdfast.toml").exists(), "a removal keeps the configuration"
        expect_clean_purge(host)
        # Three times as long as an armed watchdog would need.
        time.sleep(12)
        assert not host.was_reset()
        assert host.succeeds("test", *(["-e", "/run/holdfast/watchdog-feeder"] if is_nowayout else ["!", "-e", "/run/holdfast"]))


def test_libvirt_vms_outlast_the_purge(boot):
    """With Debian's own libvirtd service: one command protects, the hook is active, and every VM is given back."""
    site = boot(2, host_system())
    start_storage(site)
    first, second = site.hosts
    for host in site.hosts:
        host.run("virsh", "define", "/dev/stdin", input=DOMAIN.format(name=f"on-{host}"))
        for verb in "start", "autostart":
            host.run("virsh", verb, f"on-{host}")
        apt(host, "install", "holdfast")
    text = first.run("holdfast", "pool", "create", "--statefile", f"iscsi://10.90.0.10/{TARGET}/1", "--disarmed", "--yes").stdout
    second.run("sh", "-c", f"echo {token_in(text)} | {re.search('^holdfast pool join .*', text, re.M)[0]} --yes")
    within(60, "both VMs are listed", lambda: first.run("holdfast", "vm", "list").stdout.count("outside the pool") == 2)
    assert first.run("holdfast", "vm", "protect", "--all").stdout.count("is protected") == 2
    within(120, "the pool is armed", lambda: first.run("holdfast", "pool", "ha-enable"))
    site.wait_until_whole()
    assert "no-hook" not in first.run("holdfast", "pool", "check", check=False).stdout
    first.run("virsh", "destroy", "on-lab1")
    first.run("virsh", "start", "on-lab1")
    second.power_off()
    within(120, "its VM has moved", lambda: "on-lab2" in first.run("virsh", "list", "--persistent").stdout)
    second.power_on()
    site.wait_until_whole(120)
    apt(first, "install", "/opt/upgrade.deb")
    site.wait_until_whole()
    assert first.run("holdfast", "vm", "list").stdout.count("runs on lab1") == 2
    first.run("holdfast", "pool", "ha-disable", "--yes")
    for host in site.hosts:
        apt(host, "purge", "holdfast")
    assert not second.run("virsh", "list", "--all", "--name").stdout.split()
    assert sorted(first.run("virsh", "list", "--autostart", "--persistent", "--name").stdout.split()) == ["on-lab1", "on-lab2"]
    for name in "on-lab1", "on-lab2":
        first.run("virsh", "destroy", name)
        first.run("virsh", "start", name)


@pytest.mark.needs("lintian", "rpmbuild", "rpmlint")
def test_lintian_and_rpmlint_find_nothing(built, pytestconfig):
    run(TREE / "packaging/build.sh", "rpm", pytestconfig.getoption("programs").absolute(), built / "rpm", timeout=1200)
    run(TREE / "packaging/build.sh", "srpm", "-", built / "srpm")
    run(TREE / "packaging/lint.sh", *built.glob("deb/*.changes"), *built.glob("*rpm/*.rpm"), timeout=1200)


def test_without_a_pool_nothing_runs_and_a_purge_leaves_no_file(boot):
    host, = boot(1, base_system()).hosts
    assert "nothing runs yet" in apt(host, "install", "holdfast").stdout
    assert not running_units(host)
    assert not run("find", host.root / "etc/systemd", "-type", "l", "-name", "holdfast*").stdout, "nothing is enabled"
    host.run("getent", "group", "holdfast")
    assert not host.succeeds("dpkg", "--status", "librados2"), "only holdfast-ceph needs Ceph"
    apt(host, "install", "/opt/upgrade.deb")
    assert not running_units(host)
    apt(host, "remove", "holdfast")
    expect_clean_purge(host)


@pytest.mark.needs("tgtd", "qemu-nbd")
def test_a_pool_from_installation_to_purge(boot):
    site = boot(3, host_system())
    start_storage(site)
    disk = Disk(site)
    setup = protect_a_vm_through_a_power_loss(site, disk)
    audit(site)
    upgrade_host_after_host(site, disk)
    upgrade_with_a_broken_configuration(site, disk)
    refusal = removal_with_a_vm_is_refused(site, disk)
    purge_host_after_host(site, disk)
    expect(setup < 300 and refusal < 10, f"the setup takes under 300 s, and the refusal under 10 s: {setup:.0f} s, {refusal:.0f} s")
