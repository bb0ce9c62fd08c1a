// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Parser of the "ring", "peer", "reserve", "group", "table" and "end" lines of dmring.conf
 */
#include <netdb.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <libmnl/libmnl.h>
#include <linux/genetlink.h>

#include "config.h"
#include "common/util/utf8.h"
#include "common/proto/functions.h"
#include "common/netlink/genl.h"
#include "common/netlink/ring-options.h"
#include "common/netlink/ring-list.h"
#include "common/util/files.h"

struct parser {
	struct conf *conf;
	unsigned int line;
	bool names;	/* collect only names, and continue after errors */
};

/*
 * Options that differ from those of "ring add" and "peer add": addresses are resolved later, and
 * some options are only for ringd.
 */

static int set_addr(struct args *w, const struct arg_spec *d, void *to)
{
	struct addr_spec ask = {
		.key = d->name, .text = w->argc ? w->argv[0] : "", .port = htons(CONF_DEFAULT_PORT),
	};

	return args_set_text(w, d, to) || addr_check(w, &ask) ? STATUS_USAGE : STATUS_OK;
}

/* "HOST[,HOST...]", with an optional space after each comma */
static int set_joins(struct args *w, const struct arg_spec *d, void *to)
{
	struct addr_spec ask = { .key = d->name, .port = htons(CONF_DEFAULT_PORT) };
	struct conf_ring *ring = to;
	const struct conf_host *h;
	const char *word;
	__u32 place = 1;
	char *list;

	for (h = ring->joins; h; h = h->next)
		place++;
	do {
		if (args_require(w, &word, "\"%s\" needs a value", d->name))
			return STATUS_USAGE;
		for (list = (char *)word; list && *list;) {
			ask.text = strsep(&list, ",");
			if (addr_check(w, &ask))
				return STATUS_USAGE;
			conf_add_host(&ring->joins, place++, ask.text, ring->line);
		}
	} while (list);
	ring->open = true;
	return STATUS_OK;
}

/* A relative path would depend on the daemon's working directory. */
static int set_path(struct args *w, const struct arg_spec *d, void *to)
{
	if (w->argc && *w->argv[0] != '/')
		return args_error(w, "\"%s\": %s is not an absolute path; start it with \"/\", %s",
				  d->name, w->argv[0], "without quotes");
	return args_set_text(w, d, to);
}

static int set_announce(struct args *w, const struct arg_spec *d, void *to)
{
	struct conf_ring *ring = to;

	ring->open = true;
	return args_set_true(w, d, to);
}

/* Takes the word @a or @b. Sets *@to if it is @chosen, which is one of the two. */
static int set_choice(struct args *w, const struct arg_spec *d, const char *a, const char *b,
		      const char *chosen, bool *to)
{
	const char *word;

	if (args_require(w, &word, "\"%s\" needs a value: %s or %s", d->name, a, b))
		return STATUS_USAGE;
	*to = !strcasecmp(word, chosen);
	if (strcasecmp(word, a) && strcasecmp(word, b))
		return args_invalid(w, word, "\"%s\": \"%s\" is neither %s nor %s", d->name, word,
				    a, b);
	return STATUS_OK;
}

static int set_bootstrap(struct args *w, const struct arg_spec *d, void *to)
{
	struct conf_ring *ring = to;

	ring->names_bootstrap = true;
	return set_choice(w, d, "auto", "manual", "manual", &ring->manual_bootstrap);
}

static int set_partition(struct args *w, const struct arg_spec *d, void *to)
{
	struct conf_ring *ring = to;

	return set_choice(w, d, "stop", "continue", "continue", &ring->continues);
}

static int set_quorum(struct args *w, const struct arg_spec *d, void *to)
{
	struct conf_ring *ring = to;

	ring->names_quorum = true;
	return set_choice(w, d, "majority", "dynamic", "majority", &ring->majority);
}

static int set_slow_host(struct args *w, const struct arg_spec *d, void *to)
{
	struct conf_ring *ring = to;

	return set_choice(w, d, "keep", "exclude", "exclude", &ring->excludes_slow);
}

static int set_auth(struct args *w, const struct arg_spec *d, void *to)
{
	const char *word;

	if (args_require(w, &word, "\"%s\" needs a value: required", d->name))
		return STATUS_USAGE;
	if (!strcasecmp(word, "optional"))
		return args_error(w,
				  "\"auth optional\" is no longer supported, because a ring with a key always authenticates its links; remove it when all hosts have release 1.4");
	if (strcasecmp(word, "required"))
		return args_invalid(w, word, "\"%s\": \"%s\" is invalid; expected required",
				    d->name, word);
	return args_set_true(w, d, to);
}

#define FIELD(member)	offsetof(struct conf_ring, member)

static const struct arg_spec ring_words[] = {
	ARG("like", args_set_text, FIELD(like)),
	ARG("node", args_set_u32, FIELD(self.node)),
	ARG("listen", set_addr, FIELD(self.text)),
	ARG("dev", args_set_text, FIELD(dev)),
	ARG("key", set_path, FIELD(key)),
	ARG("auth", set_auth, FIELD(auth_required)),
	ARG("join", set_joins, 0),
	ARG("bootstrap", set_bootstrap, FIELD(manual_bootstrap)),
	ARG("announce", set_announce, FIELD(announce)),
	ARG("partition", set_partition, FIELD(continues)),
	ARG("quorum", set_quorum, FIELD(majority)),
	ARG("slow-host", set_slow_host, FIELD(excludes_slow)),
	ARG("functions", args_set_true, FIELD(functions)),
	{ }
};

bool conf_is_ring_option(const char *word)
{
	return args_find(ring_words, word) || args_find(ring_options_for_add(), word);
}

static const struct arg_spec peer_words[] = {
	ARG("node", args_set_u32, offsetof(struct conf_host, node), .required = true),
	ARG("addr", set_addr, offsetof(struct conf_host, text), .required = true),
	{ }
};

/* The same when only names are collected */
static const struct arg_spec peer_names[] = {
	ARG("node", args_set_u32, offsetof(struct conf_host, node), .required = true),
	ARG("addr", args_skip, 0),
	{ }
};

static const struct arg_spec table_words[] = {
	ARG("keep", set_path, offsetof(struct conf_table, file), .required = true),
	ARG("keepers", args_set_u32, offsetof(struct conf_table, keepers)),
	ARG("wait", args_set_seconds, offsetof(struct conf_table, wait)),
	ARG("nosync", args_set_true, offsetof(struct conf_table, nosync)),
	ARG("local-reads", args_set_true, offsetof(struct conf_table, local_reads)),
	{ }
};

/*
 * Lines
 */

/* Finds out whether ringd manages the ring, without validating the line. */
static int parse_names(struct args *w, struct conf_ring *ring)
{
	const char *word;

	while ((word = args_next(w))) {
		if (!strcasecmp(word, "key"))
			ring->key = word;
		if (!strcasecmp(word, "like") && w->argc)
			ring->like = w->argv[0];
		if (!strcasecmp(word, "announce") || !strcasecmp(word, "join"))
			ring->open = true;
		if (!strcasecmp(word, "functions"))
			ring->functions = true;
		if (!strcasecmp(word, "bootstrap") && w->argc)
			ring->manual_bootstrap |= !strcasecmp(w->argv[0], "manual");
		if (!strcasecmp(word, "partition") && w->argc)
			ring->continues = !strcasecmp(w->argv[0], "continue");
		if (!strcasecmp(word, "quorum") && w->argc)
			ring->majority |= !strcasecmp(w->argv[0], "majority");
		if (!strcasecmp(word, "slow-host") && w->argc)
			ring->majority |= !strcasecmp(w->argv[0], "exclude");
	}
	return STATUS_OK;
}

static int check_partition(const struct args *w, const struct conf_ring *ring)
{
	if (ring->continues && ring->majority)
		return args_error(w,
				  "\"partition continue\" contradicts \"quorum majority\"; remove one of them");
	if (ring->continues && conf_is_ordered(ring))
		return args_error(w,
				  "\"partition continue\" requires \"order fifo\": partitions have no common order");
	return STATUS_OK;
}

/* The first option of the line that only a base ring can have, or NULL */
static const char *find_base_option(const struct args *w, const struct conf_ring *ring)
{
	const struct arg_spec *d;

	for (d = ring_words; d->name; d++)
		if (w->seen_more >> (d - ring_words) & 1 && d->at != FIELD(like) &&
		    d->at != FIELD(continues))
			return d->name;
	if (conf_has_tls(ring))
		return "encrypt";
	return attr_ring_flags(ring->nest) & DMRING_RING_INSECURE ? "insecure" : NULL;
}

static bool has_machine_scope(const struct conf_ring *ring)
{
	return attr_find(ring->nest, DMRING_A_RING_SCOPE) && !conf_is_network(ring);
}

static int check_like(const struct args *w, const struct conf_ring *ring)
{
	const char *option = find_base_option(w, ring);

	if (option)
		return args_error(w,
				  "a ring with \"like\" cannot have its own \"%s\"; remove it, or move it to the line of ring \"%s\"",
				  option, ring->like);
	if (has_machine_scope(ring))
		return args_error(w, "\"like\" contradicts \"scope machine\"; remove one of them");
	return check_partition(w, ring);
}

/* Validates the options of ringd, which the kernel does not see. */
static int check_managed(const struct args *w, const struct conf_ring *ring)
{
	bool insecure = attr_ring_flags(ring->nest) & DMRING_RING_INSECURE;

	if (ring->auth_required && !ring->key)
		return args_error(w, "\"auth required\" needs \"key FILE\"");
	if (ring->excludes_slow && !ring->majority)
		return args_error(w,
				  "\"slow-host exclude\" needs \"quorum majority\", so that an excluded host keeps its vote");
	if (!conf_is_managed(ring))
		return STATUS_OK;
	if (has_machine_scope(ring))
		return args_error(w, "\"%s\" contradicts \"scope machine\"; remove one of them",
				  ring->key ? "key" :
				  ring->joins ? "join" : ring->announce ? "announce" :
				  ring->manual_bootstrap ? "bootstrap" :
				  ring->continues ? "partition" :
				  ring->excludes_slow ? "slow-host" :
				  ring->majority ? "quorum" : "functions");
	if (check_partition(w, ring))
		return STATUS_USAGE;
	if (!ring->key && !ring->dev && !insecure)
		return args_error(w,
				  "the ring is not encrypted; add \"key FILE\", or \"insecure\" to accept that");
	if (!ring->key && ring->functions && !insecure)
		return args_error(w,
				  "\"functions\" without a key lets every local user and every peer of %s run commands as root; add \"key FILE\", or \"insecure\" to accept that",
				  ring->dev);
	return STATUS_OK;
}

static const char *find_tls_conflict(const struct conf_ring *ring)
{
	if (attr_ring_flags(ring->nest) & DMRING_RING_INSECURE)
		return "insecure";
	return ring->dev ? "dev" : NULL;
}

static int check_tls(const struct args *w, const struct conf_ring *ring)
{
	const char *conflict = find_tls_conflict(ring);

	if (conflict)
		return args_error(w, "\"encrypt tls\" contradicts \"%s\"; remove one of them",
				  conflict);
	if (!ring->key)
		return args_error(w, "\"encrypt tls\" needs \"key FILE\"");
	return STATUS_OK;
}

static int parse_ring(const struct parser *c, struct args *w)
{
	char buf[NL_REQUEST_SIZE];
	struct conf_ring *ring;
	const char *name = w->argc ? w->argv[0] : NULL;

	if (!name)
		return args_ring(w, &name);
	ring = conf_get_ring(c->conf, name);
	if (ring->line && !c->names)
		return conf_reject(c->conf->path, c->line,
				   "ring \"%s\" is already defined in line %u", name,
				   ring->line);
	ring->line = c->line;
	ring->self.line = c->line;
	if (c->names)
		return parse_names(w, ring);

	conf_ending_add(&c->conf->ending, "ring", name, "");
	w->more = ring_words;
	w->more_to = ring;
	if (ring_options_parse_add(w, buf))
		return STATUS_USAGE;
	ring->nest = attr_copy(mnl_nlmsg_get_payload_offset((void *)buf,
							    sizeof(struct genlmsghdr)));

	if (ring->like)
		return check_like(w, ring);
	if (conf_has_tls(ring) && check_tls(w, ring))
		return STATUS_USAGE;

	ring->majority |= ring->excludes_slow && !ring->names_quorum && !ring->continues;
	return check_managed(w, ring);
}

static bool is_same_address(const char *a, const char *b)
{
	char host_a[NI_MAXHOST], host_b[NI_MAXHOST];
	in_port_t port_a = addr_split(a, htons(CONF_DEFAULT_PORT), host_a, sizeof(host_a));
	in_port_t port_b = addr_split(b, htons(CONF_DEFAULT_PORT), host_b, sizeof(host_b));

	/* A name in brackets stands for its IPv6 addresses. */
	return port_a == port_b && (*a == '[') == (*b == '[') && !strcasecmp(host_a, host_b);
}

static int check_other(const struct parser *c, const struct conf_host *parsed,
		       const struct conf_host *other)
{
	if (other->node == parsed->node)
		return conf_reject(c->conf->path, c->line,
				   "node %u is already defined in line %u", parsed->node,
				   other->line);
	if (is_same_address(other->text, parsed->text))
		return conf_reject(c->conf->path, c->line,
				   "node %u in line %u already has this address", other->node,
				   other->line);
	return STATUS_OK;
}

static int parse_peer(const struct parser *c, struct args *w)
{
	struct conf_host parsed = { 0 }, *other;
	char node[sizeof("node 4294967295")];
	struct conf_ring *ring;
	unsigned int n = 1;
	const char *name;

	if (args_ring(w, &name) || args_parse(w, c->names ? peer_names : peer_words, &parsed))
		return STATUS_USAGE;
	ring = conf_get_ring(c->conf, name);
	for (other = ring->peers; other && !c->names; other = other->next, n++)
		if (check_other(c, &parsed, other))
			return STATUS_FAILED;
	if (n > DMRING_HOSTS_MAX)
		return conf_reject(c->conf->path, c->line,
				   "ring \"%s\" has more than %u hosts", name, DMRING_HOSTS_MAX);
	conf_add_host(&ring->peers, parsed.node, parsed.text, c->line);

	snprintf(node, sizeof(node), "node %u", parsed.node);
	conf_ending_add(&c->conf->ending, "peer", name, node);
	return STATUS_OK;
}

static int parse_reserve(const struct parser *c, struct args *w)
{
	char service[DMRING_NAME_SIZE];
	struct conf_ring *ring;
	const char *name;

	if (c->names)
		return STATUS_OK;
	if (args_ring(w, &name) || reservations_parse_name(w, service))
		return STATUS_USAGE;
	ring = conf_get_ring(c->conf, name);
	ring->reserved_line = ring->reserved_line ?: c->line;
	conf_ending_add(&c->conf->ending, "reserve", name, service);
	return reservations_parse_users(w, service, &ring->reserved);
}

static int parse_group(const struct parser *c, struct args *w)
{
	char service[DMRING_NAME_SIZE];
	struct conf_ring *ring;
	const char *name;

	if (c->names)
		return STATUS_OK;

	/* The option "group USERS" may have slipped into a line of its own. */
	if (w->argc < 2 || (w->argc < 4 && conf_is_ring_option(w->argv[1])))
		return args_error(w,
				  "expected \"group RING SERVICE topic TOPIC\" or \"... prefix PREFIX\"; a group of users belongs in the \"ring\" line");
	if (args_ring(w, &name) || bindings_parse_service(w, service))
		return STATUS_USAGE;

	ring = conf_get_ring(c->conf, name);
	ring->group_line = ring->group_line ?: c->line;
	conf_ending_add(&c->conf->ending, "group", name, service);
	return bindings_parse(w, service, &ring->groups);
}

static int parse_table(const struct parser *c, struct args *w)
{
	struct conf_table parsed = { .next = c->conf->tables, .wait = -1, .line = c->line };
	const struct conf_table *other;

	if (args_ring(w, &parsed.name) || args_parse(w, table_words, &parsed))
		return STATUS_USAGE;
	for (other = parsed.next; other && !c->names; other = other->next)
		if (!strcmp(other->name, parsed.name) || !strcmp(other->file, parsed.file))
			return conf_reject(c->conf->path, c->line,
					   "this table or its file is already used in line %u",
					   other->line);
	c->conf->tables = must_alloc(sizeof(parsed));
	*c->conf->tables = parsed;
	conf_ending_add(&c->conf->ending, "table", parsed.name, "");
	return STATUS_OK;
}

static int parse_end(const struct parser *c, struct args *w)
{
	c->conf->ending.is_marked = true;
	return args_end(w);
}

/* The first word of a line */
static const struct kind {
	const char *word;
	int (*parse)(const struct parser *c, struct args *w);
} kinds[] = {
	{ "ring", parse_ring },
	{ "peer", parse_peer },
	{ "reserve", parse_reserve },
	{ "group", parse_group },
	{ "table", parse_table },
	{ "end", parse_end },
	{ }
};

static const struct kind *find_kind(const char *word)
{
	const struct kind *k;

	for (k = kinds; k->word; k++)
		if (!strcasecmp(k->word, word))
			return k;
	return NULL;
}

static int check_words(const struct args *w)
{
	const char *invalid;
	int i;

	if (w->argc > TEXT_WORDS)
		return args_error(w, "the line has more than %d words", TEXT_WORDS);
	for (i = 0; i < w->argc; i++) {
		invalid = invalid_char_find(w->argv[i]);
		if (invalid)
			return args_error(w, "\"%s\" contains %s", w->argv[i], invalid);
	}
	return STATUS_OK;
}

static int parse_line(const struct parser *c, struct args *w)
{
	const struct kind *k;
	const char *word;

	if (check_words(w))
		return STATUS_USAGE;

	/* Otherwise a file that is truncated after that line would count as complete. */
	if (c->conf->ending.is_marked && !c->names)
		return args_error(w, "this line follows \"end\"; move \"end\" to the last line");

	word = args_next(w);
	k = find_kind(word);
	if (!k)
		return args_error(w,
				  "unknown keyword \"%s\"; expected ring, peer, reserve, group, table or end",
				  word);
	return k->parse(c, w);
}

static int read_lines(struct parser *c)
{
	char where[128], *argv[TEXT_WORDS + 1], *text = c->conf->text;
	int status = STATUS_OK, all = STATUS_OK;

	while (!all || c->names) {
		struct args w = { .argv = argv, .where = where };

		w.argc = dmtext_split(&text, argv);
		if (w.argc < 0)
			return all;
		snprintf(where, sizeof(where), "%s:%u: ", text_name(c->conf->path), ++c->line);
		status = w.argc ? parse_line(c, &w) : STATUS_OK;
		all = status ? status : all;
	}
	return all;
}

static int read_file(const char *path, struct conf *f, bool names)
{
	struct parser c = { .conf = f, .names = names };

	f->path = path;
	f->text = text_read(path);
	if (!f->text)
		return STATUS_FAILED;

	conf_ending_scan(&f->ending, f->text);
	return read_lines(&c);
}

/* Runs after parsing, because a "ring" line may follow its "peer" lines. */
static int check_self(const struct conf *f, const struct conf_ring *ring)
{
	const struct conf_host *peer;

	for (peer = ring->peers; peer && ring->self.text; peer = peer->next)
		if (peer->node == ring->self.node)
			return conf_reject(f->path, peer->line,
					   "node %u is this host and cannot be its own peer",
					   peer->node);
	return STATUS_OK;
}

static int check_scope(const struct conf *f, const struct conf_ring *ring)
{
	if (!ring->peers || !ring->nest || !has_machine_scope(ring))
		return STATUS_OK;
	return conf_reject(f->path, ring->peers->line,
			   "this peer contradicts \"scope machine\" in line %u; remove one of them",
			   ring->line);
}

/* Hosts that join or announce themselves are not known in advance, so they have no vote. */
static int check_voters(const struct conf *f, const struct conf_ring *ring)
{
	if (!ring->majority || !ring->open || ring->peers)
		return STATUS_OK;
	return conf_reject(f->path, ring->line,
			   "\"%s\" needs a \"peer\" line for each host that votes",
			   ring->names_quorum ? "quorum majority" : "slow-host exclude");
}

/* A misspelled ring would leave a name unprotected, or a queue group without jobs. */
static int check_exists(const struct conf *f, const struct conf_ring *ring)
{
	unsigned int line = ring->reserved_line ?: ring->group_line;

	if (!line || ring->nest)
		return STATUS_OK;
	return conf_reject(f->path, line, "ring \"%s\" of this %s is not in the file", ring->name,
			   ring->reserved_line ? "reservation" : "queue group");
}

static int check_table(const struct conf *f, const struct conf_ring *ring)
{
	const struct conf_table *table = ring->nest ? conf_find_table(f, ring->name) : NULL;

	if (!table || conf_is_ordered(ring))
		return STATUS_OK;
	return conf_reject(f->path, table->line,
			   "table \"%s\" needs an ordered ring: add \"order safe\" to line %u",
			   ring->name, ring->line);
}

static int check_control(const struct conf *f, const struct conf_ring *ring)
{
	char name[DMRING_NAME_SIZE];

	if (!ring->functions)
		return STATUS_OK;
	if (!*control_name(ring->name, name))
		return conf_reject(f->path, ring->line,
				   "ring name \"%s\" is too long for \"functions\" (at most %zu bytes)",
				   ring->name, DMRING_NAME_SIZE - sizeof(CONTROL_SUFFIX));
	if (conf_find_ring(f, name))
		return conf_reject(f->path, ring->line,
				   "ring name \"%s\" is reserved for the control ring of \"functions\"",
				   name);
	return STATUS_OK;
}

int conf_read(const char *path, struct conf *f)
{
	int status = read_file(path, f, false);
	struct conf_ring *ring;

	for (ring = f->first; ring && !status; ring = ring->next) {
		ring->has_table = conf_find_table(f, ring->name);
		conf_infer_options(ring);
	}

	for (ring = f->first; ring && !status; ring = ring->next)
		status = check_self(f, ring) ?: check_exists(f, ring) ?: check_table(f, ring) ?:
			 check_control(f, ring) ?: check_scope(f, ring) ?: check_voters(f, ring) ?:
			 conf_like_link(f, ring) ?: conf_check_local_table(f, ring);
	return status;
}

int conf_read_names(const char *path, struct conf *f)
{
	return read_file(path, f, true);
}

bool conf_is_empty(const char *path)
{
	char *text = text_read(path), *rest = text, *argv[TEXT_WORDS + 1];
	int argc = 0;

	while (text && !argc)
		argc = dmtext_split(&rest, argv);
	free(text);
	return argc < 0;
}
