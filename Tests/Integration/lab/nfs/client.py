#!/usr/bin/env python3
"""A small NFSv4.1 and 4.2 client. It stands in for the kernel's, which the lab's hosts cannot use.

As a program it locks a file and exits without unlocking it, like a host that loses its power.

usage: client.py SERVER MINOR-VERSION CLIENT-NAME FOLDER FILE
"""

import ctypes
import os
import socket
import struct
import sys

WHOLE_FILE = bytes(8) + b"\xff" * 8


def words(*numbers):
    return struct.pack(f">{len(numbers)}I", *numbers)


def opaque(value):
    return words(len(value)) + value + bytes(-len(value) % 4)


def text(value):
    return opaque(value.encode())


def enter_network(name):
    """Moves the calling thread into a network namespace."""
    with open(f"/run/netns/{name}") as space:
        if ctypes.CDLL(None).setns(space.fileno(), 0):
            raise OSError(f"the namespace {name} cannot be entered")


class Refused(Exception):
    """The server has answered with an error; the argument is its number."""


class Session:
    """One session of a client. A client keeps its `verifier` until it reboots."""

    def __init__(self, server, minor, name, folder, verifier):
        self.minor, self.name, self.folder, self.sequence = int(minor), name, folder, 0
        self.stream = socket.create_connection((server, 2049), timeout=120).makefile("rwb")
        granted = self.compound(words(42) + verifier + text(name) + words(0x101, 0, 0))
        self.client = granted[8:16]
        channel = words(0, 1 << 20, 1 << 20, 4096, 16, 4, 0)
        self.session = self.compound(words(43) + granted[8:20] + words(0) + channel * 2 + words(1 << 30, 1, 0))[8:24]

    def compound(self, *operations):
        """Returns the results, from the number of the first operation on."""
        root = words(0) + text(self.name) + words(0, 0, 0)
        call = words(1, 0, 2, 100003, 4, 1, 1, len(root)) + root + words(0, 0, 0, self.minor, len(operations)) + b"".join(operations)
        self.stream.write(words(1 << 31 | len(call)) + call)
        self.stream.flush()
        reply = self.stream.read(int.from_bytes(self.stream.read(4), "big") & ~(1 << 31))
        if not reply:
            raise ConnectionResetError()
        if reply[8:28] != bytes(20):
            raise Refused(int.from_bytes(reply[24:28], "big"))
        return reply[36:]

    def ask(self, *operations):
        self.sequence += 1
        return self.compound(words(53) + self.session + words(self.sequence, 0, 0, 0), *operations)[44:]

    def ask_about(self, file, operation):
        """Returns the result of one operation on a file, after its status."""
        return self.ask(words(24), words(15) + text(self.folder), words(15) + text(file), operation)[32:]

    def end_reclaim(self):
        self.ask(words(58, 0))

    def lock(self, file, reclaims=False):
        """Opens the file without a delegation and locks all of it for writing. Returns the two state ids."""
        claim = words(1, 0) if reclaims else words(4)
        opened = self.ask_about(file, words(18, 0, 0x403, 0) + self.client + text("opener") + words(0) + claim)[:16]
        locker = words(1, 0) + opened + words(0) + self.client + text("locker " + file)
        return opened, self.ask_about(file, words(12, 2, reclaims) + WHOLE_FILE + locker)[:16]

    def unlock(self, file, opened, locked):
        self.ask_about(file, words(14, 2, 0) + locked + WHOLE_FILE)
        self.ask_about(file, words(4, 0) + opened)

    def read(self, file, offset, count):
        result = self.ask_about(file, words(25) + bytes(16) + words(0, offset, count))
        return result[8:8 + int.from_bytes(result[4:8], "big")]

    def write(self, file, locked, offset, data):
        self.ask_about(file, words(38) + locked + words(0, offset, 2) + opaque(data))


if __name__ == "__main__":
    session = Session(*sys.argv[1:5], os.urandom(8))
    session.end_reclaim()
    session.lock(sys.argv[5])
