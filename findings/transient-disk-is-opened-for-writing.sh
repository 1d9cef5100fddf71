#!/usr/bin/env bash
# A guest never writes the image of a <transient/> disk, but it does not start if that image is read-only.
#
# Versions: libvirt 9.0.0 and QEMU 7.2 (Debian 12).
# Behaviour: QEMU first opens the image for writing, and libvirt then puts an overlay on it. With shareBacking='yes' the
#   image is only read. The overlay lies beside the image in both cases, so a read-only folder fails both.
# Holdfast: the planner asks each host for both rights (test_transient_disks; docs/reference/libvirt.md).
# Needs: root, Debian 12.
set -euo pipefail

seen="read-only nothing, shareBacking=no: starts
read-only nothing, shareBacking=yes: starts
read-only image, shareBacking=no: Read-only file system
read-only image, shareBacking=yes: starts
read-only folder, shareBacking=no: Read-only file system
read-only folder, shareBacking=yes: Read-only file system"

. "$(dirname "$0")/lib/frame.bash"
install_libvirt

play() {
    local fixed share
    mkdir folder
    configure_libvirt 'remember_owner = 0'
    truncate -s 1M folder/image
    for fixed in "" folder/image folder; do
        [ -z "$fixed" ] || mount --bind -o ro "$fixed" "$fixed"
        for share in no yes; do
            cat >domain.xml <<END
<domain type='qemu'><name>guest</name><memory unit='MiB'>32</memory><os><type machine='pc'>hvm</type></os>
<features><acpi/></features><devices><emulator>$(command -v qemu-system-x86_64)</emulator>
<disk type='file'><source file='$PWD/folder/image'/><target dev='vda'/><transient shareBacking='$share'/></disk>
</devices></domain>
END
            virsh -c "qemu:///embed?root=$PWD/embedded" 'create --paused domain.xml; destroy guest' >answer 2>&1 || cat answer >&2
            echo "read-only $(basename "${fixed:-nothing}"), shareBacking=$share: $(
                grep -om1 'Read-only file system\|created from' answer | sed 's/created from/starts/')"
        done
    done
}
compare
