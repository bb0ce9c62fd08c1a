// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The verdict on the ring, its hosts and its services
 *
 * The rules are those of common/health. They use only what ringd tells every local user, and
 * what the agents, which run the ring's functions, tell every member. The calls of services come
 * only as far as the client may see them. So the verdict reveals nothing privileged.
 */
#include "common/text/table-status.h"
#include "status/status.h"
#include "dashboard.h"

#define AGENTS_EXPECTED_S	600

static const struct facts *facts;	/* the argument of the running verdict_of() */

/*
 * Hosts
 */

static unsigned int count_named(struct json_object *o, const char *name)
{
	struct json_object *host;
	unsigned int count = 0;

	report_for_each(host, o, "hosts")
		count += !strcmp(field_text(host, "name"), name);
	return count;
}

/* Hosts from one image often have the same name. Their node IDs then tell them apart. */
static void number_twins(struct json_object *o)
{
	g_autoptr(GPtrArray) twins = g_ptr_array_new();
	struct json_object *host;
	char *name;

	report_for_each(host, o, "hosts")
		if (*field_text(host, "name") && count_named(o, field_text(host, "name")) > 1)
			g_ptr_array_add(twins, host);

	while (twins->len) {
		host = g_ptr_array_steal_index_fast(twins, 0);
		name = g_strdup_printf("%s #%llu", field_text(host, "name"),
				       field_number(host, "node"));
		field_set_text(host, "name", name);
		g_free(name);
	}
}

/* Gives each host without a name from dmring.conf the name that the host has reported itself. */
static void add_names(struct json_object *o)
{
	char node[sizeof("18446744073709551615")];
	struct json_object *host;

	report_for_each(host, o, "hosts") {
		g_snprintf(node, sizeof(node), "%llu", field_number(host, "node"));
		if (json_object_is_type(host, json_type_object) && !*field_text(host, "name"))
			field_set_text(host, "name", field_text(facts->names, node));
	}
	number_twins(o);
}

static int recall_ringd(const char *ring, struct json_object **response, char **why)
{
	if (!facts->ringd) {
		*why = facts->ringd_error ? strdup(facts->ringd_error) : NULL;
		return *why ? -EIO : -EINPROGRESS;
	}
	*response = json_copy(facts->ringd);
	add_names(*response);
	return 0;
}

/* Without ringd's list of hosts, the hosts are the peers that the kernel knows. */
static void add_kernel_hosts(struct json_object *ring, struct json_object *all)
{
	struct json_object *list = report_add_list(ring, "hosts"), *peer, *host;

	report_for_each(peer, all, "hosts") {
		host = report_append(list);
		field_set_number(host, "node", field_number(peer, "node"));
		field_set_text(host, "state", "in");
	}
	add_names(ring);
}

static bool is_link_down(struct json_object *peer, const char *direction)
{
	const char *state = field_text(peer, direction);

	return *state && strcmp(state, "none") && strcmp(state, "up");
}

static bool is_reachable(struct json_object *peer)
{
	return !peer || field_flag(peer, "self") ||
	       (field_flag(peer, "in_view") && !is_link_down(peer, "in") &&
		!is_link_down(peer, "out"));
}

static bool has_problem(__u64 node)
{
	return report_find_node(facts->ringd, "problems", node);
}

/*
 * A host that is away is dead if ringd reports a problem for it. Otherwise it is not expected back.
 */
static const char *state_of_host(struct json_object *host, struct json_object *all)
{
	static const char *const words[][2] = {
		{ "joins", "joining" }, { "held", "held back" }, { "leaves", "leaving" },
		{ "out", "drained" },
	};
	const char *state = field_text(host, "state");
	__u64 node = field_number(host, "node");
	size_t i;

	if (!strcmp(state, "away"))
		return has_problem(node) ? HOST_DEAD : "absent";
	for (i = 0; i < G_N_ELEMENTS(words); i++)
		if (!strcmp(state, words[i][0]))
			return words[i][1];
	return is_reachable(report_find_node(all, "hosts", node)) ? HOST_UP : HOST_UNREACHABLE;
}

static void list_hosts(struct json_object *report, struct json_object *ring,
		       struct json_object *all)
{
	struct json_object *list = report_add_list(report, "hosts"), *host, *row;
	char name[NAME_OF_HOST_SIZE];

	report_for_each(host, ring, "hosts") {
		row = report_append(list);
		field_set_number(row, "node", field_number(host, "node"));
		report_set_text(row, "name", name_of_host(ring, field_number(host, "node"), name));
		field_set_text(row, "state", state_of_host(host, all));
		field_set_flag(row, "problem", has_problem(field_number(host, "node")));
	}
}

/* The state of functions. The agents' reply lists instances, but the rules need their counts. */

static struct json_object *count_instances(struct json_object *reply)
{
	g_autoptr(GTree) by_name = string_tree_new(NULL);
	struct json_object *list = json_object_new_array(), *in, *f;
	const char *name, *state;

	report_for_each(in, reply, "instances") {
		name = field_text(in, "function");
		state = field_text(in, "state");
		f = g_tree_lookup(by_name, name);
		if (!f) {
			f = report_append(list);
			report_set_text(f, "function", name);
			g_tree_insert(by_name, (char *)name, f);
		}
		/* Skip a stopping instance: it has been moved or removed, or is being replaced. */
		if (!field_number(in, "instance") || !strcmp(state, "stopping"))
			continue;
		field_set_number(f, "count", field_number(f, "count") + 1);
		field_set_number(f, "running",
				 field_number(f, "running") + !strcmp(state, "running"));
	}
	return list;
}

/* Without any agent, a ring seems to run no functions. So agents that were seen are remembered. */
static bool expects_agents(struct json_object *all)
{
	static double until;

	if (*field_text(all, "functions"))
		until = now() + AGENTS_EXPECTED_S;
	return now() < until;
}

static void check_functions(struct json_object *report, struct json_object *ring,
			    struct json_object *all)
{
	struct json_object *status = json_object_new_object(), *service;
	struct json_object *agents = report_add_list(status, "agents");

	report_for_each(service, all, "services")
		if (!strcmp(field_text(service, "service"), SERVICE_OF_FUNCTIONS))
			field_set_number(report_append(agents), "host",
					 field_number(service, "node"));
	if (report_health(ring) != UNAVAILABLE)
		health_check_agents(report, ring, ring, status);
	if (!facts->functions) {
		report_unknown(report, ring, "cannot check the functions: no agent has answered");
	} else if (field_number(facts->functions, "omitted")) {
		report_unchecked(report, "functions");
	} else {
		json_object_object_add(status, "functions", count_instances(facts->functions));
		json_object_object_add(status, "alerts",
				       json_object_get(field(facts->functions, "alerts",
							     json_type_array)));
		health_check_functions(report, ring, status);
	}
	json_object_put(status);
}

static bool has_tables(struct json_object *all)
{
	struct json_object *status;

	report_for_each(status, all, "status")
		if (g_str_has_prefix(field_text(status, "text"), DMT_STATUS_SESSION) ||
		    !strcmp(field_text(status, "text"), DMT_STATUS_FAILED))
			return true;
	return ringapp_opts.tables;
}

/* Without ringd, the calls of this host are all that there is to check. */
static void check_survey(struct json_object *report, struct json_object *ring, bool has_ringd)
{
	const char *error = field_text(facts->survey, "error");

	if (!facts->survey && !(facts->hidden & STATUS_HIDE_CLUSTER))
		report_unknown(report, ring, "the check of the calls has not ended yet");
	else if (*error && has_ringd && !field_flag(facts->survey, "denied"))
		report_unknown(report, ring, "cannot check the calls of other hosts: %s", error);
	else if (!facts->calls)
		report_unchecked(report, "calls");

	if (!*error)
		health_check_survey(report, ring, facts->survey, !(facts->hidden & OUT_OWNER));
}

static void check_services(struct json_object *report, struct json_object *ring,
			   struct json_object *all)
{
	struct service_check check = { .report = report, .ring = ring };

	/* The survey says on which host a job was sent. */
	if (!(facts->hidden & OUT_ADMIN))
		check.survey = facts->survey;
	inventory_check(&check, all, facts->calls);
}

struct json_object *verdict_of(struct json_object *all, const struct facts *known)
{
	struct json_object *report = report_new(), *ring;
	bool has_ringd;

	facts = known;
	ring = health_check_ring(report, field_item(all, "rings", 0), recall_ringd);
	has_ringd = field(ring, "hosts", json_type_array);
	if (!has_ringd)
		add_kernel_hosts(ring, all);
	list_hosts(report, ring, all);
	if (expects_agents(all))
		check_functions(report, ring, all);
	if (facts->is_watched && has_tables(all)) {
		table_health_refresh();
		table_health_add(report, ring);
	}
	check_survey(report, ring, has_ringd);
	check_services(report, ring, all);

	json_object_object_del(report, "rings");
	display_add(report, all, facts);
	return report;
}
