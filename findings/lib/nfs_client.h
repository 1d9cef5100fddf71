/* Blocking steps over the raw interface of libnfs 6, for a server on 127.0.0.1. */
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <unistd.h>
#include <nfsc/libnfs.h>
#include <nfsc/libnfs-raw.h>
#include <nfsc/libnfs-raw-mount.h>
#include <nfsc/libnfs-raw-nfs.h>

void rpc_set_timeout(struct rpc_context *rpc, int milliseconds);

static int callbacks, status, nfs_status;
static nfs_fh3 root;

static void note(struct rpc_context *rpc, int result, void *answer, void *context) {
    callbacks++;
    status = result;
}

/* Every NFS answer begins with its status. */
static void note_nfs(struct rpc_context *rpc, int result, void *answer, void *context) {
    note(rpc, result, answer, context);
    nfs_status = result == RPC_STATUS_SUCCESS ? (int)*(nfsstat3 *)answer : -1;
}

/* Waits for `count` callbacks; 0 if rpc_service fails first. */
static int serve(struct rpc_context *rpc, int count) {
    for (callbacks = 0; callbacks < count;) {
        struct pollfd socket = {rpc_get_fd(rpc), rpc_which_events(rpc)};
        poll(&socket, 1, -1);
        if (rpc_service(rpc, socket.revents) != 0) return 0;
    }
    return 1;
}

static struct rpc_context *connect_to(int port) {
    struct rpc_context *rpc = rpc_init_context();
    rpc_connect_async(rpc, "127.0.0.1", port, note, NULL);
    if (!serve(rpc, 1) || status != RPC_STATUS_SUCCESS) exit(1);
    return rpc;
}

static nfs_fh3 copy_handle(char *bytes, unsigned count) { return (nfs_fh3){{count, memcpy(malloc(count), bytes, count)}}; }

static void note_mount(struct rpc_context *rpc, int result, void *answer, void *context) {
    note_nfs(rpc, result, answer, context);
    if (nfs_status != 0) exit(1);
    fhandle3 found = ((mountres3 *)answer)->mountres3_u.mountinfo.fhandle;
    root = copy_handle(found.fhandle3_val, found.fhandle3_len);
}

/* Sets `root`, and connects to the NFS service without timeouts (see libnfs6-times-out-at-once.sh). */
static struct rpc_context *open_export(char *path) {
    struct rpc_context *mount = connect_to(20048), *rpc = connect_to(2049);
    rpc_set_timeout(mount, -1);
    rpc_set_timeout(rpc, -1);
    rpc_mount3_mnt_task(mount, note_mount, path, NULL);
    serve(mount, 1);
    return rpc;
}

static void note_lookup(struct rpc_context *rpc, int result, void *answer, void *file) {
    note_nfs(rpc, result, answer, NULL);
    if (nfs_status != 0) exit(1);
    nfs_fh3 found = ((LOOKUP3res *)answer)->LOOKUP3res_u.resok.object;
    *(nfs_fh3 *)file = copy_handle(found.data.data_val, found.data.data_len);
}

static nfs_fh3 look_up(struct rpc_context *rpc, char *name) {
    nfs_fh3 file;
    rpc_nfs3_lookup_task(rpc, note_lookup, &(LOOKUP3args){{root, name}}, &file);
    serve(rpc, 1);
    return file;
}
