#!/usr/bin/env bash
# On Linux's NFS server, an open of a file that a dead client has locked can wait, and never get as far as the lock.
#
# Versions: user-mode Linux 6.1 and nfs-utils 2.6.2 (Debian 12); NFSv4.1. Each client has its own network namespace.
# Behaviour: a client that opens a file for reading, and then for writing, keeps a delegation although it writes and
#   locks. While it is dead, another client's open waits. We watched that for 8 s.
# Holdfast: takes over the dead host's NFS client, which ends the delegation too (test_nfs_kernels.py).
# Needs: root, Debian 12.
set -euo pipefail
. "$(dirname "$0")/lib/frame.bash"

seen='kernel 6.1
while the writer lives, the lock is refused
the writer has 1 delegation
when it is dead, an open still waits after 8 s'

install_debs user-mode-linux=6.1um4+b13 nfs-kernel-server=1:2.6.2-4+deb12u1 nfs-common=1:2.6.2-4+deb12u1 kmod=30+20221128-1

cat >init <<END
#!/bin/bash
export PATH=$PATH LD_LIBRARY_PATH=$LD_LIBRARY_PATH modules=$work/root/usr/lib/uml/modules
END
cat >>init <<'END'
mount -t proc none /proc
for folder in /run /var/lib /mnt; do mount -t tmpfs none $folder; done
mkdir -p /run/lib /var/lib/nfs/v4recovery /run/old /run/new
touch /var/lib/nfs/{etab,rmtab} /mnt/{one,two}
ln -s "$modules" /run/lib/modules
modprobe -d /run -a nfsd nfsv4 veth
mount -t nfsd none /proc/fs/nfsd
ip link set lo up
exportfs -i -o rw,fsid=0,no_root_squash,no_subtree_check '*:/mnt'
rpc.mountd -N 3
rpc.nfsd -N 3 -G 10
number=0
for client in old new; do
    number=$((number + 1))
    ip netns add $client
    ip link add $client up type veth peer name eth0 netns $client
    ip address add 10.0.$number.1/24 dev $client
    ip -n $client address add 10.0.$number.2/24 dev eth0
    ip -n $client link set eth0 up
    nsenter --net=/run/netns/$client unshare --uts sh -c \
        "hostname $client; mount -i -t nfs4 -o vers=4.1,addr=10.0.$number.1 10.0.$number.1:/ /run/$client"
done
echo "= kernel $(uname -r | cut -d. -f1,2)"
exec 3<>/run/old/one
flock 3
flock -n 4 4<>/run/new/one || echo "= while the writer lives, the lock is refused"
exec 5</run/old/two 6<>/run/old/two
flock 6
echo "= the writer has $(cat /proc/fs/nfsd/clients/*/states | grep two | grep -c deleg) delegation"
ip link set old down
timeout -s KILL 8 sh -c ': <>/run/new/two'
[ $? = 137 ] && echo "= when it is dead, an open still waits after 8 s"
END
chmod +x init

play() {
    # The machine ends with its first process.
    HOME=$PWD setsid -w linux.uml mem=256M rootfstype=hostfs ro init="$PWD/init" con=null con0=null,fd:1 quiet 2>&1 |
        tee /dev/stderr | tr -d '\r' | sed -n 's/^= //p'
}
compare
