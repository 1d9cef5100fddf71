"""The pool of the README: libvirt with QEMU, the statefile on NFS, and every setting as it is shipped."""

from lab.bare import BarePool
from lab.commands import run, within


class Pool(BarePool):
    """It runs the lab's usual VMs. lab1 has made it, and is its master."""

    def after_boot(self):
        super().after_boot()
        self.make()

    def make(self):
        self.form(len(self.machines))


class EmptyPool(Pool):
    """For cases that bring their own guests. Many have one that must stay down, so only the hosts make this pool whole."""

    defaults = {**Pool.defaults, "vms": 0}

    def after_boot(self):
        super().after_boot()
        self.own_children, self.own_files = len(self.children), self.files()

    def files(self):
        return {*self.work.iterdir(), *self.shared.iterdir(), *self.root.glob("lab*/libvirt/log/qemu/*")}

    def is_whole(self):
        return self.are_hosts_whole()

    def remove_guests(self):
        """Returns whether the pool has none left."""
        self.holdfast("vm", "release", "--all", check=False)
        for host in self.machines:
            for uuid in self.virsh(host, "list", "--all", "--uuid").split():
                self.virsh(host, f"destroy {uuid}; undefine {uuid} --managed-save --snapshots-metadata --keep-nvram", check=False)
        for vm in self.vms():
            self.holdfast("vm", "remove", vm["name"], "--yes", check=False)
        return not self.vms() and not self.emulators()

    def repair(self):
        """Also takes away the case's guests with their servers and files."""
        while self.undoings:
            self.undoings.pop()()
        self.heal()
        within(90, "the VMs are gone", self.remove_guests)
        while len(self.children) > self.own_children:
            self.children[-1].kill()
            self.children.pop().wait()
        run("rm", "-rf", "--one-file-system", *self.files() - self.own_files)
        if self.master() != "lab1":
            self.holdfast("pool", "set-master", "lab1")
        within(60, "the pool is empty and whole", lambda: self.master() == "lab1" and self.is_whole() and not self.ask("vm", "list").get("outside"))
