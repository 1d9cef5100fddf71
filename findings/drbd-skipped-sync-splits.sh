#!/usr/bin/env bash
# DRBD 8.4 reports a split brain between two copies of which only one was ever a primary.
#
# Versions: DRBD 8.4.11 of Debian 12's user-mode-linux 6.1um4+b13, and drbd-utils 9.22.0.
# Behaviour: side A skips the first sync with `new-current-uuid --clear-bitmap`. On the same connection, A is then resynced from B.
#   Both are UpToDate, but A has the generation 4, which marks a blank disk. Once A has been a primary alone, the two refuse each
#   other as a split brain. That does not happen if they have connected anew after the skipped sync.
# Holdfast: disconnects a new mirror once (docs/how-to/mirrors.md).
# Needs: root, Debian 12, kmod.
set -euo pipefail

seen='same connection: generations differ, split brains 1
new connection: generations agree, split brains 0'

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
connect() { for side; do $setup connect r$side $(ends $side) --connect-int=1; done; sleep 8; }
for a in 0 2; do
    b=$((a + 1)) way="same connection"
    for side in $a $b; do
        truncate -s 1M /disk$side; losetup /dev/loop$side /disk$side
        /sbin/drbdmeta --force $side v08 /dev/loop$side internal create-md
        $setup new-resource r$side; $setup new-minor r$side $side 0; $setup attach $side /dev/loop$side /dev/loop$side internal
    done
    connect $a $b
    $setup new-current-uuid $a --clear-bitmap; sleep 1
    [ $a = 0 ] || { way="new connection"; $setup disconnect $(ends $a); connect $a; }
    $setup invalidate $a; sleep 8
    [ "$($setup get-gi $a | cut -c-15)" = "$($setup get-gi $b | cut -c-15)" ] && generations=agree || generations=differ
    $setup disconnect $(ends $a); $setup primary $a; connect $a
    echo "$way: generations $generations, split brains $(dmesg | grep "drbd[$a$b]: Split-Brain" | head -n 1 | wc -l)"
done
poweroff -f
END
echo "$drivers" >initrd/drivers
chmod +x initrd/init
(cd initrd; find . | bin/busybox cpio -o -H newc >../initrd.img 2>/dev/null)

play() {
    setsid -w kernel/usr/bin/linux.uml mem=256M initrd=initrd.img uml_dir="$PWD" quiet con=null con0=null,fd:1 2>&1 | cat >console || true
    grep -ao '[a-z]* connection: gen.*' console | tr -d '\r'
}
compare
