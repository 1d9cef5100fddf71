#define _GNU_SOURCE
#include "clinux_process.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pthread.h>
#include <pwd.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <linux/close_range.h>
#include <sys/prctl.h>
#include <unistd.h>

static int open_pidfd(int32_t pid) {
    long fd = syscall(SYS_pidfd_open, pid, 0);
    return fd < 0 ? -errno : (int)fd;
}

int hf_pidfd_signal(int pidfd, int signal) {
    return syscall(SYS_pidfd_send_signal, pidfd, signal, NULL, 0) < 0 ? -errno : 0;
}

int hf_reap(int32_t pid, int32_t *status) {
    int found = 0;
    pid_t result;
    do {
        result = waitpid(pid, &found, WNOHANG);
    } while (result < 0 && errno == EINTR);
    if (result < 0) return -errno;
    *status = found;
    return result == pid;
}

int hf_signal_child(int32_t pid, int signal) {
    siginfo_t found;
    if (waitid(P_PID, (id_t)pid, &found, WEXITED | WNOHANG | WNOWAIT) < 0) return -errno;
    return kill(pid, signal) < 0 ? -errno : 0;
}

void hf_wait_for_child(int32_t pid) {
    while (waitpid(pid, NULL, 0) < 0 && errno == EINTR) {}
}

int32_t hf_own_pid(void) { return getpid(); }
uint32_t hf_own_user(void) { return geteuid(); }

/* The first PID namespace has a fixed inode number (PROC_PID_INIT_INO of include/linux/proc_ns.h). */
int hf_in_pid_namespace(void) {
    struct stat found;
    if (stat("/proc/self/ns/pid", &found) < 0) return -errno;
    return found.st_ino != 0xEFFFFFFCu;
}

int hf_signalfd_create(void) {
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGTERM), sigaddset(&set, SIGINT), sigaddset(&set, SIGHUP);
    int error = pthread_sigmask(SIG_BLOCK, &set, NULL);
    if (error) return -error;
    int fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
    return fd < 0 ? -errno : fd;
}

int hf_signalfd_read(int fd) {
    struct signalfd_siginfo information;
    ssize_t result;
    do {
        result = read(fd, &information, sizeof information);
    } while (result < 0 && errno == EINTR);
    if (result < 0) return -errno;
    return (int)information.ssi_signo;
}

void hf_ignore_broken_pipes(void) { signal(SIGPIPE, SIG_IGN); }

/* Marks every descriptor above 2 as close-on-exec. Before Linux 5.11 that takes one call for each. */
static int close_others_on_exec(void) {
    if (syscall(SYS_close_range, 3u, ~0u, CLOSE_RANGE_CLOEXEC) == 0) return 0;
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) < 0) return errno;
    for (rlim_t fd = 3; fd < limit.rlim_cur; fd++) fcntl((int)fd, F_SETFD, FD_CLOEXEC);
    return 0;
}

int hf_become(uint32_t user, uint32_t group) {
    bool failed = setgroups(0, NULL) < 0 || setresgid(group, group, group) < 0 ||
                  setresuid(user, user, user) < 0 || prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0;
    return failed ? -errno : 0;
}

bool hf_find_user(const char *name, uint32_t *user, uint32_t *group) {
    struct passwd entry, *found = NULL;
    char texts[4096];
    if (getpwnam_r(name, &entry, texts, sizeof texts, &found) != 0 || !found) return false;
    *user = entry.pw_uid;
    *group = entry.pw_gid;
    return true;
}

#ifndef SYS_faccessat2
#define SYS_faccessat2 439
#endif

struct access_question { uid_t user; gid_t group; const char *path; int mode, result; };

/* Plain system calls change this thread alone, and it ends afterwards. The C library would change all. */
static void *ask_access(void *context) {
    struct access_question *ask = context;
    struct passwd entry, *found = NULL;
    char texts[4096];
    gid_t groups[256] = {ask->group};
    int count = 256;
    if (getpwuid_r(ask->user, &entry, texts, sizeof texts, &found) != 0 || !found
        || getgrouplist(entry.pw_name, ask->group, groups, &count) < 0) count = 1;
    /* Only the ids for files change. With another real id, that user could send this process signals. */
    if (syscall(SYS_setgroups, count, groups) < 0) return NULL;
    syscall(SYS_setfsgid, ask->group);
    syscall(SYS_setfsuid, ask->user);
    if (syscall(SYS_faccessat2, AT_FDCWD, ask->path, ask->mode, AT_EACCESS) < 0 && errno != ENOSYS)
        ask->result = -errno;
    return NULL;
}

int hf_access_as(uint32_t user, uint32_t group, const char *path, int mode) {
    if (user == 0 || user == getuid()) return access(path, mode) < 0 ? -errno : 0;
    struct access_question ask = {user, group, path, mode, 0};
    pthread_t thread;
    if (pthread_create(&thread, NULL, ask_access, &ask) == 0) pthread_join(thread, NULL);
    return ask.result;
}

void hf_use_files_as(uint32_t user, uint32_t group) {
    syscall(SYS_setfsgid, group);
    syscall(SYS_setfsuid, user);
}

void hf_use_files_as_self(void) { hf_use_files_as(geteuid(), getegid()); }

/* Runs in the forked child of a threaded program, so only async-signal-safe calls are allowed. */
static void run_child(const struct hf_spawn *spawn, int report) {
    int error = 0;
    int null = open("/dev/null", O_RDWR | O_CLOEXEC);
    int count = 3 + spawn->extra_count, wanted[count];
    wanted[0] = spawn->standard_input, wanted[1] = spawn->standard_output, wanted[2] = spawn->standard_error;
    for (int index = 3; index < count; index++) wanted[index] = spawn->extras[index - 3];
    if (spawn->new_session) setsid();
    if (spawn->cgroup >= 0) {
        int processes = openat(spawn->cgroup, "cgroup.procs", O_WRONLY | O_CLOEXEC);
        if (processes < 0 || write(processes, "0", 1) < 0) error = errno;
    }
    /* Move the descriptors out of the way first, then into place. */
    int moved = fcntl(report, F_DUPFD_CLOEXEC, count);
    if (moved >= 0) report = moved;
    for (int index = 0; index < count && !error; index++) {
        wanted[index] = fcntl(wanted[index] < 0 ? null : wanted[index], F_DUPFD_CLOEXEC, count);
        if (wanted[index] < 0) error = errno;
    }
    if (!error) error = close_others_on_exec();
    for (int index = 0; index < count && !error; index++) {
        if (dup2(wanted[index], index) < 0) error = errno;
    }
    if (!error && spawn->changes_user) error = -hf_become(spawn->user, spawn->group);
    if (!error) {
        sigset_t none;
        sigemptyset(&none);
        sigprocmask(SIG_SETMASK, &none, NULL);
        signal(SIGPIPE, SIG_DFL);
        execve(spawn->path, spawn->arguments, spawn->environment ? spawn->environment : environ);
        error = errno;
    }
    if (write(report, &error, sizeof error) < 0) _exit(126);
    _exit(127);
}

int32_t hf_spawn_process(const struct hf_spawn *spawn, int *pidfd) {
    int report[2];
    if (pipe2(report, O_CLOEXEC) < 0) return -errno;
    pid_t child = fork();
    if (child < 0) {
        int error = errno;
        close(report[0]), close(report[1]);
        return -error;
    }
    if (child == 0) run_child(spawn, report[1]);
    /* The parent does this, because the child may wait long for its first turn. */
    if (spawn->urgent) sched_setscheduler(child, SCHED_RR, &(struct sched_param){.sched_priority = 1});
    close(report[1]);
    int error = 0;
    ssize_t got;
    do {
        got = read(report[0], &error, sizeof error);
    } while (got < 0 && errno == EINTR);
    close(report[0]);
    if (got == (ssize_t)sizeof error) {
        while (waitpid(child, NULL, 0) < 0 && errno == EINTR) {}
        return -error;
    }
    *pidfd = open_pidfd(child);
    return child;
}
