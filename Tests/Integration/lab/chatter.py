"""Stands in for a guest with a network driver. It sends all the time: datagrams through its host, and frames through a tap on br0."""

import fcntl
import os
import socket
import struct
import subprocess
import time

FRAME = b"\xff" * 6 + b"\x52\x54\x00\x00\x00\x01" + b"\x08\x06" + bytes(46)

tap = os.open("/dev/net/tun", os.O_RDWR)
fcntl.ioctl(tap, 0x400454CA, struct.pack("16sH22x", b"vnet0", 0x1002))
subprocess.run(["ip", "link", "set", "vnet0", "up", "master", "br0"], stderr=subprocess.DEVNULL)
datagrams = socket.socket(type=socket.SOCK_DGRAM)
while True:
    for send in lambda: os.write(tap, FRAME), lambda: datagrams.sendto(b"write", socket.MSG_DONTWAIT, ("10.77.1.254", 9)):
        try:
            send()
        except OSError:
            pass
    time.sleep(0.005)
