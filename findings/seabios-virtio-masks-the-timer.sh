#!/usr/bin/env bash
# While SeaBIOS waits for a slow virtio disk, the guest gets no timer interrupt. With an IDE disk it does.
#
# Versions: SeaBIOS 1.16.2 and QEMU 7.2 (Debian 12).
# Behaviour: the BIOS's tick counter at 0x46c stands still during a read from virtio, and goes on during one from IDE.
#   So a guest that uses the BIOS cannot sleep through a storage outage on virtio, and takes a whole core meanwhile.
# Holdfast: the product is not affected. The lab's guests have their network disks on IDE (Tests/Integration/lab/guest.py).
# Needs: root, Debian 12.
set -euo pipefail

seen="virtio-blk-pci: the timer stands still
ide-hd: the timer goes on"

. "$(dirname "$0")/lib/frame.bash"
install_debs qemu-system-{x86,common}=1:7.2+dfsg-7+deb12u18+b3 qemu-system-data=1:7.2+dfsg-7+deb12u18 seabios=1.16.2-1

play() {
    local device
    cp -r root/usr/share/seabios/. root/usr/share/qemu
    for device in virtio-blk-pci ide-hd; do
        # Each read takes 6 s. With a geometry, QEMU itself reads nothing.
        {
            until grep -qs 'Booting from Hard Disk' "$device.log"; do sleep 0.1; done
            for _ in 1 2; do sleep 1; echo 'xp/1w 0x46c'; done
            echo quit
        } | qemu-system-x86_64 -m 16 -nodefaults -display none -monitor stdio -debugcon "file:$device.log" \
            -global isa-debugcon.iobase=0x402 -blockdev null-co,node-name=disk,read-zeroes=on,latency-ns=6000000000 \
            -device "$device,drive=disk,cyls=64,heads=16,secs=63" >answers
        case $(grep -ao '046c: 0x[0-9a-f]*' answers | uniq -c | awk '{ printf $1 }') in
            2) echo "$device: the timer stands still" ;;
            11) echo "$device: the timer goes on" ;;
        esac
    done
}
compare
