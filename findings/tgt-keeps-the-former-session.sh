#!/usr/bin/env bash
# tgt keeps a former iSCSI session alive if the new login skips the security stage, as libiscsi does without CHAP.
#
# Versions: tgt 1.0.85 and libiscsi 1.19.0 (Debian 12).
# Behaviour: a login with the initiator name and ISID of an existing session must end that session (RFC 7143, 6.3.5).
#   Initiators rely on this to cancel the writes of a connection that they gave up. Here both sessions live on, and a
#   write of the former one replaces newer data. If the initiator has any CHAP user set, the former session ends,
#   although the target asks for no CHAP.
# Holdfast: always sets a user (ISCSIConnection.swift; LateWriteTests; docs/internals/decisions/0011-late-writes-over-iscsi.md).
# Needs: root, Debian 12, cc.
set -euo pipefail

seen='without a user: the former session wrote; the block holds "old"
with a user: the former session is gone; the block holds "new"'

. "$(dirname "$0")/lib/frame.bash"
install_debs tgt=1:1.0.85-1+deb12u1 libiscsi-dev=1.19.0-3 libiscsi7=1.19.0-3

cat >client.c <<'END'
#include <iscsi/iscsi.h>
#include <iscsi/scsi-lowlevel.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct iscsi_context *log_in(int has_user) {
    struct iscsi_context *session = iscsi_create_context("iqn.2026-01.com.example:host");
    iscsi_set_targetname(session, "iqn.2026-01.com.example:disk");
    iscsi_set_session_type(session, ISCSI_SESSION_NORMAL);
    iscsi_set_noautoreconnect(session, 1);
    iscsi_set_isid_random(session, 1, has_user);
    if (has_user) iscsi_set_initiator_username_pwd(session, "anybody", "never asked for");
    if (iscsi_full_connect_sync(session, "127.0.0.1", 1) != 0) exit(puts(iscsi_get_error(session)));
    return session;
}

static int writes(struct iscsi_context *session, const char *text) {
    static unsigned char block[512];
    strcpy((char *)block, text);
    struct scsi_task *task = iscsi_write16_sync(session, 1, 0, block, 512, 512, 0, 0, 1, 0, 0);
    return task && task->status == SCSI_STATUS_GOOD;
}

int main(void) {
    signal(SIGPIPE, SIG_IGN);
    for (int has_user = 0; has_user < 2; has_user++) {
        struct iscsi_context *former = log_in(has_user), *current = log_in(has_user);
        if (!writes(current, "new")) return 1;
        const char *fate = writes(former, "old") ? "wrote" : "is gone";
        struct scsi_task *block = iscsi_read16_sync(current, 1, 0, 512, 512, 0, 0, 0, 0, 0);
        printf("%s a user: the former session %s; the block holds \"%s\"\n", has_user ? "with" : "without", fate,
               block->datain.data);
    }
}
END
cc -o client client.c -Iroot/usr/include -L"$libraries" -liscsi

play() {
    mount -t tmpfs none /run
    truncate -s 1M disk
    tgtd -f --iscsi portal=127.0.0.1:3260 >&2 &
    await_port 3260
    until tgtadm --mode system --op show >&2; do sleep 0.1; done
    tgtadm --mode target --op new --tid 1 -T iqn.2026-01.com.example:disk
    tgtadm --mode logicalunit --op new --tid 1 --lun 1 -b disk
    tgtadm --mode target --op bind --tid 1 -I ALL
    ./client
}
compare
