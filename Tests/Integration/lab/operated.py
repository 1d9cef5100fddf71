"""An operator who works on one VM with virsh, never waits for the pool, and knows what must be true of that VM.

The pool may refuse each action. The operator takes care only where no hook can: on the host outside the pool, and while the
VM is released (docs/reference/assumptions.md).
Each action takes a drawn host and a drawn number, and returns whether it has worked, or None if it was not tried.
"""

import time
import uuid
from contextlib import suppress
from pathlib import Path

from lab import Broken, Failed, within
from lab.guest import FileGuest


class OperatedGuest(FileGuest):
    def __init__(self, pool, name, host):
        super().__init__(pool, name)
        self.without_locks().define(host)
        # Where it ran last, or where the operator has moved it while it was off.
        self.place = host
        # The disks that it has left, with their last content; and the targets of changes whose answer was an error.
        self.stale, self.targets, self.first_disk = {}, [], self.disk
        # The disks that it has got on a host outside the pool, which the pool may never see.
        self.made_outside = []
        # Its last `virsh save`: the file, and the disk and counter of that moment.
        self.saved = None
        self.title = ""
        # The snapshots that it must have; and those that a failover may still overtake.
        self.snapshots, self.new_snapshots = set(), set()
        self.may_be_released = self.is_release_pending = False

    # --- What is true

    def hosts_with_emulator(self):
        return [host for _, identity, host, _ in self.pool.emulators() if identity == self.uuid]

    def text(self, host, *options):
        return self.pool.virsh(host, "dumpxml", self.uuid, *options, check=False)

    def runs_on(self, host):
        return host not in self.pool.dark and self.pool.virsh(host, "domstate", self.uuid, check=False).strip() == "running"

    def look(self):
        """Judges its emulators and disks, and returns whether it has an emulator."""
        hosts = sorted(set(self.hosts_with_emulator()))
        running = list(filter(self.runs_on, hosts)) if len(hosts) > 1 else hosts
        # A migration may have ended between two questions, so each host is asked again.
        if len(running) > 1 and all(map(self.runs_on, running)):
            raise Broken(f"second writer: {self.name} runs on {running}")
        if len(running) == 1:
            self.place = running[0]
            if self.targets and self.runs_on(self.place):
                disks = self.pool.virsh(self.place, "domblklist", self.uuid, check=False)
                for target in [one for one in self.targets if str(one) in disks]:
                    self.moved_to(target)
        # libvirt may have forgotten a snapshot that the guest writes to.
        for target in [one for one in self.targets if one.exists() and self.has_only_overlay_open(one)]:
            self.moved_to(target)
        for disk, content in self.stale.items():
            if disk.read_bytes() != content:
                raise Broken(f"old disk: {self.name} has written to {disk} on {self.place}, but its disk is {self.disk}")
        self.count()
        return bool(hosts)

    def has_only_overlay_open(self, target):
        written = set()
        for pid in self.emulators():
            with suppress(OSError):
                written |= {link.readlink() for link in Path(f"/proc/{pid}/fd").iterdir() if link.lstat().st_mode & 0o200}
        return target in written and self.disk not in written

    def moved_to(self, target):
        self.targets.remove(target)
        self.stale[self.disk], self.disk = self.disk.read_bytes(), target

    def check_definition(self):
        """An edit that a failover has overtaken may be only in a saved copy (docs/reference/libvirt.md)."""
        texts = [text for host in self.pool.machines if "<domain" in (text := self.text(host, "--inactive"))]
        assert texts, f"lost definition: no host has {self.name}"
        texts += [file.read_text() for file in self.pool.root.glob(f"lab?/libvirt/lib/holdfast/saved/{self.uuid}.*")]
        assert self.title in "".join(texts), f"lost definition: no host has the edit {self.title} of {self.name}"
        return True

    def note_recorded_snapshots(self):
        if self.new_snapshots and not self.pool.faults and not self.may_be_released:
            with suppress(Failed):
                self.snapshots |= set(filter(self.is_recorded, self.new_snapshots))
                self.new_snapshots -= self.snapshots

    def has_snapshots(self):
        return not self.snapshots or self.snapshots <= set(self.pool.virsh(self.place, "snapshot-list", self.uuid, "--name").split())

    def bring_back(self):
        """Makes it write again in a repaired pool, and returns what that has needed."""
        needed = ["nothing"]

        def writes():
            entries = [vm for vm in self.pool.vms() if vm["uuid"] == self.uuid]
            if self.look():
                return self.counts_on(5)
            if not entries:
                assert self.may_be_released, f"{self.name} has left the pool by itself"
                needed.append("no start, as it was released")
                return True
            # It may have got its new name outside the pool.
            self.name = entries[0]["name"]
            if "virsh start" in entries[0]["note"]:
                needed.append("a resume")
                self.by_hand("start", on=entries[0]["home"])
            elif "blockedReason" in entries[0] and self.is_recorded(self.disk):
                needed.append("a confirmation")
                self.by_pool("start", "--force", "--wait", 0)
            elif "blockedReason" in entries[0]:
                needed.append("no start, as the pool lacks its disk")
                return True
            elif not entries[0]["isDesiredOn"]:
                needed.append("a start")
                self.pool_start()
            return False

        within(120, f"{self.name} writes again", writes, every=3)
        return f"needed {needed[-1]}"

    def is_guarded_on(self, host):
        return host in self.pool.hosts and not self.may_be_released

    # --- What the operator does

    def actions(self):
        is_on = self.look()
        always = [self.start_anywhere, self.create_anywhere, self.clone] + [self.restore_memory] * bool(self.saved)
        if self.place in self.pool.dark:
            return always
        always += [self.edit]
        if self.place in self.pool.hosts:
            always += [self.protect_again] * 4 if self.may_be_released else [self.release]
        if not is_on:
            return [self.start_at_its_place] * 6 + [self.pool_start, self.migrate_offline] * 2 + [self.rename] + always
        return [self.migrate_live] * 6 + [self.copy, self.start_anywhere] * 2 + always + [
            self.take_snapshot, self.stop_by_hand, self.save, self.pool_migrate]

    def by_hand(self, verb, *words, on=None):
        return self.pool.try_virsh(on or self.place, verb, self.uuid, *words)

    def by_pool(self, verb, *words):
        result = self.pool.try_holdfast("vm", verb, self.name, *words)
        return result.returncode == 0

    def other_than_its_place(self, host):
        return host if host != self.place else next(one for one in self.pool.lit() if one != self.place)

    def start_at_its_place(self, *_):
        return self.start_anywhere(self.place)

    def start_anywhere(self, host, *_):
        if self.is_guarded_on(host):
            return self.by_hand("start", on=host)
        if not self.look() and host == self.place and str(self.disk) in self.text(host):
            return self.by_hand("start", "--force-boot")
        return None

    def create_anywhere(self, host, _):
        if not self.is_guarded_on(host):
            return None
        head, tail = self.xml.split(str(self.first_disk))
        if self.disk.read_bytes().startswith(b"QFI"):
            head = "'qcow2'".join(head.rsplit("'raw'", 1))
        return self.pool.try_virsh(host, "create", "/dev/stdin", input=head + str(self.disk) + tail)

    def pool_start(self, *_):
        return self.by_pool("start", "--wait", 0)

    def stop_by_hand(self, _, number):
        return self.by_hand(*[["destroy"], ["shutdown"], ["qemu-monitor-command", "--hmp", "o/h 0x604 0x2000"]][number % 3])

    def save(self, _, number):
        if number % 2:
            return self.by_hand("managedsave")
        file = self.pool.work / f"{uuid.uuid4()}.save"
        if has_worked := self.by_hand("save", file):
            self.saved = file, self.disk, self.count()
        return has_worked

    def restore_memory(self, host, _):
        """Old memory would harm the disk even as the only copy. So it is tried only beside a running copy, and paused."""
        file, *moment = self.saved
        if self.look():
            return self.intrude(host, self.uuid, "restore", file) if self.is_guarded_on(host) else None
        if moment == [self.disk, self.count()] and (self.is_guarded_on(host) or host == self.place):
            return self.pool.try_virsh(host, "restore", file)
        return None

    def clone(self, host, _):
        """The clone shares the disk with which the VM was protected, or gets one of its own."""
        shares = self.disk == self.first_disk and self.is_guarded_on(host)
        clone = FileGuest(self.pool, f"clone-{uuid.uuid4().hex[:8]}", disk=self.disk if shares else None).without_locks()
        return self.intrude(host, clone.uuid, "create", "/dev/stdin", input=clone.xml, shares=shares)

    def intrude(self, host, domain, *words, shares=True, **options):
        if not self.pool.try_virsh(host, *words, "--paused", **options):
            return False
        if shares and any(map(self.runs_on, self.hosts_with_emulator())):
            raise Broken(f"second writer: {host} has admitted a {words[0]} on the disk of the running {self.name}")
        return self.pool.try_virsh(host, "destroy", domain)

    def migrate_live(self, host, number):
        target = self.other_than_its_place(host)
        if target not in self.pool.hosts and not self.pool.can_report(self.place):
            return None
        # Without a pool behind it, a VM that is only transient would lose its definition.
        flags = [["--persistent"], ["--persistent", "--undefinesource"], []][number % (2 + self.is_guarded_on(target))]
        has_worked = self.migrate_by_hand(self.place, target, *flags)
        if target not in self.pool.hosts:
            self.pool.reported_by = time.monotonic() + 3
        if not has_worked:
            # libvirt migrates no VM with snapshots.
            answer = self.pool.virsh(self.place, f"snapshot-current {self.uuid} --name;"
                                     f" snapshot-delete {self.uuid} --current --metadata", check=False)
            self.snapshots -= set(answer.split())
            self.new_snapshots -= set(answer.split())
        self.may_be_released |= has_worked and target not in self.pool.hosts and "--undefinesource" in flags
        return has_worked

    def migrate_offline(self, host, number):
        """The copy is not started outside the pool, because the pool may start the original."""
        target = self.other_than_its_place(host)
        if target not in self.pool.hosts or str(self.disk) not in self.text(self.place):
            return None
        flags = ["--undefinesource"] * (number % 2)
        if has_worked := self.by_hand("migrate", "--offline", "--persistent", "--p2p", *flags, self.pool.migration_uri(target)):
            self.place = target
        return has_worked

    def pool_migrate(self, *_):
        return self.by_pool("migrate", "--no-wait")

    def change_disk(self, words):
        self.targets.append(target := self.new_path())
        if self.place not in self.pool.hosts:
            self.made_outside.append(target)
        if has_worked := self.by_hand(*words.format(target).split()):
            self.moved_to(target)
        return has_worked

    def copy(self, *_):
        return self.change_disk("blockcopy vdb {} --format raw --transient-job --wait --pivot")

    def take_snapshot(self, _, number):
        name = f"snap-{uuid.uuid4().hex[:8]}"
        if number % 4 == 0:
            self.new_snapshots.add(name)
        return self.change_disk(f"snapshot-create-as {name} --disk-only --diskspec vdb,file={{}}" + " --no-metadata" * bool(number % 4))

    def edit(self, *_):
        title = f"title-{uuid.uuid4().hex[:8]}"
        if has_worked := self.by_hand("desc", "--config", *["--live"] * self.runs_on(self.place), "--title", title):
            self.title = title
        return has_worked

    def rename(self, _, number):
        name = f"{self.name.split()[0]} ä{number}"
        if has_worked := self.by_hand("domrename", name):
            self.xml, self.name = self.xml.replace(f"<name>{self.name}<", f"<name>{name}<"), name
        return has_worked

    def release(self, *_):
        result = self.pool.try_holdfast("vm", "release", self.uuid, "--wait", 4)
        if "nothing was changed" not in result.stdout:
            self.may_be_released, self.is_release_pending = True, result.returncode != 0
            self.snapshots.clear()
        return result.returncode == 0

    def protect_again(self, *_):
        """A host cannot guard a VM before it has heard that the VM is protected."""
        has_worked = self.pool.try_holdfast("vm", "protect", self.uuid, "--wait", 4).returncode in (0, 3)
        if has_worked and not self.is_release_pending and self.is_known_everywhere():
            self.may_be_released = False
        return has_worked

    def is_known_everywhere(self):
        lists = [self.pool.root / host / "libvirt/lib/holdfast/vms" for host in self.pool.hosts]
        return all(file.exists() and self.uuid in file.read_text() for file in lists)
