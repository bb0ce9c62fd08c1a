/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Operations on the table of functions */
#ifndef FUNCTIONS_MODEL_OPERATIONS_H
#define FUNCTIONS_MODEL_OPERATIONS_H

#include "common/cli/args.h"
#include "layout.h"

/*
 * definition.c: Parsing and storing of a function's definition, from a command line or from
 * functions.d
 */

/*
 * A parsed definition. It owns @name and the JSON objects of both records.
 * @address: @revision.address, parsed
 * @given: one bit for each entry of definition_options() that the user has written
 * @is_previous: it comes from definition_previous()
 */
struct definition {
	char *name;
	struct function_spec function;
	struct revision revision;
	struct prefix address;
	__u64 given;
	bool is_previous;
};

/* The options of a definition for help and completion, built from the field descriptors */
const struct arg_spec *definition_options(void);

/* Parses "FUNCTION [OPTIONS] -- COMMAND...". Returns NULL after reporting a usage error. */
struct definition *definition_parse(struct args *w);
void definition_free(void *definition);

/* The previous definition of the existing function @name, for definition_free(); or NULL */
struct definition *definition_previous(const struct model *m, const char *name);

/* Lists the stored function's options that @d omits, and thus resets. Free it. NULL for none. */
char *definition_list_omitted(const struct definition *d, const struct model *m);

/* Creates or replaces the function. A stopped function starts again. */
void definition_store(const struct definition *d, struct batch *b);

/* Stops the existing function @name, and keeps its definition. */
void definition_stop(const char *name, struct batch *b);

/*
 * Starts a rolling update of the existing function @name to a copy of its target revision.
 * @generation must be new and not 0: it gives the copy its own hash.
 */
void definition_restart(const char *name, __u64 generation, struct batch *b);

/*
 * previous.c: The previous definition of a function, to which "ringctl run RING rollback" returns
 */

/* Keeps the definition that @d replaces in this batch. */
void previous_store(const struct definition *d, struct batch *b);

/* Halts the finished update of function @name for @reason, if its previous revision may run. */
bool previous_reinstate(const char *name, const char *reason, struct batch *b);

/* Completes @d, which has only its name. Returns false if there is no previous definition. */
bool previous_load(struct definition *d, const struct model *m);

/*
 * addresses.c: The rules for floating addresses that concern more than one definition
 */

/* Whether both revisions have the same floating address, whatever its prefix. Each may be NULL. */
bool addresses_conflict(const struct revision *a, const struct revision *b);

/*
 * Returns why @d must not be stored, to be freed; or NULL. @files is NULL, or the definitions of
 * functions.d, which are about to be applied together with @d.
 */
char *addresses_check(const struct model *m, const struct definition *d, GTree *files);

/*
 * users.c: The rule that a function runs as root only if its definition says so
 */

#define USERS_MISSING	"has no user; add \"user USER\", or \"user root\" to run it as root"

/* Returns why @d must not be stored, to be freed; or NULL. @as_root: an agent runs as root. */
char *users_check(const struct model *m, const struct definition *d, bool as_root);

/* Whether an agent runs as root. Without any agent, that must be assumed. */
bool users_has_root_agent(const struct model *m);

/* Whether function @name was stored without "user" by an earlier release, and thus keeps root */
bool users_is_implicit_root(const struct model *m, const char *name);

/* Once for each table, records which of those functions have not run yet. */
void users_record_implicit_root(struct batch *b);

/*
 * alerts.c: Detection of lasting faults, which are stored as alerts in the table
 */

#define GRACE_PERIOD_S	10		/* for a fault that may be transient */
#define ALERT_CONF_DIR	"functions.d"	/* alert name; not a valid function name */

/* Initialize with zeros. @pending: when each transient fault was first seen, by alert name */
struct alerts {
	GTree *pending;
};

/* Why functions.d cannot be applied, or NULL if all hosts agree. The caller frees the message. */
char *alerts_check_conf_dir(const struct layout *l);

/* These describe a rollback and a broken instance, or return NULL. The caller frees the message. */
char *alerts_check_update(const struct function *f);
char *alerts_check_instance(const struct instance *in);

/* Raises and clears alerts. */
void alerts_update(struct alerts *a, const struct layout *l, struct batch *b, double time);

/* Restarts all grace periods. */
void alerts_reset(struct alerts *a);

/*
 * conf-dir.c: Reading and applying the definitions in functions.d
 */

/**
 * struct conf_dir - the contents of functions.d; initialize with zeros
 * @definitions: by name; each has its own hash in function.file
 * @digest: hash of all definitions, independent of their order and formatting
 * @empty: name of a file without any text, or NULL
 * @error: the first error, or NULL. After an error, @definitions is incomplete
 * @location: file and line of @error. Only this goes into the table: @error may quote a secret
 */
struct conf_dir {
	GTree *definitions;
	char digest[JSON_HASH_SIZE];
	char *empty;
	char *error;
	char *location;
};

/*
 * Replaces @conf with the definitions for @ring in the .conf files of @dir. @dir need not exist.
 * @rings: NULL-terminated names of this host's rings with functions; a line must name one of them
 */
void conf_dir_read(struct conf_dir *conf, const char *dir, const char *ring,
		   const char *const *rings);

/* Writes the definitions that have changed since they were last applied. */
void conf_dir_apply(const struct conf_dir *conf, struct batch *b);

/*
 * Why the definitions cannot be applied to @m, for other hosts to show; or NULL. Free it.
 * @as_root: this host's agent runs as root
 */
char *conf_dir_check(const struct conf_dir *conf, const struct model *m, bool as_root);

/*
 * rows.c: Status rows for "ringctl run" and the dashboard. No row reveals a command or an
 * environment.
 */

/* Each returns a new JSON array. @only selects one function; NULL selects all. */
struct json_object *rows_of_instances(const struct layout *l, const char *only);
struct json_object *rows_of_alerts(const struct model *m, const char *only);
struct json_object *rows_of_hosts(const struct layout *l);

/* "function", "count" and "running" of each function */
struct json_object *rows_of_functions(const struct layout *l);

/*
 * The RPC with which "ringctl logs" fetches log lines from an agent, on the control ring
 *
 * Request: {"function": NAME, "after": CURSOR or 0}
 * Reply:   {"missed": LINES, "lines": [{"time": MICROSECONDS, "instance": N, "text": TEXT}],
 *           "cursor": CURSOR, "more": BOOL}
 */

#define LOG_RPC_SERVICE	"logs-%u"	/* with the agent's node ID */

#endif /* FUNCTIONS_MODEL_OPERATIONS_H */
