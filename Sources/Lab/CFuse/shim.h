#pragma once
#define FUSE_USE_VERSION 35
#include <fuse3/fuse_lowlevel.h>

/* In libfuse 3.17 this function is a macro, which Swift cannot import. */
static inline struct fuse_session *hf_fuse_session_new(struct fuse_args *arguments,
                                                       const struct fuse_lowlevel_ops *operations,
                                                       void *context) {
    return fuse_session_new(arguments, operations, sizeof *operations, context);
}
