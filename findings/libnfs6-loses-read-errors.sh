#!/usr/bin/env bash
# With libnfs 6.0.2, a READ that the server refuses breaks the connection, and the caller never learns the refusal.
#
# Versions: libnfs 6.0.2 (conda-forge), asking nfs-ganesha 4.3 (Debian 12) over NFSv3.
# Behaviour: a file is removed while a client holds its handle. GETATTR and WRITE call back with NFS3ERR_STALE (70).
#   For READ, rpc_service() returns -1 with an empty error text, and the callback is not called. libnfs 4.0.0 and
#   5.0.2 pass the refusal on.
# Holdfast: reads such handles whenever another host has restarted. It connects again and asks GETATTR
#   (NFSSession+Files.swift; SessionTests.aFileThatWasReplacedBehindItsBackIsNoticed; docs/how-to/storage.md).
# Needs: root, Debian 12, micromamba, cc, and a TMPDIR that nfs-ganesha can export, such as ext4.
set -euo pipefail

seen='READ before the removal: NFS status 0
GETATTR: NFS status 70
WRITE: NFS status 70
READ: rpc_service failed, error text "", 0 callbacks'

. "$(dirname "$0")/lib/frame.bash"
install_conda libnfs=6.0.2
install_ganesha

cat >client.c <<'END'
#include "nfs_client.h"

static void report(struct rpc_context *rpc, const char *request) {
    if (serve(rpc, 1)) printf("%s: NFS status %d\n", request, nfs_status);
    else printf("%s: rpc_service failed, error text \"%s\", %d callbacks\n", request, rpc_get_error(rpc), callbacks);
}

int main(int count, char **words) {
    struct rpc_context *rpc = open_export(words[1]);
    nfs_fh3 file = look_up(rpc, "file");
    char data[4];
    READ3args read = {file, 0, 4};
    rpc_nfs3_read_task(rpc, note_nfs, data, 4, &read, NULL);
    report(rpc, "READ before the removal");
    rpc_nfs3_remove_task(rpc, note_nfs, &(REMOVE3args){{root, "file"}}, NULL);
    serve(rpc, 1);
    rpc_nfs3_getattr_task(rpc, note_nfs, &(GETATTR3args){file}, NULL);
    report(rpc, "GETATTR");
    rpc_nfs3_write_task(rpc, note_nfs, &(WRITE3args){file, 0, 4, FILE_SYNC, {4, data}}, NULL);
    report(rpc, "WRITE");
    rpc_nfs3_read_task(rpc, note_nfs, data, 4, &read, NULL);
    report(rpc, "READ");
}
END
build_nfs_client

play() {
    echo data >export/file
    start_ganesha
    ./client "$PWD/export"
}
compare
