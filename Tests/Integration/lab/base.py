"""A running `holdfast-lab`, seen from outside."""

import json
import os
import re
import shutil
import socket
import subprocess
import tempfile
import time
import tomllib
from contextlib import suppress
from functools import cached_property
from pathlib import Path

from lab.commands import TREE, Broken, Failed, expect, run, within


# The options that go to `holdfast-lab up`.
HARDWARE = "hosts", "statefile", "ceph", "boot_delay", "late_writes", "binaries", "xapi"
# The programs that each kind of statefile needs.
SERVERS = {"iscsi": ["tgtd"], "nfs": ["ganesha.nfsd"]}


def lab_obstacle():
    """Why no lab can run on this machine; None if one can."""
    if os.geteuid():
        return f"the lab's network namespaces need root, and this is uid {os.geteuid()}"
    if not Path("/dev/fuse").is_char_device():
        return "the lab needs /dev/fuse for its watchdogs and disks, and this machine has none"
    if run("unshare", "--net", "true", check=False).returncode:
        return "this machine refuses a new network namespace (unshare --net), which needs CAP_SYS_ADMIN"
    if not any(line.split()[2] == "cgroup2" and os.access(line.split()[1], os.W_OK) for line in open("/proc/mounts")):
        return "the lab needs a cgroup v2 file system that it may write to"
    if os.uname().machine != "x86_64":
        return "the lab's guests need an x86-64 machine"
    return None


def option_words(options):
    """Turns `hosts=2, xapi=True` into `--hosts 2 --xapi`."""
    words = []
    for key, value in options.items():
        if key in HARDWARE and value is not None and value is not False:
            words += ["--" + key.replace("_", "-"), *([] if value is True else [value])]
    return words


class Lab:
    """A context manager. At its end it always asks the checker, and takes the lab down.

    docs/internals/lab.md lists the `options`. A subclass sets `defaults` and `needs`, and overrides `before_boot`,
    `after_boot` and `check`.
    """

    defaults = {}
    # Programs that must be installed, besides those that the options ask for.
    needs = ()

    def __init__(self, programs, name, **options):
        self.programs, self.name = Path(programs).resolve(), name
        self.options = {"hosts": 3, "statefile": "nfs", **self.defaults, **options}
        self.switch = f"hfl-{name}-sw"
        self.root = Path("/run/holdfast-lab") / name
        # A folder for the case's own files.
        self.work = Path("/var/tmp") / f"holdfast-{name}-{os.getpid()}"
        # All machines, those that are in the pool, and those that cannot answer at the moment.
        self.machines = [f"lab{number + 1}" for number in range(int(self.options["hosts"]))]
        self.hosts, self.away = list(self.machines), set()
        self.children = []
        # With the lab's own VMs, a checker that has seen no write has proved nothing.
        self.has_lab_vms = False
        # Set by the fixture, so that the logs of a failed case are kept.
        self.has_failed = False
        # The hosts that may reset themselves at the moment, and how many such resets have been judged.
        self.resettable, self.judged_resets = set(), 0
        # Where the present case begins in a shared lab: its time, the former length of each log, and the former incidents.
        self.begun, self.former_lengths, self.former_incidents = 0, {}, 0

    # --- The lab's life

    def __enter__(self):
        self.control("down", check=False)
        self.work.mkdir(parents=True)
        try:
            self.before_boot()
            self.control("up", *option_words(self.options))
            self.after_boot()
        except BaseException as error:
            self.has_lab_vms = False
            self.__exit__(type(error))
            raise
        return self

    def before_boot(self):
        """Hosts see only the mounts that exist now."""

    def after_boot(self):
        pass

    def __exit__(self, kind=None, *_):
        """A VM that ran twice outweighs any other failure."""
        self.has_failed |= kind is not None
        try:
            self.check()
        except BaseException:
            self.has_failed = True
            raise
        finally:
            try:
                if self.has_failed:
                    self.keep_logs()
            finally:
                self.take_down()

    def check(self):
        report = json.loads(self.control("check", "--json", check=False).stdout)
        if report["findings"] or report["unreadableLineCount"]:
            raise Broken(self.control("check", check=False).stdout)
        self.check_resets()
        # A program is restarted within a moment, so nothing else would show this. SIGILL, SIGTRAP, SIGBUS or SIGSEGV.
        for log in self.root.glob("lab*/log/init.log"):
            if crash := re.search(r"\S+ holdfast\S* ended: signalled\((4|5|7|11)\)", log.read_text()):
                raise Broken(f"a program has crashed: {crash[0]}")
        if self.has_lab_vms and not report["writeCount"]:
            raise Failed("no VM ever wrote, so the checker has nothing to judge")

    def hand_on(self):
        """Repairs the lab for the next case, which gets no event, log line or reset of this one."""
        self.repair()
        self.check()
        # `history` counts whole seconds.
        time.sleep(2)
        self.begun, self.former_incidents = time.time(), len(self.incidents())
        self.former_lengths = {log: len(log.read_text()) for log in self.root.glob("lab*/log/holdfast*.log")}

    def repair(self):
        self.heal()

    def may_reset(self, *hosts):
        """Declares that these hosts may reset themselves from now on, until `heal` or `forbid_resets`."""
        self.check_resets()
        self.resettable.update(hosts)

    def forbid_resets(self):
        self.check_resets()
        self.resettable.clear()

    def check_resets(self):
        """Only the case itself presses a reset button or pulls a plug, directly or through its fence agents."""
        ends = [one for one in self.incidents() if one["kind"] in ("reset", "off")
                and not one["message"].endswith((": reset", ": power-off", ": end of the clone"))]
        if undeclared := [one["message"] for one in ends[self.judged_resets:] if one["host"] not in self.resettable]:
            raise Broken(f"the case has not declared these resets with may_reset: {undeclared}")
        self.judged_resets = len(ends)

    def keep_logs(self):
        logs = Path(tempfile.mkdtemp(prefix=f"holdfast-{self.name}-logs-", dir="/var/tmp"))
        for folder in self.root.glob("lab*/log"):
            shutil.copytree(folder, logs / folder.parent.name)
        for file in [*self.root.glob("*.log"), *self.work.glob("*.log")]:
            shutil.copy(file, logs)
        print(f"logs: {logs}")

    def take_down(self):
        self.control("down", check=False)
        for child in self.children:
            child.kill()
            child.wait()
        run("umount", "--lazy", *self.work.iterdir(), check=False)
        shutil.rmtree(self.work)

    def spawn(self, *words, **options):
        """Starts a process that ends with the lab at the latest."""
        options = {"stdin": subprocess.DEVNULL, "stdout": subprocess.DEVNULL, **options}
        self.children.append(subprocess.Popen([str(word) for word in words], **options))
        return self.children[-1]

    def begin(self, words):
        """Starts a command without waiting for it. Its `stdout` has all that it prints."""
        return self.spawn(*words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    # --- Faults

    def control(self, *words, check=True):
        return run(self.programs / "holdfast-lab", *words, "--id", self.name, check=check, cwd=TREE)

    def fault(self, *words):
        self.control("fault", *words)

    def power_off(self, host):
        self.fault("power-off", host)
        self.away.add(host)

    def power_on(self, host):
        self.fault("power-on", host)
        self.away.discard(host)

    def wipe_statefile(self):
        """Fills its files with zeros, behind the server's back."""
        files = {"nfs": "server/statefile/**/*", "iscsi": "server/unit"}.get(self.options["statefile"], "statefile")
        for file in filter(Path.is_file, self.root.glob(f"disks/{files}")):
            size = file.stat().st_size
            os.truncate(file, 0)
            os.truncate(file, size)
        self.wait_until_statefile_is_lost()

    def wait_until_statefile_is_lost(self):
        within(60, "no host has the statefile", lambda: not any(self.status(host)["statefile"]["isLive"] for host in self.hosts))

    def heal(self):
        self.fault("heal")
        self.away.clear()
        self.wait_until_whole()
        self.forbid_resets()

    # --- An operator's commands

    def sockets(self, host=None):
        return self.root / (host or next(host for host in self.hosts if host not in self.away)) / "run"

    def holdfast(self, *words, on=None, env=None, **options):
        """Runs `holdfast` with the sockets of a host; without `on`, of the first host that answers."""
        environment = {**os.environ, **(env or {}), "HOLDFAST_RUN_DIRECTORY": str(self.sockets(on))}
        return run(self.programs / "holdfast", *words, env=environment, **options)

    def command(self, host, *words):
        """The words that run `holdfast` on a host's network, for commands that reach the storage or other hosts."""
        return [*self.on_network(host), "env", f"HOLDFAST_RUN_DIRECTORY={self.root / host / 'run'}",
                str(self.programs / "holdfast"), *map(str, words)]

    def on_network(self, host):
        """The words that run a command in a host's network namespace."""
        return "ip", "netns", "exec", f"hfl-{self.name}-{host}"

    @property
    def on_array(self):
        """The words that run a command beside the storage servers, outside all hosts."""
        return "nsenter", f"--net=/run/netns/{self.switch}"

    def ask(self, *words, **options):
        """The answer of a command, from its JSON."""
        result = self.holdfast(*words, "--json", stderr=subprocess.PIPE, **options)
        expect(result.stdout.startswith(("{", "[")), f"{words} answers: {result.stdout}{result.stderr}")
        return json.loads(result.stdout)

    def backup(self, on=None):
        """What `pool export` saves."""
        return json.loads(self.holdfast("pool", "export", "-", on=on, stderr=subprocess.PIPE).stdout)

    def refuses(self, phrase, *words, **options):
        result = self.holdfast(*words, check=False, **options)
        expect(result.returncode and phrase in result.stdout, f"{words} is refused with '{phrase}': {result.stdout}")
        return result

    def set_words(self, *assignments):
        return "pool", "set", *assignments, "--yes"

    def set(self, *assignments, **options):
        """Changes settings of the whole pool, each given as `KEY=VALUE`."""
        return self.holdfast(*self.set_words(*assignments), **options)

    # --- What the hosts report

    def ask_socket(self, host, service, command):
        """Asks a socket directly. Waits do that, because a start of `holdfast` costs as much as a second of a whole lab."""
        try:
            with socket.socket(socket.AF_UNIX) as link:
                link.settimeout(10)
                link.connect(str(self.sockets(host) / f"{service}.sock"))
                link.sendall(json.dumps({"id": 1, "command": command}).encode() + b"\n")
                answer = json.loads(link.makefile().readline())
        except (OSError, ValueError) as error:
            raise Failed(f"{service} of {host} does not answer '{command}': {error}") from None
        expect("result" in answer, f"{service} of {host} answers '{command}': {answer}")
        return answer["result"]

    def status(self, host=None):
        """The daemon's status, whether the host is protected or not."""
        return self.ask_socket(host, "holdfastd", "status")

    def conditions(self, host=None):
        return self.ask("status", on=host, check=False)["conditions"]

    def master(self):
        return self.status()["master"]

    def is_well(self, host):
        """The host is a member, and its network works."""
        status = self.status(host)
        return status["phase"] == "member" and status["netOK"]

    def daemon_run(self, host):
        """A value that changes with each start of the daemon."""
        return self.status(host)["incarnation"]["nonce"]

    def vms(self, on=None):
        return self.ask_socket(on, "manager", "vm-list")["vms"]

    def vm(self, name, on=None):
        found = [vm for vm in self.vms(on) if vm["name"] == name]
        expect(found, f"the pool has {name}")
        return found[0]

    def events(self, name=None, since=0, on=None):
        """The events of one kind on the hosts that answer, oldest first; `since` is a time of `time.time`."""
        hosts = [on] if on else [host for host in self.hosts if host not in self.away]
        texts = [self.holdfast("events", "--last", "2000", "--json", on=host).stdout for host in hosts]
        events = [json.loads(line) for text in texts for line in text.splitlines() if line.startswith("{")]
        found = [one for one in events if name in (None, one["name"]) and one["wallMilliseconds"] >= max(since, self.begun) * 1000]
        return sorted(found, key=lambda event: event["wallMilliseconds"])

    def all_vms_run(self, on=None):
        return all(vm["state"] == "running" for vm in self.vms(on) if vm["isDesiredOn"])

    def finds_hosts_well(self, host):
        """Fails on each condition that makes `holdfast status` exit with 3, but for those of VMs, their room and fence agents."""
        faults = [one["text"] for one in self.conditions(host) if one["severity"] in ("critical", "error", "pending")
                  and "vm" not in one and one["code"] not in ("one-host", "no-capacity", "over-committed", "fence-agent-lied")]
        expect(not faults, f"{host} finds all hosts well, but: {faults}")
        return True

    def readmit(self):
        """Lets the hosts in again that stay out after three failures in an hour, as their operator would."""
        for host in self.hosts:
            if self.status(host)["phase"] == "quarantined":
                self.holdfast("host", "clear-quarantine", host, "--by", "lab", on=host)

    def are_hosts_whole(self):
        """Every host is protected and takes VMs. The cheap questions come first."""
        if self.options.get("readmits"):
            self.readmit()
        for host in self.hosts:
            expect(self.is_well(host), f"{host} is a member, and its network is trusted")
        hosts = self.ask_socket(None, "manager", "host-list")["hosts"]
        expect(not any("obstacle" in host for host in hosts), f"every host takes VMs: {hosts}")
        return all(map(self.finds_hosts_well, self.hosts))

    def is_whole(self):
        # A host that stays out cannot tell whether the VMs run.
        if self.options.get("readmits"):
            self.readmit()
        expect(self.all_vms_run(), "every VM runs")
        return self.are_hosts_whole() and self.all_vms_run()

    def wait_until_whole(self, seconds=300):
        return within(seconds, "the pool is whole", self.is_whole)

    def move(self, name, host):
        """Starts the VM anew on the host, unless it runs there."""
        if self.vm(name).get("host") != host:
            self.holdfast("vm", "stop", name, "--force")
            within(60, f"{name} is off", lambda: self.vm(name)["state"] == "off")
            self.holdfast("vm", "start", name, "--host", host)
        self.wait_until_whole()

    # --- What this machine sees, without asking Holdfast

    def configuration(self, host):
        return self.root / host / "holdfast.toml"

    def local_settings(self, host):
        return tomllib.loads(self.configuration(host).read_text())

    def log(self, host, program="holdfastd"):
        log = self.root / host / f"log/{program}.log"
        return log.read_text()[self.former_lengths.get(log, 0):]

    def boot_id(self, host):
        return (self.root / host / "boot_id").read_text()

    def boot_ids(self):
        return {host: self.boot_id(host) for host in self.hosts}

    def power(self, host):
        rows = json.loads(self.control("status", "--json").stdout)["hosts"]
        return next(row for row in rows if row["name"] == host)["power"]

    def resets(self):
        """The hosts that a watchdog, sysrq or the reset button has reset, in order."""
        return [incident["host"] for incident in self.incidents()[self.former_incidents:] if incident["kind"] == "reset"]

    def incidents(self):
        return [json.loads(line) for line in (self.root / "incidents.log").read_text().split("\n")[:-1]]

    @cached_property
    def cgroup(self):
        return Path(json.loads((self.root / "lab.json").read_text())["cgroup"])

    def running(self, program):
        """The host, the id and the words of each process of a program on the hosts, oldest first."""
        found = []
        for folder, *_ in os.walk(self.cgroup):
            with suppress(OSError):
                for pid in Path(folder, "cgroup.procs").read_text().split():
                    with suppress(OSError):
                        name, _, fields = Path(f"/proc/{pid}/stat").read_text().partition("(")[2].rpartition(")")
                        if name == program[:15] and (line := Path(f"/proc/{pid}/cmdline").read_text(errors="replace")):
                            host = Path(folder).relative_to(self.cgroup).parts[0]
                            found.append((int(fields.split()[19]), host, int(pid), line.split("\0")))
        return [row[1:] for row in sorted(found)]

    def pid(self, host, program):
        """The oldest process of a program on a host."""
        found = [pid for place, pid, _ in self.running(program) if place == host]
        expect(found, f"{program} runs on {host}")
        return found[0]

    def restart_manager(self, *hosts):
        """Kills the managers, and waits until their successors answer."""
        former = {host: self.pid(host, "holdfast-manager") for host in hosts}
        for host in hosts:
            self.fault("kill-manager", host)
        within(60, f"new managers answer on {hosts}", lambda: all(
            self.pid(host, "holdfast-manager") != former[host] and self.ask_socket(host, "manager", "host-list") for host in hosts))

    def processes(self, pattern):
        """The id and the words of each process whose command line matches."""
        lines = run("pgrep", "-af", pattern, check=False).stdout.splitlines()
        return [(int(line.split()[0]), line.split()[1:]) for line in lines]

    def services(self):
        """The processes of all daemons and managers."""
        found = self.running("holdfastd") + self.running("holdfast-manager")
        return {pid for _, pid, words in found if words[1] == "--config" and len(words) == 4}
