#pragma once
#include <stddef.h>
#include <libvirt/libvirt.h>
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

static inline void hf_libvirt_ignore_error(void *context, virErrorPtr error) { (void)context; (void)error; }

/* libvirt prints every error to standard error unless it is told not to. */
static inline void hf_libvirt_be_quiet(void) { virSetErrorFunc(NULL, hf_libvirt_ignore_error); }
