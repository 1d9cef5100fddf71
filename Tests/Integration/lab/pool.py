"""The pool of the README: libvirt with QEMU, the statefile on NFS, and every setting as it is shipped."""

from lab.bare import BarePool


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

    def is_whole(self):
        return self.are_hosts_whole()
