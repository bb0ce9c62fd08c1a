// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The services that the ring has or recently had, and their states
 *
 * The kernel forgets the services of a dead host. This list keeps them while the host is dead, and
 * for some time after it has returned. common/health/services.c judges them.
 *
 * A snapshot is the kernel's current status of the ring. A site is a host name that leads to a
 * service. A manager is the ringapp that runs a service's program.
 */
#include "status/status.h"
#include "dashboard.h"

#define KEEP_S		600	/* how long applications and lost services stay listed */
#define KEEP_BRIEFLY_S	60	/* how long any other service without a server stays listed */
/* One absence may come from a host that fails during a snapshot. */
#define ABSENCES_CONFIRMED	2
#define ABSENT_MAX	1024	/* limit of ended services; web pages can offer endless names */

/**
 * struct placement - a service on one host
 * @node: the host
 * @servers: the number of servers in the current snapshot
 * @absences: the number of snapshots in which it had no server, although its host was up
 * @lost: the host failed, and the service has not returned to it
 * @seen: when it last had a server, or when its host was last down
 */
struct placement {
	__u32 node;
	unsigned int servers;
	unsigned int absences;
	bool lost;
	double seen;
};

/**
 * struct service - a name in the inventory
 * @name: the key in the inventory
 * @places: of struct placement, sorted by node
 * @http: an HTTP application has offered it
 * @usual: the number of servers before a host was lost
 * @now: what the current snapshot says
 * @now.servers: the number of servers on all hosts
 * @now.lost: a place that is lost, or NULL
 * @now.has_site: a site of this gateway leads to it
 * @now.looping: one of its programs is in a crash loop
 * @now.manager: the status of a manager whose program does not serve, or NULL
 * @now.calls: its recent calls from all hosts, or NULL
 */
struct service {
	char *name;
	GArray *places;
	bool http;
	unsigned int usual;
	struct {
		unsigned int servers;
		const struct placement *lost;
		bool has_site;
		bool looping;
		struct json_object *manager;
		struct json_object *calls;
	} now;
};

static GTree *services;

static struct placement *first_place(const struct service *s)
{
	return s->places->len ? &g_array_index(s->places, struct placement, 0) : NULL;
}

static struct placement *next_place(const struct service *s, const struct placement *p)
{
	size_t next = p - first_place(s) + 1;

	return next < s->places->len ? first_place(s) + next : NULL;
}

static void free_service(void *service)
{
	struct service *s = service;

	g_array_free(s->places, true);
	g_free(s->name);
	g_free(s);
}

static struct service *get_service(const char *name)
{
	struct service *s = g_tree_lookup(services, name);

	if (s)
		return s;
	s = g_new0(struct service, 1);
	s->name = g_strdup(name);
	s->places = g_array_new(false, true, sizeof(struct placement));
	g_tree_insert(services, s->name, s);
	return s;
}

static struct placement *get_place(struct service *s, __u32 node)
{
	unsigned int i = 0;
	struct placement *p;

	for (p = first_place(s); p && p->node <= node; p = next_place(s, p), i++)
		if (p->node == node)
			return p;
	g_array_insert_vals(s->places, i, &(struct placement){ .node = node }, 1);
	return &g_array_index(s->places, struct placement, i);
}

static bool is_down(struct json_object *report, __u32 node)
{
	struct json_object *host = report_find_node(report, "hosts", node);

	return !strcmp(field_text(host, "state"), HOST_DEAD) ||
	       !strcmp(field_text(host, "state"), HOST_UNREACHABLE);
}

/*
 * Reading a snapshot
 */

static gboolean reset(void *name, void *service, void *unused)
{
	struct service *s = service;
	struct placement *p;

	memset(&s->now, 0, sizeof(s->now));
	for (p = first_place(s); p; p = next_place(s, p))
		p->servers = 0;
	return false;
}

static void take_offer(const char *name, struct json_object *offer)
{
	struct service *s = get_service(name);
	struct json_object_iter host;
	struct placement *p;

	/* The name may have passed from an application to another kind of server. */
	s->http = field_flag(offer, "http");
	json_object_object_foreachC(field(offer, "hosts", json_type_object), host) {
		p = get_place(s, g_ascii_strtoull(host.key, NULL, 10));
		*p = (struct placement){
			.node = p->node, .servers = json_object_get_uint64(host.val), .seen = now(),
		};
	}
}

static void take_status(struct json_object *report, struct json_object *ring,
			struct json_object *status)
{
	char name[DMRING_STATUS_SIZE];
	struct crash_loop loop;

	if (!offer_state_read(field_number(status, "state"), field_text(status, "text"), name) ||
	    is_down(report, field_number(status, "node")))
		return;

	if (restarts_are_looping(status, name, &loop)) {
		health_add_crash_loop(report, ring, &loop);
		get_service(name)->now.looping = true;
	}
	if (service_manager_waits(status))
		get_service(name)->now.manager = status;
}

/* A name that is only called gets an entry too, while its calls fail or wait. */
static void take_calls(struct json_object *calls, struct json_object *offered)
{
	struct json_object_iter it;

	json_object_object_foreachC(calls, it)
		if (*it.key && !service_is_notice(offered, it.key))
			get_service(it.key)->now.calls = it.val;
}

static void take_snapshot(struct json_object *report, struct json_object *ring,
			  struct json_object *all, struct json_object *offered)
{
	struct json_object_iter offer;
	struct json_object *o;

	g_tree_foreach(services, reset, NULL);
	json_object_object_foreachC(offered, offer)
		take_offer(offer.key, offer.val);
	report_for_each(o, all, "status")
		take_status(report, ring, o);
	restarts_forget_others();
	report_for_each(o, field(all, "gateway", json_type_object), "sites")
		get_service(field_text(o, "service"))->now.has_site = true;
}

/*
 * Marks the places on failed hosts as lost, and removes expired places. This ignores the kernel's
 * list, which on a ring without ringd still has the services of an unreachable host. A service that
 * has ended while all links were up does not become lost if its host fails later.
 */
static void age_places(struct service *s, struct json_object *report, struct json_object *ring)
{
	bool is_whole = health_ring_is_up(ring);
	unsigned int i = s->places->len;
	struct placement *p;

	while (i--) {
		p = &g_array_index(s->places, struct placement, i);
		if (!p->servers && !p->lost && is_whole && !is_down(report, p->node))
			p->absences++;
		if (is_down(report, p->node) && p->absences < ABSENCES_CONFIRMED)
			*p = (struct placement){ .node = p->node, .lost = true, .seen = now() };
		else if (now() > p->seen + (s->http || p->lost ? KEEP_S : KEEP_BRIEFLY_S))
			g_array_remove_index(s->places, i);
	}
	for (p = first_place(s); p; p = next_place(s, p)) {
		s->now.servers += p->servers;
		s->now.lost = p->lost ? p : s->now.lost;
	}
}

/* Forgets the places without servers once the service has its usual number of servers again. */
static void drop_replaced_places(struct service *s)
{
	unsigned int i = s->places->len;

	if (s->now.lost && (!s->now.servers || s->now.servers < s->usual))
		return;
	s->now.lost = NULL;
	if (!s->now.servers)
		return;
	s->usual = s->now.servers;
	while (i--)
		if (!g_array_index(s->places, struct placement, i).servers)
			g_array_remove_index(s->places, i);
}

/*
 * Describing a service
 */

static struct service_facts facts_of(const struct service *s)
{
	struct traffic_sum recent = traffic_recent(s->name);

	return (struct service_facts){
		.name = s->name,
		.servers = s->now.servers,
		.calls = s->now.calls,
		.manager = s->now.manager,
		.is_looping = s->now.looping,
		.lost_with = s->now.lost ? s->now.lost->node : 0,
		.has_site = s->now.has_site,
		.requests = recent.requests,
		.errors = recent.errors,
	};
}

static struct json_object *list_nodes(const struct service *s, bool lost)
{
	struct json_object *list = json_object_new_array();
	const struct placement *p;

	for (p = first_place(s); p; p = next_place(s, p))
		if (lost ? p->lost : p->servers)
			json_object_array_add(list, json_object_new_uint64(p->node));
	return list;
}

static struct json_object *describe(const struct service *s, const struct service_facts *facts,
				    enum service_state state)
{
	struct json_object *row = json_object_new_object();

	report_set_text(row, "service", s->name);
	field_set_text(row, "state", service_state_names[state]);
	field_set_flag(row, "http", s->http);
	field_set_number(row, "servers", s->now.servers);
	json_object_object_add(row, "hosts", list_nodes(s, false));
	json_object_object_add(row, "lost", list_nodes(s, true));
	if (s->now.manager)
		field_set_number(row, "waiting", field_number(s->now.manager, "node"));
	field_set_number(row, "requests", facts->requests);
	field_set_number(row, "errors", facts->errors);
	if (s->now.calls)
		json_object_object_add(row, "calls", json_object_get(s->now.calls));
	return row;
}

/* Does @s stay listed? *@absent counts the ended services that are not HTTP applications. */
static bool is_kept(const struct service *s, const struct service_facts *facts,
		    unsigned int *absent)
{
	if (s->now.servers || s->now.lost || s->now.has_site || s->now.manager || s->now.looping)
		return true;
	if (calls_fail(s->now.calls, false) || field_number(s->now.calls, "backlog") ||
	    field_number(s->now.calls, "jobs_waiting") ||
	    field_number(s->now.calls, "jobs_unknown_recent"))
		return true;
	if (s->http && service_requests_fail(facts))
		return true;
	return s->places->len && (s->http || ++*absent <= ABSENT_MAX);
}

/* Adds a row for each service to @rows, and the names of the others to @expired. */
static void check_all(struct service_check *check, struct json_object *offered,
		      struct json_object *rows, GPtrArray *expired)
{
	unsigned int absent = 0;

	for (GTreeNode *node = g_tree_node_first(services); node; node = g_tree_node_next(node)) {
		struct service *s = g_tree_node_value(node);
		struct service_facts facts;

		age_places(s, check->report, check->ring);
		drop_replaced_places(s);
		facts = facts_of(s);

		if (service_is_notice(offered, s->name) || !is_kept(s, &facts, &absent)) {
			g_ptr_array_add(expired, s->name);
			continue;
		}
		json_object_array_add(rows, describe(s, &facts, service_check_one(check, &facts)));
	}
}

void inventory_check(struct service_check *check, struct json_object *all,
		     struct json_object *calls)
{
	g_autoptr(GPtrArray) expired = g_ptr_array_new();
	struct json_object *offered = services_offered(field(all, "services", json_type_array));

	services = services ?: string_tree_new(free_service);
	take_snapshot(check->report, check->ring, all, offered);
	if (calls)
		take_calls(calls, offered);

	check_all(check, offered, report_add_list(check->report, "services"), expired);
	service_check_end(check, calls);

	for (unsigned int i = 0; i < expired->len; i++)
		g_tree_remove(services, expired->pdata[i]);
	json_object_put(offered);
}
