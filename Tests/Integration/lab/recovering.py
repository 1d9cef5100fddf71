"""A pool whose statefile is lost or restored, and the commands of an operator who recovers it."""
import fcntl
import os
import re
import subprocess
from pathlib import Path

from lab import Pool, expect, run, within


class PausedRecovery:
    """A `pool recover` that waits before one of its steps, because the pipe for its output holds only one line."""
    STEPS = "the hosts abandon", "the new statefile is formatted"

    def __init__(self, pool, *words, before, **options):
        self.output, end = os.pipe2(os.O_DIRECT | os.O_CLOEXEC)
        fcntl.fcntl(end, fcntl.F_SETPIPE_SZ, 1)
        self.job = pool.spawn(*pool.recover_command(*words, **options), stdout=end, stderr=subprocess.PIPE, text=True)
        os.close(end)
        for _ in range(self.STEPS.index(before)):
            assert os.read(self.output, 4096).startswith(b"every host is asked")
        tasks = Path(f"/proc/{self.job.pid}/task")
        within(120, f"the command waits before '{before}'", lambda: any("pipe_write" in file.read_text() for file in tasks.glob("*/wchan")))

    def resume(self):
        fcntl.fcntl(self.output, fcntl.F_SETPIPE_SZ, 1 << 16)

    def result(self):
        """Waits for its end, and returns its exit status and its errors."""
        errors = self.job.communicate(timeout=200)[1]
        os.close(self.output)
        return self.job.returncode, errors


class RecoveringPool(Pool):
    def after_boot(self):
        super().after_boot()
        self.first = self.place("lab1")
        self.definitions = self.known()

    def known(self, on=None):
        """The name, UUID and disks in each definition, as a host has it. The pool rewrites the rest as a VM runs."""
        return {vm["name"]: re.findall(r"<uuid>.*</uuid>|<source [^>]*?(?:file|name)='[^']*'", vm["definition"])
                for vm in self.backup(on)["vms"]}

    def make_unused_place(self):
        (self.root / "disks/server/statefile/unused").mkdir()
        return self.second.replace("/second", "/unused")

    def recover_command(self, *words, place=None, on="lab1"):
        return self.command(on, "pool", "recover", "--statefile", place or self.second, *words, "--yes", "--by", "me",
                            "--config", self.configuration(on))

    def recover(self, *words, check=True, **options):
        return run(*self.recover_command(*words, **options), check=check)

    def refuses_recovery(self, phrase, *words, **options):
        result = self.recover(*words, check=False, **options)
        expect(result.returncode and phrase in result.stdout, f"the recovery is refused with '{phrase}': {result.stdout}")

    def wait_for_daemons(self, hosts=None):
        for host in hosts or self.hosts:
            within(60, f"the daemon of {host} answers", lambda: self.status(host))

    def wait_for_alert(self, phrase, on="lab1", seconds=120):
        def stands():
            return any("cannot fail over" in text and phrase in text for text in self.ask("alerts", "status", on=on, check=False)["problems"])
        within(seconds, f"{on} alerts that the pool cannot fail over: {phrase}", stands)

    def expect_recovered(self):
        self.wait_until_whole()
        assert self.known() == self.definitions, "no definition is lost"
        expect(len(self.guests()) == len(self.definitions), "every VM has a process")
