#!/usr/bin/env bash
# Installs, upgrades and removes the RPM in a root folder that has only a shell; then in another place than /opt.
#
# usage: packaging/xcp/test.sh OUTPUT      (root, after make xcp-bundle)
#
# modprobe, journalctl and systemctl are stand-ins. They accept only the expected commands, which systemd 219 has.
set -euo pipefail
[ $$ = 1 ] || exec unshare --mount --pid --fork --kill-child "$0" "$@"
package=$(realpath "${1:?usage: packaging/xcp/test.sh OUTPUT}"/*.rpm) root=$(realpath "$1")/root
mkdir -p "$root"
mount -t tmpfs tmpfs "$root"
cd "$root"
mkdir -p bin dev proc run/holdfast/xapi
touch dev/null
mount -t proc -o ro proc proc
cp "$(command -v busybox)" bin/sh
cat >bin/systemctl <<'END'
#!/bin/sh
case "${0##*/} ${*% holdfast-xapi-check.timer}" in
"modprobe xen_wdt" | "journalctl --update-catalog" | "systemctl daemon-reload") ;;
"systemctl enable" | "systemctl start" | "systemctl stop" | "systemctl disable") ;;
*) echo "$0 $*" >>/unexpected ;;
esac
echo "$*" >>/calls
END
chmod +x bin/systemctl
for name in grep ln mkdir mv rm; do ln -s sh bin/$name; done
ln -s systemctl bin/journalctl
mkdir sbin
ln -s ../bin/systemctl sbin/modprobe

# exits STATUS COMMAND...
exits() {
    local status=0
    "${@:2}" || status=$?
    [ "$status" = "$1" ] || { echo "FAILED: '${*:2}' exited with $status, not $1" >&2; exit 1; }
}

rpm=(rpm --root "$root" --nodeps)
for prefix in /opt/holdfast /srv/elsewhere; do
    exits 0 "${rpm[@]}" --install --prefix $prefix "$package"
    exits 0 test -x .$prefix/bin/holdfastd
    exits 0 grep -q xen_wdt calls
    exits 14 chroot . /usr/libexec/xapi/cluster-stack/holdfast/ha_query_liveset
    # This script needs the daemon's program, which misses xhad.conf.
    exits 6 chroot . /usr/libexec/xapi/cluster-stack/holdfast/ha_start_daemon
    exits 0 chroot . /usr/bin/holdfast xapi install
    exits 0 "${rpm[@]}" --upgrade --replacepkgs --prefix $prefix "$package"
    exits 0 grep -q 'cluster-stack-default = holdfast' etc/xapi.conf.d/holdfast.conf
    touch run/holdfast/xapi/session
    exits 1 "${rpm[@]}" --erase holdfast-xcp
    rm run/holdfast/xapi/session
    exits 0 "${rpm[@]}" --erase holdfast-xcp
    for path in .$prefix etc/xapi.conf.d/holdfast.conf usr/libexec/xapi/cluster-stack/holdfast unexpected; do
        exits 1 test -e "$path"
    done
done
echo "the RPM installs in either place, upgrades, stays while HA runs, and is removed"
