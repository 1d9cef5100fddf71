#!/usr/bin/env bash
# nfs-ganesha answers an NFSv3 RENAME or REMOVE without flushing it to the disk.
#
# Versions: nfs-ganesha 4.3 with its VFS backend, traced by strace 6.1 (Debian 12); the client is libnfs 6.0.2.
# Behaviour: NFSv3 has no request that flushes a folder. RFC 1813, section 4.8, makes the server commit these changes
#   before it answers, so clients rely on "write, then rename". The trace shows an fsync for a stable WRITE, and no
#   kind of sync for RENAME or REMOVE. We did not cut the power; the trace is the evidence.
# Holdfast: counts on a rename only after a later stable WRITE to that file, and asks for ext4 or XFS on the server
#   (docs/internals/decisions/0012-run-files.md; docs/how-to/storage.md).
# Needs: root, Debian 12, micromamba, cc, and a TMPDIR that nfs-ganesha can export, such as ext4.
set -euo pipefail

seen='WRITE with FILE_SYNC, NFS status 0: pwritev fsync
RENAME, NFS status 0: renameat
REMOVE, NFS status 0: unlinkat'

. "$(dirname "$0")/lib/frame.bash"
install_conda libnfs=6.0.2
install_ganesha
install_debs strace=6.1-0.1

cat >client.c <<'END'
#include "nfs_client.h"

int main(int count, char **words) {
    struct rpc_context *rpc = open_export(words[1]);
    nfs_fh3 file = words[2][0] == 'W' ? look_up(rpc, "old") : root;
    if (words[2][0] == 'W')
        rpc_nfs3_write_task(rpc, note_nfs, &(WRITE3args){file, 0, 4, FILE_SYNC, {4, "data"}}, NULL);
    else if (strcmp(words[2], "RENAME") == 0)
        rpc_nfs3_rename_task(rpc, note_nfs, &(RENAME3args){{root, "old"}, {root, "new"}}, NULL);
    else
        rpc_nfs3_remove_task(rpc, note_nfs, &(REMOVE3args){{root, "new"}}, NULL);
    if (serve(rpc, 1)) printf("%s, NFS status %d:", words[2], nfs_status);
}
END
build_nfs_client

play() {
    touch export/old
    start_ganesha
    for request in 'WRITE with FILE_SYNC' RENAME REMOVE; do
        strace -f -p "$server" -o trace -e signal=none -e 'trace=/sync|pwrite|rename|unlink' 2>attached &
        until grep -q attached attached; do sleep 0.1; done
        ./client "$PWD/export" "$request"
        sleep 2
        kill $!
        wait $! || true
        : >attached
        sed -nE 's/^[0-9]+ +([a-z0-9_]+)\(.*/ \1/p' trace | tr -d '\n'
        echo
    done
}
compare
