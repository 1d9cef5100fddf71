/// The init script of an emulated host.
///
/// It loads the modules, brings up the network and restarts the daemon and the manager whenever they exit. It
/// runs the commands that arrive on the second serial line. Its own console messages begin with `LAB:`.
enum VMInit {
    /// The mark of a boot on the console; the boot id follows.
    static let bootMark = "LAB: boot "

    /// The script, for busybox.
    static let text = #"""
        #!/bin/sh
        export PATH=/bin:/lab/bin HOME=/ LANG=C.UTF-8 SWIFT_BACKTRACE=enable=no
        mount -t proc proc /proc
        mount -t sysfs sys /sys
        mount -t devtmpfs dev /dev
        mount -t tmpfs run /run
        mount -t cgroup2 cgroup /sys/fs/cgroup
        mkdir -p /sys/fs/cgroup/guests /run/holdfast /state /lab/shared/guests
        for word in $(cat /proc/cmdline); do
            case $word in lab.*=*) eval "lab_${word#lab.}" ;; esac
        done
        while read -r module; do
            # shellcheck disable=SC2086
            insmod $module || echo "LAB: cannot load $module"
        done </lab/modules.list
        hostname "$lab_host"
        echo "$lab_host" >/lab/name
        cat /proc/sys/kernel/random/boot_id >/lab/boot_id
        chmod 600 /lab/chap 2>/dev/null
        ip link set lo up
        ip addr add "$lab_address/24" dev eth0
        ip link set eth0 up
        for address in $(echo "$lab_storage" | tr , ' '); do
            ip addr add "$address/24" dev eth1
            ip link set eth1 up
        done
        mount -t ext4 /dev/vdb /state || echo "LAB: no state disk"
        mkdir -p /state/holdfast
        letter=c
        for disk in $(echo "$lab_disks" | tr , ' '); do
            ln -s "/dev/vd$letter" "/lab/shared/guests/$disk.disk"
            letter=$(echo "$letter" | tr a-y b-z)
        done
        echo "LAB: boot $(cat /lab/boot_id)"

        # On a caged host the daemon cannot use sysrq or reboot(2). Only the watchdog can reset the host.
        cage=
        [ "$lab_caged" = yes ] && cage="/lab/bin/setpriv --bounding-set=-sys_boot --inh-caps=-sys_boot"

        keep() {
            while [ ! -e \#(VMPlan.configuration) ]; do sleep 0.2; done
            while :; do
                "$@" >/dev/console 2>&1 </dev/null
                echo "LAB: $1 ended with $?" >/dev/console
                sleep 0.2
                # This file acts like a stopped systemd unit.
                while [ -e "/run/stopped.$1" ]; do sleep 0.2; done
            done
        }
        # Protect the daemon from the OOM killer, as the systemd unit does.
        (echo -1000 >/proc/self/oom_score_adj; keep $cage holdfastd --config \#(VMPlan.configuration)) &
        (keep holdfast-manager --config \#(VMPlan.configuration)) &
        # One long-running process reports the status of this host to the lab.
        (while [ ! -e \#(VMPlan.configuration) ]; do sleep 0.5; done
        while :; do
            holdfast status --watch --interval 1 --json >/dev/vport0p1 2>/dev/null
            sleep 0.5
        done) &

        stty -F /dev/ttyS1 raw -echo
        while :; do
            while read -r mark number command; do
                [ "$mark" = LAB ] || continue
                eval "$command" 2>&1 </dev/null
                status=$?
                printf '\nLAB-DONE %s %s\n' "$number" "$status"
            done </dev/ttyS1 >/dev/ttyS1
        done

        """#
}
