// SPDX-License-Identifier: GPL-2.0-or-later
/* Parsing and storing of a function's definition */
#include "common/proto/functions.h"
#include "common/util/utf8.h"
#include "operations.h"

#define NAME_CHARS	G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS "_"
#define TEXT_MAX	1024		/* bytes */
#define DURATION_MAX_MS	86400000
#define URL_PATTERN	"^((https?://|unix:).|tcp://[^/?#@]+:([0-9]+|\\{port\\})/?$)"

/* The verbs of "ringctl run", which cannot be function names. */
static const char *const reserved_names[] = {
	"show", "hosts", "wait", "stop", "restart", "rollback", "del", "rebalance", "help", NULL
};

/*
 * Value parsers. @to is a struct definition, and opt->at is the offset of the member.
 */

static int parse_text(struct args *w, const struct arg_spec *opt, void *to)
{
	const char *text;

	if (args_set_text(w, opt, to))
		return STATUS_USAGE;
	text = G_STRUCT_MEMBER(const char *, to, opt->at);
	if (!*text || strlen(text) > TEXT_MAX || invalid_char_find(text) || !strcmp(text, "--"))
		return args_invalid(w, text, "\"%s\" needs a value of 1 to %d bytes", opt->name,
				    TEXT_MAX);
	return STATUS_OK;
}

static int parse_path(struct args *w, const struct arg_spec *opt, void *to)
{
	if (w->argc && *w->argv[0] != '/')
		return args_invalid(w, w->argv[0], "\"%s\" needs a path that starts with \"/\"",
				    opt->name);
	return parse_text(w, opt, to);
}

static int set_number(struct args *w, const struct arg_spec *opt, void *to, __u64 n)
{
	G_STRUCT_MEMBER(__u64, to, opt->at) = n;
	return n ? STATUS_OK : args_error(w, "\"%s\" must be greater than 0", opt->name);
}

static int parse_number(struct args *w, const struct arg_spec *opt, void *to)
{
	const struct arg_spec local = { .name = opt->name };
	__u32 n;

	return args_set_u32(w, &local, &n) ?: set_number(w, opt, to, n);
}

static int parse_bytes(struct args *w, const struct arg_spec *opt, void *to)
{
	const struct arg_spec local = { .name = opt->name };
	__u64 n;

	return args_set_bytes(w, &local, &n) ?: set_number(w, opt, to, n);
}

static int parse_seconds(struct args *w, const struct arg_spec *opt, void *to)
{
	const struct arg_spec local = { .name = opt->name };
	__s64 ns;

	if (args_set_seconds(w, &local, &ns))
		return STATUS_USAGE;
	if (ns / 1000000 > DURATION_MAX_MS)
		return args_error(w, "\"%s\" must be at most %d seconds", opt->name,
				  DURATION_MAX_MS / 1000);
	return set_number(w, opt, to, ns / 1000000);
}

static int parse_address(struct args *w, const struct arg_spec *opt, void *to)
{
	const char *text = args_next(w) ?: "", *invalid;
	struct definition *d = to;

	invalid = prefix_parse(&d->address, text);
	if (invalid)
		return args_invalid(w, text, "invalid address \"%s\": %s; %s", text, invalid,
				    "use a free address of the hosts' subnet, as in 192.0.2.9/24");
	d->revision.address = d->address.text;
	return STATUS_OK;
}

static int append(struct args *w, const struct arg_spec *opt, void *to, const char *text)
{
	if (!utf8_is_valid(text, strlen(text)))
		return args_invalid(w, text, "\"%s\" is not valid UTF-8", text);
	json_object_array_add(G_STRUCT_MEMBER(struct json_object *, to, opt->at),
			      json_object_new_string(text));
	return STATUS_OK;
}

static int parse_env(struct args *w, const struct arg_spec *opt, void *to)
{
	const char *text = args_next(w) ?: "";
	size_t len = strspn(text, NAME_CHARS);

	if (!len || text[len] != '=')
		return args_invalid(w, text, "\"%s\" needs a value of the form NAME=VALUE",
				    opt->name);
	return append(w, opt, to, text);
}

static int parse_command(struct args *w, const struct arg_spec *opt, void *to)
{
	if (w->argc && (!*w->argv[0] || invalid_char_find(w->argv[0])))
		return args_invalid(w, w->argv[0], "the command after \"--\" is empty");
	while (w->argc)
		if (append(w, opt, to, args_next(w)))
			return STATUS_USAGE;
	return STATUS_OK;
}

static const struct arg_spec parsers[] = {
	[SYNTAX_FLAG] = { .take = args_set_true },
	[SYNTAX_TEXT] = { .take = parse_text },
	[SYNTAX_PATH] = { .take = parse_path },
	[SYNTAX_NUMBER] = { .take = parse_number },
	[SYNTAX_BYTES] = { .take = parse_bytes },
	[SYNTAX_SECONDS] = { .take = parse_seconds },
	[SYNTAX_ADDRESS] = { .take = parse_address },
	[SYNTAX_ENV] = { .take = parse_env, .repeats = true },
	[SYNTAX_COMMAND] = { .take = parse_command, .name = "--", .rest = true },
};

/* Appends the options of the record at offset @base of a definition whose .rest equals @rest. */
static void add_options(GArray *options, const struct record_field *fields, size_t base, bool rest)
{
	const struct record_field *f;
	struct arg_spec opt;

	for (f = fields; f->name; f++) {
		opt = parsers[f->syntax];
		opt.name = opt.name ?: f->name;
		opt.at = base + f->offset;
		opt.value = f->value_name;
		opt.help = f->help;
		if (opt.take && opt.rest == rest)
			g_array_append_val(options, opt);
	}
}

/* The command comes last, as on a command line. */
static GArray *build_options(void)
{
	GArray *options = g_array_new(true, true, sizeof(struct arg_spec));

	add_options(options, schema_function, offsetof(struct definition, function), false);
	add_options(options, schema_revision, offsetof(struct definition, revision), false);
	add_options(options, schema_revision, offsetof(struct definition, revision), true);
	return options;
}

/* The command is required only here: for parsing, validate() has the clearer message. */
const struct arg_spec *definition_options(void)
{
	static GArray *options;

	options = options ?: build_options();
	g_array_index(options, struct arg_spec, options->len - 1).required = true;
	return &g_array_index(options, struct arg_spec, 0);
}

static int parse_name(struct args *w, struct definition *d)
{
	const char *name = args_next(w) ?: "";

	if (!g_ascii_isalnum(*name) || name[strspn(name, NAME_CHARS "-")] ||
	    strlen(name) > SERVICE_HTTP_MAX)
		return args_invalid(w, name, "invalid function name \"%s\": use 1 to %d %s", name,
				    SERVICE_HTTP_MAX,
				    "letters, digits, - and _, and start with a letter or digit");
	if (g_strv_contains(reserved_names, name))
		return args_error(w, "invalid function name \"%s\": it is a verb of \"%s\"", name,
				  "ringctl run");
	d->name = g_strdup(name);
	return STATUS_OK;
}

/* ringapp would reject the same, but only when an instance starts. */
static int validate_offer(const struct args *w, const struct definition *d)
{
	const struct revision *r = &d->revision;
	const char *http_option = r->sticky ? "sticky" : r->any_origin ? "any-origin" :
				  *r->health ? "health" : NULL;
	size_t longest = r->sticky ? SERVICE_STICKY_MAX : r->any_origin ? SERVICE_ANY_ORIGIN_MAX :
			 SERVICE_HTTP_MAX;

	if (*r->at && !g_regex_match_simple(URL_PATTERN, r->at, G_REGEX_CASELESS, 0))
		return args_error(w, "\"at\" needs a URL, such as %s",
				  "http://127.0.0.1:8000 or tcp://127.0.0.1:5432");
	if (*r->health_host && !*r->health)
		return args_error(w, "\"health-host\" requires \"health PATH\"");
	if (r->health_timeout && !*r->health)
		return args_error(w, "\"health-timeout\" requires \"health PATH\"");
	if (http_option && !*r->at)
		return args_error(w, "\"%s\" requires \"at URL\"", http_option);
	if (http_option && revision_is_tcp(r))
		return args_error(w, "\"%s\" requires HTTP; remove it, or use \"at http://\"",
				  http_option);
	if (strlen(d->name) > longest)
		return args_error(w, "function name \"%s\" is too long: \"%s\" allows %zu bytes",
				  d->name, http_option, longest);
	return STATUS_OK;
}

static int validate(const struct args *w, const struct definition *d)
{
	const struct revision *r = &d->revision;

	if (!r->command)
		return args_error(w, "function \"%s\" has no command; add \"-- COMMAND\"",
				  d->name);
	if (d->function.count > COUNT_MAX)
		return args_error(w, "\"count\" must be at most %d", COUNT_MAX);
	if (*r->address && d->function.count != 1)
		return args_error(w, "\"address\" requires \"count 1\": only one host can have it");
	if (strlen(json_text(r->json)) > REVISION_MAX)
		return args_error(w, "function \"%s\": command and environment exceed %d bytes",
				  d->name, REVISION_MAX);
	return validate_offer(w, d);
}

/* The parsers leave pointers into the arguments; refreshing the records copies the strings. */
static int parse_options(struct args *w, struct definition *d)
{
	g_autoptr(GArray) options = build_options();
	struct json_object *command = json_object_new_array(), *env = json_object_new_array();
	char hash[JSON_HASH_SIZE];
	int status;

	record_set_defaults(schema_function, &d->function);
	record_set_defaults(schema_revision, &d->revision);
	d->revision.command = command;
	d->revision.env = env;
	status = args_parse(w, &g_array_index(options, struct arg_spec, 0), d);
	d->given = w->seen;
	record_refresh(schema_revision, &d->revision);
	d->function.revision = json_hash(d->revision.json, hash);
	record_refresh(schema_function, &d->function);
	json_object_put(command);
	json_object_put(env);
	return status;
}

struct definition *definition_parse(struct args *w)
{
	struct definition *d = g_new0(struct definition, 1);

	if (parse_name(w, d) || parse_options(w, d) || validate(w, d))
		g_clear_pointer(&d, definition_free);
	return d;
}

struct definition *definition_previous(const struct model *m, const char *name)
{
	struct definition *d = g_new0(struct definition, 1);

	d->name = g_strdup(name);
	d->is_previous = true;
	if (!previous_load(d, m))
		g_clear_pointer(&d, definition_free);
	return d;
}

void definition_free(void *definition)
{
	struct definition *d = definition;

	json_object_put(d->function.json);
	json_object_put(d->revision.json);
	g_free(d->name);
	g_free(d);
}

/* The values of variables may be secrets, so only their names are listed. */
static void list_omitted_env(GString *to, struct json_object *old, struct json_object *new)
{
	struct json_object *item, *other;
	size_t i, j, len;
	const char *text;

	for (i = 0; old && (item = json_object_array_get_idx(old, i)); i++) {
		text = json_object_get_string(item);
		len = strcspn(text, "=");

		for (j = 0; new && (other = json_object_array_get_idx(new, j)); j++)
			if (!strncmp(text, json_object_get_string(other), len + 1))
				break;
		if (!new || !other)
			g_string_append_printf(to, ", env %.*s", (int)len, text);
	}
}

static void list_omitted(GString *to, const struct definition *d, const struct record_field *fields,
			 const void *old)
{
	const struct arg_spec *options = definition_options();
	const struct record_field *f;

	for (f = fields; f->name; f++) {
		const struct arg_spec *opt = args_find(options, f->name);

		if (opt && !opt->repeats && !(d->given & 1ULL << (opt - options)) &&
		    !record_is_default(f, old))
			g_string_append_printf(to, ", %s", f->name);
	}
}

char *definition_list_omitted(const struct definition *d, const struct model *m)
{
	g_autoptr(GString) list = g_string_new("");
	const struct revision *old = model_target(m, d->name);

	if (!old)
		return NULL;

	list_omitted(list, d, schema_function, model_function(m, d->name));
	list_omitted(list, d, schema_revision, old);
	list_omitted_env(list, old->env, d->revision.env);
	return list->len ? g_strdup(list->str + strlen(", ")) : NULL;
}

/* A rollback must neither revive a stopped revision, nor give one address to several instances. */
static bool may_roll_back(const struct definition *d, const struct function_spec *old,
			  const struct model *m)
{
	const struct revision *stable = model_revision(m, d->name, old->stable);

	return !old->stopped && (d->function.count == 1 || !stable || !*stable->address);
}

void definition_store(const struct definition *d, struct batch *b)
{
	const struct function_spec *old = model_function(b->model, d->name);
	struct function_spec spec = d->function;

	/* These writes belong together. An empty batch has room for them. */
	if (!batch_has_room(b, strlen(json_text(d->revision.json)) + strlen(json_text(spec.json))))
		return;

	/* Repeating a definition after "restart" must not start another rolling update. */
	if (old && revision_is_same(model_revision(b->model, d->name, old->revision), &d->revision))
		spec.revision = old->revision;
	else
		batch_put(b, json_object_get(d->revision.json), KEY_REVISION "%s/%s", d->name,
			  spec.revision);
	if (old && may_roll_back(d, old, b->model))
		spec.stable = old->stable;
	if (old && !*spec.file)
		spec.file = old->file;
	spec.unprivileged = !*d->revision.user && !users_has_root_agent(b->model);
	batch_swap_function(b, d->name, &spec);
	previous_store(d, b);
}

void definition_stop(const char *name, struct batch *b)
{
	struct function_spec spec = *model_function(b->model, name);

	spec.stopped = true;
	batch_swap_function(b, name, &spec);
}

void definition_restart(const char *name, __u64 generation, struct batch *b)
{
	struct function_spec spec = *model_function(b->model, name);
	const struct revision *target = model_target(b->model, name);
	struct revision revision = target ? *target : (struct revision){ };
	char hash[JSON_HASH_SIZE];
	struct json_object *json;

	revision.generation = generation;
	json = record_encode(schema_revision, &revision);
	spec.revision = json_hash(json, hash);
	spec.stopped = false;
	spec.halted = "";
	batch_put(b, json, KEY_REVISION "%s/%s", name, hash);
	batch_swap_function(b, name, &spec);
}
