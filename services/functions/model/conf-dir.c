// SPDX-License-Identifier: GPL-2.0-or-later
/* Parser for functions.d: lines "run RING FUNCTION [OPTIONS] -- COMMAND" with shell quoting */
#include <dirent.h>
#include <stdlib.h>

#include "common/util/log.h"
#include "common/util/utf8.h"
#include "common/util/files.h"
#include "operations.h"

#define QUOTED_SPACE	"a quoted text has a no-break or other typographic space; use an ASCII space"
#define COLOUR_CODE	"the line has a terminal's colour code (U+001B); remove it"

struct reader {
	struct conf_dir *conf;
	const char *ring;
	const char *const *rings;
	GHashTable *locations;	/* file and line of each definition, by function name */
};

static const char *find_address_user(const struct conf_dir *conf, const struct definition *d)
{
	GTreeNode *node = *d->revision.address ? g_tree_node_first(conf->definitions) : NULL;
	const struct definition *other;

	for (; node; node = g_tree_node_next(node)) {
		other = g_tree_node_value(node);
		if (addresses_conflict(&d->revision, &other->revision))
			return other->name;
	}
	return NULL;
}

static void add_definition(struct reader *r, struct definition *d)
{
	struct conf_dir *conf = r->conf;
	const struct definition *other = g_tree_lookup(conf->definitions, d->name);
	const char *rival = other ? NULL : find_address_user(conf, d);
	char hash[JSON_HASH_SIZE];

	if (rival)
		conf->error = g_strdup_printf("function \"%s\" in %s has the same address", rival,
					      (char *)g_hash_table_lookup(r->locations, rival));
	d->function.file = json_hash(d->function.json, hash);
	record_refresh(schema_function, &d->function);
	if (!other) {
		g_tree_insert(conf->definitions, d->name, d);
		g_hash_table_insert(r->locations, d->name, g_strdup(conf->location));
		return;
	}
	if (!json_object_equal(other->function.json, d->function.json))
		conf->error = g_strdup_printf("function \"%s\" is defined differently in %s",
					      d->name,
					      (char *)g_hash_table_lookup(r->locations, d->name));
	definition_free(d);
}

static void parse_args(struct reader *r, struct args *w)
{
	const char *first = args_next(w), *ring = args_next(w) ?: "";
	struct definition *d = NULL;

	if (g_ascii_strcasecmp(first, "run") || !*ring || invalid_char_find(ring))
		args_invalid(w, invalid_char_find(ring) ? ring : first,
			     "the line must start with \"run RING FUNCTION\"");
	else if (!strcmp(ring, r->ring))
		d = definition_parse(w);
	else if (!g_strv_contains(r->rings, ring))
		args_error(w, "dmring.conf has no ring \"%s\" with \"functions\"; %s", ring,
			   "correct the name, or remove the line");
	if (d)
		add_definition(r, d);
}

static void parse_line(struct reader *r, const char *line)
{
	g_autoptr(GError) error = NULL;
	g_auto(GStrv) argv = NULL;
	struct args w = { .where = "", .why = &r->conf->error };

	if (g_shell_parse_argv(line, &w.argc, &argv, &error)) {
		w.argv = argv;
		parse_args(r, &w);
	} else if (error->code != G_SHELL_ERROR_EMPTY_STRING) {
		args_error(&w, "missing closing quote");
	}
}

/*
 * Cuts the comment off @line, which is @raw with ASCII spaces. *@quote is the open quote, or 0.
 * A quoted Unicode space may be meant literally or not, so it is an error. So is a colour code.
 */
static void scan_line(struct conf_dir *conf, char *line, const char *raw, char *quote)
{
	bool is_escaped = false, starts_word = !*quote;
	size_t i;

	for (i = 0; line[i] && !conf->error && !(starts_word && line[i] == '#'); i++) {
		bool is_literal = *quote || is_escaped;

		if (*quote ? line[i] != raw[i] : line[i] == '\033')
			conf->error = g_strdup(*quote ? QUOTED_SPACE : COLOUR_CODE);

		if (!is_escaped && line[i] == *quote)
			*quote = 0;
		else if (!is_literal && strchr("'\"", line[i]))
			*quote = line[i];

		starts_word = !is_literal && g_ascii_isspace(line[i]);
		is_escaped = !is_escaped && *quote != '\'' && line[i] == '\\';
	}
	line[i] = '\0';
}

/* Consumes the next line of *@text and its continuation lines. Returns the number of lines. */
static unsigned int next_line(struct conf_dir *conf, char **text, GString *to)
{
	unsigned int lines = 0;
	char *raw, quote = 0;
	bool more = true;

	g_string_truncate(to, 0);
	for (; more && (raw = strsep(text, "\n")); lines++) {
		g_autofree char *line = g_strdup(raw);

		dmtext_unify_spaces(line);
		if (line[strspn(line, TEXT_SPACES)] == '#') {
			more = to->len;
			continue;
		}

		scan_line(conf, line, raw, &quote);
		more = g_str_has_suffix(g_strstrip(line), "\\");
		g_string_append_printf(to, "%.*s ", (int)strlen(line) - more, line);
	}
	return lines;
}

/* Frees @location. */
static void set_location(struct conf_dir *conf, char *location)
{
	g_free(conf->location);
	conf->location = g_utf8_make_valid(make_printable(location), -1);
	g_free(location);
}

/* Whoever can change @path can run commands as root. Returns 0 or a negative errno. */
static int check_path(struct conf_dir *conf, const char *what, const char *path)
{
	char why[ERRMSG_SIZE];
	int err = trusted_path_check(what, path, why);

	if (err && err != -ENOENT)
		conf->error = g_strdup(why);
	return err;
}

static void read_file(struct reader *r, const char *dir, const char *name)
{
	g_autoptr(GString) line = g_string_new("");
	g_autofree char *path = g_build_filename(dir, name, NULL);
	g_autofree char *text = check_path(r->conf, "file", path) ? NULL : text_read(path);
	unsigned int number = 1;
	char *rest = text;

	set_location(r->conf, g_strdup(name));
	if (!text && !r->conf->error)
		r->conf->error = g_strdup("cannot read the file");
	if (text && !*text && !r->conf->empty)
		r->conf->empty = g_strdup(r->conf->location);

	while (rest && !r->conf->error) {
		set_location(r->conf, g_strdup_printf("%s:%u", name, number));
		number += next_line(r->conf, &rest, line);
		if (!r->conf->error)
			parse_line(r, line->str);
	}
}

static int is_conf(const struct dirent *e)
{
	return e->d_name[0] != '.' && !g_ascii_strcasecmp(strrchr(e->d_name, '.') ?: "", ".conf");
}

static void read_dir(struct reader *r, const char *dir)
{
	struct dirent **names = NULL;
	int i, count = 0;

	if (!check_path(r->conf, "directory", dir))
		count = scandir(dir, &names, is_conf, alphasort);
	if (count < 0)
		r->conf->error = g_strdup_printf("cannot list the files: %s", g_strerror(errno));
	if (r->conf->error)
		set_location(r->conf, g_strdup(dir));
	for (i = 0; i < count; i++) {
		if (!r->conf->error)
			read_file(r, dir, names[i]->d_name);
		free(names[i]);
	}
	free(names);
}

static int collect_hash(void *name, void *value, void *hashes)
{
	const struct definition *d = value;

	field_set_text(hashes, name, d->function.file);
	return 0;
}

void conf_dir_read(struct conf_dir *conf, const char *dir, const char *ring,
		   const char *const *rings)
{
	GHashTable *locations = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, g_free);
	struct json_object *hashes = json_object_new_object();

	g_clear_pointer(&conf->empty, g_free);
	g_clear_pointer(&conf->error, g_free);
	g_clear_pointer(&conf->definitions, g_tree_unref);
	conf->definitions = model_tree_new(definition_free);
	read_dir(&(struct reader){ conf, ring, rings, locations }, dir);
	g_tree_foreach(conf->definitions, collect_hash, hashes);
	json_hash(hashes, conf->digest);
	json_object_put(hashes);
	g_hash_table_unref(locations);
}

/* A change made with ringctl stays in effect until the function's line changes. */
static bool has_changed(const struct definition *d, const struct model *m)
{
	const struct function_spec *stored = model_function(m, d->name);

	return !stored || strcmp(stored->file, d->function.file);
}

static bool is_removed(const struct conf_dir *conf, const struct entry *function)
{
	return *function->function.file &&
	       !g_tree_lookup(conf->definitions, function->key + strlen(KEY_FUNCTION));
}

/* A failed copy or a full disk leaves an empty file, which must not delete its functions. */
static char *check_empty_file(const struct conf_dir *conf, const struct model *m)
{
	const struct entry *e = NULL;

	while (conf->empty && (e = model_next(m, KEY_FUNCTION, e)))
		if (is_removed(conf, e))
			return g_strdup_printf("%s is empty; remove it to delete function \"%s\"",
					       conf->empty, e->key + strlen(KEY_FUNCTION));
	return NULL;
}

char *conf_dir_check(const struct conf_dir *conf, const struct model *m, bool as_root)
{
	GTreeNode *node = g_tree_node_first(conf->definitions);
	char *error = NULL;

	if (conf->error)
		return g_strconcat(conf->location, " has an error; see that host's journal", NULL);
	for (; node && !error; node = g_tree_node_next(node)) {
		const struct definition *d = g_tree_node_value(node);

		if (has_changed(d, m))
			error = users_check(m, d, as_root) ?:
				addresses_check(m, d, conf->definitions);
	}
	return error ?: check_empty_file(conf, m);
}

static int store_if_changed(void *name, void *definition, void *arg)
{
	struct batch *b = arg;

	if (has_changed(definition, b->model))
		definition_store(definition, b);
	return 0;
}

void conf_dir_apply(const struct conf_dir *conf, struct batch *b)
{
	const struct entry *e = NULL;

	g_tree_foreach(conf->definitions, store_if_changed, b);
	while ((e = model_next(b->model, KEY_FUNCTION, e)))
		if (is_removed(conf, e))
			batch_swap(b, NULL, "%s", e->key);
}
