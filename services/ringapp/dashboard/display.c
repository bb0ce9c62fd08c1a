// SPDX-License-Identifier: GPL-2.0-or-later
/* The words and colours in which the dashboard shows the verdict. The page judges nothing. */
#include "dashboard.h"

/* The worst comes first. */
enum tone { BAD, WARN, GOOD, DIM, TONES };

static const char *const tone_names[TONES] = { "bad", "warn", "good", "dim" };

/* The labels of the ring, hosts, services and instances. Any other is a warning. */
static const char *const *const labels[TONES] = {
	[BAD] = (const char *const []){
		"unavailable", HOST_DEAD, HOST_UNREACHABLE, "missing", "crash loop", "failing",
		"down", "failed", "restarting", "pending", NULL
	},
	[GOOD] = (const char *const []){ "healthy", HOST_UP, "serving", "running", NULL },
	[DIM] = (const char *const []){ "absent", "stopped", "gone", NULL },
};

static enum tone tone_of(const char *label)
{
	for (enum tone tone = 0; tone < TONES; tone++)
		if (labels[tone] && g_strv_contains(labels[tone], label))
			return tone;
	return WARN;
}

static void set_label(struct json_object *o, const char *label)
{
	field_set_text(o, "label", label);
	field_set_text(o, "tone", tone_names[tone_of(label)]);
}

static bool has_state(struct json_object *o, const char *state)
{
	return !strcmp(field_text(o, "state"), state);
}

/* A host can have a problem although it is in the view, such as a slow link or a silent ringd. */
static const char *host_label(struct json_object *host, struct json_object *survey)
{
	struct json_object *answer = report_find_node(survey, "hosts", field_number(host, "node"));

	if (!has_state(host, HOST_UP))
		return field_text(host, "state");
	if (answer && !field_flag(answer, "answered") && !field_flag(survey, "is_local"))
		return "no answer";
	return field_flag(host, "problem") ? "degraded" : HOST_UP;
}

static bool is_slow(struct json_object *service)
{
	return has_state(service, service_state_names[SERVICE_SERVING]) &&
	       field_flag(field(service, "calls", json_type_object), "slow");
}

/* Services with the same tone keep their order. */
static void sort_services(struct json_object *health)
{
	struct json_object *sorted = json_object_new_array(), *service;

	for (enum tone tone = 0; tone < TONES; tone++)
		report_for_each(service, health, "services")
			if (!strcmp(field_text(service, "tone"), tone_names[tone]))
				json_object_array_add(sorted, json_object_get(service));
	json_object_object_add(health, "services", sorted);
}

static const char *plural(size_t count)
{
	return count == 1 ? "" : "s";
}

static void add_warning(struct json_object *health, size_t count, const char *noun)
{
	g_autofree char *text = g_strdup_printf("%zu %s%s", count, noun, plural(count));

	if (count)
		json_object_array_add(field(health, "warnings", json_type_array),
				      json_object_new_string(text));
}

static void show_hosts(struct json_object *health, struct json_object *survey, GString *tally)
{
	struct json_object *host;
	size_t count = 0, up = 0;

	report_for_each(host, health, "hosts") {
		set_label(host, host_label(host, survey));
		up += has_state(host, HOST_UP);
		count++;
	}
	g_string_append_printf(tally, "%zu of %zu host%s up", up, count, plural(count));
}

static void show_services(struct json_object *health, GString *tally)
{
	size_t wanted = 0, serving = 0, slow = 0;
	struct json_object *service;

	report_for_each(service, health, "services") {
		set_label(service, is_slow(service) ? "slow" : field_text(service, "state"));
		slow += is_slow(service);
		wanted += !has_state(service, service_state_names[SERVICE_GONE]);
		serving += has_state(service, service_state_names[SERVICE_SERVING]) ||
			   has_state(service, service_state_names[SERVICE_REDUCED]);
	}
	sort_services(health);

	add_warning(health, slow, "slow service");
	if (wanted)
		g_string_append_printf(tally, " · %zu of %zu service%s serving", serving, wanted,
				       plural(wanted));
	else
		g_string_append(tally, " · no services");
}

static void show_manager(struct json_object *status)
{
	__u64 state = field_number(status, "state");
	char subject[DMRING_STATUS_SIZE];
	struct json_object *manager;

	if (!offer_state_read(state, field_text(status, "text"), subject))
		return;

	manager = json_object_new_object();
	field_set_text(manager, "service", subject);
	set_label(manager, offer_state_names[state]);
	field_set_number(manager, "restarts", field_number(status, "progress"));
	json_object_object_add(status, "manager", manager);
}

/* An instance that keeps failing also runs for moments. Its function has a problem then. */
static void show_instance(struct json_object *health, struct json_object *instance)
{
	bool is_looping = has_state(instance, "failed") &&
			  field_number(instance, "restarts") >= CRASH_LOOP_RESTARTS;

	set_label(instance, is_looping ? "crash loop" : field_text(instance, "state"));
	if (has_state(instance, "running") &&
	    report_has_problem(health, "function", field_text(instance, "function")))
		field_set_text(instance, "tone", tone_names[WARN]);
}

static void show_functions(struct json_object *health, struct json_object *reply)
{
	struct json_object *functions = json_copy(reply), *instance;

	report_for_each(instance, functions, "instances")
		if (json_object_is_type(instance, json_type_object))
			show_instance(health, instance);
	json_object_object_add(health, "functions", functions);
}

void display_add(struct json_object *health, struct json_object *all, const struct facts *facts)
{
	g_autoptr(GString) tally = g_string_new(NULL);
	struct json_object *cluster = field(all, "cluster", json_type_object), *status;
	struct json_object *lagging = field(cluster, "lagging", json_type_array);

	field_set_text(health, "tone", tone_names[tone_of(field_text(health, "health"))]);
	report_add_list(health, "warnings");
	show_hosts(health, facts->survey, tally);
	show_services(health, tally);
	field_set_text(health, "tally", tally->str);
	add_warning(health, lagging ? json_object_array_length(lagging) : 0, "lagging reader");

	report_for_each(status, all, "status")
		show_manager(status);
	if (json_object_is_type(facts->functions, json_type_object))
		show_functions(health, facts->functions);
}
