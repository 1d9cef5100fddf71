#!/usr/bin/env bash
# The last NBD write of a killed QEMU arrives after its death, and replaces what its successor wrote.
#
# Versions: qemu-io and qemu-nbd of QEMU 7.2.22, nftables 1.0.6 (Debian 12). qemu-io uses the emulator's NBD client.
# Behaviour: host A loses its path to the NBD server while a write is in its socket. A's QEMU is killed and its process
#   is gone, which looks like a complete fence. Host B writes the same block. But QEMU leaves the socket to close
#   normally, so A's kernel keeps sending. When the path returns, qemu-nbd carries out the dead client's write.
#   No program reports an error.
# Holdfast: restarts the VM only when no closed socket holds data (UnsentWrites.swift; UnsentWritesTests;
#   docs/reference/libvirt.md).
# Needs: root, Debian 12.
set -euo pipefail

seen='QEMU on A is gone; its socket: FIN-WAIT-1, with unsent data
after the write of B, the block holds: BBBB
after the path of A returned, the block holds: AAAA'

. "$(dirname "$0")/lib/frame.bash"
install_debs qemu-utils=1:7.2+dfsg-7+deb12u18+b3 nftables=1.0.6-2+deb12u2

play() {
    truncate -s 1M disk
    qemu-nbd --persistent --shared=0 -f raw disk &
    await_port 10809
    # A reaches the server at 127.0.0.1, and B at 127.0.0.2.
    mkfifo commands
    qemu-io -f raw nbd://127.0.0.1 <commands >&2 &
    local a=$!
    exec 3>commands
    echo 'write -P 0x30 0 4k' >&3
    until [ "$(head -c 4 disk | tr -d '\0')" = 0000 ]; do sleep 0.1; done
    sleep 1
    nft 'table ip cut { chain in { type filter hook input priority 0; ip daddr 127.0.0.1 tcp dport 10809 drop; }; }'
    echo 'write -P 0x41 0 4k' >&3
    until ss -Htn dst 127.0.0.1:10809 | awk '$3 >= 4096 { found = 1 } END { exit !found }'; do sleep 0.1; done
    kill -KILL "$a"
    wait "$a" || true
    ss -Htn dst 127.0.0.1:10809 |
        awk '{ print "QEMU on A is gone; its socket: " $1 ($3 >= 4096 ? ", with unsent data" : "") }'
    qemu-io -f raw -c 'write -P 0x42 0 4k' -c flush nbd://127.0.0.2 >&2
    echo "after the write of B, the block holds: $(head -c 4 disk)"
    nft delete table ip cut
    while [ -n "$(ss -Htn state fin-wait-1 dst 127.0.0.1:10809)" ]; do sleep 0.1; done
    sleep 2
    echo "after the path of A returned, the block holds: $(head -c 4 disk)"
}
compare
