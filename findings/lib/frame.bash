# shellcheck shell=bash disable=SC2034,SC2154  # The findings read and set these variables.
# What all findings share. A finding sets `seen`, installs its packages, defines `play` and calls `compare`.

lib=$(realpath "$(dirname "${BASH_SOURCE[0]}")")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work" || exit 1
libraries=$work/root/usr/lib/$(uname -m)-linux-gnu
export PATH=$work/root/usr/sbin:$work/root/usr/bin:$work/root/sbin:$PATH
LD_LIBRARY_PATH=$libraries:$work/root/usr/lib:$work/root/usr/lib/ganesha:$work/root/lib/$(uname -m)-linux-gnu
export LD_LIBRARY_PATH

# install_debs NAME=VERSION...: unpacks these packages, and the dependencies that this machine lacks, into ./root.
install_debs() {
    local archive fetch=(apt-get install -qq --download-only --reinstall --allow-downgrades --no-install-recommends
        -o Debug::NoLocking=1 -o APT::Sandbox::User=root -o Dir::Cache::Archives="$work/debs" "$@")
    mkdir -p debs/partial
    "${fetch[@]}" >/dev/null || { apt-get update -qq; "${fetch[@]}" >/dev/null; }
    for archive in debs/*.deb; do dpkg-deb -x "$archive" root; done
    rm -r debs
}

# install_conda NAME=VERSION: installs a package of conda-forge into ./conda.
install_conda() {
    CONDA_PKGS_DIRS=$work/packages HOME=$work micromamba create -qy -r "$work/mamba" -p "$work/conda" -c conda-forge "$1" >/dev/null
}

# build_nfs_client: compiles ./client.c with the libnfs in ./conda.
build_nfs_client() { cc -o client client.c -I"$lib" -Iconda/include -Lconda/lib -Wl,-rpath,"$work/conda/lib" -lnfs; }

# install_ganesha: installs nfs-ganesha, configured to serve ./export over NFSv3.
install_ganesha() {
    install_debs nfs-ganesha=4.3-2 nfs-ganesha-vfs=4.3-2 libntirpc4.3=4.3-2 rpcbind=1.2.6-6+b1
    mkdir export
    cat >ganesha.conf <<END
NFS_CORE_PARAM { Protocols = 3; MNT_Port = 20048; Enable_NLM = false; Enable_RQUOTA = false;
                 Plugins_Dir = $libraries/ganesha; }
NFSV4 { Graceless = true; RecoveryRoot = $work/recovery; }
EXPORT { Export_Id = 1; Path = $work/export; Pseudo = /export; Protocols = 3; Access_Type = RW; Squash = None;
         SecType = sys; FSAL { Name = VFS; } }
END
}

# start_ganesha: for `play`; sets `server` to the process id.
start_ganesha() {
    mount -t tmpfs none /run
    rpcbind -f &
    await_port 111
    ganesha.nfsd -F -f ganesha.conf -L "$PWD/ganesha.log" -p "$PWD/ganesha.pid" >&2 &
    server=$!
    until grep -qs 'NFS SERVER INITIALIZED' ganesha.log; do sleep 0.1; done
}

# install_libvirt: installs QEMU, and libvirt's driver for it.
install_libvirt() {
    install_debs libvirt{0,-clients,-daemon-driver-qemu}=9.0.0-4+deb12u2 qemu-system-{x86,common}=1:7.2+dfsg-7+deb12u18+b3 \
        qemu-system-data=1:7.2+dfsg-7+deb12u18 seabios=1.16.2-1
    export LIBVIRT_DRIVER_DIR=$libraries/libvirt/connection-driver
    cp -r root/usr/share/seabios/. root/usr/share/qemu
    mkdir -p embedded/etc
    # Debian's libvirt looks for its own user before it reads its configuration.
    echo libvirt-qemu:x:64055:64055::/:/bin/false | cat /etc/passwd - >passwd
    echo libvirt-qemu:x:64055: | cat /etc/group - >group
}

# configure_libvirt [LINE...]: for `play`; prepares the embedded driver in ./embedded, with these further lines in qemu.conf.
configure_libvirt() {
    mount --bind passwd /etc/passwd
    mount --bind group /etc/group
    printf '%s\n' 'user = "root"' 'group = "root"' 'stdio_handler = "file"' 'security_driver = "none"' \
        'cgroup_controllers = []' 'namespaces = []' "$@" >embedded/etc/qemu.conf
}

await_port() { until [ -n "$(ss -Hltn "sport = $1")" ]; do sleep 0.1; done; }

# compare: runs `play` in namespaces of its own, where every process ends with it. Fails unless it prints `seen`.
compare() {
    export -f play start_ganesha configure_libvirt await_port
    timeout -s KILL 120 unshare --net --mount-proc --pid --kill-child bash -euc 'ip link set lo up; play' \
        >output 2>errors || echo "the run failed with status $?" >>output
    cat output
    if diff <(echo "$seen") output >difference; then return; fi
    echo "CHANGED (< seen before, > now):" | cat - difference errors >&2
    exit 1
}
