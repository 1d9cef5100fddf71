#!/usr/bin/env bash
# A named pipe works on a read-only file system, but a guest whose serial port leads to it does not start.
#
# Versions: libvirt 9.0.0 and QEMU 7.2 (Debian 12).
# Behaviour: libvirt notes the file's owner in an extended attribute, even if the owner is right already. That write fails.
#   With remember_owner = 0, the guest starts. With a socket in that folder, it starts in both cases.
# Holdfast: the planner asks each host for a writable folder (test_prediction; docs/reference/libvirt.md).
# Needs: root, Debian 12, python3.
set -euo pipefail

seen="pipe, remember_owner=1: Unable to set XATTR
unix, remember_owner=1: starts
pipe, remember_owner=0: starts
unix, remember_owner=0: starts"

. "$(dirname "$0")/lib/frame.bash"
install_libvirt

play() {
    local remember type listener
    mkdir folder
    mkfifo folder/pipe
    python3 -c 'import socket, time; kept = socket.create_server("folder/unix", family=socket.AF_UNIX); time.sleep(600)' >&2 &
    listener=$!
    until [ -S folder/unix ]; do sleep 0.1; done
    mount --bind -o ro folder folder
    for remember in 1 0; do
        configure_libvirt "remember_owner = $remember"
        for type in pipe unix; do
            cat >domain.xml <<END
<domain type='qemu'><name>guest</name><memory unit='MiB'>32</memory><os><type machine='pc'>hvm</type></os>
<devices><emulator>$(command -v qemu-system-x86_64)</emulator>
<serial type='$type'><source path='$PWD/folder/$type'/></serial></devices></domain>
END
            virsh -c "qemu:///embed?root=$PWD/embedded" 'create --paused domain.xml; destroy guest' >answer 2>&1 || cat answer >&2
            echo "$type, remember_owner=$remember: $(grep -om1 'Unable to set XATTR\|created from' answer | sed 's/created from/starts/')"
        done
    done
    kill "$listener"
}
compare
