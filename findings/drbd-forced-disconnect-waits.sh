#!/usr/bin/env bash
# `drbdsetup disconnect --force` does not return at once while DRBD 8.4 is blocked in sending a write.
#
# Versions: DRBD 8.4.11 of Debian 12's user-mode-linux 6.1um4+b13, and drbd-utils 9.22.0.
# Behaviour: the link stops passing data while a primary sends 4 MiB. The forced disconnect, and with it the waiting write, then ends
#   only after 11 s with the default `timeout` of 6 s. With a `timeout` of 1 s it ends after 1 s.
# Holdfast: sets `timeout` to 1.5 s, and raises `ko-count` to match (docs/how-to/mirrors.md).
# Needs: root, Debian 12, kmod.
set -euo pipefail

seen='timeout 6 s: the disconnect takes over 3 s
timeout 1 s: the disconnect takes under 3 s'

. "$(dirname "$0")/lib/frame.bash"
apt-get download -qq -o APT::Sandbox::User=root user-mode-linux=6.1um4+b13 drbd-utils=9.22.0-1 busybox-static
dpkg-deb -x user-mode-linux*.deb kernel
for package in drbd-utils*.deb busybox-static*.deb; do dpkg-deb -x "$package" initrd; done
ln -s usr/lib/uml kernel/lib
version=$(ls kernel/lib/modules)
depmod -b kernel "$version"
drivers=$(modprobe --show-depends -d "$PWD/kernel" -S "$version" -a crc32c_generic loop drbd | awk '$1 == "insmod" && !seen[$2]++ { print $2 }')
# shellcheck disable=SC2046  # One word for each library.
cp --parents -L $drivers $(ldd initrd/lib/drbd/drbdsetup-84 | grep -o '/[^ ]*') initrd
cat >initrd/init <<'END'
#!/bin/busybox sh
/bin/busybox --install -s /bin; mkdir -p /proc /dev /var/lock; mount -t proc none /proc; mount -t devtmpfs none /dev
for driver in $(cat /drivers); do insmod $driver; done
ip link set lo up; mkdir /sys; mount -t sysfs none /sys
echo -n /bin/true >/sys/module/drbd/parameters/usermode_helper
setup=/lib/drbd/drbdsetup-84
ends() { echo 127.0.0.1:770$1 127.0.0.1:770$(($1 ^ 1)); }
for a in 0 2; do
    b=$((a + 1)) timeout=$((a == 0 ? 6 : 1))
    for side in $a $b; do
        truncate -s 8M /disk$side; losetup /dev/loop$side /disk$side
        /sbin/drbdmeta --force $side v08 /dev/loop$side internal create-md
        $setup new-resource r$side; $setup new-minor r$side $side 0; $setup attach $side /dev/loop$side /dev/loop$side internal
        # The pings are so rare that DRBD does not notice the cut itself.
        $setup connect r$side $(ends $side) --connect-int=1 --ping-int=120 --ping-timeout=30 --timeout=${timeout}0 --sndbuf-size=64k
    done
    sleep 15; $setup new-current-uuid $a --clear-bitmap; sleep 1; $setup primary $a
    ip link set lo down
    dd if=/dev/zero of=/dev/drbd$a oflag=direct bs=4M count=1 2>/dev/null &
    sleep 1; begun=$(date +%s)
    $setup disconnect $(ends $a) --force; wait
    seconds=$(($(date +%s) - begun)); echo "measured $seconds s"
    echo "timeout $timeout s: the disconnect takes $([ $seconds -gt 3 ] && echo over || echo under) 3 s"
    ip link set lo up
done
poweroff -f
END
echo "$drivers" >initrd/drivers
chmod +x initrd/init
(cd initrd; find . | bin/busybox cpio -o -H newc >../initrd.img 2>/dev/null)

play() {
    setsid -w kernel/usr/bin/linux.uml mem=256M initrd=initrd.img uml_dir="$PWD" quiet con=null con0=null,fd:1 2>&1 | cat >console || true
    grep -ao 'timeout [0-9] s: .*' console | tr -d '\r'
}
compare
