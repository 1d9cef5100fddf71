"""A lab of bare hosts, from which the commands of an operator make a pool."""

import json
import shutil
import subprocess
import time
import tomllib

from lab import Broken, Failed, Lab, expect, run, within


class Pool(Lab):
    def __init__(self, programs, name, statefile, profile, machines, vms):
        super().__init__(programs, name)
        self.options = ["--statefile", statefile, "--hosts", machines, "--vms", vms]
        self.profile, self.machines = profile, [f"lab{number}" for number in range(1, machines + 1)]
        # The hosts of the pool, and the addresses that each machine has besides those of the lab.
        self.hosts, self.extra = [], {}

    def __enter__(self):
        self.control("up", "--bare", *self.options)
        return self

    def __exit__(self, kind, *_):
        for child in self.children:
            child.kill()
            child.wait()
        if kind:
            for host in self.machines:
                shutil.copytree(self.root / host / "log", f"{self.work}-logs/{host}", dirs_exist_ok=True)
            shutil.copy(self.root / "incidents.log", f"{self.work}-logs")
            print(f"  logs: {self.work}-logs")
        self.control("down", check=False)

    def holdfast(self, *words, on=None, **options):
        return super().holdfast(*words, on=on or next(host for host in self.hosts if host not in self.away), **options)

    def ask(self, *words, **options):
        text = self.holdfast(*words, "--json", **options).stdout
        expect(text.startswith(("{", "[")), f"'{' '.join(words)}' answers: {text}")
        return json.loads(text)

    def command(self, host, *words):
        """The words that run `holdfast` on a host."""
        return [*self.on_network(host), "env", f"HOLDFAST_RUN_DIRECTORY={self.root / host / 'run'}",
                str(self.programs / "holdfast"), *map(str, words)]

    def sample(self, host):
        return tomllib.loads((self.root / host / "holdfast.toml.sample").read_text())

    def place(self, host):
        statefile = self.sample(host)["statefile"]
        return statefile.get("url") or statefile["path"]

    def setup(self, host):
        """The options that give a lab host its emulated devices and its folders."""
        sample = self.sample(host)
        words = ["--name", host, "--config", self.root / host / "holdfast.toml", "--yes"]
        for section in ("host", "statefile", "fencing", "paths", "manager"):
            for key, value in sample[section].items():
                if key not in ("name", "url", "path"):
                    words += ["--set", f"{section}.{key}={json.dumps(value)}"]
        return words

    def create(self, *words):
        limits = [f"--set=policy.{limit}-limit=0" for limit in ("removal", "self-fence", "crash")]
        text = run(*self.command("lab1", "pool", "create", "--statefile", self.place("lab1"), "--network", "10.77.0.0/24",
                                 "--profile", self.profile, *self.setup("lab1"), *limits, *words)).stdout
        self.hosts = ["lab1"]
        return text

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
        token = self.create(*words).split("--token ")[1].strip()
        for host in self.machines[1:count]:
            self.join(host, token)
        self.start_vms()
        return token

    def start_vms(self):
        for guest in json.loads((self.root / "lab.json").read_text())["guests"]:
            self.holdfast("vm", "register", guest["name"], "--memory", "64MiB", "--ha-restart-priority", "restart", "--wait", "0",
                          "--", self.programs / "holdfast-lab-guest", "{guest}", self.root / "{host}")
        self.wait_until_whole()

    def wipe(self, host):
        """Turns a machine into a new one without Holdfast's files, and boots it."""
        self.control("fault", "power-off", host)
        for name in ("holdfast.toml", "host.key", "hardware_id"):
            (self.root / host / name).unlink(missing_ok=True)
        shutil.rmtree(self.root / host / "state")
        (self.root / host / "state").mkdir()
        self.extra.pop(host, None)
        self.control("fault", "power-on", host)
        within(20, f"{host} has its network", lambda: "UP" in run("ip", "-n", f"hfl-{self.name}-{host}", "link", "show", "mgmt").stdout)
        self.away.discard(host)

    def add_address(self, host, address):
        self.extra.setdefault(host, set()).add(address)
        self.restore_addresses()

    def restore_addresses(self):
        """A lab host loses added addresses when it boots."""
        for host, addresses in self.extra.items():
            for address in addresses:
                run("ip", "-n", f"hfl-{self.name}-{host}", "address", "replace", f"{address}/24", "dev", "mgmt", check=False)

    def is_whole(self):
        self.restore_addresses()
        shown = [self.ask("pool", "config", "show", on=host) for host in self.hosts]
        expect(all(sorted(one["hosts"]) == sorted(self.hosts) for one in shown), f"the hosts are {self.hosts}: {shown[0]['hosts']}")
        expect(not any(one.get("changing") or one["waitingFor"] for one in shown), "no change is open")
        expect(len({one["configurationEpoch"] for one in shown}) == 1, "all hosts have one configuration")
        for host in self.hosts:
            self.holdfast("status", on=host)
        expect("objection" not in self.holdfast("host", "list", "--json").stdout, "every host takes VMs")
        vms = self.vms()
        return all(vm["state"] == "running" for vm in vms) and len(self.guests()) == len(vms)

    def wait_until_whole(self, seconds=300):
        return within(seconds, "the pool is whole", self.is_whole)

    def processes(self, pattern):
        """The id and the words of each process whose command line matches."""
        lines = run("pgrep", "-af", pattern, check=False).stdout.splitlines()
        return [(line.split()[0], line.split()[1:]) for line in lines]

    def guests(self):
        """The host and the process of each running VM."""
        found = self.processes(f"^[^ ]*holdfast-lab-guest [^ ]* {self.root}/")
        return {words[1]: (words[2].split("/")[-1], pid) for pid, words in found}

    def services(self):
        return {pid for pid, _ in self.processes(f"^[^ ]*(holdfastd|holdfast-manager) --config {self.root}/[^ ]*$")}

    def expect_untouched(self, before, besides=()):
        after = self.guests()
        restarted = [vm for vm, (host, _) in before.items() if host not in besides and after.get(vm) != before[vm]]
        expect(not restarted, f"no VM restarts without need: {restarted}")

    def resets(self):
        lines = (self.root / "incidents.log").read_text().splitlines()
        return [incident["host"] for incident in map(json.loads, lines) if incident["kind"] == "reset"]

    def check(self):
        result = self.control("check", check=False)
        if result.returncode:
            raise (Broken if result.returncode == 1 else Failed)(result.stdout)

    def begin(self, words):
        """Starts a command without waiting for it."""
        self.children.append(subprocess.Popen(list(map(str, words)), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True))
        return self.children[-1]

    def sleep(self, seconds):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.restore_addresses()
            time.sleep(max(0, min(0.5, end - time.monotonic())))
