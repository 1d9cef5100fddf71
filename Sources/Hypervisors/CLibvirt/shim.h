#pragma once
#include <stddef.h>
#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>

/* The casts of callbacks and the macros with casts are C's business. */

/* Has `changed` called for each change of a domain's life; the number of the registration, or -1. */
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
