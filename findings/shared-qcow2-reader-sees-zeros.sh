#!/usr/bin/env bash
# A second reader of a qcow2 overlay gets zeros from a sector that nobody has changed.
#
# Versions: qemu-io of QEMU 7.2.22 (Debian 12).
# Behaviour: a reader opens an overlay with --force-share, as tools do beside a running guest. The writer then writes
#   another sector of the same cluster, which makes the file longer. One would expect the old or the new content, and
#   both are the same here. But the reader gets zeros, and no error. A reader that opens the file later is right.
# Holdfast: the product reads only the headers of such images. The tests that read a running guest's counter repeat a
#   reading during which the file has grown (Tests/Integration/lab/guest.py).
# Needs: root, Debian 12.
set -euo pipefail

seen='a reader that opened before the write gets: 00
a reader that opens after the write gets: 41'

. "$(dirname "$0")/lib/frame.bash"
install_debs qemu-utils=1:7.2+dfsg-7+deb12u18+b3

play() {
    first_byte() { sed -n 's/.*00001000:  \(..\).*/\1/p'; }
    head -c 512K /dev/zero | tr '\0' A >base
    qemu-img create -q -f qcow2 -b base -F raw top
    qemu-io -c 'write -P 0x42 256k 512' top >&2
    qemu-io -r -U -c 'sleep 6000' -c 'read -v 4096 16' top >early &
    sleep 3
    qemu-io -c 'write -P 0x42 0 512' top >&2
    wait
    echo "a reader that opened before the write gets: $(first_byte <early)"
    echo "a reader that opens after the write gets: $(qemu-io -r -U -c 'read -v 4096 16' top | first_byte)"
}
compare
