#pragma once
#include <stdlib.h>
#include <string.h>
#include <libvirt/libvirt.h>
#include <libvirt/libvirt-qemu.h>
#include <libvirt/virterror.h>

/* Swift cannot cast callbacks or use macros with casts, so these wrappers do. */

/* Registers `changed` for domain lifecycle events. Returns the callback id, or -1. */
static inline int hf_libvirt_watch(
    virConnectPtr connection, virConnectDomainEventCallback changed, void *context, virFreeCallback release
) {
    return virConnectDomainEventRegisterAny(
        connection, NULL, VIR_DOMAIN_EVENT_ID_LIFECYCLE, VIR_DOMAIN_EVENT_CALLBACK(changed), context, release
    );
}

/* Other events go to the lifecycle callback too, under these event numbers. */
enum {
    HF_LIBVIRT_CHANGED = 1000, HF_LIBVIRT_DISK_ERROR, HF_LIBVIRT_POWER_BUTTON, HF_LIBVIRT_RESET,
    HF_LIBVIRT_DISK_PAUSE, HF_LIBVIRT_WATCHDOG
};

struct hf_libvirt_relay {
    virConnectDomainEventCallback changed;
    void *context;
    virFreeCallback release;
};

static inline void hf_libvirt_relay(virConnectPtr c, virDomainPtr d, int event, void *opaque) {
    struct hf_libvirt_relay *relay = opaque;
    relay->changed(c, d, event, 0, relay->context);
}

static inline void hf_libvirt_on_device(virConnectPtr c, virDomainPtr d, const char *alias, void *relay) {
    hf_libvirt_relay(c, d, HF_LIBVIRT_CHANGED, relay);
}

static inline void hf_libvirt_on_job(
    virConnectPtr c, virDomainPtr d, const char *disk, int type, int status, void *relay
) {
    hf_libvirt_relay(c, d, HF_LIBVIRT_CHANGED, relay);
}

static inline void hf_libvirt_on_error(
    virConnectPtr c, virDomainPtr d, const char *path, const char *alias, int action, const char *reason,
    void *opaque
) {
    struct hf_libvirt_relay *relay = opaque;
    int event = action == VIR_DOMAIN_EVENT_IO_ERROR_PAUSE ? HF_LIBVIRT_DISK_PAUSE : HF_LIBVIRT_DISK_ERROR;
    /* The detail says whether the disk is full. */
    relay->changed(c, d, event, reason && __builtin_strcmp(reason, "enospc") == 0, relay->context);
}

static inline void hf_libvirt_end_relay(void *opaque) {
    struct hf_libvirt_relay *relay = opaque;
    relay->release(relay->context);
    free(relay);
}

/* Registers `changed` for device, block job or I/O error events. `release` is called in any case. */
static inline void hf_libvirt_watch_also(
    virConnectPtr connection, virDomainEventID id, virConnectDomainEventCallback changed, void *context,
    virFreeCallback release
) {
    struct hf_libvirt_relay *relay = malloc(sizeof *relay);
    if (!relay) return release(context);
    *relay = (struct hf_libvirt_relay){changed, context, release};
    virConnectDomainEventGenericCallback callback =
        id == VIR_DOMAIN_EVENT_ID_IO_ERROR_REASON ? VIR_DOMAIN_EVENT_CALLBACK(hf_libvirt_on_error)
        : id == VIR_DOMAIN_EVENT_ID_BLOCK_JOB_2 ? VIR_DOMAIN_EVENT_CALLBACK(hf_libvirt_on_job)
                                                : VIR_DOMAIN_EVENT_CALLBACK(hf_libvirt_on_device);
    if (virConnectDomainEventRegisterAny(connection, NULL, id, callback, relay, hf_libvirt_end_relay) < 0)
        hf_libvirt_end_relay(relay);
}

static inline void hf_libvirt_on_power(
    virConnectPtr c, virDomainPtr d, const char *event, long long seconds, unsigned micros,
    const char *details, void *relay
) {
    int kind = strcmp(event, "RESET") == 0 ? HF_LIBVIRT_RESET
        : strcmp(event, "WATCHDOG") == 0   ? HF_LIBVIRT_WATCHDOG
                                           : HF_LIBVIRT_POWER_BUTTON;
    hf_libvirt_relay(c, d, kind, relay);
}

/* Registers `changed` for QEMU's events of the buttons and the watchdog. `release` is called in any case. */
static inline void hf_libvirt_watch_power(
    virConnectPtr connection, virConnectDomainEventCallback changed, void *context, virFreeCallback release
) {
    struct hf_libvirt_relay *relay = malloc(sizeof *relay);
    if (!relay) return release(context);
    *relay = (struct hf_libvirt_relay){changed, context, release};
    if (virConnectDomainQemuMonitorEventRegister(
            connection, NULL, "^(POWERDOWN|RESET|WATCHDOG)$", hf_libvirt_on_power, relay,
            hf_libvirt_end_relay,
            VIR_CONNECT_DOMAIN_QEMU_MONITOR_EVENT_REGISTER_REGEX
        ) < 0)
        hf_libvirt_end_relay(relay);
}

static inline void hf_libvirt_ignore_error(void *context, virErrorPtr error) { (void)context; (void)error; }

/* libvirt prints every error to standard error unless it is told not to. */
static inline void hf_libvirt_be_quiet(void) { virSetErrorFunc(NULL, hf_libvirt_ignore_error); }
