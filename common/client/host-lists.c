// SPDX-License-Identifier: GPL-2.0-or-later
/* Snapshots of this host's members, links, subscriptions, services and queue groups */
#include <stdint.h>
#include <string.h>

#include <linux/dmring_netlink.h>
#include <linux/genetlink.h>

#include "common/health/service-stats.h"
#include "common/netlink/attr.h"
#include "common/netlink/genl.h"
#include "common/netlink/queue-groups.h"
#include "common/netlink/socket.h"
#include "common/netlink/topic.h"
#include "common/proto/json-parse.h"
#include "common/util/nanoseconds.h"
#include "host-lists.h"
#include "lagging.h"

#define WORST_MAX	HOST_LISTS_WORST
#define DUMP_TRIES	5

const char *const host_lists_roles[SURVEY_ROLES] = { "reader", "owner", "admin" };

const struct out_field *const host_lists_fields[SURVEY_LISTS] = {
	[SURVEY_MEMBERS] = fields_member,
	[SURVEY_LINKS] = fields_peer,
	[SURVEY_SUBSCRIPTIONS] = topic_fields,
	[SURVEY_SERVICES] = fields_service,
	[SURVEY_GROUPS] = binding_fields,
};

/* The order is that of lagging_sort(), and idle caches displace no lagging reader. */
static __u64 rank_member(const struct nlattr *member)
{
	const struct nlattr *lossy = attr_find(member, DMRING_A_MEMBER_LOSSY);
	__u64 lag_ms = attr_find_u32(member, DMRING_A_MEMBER_LAG_MS);

	if (attr_find(member, DMRING_A_MEMBER_LOSSY_BY_CHOICE))
		return 0;
	if (lag_ms < LAGGING_MS || (lossy && mnl_attr_get_u8(lossy)))
		return lag_ms;
	return lag_ms + UINT32_MAX;
}

/* @rank: how much an object matters if its list is cut; 0 for not at all */
static const struct source {
	__u8 cmd;
	__u16 object;
	__u64 (*rank)(const struct nlattr *object);
} sources[SURVEY_LISTS] = {
	[SURVEY_MEMBERS] = { DMRING_CMD_MEMBER_GET, DMRING_A_MEMBER, rank_member },
	[SURVEY_LINKS] = { DMRING_CMD_PEER_GET, DMRING_A_PEER, NULL },
	[SURVEY_SUBSCRIPTIONS] = { DMRING_CMD_TOPIC_GET, DMRING_A_TOPIC, NULL },
	[SURVEY_SERVICES] = { DMRING_CMD_SERVICE_STATS_GET, DMRING_A_SERVICE, NULL },
	[SURVEY_GROUPS] = { DMRING_CMD_QUEUE_GROUP_GET, DMRING_A_QUEUE_GROUP, NULL },
};

/**
 * struct dump - a list that is being read
 * @list: which one
 * @room: bytes that are left for @kept
 * @total: objects so far
 * @kept: the first objects
 * @worst_count: entries in @worst
 * @worst: copies of the other objects with the highest ranks, highest first
 */
struct dump {
	enum survey_list list;
	size_t room;
	size_t total;
	struct json_object *kept;
	unsigned int worst_count;
	struct {
		__u64 rank;
		struct nlattr *nest;
	} worst[WORST_MAX];
};

/* Appends @nest to @to if its text fits into *@room. */
static bool append(struct json_object *to, enum survey_list list, const struct nlattr *nest,
		   size_t *room)
{
	struct json_object *object = out_object(host_lists_fields[list], nest);
	size_t len = 0;

	json_object_to_json_string_length(object, JSON_C_TO_STRING_PLAIN, &len);
	if (!object || len >= *room) {
		json_object_put(object);
		return false;
	}

	*room -= len + 1;
	json_object_array_add(to, object);
	return true;
}

static void keep_if_worst(struct dump *d, const struct nlattr *nest)
{
	__u64 rank = sources[d->list].rank ? sources[d->list].rank(nest) : 0;
	unsigned int at;

	if (!rank || (d->worst_count == WORST_MAX && rank <= d->worst[WORST_MAX - 1].rank))
		return;
	if (d->worst_count == WORST_MAX)
		free(d->worst[--d->worst_count].nest);

	for (at = d->worst_count++; at && d->worst[at - 1].rank < rank; at--)
		d->worst[at] = d->worst[at - 1];
	d->worst[at].rank = rank;
	d->worst[at].nest = attr_copy(nest);
}

static int add_object(const struct nlmsghdr *nlh, void *arg)
{
	const struct nlattr *nest = mnl_nlmsg_get_payload_offset(nlh, sizeof(struct genlmsghdr));
	struct dump *d = arg;

	d->total++;
	if (d->room && append(d->kept, d->list, nest, &d->room))
		return MNL_CB_OK;

	d->room = 0;
	keep_if_worst(d, nest);
	return MNL_CB_OK;
}

/* Moves the results of @d into @snapshot. */
static void end_dump(struct dump *d, size_t room, struct json_object *snapshot)
{
	struct json_object *worst = json_object_new_array();
	const char *name = ringd_survey_lists[d->list];

	for (unsigned int i = 0; i < d->worst_count; i++) {
		append(worst, d->list, d->worst[i].nest, &room);
		free(d->worst[i].nest);
	}

	json_object_object_add(snapshot, name, d->kept);
	json_object_object_add(json_object_object_get(snapshot, "worst"), name, worst);
	field_set_number(json_object_object_get(snapshot, "totals"), name, d->total);
}

/**
 * struct collector - a snapshot that is being made
 * @ring: the ring's name
 * @link: the connection to the kernel
 * @family: dmring's netlink family
 * @snapshot: the result
 */
struct collector {
	const char *ring;
	struct netlink link;
	struct netlink_family family;
	struct json_object *snapshot;
};

static int query(struct collector *c, __u8 cmd, __u16 flags, __u16 object, mnl_cb_t cb, void *arg)
{
	char buf[NL_REQUEST_SIZE];
	struct nlmsghdr *nlh = (void *)buf;

	request_get(buf, cmd, flags, object, c->ring);
	nlh->nlmsg_type = c->family.id;
	return netlink_call(&c->link, nlh, cb, arg);
}

static int add_list(struct collector *c, enum survey_list list, size_t budget)
{
	struct dump d = { .list = list, .room = budget, .kept = json_object_new_array() };
	int err = query(c, sources[list].cmd, NLM_F_DUMP, sources[list].object, add_object, &d);

	end_dump(&d, budget / 4, c->snapshot);

	/* The module of release 1.4 has no queue groups. */
	return list == SURVEY_GROUPS && err == -EOPNOTSUPP ? 0 : err;
}

/**
 * struct own_services - the services that this host offers or calls
 * @node: its node ID
 * @rows: see host_lists_fit_services()
 */
struct own_services {
	__u32 node;
	struct json_object *rows;
};

/* The other hosts report their own offers. */
static int add_service(const struct nlmsghdr *nlh, void *arg)
{
	const struct nlattr *nest = mnl_nlmsg_get_payload_offset(nlh, sizeof(struct genlmsghdr));
	struct own_services *own = arg;
	struct service_stats stats;
	struct json_object *row;

	if (attr_find_u32(nest, DMRING_A_SERVICE_NODE) != own->node)
		return MNL_CB_OK;

	row = out_object(fields_service, nest);
	if (service_stats_read(row, &stats))
		json_object_object_add(row, "stats", service_stats_json(&stats));
	json_object_array_add(own->rows, row);
	return MNL_CB_OK;
}

static int add_services(struct collector *c, size_t budget)
{
	const struct source *s = &sources[SURVEY_SERVICES];
	struct own_services own = { field_number(c->snapshot, "node"), json_object_new_array() };
	int err = query(c, s->cmd, NLM_F_DUMP, s->object, add_service, &own);

	if (!err)
		host_lists_fit_services(c->snapshot, own.rows, budget + budget / 4);
	json_object_put(own.rows);
	return err;
}

static int add_ring(const struct nlmsghdr *nlh, void *snapshot)
{
	const struct nlattr *ring = mnl_nlmsg_get_payload_offset(nlh, sizeof(struct genlmsghdr));
	const struct nlattr *stats = attr_find(ring, DMRING_A_RING_STATS);
	const struct nlattr *lag = attr_find(stats, DMRING_A_STAT_MAX_LAG_MS);
	const struct nlattr *over_lag = attr_find(stats, DMRING_A_STAT_LAGGING);

	field_set_number(snapshot, "node", attr_find_u32(ring, DMRING_A_RING_NODE));
	field_set_number(snapshot, "owner", attr_find_u32(ring, DMRING_A_RING_UID));
	if (lag)
		json_object_object_add(snapshot, "max_lag_ms", out_uint(NULL, lag));
	if (over_lag)
		json_object_object_add(snapshot, "over_lag", out_uint(NULL, over_lag));
	return MNL_CB_OK;
}

/* Call netlink_close() even after a failure. */
static int open_link(struct collector *c)
{
	return netlink_open_dmring(&c->link) ?:
	       netlink_find_family(&c->link, DMRING_GENL_NAME, NULL, &c->family);
}

static int add_all(struct collector *c, unsigned int lists, size_t budget)
{
	int err = open_link(c);

	if (!err)
		err = query(c, DMRING_CMD_RING_GET, 0, DMRING_A_RING, add_ring, c->snapshot);

	for (int i = 0; !err && i < SURVEY_LISTS; i++)
		if (lists & 1U << i)
			err = i == SURVEY_SERVICES ? add_services(c, budget) :
						     add_list(c, i, budget);

	field_set_number(c->snapshot, "time_ms", ns_now(CLOCK_MONOTONIC) / NS_PER_MS);
	netlink_close(&c->link);
	return err;
}

struct json_object *host_lists_collect(const char *ring, unsigned int lists, size_t budget)
{
	struct collector c = { .ring = ring, .snapshot = json_object_new_object() };
	int err, tries = 0;

	json_object_object_add(c.snapshot, "totals", json_object_new_object());
	json_object_object_add(c.snapshot, "worst", json_object_new_object());
	do
		err = add_all(&c, lists, budget);
	while (err == -EINTR && ++tries < DUMP_TRIES);
	if (!err)
		return c.snapshot;

	json_object_put(c.snapshot);
	c.snapshot = json_object_new_object();
	field_set_text(c.snapshot, "error", c.link.why[0] ? c.link.why : strerror(-err));
	return c.snapshot;
}

static int add_offer(const struct nlmsghdr *nlh, void *out)
{
	out_add(mnl_nlmsg_get_payload_offset(nlh, sizeof(struct genlmsghdr)), out);
	return MNL_CB_OK;
}

struct json_object *host_lists_offers(const char *ring)
{
	struct out out = { .fields = fields_service };
	struct collector c = { .ring = ring };
	int err, tries = 0;

	do {
		out_restart(&out);
		err = open_link(&c) ?: query(&c, DMRING_CMD_SERVICE_GET, NLM_F_DUMP,
					     DMRING_A_SERVICE, add_offer, &out);
		netlink_close(&c.link);
	} while (err == -EINTR && ++tries < DUMP_TRIES);
	if (!err)
		return out.list;

	json_object_put(out.list);
	return NULL;
}
