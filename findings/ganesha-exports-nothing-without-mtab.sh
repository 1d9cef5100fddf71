#!/usr/bin/env bash
# Without /etc/mtab, nfs-ganesha starts and answers, but exports nothing.
#
# Versions: nfs-ganesha 4.3 with its VFS backend (Debian 12); the client is nfs-ls of libnfs 4.0.0.
# Behaviour: the server logs that it is initialised, and refuses the mount as if the client had no permission.
#   A Debian 12 root that has never booted lacks that link.
# Holdfast: scripts/install-deps.sh makes the link for the lab.
# Needs: root, Debian 12, and a TMPDIR that nfs-ganesha can export, such as ext4.
set -euo pipefail

seen='with /etc/mtab: initialised; the client sees: statefile
without /etc/mtab: initialised; the client sees: MNT3ERR_ACCES'

. "$(dirname "$0")/lib/frame.bash"
install_ganesha
install_debs libnfs-utils=4.0.0-1

play() {
    touch export/statefile
    mkdir etc
    cp /etc/{passwd,group,hosts,netconfig,services,protocols} etc
    mount --bind etc /etc
    ln -s /proc/self/mounts etc/mtab
    for state in with without; do
        start_ganesha
        answer=$(nfs-ls "nfs://127.0.0.1$PWD/export" 2>&1 | grep -om1 'statefile\|MNT3ERR_[A-Z]*')
        echo "$state /etc/mtab: initialised; the client sees: $answer"
        jobs -p | xargs kill -KILL
        wait
        rm -f etc/mtab ganesha.log
    done
}
compare
