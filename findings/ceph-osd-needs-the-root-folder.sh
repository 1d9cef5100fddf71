#!/usr/bin/env bash
# An OSD of Debian 13 serves no RBD image unless it was started in the root folder.
#
# Versions: Ceph 18.2.7+ds-1+deb13u1 (Debian 13). In 16.2.15 of Debian 12, the path is absolute.
# Behaviour: the default of osd_class_dir lacks its first slash. systemd starts services in /, so the units work. Started
#   from any other folder, the OSD comes up and stores plain objects, but finds none of its object classes. The client's
#   error names neither the OSD nor the folder.
# Holdfast: the lab starts its OSDs in / (LabCeph.swift).
# Needs: root, debootstrap.
set -euo pipefail

seen='osd_class_dir: lib/x86_64-linux-gnu/rados-classes
started in /tmp: an object is stored
rbd: create error: (95) Operation not supported
started in /: an object is stored
an image is made'

. "$(dirname "$0")/lib/frame.bash"
unshare --mount debootstrap --variant=minbase trixie trixie >/dev/null
printf '#!/bin/sh\nexit 101\n' | install /dev/stdin trixie/usr/sbin/policy-rc.d
cp /etc/hosts trixie/etc/
apt-config dump | sed -nE '/^Acquire::https?::Proxy /p' >trixie/etc/apt/apt.conf.d/90proxy
chroot trixie apt-get install -qq --no-install-recommends ceph-{mon,osd,common}=18.2.7+ds-1+deb13u1 >/dev/null 2>&1
cat >trixie/etc/ceph/ceph.conf <<END
[global]
fsid = $(cat /proc/sys/kernel/random/uuid)
mon_host = [v2:127.0.0.1:3300]
auth_cluster_required = none
auth_service_required = none
auth_client_required = none
mon_data_avail_crit = 0
osd_objectstore = memstore
osd_pool_default_size = 1
osd_mclock_skip_benchmark = true
END

play() {
    mount -t proc -o ro proc trixie/proc
    chroot trixie bash -euc '
        echo "osd_class_dir: $(ceph-conf --show-config-value osd_class_dir)"
        mkdir -p /run/ceph /var/lib/ceph/osd/ceph-0
        { ceph-mon --mkfs -i a; ceph-mon -i a; ceph osd create; ceph-osd --mkfs -i 0; ceph osd pool create rbd 1; } >&2
        for folder in /tmp /; do
            env -C "$folder" ceph-osd -f -i 0 --osd-fast-shutdown=false >&2 &
            rados -p rbd put object /etc/ceph/ceph.conf && echo "started in $folder: an object is stored"
            { rbd create --size 1 "image$!" 2>&1 && echo "an image is made"; } | tail -n 1
            kill $!
            wait $!
        done'
}
compare
