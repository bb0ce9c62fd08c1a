// SPDX-License-Identifier: GPL-2.0-or-later
/* ringctl init: the command line */
#include <arpa/inet.h>
#include <ctype.h>
#include <fnmatch.h>
#include <string.h>

#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>

#include "common/conf/config.h"
#include "common/util/alloc.h"
#include "common/util/files.h"
#include "common/util/utf8.h"
#include "init.h"

/* Also finds the Unicode spaces, at which a configuration file is split too. */
static bool has_separator(const char *text)
{
	char *copy = must_alloc(strlen(text) + 1);
	bool found = false;
	const char *at;

	memcpy(copy, text, strlen(text));
	dmtext_unify_spaces(copy);
	for (at = copy; *at; at++)
		found |= *at == ' ' || iscntrl((unsigned char)*at);

	free(copy);
	return found;
}

int init_check_word(const struct args *w, const char *what, const char *text)
{
	if (*text && *text != '#' && !has_separator(text) && !invalid_char_find(text))
		return STATUS_OK;

	return args_invalid(w, text, "invalid %s \"%s\": %s", what, text,
			    "dmring.conf needs one word, without spaces or a leading #");
}

/* The parser of the ring option decides which groups are valid. */
static int set_group(struct args *w, const struct arg_spec *d, void *to)
{
	struct nlmsghdr unused[2];
	struct init *in = to;

	in->ring.group = w->argc ? w->argv[0] : NULL;
	if (args_put_group(w, d, mnl_nlmsg_put_header(unused)))
		return STATUS_USAGE;

	return init_check_word(w, "group", in->ring.group);
}

static int set_encrypt(struct args *w, const struct arg_spec *d, void *to)
{
	struct init *in = to;
	const char *word;

	if (args_require(w, &word, "\"%s\" needs a value: tls or wireguard", d->name))
		return STATUS_USAGE;

	in->ring.has_tls = !strcasecmp(word, "tls");
	if (in->ring.has_tls || !strcasecmp(word, "wireguard"))
		return STATUS_OK;
	return args_invalid(w, word, "\"%s\": \"%s\" is neither tls nor wireguard", d->name, word);
}

const struct arg_spec init_options[] = {
	ARG("dir", args_set_text, offsetof(struct init, dir), .value = "DIR",
	    .help = "where to write the files (default: the current directory); the systemd\n"
		    "units read /etc"),
	ARG("group", set_group, 0, .value = "GROUP",
	    .help = "let the users in this group send and receive"),
	ARG("encrypt", set_encrypt, 0, .value = "tls|wireguard",
	    .help = "tls needs dmring-host, and wireguard needs root (default: wireguard\n"
		    "if root would use the kernel module here)"),
	{ }
};

static int parse_name(struct args *w, struct conf_template *t)
{
	if (args_new_ring(w, &t->name))
		return STATUS_USAGE;

	if (strlen(t->name) >= DMRING_NAME_SIZE || strchr(t->name, '/') || *t->name == '-')
		return args_error(w, "invalid ring name \"%s\": use 1 to %d bytes, %s", t->name,
				  DMRING_NAME_SIZE - 1, "without a slash or a leading -");
	if (!fnmatch("*" DMRING_CONTROL_SUFFIX, t->name, 0))
		return args_error(w, "invalid ring name \"%s\": \"%s\" marks a control ring",
				  t->name, DMRING_CONTROL_SUFFIX);
	if (inet_pton(AF_INET, t->name, &(struct in_addr){ }) == 1)
		return args_error(w, "the ring name is missing before the host %s", t->name);

	return init_check_word(w, "ring name", t->name);
}

static bool is_host_name(const char *name)
{
	return isalnum((unsigned char)*name) && !strstr(name, "..") &&
	       fnmatch("*[!-[:alnum:]._]*", name, 0);
}

/* @text has the syntax of a "peer" line, but the port is optional. */
static int parse_address(const struct args *w, const char *text, struct template_host *host)
{
	const struct addr_spec spec = {
		.key = "host", .text = text, .port = htons(CONF_DEFAULT_PORT),
	};
	char name[TEMPLATE_ADDR_SIZE - 2];
	struct in6_addr v6;

	if (addr_check(w, &spec))
		return STATUS_USAGE;
	host->port = ntohs(addr_split(text, spec.port, name, sizeof(name)));

	/* One spelling for each address reveals duplicates. */
	if (inet_pton(AF_INET6, name, &v6) == 1)
		inet_ntop(AF_INET6, &v6, name, sizeof(name));

	if (!strcmp(name, "0.0.0.0") || !strcmp(name, "::"))
		return args_error(w, "invalid host \"%s\": it is a wildcard address",
				  text);
	if (!strchr(name, ':') && !is_host_name(name))
		return args_error(w, "invalid host \"%s\": expected one host name or IP address",
				  text);

	snprintf(host->addr, sizeof(host->addr), *text == '[' ? "[%s]" : "%s", name);
	return STATUS_OK;
}

static int parse_host(const struct args *w, const char *text, struct template_host *host)
{
	char bracketed[TEMPLATE_ADDR_SIZE];

	if (init_check_word(w, "host", text))
		return STATUS_USAGE;
	if (conf_is_ring_option(text))
		return args_error(w,
				  "\"%s\" is a ring option; add it to the file afterwards, or write %s:%u for a host of that name",
				  text, text, CONF_DEFAULT_PORT);
	if (snprintf(bracketed, sizeof(bracketed), "[%s]", text) >= TEMPLATE_ADDR_SIZE)
		return args_error(w, "host \"%s\" is too long", text);

	/* An IPv6 address without a port needs no brackets. */
	return parse_address(w, fnmatch("*:*:*", text, 0) || *text == '[' ? text : bracketed, host);
}

static int add_host(const struct args *w, const char *text, struct init *in)
{
	struct template_host *other, *host = in->ring.hosts + in->ring.count;

	if (in->ring.count == DMRING_HOSTS_MAX)
		return args_error(w, "a ring has at most %d hosts", DMRING_HOSTS_MAX);
	if (parse_host(w, text, host))
		return STATUS_USAGE;

	for (other = in->ring.hosts; other < host; other++) {
		if (strcasecmp(other->addr, host->addr))
			continue;
		if (other->port == host->port)
			return args_error(w, "host \"%s\" is given twice", text);
		in->shares_address = true;
	}

	in->ring.count++;
	return STATUS_OK;
}

int init_parse(struct args *w, struct init *in)
{
	if (parse_name(w, &in->ring))
		return STATUS_USAGE;

	while (w->argc && !args_find(init_options, w->argv[0]))
		if (add_host(w, args_next(w), in))
			return STATUS_USAGE;
	if (!in->ring.count)
		return args_error(w, "the hosts are missing; list all of them after the ring name");

	in->dir = ".";
	return args_parse(w, init_options, in);
}
