#include "cbpf.h"

#include <bpf/bpf.h>
#include <bpf/libbpf.h>
#include <errno.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

/* BPF_TCX_EGRESS and BPF_F_BEFORE, which Debian 12's headers lack. */
#define TCX_EGRESS ((enum bpf_attach_type)47)
#define AS_FIRST (1U << 3)
#define HOOK(port) LIBBPF_OPTS(bpf_tc_hook, hook, .ifindex = port, .attach_point = BPF_TC_EGRESS)
#define FILTER(...) LIBBPF_OPTS(bpf_tc_opts, filter, .handle = HF_GATE_MARK, .priority = 1, __VA_ARGS__)

static const char name[] = "holdfast_gate";

/* libbpf would print each expected failure, such as a port without a filter. */
__attribute__((constructor)) static void silence(void) { libbpf_set_print(NULL); }

static int describe(int program, struct bpf_prog_info *info, uint32_t maps[2]) {
    *info = (struct bpf_prog_info){.nr_map_ids = 2, .map_ids = (uintptr_t)maps};
    uint32_t size = sizeof *info;
    return bpf_obj_get_info_by_fd(program, info, &size);
}

/* Opens the map of this type among the program's two. */
static int open_map(const uint32_t ids[2], enum bpf_map_type type) {
    for (int i = 0; i < 2; i++) {
        struct bpf_map_info info = {0};
        uint32_t size = sizeof info;
        int map = bpf_map_get_fd_by_id(ids[i]);
        if (map < 0 || (bpf_obj_get_info_by_fd(map, &info, &size) == 0 && info.type == type)) return map;
        close(map);
    }
    return -ENOENT;
}

static int take(int program, struct hf_gate *gate) {
    struct bpf_prog_info info;
    uint32_t ids[2] = {0};
    int owners = describe(program, &info, ids) ?: open_map(ids, BPF_MAP_TYPE_HASH);
    if (owners < 0) return owners;
    int map = open_map(ids, BPF_MAP_TYPE_ARRAY);
    void *state = mmap(NULL, sizeof *gate->state, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_POPULATE, map, 0);
    int error = state == MAP_FAILED ? -errno : 0;
    close(map);
    if (error) close(owners);
    if (!error) *gate = (struct hf_gate){program, info.id, owners, state};
    return error;
}

int hf_gate_set_owners(int owners, const struct hf_owner *items, int count) {
    for (int i = 0; i < count; i++) {
        int error = bpf_map_update_elem(owners, &items[i].address, &items[i].owner, BPF_ANY);
        if (error) return error;
    }
    struct hf_gate_address kept, next;
    for (void *after = NULL; bpf_map_get_next_key(owners, after, &next) == 0;) {
        int i = 0;
        while (i < count && memcmp(&items[i].address, &next, sizeof next) != 0) i++;
        int error = i < count ? 0 : bpf_map_delete_elem(owners, &next);
        if (error) return error;
        if (i < count) kept = next, after = &kept;
    }
    return 0;
}

int hf_gate_load(const void *bytes, size_t size, struct hf_gate *gate) {
    struct bpf_object *object = bpf_object__open_mem(bytes, size, NULL);
    if (!object) return -errno;
    struct bpf_program *program = bpf_object__next_program(object, NULL);
    int error = bpf_object__load(object) ?: take(bpf_program__fd(program), gate);
    if (error) bpf_object__close(object);
    return error;
}

int hf_gate_adopt(uint32_t id, struct hf_gate *gate) {
    int program = bpf_prog_get_fd_by_id(id);
    int error = program < 0 ? program : take(program, gate);
    if (error && program >= 0) close(program);
    return error;
}

static bool is_gate(uint32_t id) {
    struct bpf_prog_info info;
    uint32_t maps[2];
    int program = bpf_prog_get_fd_by_id(id);
    if (program < 0) return false;
    bool found = describe(program, &info, maps) == 0 && strcmp(info.name, name) == 0;
    close(program);
    return found;
}

uint32_t hf_gate_on(int port) {
    uint32_t ids[64], count = 64;
    if (bpf_prog_query(port, TCX_EGRESS, 0, NULL, ids, &count) == 0) {
        for (uint32_t i = 0; i < count; i++)
            if (is_gate(ids[i])) return ids[i];
        return 0;
    }
    HOOK(port);
    FILTER();
    return bpf_tc_query(&hook, &filter) == 0 && is_gate(filter.prog_id) ? filter.prog_id : 0;
}

int hf_gate_attach(const struct hf_gate *gate, int port) {
    int error = bpf_prog_attach(gate->program, port, TCX_EGRESS, AS_FIRST);
    if (error != -EINVAL) return error;
    HOOK(port);
    FILTER(.prog_fd = gate->program, .flags = BPF_TC_F_REPLACE);
    /* An ingress queue has the place of clsact, and would take the filter for its own direction. */
    struct hf_queue queues[1024];
    for (int i = hf_queues(queues, 1024); i-- > 0;)
        if (i < 1024 && queues[i].port == port && strcmp(queues[i].kind, "ingress") == 0) return -EBUSY;
    error = bpf_tc_hook_create(&hook);
    return error && error != -EEXIST ? error : bpf_tc_attach(&hook, &filter);
}

void hf_gate_detach(uint32_t id, int port) {
    int program = bpf_prog_get_fd_by_id(id);
    if (program < 0) return;
    HOOK(port);
    FILTER();
    if (bpf_prog_detach2(program, port, TCX_EGRESS) != 0) bpf_tc_detach(&hook, &filter);
    close(program);
}
