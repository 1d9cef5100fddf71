/* Stands in for the kernel's iSCSI initiator in the lab's hosts, whose kernel has none.

   Preloaded into holdfast-manager, it passes each SG_IO on the block device DEVICE to the unit URL, through
   libiscsi. Like the kernel's session, it has one initiator name for each host, and another
   session id after a reboot. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <scsi/sg.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/time.h>

#include <iscsi/iscsi.h>
#include <iscsi/scsi-lowlevel.h>

static struct iscsi_context *session;
static int lun;

static void log_out(void) {
    iscsi_destroy_context(session);
    session = NULL;
}

static void log_in(void) {
    char name[128];
    snprintf(name, sizeof name, "iqn.2026-01.invalid.holdfast:%s", getenv("HOLDFAST_LAB_HOST"));
    session = iscsi_create_context(name);
    struct iscsi_url *url = iscsi_parse_full_url(session, URL);
    char path[256];
    unsigned boot = 0;
    snprintf(path, sizeof path, "%s/boot_id", getenv("HOLDFAST_LAB_SELF"));
    FILE *file = fopen(path, "r");
    if (!file || fscanf(file, "%6x", &boot) != 1) abort();
    fclose(file);
    iscsi_set_isid_random(session, boot, 0);
    iscsi_set_session_type(session, ISCSI_SESSION_NORMAL);
    iscsi_set_noautoreconnect(session, 1);
    iscsi_set_timeout(session, 60);
    lun = url->lun;
    int failed = iscsi_connect_sync(session, url->portal) || iscsi_login_sync(session);
    iscsi_destroy_url(url);
    if (failed) log_out();
}

/* Returns whether the unit has answered. */
static int pass(sg_io_hdr_t *io) {
    if (!session) log_in();
    if (!session) return 0;
    int sends = io->dxfer_direction == SG_DXFER_TO_DEV;
    int direction = sends ? SCSI_XFER_WRITE : io->dxfer_len ? SCSI_XFER_READ : SCSI_XFER_NONE;
    struct scsi_task *task = scsi_create_task(io->cmd_len, io->cmdp, direction, io->dxfer_len);
    struct iscsi_data data = {io->dxfer_len, io->dxferp};
    int answered =
        iscsi_scsi_command_sync(session, lun, task, sends ? &data : NULL) && (unsigned)task->status < 256;
    if (!answered) log_out();
    io->status = task->status;
    if (answered && task->status == SCSI_STATUS_CHECK_CONDITION) {
        memcpy(io->sbp, (unsigned char[]){0x72, task->sense.key, task->sense.ascq >> 8}, 3);
    } else if (answered && task->datain.size > 0) {
        memcpy(io->dxferp, task->datain.data, task->datain.size);
        io->resid = io->dxfer_len - task->datain.size;
    }
    scsi_free_scsi_task(task);
    return answered;
}

int ioctl(int fd, unsigned long request, ...) {
    static pthread_mutex_t turn = PTHREAD_MUTEX_INITIALIZER;
    va_list rest;
    va_start(rest, request);
    void *argument = va_arg(rest, void *);
    va_end(rest);
    struct stat own, device;
    if (request != SG_IO || fstat(fd, &own) || stat(DEVICE, &device) || own.st_rdev != device.st_rdev)
        return ((int (*)(int, unsigned long, void *))dlsym(RTLD_NEXT, "ioctl"))(fd, request, argument);
    pthread_mutex_lock(&turn);
    /* The target ends a session whose pings nobody answers, so the first try may meet a closed one. */
    int answered = pass(argument) || pass(argument);
    pthread_mutex_unlock(&turn);
    errno = EIO;
    return answered ? 0 : -1;
}
