#include "cbpf.h"

#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/if.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/pkt_sched.h>
#include <linux/rtnetlink.h>
#include <stdio.h>

enum { BUFFER_SIZE = 32768 };

struct list {
    void *items;
    int room, count;
};

/* Sends the request in `buffer`, and gives each answer to `take`. */
static int ask(int bus, char *buffer, mnl_cb_t take, struct list *list) {
    struct mnl_socket *socket = mnl_socket_open2(bus, SOCK_CLOEXEC);
    if (!socket) return -errno;
    ssize_t result = mnl_socket_sendto(socket, buffer, ((struct nlmsghdr *)buffer)->nlmsg_len);
    while (result > 0 && (result = mnl_socket_recvfrom(socket, buffer, BUFFER_SIZE)) > 0)
        result = mnl_cb_run(buffer, result, 0, 0, take, list);
    int error = result < 0 ? -errno : 0;
    mnl_socket_close(socket);
    return error;
}

static int dump(int type, size_t header_size, mnl_cb_t take, void *items, int room) {
    char buffer[BUFFER_SIZE] __attribute__((aligned(8)));
    for (int tries = 8;; tries--) {
        struct nlmsghdr *request = mnl_nlmsg_put_header(buffer);
        request->nlmsg_type = type;
        request->nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
        mnl_nlmsg_put_extra_header(request, header_size);
        struct list list = {items, room, 0};
        int error = ask(NETLINK_ROUTE, buffer, take, &list);
        /* A guest's port that comes or goes interrupts the list. */
        if (error != -EINTR || !tries) return error ?: list.count;
    }
}

static int take_link(const struct nlmsghdr *message, void *context) {
    struct list *list = context;
    const struct ifinfomsg *header = mnl_nlmsg_get_payload(message);
    struct hf_link link = {.index = header->ifi_index, .is_loopback = header->ifi_flags & IFF_LOOPBACK};
    const struct nlattr *field, *inner;
    mnl_attr_for_each(field, message, sizeof *header) {
        int type = mnl_attr_get_type(field);
        if (type == IFLA_IFNAME) snprintf(link.name, sizeof link.name, "%s", mnl_attr_get_str(field));
        if (type == IFLA_LINK_NETNSID) link.leads_elsewhere = true;
        if (type == IFLA_ADDRESS && mnl_attr_get_payload_len(field) == 6)
            for (int i = 0; i < 6; i++)
                link.address = link.address << 8 | ((uint8_t *)mnl_attr_get_payload(field))[i];
        if (type != IFLA_LINKINFO) continue;
        mnl_attr_for_each_nested(inner, field) {
            if (mnl_attr_get_type(inner) == IFLA_INFO_KIND)
                snprintf(link.kind, sizeof link.kind, "%s", mnl_attr_get_str(inner));
        }
    }
    if (list->count < list->room) ((struct hf_link *)list->items)[list->count] = link;
    list->count++;
    return MNL_CB_OK;
}

static int take_queue(const struct nlmsghdr *message, void *context) {
    struct list *list = context;
    const struct tcmsg *header = mnl_nlmsg_get_payload(message);
    struct hf_queue queue = {.port = header->tcm_ifindex};
    const struct nlattr *field;
    mnl_attr_for_each(field, message, sizeof *header) {
        int type = mnl_attr_get_type(field);
        if (type == TCA_KIND) snprintf(queue.kind, sizeof queue.kind, "%s", mnl_attr_get_str(field));
        if (type == TCA_STATS)
            __builtin_memcpy(&queue.packet_count,
                             (char *)mnl_attr_get_payload(field) + offsetof(struct tc_stats, qlen), 4);
    }
    if (list->count < list->room) ((struct hf_queue *)list->items)[list->count] = queue;
    list->count++;
    return MNL_CB_OK;
}

int hf_links(struct hf_link *links, int room) {
    return dump(RTM_GETLINK, sizeof(struct ifinfomsg), take_link, links, room);
}

int hf_queues(struct hf_queue *queues, int room) {
    return dump(RTM_GETQDISC, sizeof(struct tcmsg), take_queue, queues, room);
}

bool hf_has_chain(int family, const char *table, const char *chain) {
    char buffer[BUFFER_SIZE] __attribute__((aligned(8)));
    struct nlmsghdr *request = mnl_nlmsg_put_header(buffer);
    request->nlmsg_type = NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETCHAIN;
    request->nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK;
    ((struct nfgenmsg *)mnl_nlmsg_put_extra_header(request, sizeof(struct nfgenmsg)))->nfgen_family = family;
    mnl_attr_put_strz(request, NFTA_CHAIN_TABLE, table);
    mnl_attr_put_strz(request, NFTA_CHAIN_NAME, chain);
    return ask(NETLINK_NETFILTER, buffer, NULL, NULL) == 0;
}
