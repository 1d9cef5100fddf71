"""The tools that administrators use, on a protected VM: before and after a migration and a failover (docs/reference/libvirt.md)."""

import json
import re
import time
from pathlib import Path

import pytest

from lab import Broken, expect, run, within
from lab.guest import FileGuest
from lab.pool import EmptyPool

pytestmark = pytest.mark.pool(kind=EmptyPool)


def homes(guest):
    """Yields its first home, the one after a migration by the pool, and the one after a failover."""
    yield guest.settles()
    for move in guest.migrate, guest.fail_over:
        guest.wait_until_running()
        within(20, "the pool has its newest definition", lambda: guest.is_recorded(mark(guest)))
        move()
        guest.pool.heal()
        yield guest.settles()


def mark(guest):
    """Makes the last edit recognisable."""
    guest.virsh("desc", "--config", "--title", text := f"before it left {guest.host}")
    return text


def qcow2_guest(pool, name):
    run("qemu-img", "create", "-f", "qcow2", pool.shared / name, "512K")
    return FileGuest(pool, name, disk=pool.shared / name, kind="qcow2").protect("lab2")


def test_virsh(pool):
    guest = FileGuest(pool, "db").protect("lab2")
    wanted = []
    for step, home in enumerate(homes(guest)):
        stored = guest.virsh("dumpxml", "--inactive")
        expect(all(text in stored for text in wanted), f"{wanted} have travelled: {stored}")
        disk = guest.new_disk()
        guest.virsh("edit", env={"VISUAL": f"sed -i '/<description>/d;s,</uuid>,&<description>step{step}</description>,'", "PATH": "/usr/bin"})
        guest.virsh("attach-disk", disk, f"vd{'cde'[step]}", "--persistent", "--cache", "none")
        guest.virsh("setmem", f"{12 + step}M", "--config")
        wanted = [f"step{step}", f">{(12 + step) * 1024}</currentMemory>", str(disk)]
        for verb in "shutdown", "destroy", "managedsave":
            guest.counts_on()
            guest.virsh(verb)
            guest.is_off()
            if verb == "destroy":
                guest.virsh("domrename", f"db{step}")
                within(20, "the name follows", lambda: guest.entry["name"] == f"db{step}")
            guest.virsh("start")
            guest.wait_until_running()
            expect(guest.host == home, "it starts on its home")
        target = next(host for host in pool.hosts if host != home)
        guest.virsh("migrate", "--live", "--p2p", *["--persistent", "--undefinesource"][:step], pool.migration_uri(target))
        guest.wait_until_running(besides=home)
        expect(guest.settles() == target, "its home moves with it")
        guest.counts_on()


def snapshots(guest):
    return guest.virsh("snapshot-list", "--name", "--topological").split()


def has_snapshots(guest, names):
    within(20, f"it has the snapshots {names}", lambda: snapshots(guest) == names)
    expect(not names or guest.virsh("snapshot-current", "--name").strip() == names[-1], "the newest is the current one")


def test_internal_snapshots(pool):
    guest, names = qcow2_guest(pool, "db"), []
    for step, _ in enumerate(homes(guest)):
        has_snapshots(guest, names)
        guest.counts_on()
        if names:
            guest.virsh("snapshot-revert", names[-1], "--force")
            guest.records = {}
            guest.counts_on()
        for name in f"kept{step}", "dropped":
            guest.virsh("snapshot-create-as", name)
        guest.virsh("snapshot-delete", "dropped")
        names.append(f"kept{step}")
        guest.wait_until_running()
        guest.stop()
        guest.ask("start")
        has_snapshots(guest, names)
    guest.virsh("snapshot-delete", names[0], "--children")
    has_snapshots(guest, [])


def test_external_snapshots(pool):
    """libvirt reverts and deletes them since 9.9; before that, a block commit does the deleting."""
    guest, names = qcow2_guest(pool, "db"), []
    is_complete = int(re.search(r"libvirt (\d+)", pool.virsh("lab1", "version"))[1]) >= 10
    for step, _ in enumerate(homes(guest)):
        has_snapshots(guest, names)
        guest.check_disk()
        guest.counts_on()
        for name in f"kept{step}", "dropped":
            guest.virsh("snapshot-create-as", name, "--disk-only", "--diskspec", f"vdb,file={pool.shared}/{name}{step}")
        names.append(f"kept{step}")
        if is_complete:
            guest.virsh("snapshot-delete", "dropped")
            guest.virsh("snapshot-revert", names[-1], "--running", "--force")
            guest.records = {}
        else:
            guest.virsh("blockcommit", "vdb", "--active", "--shallow", "--wait", "--pivot")
            guest.virsh("snapshot-delete", "dropped", "--metadata")
            (pool.shared / f"dropped{step}").unlink()
        guest.disk = guest.virsh("domblklist").split()[-1]
        guest.counts_on()


@pytest.mark.needs("virtnbdbackup")
def test_incremental_backups(pool):
    """A migration keeps the chain of backups. A failover ends it, and an event says so."""
    guest = qcow2_guest(pool, "db")

    def back_up(level):
        guest.counts_on()
        guest.virsh("suspend")
        pool.beside_libvirt(guest.host, "virtnbdbackup", "-d", "db", "-l", level, "-i", "vdb", "-o", folder, "-f", pool.work / "nbd")
        restored = pool.work / f"restored{time.monotonic()}"
        pool.beside_libvirt(guest.host, "virtnbdrestore", "-a", "restore", "-i", folder, "-o", restored, "-f", pool.work / "nbd")
        if run("qemu-img", "compare", "-U", guest.disk, restored / "db", check=False).returncode:
            raise Broken(f"the {level} backup differs from the disk: {list(restored.iterdir())}")
        guest.virsh("resume")

    for step, _ in enumerate(homes(guest)):
        if step == 2:
            within(30, "a full backup is announced", lambda: pool.alerted("checkpoints-lost", "must be a full one", on=pool.master()))
            expect(not guest.virsh("checkpoint-list", "--name").split(), "the checkpoints are gone")
        if step != 1:
            folder = pool.work / f"backup{step}"
            back_up("full")
        back_up("inc")
        guest.wait_until_running()
        guest.virsh("shutdown")
        guest.is_off()
        guest.virsh("start")
        back_up("inc")


@pytest.mark.needs("virt-install")
def test_virt_install_xml_and_clone(pool):
    guest = FileGuest(pool, "made")
    run("virt-install", "--connect", pool.uri("lab2"), "--name", "made", "--uuid", guest.uuid, "--memory", 32, "--virt-type", "qemu",
        "--osinfo", "generic", "--import", "--graphics", "none", "--network", "none", "--noautoconsole", "--machine", "pc",
        "--check", "path_in_use=off", "--disk", f"{pool.shared}/boot.img,format=raw,bus=virtio,readonly=on,boot.order=1",
        "--disk", f"{guest.disk},format=raw,bus=virtio,cache=none,boot.order=2")
    pool.holdfast("vm", "protect", "--all")
    for step, home in enumerate(homes(guest)):
        guest.counts_on()
        expect(step == 0 or f"step{step - 1}" in guest.virsh("desc", "--config"), "the edit has travelled")
        run("virt-xml", "--connect", pool.uri(home), "made", "--edit", "--metadata", f"description=step{step}")
        guest.stop()
        run("virt-clone", "--connect", pool.uri(home), "--original", "made", "--name", f"clone{step}", "--preserve-data", "--file", guest.new_disk())
        pool.virsh(home, "start", f"clone{step}")
        guest.virsh("start")
        within(20, "the clone is a new VM outside the pool", lambda: f"clone{step}" in json.dumps(pool.ask("vm", "list")["outside"]))
        expect(len(pool.vms()) == 1, "and it is not protected")
        pool.virsh(home, "destroy", f"clone{step}")


@pytest.mark.needs("ansible")
@pytest.mark.soak("test_virsh")
def test_ansible(pool):
    guest = FileGuest(pool, "db").protect("lab2")

    def virt(arguments):
        return run("ansible", "localhost", "-m", "community.libvirt.virt", "-a", f"uri={pool.uri(home)} {arguments}",
                   "-e", "ansible_python_interpreter=/usr/bin/python3", env={"PATH": "/usr/bin:/bin", "LC_ALL": "C.UTF-8", "HOME": str(pool.work)},
                   input="").stdout

    for home in homes(guest):
        guest.counts_on()
        for state, has_effect in ("shutdown", guest.is_off), ("running", guest.wait_until_running):
            expect('"changed": true' in virt(f"name=db state={state}"), f"it makes the VM {state}")
            has_effect()
            expect('"changed": false' in virt(f"name=db state={state}"), "a second run changes nothing")
            expect('"db"' in virt("command=list_vms"), "it lists the VM")


BUS = """<busconfig><type>system</type><listen>unix:path=/run/dbus/system_bus_socket</listen><policy context="default">
<allow user="*"/><allow own="*"/><allow send_destination="*"/><allow receive_sender="*"/></policy></busconfig>"""


@pytest.mark.page
@pytest.mark.needs("chromedriver", "/usr/lib/cockpit/cockpit-ws", "sudo", "dbus-daemon", "virt-xml")
def test_cockpit_machines(pool):
    """Its packages are only unpacked, because they would install a libvirtd service on this machine."""
    browser = pytest.importorskip("lab.browser")
    run("apt-get", "download", "-o", "APT::Sandbox::User=root", "cockpit-machines", "libvirt-dbus", "libvirt-glib-1.0-0", cwd=pool.work)
    for package in pool.work.glob("*.deb"):
        run("dpkg-deb", "-x", package, pool.work / "root")
    (pool.work / "bus.conf").write_text(BUS)
    guest = FileGuest(pool, "db", memory=256).protect("lab2")
    for step, home in enumerate(homes(guest)):
        guest.stop()
        with browser.private_machine(pool.programs, pool.root / home / "run") as work:
            run("cp", "-a", pool.work / "root/usr/share/cockpit/machines", work / "share/cockpit")
            # Newer versions hide the page unless they find libvirt-dbus's file there.
            run("mount", "--bind", pool.work / "root/usr/share/dbus-1/system.d", "/usr/share/dbus-1/system.d")
            run("mount", "--mkdir", "-t", "tmpfs", "none", "/run/dbus")
            run("mount", "--mkdir", "--bind", pool.root / home / "run/libvirt", "/run/libvirt")
            bus = pool.spawn("dbus-daemon", "--config-file", pool.work / "bus.conf")
            within(10, "the bus is up", Path("/run/dbus/system_bus_socket").exists)
            libraries, = pool.work.glob("root/usr/lib/*-linux-gnu")
            bridge = pool.spawn("env", f"LD_LIBRARY_PATH={libraries}", f"VIRT_DBUS_INTERFACES_DIR={pool.work}/root/usr/share/dbus-1/interfaces",
                                pool.work / "root/usr/sbin/libvirt-dbus", "--system")
            with browser.Browser(work, "machines") as page:
                page.log_in("ada")
                page.become_administrator()
                # It warns first on a machine without hardware virtualization.
                if browser.wait(60, "it has loaded", lambda: re.search("Ignore|Shut off", page.text("body")))[0] == "Ignore":
                    page.click("Ignore")
                page.sees("#vm-db-system-state", "Shut off")
                page.find("#vm-db-system-name").click()
                page.find("#vm-db-memory-count button").click()
                page.find("#vm-db-memory-modal-memory").send_keys(browser.webdriver.Keys.CONTROL + "a" + browser.webdriver.Keys.NULL, 130 + step)
                page.click("Save")
                guest.wait_until_recorded(f">{(130 + step) * 1024}</currentMemory>")
                page.click("Run")
                page.sees("#vm-db-system-state", "Running")
                # Holdfast's page leads back here.
                page.page = "holdfast"
                page.driver.get(f"{page.address}/holdfast")
                page.enter_page()
                page.click("Console: db")
                page.page = "machines"
                page.enter_page()
                page.find("#vm-db-consoles")
            for child in bridge, bus:
                child.terminate()
        guest.counts_on()
