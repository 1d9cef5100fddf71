#!/usr/bin/env bash
# virt-install takes three Ceph monitors for an RBD disk, and silently keeps only the last one.
#
# Versions: virt-install 4.1.0 (Debian 12). We met it with 5.0.0 of Debian 13.
# Behaviour: `--disk help` offers the numbered options source.host[0-9]*.name. All numbers write the same element. The VM
#   starts and runs, because one monitor names the others. While that one is down, the VM starts nowhere.
#   The xpath options keep all three.
# Holdfast: `vm protect` and `pool check` name a VM that knows only one monitor (CephDecisionTests; docs/how-to/ceph.md).
# Needs: root, Debian 12.
set -euo pipefail

seen='offered: source.host[0-9]*.name
numbered options: 10.0.0.3
xpath options: 10.0.0.1 10.0.0.2 10.0.0.3'

. "$(dirname "$0")/lib/frame.bash"
install_debs virtinst=1:4.1.0-2
export HOME=$work PYTHONPATH=$work/root/usr/share/virt-manager:$work/root/usr/lib/python3/dist-packages
export GI_TYPELIB_PATH=$libraries/girepository-1.0 OSINFO_SYSTEM_DIR=$work/root/usr/share/osinfo

play() {
    tool() { /usr/bin/python3 -c 'from virtinst import virtinstall; virtinstall.runcli()' "$@"; }
    monitors() {
        tool --connect test:///default --name web --memory 64 --osinfo generic --import --print-xml \
            --disk "source.protocol=rbd,source.name=rbd/web$1" | grep -oP '<host name="\K[^"]+' | xargs
    }
    local numbered='' xpath='' number
    for number in 1 2 3; do
        numbered+=",source.host$((number - 1)).name=10.0.0.$number"
        xpath+=",xpath$number.set=./source/host[$number]/@name=10.0.0.$number"
    done
    echo "offered: $(tool --disk help | grep -o 'source.host.*name')"
    echo "numbered options: $(monitors "$numbered")"
    echo "xpath options: $(monitors "$xpath")"
}
compare
