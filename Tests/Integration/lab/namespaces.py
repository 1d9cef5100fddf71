"""Moves the calling thread into another namespace for a while. The threads and processes that it starts stay there."""

import ctypes
import os
from contextlib import contextmanager

from lab.commands import run

LIBC = ctypes.CDLL(None, use_errno=True)
CLONE_FS, CLONE_NEWNS = 0x200, 0x20000


def call(name, *arguments):
    if getattr(LIBC, name)(*arguments):
        raise OSError(ctypes.get_errno(), f"{name}: {os.strerror(ctypes.get_errno())}")


@contextmanager
def returning(kind):
    folder = os.getcwd()
    with open(f"/proc/thread-self/ns/{kind}") as home:
        try:
            yield
        finally:
            # A thread can change its mount namespace only while it shares its current folder with no other.
            call("unshare", CLONE_FS)
            call("setns", home.fileno(), 0)
            os.chdir(folder)


@contextmanager
def network(name):
    """`name` is one of `ip netns`."""
    with returning("net"), open(f"/run/netns/{name}") as target:
        call("setns", target.fileno(), 0)
        yield


@contextmanager
def private_mounts():
    with returning("mnt"):
        call("unshare", CLONE_NEWNS)
        run("mount", "--make-rslave", "/")
        yield
