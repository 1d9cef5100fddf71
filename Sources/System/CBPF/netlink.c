#include "cbpf.h"

#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/if.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/pkt_sched.h>
#include <linux/rtnetlink.h>
#include <stdio.h>
#include <string.h>

enum { BUFFER_SIZE = 32768 };

struct list {
    void *items;
    int room, count;
};

/* Sends the request in `buffer`, and gives each answer to `take`. */
static int ask(int bus, char *buffer, mnl_cb_t take, void *context) {
    struct mnl_socket *socket = mnl_socket_open2(bus, SOCK_CLOEXEC);
    if (!socket) return -errno;
    ssize_t result = mnl_socket_sendto(socket, buffer, ((struct nlmsghdr *)buffer)->nlmsg_len);
    while (result > 0 && (result = mnl_socket_recvfrom(socket, buffer, BUFFER_SIZE)) > 0)
        result = mnl_cb_run(buffer, result, 0, 0, take, context);
    int error = result < 0 ? -errno : 0;
    mnl_socket_close(socket);
    return error;
}

static int add(struct list *list, const void *item, size_t size) {
    if (list->count < list->room) memcpy((char *)list->items + size * list->count, item, size);
    list->count++;
    return MNL_CB_OK;
}

static int dump(int type, size_t header_size, int space, mnl_cb_t take, void *items, int room) {
    char buffer[BUFFER_SIZE] __attribute__((aligned(8)));
    for (int tries = 64;; tries--) {
        struct nlmsghdr *request = mnl_nlmsg_put_header(buffer);
        request->nlmsg_type = type;
        request->nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
        mnl_nlmsg_put_extra_header(request, header_size);
        if (space >= 0) mnl_attr_put_u32(request, IFLA_TARGET_NETNSID, space);
        /* Statistics are most of an answer. */
        if (type == RTM_GETLINK) mnl_attr_put_u32(request, IFLA_EXT_MASK, RTEXT_FILTER_SKIP_STATS);
        struct list list = {items, room, 0};
        int error = ask(NETLINK_ROUTE, buffer, take, &list);
        /* A guest's port that comes or goes interrupts the list. */
        if (error != -EINTR || !tries) return error ?: list.count;
    }
}

static int take_link(const struct nlmsghdr *message, void *list) {
    const struct ifinfomsg *header = mnl_nlmsg_get_payload(message);
    struct hf_link link = {.index = header->ifi_index, .space = -1};
    link.is_loopback = header->ifi_flags & IFF_LOOPBACK;
    const struct nlattr *field, *inner;
    mnl_attr_for_each(field, message, sizeof *header) {
        int type = mnl_attr_get_type(field);
        if (type == IFLA_IFNAME) snprintf(link.name, sizeof link.name, "%s", mnl_attr_get_str(field));
        if (type == IFLA_LINK_NETNSID) link.space = mnl_attr_get_u32(field) & INT32_MAX;
        if (type == IFLA_LINK) link.peer = mnl_attr_get_u32(field);
        if (type == IFLA_ADDRESS && mnl_attr_get_payload_len(field) == 6)
            for (int i = 0; i < 6; i++)
                link.address = link.address << 8 | ((uint8_t *)mnl_attr_get_payload(field))[i];
        if (type != IFLA_LINKINFO) continue;
        mnl_attr_for_each_nested(inner, field) {
            if (mnl_attr_get_type(inner) == IFLA_INFO_KIND)
                snprintf(link.kind, sizeof link.kind, "%s", mnl_attr_get_str(inner));
        }
    }
    return add(list, &link, sizeof link);
}

static int take_address(const struct nlmsghdr *message, void *list) {
    const struct ifaddrmsg *header = mnl_nlmsg_get_payload(message);
    if (header->ifa_family != AF_INET && header->ifa_family != AF_INET6) return MNL_CB_OK;
    struct hf_port_address address = {{[10] = 0xff, 0xff}, !(header->ifa_flags & IFA_F_PERMANENT)};
    const struct nlattr *field, *own = NULL;
    /* Where there are both, IFA_ADDRESS is the other end of a point-to-point link. */
    mnl_attr_for_each(field, message, sizeof *header) {
        int type = mnl_attr_get_type(field);
        if (type == IFA_LOCAL || (type == IFA_ADDRESS && !own)) own = field;
    }
    size_t size = header->ifa_family == AF_INET ? 4 : 16;
    if (!own) return MNL_CB_OK;
    memcpy(address.bytes + 16 - size, mnl_attr_get_payload(own), size);
    return add(list, &address, sizeof address);
}

static int take_queue(const struct nlmsghdr *message, void *list) {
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
    return add(list, &queue, sizeof queue);
}

int hf_links(int space, struct hf_link *links, int room) {
    return dump(RTM_GETLINK, sizeof(struct ifinfomsg), space, take_link, links, room);
}

int hf_port_addresses(struct hf_port_address *addresses, int room) {
    return dump(RTM_GETADDR, sizeof(struct ifaddrmsg), -1, take_address, addresses, room);
}

int hf_queues(struct hf_queue *queues, int room) {
    return dump(RTM_GETQDISC, sizeof(struct tcmsg), -1, take_queue, queues, room);
}

struct route {
    int origin, port;
    uint8_t next_hop[16];
};

static int take_route(const struct nlmsghdr *message, void *context) {
    struct route *route = context;
    const struct rtmsg *header = mnl_nlmsg_get_payload(message);
    route->origin = header->rtm_protocol;
    const struct nlattr *field;
    mnl_attr_for_each(field, message, sizeof *header) {
        int type = mnl_attr_get_type(field), size = mnl_attr_get_payload_len(field);
        if (type == RTA_OIF) route->port = mnl_attr_get_u32(field);
        if (type == RTA_GATEWAY && size <= 16) memcpy(route->next_hop, mnl_attr_get_payload(field), size);
    }
    return MNL_CB_STOP;
}

static int find_route(const uint8_t *address, int size, unsigned flags, struct route *route) {
    char buffer[BUFFER_SIZE] __attribute__((aligned(8)));
    struct nlmsghdr *request = mnl_nlmsg_put_header(buffer);
    request->nlmsg_type = RTM_GETROUTE;
    request->nlmsg_flags = NLM_F_REQUEST;
    *(struct rtmsg *)mnl_nlmsg_put_extra_header(request, sizeof(struct rtmsg)) = (struct rtmsg){
        .rtm_family = size == 4 ? AF_INET : AF_INET6, .rtm_dst_len = 8 * size, .rtm_flags = flags};
    mnl_attr_put(request, RTA_DST, size, address);
    memcpy(route->next_hop, address, size);
    return ask(NETLINK_ROUTE, buffer, take_route, route);
}

int hf_route_origin(const uint8_t *address, int size) {
    struct route route = {0};
    return find_route(address, size, RTM_F_FIB_MATCH, &route) ?: route.origin;
}

static int take_neighbour(const struct nlmsghdr *message, void *is_permanent) {
    const struct ndmsg *header = mnl_nlmsg_get_payload(message);
    *(bool *)is_permanent = header->ndm_state & (NUD_PERMANENT | NUD_NOARP);
    return MNL_CB_STOP;
}

int hf_forget_next_hop(const uint8_t *address, int size) {
    struct route route = {0};
    int error = find_route(address, size, 0, &route);
    if (error) return error;
    char buffer[BUFFER_SIZE] __attribute__((aligned(8)));
    struct nlmsghdr *request = mnl_nlmsg_put_header(buffer);
    request->nlmsg_type = RTM_GETNEIGH;
    request->nlmsg_flags = NLM_F_REQUEST;
    *(struct ndmsg *)mnl_nlmsg_put_extra_header(request, sizeof(struct ndmsg)) =
        (struct ndmsg){.ndm_family = size == 4 ? AF_INET : AF_INET6, .ndm_ifindex = route.port};
    mnl_attr_put(request, NDA_DST, size, route.next_hop);
    char removal[256] __attribute__((aligned(8)));
    memcpy(removal, buffer, request->nlmsg_len);
    bool is_permanent = false;
    error = ask(NETLINK_ROUTE, buffer, take_neighbour, &is_permanent);
    if (error || is_permanent) return error == -ENOENT ? 0 : error;
    memcpy(buffer, removal, sizeof removal);
    request->nlmsg_type = RTM_DELNEIGH;
    request->nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK;
    return ask(NETLINK_ROUTE, buffer, NULL, NULL);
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
