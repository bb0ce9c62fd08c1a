// SPDX-License-Identifier: GPL-2.0-or-later
/* ringctl table: the verbs, and the parsing of their arguments */
#include <stdlib.h>
#include <string.h>

#include "common/cli/args.h"
#include "verbs.h"

static int set_condition(struct args *w, const struct arg_spec *d, void *to)
{
	struct table_cmd *c = to;

	if (w->argc && !strcmp(w->argv[0], "absent"))
		c->version = DMRING_TABLE_ABSENT;
	else if (w->argc && !strcmp(w->argv[0], "present"))
		c->version = DMRING_TABLE_PRESENT;
	else
		return args_set_u64(w, d, to);
	return args_skip(w, d, to);
}

static int set_timeout(struct args *w, const struct arg_spec *d, void *to)
{
	struct table_cmd *c = to;

	c->patient = true;
	return args_set_seconds(w, d, to);
}

static int set_ttl(struct args *w, const struct arg_spec *d, void *to)
{
	const struct table_cmd *c = to;

	if (args_set_seconds(w, d, to))
		return STATUS_USAGE;
	if (c->ttl < 1000000 || c->ttl > (__s64)DMRING_TABLE_TTL_MAX * 1000000)
		return args_error(w, "\"ttl\" must be from 0.001 to %llu seconds",
				  DMRING_TABLE_TTL_MAX / 1000);
	return STATUS_OK;
}

static int set_command(struct args *w, const struct arg_spec *d, void *to)
{
	struct table_cmd *c = to;

	if (!w->argc)
		return args_error(w, "the command is missing after \"%s\"", d->name);
	c->command = w->argv;
	w->argc = 0;
	return STATUS_OK;
}

#define AT(member)	offsetof(struct table_cmd, member)
#define TIMEOUT		ARG("timeout", set_timeout, AT(timeout), .value = "SEC", \
			    .help = "the time limit of each wait")
#define CODES		ARG("exitcodes", args_bit, 0, \
			    .help = "no effect; failures always have the statuses 80 to 85")
#define PREFIX		ARG("prefix", args_set_text, AT(prefix), .value = "TEXT", \
			    .help = "only the keys that start with TEXT")
#define LOCAL_READS	ARG("local-reads", args_set_true, AT(local_reads), \
			    .help = "ask for no read lease, which delays the exclusion of a host")
#define IF(syntax)	ARG("if", set_condition, AT(version), .value = syntax, \
			    .help = "only if the key has this version or state")

static const struct arg_spec hold_options[] = { TIMEOUT, LOCAL_READS, { } };
static const struct arg_spec plain_options[] = { TIMEOUT, CODES, { } };
static const struct arg_spec range_options[] = { PREFIX, TIMEOUT, CODES, { } };
static const struct arg_spec del_options[] = { IF("VERSION|present"), TIMEOUT, CODES, { } };

static const struct arg_spec put_options[] = {
	IF("VERSION|absent|present"),
	ARG("ttl", set_ttl, AT(ttl), .value = "SEC",
	    .help = "delete the entry after this time"),
	TIMEOUT, CODES, { }
};

static const struct arg_spec del_prefix_options[] = {
	PREFIX,
	ARG("all", args_set_true, AT(all)),
	TIMEOUT, CODES, { }
};

static const struct arg_spec watch_options[] = {
	PREFIX,
	ARG("from", args_set_u64, AT(from), .value = "VERSION",
	    .help = "watch the changes after this version"),
	ARG("count", args_set_u64, AT(count),
	    .help = "exit after N changes"),
	CODES,
	{ }
};

static const struct arg_spec lock_options[] = {
	TIMEOUT,
	ARG("unconfined", args_set_true, AT(unconfined),
	    .help = "run the command without its own namespaces, as sudo needs"),
	CODES,
	ARG("--", set_command, 0, .value = "", .required = true, .rest = true,
	    .help = "the command to run under the lock"),
	{ }
};

static const struct arg_spec forget_options[] = {
	ARG("node", args_set_u32, AT(node), .value = "ID", .required = true,
	    .help = "the host whose keeper is forgotten"),
	ARG("force", args_set_true, AT(force),
	    .help = "forget it without a majority of running keepers"),
	TIMEOUT, CODES, { }
};

static const struct arg_spec keep_options[] = {
	ARG("keepers", args_set_u32, AT(keepers), .value = "N",
	    .help = "the number of hosts that have a keeper, if not all have one"),
	ARG("wait", args_set_seconds, AT(timeout),
	    .help = "start without absent keepers after this time, and lose the commits that\n"
		    "only they have"),
	ARG("nosync", args_set_true, AT(nosync),
	    .help = "do not let commits wait for this keeper's disk"),
	LOCAL_READS, { }
};

static const struct arg_spec export_options[] = {
	PREFIX,
	ARG("file", args_set_text, AT(file), .value = "FILE",
	    .help = "export a keeper's file or a backup"),
	TIMEOUT, CODES, { }
};

static const struct arg_spec restore_options[] = {
	ARG("from", args_set_text, AT(origin), .value = "NAME",
	    .help = "restore a backup of this other table"),
	TIMEOUT, CODES, { }
};

static const struct arg_spec import_options[] = {
	PREFIX,
	ARG("replace", args_set_true, AT(replace),
	    .help = "also delete the entries that are not imported; needs \"prefix\" or \"all\""),
	ARG("all", args_set_true, AT(all),
	    .help = "replace the whole table"),
	ARG("force", args_set_true, AT(force),
	    .help = "replace even if the input has no entry"),
	TIMEOUT, CODES, { }
};

static int parse_name(struct args *w, struct table_cmd *c)
{
	*c = (struct table_cmd){
		.prefix = "", .timeout = TABLE_TIMEOUT_NS, .version = DMRING_TABLE_ANY,
	};
	return args_ring(w, &c->name);
}

static int parse_key(struct args *w, struct table_cmd *c)
{
	if (args_require(w, &c->key, "the key is missing"))
		return STATUS_USAGE;
	if (!*c->key || strlen(c->key) > DMRING_TABLE_KEY_MAX)
		return args_error(w, "a key must be 1 to %d bytes long, not %zu",
				  DMRING_TABLE_KEY_MAX, strlen(c->key));
	return STATUS_OK;
}

static int run(struct args *w, const struct arg_spec *words, struct table_cmd *c,
	       int (*verb)(struct table_cmd *c))
{
	return table_close(c, args_parse(w, words, c) ?: verb(c));
}

static int run_named(struct args *w, const struct arg_spec *words, int (*verb)(struct table_cmd *c))
{
	struct table_cmd c;

	return parse_name(w, &c) ?: run(w, words, &c, verb);
}

static int get(struct args *w)
{
	struct table_cmd c;

	return parse_name(w, &c) ?: parse_key(w, &c) ?: run(w, plain_options, &c, table_get);
}

static int put(struct args *w)
{
	struct table_cmd c;

	return parse_name(w, &c) ?: parse_key(w, &c) ?:
	       args_require(w, &c.value, "the value is missing") ?:
	       run(w, put_options, &c, table_put);
}

/* "prefix" may also be a key. It is one if the words after it are valid options. */
static bool is_prefix_form(const struct args *w, const struct table_cmd *c)
{
	struct table_cmd trial = *c;
	struct args rest = *w;
	char *why = NULL;
	int status;

	if (strcmp(args_next(&rest) ?: "", "prefix"))
		return false;

	rest.why = &why;
	status = args_parse(&rest, del_options, &trial);
	free(why);
	return status != STATUS_OK;
}

static int del(struct args *w)
{
	struct table_cmd c;

	if (parse_name(w, &c))
		return STATUS_USAGE;
	if (is_prefix_form(w, &c))
		return run(w, del_prefix_options, &c, table_del_prefix);
	return parse_key(w, &c) ?: run(w, del_options, &c, table_del);
}

static int lock(struct args *w)
{
	struct table_cmd c;

	return parse_name(w, &c) ?: parse_key(w, &c) ?: run(w, lock_options, &c, table_lock);
}

static int list(struct args *w)
{
	return run_named(w, range_options, table_list);
}

static int watch(struct args *w)
{
	return run_named(w, watch_options, table_watch);
}

static int show(struct args *w)
{
	return run_named(w, plain_options, table_show);
}

static int edit(struct args *w)
{
	return run_named(w, range_options, table_edit);
}

static int export(struct args *w)
{
	return run_named(w, export_options, table_export);
}

static int import(struct args *w)
{
	struct table_cmd c;

	if (parse_name(w, &c))
		return STATUS_USAGE;
	c.file = "-";
	if (w->argc && !args_find(import_options, w->argv[0]))
		c.file = args_next(w);
	return run(w, import_options, &c, table_import);
}

static int run_with_file(struct args *w, const struct arg_spec *words,
			 int (*verb)(struct table_cmd *c))
{
	struct table_cmd c;

	return parse_name(w, &c) ?:
	       args_require(w, &c.file, "the name of the backup file is missing") ?:
	       run(w, words, &c, verb);
}

static int backup(struct args *w)
{
	return run_with_file(w, plain_options, table_backup);
}

static int restore(struct args *w)
{
	return run_with_file(w, restore_options, table_restore);
}

static int forget(struct args *w)
{
	return run_named(w, forget_options, table_forget);
}

static int reset(struct args *w)
{
	return run_named(w, (const struct arg_spec[]){ { } }, table_reset);
}

static int hold(struct args *w)
{
	return run_named(w, hold_options, table_hold);
}

static int keep(struct args *w)
{
	struct table_cmd c;

	if (parse_name(w, &c) ||
	    args_require(w, &c.file, "the name of the database file is missing"))
		return STATUS_USAGE;
	c.timeout = -1;
	return run(w, keep_options, &c, table_keep);
}

static const struct arg_spec up_options[] = {
	ARG("strict", args_set_true, offsetof(struct table_up_options, strict),
	    .help = "fail at the start if a file holds anything but its table"),
	ARG("temporary", args_set_true, offsetof(struct table_up_options, temporary),
	    .help = "end a keeper when this host has another one for its table"),
	{ }
};

static int up(struct args *w)
{
	struct table_up_options o = { 0 };
	const char *path;

	return args_require(w, &path, "the name of the configuration file is missing") ?:
	       args_parse(w, up_options, &o) ?: table_up(path, &o);
}

const struct verb table_verbs[] = {
	VERB("get", "NAME KEY", get, .options = plain_options,
	     .help = "Print the value of KEY in the replicated key-value table of the ring NAME.",
	     .example = "ringctl table get config colour"),
	VERB("put", "NAME KEY VALUE|-", put, .options = put_options,
	     .help = "Set KEY to VALUE, or with \"-\" to the contents of stdin.",
	     .example = "ringctl table put config colour blue ttl 1h"),
	VERB("del", "NAME KEY", del, .options = del_options, .selector = "prefix",
	     .help = "Delete KEY. For several keys, replace KEY with: prefix TEXT, or prefix ''\n"
		     "all.",
	     .example = "ringctl table del config colour"),
	VERB("list", "NAME", list, .options = range_options,
	     .help = "Print the version, key and value of each entry.",
	     .example = "ringctl table list config prefix users/"),
	VERB("watch", "NAME", watch, .options = watch_options,
	     .help = "Print the entries, and then each change.",
	     .example = "ringctl table watch config prefix users/"),
	VERB("lock", "NAME KEY", lock, .options = lock_options,
	     .help = "Wait for the cluster-wide lock KEY, run COMMAND, and release the lock.",
	     .example = "ringctl table lock config backup timeout 5min -- ./backup.sh"),
	VERB("show", "NAME", show, .options = plain_options,
	     .help = "Show the state of the table and of its keepers, which store it on disk.",
	     .example = "ringctl table show config"),
	VERB("edit", "NAME", edit, .options = range_options,
	     .help = "Edit the entries in $EDITOR, and commit the changes as one transaction.",
	     .example = "ringctl table edit config"),
	VERB("export", "NAME", export, .options = export_options,
	     .help = "Print the entries as one JSON object.",
	     .example = "ringctl table export config >saved.json"),
	VERB("import", "NAME [FILE]", import, .options = import_options,
	     .help = "Write the entries of a JSON object from FILE or stdin, in one transaction.",
	     .example = "ringctl table import config saved.json"),
	VERB("backup", "NAME FILE", backup, .options = plain_options,
	     .help = "Write a snapshot of the table to FILE.",
	     .example = "ringctl table backup config saved.backup"),
	VERB("restore", "NAME FILE", restore, .options = restore_options,
	     .help = "Make the table equal to a backup. Other entries are deleted.",
	     .example = "ringctl table restore config saved.backup"),
	VERB("forget", "NAME", forget, .options = forget_options,
	     .help = "Stop counting the keeper of a lost host. Never use that keeper's file\n"
		     "again.",
	     .example = "ringctl table forget config node 3"),
	VERB("reset", "NAME", reset,
	     .help = "Give up a stored table that is not running, so that it can start empty.",
	     .example = "ringctl table reset config"),
	VERB("hold", "NAME", hold, .options = hold_options,
	     .help = "Hold a replica in memory until a signal arrives. Without keepers, this\n"
		     "creates a table that can lose commits.",
	     .example = "ringctl table hold config"),
	VERB("keep", "NAME FILE", keep, .options = keep_options,
	     .help = "Run a keeper, which stores the table in FILE.",
	     .example = "ringctl table keep config saved.db"),
	VERB("up", "CONF", up, .options = up_options,
	     .help = "Run a keeper for each \"table\" line of the file CONF.",
	     .example = "ringctl table up /etc/dmring.conf"),
	{ }
};
