#pragma once
#include <libmount/libmount.h>
#include <sys/sysmacros.h>

/* Swift cannot call the macros `major` and `minor`. */
static inline unsigned hf_mount_major(struct libmnt_fs *mount) { return major(mnt_fs_get_devno(mount)); }
static inline unsigned hf_mount_minor(struct libmnt_fs *mount) { return minor(mnt_fs_get_devno(mount)); }
