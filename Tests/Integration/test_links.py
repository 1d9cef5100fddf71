"""Root follows no symbolic link in a directory that a less trusted party can write: shared storage, or another account's directory."""

import sys

import pytest

from lab import expect, happens, run, within
from lab.guest import FileGuest, Guest, disk_xml
from lab.libvirt import EMULATOR
from lab.pool import EmptyPool

pytestmark = pytest.mark.pool(kind=EmptyPool, hosts=2, shared=True)
MARKER = b"canary: only root reads or writes this file\n"
TPM = "<tpm model='tpm-crb'><backend type='emulator' version='2.0'/></tpm>"
# It learns the name of the trial's directory from the first trial, and then takes that name whenever it is free and it may.
LINKER = """import contextlib, os, sys, time
while not (names := [name for name in os.listdir() + os.listdir("..") if name.startswith("holdfast-test-vm-")]):
    time.sleep(0.02)
while True:
    for place in "./", "../":
        with contextlib.suppress(OSError):
            os.symlink(sys.argv[1], place + names[0])
    time.sleep(0.001)"""


@pytest.fixture
def canary(pool):
    (pool.work / "private").mkdir(mode=0o700)
    (pool.work / "private/canary").write_bytes(MARKER)
    return pool.work / "private/canary"


def link_as_owner(directory, name, target):
    """The directory's owner, who is not root, makes the link."""
    expect(directory.stat().st_uid, f"{directory} belongs to another account than root")
    run("ln", "-sf", target, name, cwd=directory, user=directory.stat().st_uid, group=directory.stat().st_gid, extra_groups=[])


def state_directory(pool):
    (pool.shared / "state").mkdir()
    pool.set(f"guest-state-directory={pool.shared}/state")
    pool.undoings.append(lambda: pool.set("guest-state-directory="))
    return pool.shared / "state"


@pytest.mark.needs("swtpm")
def test_a_link_on_the_storage_does_not_redirect_a_tpm_copy(pool, canary):
    guest, store = Guest(pool, "db", TPM), state_directory(pool)
    (store / f".{guest.uuid}.tpm2-00.permall.new").symlink_to(canary)
    guest.at_work("lab2")
    within(20, "the TPM state is copied", (store / f"{guest.uuid}.tpm2-00.permall").exists)
    assert canary.read_bytes()[:100] == MARKER, "a file of the host was overwritten"


@pytest.mark.needs("swtpm")
def test_a_link_of_swtpm_does_not_bring_a_host_file_to_the_storage(pool, canary):
    guest, store = Guest(pool, "db", TPM), state_directory(pool)
    guest.at_work("lab2")
    within(30, "the TPM state is copied", lambda: any(store.glob("*.permall")))
    link_as_owner(pool.root / f"lab2/libvirt/lib/swtpm/{guest.uuid}/tpm2", "tpm2-00.permall", canary)
    assert not happens(10, lambda: any(MARKER in copy.read_bytes() for copy in store.glob("*.permall"))), "a file of root is on the storage"


@pytest.mark.parametrize("ending", [".part", ""], ids=["draft", "copy"])
def test_a_link_on_the_storage_does_not_redirect_a_disk_move(pool, canary, ending):
    """The name of the first copy shows that of the second."""
    for directory in "old", "new":
        (pool.shared / directory).mkdir()
    (slow := pool.shared / "old/slow").write_bytes(b"s" * (8 << 20))
    (last := pool.shared / "old/last").write_bytes(b"the guest's data".ljust(4096))
    guest = FileGuest(pool, "db", disk_xml(slow, "vdc") + disk_xml(last, "vdd"))
    guest.enter("lab2")
    within(30, "the move begins", lambda: guest.ask("move-disk", "--to", pool.shared / "new", "--bandwidth", 1, "--no-wait"))
    within(30, "the slow copy begins", lambda: any(pool.shared.glob("new/*-vdc-*")))
    first = next(pool.shared.glob("new/*-vdc-*"))
    first.with_name(first.name.replace("-vdc-", "-vdd-").removesuffix(".part") + ending).symlink_to(canary)
    within(60, "the move ends", lambda: not any(pool.shared.glob("new/.holdfast-move-*")) and not any(pool.shared.glob("new/*.part")))
    assert canary.read_bytes() == MARKER, f"a file of the host now begins with {canary.read_bytes()[:16]}"
    assert guest.is_recorded(last) == (ending == ""), "the VM keeps its disks if a link has taken the place of a copy"
    assert not any(copy.is_symlink() for copy in pool.shared.glob("new/*"))


def test_a_link_on_the_storage_leads_only_to_that_storage(pool, canary):
    """Root owns all these links, as it does those of whoever writes to an NFS export with no_root_squash."""
    (pool.shared / "real").mkdir()
    (pool.shared / "inside").symlink_to(pool.shared / "real")
    (pool.shared / "outside").symlink_to(canary.parent)
    pool.holdfast("metrics", "--output", pool.shared / "inside/metrics")
    assert (pool.shared / "real/metrics").exists()
    pool.refuses("somebody else could have made", "metrics", "--output", pool.shared / "outside/canary")
    assert canary.read_bytes() == MARKER


def test_a_vm_runs_behind_links_of_root(pool):
    """The first link is in a directory of the emulators' account, and the second on the storage."""
    guest = FileGuest(pool, "db")
    (pool.work / "images").symlink_to(pool.shared)
    (pool.shared / "current").symlink_to(guest.disk.name)
    guest.xml = guest.xml.replace(str(guest.disk), f"{pool.work}/images/current")
    guest.start("lab1").counts_on()


def test_a_link_in_the_place_of_a_disk_does_not_give_a_host_file_to_a_guest(pool, canary):
    guest = FileGuest(pool, "db")
    guest.enter("lab2")
    guest.disk.unlink()
    guest.disk.symlink_to(canary)
    guest.ask("start", "--no-wait", check=False)
    guest.says("could have made a link")
    assert not guest.emulators() and canary.stat().st_uid == 0


def test_a_link_of_the_collector_does_not_redirect_the_metrics(pool, canary):
    """holdfast-metrics.service runs this command as root, in a directory that may belong to another account."""
    run("install", "-d", "-o", "nobody", directory := pool.work / "collector")
    link_as_owner(directory, ".holdfast.prom.new", canary)
    pool.holdfast("metrics", "--output", directory / "holdfast.prom", check=False)
    assert canary.read_bytes()[:100] == MARKER, "a file of the host was overwritten"


def test_a_link_of_the_emulators_account_does_not_redirect_a_trial_start(pool, canary):
    guest = Guest(pool, "db").at_work("lab2")
    pool.spawn(sys.executable, "-c", LINKER, canary.parent, cwd=pool.root / "lab1/libvirt/lib/qemu", user=EMULATOR, group=EMULATOR, extra_groups=[])
    for _ in range(8):
        guest.ask("test-failover", check=False)
        assert (canary.parent.stat().st_mode & 0o777, [*canary.parent.iterdir()]) == (0o700, [canary]), "a directory of root was opened, and written"


@pytest.mark.parametrize("element", ["nvram", "initrd"])
def test_a_link_in_the_place_of_another_file_does_not_give_a_host_file_to_a_guest(pool, canary, element):
    """libvirt would give the link's target to the emulator's account."""
    code, file = pool.shared / "code", pool.shared / element
    for path in code, file:
        path.write_bytes(bytes(4096))
    first = f"<loader readonly='yes' type='pflash'>{code}</loader>" if element == "nvram" else f"<kernel>{code}</kernel>"
    guest = FileGuest(pool, "db", system=f"{first}<{element}>{file}</{element}>")
    guest.enter("lab2")
    file.unlink()
    file.symlink_to(canary)
    guest.ask("start", "--no-wait", check=False)
    within(30, "the pool says why it does not start", lambda: f"does not open {file}" in pool.holdfast("why", "db", check=False).stdout)
    assert canary.stat().st_uid == 0 and not guest.emulators()


def test_a_header_on_the_storage_does_not_make_a_disk_move_copy_a_host_file(pool, canary):
    (pool.shared / "new").mkdir()
    run("qemu-img", "create", "-f", "qcow2", image := pool.shared / "data.qcow2", "1M")
    guest = FileGuest(pool, "db", disk_xml(image, "vdc", kind="qcow2"))
    guest.enter("lab2")
    run("qemu-img", "rebase", "-u", "-b", canary, "-F", "raw", image)
    within(30, "the move is refused", lambda: f"names {canary} as its base" in guest.ask("move-disk", "--to", pool.shared / "new", check=False))
    assert not [copy for copy in (pool.shared / "new").iterdir() if MARKER in copy.read_bytes()]
