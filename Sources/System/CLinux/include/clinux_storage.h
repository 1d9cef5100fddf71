/* What shutting a host out of its disks needs from the kernel. */
#pragma once
#include "clinux_network.h"

#include <stddef.h>
#include <stdint.h>

enum { HF_SENSE_BYTES = 32 };

/* ioctl(SG_IO): sends one SCSI command, and returns its SCSI status; -EIO if the path failed.
   `data` is sent or filled. `*count` is its size, and afterwards the number of bytes that were moved.
   `sense` has HF_SENSE_BYTES. */
int hf_scsi_command(int fd, const uint8_t *command, size_t command_count, bool sends, uint8_t *data,
                    size_t *count, uint8_t *sense, unsigned milliseconds);

/* Sends one IPv4 datagram from an address that this host does not have. Needs CAP_NET_RAW. */
int hf_send_as(const struct hf_address *from, const struct hf_address *to, const uint8_t *bytes,
               size_t count);
