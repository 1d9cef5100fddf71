"""A pool with libvirt that several cases share."""

import os
from pathlib import Path

from .pool import EmptyPool


class Site(EmptyPool):
    ticks = 36

    def own(self, host, path):
        """Where this machine keeps a file that one host has below /var/lib/libvirt or /var/log/libvirt."""
        _, _, kind, _, *rest = Path(path).parts
        place = self.root.joinpath(host, "libvirt", kind, *rest)
        place.parent.mkdir(parents=True, exist_ok=True)
        return place

    def show(self, *words):
        result = self.holdfast(*words, check=False)
        print(f"$ holdfast {' '.join(words)}\n{result.stdout}[exit {result.returncode}, load {os.getloadavg()[0]:.0f}]", flush=True)
        return result

    def running_on(self, host):
        return {vm["name"] for vm in self.vms() if vm["state"] == "running" and vm["host"] == host}

    def keeps_promise(self, *guests):
        for guest in guests:
            assert guest.name in self.lost | self.running_on("lab2"), f"what-if promised {guest.name}, but: {guest.entry['note']}"
