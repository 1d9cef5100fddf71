#!/usr/bin/env python3
"""Locks a file on an NFSv4.1 or 4.2 server, and exits without unlocking it, like a host that loses its power.

It stands in for the kernel's NFS client, which the lab's hosts cannot use.

usage: nfs_client.py SERVER MINOR-VERSION CLIENT-NAME FOLDER FILE
"""

import os
import socket
import struct
import sys

server, minor, name, folder, file = sys.argv[1:]
stream = socket.create_connection((server, 2049), timeout=30).makefile("rwb")


def words(*numbers):
    return struct.pack(f">{len(numbers)}I", *numbers)


def text(value):
    return words(len(value)) + value.encode() + bytes(-len(value) % 4)


def compound(*operations):
    """Returns the results, from the number of the first operation on."""
    root = words(0) + text(name) + words(0, 0, 0)
    call = words(1, 0, 2, 100003, 4, 1, 1, len(root)) + root + words(0, 0, 0, int(minor), len(operations)) + b"".join(operations)
    stream.write(words(1 << 31 | len(call)) + call)
    stream.flush()
    reply = stream.read(int.from_bytes(stream.read(4), "big") & ~(1 << 31))
    if reply[8:28] != bytes(20):
        sys.exit(f"the server refuses: status {int.from_bytes(reply[24:28], 'big')}")
    return reply[36:]


granted = compound(words(42) + os.urandom(8) + text(name) + words(0x101, 0, 0))
client = granted[8:16]
channel = words(0, 1 << 20, 1 << 20, 4096, 16, 4, 0)
session = compound(words(43) + granted[8:20] + words(0) + channel * 2 + words(1 << 30, 1, 0))[8:24]


def in_session(number, *operations):
    return compound(words(53) + session + words(number, 0, 0, 0), *operations)[44:]


ROOT, RECLAIM_COMPLETE = words(24), words(58, 0)
in_session(1, RECLAIM_COMPLETE)
path = ROOT, words(15) + text(folder)
# OPEN for reading and writing without a delegation, then LOCK the whole file for writing.
opened = in_session(2, *path, words(18, 0, 0x403, 0) + client + text("opener") + words(0, 0) + text(file))[24:40]
in_session(3, *path, words(15) + text(file), words(12, 2, 0, 0, 0) + b"\xff" * 8 + words(1, 0) + opened + words(0) + client + text("locker"))
