// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl up and down: applying a configuration file, with rollback on failure
 */
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>

#include "common/cli/args.h"
#include "common/conf/plan.h"
#include "common/conf/config.h"
#include "common/netlink/genl.h"
#include "common/netlink/host.h"
#include "common/netlink/ring-list.h"
#include "common/netlink/ring-note.h"
#include "common/proto/ringd-client.h"
#include "common/util/signals.h"
#include "common/util/stdout.h"
#include "common/util/files.h"

#define BOOT_WAIT_NS	30000000000LL	/* for names, addresses and interfaces to appear */
#define RINGD_ENABLED	"/etc/systemd/system/multi-user.target.wants/ringd.service"

/* Arguments and state of one run */
struct job {
	const char *path;
	char from[ORIGIN_SIZE];	/* the file's name as the kernel records it */
	bool dry;
	__s64 deadline;
	struct rings file;
	struct rings kernel;
	struct plan plan;
};

/* Parses "[-n] CONF". flags_take() leaves -n in place for "up". */
static int parse_args(struct args *w, struct job *j)
{
	const char *word;

	while ((word = args_next(w))) {
		if (!strcmp(word, "-n") || !strcmp(word, "--dry-run")) {
			j->dry = true;
			continue;
		}
		if (j->path)
			return args_error(w, "unexpected argument \"%s\"", word);
		j->path = word;
	}
	if (!j->path)
		return args_error(w, "the name of the configuration file is missing");
	return desired_origin(j->path, j->from);
}

/* Runs before the first change, so that a signal during the wait leaves no partial state. */
static void wait_addresses(const struct job *j)
{
	char where[PATH_MAX + 16];
	struct args w = { .where = where, .retry_until = j->deadline };
	const struct step *s;
	struct addr addr;

	for (s = j->plan.first; s; s = s->next) {
		if (!s->listen)
			continue;
		snprintf(where, sizeof(where), "%s:%u: ", text_name(j->path), s->line);
		addr = attr_addr(s->listen);
		addr_wait_local(&w, &addr);
	}
}

static void undo(struct nl *nl, const struct step *s)
{
	for (; s; s = s->prev)
		if (s->undo)
			nl_call(nl, s->undo, NULL, NULL);
}

static int apply_atomically(const struct job *j, struct nl *nl)
{
	const struct step *s;

	for (s = j->plan.first; s; s = s->next) {
		if (!s->act || !nl_call(nl, s->act, NULL, NULL))
			continue;
		undo(nl, s->prev);
		if (!s->line)
			return log_err("%s: the configuration was not applied",
				       text_name(j->path));
		return log_err("%s:%u: the configuration was not applied",
			       text_name(j->path), s->line);
	}
	return STATUS_OK;
}

/* Continues after errors, to delete as much as possible. */
static int apply_each(const struct job *j, struct nl *nl)
{
	const struct step *s;
	int status = STATUS_OK;

	for (s = j->plan.first; s; s = s->next)
		if (nl_call(nl, s->act, NULL, NULL))
			status = STATUS_FAILED;
	return status;
}

static int print_plan(const struct job *j)
{
	const struct step *s;
	bool printed = false;

	for (s = j->plan.first; s; s = s->next) {
		if (!s->text)
			continue;
		puts(s->text);
		printed = true;
	}
	if (!printed)
		puts("nothing to change");
	else if (j->dry)
		puts("dry run: no changes were applied");
	return output_commit();
}

static int execute(struct job *j, int (*act)(const struct job *j, struct nl *nl))
{
	struct nl *nl;
	int status;

	if (j->dry || !j->plan.first)
		return print_plan(j);
	wait_addresses(j);
	nl = nl_open();
	if (!nl)
		return STATUS_FAILED;
	stop_catch();
	status = act(j, nl);
	nl_close(nl);
	return status ? status : print_plan(j);
}

static const char *why_skipped(void)
{
	if (ringd_is_running())
		return "it belongs to ringd";
	if (!access(RINGD_ENABLED, F_OK))
		return "it needs ringd, which is not running; see \"systemctl status ringd\"";
	if (host_socket())
		return "it needs ringd; use \"dmring-host up\" or \"systemctl enable --now ringd\"";
	return "it needs ringd; run \"systemctl enable --now ringd\"";
}

static void log_skipped(const struct job *j)
{
	const struct ring *ring;
	const char *why = NULL;

	for (ring = j->file.first; ring; ring = ring->next) {
		if (!ring->managed)
			continue;
		why = why ?: why_skipped();
		log_info("%s:%u: ring \"%s\" is skipped: %s", text_name(j->path), ring->line,
			 ring->name, why);
	}
}

/* Rings that ringd created stay with ringd, even if the file no longer needs ringd for them. */
static void skip_managed(struct job *j)
{
	const struct nlattr *from;
	const struct ring *have;

	for (have = j->kernel.first; have; have = have->next) {
		from = attr_find(have->nest, DMRING_A_RING_CONF);
		if (from && !strncmp(mnl_attr_get_str(from), ORIGIN_RINGD, strlen(ORIGIN_RINGD)))
			rings_get(&j->file, have->name)->managed = true;
	}
}

static int read_kernel(struct job *j)
{
	int status = rings_read(&j->kernel);

	skip_managed(j);
	return status;
}

static void free_job(struct job *j)
{
	plan_free(&j->plan);
	rings_free(&j->file);
	rings_free(&j->kernel);
}

static bool has_applied_before(const struct job *j)
{
	const struct ring *have;

	for (have = j->kernel.first; have; have = have->next)
		if (!strcmp(attr_find_str(have->nest, DMRING_A_RING_CONF) ?: "", j->from))
			return true;
	return false;
}

/* Only the kernel remembers the previous file, and not the order of its lines. */
static int check_complete(const struct job *j, const struct conf_ending *end)
{
	if (end->is_marked || !j->plan.first || !strcmp(j->path, "-"))
		return STATUS_OK;

	if (*j->plan.removed)
		return conf_reject_removal(j->path, j->plan.removed);
	if (end->lacks_newline && has_applied_before(j))
		return conf_reject_last_line(j->path);
	return STATUS_OK;
}

/* Programs that start before the keeper then wait for it. */
static int announce_keeper(const char *ring)
{
	struct ring_note note;

	if (ring_note_get(ring, &note))
		return STATUS_FAILED;
	if (!note.exists || dmt_record_stage(note.value) != DMT_STAGE_UNKEPT)
		return STATUS_OK;
	return ring_note_raise(ring, dmt_record_reach(note.value, DMT_STAGE_CONFIGURED));
}

static int announce_keepers(struct job *j, const struct conf *conf)
{
	const struct conf_ring *ring;

	for (ring = conf->first; ring; ring = ring->next) {
		if (!ring->has_table || !ring->nest || rings_get(&j->file, ring->name)->managed)
			continue;
		if (announce_keeper(ring->name))
			return STATUS_FAILED;
	}
	return STATUS_OK;
}

/* "up --configured CONF", the ExecCondition of dmring.service */
static int test_configured(struct args *w)
{
	const char *path;

	args_next(w);
	if (args_require(w, &path, "the name of the configuration file is missing") || args_end(w))
		return STATUS_USAGE;
	return conf_is_empty(path) ? STATUS_FAILED : STATUS_OK;
}

static int apply(struct args *w)
{
	struct conf conf = { 0 };
	struct job j = { 0 };
	int status = parse_args(w, &j);

	if (!status && !j.dry)
		j.deadline = stop_deadline(BOOT_WAIT_NS);
	if (!status)
		status = conf_read(j.path, &conf);
	if (!status)
		status = desired_add_all(&conf, j.from, j.deadline, &j.file);
	if (!status) {
		log_skipped(&j);
		status = read_kernel(&j);
	}
	if (!status)
		status = plan_up(&j.plan, &j.file, &j.kernel, j.from, j.path);
	if (!status)
		status = check_complete(&j, &conf.ending);
	if (!status)
		status = execute(&j, apply_atomically);
	if (!status && !j.dry)
		status = announce_keepers(&j, &conf);

	conf_free(&conf);
	free_job(&j);
	return status;
}

static int up(struct args *w)
{
	return w->argc && !strcmp(w->argv[0], "--configured") ? test_configured(w) : apply(w);
}

/* Rings that came from the file are deleted even if the file is missing or invalid. */
static int down(struct args *w)
{
	struct job j = { 0 };
	int status = parse_args(w, &j), unread = STATUS_OK;

	if (!status)
		unread = desired_read_names(j.path, &j.file);
	if (!status)
		status = read_kernel(&j);
	if (!status) {
		plan_down(&j.plan, &j.file, &j.kernel, j.from);
		status = unread && !j.plan.first ? unread : execute(&j, apply_each);
	}
	free_job(&j);
	return status;
}

const struct verb up_verbs[] = {
	VERB(NULL, "[-n|--configured] CONF", up,
	     .help = "Create or change rings to match the file CONF, except those that need\n"
		     "ringd. With -n or --dry-run, only print the changes. With --configured,\n"
		     "only test whether the file has more than comments. To delete anything,\n"
		     "the file must end with the line \"end\".",
	     .example = "ringctl up -n /etc/dmring.conf"),
	{ }
};

const struct verb up_down_verbs[] = {
	VERB(NULL, "CONF", down,
	     .help = "Delete the rings of the file CONF, except those that ringd manages.",
	     .example = "ringctl down /etc/dmring.conf"),
	{ }
};
