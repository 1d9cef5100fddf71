#!/usr/bin/env bash
# libnfs 6.0.2 reports a timeout at once for a request that follows a pause of more than a second.
#
# Versions: libnfs 6.0.2 (conda-forge), asking rpcbind 1.2.6 (Debian 12).
# Behaviour: a context from rpc_init_context() says that its timeout is 60 s. Yet about once a second,
#   rpc_service() fails every open request with RPC_STATUS_TIMEOUT. A quick test passes, a busy client loses a request
#   now and then, and a heartbeat loses all. Turning the timeout off helps; the function for that is exported, but no
#   installed header declares it. Reported by others as issue 570 of libnfs.
# Holdfast: turns the timeout off (Sources/System/CNFS/shim.h; LibraryVersionTests).
# Needs: root, Debian 12, micromamba, cc.
set -euo pipefail

seen='timeout 60000 ms, no pause: answered
timeout 60000 ms, pause 1.2 s: timed out within 1 s
timeout 60000 ms, pause 1.2 s: timed out within 1 s
timeout -1 ms, pause 1.2 s: answered'

. "$(dirname "$0")/lib/frame.bash"
install_conda libnfs=6.0.2
install_debs rpcbind=1.2.6-6+b1

cat >client.c <<'END'
#include "nfs_client.h"
#include <nfsc/libnfs-raw-portmap.h>
#include <time.h>
int rpc_get_timeout(struct rpc_context *rpc);

static void ask(struct rpc_context *rpc, int pause) {
    struct timespec start, end;
    if (pause) usleep(1200000);
    clock_gettime(CLOCK_MONOTONIC, &start);
    rpc_pmap2_null_task(rpc, note, NULL);
    serve(rpc, 1);
    clock_gettime(CLOCK_MONOTONIC, &end);
    double seconds = end.tv_sec - start.tv_sec + (end.tv_nsec - start.tv_nsec) / 1e9;
    printf("timeout %d ms, %s: %s\n", rpc_get_timeout(rpc), pause ? "pause 1.2 s" : "no pause",
           status == RPC_STATUS_SUCCESS                  ? "answered"
           : status == RPC_STATUS_TIMEOUT && seconds < 1 ? "timed out within 1 s" : "something else");
}

int main(void) {
    struct rpc_context *rpc = connect_to(111);
    ask(rpc, 0);
    ask(rpc, 1);
    ask(rpc, 1);
    rpc_set_timeout(rpc, -1);
    ask(rpc, 1);
}
END
build_nfs_client

play() {
    mount -t tmpfs none /run
    rpcbind -f &
    await_port 111
    ./client
}
compare
