#!/usr/bin/env bash
# At each start of an x86 guest, libvirt sends QEMU one command for every processor feature, and QEMU reads each byte by itself.
#
# Versions: libvirt 9.0.0 and QEMU 7.2 (Debian 12).
# Behaviour: the guest names no processor model, and yet these questions are nearly all of the monitor's traffic. They cost
#   QEMU about half a second of processor time. Without one capability, libvirt asks for all features at once.
# Holdfast: the lab's hosts filter that capability (docs/internals/lab.md). Users' hosts are not changed.
# Needs: root, Debian 12, strace.
set -euo pipefail

seen="as shipped: 398 times qom-get, over 30000 reads of one byte
filtered: 2 times qom-get, under 3000 reads of one byte"

. "$(dirname "$0")/lib/frame.bash"
install_libvirt

# start TITLE [LINE OF QEMU.CONF]
start() {
    configure_libvirt "${@:2}"
    rm -f log calls
    LIBVIRT_LOG_FILTERS=1:qemu_monitor LIBVIRT_LOG_OUTPUTS=1:file:$PWD/log strace -f --seccomp-bpf -s 0 -e trace=recvmsg -o calls \
        virsh -c "qemu:///embed?root=$PWD/embedded" 'create domain.xml --paused; destroy guest' >&2
    reads=$(grep -c ' = 1$' calls)
    echo "$1: $(grep -c 'SEND_MSG.*"qom-get"' log) times qom-get," \
        "$( ((reads > 30000)) && echo over 30000 || { ((reads < 3000)) && echo under 3000; } || echo "$reads") reads of one byte"
}

play() {
    cat >domain.xml <<END
<domain type='qemu'><name>guest</name><memory unit='MiB'>32</memory><os><type machine='pc'>hvm</type></os>
<devices><emulator>$(command -v qemu-system-x86_64)</emulator></devices></domain>
END
    # The first call probes the emulator.
    configure_libvirt
    virsh -c "qemu:///embed?root=$PWD/embedded" 'create domain.xml --paused; destroy guest' >&2
    start 'as shipped'
    start filtered 'capability_filters = ["cpu-unavailable-features"]'
}
export -f start
compare
