#!/usr/bin/env bash
# Runs a command as an ordinary user, to test the features that do not need root.
#
# usage: scripts/without-root.sh COMMAND [ARGUMENT...]
#
# For root, it runs the command as user nobody, with only the capabilities that the setuid fusermount3 needs.
# A private mount namespace provides a /dev/fuse that everybody may open. Debian's udev allows that too, but
# containers often do not. For any other user, it just runs the command.
set -euo pipefail

if [ "$(id -u)" -ne 0 ]; then exec "$@"; fi
if [ "${1:-}" != --in-namespace ]; then exec unshare --mount "$0" --in-namespace "$@"; fi
shift

mount --make-rprivate /
device=$(mktemp -d /tmp/holdfast-fuse.XXXXXX)
mount -t tmpfs -o mode=755 tmpfs "$device"
mknod -m 666 "$device/fuse" c 10 229
mount --bind "$device/fuse" /dev/fuse
umount -l "$device"
rmdir "$device"
cd /
exec setpriv --reuid=nobody --regid=nogroup --clear-groups --inh-caps=-all \
    --bounding-set=-all,+setuid,+setgid,+sys_admin,+dac_override,+chown,+fowner \
    -- env -i HOME=/nonexistent PATH=/usr/sbin:/usr/bin:/sbin:/bin LANG=C.UTF-8 "$@"
