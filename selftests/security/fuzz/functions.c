// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: the functions' table, functions.d, and what an agent reads from its instances
 *
 * The input consists of lines. The first byte says where the rest goes:
 *
 *	=KEY VALUE	a row of the table
 *	+TEXT		a line of functions.d
 *	!TEXT		a report of ringapp
 *	>TEXT		a line of an instance's output
 *	?JSON		a request for logs
 *
 * The supervisor then takes some steps, and the first revision in the table is started.
 *
 * Covers: services/functions/model/[a-z]*.c services/functions/agent/command.c
 * Covers: services/functions/agent/logbuf.c services/functions/agent/process.c
 * Covers: services/functions/address/prefix.c
 * Links: services/functions/scheduler/[a-z]*.c common/ev/json-util.c common/proto/json-parse.c
 * Links: common/proto/entries.c common/cli/[a-z]*.c common/util/[a-z]*.c common/text/[a-z]*.c
 */
#include <dirent.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/proto/table-json.h"
#include "common/proto/json-parse.h"
#include "agent/agent.h"
#include "scheduler/scheduler.h"
#include "fuzz.h"

#define STEPS		3
#define REPLY_MAX	1000

struct agent agent_ctx = { .ring = "r" };

static struct {
	struct entries writes;	/* that the model has not seen yet */
	GString *file, *reports, *output, *request;
} mock;

/*
 * The table. Every write succeeds.
 */

int dmring_txn_diff(const struct dmring_txn *from, const struct dmring_txn *to, dmring_entry_fn *fn,
		    void *arg)
{
	for (size_t i = 0; i < mock.writes.count; i++)
		fn(&mock.writes.at[i], arg);
	entries_free(&mock.writes);
	mock.writes = (struct entries){ 0 };
	return 0;
}

int dmring_txn_del(struct dmring_txn *txn, const void *key, size_t key_len)
{
	entries_add(&mock.writes, &(struct dmring_entry){ .key = key, .key_len = key_len });
	return 0;
}

/* Other hosts can read whatever this one writes. */
int dmring_txn_put(struct dmring_txn *txn, const void *key, size_t key_len, const void *value,
		   size_t len, unsigned int flags)
{
	struct json_object *json = json_parse(value, len, JSON_ALLOW_BYTES, NULL);

	FUZZ_ASSERT(key_len && key_len < KEY_SIZE && json_object_is_type(json, json_type_object));
	json_object_put(json);
	entries_add(&mock.writes, &(struct dmring_entry){ key, key_len, value, len, 1 });
	return 0;
}

int dmring_table_begin(struct dmring_table *t, struct dmring_txn **txn)
{
	*txn = NULL;
	return 0;
}

int dmring_txn_each(struct dmring_txn *txn, const void *prefix, size_t len, dmring_entry_fn *fn,
		    void *arg) { return 0; }
int dmring_txn_expect(struct dmring_txn *txn, const void *key, size_t len, uint64_t v) { return 0; }
void dmring_table_abort(struct dmring_txn *txn) { }
const char *dmring_strerror(int err) { abort(); }

/*
 * functions.d has one file.
 */

int __wrap_trusted_path_check(const char *what, const char *path, char *why)
{
	return 0;
}

int __wrap_scandir(const char *dir, struct dirent ***names, int (*filter)(const struct dirent *),
		   int (*compare)(const struct dirent **, const struct dirent **))
{
	static const struct dirent file = { .d_name = "a.conf" }, *list[] = { &file };

	*names = fuzz_copy(list, sizeof(list));
	**names = fuzz_copy(&file, sizeof(file));
	return 1;
}

char *__wrap_text_read(const char *path)
{
	return g_strdup(mock.file->str);
}

/*
 * The instance writes its reports and its output, and exits. No process is started.
 */

pid_t __wrap_spawn_program(const struct spawn_opts *o)
{
	g_auto(GStrv) reports = g_strsplit(mock.reports->str, "\n", 16);

	FUZZ_ASSERT(g_strv_contains((const char *const *)o->argv, "--"));
	for (char **report = reports; *report; report++)
		send(o->extra_fd, *report, MIN(strlen(*report), 2 * REPORT_SIZE), MSG_DONTWAIT);
	FUZZ_ASSERT(write(o->output_fd, mock.output->str, MIN(mock.output->len, 8000)) >= 0);
	return INT_MAX;
}

int __wrap_kill(pid_t pid, int signo) { return -1; }
int __wrap_bind(int fd, const struct sockaddr *addr, socklen_t len) { return 0; }
const char *__wrap_spawn_find_program(const char *name, char *path) { return name; }
double agent_boottime(void) { return 1; }
char *cgroup_create(char **path, const char *name, const struct revision *r) { return NULL; }
bool cgroup_was_oom_killed(const char *path) { abort(); }
void cgroup_remove(char *path) { abort(); }

/*
 * Invariants
 */

/* An instance chooses this text. It reaches the journal, the table, and root's terminal. */
static void check_printable(const char *text)
{
	FUZZ_ASSERT(g_utf8_validate(text, -1, NULL));
	for (; *text; text = g_utf8_next_char(text))
		FUZZ_ASSERT(*text == '\t' || !g_unichar_iscntrl(g_utf8_get_char(text)));
}

void journal_queue(char *line)
{
	check_printable(line);
	g_free(line);
}

static void reported(struct process *p, const char *state, const char *detail)
{
	check_printable(state);
	check_printable(detail);
}

static void exited(struct process *p)
{
	check_printable(p->cause);
}

/* Encoding a decoded row loses nothing, so hosts of different versions can share the table. */
static int check_row(void *key, void *value, void *arg)
{
	const struct record_field *fields = schema_of_key(key);
	struct entry *e = value;
	struct json_object *again = fields ? record_encode(fields, &e->format) : NULL;

	FUZZ_ASSERT(!again || json_object_equal(again, e->value) ||
		    strstr(json_text(e->value), "NaN"));
	json_object_put(again);
	return 0;
}

static void show(const struct model *m)
{
	struct layout *l = layout_new(m, NULL);

	for (const struct function *f = l->functions; f->name; f++)
		FUZZ_ASSERT(f->count <= COUNT_MAX && layout_find(l, f->name) == f);
	json_object_put(rows_of_instances(l, NULL));
	json_object_put(rows_of_alerts(m, NULL));
	json_object_put(rows_of_hosts(l));
	layout_free(l);
}

static void supervise(struct model *m, const struct conf_dir *conf)
{
	static const __u32 view[] = { 1, 2, 0 };
	struct supervisor s = { 0 };
	struct batch b;

	for (int step = 0; step < STEPS; step++) {
		FUZZ_ASSERT(!batch_begin(&b, m));
		g_free(conf_dir_check(conf, m, true));
		if (!step && !conf->error)
			conf_dir_apply(conf, &b);
		else
			supervisor_step(&s, &b, view, conf, step * GRACE_PERIOD_S);
	}
	FUZZ_ASSERT(!model_update(m));
	supervisor_reset(&s);
}

static void read_logs(void)
{
	struct json_object *request, *reply;

	request = json_parse(mock.request->str, mock.request->len, JSON_ALLOW_BYTES, NULL);
	reply = logbuf_reply(request, REPLY_MAX);
	FUZZ_ASSERT(strlen(json_text(reply)) < REPLY_MAX);
	json_object_put(request);
	json_object_put(reply);
	logbuf_delete("f");
}

/* The loop ends when the process is gone and its output is read. */
static void run_instance(const struct revision *revision)
{
	struct process p = {
		.reported = reported, .exited = exited,
		.launch = { .function = "f", .number = 1, .revision = *revision },
	};

	FUZZ_ASSERT(process_start(&p, 0));
	ev_feed_event(EV_DEFAULT, &p.child, EV_CHILD);
	ev_run(EV_DEFAULT, 0);
	read_logs();
}

static void add_row(char *line, size_t len)
{
	const char *space = memchr(line, ' ', len);
	struct dmring_entry e = { .key = line, .version = 1 };

	e.key_len = space ? space - line : len;
	e.value = space ? space + 1 : NULL;
	e.len = space ? len - e.key_len - 1 : 0;
	entries_add(&mock.writes, &e);
}

static void read_line(struct fuzz_input *in)
{
	uint8_t kind = fuzz_byte(in);
	GString *to = kind == '+' ? mock.file : kind == '!' ? mock.reports :
		      kind == '>' ? mock.output : kind == '?' ? mock.request : NULL;
	size_t len;
	char *line = fuzz_text(in, '\n', &len);

	if (to)
		g_string_append_c(g_string_append_len(to, line, len), '\n');
	else
		add_row(line, len);
	free(line);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	g_autoptr(GString) file = g_string_new(""), reports = g_string_new("");
	g_autoptr(GString) output = g_string_new(""), request = g_string_new("");
	struct fuzz_input in = { data, size };
	struct conf_dir conf = { 0 };
	struct model m = { 0 };
	struct entry *revision;

	mock = (typeof(mock)){ { 0 }, file, reports, output, request };
	while (in.size)
		read_line(&in);
	conf_dir_read(&conf, "functions.d", agent_ctx.ring, (const char *[]){ "other", NULL });
	supervise(&m, &conf);
	model_check_format(&m);
	g_tree_foreach(m.entries, check_row, NULL);
	show(&m);
	revision = model_next(&m, KEY_REVISION, NULL);
	if (revision)
		run_instance(&revision->revision);
	g_tree_unref(m.entries);
	g_tree_unref(conf.definitions);
	g_free(conf.empty);
	g_free(conf.error);
	g_free(conf.location);
	return 0;
}
