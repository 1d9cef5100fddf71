"""A lab of bare hosts, from which the commands of an operator make a pool."""

import json
import re
import shutil
import time
import tomllib

from lab.commands import expect, run, within
from lab.guest import Guest
from lab.libvirt import LibvirtLab

# The lab's usual VMs, with their settings. Each begins on another host.
VMS = {"vm-db": "order=1", "vm-web": "order=2", "vm-batch": "ha-restart-priority=best-effort"}


def token_in(text):
    """The token that `pool create` or `pool tokens new` has printed; None if there is none."""
    found = re.search(r'(?:this token: |--token |"token" ?: ?")(\w+)', text)
    return found and found[1]


def setup_words(settings, file):
    """The options that give a lab host its emulated devices and its folders."""
    words = ["--name", settings["host"]["name"], "--config", file, "--yes"]
    for section in ("host", "statefile", "fencing", "paths", "manager"):
        for key, value in settings[section].items():
            if key not in ("name", "url", "path"):
                words += ["--set", f"{section}.{key}={json.dumps(value)}"]
    return words


class BarePool(LibvirtLab):
    defaults = {"vms": 3, "guest": Guest}
    # The networks of the heartbeats.
    networks = ["10.77.0.0/24"]

    def __init__(self, *words, **options):
        super().__init__(*words, **options)
        self.hosts = []
        # The addresses that each machine has besides those of the lab.
        self.extra = {}
        self.lab_vms = {}

    def sample(self, host):
        return tomllib.loads((self.root / host / "holdfast.toml.sample").read_text())

    def place(self, host):
        statefile = self.sample(host)["statefile"]
        return statefile.get("url") or statefile["path"]

    @property
    def second(self):
        """Another place for the statefile."""
        # With the ports, as the daemons spell it.
        first = self.place("lab1").replace(".100,", ".100:3260,").replace(".100/iqn", ".100:3260/iqn")
        places = {"nfs": first.replace("statefile?", "statefile/second?"), "iscsi": first.removesuffix("/1") + "/2"}
        return places.get(self.options["statefile"], f"{self.root}/disks/second-statefile")

    def setup(self, host):
        return setup_words(self.sample(host), self.configuration(host))

    def create_command(self, *words):
        usual = ["--statefile", self.place("lab1"), "--uses", len(self.machines), *(f"--network={one}" for one in self.networks)]
        if "profile" in self.options:
            usual += ["--profile", self.options["profile"]]
        return self.command("lab1", "pool", "create", *self.setup("lab1"), *usual, *words)

    def create(self, *words):
        """Makes a pool of lab1, and returns the token for further hosts."""
        text = run(*self.create_command(*words)).stdout
        self.hosts = ["lab1"]
        return token_in(text)

    def token(self, *words):
        return self.ask("pool", "tokens", "new", *words)

    def join_command(self, host, token, *words):
        return self.command(host, "pool", "join", self.place(host), *self.token_words(host, token), *self.setup(host), *words)

    def token_words(self, host, token):
        (self.work / f"token-of-{host}").write_text(token + "\n")
        return "--token-file", self.work / f"token-of-{host}"

    def join(self, host, token, *words):
        text = run(*self.join_command(host, token, *words)).stdout
        self.hosts.append(host)
        return text

    def form(self, count, *words):
        """Makes a pool of `count` hosts, and starts the VMs. `words` are further options of `pool create`."""
        # With --json, no check of the whole pool follows.
        token = self.create("--json", *words)
        for host in self.machines[1:count]:
            self.join(host, token, "--json")
        if self.options.get("readmits"):
            # Such a case pulls one plug after the other, and the pool would blame the VMs.
            self.set("host-crash-window=off")
        if "set" in self.options:
            self.set(*self.options["set"])
        self.start_vms()
        return token

    def start_vms(self):
        self.wait_until_whole()
        for name, host in zip(list(VMS)[:int(self.options["vms"])], self.hosts + self.hosts[-1:] * 2):
            self.lab_vms[name] = self.options["guest"].of_the_lab(self, name).protect(host, "--set", VMS[name])
        for guest in self.lab_vms.values():
            guest.wait_until_running()
            within(120, f"{guest.name} writes", guest.count)
            self.has_lab_vms = guest.is_logged

    def check(self):
        super().check()
        for guest in self.lab_vms.values():
            if not guest.is_logged:
                guest.count()

    def bury(self, host):
        self.power_off(host)
        within(120, f"{host} is certified dead", lambda: host not in self.status()["liveset"])

    def stop_services(self, *hosts):
        """The lab starts a host's services again for as long as it has a configuration."""
        for host in hosts:
            within(60, f"{host} is disarmed", lambda: not self.status(host)["fencing"]["isArmed"])
            self.configuration(host).unlink()
        for host in hosts:
            for program in "daemon", "manager":
                self.fault(f"kill-{program}", host)

    def wipe(self, host):
        """Turns a machine into a new one without Holdfast's files, and boots it."""
        self.fault("power-off", host)
        for name in ("holdfast.toml", "host.key", "hardware_id"):
            (self.root / host / name).unlink(missing_ok=True)
        shutil.rmtree(self.root / host / "state")
        (self.root / host / "state").mkdir()
        for folder in "etc/qemu", "lib/holdfast":
            shutil.rmtree(self.root / host / "libvirt" / folder, ignore_errors=True)
        self.extra.pop(host, None)
        self.power_on(host)
        within(20, f"{host} has its network", lambda: "UP" in self.ip(host, "link", "show", "mgmt").stdout)

    def ip(self, host, *words, **options):
        return run("ip", "-n", f"hfl-{self.name}-{host}", *words, **options)

    def add_address(self, host, address):
        self.extra.setdefault(host, set()).add(address)
        self.restore_addresses()

    def restore_addresses(self):
        """A lab host loses added addresses when it boots."""
        for host, addresses in self.extra.items():
            for address in addresses:
                self.ip(host, "address", "replace", f"{address}/24", "dev", "mgmt", check=False)

    def shown(self, on=None):
        """The pool's configuration, as a host has it."""
        return self.ask("pool", "get", "timing", on=on)

    def is_whole(self):
        self.restore_addresses()
        expect(super().is_whole(), "every VM runs")
        for report in (reports := [self.ask_socket(host, "holdfastd", "pool-configuration") for host in self.hosts]):
            found = report["configuration"]
            expect({host["name"] for host in found["hosts"]} == set(self.hosts), f"the hosts are {self.hosts}: {found['hosts']}")
            expect(not found.get("work") and not report["waitingFor"], "no change is open")
            expect(found["epoch"] == reports[0]["configuration"]["epoch"], "all hosts have one configuration")
        return {vm["name"] for vm in self.vms() if vm["isDesiredOn"]} <= self.guests().keys()

    def sleep(self, seconds):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.restore_addresses()
            time.sleep(max(0, min(0.5, end - time.monotonic())))
