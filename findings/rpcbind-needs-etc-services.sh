#!/usr/bin/env bash
# Without /etc/services, rpcbind runs, but does not listen on port 111.
#
# Version: rpcbind 1.2.6 (Debian 12).
# Behaviour: the process does not exit. The file belongs to netbase, which a minimal Debian 12 lacks.
# Holdfast: scripts/install-deps.sh installs netbase for the lab.
# Needs: root, and Debian 12.
set -euo pipefail

seen='with /etc/services: it runs; port 111 is open
without /etc/services: it runs; port 111 is closed'

. "$(dirname "$0")/lib/frame.bash"
install_debs rpcbind=1.2.6-6+b1 netbase=6.4

play() {
    cp /etc/{passwd,group,hosts,netconfig} root/etc
    mount --bind root/etc /etc
    for state in with without; do
        mount -t tmpfs none /run
        rpcbind -f &
        sleep 3
        [ -n "$(ss -Hltn 'sport = 111')" ] && port=open || port=closed
        kill -KILL $! && life=runs || life='has ended'
        wait
        echo "$state /etc/services: it $life; port 111 is $port"
        rm -f /etc/services
    done
}
compare
