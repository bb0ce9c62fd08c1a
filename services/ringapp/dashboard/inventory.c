// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The services that the ring has or recently had, and their states
 *
 * The kernel forgets the services of a dead host. This list keeps them while the host is dead, and
 * for some time after it has returned. A service that ends on a live host may have been stopped on
 * purpose, so that is a problem only if a site or a client still needs the service.
 *
 * A snapshot is the kernel's current status of the ring. A site is a host name that leads to a
 * service. A manager is the ringapp that runs a service's program.
 */
#include "protocol/ring.h"
#include "status/status.h"
#include "dashboard.h"

#define KEEP_S		600	/* how long applications and lost services stay listed */
#define KEEP_BRIEFLY_S	60	/* how long any other service without a server stays listed */
/* One absence may come from a host that fails during a snapshot. */
#define ABSENCES_CONFIRMED	2
#define ABSENT_MAX	1024	/* limit of ended services; web pages can offer endless names */
#define FAILING_ERRORS	3	/* a failing service has so many errors in the last minute */
#define FAILING_PERCENT	5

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

static void take_offer(struct json_object *offer)
{
	g_autofree char *name = g_strdup(field_text(offer, "service"));
	bool http = g_str_has_suffix(name, "/");
	struct placement *p;

	if (http)
		name[strlen(name) - 1] = '\0';
	if (!service_is_plain(name))
		return;
	get_service(name)->http |= http;
	if (http)
		return;
	p = get_place(get_service(name), field_number(offer, "node"));
	*p = (struct placement){
		.node = p->node, .servers = field_number(offer, "members"), .seen = now(),
	};
}

static void take_status(struct json_object *report, struct json_object *ring,
			struct json_object *status)
{
	g_autofree char *name = offer_state_subject(field_number(status, "state"),
						    field_text(status, "text"));
	__u64 state = field_number(status, "state");
	struct crash_loop loop;

	if (!name || is_down(report, field_number(status, "node")))
		return;
	if (restarts_are_looping(status, name, &loop)) {
		health_add_crash_loop(report, ring, &loop);
		get_service(name)->now.looping = true;
	}
	if (state != OFFER_SERVING && state != OFFER_STOPPING)
		get_service(name)->now.manager = status;
}

/* A name that is only called gets an entry too, while its calls fail or wait. */
static void take_calls(struct json_object *calls)
{
	json_object_object_foreach(calls, name, recent)
		get_service(name)->now.calls = recent;
}

static void take_snapshot(struct json_object *report, struct json_object *ring,
			  struct json_object *all)
{
	struct json_object *o;

	g_tree_foreach(services, reset, NULL);
	report_for_each(o, all, "services")
		take_offer(o);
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
	const char *state = field_text(ring, "state");
	bool is_whole = !strcmp(state, "closed") || !strcmp(state, "up");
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
 * Judging a service
 */

static bool is_failing(struct traffic_sum recent)
{
	return recent.errors >= FAILING_ERRORS &&
	       recent.errors * 100 >= recent.requests * FAILING_PERCENT;
}

static const char *state_of(const struct service *s, struct json_object *report)
{
	bool fails = is_failing(traffic_recent(s->name)) || field_flag(s->now.calls, "failing");
	bool needed = s->now.lost || s->now.has_site || fails ||
		      field_number(s->now.calls, "jobs_waiting") ||
		      report_has_problem(report, "function", s->name);
	bool has_down_program = field_number(s->now.manager, "state") == OFFER_DOWN;

	if (s->now.looping)
		return "crash loop";
	if (!s->now.servers && s->now.manager)
		return has_down_program ? "down" : "starting";
	if (!s->now.servers)
		return needed ? "missing" : "gone";
	if (fails)
		return "failing";
	return s->now.lost || has_down_program ? "reduced" : "serving";
}

static void report_absence(struct json_object *report, const struct subject *about,
			   const struct service *s)
{
	char host[NAME_OF_HOST_SIZE];

	if (s->now.manager)
		report_problem(report, about, DEGRADED, "see the log of its ringapp on that host",
			       "service \"%s\" has no server; %s reports \"%s\"", s->name,
			       name_of_host(about->ring, field_number(s->now.manager, "node"),
					    host), field_text(s->now.manager, "text"));
	else if (s->now.lost)
		report_problem(report, about, DEGRADED, "start it there again, or on another host",
			       "service \"%s\" is missing: it was lost with %s", s->name,
			       name_of_host(about->ring, s->now.lost->node, host));
	else if (!report_has_problem(report, "function", s->name))
		report_problem(report, about, DEGRADED, "start it on any host",
			       "service \"%s\" is missing: %s, but no member offers it", s->name,
			       s->now.has_site ? "a site leads to it" : "clients call it");
}

/* Reports a service's problem as DEGRADED, never as UNAVAILABLE, because the ring itself works. */
static void report_state(struct json_object *report, struct json_object *ring,
			 const struct service *s, const char *state)
{
	const struct subject about = { ring, "service", s->name };
	struct traffic_sum recent = traffic_recent(s->name);

	if (!strcmp(state, "missing") || !strcmp(state, "down"))
		report_absence(report, &about, s);
	else if (!strcmp(state, "failing") && !is_failing(recent))
		report_problem(report, &about, DEGRADED, "see the logs of its servers",
			       "service \"%s\" failed %llu of %llu calls in the last seconds",
			       s->name, field_number(s->now.calls, "failures"),
			       field_number(s->now.calls, "calls"));
	else if (!strcmp(state, "failing"))
		report_problem(report, &about, DEGRADED,
			       "see the logs of this gateway and of the application",
			       "service \"%s\" failed %llu of %llu requests in the last minute",
			       s->name, recent.errors, recent.requests);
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

static struct json_object *describe(const struct service *s, const char *state)
{
	struct traffic_sum recent = traffic_recent(s->name);
	struct json_object *row = json_object_new_object();

	report_set_text(row, "service", s->name);
	field_set_text(row, "state", state);
	field_set_flag(row, "http", s->http);
	field_set_number(row, "servers", s->now.servers);
	json_object_object_add(row, "hosts", list_nodes(s, false));
	json_object_object_add(row, "lost", list_nodes(s, true));
	if (s->now.manager)
		field_set_number(row, "waiting", field_number(s->now.manager, "node"));
	field_set_number(row, "requests", recent.requests);
	field_set_number(row, "errors", recent.errors);
	if (s->now.calls)
		json_object_object_add(row, "calls", json_object_get(s->now.calls));
	return row;
}

/* Does @s stay listed? *@absent counts the ended services that are not HTTP applications. */
static bool is_kept(const struct service *s, unsigned int *absent)
{
	if (s->now.servers || s->now.lost || s->now.has_site || s->now.manager || s->now.looping)
		return true;
	if (field_flag(s->now.calls, "failing") || field_number(s->now.calls, "backlog") ||
	    field_number(s->now.calls, "jobs_waiting"))
		return true;
	if (s->http && is_failing(traffic_recent(s->name)))
		return true;
	return s->places->len && (s->http || ++*absent <= ABSENT_MAX);
}

void inventory_check(struct json_object *report, struct json_object *ring, struct json_object *all,
		     struct json_object *calls)
{
	g_autoptr(GPtrArray) expired = g_ptr_array_new();
	struct json_object *rows = json_object_new_array();
	unsigned int absent = 0, i;
	const char *state;
	struct service *s;
	GTreeNode *node;

	services = services ?: string_tree_new(free_service);
	take_snapshot(report, ring, all);
	if (calls)
		take_calls(calls);
	for (node = g_tree_node_first(services); node; node = g_tree_node_next(node)) {
		s = g_tree_node_value(node);
		age_places(s, report, ring);
		drop_replaced_places(s);
		if (!is_kept(s, &absent)) {
			g_ptr_array_add(expired, s->name);
			continue;
		}
		state = state_of(s, report);
		report_state(report, ring, s, state);
		json_object_array_add(rows, describe(s, state));
	}
	for (i = 0; i < expired->len; i++)
		g_tree_remove(services, expired->pdata[i]);
	json_object_object_add(report, "services", rows);
}
