#!/usr/bin/env bash
# Linux 6.12 reads zeros from nfs-ganesha 4.3 over NFS 4.2, without an error.
#
# Versions: nfs-ganesha 4.3 with its VFS backend, and Debian 12's Linux 6.12.122 in QEMU.
# Behaviour: a file that exists on the server is read through a mount of each version. Version 4.1 gives its text. Version 4.2
#   gives as many zero bytes, shown as 0. This kernel is built with CONFIG_NFS_V4_2_READ_PLUS, and Debian's 6.1 is not.
#   Issue 1188 of nfs-ganesha blames that operation, for versions before 6.2.
# Holdfast: advises vers=4.1 for the disks of VMs (docs/how-to/storage.md). Its statefile uses NFSv3.
# Needs: root, Debian 12, qemu-system-x86, kmod, and a TMPDIR that nfs-ganesha can export, such as ext4.
set -euo pipefail

seen='NFS 4.1: status 0, 18 bytes: the data of a disk
NFS 4.2: status 0, 18 bytes: 000000000000000000'

. "$(dirname "$0")/lib/frame.bash"
install_ganesha
sed -i 's/Protocols = 3/Protocols = 3, 4/' ganesha.conf
echo 'NFS_KRB5 { Active_krb5 = false; }' >>ganesha.conf
echo -n 'the data of a disk' >export/file

version=6.12.122+deb12-cloud-amd64
apt-get download -qq -o APT::Sandbox::User=root "linux-image-$version" busybox-static
dpkg-deb -x linux-image-*.deb kernel
dpkg-deb -x busybox-static*.deb initrd
[ -d kernel/lib ] || ln -s usr/lib kernel/lib
find kernel -name '*.ko.xz' -exec xz -d {} +
depmod -b kernel "$version"
drivers=$(modprobe --show-depends -d "$PWD/kernel" -S "$version" -a virtio_pci virtio_net nfsv4 | awk '$1 == "insmod" && !seen[$2]++ { print $2 }')
cp --parents $drivers initrd
cat >initrd/init <<END
#!/bin/busybox sh
/bin/busybox --install -s /bin; mkdir -p /mnt /dev; mount -t devtmpfs none /dev
for driver in $(echo $drivers); do insmod \$driver; done
ip address add 10.0.2.15/24 dev eth0; ip link set eth0 up
for version in 4.1 4.2; do
    mount -t nfs -o vers=\$version,addr=10.0.2.2,clientaddr=10.0.2.15 10.0.2.2:/export /mnt
    cat /mnt/file >/copy
    echo "NFS \$version: status \$?, \$(wc -c </copy) bytes: \$(tr '\\0' 0 </copy)"
    umount /mnt
done
poweroff -f
END
chmod +x initrd/init
(cd initrd; find . | bin/busybox cpio -o -H newc >../initrd.img 2>/dev/null)

play() {
    start_ganesha
    qemu-system-x86_64 -accel tcg -m 256 -nodefaults -display none -no-reboot -serial file:console -nic user,model=virtio \
        -kernel kernel/boot/vmlinuz-* -initrd initrd.img -append 'console=ttyS0 quiet panic=-1 cryptomgr.notests'
    grep -ao 'NFS 4.*' console | tr -d '\r'
}
compare
