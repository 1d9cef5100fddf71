#pragma once
/* libnfs' headers use struct timeval, stat, iovec and exact-width integers without including them. */
#include <stdint.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <sys/stat.h>
#include <nfsc/libnfs.h>
#include <nfsc/libnfs-zdr.h>
#include <nfsc/libnfs-raw.h>
#include <nfsc/libnfs-raw-mount.h>
#include <nfsc/libnfs-raw-nfs.h>
#include <nfsc/libnfs-raw-portmap.h>
#include <stdbool.h>

/* One interface for libnfs 4, 5 and 6. Requests keep the names and results of 4 and 5: 0 means queued.
   The data of a WRITE must stay unchanged until its callback, because libnfs 6 does not copy it. */
#ifdef LIBNFS_API_V2

#define HF_NFS3_REQUEST(name, Arguments)                                                \
    static inline int rpc_nfs3_##name##_async(struct rpc_context *rpc, rpc_cb callback, \
                                              Arguments *arguments, void *context) {    \
        return rpc_nfs3_##name##_task(rpc, callback, arguments, context) ? 0 : -1;      \
    }
HF_NFS3_REQUEST(create, CREATE3args)
HF_NFS3_REQUEST(fsinfo, FSINFO3args)
HF_NFS3_REQUEST(getattr, GETATTR3args)
HF_NFS3_REQUEST(lookup, LOOKUP3args)
HF_NFS3_REQUEST(mkdir, MKDIR3args)
HF_NFS3_REQUEST(readdir, READDIR3args)
HF_NFS3_REQUEST(remove, REMOVE3args)
HF_NFS3_REQUEST(rename, RENAME3args)
HF_NFS3_REQUEST(rmdir, RMDIR3args)
HF_NFS3_REQUEST(write, WRITE3args)

static inline int rpc_mount3_mnt_async(struct rpc_context *rpc, rpc_cb callback, char *path, void *context) {
    return rpc_mount3_mnt_task(rpc, callback, path, context) ? 0 : -1;
}

static inline int rpc_pmap2_getport_async(struct rpc_context *rpc, int program, int version, int protocol,
                                          rpc_cb callback, void *context) {
    return rpc_pmap2_getport_task(rpc, program, version, protocol, callback, context) ? 0 : -1;
}

/* The library exports this function, but no installed header declares it. */
void rpc_set_timeout(struct rpc_context *rpc, int milliseconds);
#endif

/* A context without timeouts. With its defaults, libnfs 6.0.2 fails all open requests once a second:
   findings/libnfs6-times-out-at-once.sh. */
static inline struct rpc_context *hf_nfs_new_context(void) {
    struct rpc_context *rpc = rpc_init_context();
#ifdef LIBNFS_API_V2
    if (rpc) rpc_set_timeout(rpc, -1);
#endif
    return rpc;
}

/* Queues a READ. `destination` has room for the requested count, and stays valid until the callback. */
static inline int hf_nfs_read(struct rpc_context *rpc, rpc_cb callback, void *destination,
                              READ3args *arguments, void *context) {
#ifdef LIBNFS_API_V2
    return rpc_nfs3_read_task(rpc, callback, destination, arguments->count, arguments, context) ? 0 : -1;
#else
    return rpc_nfs3_read_async(rpc, callback, arguments, context);
#endif
}

/* Completes a READ in its callback, and returns how many bytes `destination` gets. libnfs 6 puts them there
   itself, and leaves the answer's data empty. */
static inline size_t hf_nfs_take_read(const READ3resok *answer, void *destination, size_t capacity) {
#ifdef LIBNFS_API_V2
    return answer->count < capacity ? answer->count : capacity;
#else
    size_t count = answer->data.data_len < capacity ? answer->data.data_len : capacity;
    if (count > 0) __builtin_memcpy(destination, answer->data.data_val, count);
    return count;
#endif
}

/* Whether a READ that the server refuses may look like a broken connection:
   findings/libnfs6-loses-read-errors.sh. */
static inline bool hf_nfs_loses_read_errors(void) {
#ifdef LIBNFS_API_V2
    return true;
#else
    return false;
#endif
}
