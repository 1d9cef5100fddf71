"""A lab of bare hosts, from which the commands of an operator make a pool."""

import json
import shutil
import time
import tomllib

from lab.commands import expect, run, within
from lab.pool import Pool


def setup_words(settings, file):
    """The options that give a lab host its emulated devices and its folders."""
    words = ["--name", settings["host"]["name"], "--config", file, "--yes"]
    for section in ("host", "statefile", "fencing", "paths", "manager"):
        for key, value in settings[section].items():
            if key not in ("name", "url", "path"):
                words += ["--set", f"{section}.{key}={json.dumps(value)}"]
    return words


class BarePool(Pool):
    defaults = {"bare": True, "vms": 3}

    def __init__(self, *words, **options):
        super().__init__(*words, **options)
        self.hosts = []
        # The addresses that each machine has besides those of the lab.
        self.extra = {}

    def sample(self, host):
        return tomllib.loads((self.root / host / "holdfast.toml.sample").read_text())

    def place(self, host):
        statefile = self.sample(host)["statefile"]
        return statefile.get("url") or statefile["path"]

    def setup(self, host):
        return setup_words(self.sample(host), self.configuration(host))

    def create_command(self, *words):
        limits = [f"--set=policy.{limit}-limit=0" for limit in ("removal", "self-fence", "crash")]
        words = ["--statefile", self.place("lab1"), "--network", "10.77.0.0/24", "--profile", self.profile,
                 "--uses", 64, *words]
        return self.command("lab1", "pool", "create", *self.setup("lab1"), *limits, *words)

    def create(self, *words):
        """Makes a pool of lab1, and returns the token for further hosts."""
        text = run(*self.create_command(*words)).stdout
        self.hosts = ["lab1"]
        return text.split("--token ")[1].split()[0]

    def token(self, *words):
        return self.ask("pool", "tokens", "new", *words)

    def join_command(self, host, token, *words):
        return self.command(host, "pool", "join", self.place(host), "--token", token, *self.setup(host), *words)

    def join(self, host, token, *words):
        text = run(*self.join_command(host, token, *words)).stdout
        self.hosts.append(host)
        return text

    def form(self, count, *words):
        """Makes a pool of `count` hosts, and starts the VMs. `words` are further options of `pool create`."""
        token = self.create(*words)
        for host in self.machines[1:count]:
            self.join(host, token)
        self.start_vms()
        return token

    def start_vms(self):
        for guest in json.loads((self.root / "lab.json").read_text())["guests"]:
            self.holdfast("vm", "register", guest["name"], "--memory", "64MiB", "--ha-restart-priority", "restart",
                          "--wait", "0", "--", self.programs / "holdfast-lab-guest", "{guest}", self.root / "{host}")
        self.wait_until_whole()
        self.has_lab_vms = True

    def bury(self, host):
        self.power_off(host)
        within(120, f"{host} is certified dead", lambda: host not in self.status()["liveset"])

    def wipe(self, host):
        """Turns a machine into a new one without Holdfast's files, and boots it."""
        self.fault("power-off", host)
        for name in ("holdfast.toml", "host.key", "hardware_id"):
            (self.root / host / name).unlink(missing_ok=True)
        shutil.rmtree(self.root / host / "state")
        (self.root / host / "state").mkdir()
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
        shown = [self.shown(host) for host in self.hosts]
        expect(all(sorted(one["hosts"]) == sorted(self.hosts) for one in shown), f"the hosts are {self.hosts}: {shown}")
        expect(not any(one.get("changing") or one["waitingFor"] for one in shown), "no change is open")
        expect(len({one["configurationEpoch"] for one in shown}) == 1, "all hosts have one configuration")
        return super().is_whole() and len(self.guests()) == len(self.vms())

    def sleep(self, seconds):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.restore_addresses()
            time.sleep(max(0, min(0.5, end - time.monotonic())))
