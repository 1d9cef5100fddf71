/* The calls that open or change a file by its path (docs/internals/decisions/0310-one-file-layer.md).

   Each walks the path itself, one directory descriptor at a time, and follows a link only if no other account
   could have planted it. Otherwise it fails with HF_UNTRUSTED. */
#pragma once

/* An error number beyond those of Linux. */
enum { HF_UNTRUSTED = 1000 };

/* `how` is a set of HF_READ and the like. */
int hf_open(const char *path, unsigned how, unsigned mode);
/* Opens for reading the file that a process runs, also one of another account. That account may have
   chosen the file, but it is a regular one. */
int hf_open_program(int pid);

/* These act on the last name itself, also if it is a link. */
int hf_rename(const char *from, const char *to);
/* Swaps two names in one step. */
int hf_exchange(const char *one, const char *other);
int hf_unlink(const char *path);
int hf_make_directory(const char *path, unsigned mode);
int hf_make_link(const char *path, const char *target);
/* Removes a file, or a directory with all that is in it on the same file system. It allocates. */
int hf_remove_tree(const char *path);

/* Walks `path` as hf_open would, but does not open the file: 0, -HF_UNTRUSTED, or another error. */
int hf_check_path(const char *path);
