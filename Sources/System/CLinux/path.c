#define _GNU_SOURCE
#include "clinux_path.h"
#include "clinux_file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <unistd.h>

enum { LINK_LIMIT = 40, DEPTH_LIMIT = 64, ZFS_MAGIC = 0x2fc12fc1 };

/* A walk along a path. */
struct walk {
    int directory;           /* the directory that it has reached, or -1 */
    struct statx status;     /* of that directory */
    bool is_exposed;         /* another account can change that directory, or one above it */
    dev_t share;             /* the shared file system on which it has followed a link, or 0 */
    int links;
    char name[NAME_MAX + 1]; /* the present name */
    char rest[PATH_MAX];     /* what follows that name */
};

/* Asks for no times, because an NFS client would flush the file's cached writes for them. */
static int look(int directory, const char *name, struct statx *found) {
    unsigned wanted = STATX_TYPE | STATX_MODE | STATX_UID | STATX_NLINK;
    return statx(directory, name, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH, wanted, found) < 0 ? -errno : 0;
}

static dev_t device_of(const struct statx *of) { return makedev(of->stx_dev_major, of->stx_dev_minor); }
static bool is_ours(uid_t owner) { return owner == 0 || owner == geteuid(); }
static bool others_write(const struct statx *found) { return found->stx_mode & (S_IWGRP | S_IWOTH); }

static bool stays_on_share(const struct walk *walk, const struct statx *found) {
    return !walk->share || walk->share == device_of(found);
}

static uint32_t filesystem_type(int fd) {
    struct statfs found;
    return fstatfs(fd, &found) < 0 ? 0 : (uint32_t)found.f_type;
}

/* Whether other machines may write here, so that an owner proves nothing. Whoever writes the root file system
   is root anyway. */
static bool is_on_share(const struct walk *walk) {
    switch (filesystem_type(walk->directory)) {
    case EXT4_SUPER_MAGIC: case XFS_SUPER_MAGIC: case BTRFS_SUPER_MAGIC: case ZFS_MAGIC:
    case F2FS_SUPER_MAGIC: case TMPFS_MAGIC: case RAMFS_MAGIC: case OVERLAYFS_SUPER_MAGIC:
    case SQUASHFS_MAGIC: case PROC_SUPER_MAGIC: case SYSFS_MAGIC: case DEVPTS_SUPER_MAGIC:
        return false;
    }
    struct statx root;
    return look(AT_FDCWD, "/", &root) < 0 || device_of(&root) != device_of(&walk->status);
}

static int end(struct walk *walk, int result) {
    if (walk->directory >= 0) close(walk->directory);
    walk->directory = -1;
    return result;
}

/* Steps into a directory. O_DIRECTORY also triggers an automounter. */
static int enter(struct walk *walk, const char *name, int flags) {
    int from = walk->directory < 0 ? AT_FDCWD : walk->directory;
    int next = openat(from, name, flags | O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (next < 0) return -errno;
    end(walk, 0);
    walk->directory = next;
    int error = look(next, "", &walk->status);
    /* In a sticky directory, such as /tmp, nobody else can replace our entries. */
    bool is_open = others_write(&walk->status) && !(walk->status.stx_mode & S_ISVTX);
    walk->is_exposed |= is_open || !is_ours(walk->status.stx_uid);
    return error;
}

/* Another account cannot make a link of ours. But it can move one, or give it a second name, and both change
   the inode. So does `ln -sf`, right after it has made the link. */
static bool may_be_moved(const struct walk *walk, const struct stat *link) {
    if (!walk->is_exposed && !others_write(&walk->status)) return false;
    double seconds = (double)link->st_ctim.tv_sec - (double)link->st_mtim.tv_sec;
    seconds += (double)(link->st_ctim.tv_nsec - link->st_mtim.tv_nsec) / 1e9;
    return link->st_nlink != 1 || seconds > 0.1;
}

/* Reads the link behind this descriptor if it can be trusted; returns the length of its target. */
static long read_link(struct walk *walk, int fd, char *target) {
    struct stat link;
    if (fstat(fd, &link) < 0) return -errno;
    if (!S_ISLNK(link.st_mode) || !is_ours(link.st_uid)) return -HF_UNTRUSTED;
    if (is_on_share(walk)) {
        if (walk->share && walk->share != link.st_dev) return -HF_UNTRUSTED;
        walk->share = link.st_dev;
    } else if (may_be_moved(walk, &link)) {
        return -HF_UNTRUSTED;
    }
    ssize_t length = readlinkat(fd, "", target, PATH_MAX);
    return length > 0 ? length : length < 0 ? -errno : -ENOENT;
}

/* Puts the target of the link `walk->name` before the rest. Returns 1 for a link in /proc instead: only the
   kernel can follow those. */
static int expand(struct walk *walk) {
    if (++walk->links > LINK_LIMIT) return -ELOOP;
    if (filesystem_type(walk->directory) == PROC_SUPER_MAGIC)
        return walk->share || !is_ours(walk->status.stx_uid) ? -HF_UNTRUSTED : 1;
    /* With a descriptor, the link that is read is the one that was checked. */
    int fd = openat(walk->directory, walk->name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0) return -errno;
    char target[PATH_MAX];
    long length = read_link(walk, fd, target);
    close(fd);
    if (length < 0) return (int)length;
    size_t kept = strlen(walk->rest) + 1;
    if ((size_t)length + kept > sizeof walk->rest) return -ENAMETOOLONG;
    memmove(walk->rest + length, walk->rest, kept);
    memcpy(walk->rest, target, (size_t)length);
    if (target[0] != '/') return 0;
    walk->is_exposed = false;
    return enter(walk, "/", 0);
}

/* Walks on until `walk->name` is the last name, and `walk->directory` holds it. */
static int advance(struct walk *walk) {
    for (;;) {
        const char *start = walk->rest + strspn(walk->rest, "/");
        size_t length = strcspn(start, "/");
        if (length > NAME_MAX) return -ENAMETOOLONG;
        memcpy(walk->name, start, length);
        walk->name[length] = 0;
        if (length == 0) strcpy(walk->name, ".");
        memmove(walk->rest, start + length, strlen(start + length) + 1);
        if (walk->rest[strspn(walk->rest, "/")] == 0) return 0;

        int result = enter(walk, walk->name, O_NOFOLLOW);
        struct statx found;
        if (result == -ENOTDIR && look(walk->directory, walk->name, &found) == 0 && S_ISLNK(found.stx_mode))
            result = expand(walk);
        if (result == 1) result = enter(walk, walk->name, 0);
        if (result < 0) return result;
    }
}

static int begin(struct walk *walk, const char *path) {
    *walk = (struct walk){.directory = -1};
    if (!path[0]) return -ENOENT;
    if (strlen(path) >= sizeof walk->rest) return -ENAMETOOLONG;
    strcpy(walk->rest, path);
    int error = enter(walk, path[0] == '/' ? "/" : ".", 0);
    return error ? error : advance(walk);
}

/* Walks to the directory that holds the last name. */
static int find_parent(struct walk *walk, const char *path) {
    int error = begin(walk, path);
    return error ? error : stays_on_share(walk, &walk->status) ? 0 : -HF_UNTRUSTED;
}

/* Walks to the file itself; its mode in `found` is 0 if it is missing. Returns 1 as `expand` does. */
static int find_file(struct walk *walk, const char *path, bool follows, struct statx *found) {
    for (int result = begin(walk, path);; result = advance(walk)) {
        if (result < 0) return result;
        result = look(walk->directory, walk->name, found);
        if (result == -ENOENT) {
            found->stx_mode = 0;
            return stays_on_share(walk, &walk->status) ? 0 : -HF_UNTRUSTED;
        }
        if (result < 0) return result;
        if (!S_ISLNK(found->stx_mode)) break;
        result = follows ? expand(walk) : -HF_UNTRUSTED;
        if (result != 0) return result;
    }
    if (!stays_on_share(walk, found)) return -HF_UNTRUSTED;
    if (S_ISREG(found->stx_mode) || S_ISDIR(found->stx_mode)) return 0;
    /* A planted FIFO blocks for ever. A device node on a share leads to a device of this host. */
    bool is_planted = S_ISFIFO(found->stx_mode) && (walk->is_exposed || !is_ours(found->stx_uid));
    return is_planted || is_on_share(walk) ? -HF_UNTRUSTED : 0;
}

static int flags_of(unsigned how) {
    int flags = O_CLOEXEC | O_NOCTTY;
    if ((how & HF_READ) && (how & HF_WRITE)) flags |= O_RDWR;
    else if (how & HF_WRITE) flags |= O_WRONLY;
    if (how & HF_CREATE) flags |= O_CREAT;
    if (how & HF_EXCLUSIVE) flags |= O_EXCL;
    if (how & HF_DIRECT) flags |= O_DIRECT;
    if (how & HF_SYNCED) flags |= O_DSYNC;
    if (how & HF_FULLY_SYNCED) flags |= O_SYNC;
    if (how & HF_DIRECTORY) flags |= O_DIRECTORY;
    if (how & HF_NONBLOCK) flags |= O_NONBLOCK;
    if (how & HF_APPEND) flags |= O_APPEND;
    return flags;
}

static int open_name(const struct walk *walk, int flags, unsigned mode) {
    int fd;
    do fd = openat(walk->directory, walk->name, flags, (mode_t)mode);
    while (fd < 0 && errno == EINTR);
    return fd < 0 ? -errno : fd;
}

/* Opens what was a regular file, or missing, a moment ago. It may have been replaced since. */
static int open_regular(const struct walk *walk, unsigned how, unsigned mode) {
    int flags = flags_of(how) | O_NOFOLLOW;
    int fd = open_name(walk, flags | O_NONBLOCK, mode);
    /* Wait for a lease, such as a delegation of this host's NFS server. */
    if (fd == -EWOULDBLOCK) fd = open_name(walk, flags, mode);
    if (fd < 0) return fd == -ELOOP ? -HF_UNTRUSTED : fd;
    struct statx found;
    int error = look(fd, "", &found);
    if (!error && !S_ISREG(found.stx_mode)) error = -HF_UNTRUSTED;
    bool is_strict = how & (HF_REGULAR | HF_CREATE | HF_TRUNCATE);
    if (!error && is_strict && found.stx_nlink > 1 && (walk->is_exposed || others_write(&walk->status)))
        error = -HF_UNTRUSTED;
    if (!error && !(how & HF_NONBLOCK)) error = hf_set_nonblocking(fd, false);
    if (!error && (how & HF_TRUNCATE)) error = hf_truncate(fd, 0);
    if (error) close(fd);
    return error ? error : fd;
}

static int open_once(struct walk *walk, const char *path, unsigned how, unsigned mode) {
    if ((how & HF_CREATE) && (how & HF_EXCLUSIVE)) {
        int error = find_parent(walk, path);
        return error ? error : open_name(walk, flags_of(how), mode);
    }
    struct statx found;
    int result = find_file(walk, path, !(how & HF_NOFOLLOW), &found);
    if (result < 0) return result;
    bool is_regular = S_ISREG(found.stx_mode) || found.stx_mode == 0;
    if (is_regular && !(how & HF_DIRECTORY)) return open_regular(walk, how, mode);
    if (how & HF_REGULAR) return -HF_UNTRUSTED;
    /* O_DIRECTORY keeps a FIFO out that takes a directory's place meanwhile. */
    int flags = flags_of(how) | (result == 1 ? 0 : O_NOFOLLOW);
    return open_name(walk, S_ISDIR(found.stx_mode) ? (flags & ~O_CREAT) | O_DIRECTORY : flags, mode);
}

int hf_open(const char *path, unsigned how, unsigned mode) {
    struct walk walk;
    int fd = end(&walk, open_once(&walk, path, how, mode));
    /* As the kernel does, walk again if an NFS server has replaced a directory. */
    return fd == -ESTALE ? end(&walk, open_once(&walk, path, how, mode)) : fd;
}

int hf_check_path(const char *path) {
    struct walk walk;
    struct statx found;
    int result = end(&walk, find_file(&walk, path, true, &found));
    return result < 0 ? result : 0;
}

static int move(const char *from, const char *to, unsigned flags) {
    struct walk old, new = {.directory = -1};
    int error = find_parent(&old, from);
    if (!error) error = find_parent(&new, to);
    /* The glibc of XCP-ng has no renameat2(). */
    if (!error && syscall(SYS_renameat2, old.directory, old.name, new.directory, new.name, flags) < 0)
        error = -errno;
    return end(&old, end(&new, error));
}

int hf_open_program(int pid) {
    char link[32];
    snprintf(link, sizeof link, "/proc/%d/exe", pid);
    int fd = open(link, flags_of(HF_READ));
    return fd < 0 ? -errno : fd;
}

int hf_rename(const char *from, const char *to) { return move(from, to, 0); }
int hf_exchange(const char *one, const char *other) { return move(one, other, RENAME_EXCHANGE); }

int hf_unlink(const char *path) {
    struct walk walk;
    int error = find_parent(&walk, path);
    return end(&walk, error ? error : unlinkat(walk.directory, walk.name, 0) < 0 ? -errno : 0);
}

int hf_make_directory(const char *path, unsigned mode) {
    struct walk walk;
    int error = find_parent(&walk, path);
    return end(&walk, error ? error : mkdirat(walk.directory, walk.name, (mode_t)mode) < 0 ? -errno : 0);
}

int hf_make_link(const char *path, const char *target) {
    struct walk walk;
    int error = find_parent(&walk, path);
    return end(&walk, error ? error : symlinkat(target, walk.directory, walk.name) < 0 ? -errno : 0);
}

static int remove_entry(int parent, const char *name, dev_t device, int depth) {
    if (unlinkat(parent, name, AT_REMOVEDIR) == 0) return 0;
    if (errno == ENOTDIR) return unlinkat(parent, name, 0) < 0 ? -errno : 0;
    if (errno != ENOTEMPTY && errno != EEXIST) return -errno;
    if (depth == DEPTH_LIMIT) return -ELOOP;
    int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0) return -errno;
    struct statx found;
    DIR *listing = look(fd, "", &found) == 0 && device_of(&found) == device ? fdopendir(fd) : NULL;
    if (!listing) return close(fd), -EBUSY;
    /* An entry that stays makes the last call fail. */
    char inner[NAME_MAX + 1];
    while (hf_directory_next(listing, inner, sizeof inner) == 1) remove_entry(fd, inner, device, depth + 1);
    closedir(listing);
    return unlinkat(parent, name, AT_REMOVEDIR) < 0 ? -errno : 0;
}

int hf_remove_tree(const char *path) {
    struct walk walk;
    int error = find_parent(&walk, path);
    if (!error && strcmp(walk.name, "..") == 0) error = -EINVAL;
    return end(&walk, error ? error : remove_entry(walk.directory, walk.name, device_of(&walk.status), 0));
}
