/* Processes, signals, credentials. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* pidfd_send_signal(2). */
int hf_pidfd_signal(int pidfd, int signal);
/* waitpid with WNOHANG: 1 = ended (status in `status`), 0 = still runs. */
int hf_reap(int32_t pid, int32_t *status);
/* kill(2), unless `pid` is no longer a child of this process. For kernels without pidfds. */
int hf_signal_child(int32_t pid, int signal);
/* waitpid without a time limit. */
void hf_wait_for_child(int32_t pid);
int32_t hf_own_pid(void);
uint32_t hf_own_user(void);
/* Whether this process is outside the machine's initial PID namespace: 1, 0, or -errno. */
int hf_in_pid_namespace(void);
/* Blocks SIGTERM, SIGINT and SIGHUP in the whole process and gives a signalfd for them. */
int hf_signalfd_create(void);
/* The next signal's number; -EAGAIN when there is none. */
int hf_signalfd_read(int fd);
/* SIGPIPE is ignored from now on. */
void hf_ignore_broken_pipes(void);

/* A child process. */
struct hf_spawn {
    const char *path;
    char *const *arguments;   /* ends with NULL */
    char *const *environment; /* ends with NULL; NULL for the parent's */
    int32_t standard_input;   /* descriptor, -1 for /dev/null */
    int32_t standard_output;
    int32_t standard_error;
    int32_t cgroup;           /* descriptor of a cgroup v2 directory to start in, -1 for the parent's */
    bool new_session;
    bool urgent;              /* run with the lowest real-time priority, if that is permitted */
    const int32_t *extras;    /* descriptors that become 3, 4 and so on */
    int32_t extra_count;
    bool changes_user;        /* become `user` and `group`, without any other group or privilege */
    uint32_t user, group;
};
/* Makes the process this user, with no other group and no way back; returns 0 or -errno. */
int hf_become(uint32_t user, uint32_t group);
/* Asks as this user whether `path` allows `mode` (of access(2)), and opens nothing; returns 0 or -errno. */
int hf_access_as(uint32_t user, uint32_t group, const char *path, int mode);
/* Makes the calling thread use files as this user and group; see setfsuid(2). */
void hf_use_files_as(uint32_t user, uint32_t group);
/* Makes the calling thread use files with the ids of its process again. */
void hf_use_files_as_self(void);
/* Looks an account up; the corresponding C function is getpwnam_r. */
bool hf_find_user(const char *name, uint32_t *user, uint32_t *group);

/* Forks and executes; every other descriptor is closed in the child, all signals are unblocked. Returns
   the pid, and a pidfd in `pidfd`. -errno also when the program could not be executed. */
int32_t hf_spawn_process(const struct hf_spawn *spawn, int *pidfd);
