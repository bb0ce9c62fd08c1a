// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The table of ring options, and the parsers, output fields and defaults that are derived from it
 */
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <dmring.h>
#include <json-c/json.h>
#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>
#include <linux/genetlink.h>

#include "attr.h"
#include "format.h"
#include "genl.h"
#include "ring-options.h"

#define RING(name)	DMRING_A_RING_##name

/*
 * These logs hold messages of DMRING_MSG_MAX bytes, on a network with up to 14 hosts. On one host,
 * the next such message must fit while the last is read, or it would be copied twice.
 */
#define MACHINE_LOG	(4U << 20)
#define NETWORK_LOG	(16U << 20)

/* An idle host keeps room for one largest message, and can grant only the rest of its window. */
#define LOG_PER_HOST	(3ULL * DMRING_MSG_MAX)
#define NETWORK_LOG_MAX	(64U << 20)

/* "slow evict MS" */
static int put_slow(struct args *w, const struct arg_spec *d, void *to)
{
	const struct arg_spec ms = ARG("slow evict", args_put_ms, RING(SLOW_MS));
	bool evict = w->argc && !strcasecmp(w->argv[0], names_slow[DMRING_SLOW_EVICT]);
	int status = args_put_enum(w, d, to);

	return !status && evict ? ms.take(w, &ms, to) : status;
}

/* "rotate SECONDS" or "rotate never" */
static int put_rotate(struct args *w, const struct arg_spec *d, void *to)
{
	if (!w->argc || strcasecmp(w->argv[0], "never"))
		return args_put_seconds(w, d, to);
	args_next(w);
	mnl_attr_put_u32(to, d->at, DMRING_ROTATE_NEVER);
	return STATUS_OK;
}

/* "encrypt tls" */
static int put_encrypt(struct args *w, const struct arg_spec *d, void *to)
{
	const char *word;

	if (args_require(w, &word, "\"encrypt\" needs a value: tls"))
		return STATUS_USAGE;
	if (strcasecmp(word, "tls"))
		return args_invalid(w, word, "\"encrypt\": \"%s\" is not tls; %s", word,
				    "without this option, \"key\" encrypts with WireGuard");

	return args_bit(w, d, to);
}

static struct json_object *show_encrypt(const struct out_field *f, const struct nlattr *attr)
{
	return attr && mnl_attr_get_u32(attr) & f->bit ? json_object_new_string("tls") : NULL;
}

static struct json_object *show_dev(const struct out_field *f, const struct nlattr *attr)
{
	return out_str(f, attr && strcmp(mnl_attr_get_str(attr), DMRING_DEV_TLS) ? attr : NULL);
}

static struct json_object *format_rotate(const struct out_field *f, const struct nlattr *attr)
{
	if (attr && mnl_attr_get_u32(attr) == DMRING_ROTATE_NEVER)
		return json_object_new_string("never");
	return out_uint(f, attr);
}

static struct json_object *format_flags(const struct out_field *f, const struct nlattr *attr)
{
	__u32 flags = attr ? mnl_attr_get_u32(attr) : 0;
	const struct ring_option *o;
	char text[256] = "";

	(void)f;
	for (o = ring_options; o->word.name; o++)
		if (o->word.bit & flags)
			strcat(strcat(text, " "), o->word.name);
	return json_object_new_string(text[0] ? text + 1 : "none");
}

static struct json_object *format_name(const struct out_field *f, const struct nlattr *attr)
{
	return out_str(f, attr && *mnl_attr_get_str(attr) ? attr : NULL);
}

/* Seconds, or 0 for "never" and for a ring without a proxy */
static struct json_object *show_rotate(const struct out_field *f, const struct nlattr *attr)
{
	bool never = !attr || mnl_attr_get_u32(attr) == DMRING_ROTATE_NEVER;

	return out_uint(f, never ? NULL : attr);
}

static struct json_object *show_lag(const struct out_field *f, const struct nlattr *attr)
{
	return attr && mnl_attr_get_u32(attr) ? out_uint(f, attr) : NULL;
}

#define DEFAULT(type, name)	.size = sizeof(type), .initial = DMRING_DEFAULT_##name
#define EMPTY_STRING		.size = 1

/* ringapp serves these fields over HTTP; use OUT() instead for an option that must stay private. */
#define PUBLIC(where, name, format) \
	.line = OPTION_LINE_##where, .show = OUT_PUBLIC(name, format, 0)

#define FLAG(name, flag, text) \
	{ ARG(#name, args_bit, RING(FLAGS), .bit = (flag), .help = (text)), \
	  PUBLIC(ACCESS, #name, out_bit) }

/* The order of the rows is the order in help, in lists of changes and within a line of "show". */
const struct ring_option ring_options[] = {
	{ ARG("scope", args_put_enum, RING(SCOPE), .names = names_scope,
	      .help = "whether messages stay on this host (default) or reach other hosts"),
	  out_enum, DEFAULT(__u8, SCOPE), PUBLIC(NETWORK, "scope", out_enum) },
	{ ARG("order", args_put_enum, RING(ORDER), .names = names_order,
	      .help = "fifo (default) keeps each sender's order; total is one order for all; "
		      "safe also waits until every host has the message"),
	  out_enum, DEFAULT(__u8, ORDER), PUBLIC(NETWORK, "order", out_enum) },
	{ ARG("node", args_put_u32, RING(NODE), .value = "ID",
	      .help = "this host's node ID, 1 or higher"),
	  out_uint, PUBLIC(NETWORK, "node", out_uint) },
	{ ARG("listen", args_put_addr, RING(LISTEN),
	      .help = "where this host accepts links from other hosts"),
	  out_addr, PUBLIC(NETWORK, "listen", out_addr) },
	{ ARG("log", args_put_bytes64, RING(LOG_SIZE),
	      .help = "the buffer for unread messages, a power of two"),
	  out_uint, DEFAULT(__u64, LOG_SIZE), PUBLIC(LIMITS, "log", out_uint) },
	{ ARG("slots", args_put_u32, RING(SLOTS),
	      .help = "the maximum number of members on this host"),
	  out_uint, DEFAULT(__u32, SLOTS), PUBLIC(LIMITS, "slots", out_uint) },
	{ ARG("max", args_put_bytes32, RING(MAX_MSG),
	      .help = "the maximum size of a message"),
	  out_uint, OPTION_KEEP, PUBLIC(LIMITS, "max_msg", out_uint) },
	{ ARG("slow", put_slow, RING(SLOW), .names = names_slow, .value = "evict MS|block|drop",
	      .help = "if a member keeps the log full: evict it after this time, block the\n"
		      "senders, or drop its unread messages"),
	  out_enum, OPTION_SET, DEFAULT(__u8, SLOW), PUBLIC(LIMITS, "slow", out_enum) },
	{ ARG("slow evict", NULL, RING(SLOW_MS)), out_uint, OPTION_SET,
	  DEFAULT(__u32, SLOW_MS), PUBLIC(LIMITS, "slow_ms", out_uint) },
	{ ARG("lag", args_put_ms, RING(LAG_MS),
	      .help = "a reader that holds a full log with an older message gets a gap;\n"
		      "0 (default) for no limit"),
	  out_uint, OPTION_SET, DEFAULT(__u32, LAG_MS), PUBLIC(LIMITS, "lag_ms", show_lag) },
	{ ARG("dead", args_put_ms, RING(DEAD_MS),
	      .help = "a host that is silent this long is unreachable"),
	  out_uint, OPTION_SET | OPTION_KEEP, PUBLIC(LIMITS, "dead_ms", out_uint) },
	/* Owner and group default to the caller's; see ring_options_defaults(). */
	{ ARG("owner", args_put_user, RING(UID),
	      .help = "the user who owns the ring"),
	  out_uint, OPTION_SET, PUBLIC(ACCESS, "owner", out_uint) },
	{ ARG("group", args_put_group, RING(GID),
	      .help = "the ring's group"),
	  out_uint, OPTION_SET, PUBLIC(ACCESS, "group", out_uint) },
	{ ARG("mode", args_put_octal, RING(MODE),
	      .help = "the permissions, as for a file (default 0600)"),
	  out_octal, OPTION_SET, DEFAULT(__u32, MODE), PUBLIC(ACCESS, "mode", out_octal) },
	{ ARG("rotate", put_rotate, RING(ROTATE), .value = "SECONDS|never",
	      .help = "the interval between proxy elections"),
	  format_rotate, OPTION_SET, DEFAULT(__u32, ROTATE),
	  PUBLIC(LIMITS, "rotate", show_rotate) },
	{ ARG("proxy-timeout", args_put_ms, RING(PROXY_TIMEOUT),
	      .help = "replace a proxy that is stopped for this long"),
	  out_uint, OPTION_SET, DEFAULT(__u32, PROXY_TIMEOUT_MS),
	  PUBLIC(LIMITS, "proxy_timeout_ms", out_uint) },
	{ ARG("dev", args_put_text, RING(DEV), .value = "DEVICE",
	      .help = "bind all links to this network device"),
	  format_name, OPTION_SET, EMPTY_STRING, PUBLIC(NETWORK, "dev", show_dev) },
	{ ARG("encrypt", put_encrypt, RING(FLAGS), .bit = DMRING_RING_TLS, .value = "tls",
	      .help = "encrypt the links with TLS; needs dmring-host, and a key from ringd"),
	  PUBLIC(NETWORK, "encrypt", show_encrypt) },
	{ ARG("like", NULL, RING(LIKE)), format_name, OPTION_SET, EMPTY_STRING,
	  PUBLIC(NETWORK, "like", format_name) },
	{ ARG("like-dev", NULL, RING(LIKE_DEV)), format_name, OPTION_SET, EMPTY_STRING },
	{ ARG("file", NULL, RING(CONF)), out_str, OPTION_SET, EMPTY_STRING },
	{ ARG("flags", NULL, RING(FLAGS)), format_flags, .size = sizeof(__u32) },
	FLAG(identify, DMRING_RING_IDENTIFY, "tell receivers who has sent each message"),
	FLAG(insecure, DMRING_RING_INSECURE, "allow unencrypted links"),
	FLAG(coordinated, DMRING_RING_COORDINATED, "let only views decide on the ring's hosts"),
	FLAG(resvport, DMRING_RING_RESVPORT, "use and accept only source ports below 1024"),
	{ .word = ARG("no-listener", NULL, RING(FLAGS), .bit = DMRING_RING_NO_LISTENER) },
	{ }
};

#define ROWS	MNL_ARRAY_SIZE(ring_options)

/* Fills @table with the options that users can give and that have all the flags in @mask. */
static const struct arg_spec *select_options(struct arg_spec *table, __u8 mask)
{
	const struct ring_option *o;
	struct arg_spec *next = table;

	for (o = ring_options; o->word.name; o++)
		if (o->word.take && (o->flags & mask) == mask)
			*next++ = o->word;
	return table;
}

const struct arg_spec *ring_options_for_add(void)
{
	static struct arg_spec table[ROWS];

	return select_options(table, 0);
}

const struct arg_spec *ring_options_for_set(void)
{
	static struct arg_spec table[ROWS];

	return select_options(table, OPTION_SET);
}

/* "ring set" also parses all options: the kernel's error then lists those that can change. */
static int parse_request(struct args *w, __u8 cmd, const char *name, void *buf)
{
	struct nlattr *nest = request_begin(buf, cmd, 0, DMRING_A_RING, name);
	int status = args_parse(w, ring_options_for_add(), buf);

	if (w->bits)
		mnl_attr_put_u32(buf, RING(FLAGS), w->bits);
	mnl_attr_nest_end(buf, nest);
	return status;
}

int ring_options_parse_add(struct args *w, void *buf)
{
	const char *name;

	return args_new_ring(w, &name) ?: parse_request(w, DMRING_CMD_RING_ADD, name, buf);
}

int ring_options_parse_set(struct args *w, void *buf)
{
	const char *name;

	return args_ring(w, &name) ?: parse_request(w, DMRING_CMD_RING_SET, name, buf);
}

const struct out_field *ring_options_fields(const struct out_field *f)
{
	static struct out_field lines[OPTION_LINES][ROWS];
	struct out_field *first = lines[f->bit], *next = first;
	const struct ring_option *o;

	for (o = ring_options; o->word.name; o++) {
		if (!o->show.name || o->line != f->bit)
			continue;
		*next = o->show;
		next->attr = o->word.at;
		next->names = o->word.names;
		next->bit = o->word.bit;
		next++;
	}
	if (f->bit != OPTION_LINE_NETWORK)
		first->flags |= OUT_LINE;
	return first;
}

static bool is_network(const struct nlattr *nest)
{
	const struct nlattr *scope = attr_find(nest, RING(SCOPE));

	return scope && mnl_attr_get_u8(scope) == DMRING_SCOPE_NETWORK;
}

/* A log cannot be swapped, so a caller that may lock little memory gets a small default. */
static bool has_memory_to_spare(size_t log)
{
	const size_t size = 8 * log;
	bool is_locked;
	void *area;

	if (dmring_host())
		return true;

	area = mmap(NULL, size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (area == MAP_FAILED)
		return false;
	is_locked = !mlock2(area, size, MLOCK_ONFAULT);
	munmap(area, size);
	return is_locked;
}

static size_t network_log(unsigned int hosts)
{
	size_t log = NETWORK_LOG;

	while (log < hosts * LOG_PER_HOST && log < NETWORK_LOG_MAX && has_memory_to_spare(2 * log))
		log *= 2;
	return log;
}

void ring_options_add_sizes(struct nlmsghdr *nlh, unsigned int hosts)
{
	struct nlattr *nest = mnl_nlmsg_get_payload_offset(nlh, GENL_HDRLEN);
	bool needs_max = !is_network(nest) && !attr_find(nest, RING(MAX_MSG));

	if (attr_find(nest, RING(LOG_SIZE)) || !has_memory_to_spare(NETWORK_LOG))
		return;
	mnl_attr_put_u64(nlh, RING(LOG_SIZE), is_network(nest) ? network_log(hosts) : MACHINE_LOG);
	if (needs_max)
		mnl_attr_put_u32(nlh, RING(MAX_MSG), DMRING_MSG_MAX);
	mnl_attr_nest_end(nlh, nest);
}

bool ring_options_has_default_log(const struct nlattr *nest)
{
	__u64 log = mnl_attr_get_u64(attr_find(nest, RING(LOG_SIZE)));

	if (log == DMRING_DEFAULT_LOG_SIZE)
		return true;

	/* The ring may have had any number of hosts when it was created. */
	return is_network(nest) ? log >= NETWORK_LOG && log <= NETWORK_LOG_MAX : log == MACHINE_LOG;
}

struct nlattr *ring_options_defaults(void)
{
	char buf[NL_REQUEST_SIZE];
	struct nlmsghdr *nlh = nl_begin(buf, DMRING_CMD_RING_ADD, 0);
	struct nlattr *nest = mnl_attr_nest_start(nlh, DMRING_A_RING);
	const struct ring_option *o;

	for (o = ring_options; o->word.name; o++) {
		if (o->size == 1)
			mnl_attr_put_u8(nlh, o->word.at, o->initial);
		else if (o->size == 4)
			mnl_attr_put_u32(nlh, o->word.at, o->initial);
		else if (o->size == 8)
			mnl_attr_put_u64(nlh, o->word.at, o->initial);
	}
	mnl_attr_put_u32(nlh, RING(UID), getuid());
	mnl_attr_put_u8(nlh, RING(DEFAULT_OWNER), 1);
	mnl_attr_put_u32(nlh, RING(GID), getgid());
	mnl_attr_nest_end(nlh, nest);
	return attr_copy(nest);
}
