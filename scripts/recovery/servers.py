"""Pools in network namespaces whose storage is Linux's nfsd or LIO, in an emulated machine."""

import os
import shutil
import time

import early
from agents import other
from lab import HOSTS, Broken, Guest, expect, run, within
from machines import SERVER, TARGET, Server
from nfs_pool import HERE, NFSPool


class NFSDPool(NFSPool):
    storage, server = "NFSv4.2 on Linux's nfsd", SERVER

    def start_server(self):
        self.machine = Server(self)
        self.machine.serve_nfs()

    def add_guest(self, name, **options):
        self.machine.shell(f"truncate -s 512K /export/disks/{name}.raw")
        return super().add_guest(name, **options)


class LIOPool(NFSPool):
    """The guest's disk is a loop device, and initiator.c passes the managers' SCSI commands for it to LIO.

    The guest's writes do not go there, so no case here may leave an old copy running. `kernel_scsi` shows that they fail.
    """

    storage, knows_of_losses = "reservations on LIO", True

    def before_boot(self):
        super().before_boot()
        run("truncate", "-s", "512K", self.work / "unit")
        self.device = run("losetup", "--find", "--show", self.work / "unit").stdout.strip()
        run("cc", "-shared", "-fPIC", "-o", self.work / "initiator.so", HERE / "initiator.c", "-liscsi",
            f'-DDEVICE="{self.device}"', f'-DURL="iscsi://{SERVER}/{TARGET}/0"')
        # The lab starts the programs that lie beside it.
        real, self.programs = self.programs, self.work / "programs"
        (self.programs / "real").mkdir(parents=True)
        for path in real.glob("*holdfast*"):
            if path.is_file():
                (self.programs / ("real" if path.name == "holdfast-manager" else "") / path.name).symlink_to(path)
        (self.programs / "holdfast-lab").unlink()
        shutil.copy(real / "holdfast-lab", self.programs)
        (self.programs / "holdfast-manager").write_text(
            f'#!/bin/sh\nLD_PRELOAD="$LD_PRELOAD {self.work}/initiator.so" exec {self.programs}/real/holdfast-manager "$@"\n')
        (self.programs / "holdfast-manager").chmod(0o755)

    def __exit__(self, *details):
        try:
            super().__exit__(*details)
        finally:
            run("losetup", "--detach", self.device)

    def start_server(self):
        self.machine = Server(self)
        self.machine.serve_iscsi()
        self.server_process = self.machine.process

    def restart_server(self):
        """Ends all sessions and refuses new ones for a while. The machine stays up."""
        self.machine.shell("echo 0 >$group/enable && sleep 3 && echo 1 >$group/enable")

    def drop_client(self, host):
        """The host's manager is stopped first, or it would reserve the unit again."""
        self.stop_manager(host)
        self.clear()

    def add_guest(self, name):
        guest = Guest(self, name, "<interface type='bridge'><source bridge='guests'/><mac address='52:54:00:00:00:01'/>"
                      f"<model type='ne2k_pci'/><rom file='{self.shared}/beacon.rom'/></interface>", disk=self.work / "unit")
        guest.set_source("block", f"<source dev='{self.device}'/>")
        guest.disk, guest.number = self.device, 1
        guest.register("--no-start")
        guest.ask("set", "early-start=links-down")
        self.guests.append(guest)
        return guest

    def writes(self, guest):
        """The starts of the guest stand for its writes."""
        return sorted((at, host) for host in HOSTS for at, text in self.manager_log([host]) if "is started here" in text)

    def holder(self):
        """The host whose session holds the unit; None if it is free."""
        text = self.machine.shell("cat $lio/core/fileio_0/unit0/pr/res_holder")
        return next((host for host in HOSTS if f":{host}" in text), None)

    def is_held_by(self, host, seconds=60):
        within(seconds, f"{host or 'nobody'} holds the unit", lambda: self.holder() == host)

    def clear(self):
        """Removes the reservation and all keys, as another program could."""
        environment = {**os.environ, "LD_PRELOAD": str(self.work / "initiator.so"), "HOLDFAST_LAB_HOST": "operator",
                       "HOLDFAST_LAB_SELF": str(self.root / "lab1")}
        for action, keys in (("06", bytes(15) + b"\1"), ("03", bytes(7) + b"\1" + bytes(8))):
            (self.work / "keys").write_bytes(keys + bytes(8))
            run("ip", "netns", "exec", self.switch, "sg_raw", "-s", 24, "-i", self.work / "keys", self.device,
                *f"5f {action} 0 0 0 0 0 0 18 0".split(), env=environment)


def reservation_life(pool):
    """A reservation follows its VM through a start, a migration, a loss, a change of the setting and a stop."""
    guest = pool.add_guest("vm-db")
    pool.move(guest.name, "lab1")
    expect(pool.holder() == "lab1", "the host of the guest holds the unit")
    guest.ask("migrate", "--host", "lab2")
    guest.wait_until_running(besides="lab1")
    expect(pool.holder() == "lab2", "the destination holds it when the guest runs there")
    pool.restart_managers()
    if pool.holder() != "lab2":
        raise Broken("a restart of the manager has ended the reservation")
    pool.clear()
    pool.told("reservation-lost", "nobody holds its reservation")
    pool.is_held_by("lab2")
    for setting, host in (("off", None), ("links-down", "lab2")):
        guest.ask("set", f"early-start={setting}")
        pool.is_held_by(host)
    guest.stop()
    pool.is_held_by(None)


def reservation_troubles(pool):
    """A reservation that is lost gives no early start, and one that a former life has left keeps no VM down."""
    guest, host = pool.add_guest("vm-db"), other(pool.master())

    def clear_and_power_off(host):
        pool.drop_client(host)
        pool.power_off(host)
        guest.says("the failed host does not hold its reservation")

    begun = early.lose(pool, guest, host, clear_and_power_off)
    if early.first(pool.writes(guest), host, begun) < early.event(pool, "certified", begun) - 0.2:
        raise Broken("the VM started early without a proof")
    pool.heal()

    # The VM is stopped while its host is down, and must start on that host after its reboot.
    host = other(pool.master())
    pool.move(guest.name, host)
    pool.stop_manager(host)
    guest.ask("set", "early-start=off")
    pool.power_off(host)
    begun = time.time()
    guest.wait_until_running(besides=host)
    expect(early.first(pool.writes(guest), host, begun) > early.event(pool, "certified", begun) - 0.2, "it waits")
    pool.is_held_by(None)
    pool.heal()

    guest.ask("set", "early-start=links-down")
    pool.move(guest.name, host)
    pool.is_held_by(host)
    pool.stop_manager(host)
    guest.ask("set", "early-start=off")
    guest.ask("stop", "--force", check=False)
    pool.power_off(host)
    within(90, "the VM is off", lambda: guest.entry["state"] == "off")
    pool.heal()
    expect(pool.holder() == host, "the former life still holds the unit")
    guest.ask("set", "early-start=links-down")
    guest.ask("start", "--host", host)
    guest.wait_until_running()
    pool.wait_until_whole()
    expect(guest.host == host and pool.holder() == host, "the VM runs on the host of that life")


def nfsd_table(pool):
    """As storage_table, with Linux's nfsd."""
    early.storage_table(pool)


def nfsd_table_fast(pool):
    """As storage_table, with Linux's nfsd and the profile `fast`."""
    early.storage_table(pool)


def lio_table_fast(pool):
    """As storage_table, with reservations on LIO and the profile `fast`."""
    early.storage_table(pool)


CASES = [(reservation_life, "default"), (reservation_troubles, "default"), (nfsd_table, "default"), (nfsd_table_fast, "fast"),
         (lio_table_fast, "fast")]
POOLS = {case: NFSDPool if case.__name__.startswith("nfsd") else LIOPool for case, _ in CASES}
