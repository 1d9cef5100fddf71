#!/usr/bin/python3
"""Mounts the disks on a real NFSv4.2 server for one host of the lab, through FUSE.

It is a stand-in for the kernel's client, and copies what that does: it locks a file that is opened for writing, reclaims
the lock after a restart of the server, and fails every write once the lock is lost. When its host loses power, it falls
silent without unlocking. Every file is called *.raw and has 512 KiB.

usage: mount.py NAMESPACE SERVER CLIENT-NAME MOUNT-POINT LOG      (the log gets a line for each write: time, file, outcome)
"""

import errno
import os
import sys
import threading
import time
from pathlib import Path

import fusepy
from client import Refused, Session, enter_network

DELAY, GRACE, BAD_SESSION = 10008, 10013, 10052


def first_process(pid):
    """The first process in the PID namespace of `pid`. It lives as long as that boot of the host."""
    status = dict(line.split(":", 1) for line in Path(f"/proc/{pid}/status").read_text().splitlines())
    return Path(f"/proc/{pid}") if status["NSpid"].split()[-1] == "1" else first_process(int(status["PPid"]))


class Mount(fusepy.Operations):
    def __init__(self, namespace, server, name, log):
        self.namespace, self.server, self.name, self.log = namespace, server, name, open(log, "a", buffering=1)
        self.turn, self.boot, self.session = threading.RLock(), None, None
        # By file: the state ids of its lock, or None once that is lost; and how often it is open for writing.
        self.locks, self.writers = {}, {}

    def init(self, _):
        threading.Thread(target=self.keep_lease, daemon=True).start()

    def keep_lease(self):
        while True:
            time.sleep(0.5)
            with self.turn:
                if self.boot and self.boot.exists():
                    try:
                        self.call(self.unlock_closed)
                    except Refused:
                        pass

    def unlock_closed(self):
        self.session.ask()
        for file in [file for file in self.locks if not self.writers[file]]:
            if ids := self.locks.pop(file):
                self.session.unlock(file, *ids)

    def connect(self):
        self.session = None
        enter_network(self.namespace)
        session = Session(self.server, 2, self.name, "disks", self.verifier)
        for file in [file for file, ids in self.locks.items() if ids]:
            try:
                self.locks[file] = session.lock(file, reclaims=True)
            except Refused:
                self.locks[file] = None
        try:
            session.end_reclaim()
        except Refused:
            pass
        self.session = session

    def call(self, request):
        """Like a hard mount, it tries until the server answers."""
        while self.boot.exists():
            try:
                if not self.session:
                    self.connect()
                return request()
            except OSError:
                self.session = None
            except Refused as refusal:
                if refusal.args[0] == BAD_SESSION:
                    self.session = None
                elif refusal.args[0] not in (DELAY, GRACE):
                    raise
            self.turn.release()
            time.sleep(0.1)
            self.turn.acquire()
        raise Refused(0)

    def __call__(self, operation, *arguments):
        if operation not in ("open", "read", "write", "release"):
            return super().__call__(operation, *arguments)
        with self.turn:
            try:
                return super().__call__(operation, *arguments)
            except Refused:
                raise fusepy.FuseOSError(errno.EIO)

    def getattr(self, path, handle=None):
        if path != "/" and not path.endswith(".raw"):
            raise fusepy.FuseOSError(errno.ENOENT)
        return {"st_mode": 0o40755 if path == "/" else 0o100666, "st_size": 512 << 10, "st_nlink": 1}

    def open(self, path, flags):
        boot, file = first_process(fusepy.fuse_get_context()[2]), path[1:]
        if boot != self.boot:
            self.boot, self.verifier, self.session, self.locks = boot, os.urandom(8), None, {}
        if flags & os.O_ACCMODE == os.O_RDONLY:
            return 0
        if not self.locks.get(file) and not (file in self.locks and self.writers[file]):
            self.locks[file] = self.call(lambda: self.session.lock(file))
        self.writers[file] = self.writers.get(file, 0) + 1
        return 1

    def release(self, path, is_writer):
        if is_writer:
            self.writers[path[1:]] -= 1

    def read(self, path, count, offset, _):
        return self.call(lambda: self.session.read(path[1:], offset, count))

    def write(self, path, data, offset, _):
        file, outcome = path[1:], "refused"

        def send():
            if not self.locks.get(file):
                raise Refused(0)
            self.session.write(file, self.locks[file][1], offset, data)

        try:
            self.call(send)
            outcome = "written"
        finally:
            print(time.time(), file, outcome, file=self.log)
        return len(data)


namespace, server, name, place, log = sys.argv[1:]
fusepy.FUSE(Mount(namespace, server, name, log), place, foreground=True, direct_io=True, allow_other=True, attr_timeout=0)
