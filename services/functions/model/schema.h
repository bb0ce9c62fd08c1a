/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keys and values of the functions' table
 *
 * Each value is a record (see below). To add a field, add a member here and a descriptor in
 * schema.c. Durations are in milliseconds.
 */
#ifndef FUNCTIONS_MODEL_SCHEMA_H
#define FUNCTIONS_MODEL_SCHEMA_H

#include "common/ev/base.h"
#include "address/address.h"

/*
 * Conversion between C structures ("records") and JSON objects, driven by field descriptors
 *
 * The first member of a record points to the JSON object that it was decoded from, or is NULL.
 * Encoding starts from a copy of that object. So a field that only a later version knows keeps
 * its value and its position.
 */

/* How a user writes a field's value on a command line or in functions.d */
enum record_syntax {
	SYNTAX_NONE,		/* users cannot set the field */
	SYNTAX_FLAG,		/* the keyword alone */
	SYNTAX_TEXT,
	SYNTAX_PATH,		/* starts with "/" */
	SYNTAX_NUMBER,
	SYNTAX_BYTES,
	SYNTAX_SECONDS,		/* stored as milliseconds */
	SYNTAX_ADDRESS,		/* IP/BITS, stored in canonical notation */
	SYNTAX_ENV,		/* NAME=VALUE, repeatable */
	SYNTAX_COMMAND,		/* all arguments after "--" */
};

/**
 * struct record_field - descriptor of one field; a table of them ends with a NULL @name
 * @name: of the JSON member and the option, and usually of the C member
 * @offset: of the C member
 * @type: JSON type, derived from the type of the C member
 * @always: a new object has the field even if it is 0, false or empty
 * @syntax: of the option's value
 * @value_name: placeholder for the value in help
 * @help: description of the option
 * @initial: default of a numeric option
 */
struct record_field {
	const char *name;
	size_t offset;
	enum json_type type;
	bool always;
	enum record_syntax syntax;
	const char *value_name;
	const char *help;
	__u64 initial;
};

/* A member of any other C type is a compile error. */
#define RECORD_JSON_TYPE(member) _Generic((member),	\
	const char * : json_type_string,		\
	__u64 : json_type_int,				\
	bool : json_type_boolean,			\
	struct json_object * : json_type_array)

/* @lvalue is a member of a record at address 0. */
#define RECORD_MEMBER(lvalue) \
	.offset = (size_t)&(lvalue), .type = RECORD_JSON_TYPE((typeof(lvalue))0)

#define RECORD_NAMED(text, type, member, ...) \
	{ .name = (text), RECORD_MEMBER((*(struct type *)0).member), __VA_ARGS__ }

#define RECORD_FIELD(type, member, ...)	RECORD_NAMED(#member, type, member, __VA_ARGS__)

/* Sets each numeric member to its default. */
void record_set_defaults(const struct record_field *fields, void *record);

/* Whether the member @f of @record has its default */
bool record_is_default(const struct record_field *f, const void *record);

/*
 * Fills @record from @json. Strings and arrays point into @json. A field that is missing or has
 * the wrong type becomes 0, false, "", or NULL for an array.
 */
void record_decode(const struct record_field *fields, void *record, struct json_object *json);

/* Returns a new JSON object. New fields follow in table order. A NULL string counts as "". */
struct json_object *record_encode(const struct record_field *fields, const void *record);

/* Replaces the JSON object that @record owns with its encoding, and points the members there. */
void record_refresh(const struct record_field *fields, void *record);

/* Whether the array @list, which may be NULL, has the string @text */
bool list_contains(struct json_object *list, const char *text);

/* The schema */

/* The format of a new table. The formats 1 and 2 only lack options, so they need no migration. */
#define FORMAT_NEWEST	3

#define KEY_SIZE	96

/* Keys, or key prefixes with the rest of the key and the type of the value */
#define KEY_FORMAT	"format"	/*			struct table_format */
#define KEY_FUNCTION	"function/"	/* NAME			struct function_spec */
#define KEY_REVISION	"revision/"	/* NAME/HASH		struct revision */
#define KEY_PREVIOUS	"previous/"	/* NAME			struct previous */
#define KEY_INSTANCE	"instance/"	/* NAME/NUMBER		struct placement */
#define KEY_HOST	"host/"		/* NODE			struct host_info */
#define KEY_STATE	"state/"	/* NODE/NAME/NUMBER	struct instance_status */
#define KEY_LOCK	"lock/"		/* NAME or IP		struct lock_info */
#define KEY_TURN	"turn/"		/* NAME			struct turn */
#define KEY_ALERT	"alert/"	/* NAME			struct alert */
#define KEY_DRAIN	"drain/"	/* NODE			empty object */
#define KEY_REBALANCE	"rebalance"	/*			struct rebalance */
#define KEY_IMPLICIT_ROOT "implicit-root" /*			struct implicit_root */

#define COUNT_MAX		10000		/* instances of one function */
#define REVISION_MAX		8192		/* bytes of JSON */
#define PORT_PLACEHOLDER	"{port}"	/* replaced with a free port */

/* Values of instance_status.state */
#define STATE_WAITING	"waiting"
#define STATE_STARTING	"starting"
#define STATE_RUNNING	"running"
#define STATE_DOWN	"down"
#define STATE_FAILED	"failed"
#define STATE_STOPPING	"stopping"

struct table_format {
	struct json_object *json;
	__u64 version;
};

/**
 * struct function_spec - the settings of a function that change without a restart
 * @hosts: node IDs and host name patterns, separated by commas; "" for all hosts
 * @alert: path of the alert hook
 * @revision: hash of the requested revision
 * @stable: hash of the last revision that worked
 * @file: hash of the function's line in functions.d, if it is defined there
 * @halted: why the update to @revision was rolled back; "" if it was not
 * @unprivileged: it was defined without "user" while no agent ran as root
 */
struct function_spec {
	struct json_object *json;
	__u64 count;
	const char *hosts;
	const char *alert;
	const char *revision;
	const char *stable;
	const char *file;
	const char *halted;
	bool stopped;
	bool unprivileged;
};

/**
 * struct revision - the settings that an instance starts with; see ringctl-run(8)
 * @command: array of strings
 * @address: the floating address, as prefix.text
 * @env: array of "NAME=VALUE"
 * @generation: set by "restart" to change the hash
 */
struct revision {
	struct json_object *json;
	struct json_object *command;
	const char *address;
	const char *at;
	const char *health;
	const char *health_host;
	__u64 health_timeout;
	bool sticky;
	bool any_origin;
	const char *table;
	const char *user;
	const char *dir;
	const char *version;
	__u64 memory;
	__u64 cpu;
	__u64 tasks;
	__u64 files;
	__u64 start;
	__u64 recover;
	__u64 steady;
	__u64 grace;
	struct json_object *env;
	__u64 generation;
};

/**
 * struct previous - the definition that "rollback" returns to
 * @definition: array of a function_spec and its revision
 * @successor: hash of the revision that has replaced it, without "generation". The entry applies
 *             only to that revision; a stored table can have an outdated entry
 */
struct previous {
	struct json_object *json;
	struct json_object *definition;
	const char *successor;
};

/**
 * struct placement - the host and the revision that the supervisor has assigned to an instance
 * @failed: array of the node IDs on which this revision kept failing, oldest first; see layout.h
 * @failure: cause of the last failure on the last of them
 */
struct placement {
	struct json_object *json;
	__u64 node;
	const char *revision;
	struct json_object *failed;
	const char *failure;
};

/**
 * struct host_info - an agent's description of its host
 * @files: hash of the definitions in functions.d
 * @fence: the fence time
 * @files_error: why functions.d cannot be applied, or ""
 * @format: the newest format that the agent supports; only release 1.4 reads it
 * @addresses: array of the host's own IP addresses, as prefix.host
 * @unprivileged: the agent does not run as root
 */
struct host_info {
	struct json_object *json;
	const char *name;
	const char *files;
	__u64 fence;
	const char *files_error;
	__u64 format;
	struct json_object *addresses;
	bool unprivileged;
};

/**
 * struct instance_status - an agent's report on one instance
 * @since: Unix time at which @state began, by that host's clock
 * @steady: the instance has been ready for its revision's "steady" time
 * @failures: number of consecutive failures
 * @failure: cause of the last failure
 * @flaps: it recovers after each failure, but keeps failing again
 * @regressed: soon after the update to @revision, it has repeatedly become steady and then failed
 */
struct instance_status {
	struct json_object *json;
	const char *state;
	const char *revision;
	__u64 since;
	__u64 restarts;
	bool steady;
	const char *detail;
	__u64 failures;
	const char *failure;
	bool flaps;
	bool regressed;
};

/*
 * The holder of the lock of a singleton or a floating address, and the length of its lease
 * @token: the version of the entry when it was created; 0 if it has not changed since
 */
struct lock_info {
	struct json_object *json;
	__u64 node;
	__u64 session;
	__u64 lease;
	__u64 token;
};

/* The one instance of a function that may be restarted because it is down */
struct turn {
	struct json_object *json;
	__u64 node;
	__u64 instance;
};

/* @command: the alert hook, copied here because the alert may outlive its function */
struct alert {
	struct json_object *json;
	const char *text;
	const char *command;
};

/* @started: the supervisor has cleared the instances' lists of failed hosts */
struct rebalance {
	struct json_object *json;
	bool started;
};

/* @functions: array of the names that had no "user" and no stable revision at the upgrade to 2.0 */
struct implicit_root {
	struct json_object *json;
	struct json_object *functions;
};

extern const struct record_field schema_format[], schema_function[], schema_revision[],
	schema_placement[], schema_host[], schema_status[], schema_lock[], schema_alert[],
	schema_rebalance[], schema_previous[], schema_turn[], schema_implicit_root[];

/* The descriptors for the value of @key, or NULL if it has no known fields */
const struct record_field *schema_of_key(const char *key);

/* The number of instances that should run now. @spec may be NULL. */
static inline unsigned int function_count(const struct function_spec *spec)
{
	return !spec || spec->stopped ? 0 : MIN(spec->count, COUNT_MAX);
}

/* The hash of the revision that all instances should run */
static inline const char *function_target(const struct function_spec *spec)
{
	return *spec->halted ? spec->stable : spec->revision;
}

/* A new JSON object with the revision as it was defined, before any "restart" */
struct json_object *revision_without_generation(const struct revision *r);

/* Whether both revisions exist, and differ at most by a "restart" */
bool revision_is_same(const struct revision *a, const struct revision *b);

/* The program's URL if its port is fixed, so that it fits only once on a host; otherwise NULL */
static inline const char *revision_endpoint(const struct revision *r)
{
	return r && *r->at && !strstr(r->at, PORT_PLACEHOLDER) ? r->at : NULL;
}

static inline bool revision_is_tcp(const struct revision *r)
{
	return !g_ascii_strncasecmp(r->at, "tcp:", strlen("tcp:"));
}

/* Copies the floating address without its prefix length, or "". Returns @to. */
static inline const char *revision_ip(const struct revision *r, char to[PREFIX_TEXT_SIZE])
{
	g_strlcpy(to, r->address, MIN(strcspn(r->address, "/") + 1, PREFIX_TEXT_SIZE));
	return to;
}

#endif /* FUNCTIONS_MODEL_SCHEMA_H */
