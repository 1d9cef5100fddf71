"""A pool of libvirt hosts with a real Ceph cluster, and guests on its RBD images (docs/internals/lab.md)."""

import ctypes
import json
import re
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

from lab import expect, run, wait_for, within
from lab.guest import Guest
from lab.pool import EmptyPool

IMAGE_BYTES = 512 * 1024


class RbdGuest(Guest):
    """Its disk is the image `rbd/DISK` with default features, which it opens as `client.libvirt`."""

    @classmethod
    def of_the_lab(cls, pool, name):
        return cls(pool, name, disk=name)

    def serve_disk(self):
        pool = self.pool
        monitors = re.findall(r"v2:([\d.]+):(\d+)", pool.conf.read_text())
        self.secret = re.search(r"(\S+) +ceph client.libvirt", pool.virsh("lab1", "secret-list"))[1]
        self.set_source("network", f"<source protocol='rbd' name='rbd/{self.disk}'>"
                        + "".join(f"<host name='{address}' port='{port}'/>" for address, port in monitors)
                        + f"<auth username='libvirt'><secret type='ceph' uuid='{self.secret}'/></auth></source>")

    def new_disk(self):
        import rbd
        name = uuid.uuid4().hex[:8]
        rbd.RBD().create(self.pool.objects, name, IMAGE_BYTES)
        return name

    def content(self):
        import rbd
        # A client that only reads is no watcher of the image.
        with rbd.Image(self.pool.objects, self.disk, read_only=True) as image:
            return image.read(0, IMAGE_BYTES)


class CephPool(EmptyPool):
    """With `vms=3`, the lab's three VMs run on RBD, and the checker judges them by their images."""

    defaults = {**EmptyPool.defaults, "statefile": "ceph", "ceph": "hosts", "guest": RbdGuest, "why": "it is about Ceph"}
    needs = (*EmptyPool.needs, "ceph-mon", "ceph-mgr", "ceph-osd")
    # An administrator's client at the switch, and its handle of the pool `rbd`.
    cluster = objects = None

    @property
    def conf(self):
        return self.root / "ceph/etc/ceph.conf"

    def after_boot(self):
        # Ceph's threads inherit the network namespace of the thread that connects.
        with ThreadPoolExecutor(1) as thread:
            thread.submit(self.connect).result()
        super().after_boot()

    def connect(self):
        import rados
        with open(f"/run/netns/{self.switch}") as namespace:
            assert ctypes.CDLL(None).setns(namespace.fileno(), 0) == 0
        deadlines = {"rados_mon_op_timeout": "60", "rados_osd_op_timeout": "180"}
        self.cluster = rados.Rados(conffile=str(self.conf), rados_id="lab", conf=deadlines)
        self.cluster.connect()
        self.objects = self.cluster.open_ioctx("rbd")

    def take_down(self):
        if self.objects:
            self.objects.close()
            self.cluster.shutdown()
        super().take_down()

    def ceph(self, prefix, **arguments):
        """The answer to a command such as `ceph("osd pool set", pool="rbd", var="min_size", val="3")`."""
        status, output, error = self.cluster.mon_command(json.dumps({"prefix": prefix, "format": "json", **arguments}), b"")
        expect(status == 0, f"ceph {prefix}: {status} {error}")
        return json.JSONDecoder().raw_decode(output.decode().strip())[0] if output.strip() else None

    def tool(self, *words, **options):
        """Runs `rbd`, `ceph` or `qemu-io` at the switch, as a client outside the pool."""
        return run("ip", "netns", "exec", self.switch, "env", f"CEPH_CONF={self.conf}", *words, **options)

    def leading_monitor(self):
        return self.ceph("quorum_status")["quorum_leader_name"]

    def primary(self, name):
        """The host whose OSD is the primary of an object."""
        return self.machines[self.ceph("osd map", pool="rbd", object=name)["acting_primary"]]

    def is_ceph_whole(self):
        status = self.ceph("status")
        expect(len(status["quorum"]) == status["monmap"]["num_mons"], "every monitor is in the quorum")
        expect(status["osdmap"]["num_up_osds"] == status["osdmap"]["num_osds"], "every OSD is up")
        states = [row["state_name"] for row in status["pgmap"]["pgs_by_state"]]
        expect(states == ["active+clean"], f"the placement groups are clean: {states}")
        return True

    def is_whole(self):
        return self.is_ceph_whole() and super().is_whole()

    def wait_until_ceph_writes(self):
        """Writes to objects all over the pool, and returns the `time.monotonic` at which the last write ended."""
        writes = [self.objects.aio_write_full(f"probe{number}", b"x") for number in range(32)]
        for write in writes:
            write.wait_for_complete_and_cb()
            expect(write.get_return_value() == 0, "Ceph serves writes")
        return time.monotonic()

    def last_record(self, name):
        """The newest record on the image of one of the lab's VMs, with its `host`, `run` and `counter`."""
        with open(self.root / f"writes/{name}.log", "rb") as log:
            log.seek(max(0, log.seek(0, 2) - 1024))
            return dict(re.findall(r"(\w+)=(\S+)", log.read().decode().rpartition("\n")[0]))

    def writers(self):
        return {log.stem: self.last_record(log.stem) for log in self.root.glob("writes/vm-*.log")}

    def wait_until_all_write(self, seconds=180):
        before = self.writers()
        assert before
        return within(seconds, "every VM writes", lambda: all(self.last_record(vm) != old for vm, old in before.items()))

    def signal(self, host, program, name):
        run("kill", f"-{name}", wait_for(30, f"{program} runs on {host}", lambda: self.pid(host, program)))
