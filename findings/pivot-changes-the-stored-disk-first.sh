#!/usr/bin/env bash
# At the end of a block copy, the stored definition has the new disk while the live one still has the old.
#
# Versions: libvirt 9.0.0 and QEMU 7.2 (Debian 12).
# Behaviour: this lasts until QEMU has closed the old disk, and libvirt answers meanwhile. The pair looks like an edit for
#   the next boot, but for a mirror with job=''. strace stands for storage that needs 3 s to close a file.
# Holdfast: the manager does not read the stored definition during a pivot (test_move_disk; docs/reference/libvirt.md).
# Needs: root, Debian 12, strace.
set -euo pipefail

seen="live old.img job='copy' ready='yes', stored old.img
live old.img job='copy' ready='pivot', stored old.img
live old.img job='', stored new.img
live new.img, stored new.img"

. "$(dirname "$0")/lib/frame.bash"
install_libvirt

commands() {
    local look='echo @live; dumpxml guest; echo @stored; dumpxml guest --inactive'
    echo "define domain.xml; start guest --paused; blockcopy guest vda $PWD/new.img --transient-job --wait; $look"
    for _ in $(seq 120); do grep -q "ready='yes'" answers && break; sleep 1; done
    strace -f -P "$PWD/old.img" -e trace=close -e inject=close:delay_exit=3s -p "$(cat embedded/run/qemu/guest.pid)" >&2 &
    sleep 2
    echo 'blockjob guest vda --pivot --async'
    for _ in 1 2 3 4 5; do sleep 2.3 && echo "$look"; done
    echo 'destroy guest'
}

play() {
    configure_libvirt
    truncate -s 1M old.img
    cat >domain.xml <<END
<domain type='qemu'><name>guest</name><memory unit='MiB'>32</memory><os><type machine='pc'>hvm</type></os>
<devices><emulator>$(command -v qemu-system-x86_64)</emulator>
<disk type='file'><driver type='raw'/><source file='$PWD/old.img'/><target dev='vda'/></disk></devices></domain>
END
    commands | virsh -c "qemu:///embed?root=$PWD/embedded" >answers
    awk '/^@live/ { printf "live" }
        /^@stored/ { printf ", stored"; end = "\n" }
        /^      <source/ && match($0, /...\.img/) { printf " %s%s", substr($0, RSTART, RLENGTH), end; end = "" }
        match($0, /job=[^>]*/) { printf " %s", substr($0, RSTART, RLENGTH) }' answers | uniq
}
export -f commands
compare
