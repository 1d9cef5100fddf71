"""Stand-ins, media that a host lacks, and hosts of different versions."""

import os
import re
import subprocess
import time
from pathlib import Path

import pytest

from lab import expect, run, within
from lab.guest import FileGuest, Guest
from lab.pool import EmptyPool

pytestmark = pytest.mark.pool(kind=EmptyPool, hosts=2)

UEFI = "<loader readonly='yes' type='pflash'>/usr/share/OVMF/OVMF_CODE_4M.fd</loader><nvram>{}</nvram>"


def restart(pool, host, program):
    old = pool.pid(host, program)
    run("kill", "-KILL", old)
    within(60, f"{program} is back", lambda: pool.pid(host, program) != old)
    pool.wait_until_whole()


def trial(pool, name, host="lab2"):
    return pool.ask("vm", "test-failover", name, "--host", host, check=False)["hosts"][host]


def test_the_test_vms(pool):
    """A stand-in shares nothing with its VM, finds what no other check does, and never stays."""
    seen, mode = pool.work / "seen.xml", pool.work / "mode"
    hook = pool.hook("lab2").with_name("operator")
    hook.write_text(f"""#!/bin/sh
        [ "$1 $2" = "holdfast-test-vm started" ] || exit 0
        # The minimal test domain has the same name, but no disk.
        xml=$(cat); case $xml in *"<disk "*) printf %s "$xml" >{seen} ;; *) exit 0 ;; esac
        case $(cat {mode}) in refuse) exit 1 ;; linger) sleep 6 ;; esac\n""")
    mode.write_text("work")
    hook.chmod(0o755)
    run("kill", "-HUP", pool.pid("lab2", "libvirtd"))
    pool.set(f"guest-state-directory={pool.shared}")

    def stand_ins():
        return "holdfast-test-vm" in pool.virsh("lab2", "list", "--all")

    variables = pool.shared / "vars.fd"
    rich = Guest(pool, "rich", f"""<interface type='ethernet'><mac address='52:54:00:12:34:56'/><model type='virtio'/></interface>
        <graphics type='vnc' port='5977' autoport='no'/><tpm model='tpm-crb'><backend type='emulator' version='2.0'/></tpm>
        <serial type='file'><source path='{pool.shared}/serial.log'/></serial>
        <channel type='unix'><target type='virtio' name='org.qemu.guest_agent.0'/></channel>""",
                 system=UEFI.format(variables), machine="q35", memory=64)
    rich.enter()
    outcome = trial(pool, "rich")
    print(f"  {outcome}")
    expect(outcome["result"] == "proved" and outcome["untried"] == ["its console port"], f"it is proved: {outcome}")
    text = seen.read_text()
    expect(not any(str(part) in text for part in (pool.shared, rich.uuid, "12:34:56", "5977")), f"nothing is shared: {text}")
    expect(all(part in text for part in ("<link state='down'/>", "OVMF_CODE_4M", "tpm-crb", "pc-q35-")), f"the rest is the same: {text}")
    state = pool.root / "lab2/libvirt/lib"
    # The minimal test domain has the same name, and may run just now.
    within(5, "nothing is left", lambda: not variables.exists() and not stand_ins() and not [*state.glob("swtpm/*"), *state.glob("*test-vm*")])
    mode.write_text("refuse")
    expect(trial(pool, "rich")["result"] == "not-tried", "a hook's refusal is no verdict on the VM")
    proved = within(10, "vm list has the proof", lambda: rich.entry.get("provedOn")) and rich.entry["provedOn"]
    expect(abs(proved["lab2"] - time.time()) < 180 and re.search(r"lab2 20\d\d-", pool.holdfast("vm", "list").stdout), "with its time")

    def linger():
        mode.write_text("linger")
        seen.unlink()
        asking = pool.spawn(*pool.command("lab1", "vm", "test-failover", "rich", "--host", "lab2"))
        within(30, "a stand-in exists", seen.exists, every=0.1)
        return asking

    def has_emulator():
        return bool(pool.emulators(of_trials=True))

    real = Guest(pool, "real")
    real.enter()
    asking = linger()
    expect(has_emulator(), "its emulator is there")
    real.ask("start", "--host", "lab2", "--wait", "0")
    within(5, "it yields to a real start", lambda: not has_emulator(), every=0.1)
    expect(asking.poll() is None, "before the hook has ended")
    real.wait_until_running()
    real.stop()

    asking = linger()
    expect("stand-in" not in pool.holdfast("vm", "list", on="lab2").stdout, "it is no VM of any kind")
    restart(pool, "lab2", "holdfast-manager")
    asking.wait(70)
    within(20, "the crashed manager's stand-in is gone", lambda: not stand_ins())
    within(20, "the proof has survived", lambda: "lab2" in rich.entry.get("provedOn", {}))

    def install_bios(host, content):
        """Its time stays the same, so that a repair is no change of the host's software."""
        path = pool.root / host / "libvirt/lib/bios.bin"
        path.write_bytes(content)
        os.utime(path, (1e9, 1e9))

    mode.write_text("work")
    bios = Path("/usr/share/seabios/bios-256k.bin").read_bytes()
    install_bios("lab1", bios), install_bios("lab2", bios[:1000])
    guest = Guest(pool, "db", system="<loader type='rom'>/var/lib/libvirt/bios.bin</loader>").start("lab1")
    expect("db: lab2" not in pool.holdfast("pool", "check", "--vms", check=False).stdout, "no other check finds the flaw")
    pool.set("test-failover-after=2s")
    within(60, "the pool finds it by itself", lambda: "could not load PC BIOS" in pool.holdfast("pool", "check", "--vms", check=False).stdout)
    expect("could not load PC BIOS" in pool.holdfast("why", "db").stdout and "provedOn" not in guest.entry, "it is an obstacle")
    install_bios("lab2", bios)
    within(60, "it is tried again", lambda: "lab2" in guest.entry.get("provedOn", {}))
    expect("could not load PC BIOS" not in pool.holdfast("pool", "check", "--vms", check=False).stdout, "the obstacle is gone")
    guest.counts_on()

    pool.set("test-failover-after=never")
    before = pool.boot_ids()
    linger()
    pool.holdfast("host", "leave", "--wait", "30", on="lab2")
    expect(pool.boot_ids() == before, "a host leaves in order during a trial")


def test_seed_iso(pool):
    """A medium that lies on one host stays in the definition, is reported, and is put back."""
    def drive(policy=""):
        return f"<disk type='file' device='cdrom'><source file='/var/lib/libvirt/seed.iso' {policy}/><target dev='hdc'/></disk>"

    def place(host):
        return pool.root / host / "libvirt/lib/seed.iso"

    def has_medium():
        return "seed.iso" in guest.virsh("domblklist")

    def lacks_medium():
        guest.says("its drive lacks /var/lib/libvirt/seed.iso")
        guest.settles()
        expect(not has_medium() and guest.is_recorded("seed.iso") and "seed.iso" in guest.virsh("dumpxml", "--inactive"), "it is kept")
        expect(not guest.is_recorded("holdfast:media") and not guest.is_recorded("startupPolicy"), "the definition is as it was")

    place("lab1").write_bytes(bytes(1 << 20))
    guest = Guest(pool, "cloudy", drive()).start("lab1")
    within(20, "the check names the host", lambda: "lab2 cannot read the medium" in pool.holdfast("pool", "check", "--vms", check=False).stdout)
    strict = Guest(pool, "strict", drive("startupPolicy='mandatory'"))
    expect("lab2 does not reach /var/lib/libvirt/seed.iso" in strict.enter(), "a mandatory medium is an obstacle")

    guest.migrate()
    lacks_medium()
    guest.migrate()
    within(20, "it is back after a migration", lambda: has_medium() and guest.entry["note"] == "runs on lab1")
    guest.settles()

    guest.fail_over()
    lacks_medium()
    within(20, "an event says so", lambda: pool.alerted("medium-missing", "seed.iso"))
    expect("runs without its medium" in guest.history(), "and the history")
    place("lab2").write_bytes(bytes(1 << 20))
    print(f"  put back after {within(20, 'it is put back', has_medium):.0f} s")
    within(20, "the note is gone", lambda: "lacks" not in guest.entry["note"])

    guest.virsh("change-media", "hdc", "--eject", "--live", "--force")
    time.sleep(7)
    expect(not has_medium() and "lacks" not in guest.entry["note"], "a person's eject stands")
    guest.virsh("change-media", "hdc", "--eject", "--config")
    within(20, "and changes the record", lambda: not guest.is_recorded("seed.iso"))


@pytest.mark.skipif("HOLDFAST_DEBIAN_13" not in os.environ, reason="HOLDFAST_DEBIAN_13 must name a root directory with libvirt 11.3")
def test_mixed_versions(pool):
    """lab2 gets the libvirt and QEMU of Debian 13."""
    root, script = Path(os.environ["HOLDFAST_DEBIAN_13"]), pool.root / "lab2/run/libvirt/start.sh"
    cache = root / "var/cache/holdfast-lab/libvirt"
    cache.mkdir(parents=True, exist_ok=True)
    # libvirtd calls the hook, which needs libraries of this machine.
    for library in re.findall(r"=> (/\S+)", run("ldd", pool.programs / "holdfast").stdout):
        if not (root / library[1:]).exists():
            run("install", "-D", library, pool.work / "usr" / library.removeprefix("/usr")[1:])
    script.write_text(script.read_text().replace("exec /usr/sbin/libvirtd", f"mount --bind {cache} /var/cache/libvirt;"
                      f" mount -t overlay -o lowerdir={root}/usr:{pool.work}/usr overlay /usr; exec /usr/sbin/libvirtd"))
    restart(pool, "lab2", "libvirtd")

    def check():
        return pool.holdfast("pool", "check", "--vms", check=False).stdout
    within(90, "the versions are named", lambda: re.search("mixed-hypervisors.*libvirt 9.0.*libvirt 11.3", check(), re.S))

    alias = FileGuest(pool, "alias", machine="pc-q35-7.2")
    alias.start("lab2")
    expect("pc-q35-7.2" in alias.virsh("dumpxml") and trial(pool, "alias", "lab1")["result"] == "proved", "it still fits lab1")

    for number, words in enumerate(("--osinfo debian11", "--osinfo win11", "--osinfo win11 --virt-type qemu --cpu qemu64")):
        text = pool.beside_libvirt("lab1", "virt-install", "--name", f"made{number}", "--memory", "128", "--vcpus", "1", "--import", "--print-xml",
                                   "--disk", alias.new_disk(), "--disk", "device=cdrom", "--network", "user", "--graphics", "vnc", *words.split(),
                                   stderr=subprocess.DEVNULL).stdout
        pool.virsh("lab1", "define", "/dev/stdin", input=text)
        pool.holdfast("vm", "protect", f"made{number}", check=False)
        outcome = trial(pool, f"made{number}", "lab1")
        print(f"  {words}: {outcome}, {trial(pool, f'made{number}')}")
        twin = re.sub("<uuid>.*</uuid>", "", text).replace("<name>made", "<name>twin")
        pool.virsh("lab1", "create", "--paused", "/dev/stdin", input=twin, check=False)
        starts = "twin" in pool.virsh("lab1", "list")
        pool.virsh("lab1", "destroy", f"twin{number}", check=False)
        expect(outcome["result"] == ("proved" if starts else "failed"), "the trial agrees with a real start")

    def cores(name):
        guest = FileGuest(pool, name, machine="pc-q35-7.2")
        guest.xml = guest.xml.replace("<vcpu>1</vcpu>", """<vcpu>2</vcpu>
            <cpu mode='custom' check='none'><model>Nehalem</model><topology sockets='1' cores='2' threads='1'/></cpu>""")
        return guest
    guest = cores("cores").start("lab1")
    within(20, "the failure is predicted", lambda: "it cannot migrate to lab2, which has libvirt 11.3" in check())
    refusal = pool.virsh("lab1", "migrate", "--live", "--p2p", guest.uuid, pool.migration_uri("lab2"), check=False)
    expect("extra features: ht" in refusal, f"and it is real: {refusal}")

    live = cores("live")
    live.xml = re.sub("<cpu .*</cpu>", re.search("<cpu .*</cpu>", guest.virsh("dumpxml"), re.S)[0], live.xml)
    expect("check='full'" in live.xml, "the XML of a running guest has the full check")
    live.start("lab2").counts_on()
    within(20, "the way back is ruled out too", lambda: "live: it cannot migrate to lab1, which has libvirt 9.0" in check())
    refusal = pool.virsh("lab2", "migrate", "--live", "--p2p", live.uuid, pool.migration_uri("lab1"), check=False)
    expect("missing features: ht" in refusal, f"rightly: {refusal}")
    alias.fail_over()
    alias.counts_on()
