/* The programs in bin of the bundle. A program can name its loader only by an absolute path.
 * This one is static, finds the tree around itself, and starts the real program with the tree's loader. */
#define _GNU_SOURCE
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

int main(int count, char **words) {
    const char *name = count > 0 ? basename(words[0]) : "holdfastd";
    char tree[PATH_MAX] = "", loader[PATH_MAX + 32], own[PATH_MAX + 32], program[PATH_MAX + 32];
    if (count < 1 || readlink("/proc/self/exe", tree, sizeof tree - 1) < 0) {
        fprintf(stderr, "%s: its own directory cannot be found: %s; is /proc mounted?\n", name, strerror(errno));
        return 71;
    }
    for (int level = 0; level < 2 && strrchr(tree, '/'); level++) *strrchr(tree, '/') = 0;
    /* The process is named after this link to the loader. */
    snprintf(loader, sizeof loader, "%s/lib/%s", tree, name);
    snprintf(own, sizeof own, "%s/bin/%s", tree, name);
    snprintf(program, sizeof program, "%s/libexec/holdfastd", tree);
    char *all[count + 5];
    all[0] = loader, all[1] = "--inhibit-cache", all[2] = "--argv0", all[3] = own, all[4] = program;
    memcpy(all + 5, words + 1, count * sizeof *words);
    execv(loader, all);
    fprintf(stderr, "%s: %s cannot be started: %s; install the package again\n", name, loader, strerror(errno));
    return 71;
}
