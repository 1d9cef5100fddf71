/* What mirrors, and freeing the NFSv3 locks of a dead host, need from the kernel. */
#pragma once
#include "clinux_network.h"

#include <stddef.h>
#include <stdint.h>

/* Sends one IPv4 datagram from an address that this host does not have. Needs CAP_NET_RAW. */
int hf_send_as(const struct hf_address *from, const struct hf_address *to, const uint8_t *bytes,
               size_t count);

/* Zeroes a range of a block device: BLKZEROOUT. */
int hf_zero_blocks(int fd, uint64_t offset, uint64_t count);

/* The requests for a link of DRBD 8.4, by their numbers in its netlink interface. */
enum { HF_DRBD_CONNECT = 10, HF_DRBD_CHANGE_LINK = 29 };

/* The times of a link, as drbdsetup(8) takes them. */
struct hf_drbd_times {
    uint32_t connect_interval, ping_interval, ping_timeout, timeout, ko_count;
};

/* Sets a link up, with protocol C and HMAC-SHA-256.
   Returns 0, -errno, or the absolute value of DRBD's error. */
int hf_drbd_link(int request, const char *resource, const struct hf_address *own,
                 const struct hf_address *peer, const char *secret, struct hf_drbd_times times);
