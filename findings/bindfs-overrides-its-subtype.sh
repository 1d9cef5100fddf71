#!/usr/bin/env bash
# bindfs 1.18 ignores the option subtype, so libvirt no longer takes its mount for a shared file system.
#
# Versions: bindfs 1.18.4-0.1 and libvirt 12.8.0-1 (Debian unstable). The bindfs of Debian 12 and 13 obeys the option.
# Behaviour: libvirt knows a shared FUSE mount by its type, such as fuse.glusterfs. bindfs accepts `-o subtype=` without a
#   word, and then uses the name by which it was called. A migration fails as "unsafe", which looks like a change of libvirt.
# Holdfast: the lab calls bindfs by the name glusterfs (shared_mount in commands.py).
# Needs: root, debootstrap, /dev/fuse.
set -euo pipefail

seen='called bindfs: fuse.bindfs
called glusterfs: fuse.glusterfs'

. "$(dirname "$0")/lib/frame.bash"
unshare --mount debootstrap --variant=minbase --include=bindfs sid sid >/dev/null
[ "$(chroot sid dpkg-query -Wf '${Version}' bindfs)" = 1.18.4-0.1 ] || { echo "Debian has another bindfs now" >&2; exit 1; }

play() {
    mount -t proc -o ro proc sid/proc
    mount --bind /dev sid/dev
    chroot sid bash -euc '
        for name in bindfs glusterfs; do
            (exec -a "$name" bindfs -o subtype=glusterfs /srv /mnt)
            echo "called $name: $(findmnt -no FSTYPE /mnt)"
            umount /mnt
        done'
}
compare
