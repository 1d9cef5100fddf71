#!/bin/bash
# Lets a real network tool take over the bridge br0 above the port `stor`, and then restarts that tool.
# The tools are only unpacked, and see their own /usr, /etc, /run and /var. So nothing of them reaches this machine.
#
# usage: ip netns exec HOST networking.sh FOLDER fetch|ifupdown|networkd|NetworkManager [ADDRESS/PREFIX]      (fetch: outside a namespace)
set -euo pipefail
mkdir -p "$1/usr" && cd "$1"
if [ "$2" = fetch ]; then
    ln -s usr/bin usr/sbin usr/lib . && mkdir usr/bin usr/sbin usr/lib
    apt-get download -qq ifupdown bridge-utils systemd network-manager libnm0 libndp0 libbluetooth3 libmm-glib0 libteamdctl0 libjansson4
    for package in *.deb; do dpkg --fsys-tarfile "$package" | tar -x --keep-directory-symlink; done
    exit
fi
[ $$ = 1 ] || exec unshare --mount --pid --fork --mount-proc "$0" "$@"
mount -t tmpfs none /run
mkdir /run/etc /run/work /run/dbus /run/network /run/systemd
mount -t overlay -o lowerdir="$PWD/usr:/usr" none /usr
mount -t overlay -o lowerdir="$PWD/etc:/etc",upperdir=/run/etc,workdir=/run/work none /etc
# With a read-only /sys, the tools do not wait for udev.
mount -o remount,bind,ro /sys
mount -t tmpfs none /var/lib
cd /

until_it_has() { until ip address show br0 | grep -q "inet $1"; do sleep 0.1; done; }
case $2 in
    ifupdown)
        printf 'iface br0 inet static\naddress %s\nbridge_ports stor\nbridge_maxwait 0\n' "$3" >/etc/network/interfaces
        ifdown --force br0
        ifup br0 ;;
    networkd)
        systemd-sysusers
        install -d -o systemd-network -g systemd-network /run/systemd/netif
        printf '[NetDev]\nName=br0\nKind=bridge\n' >/etc/systemd/network/0.netdev
        printf '[Match]\nName=stor\n[Network]\nBridge=br0\n' >/etc/systemd/network/1.network
        printf '[Match]\nName=br0\n[Network]\nConfigureWithoutCarrier=yes\nAddress=%s\n' "$3" >/etc/systemd/network/2.network
        for _ in start restart; do
            ip address flush dev br0
            /usr/lib/systemd/systemd-networkd &
            until_it_has "$3"
            kill $! && wait $!
        done ;;
    NetworkManager)
        printf '[main]\nplugins=keyfile\nauth-polkit=false\nno-auto-default=*\ndns=none\n[device]\nmanaged=1\n' >/etc/NetworkManager/NetworkManager.conf
        dbus-daemon --system --fork
        NetworkManager
        until nmcli general; do sleep 0.1; done
        nmcli connection add type bridge con-name lan ifname br0 stp off ip4 "$3" ipv6.method disabled
        nmcli connection add type ethernet con-name port ifname stor master lan
        nmcli --wait 0 connection up lan
        nmcli --wait 0 connection up port
        until nmcli device | grep -q "^br0 .* connected .* lan"; do sleep 0.1; done ;;
esac
until_it_has "$3"
