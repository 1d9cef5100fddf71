/* What freeing the NFSv3 locks of a dead host needs from the kernel. */
#pragma once
#include "clinux_network.h"

#include <stddef.h>
#include <stdint.h>

/* Sends one IPv4 datagram from an address that this host does not have. Needs CAP_NET_RAW. */
int hf_send_as(const struct hf_address *from, const struct hf_address *to, const uint8_t *bytes,
               size_t count);
