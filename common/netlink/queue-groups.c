// SPDX-License-Identifier: GPL-2.0-or-later
/* The bindings of queue groups: their syntax, their sets and their netlink messages */
#include <stdio.h>
#include <string.h>

#include <dmring_member.h>
#include <libmnl/libmnl.h>

#include "common/util/alloc.h"
#include "common/util/utf8.h"
#include "attr.h"
#include "genl.h"
#include "queue-groups.h"

#define ATTR(name)	DMRING_A_QUEUE_GROUP_##name

/*
 * Sets
 */

bool bindings_contain(const struct bindings *set, const struct binding *b)
{
	for (unsigned int i = 0; i < set->count; i++)
		if (!memcmp(&set->entry[i], b, sizeof(*b)))
			return true;
	return false;
}

void bindings_add(struct bindings *set, const struct binding *b)
{
	if (bindings_contain(set, b))
		return;

	set->entry = reallocarray(set->entry, set->count + 1, sizeof(*b));
	if (!set->entry)
		exit(log_err("cannot list the queue groups: out of memory"));
	set->entry[set->count++] = *b;
}

void bindings_copy(struct bindings *to, const struct bindings *from)
{
	for (unsigned int i = 0; i < from->count; i++)
		bindings_add(to, &from->entry[i]);
}

void bindings_free(struct bindings *set)
{
	free(set->entry);
	*set = (struct bindings){ 0 };
}

/*
 * Syntax
 */

char *binding_format(char to[BINDING_TEXT_SIZE], const struct binding *b)
{
	char topic[TOPIC_TEXT_SIZE];

	snprintf(to, BINDING_TEXT_SIZE, "%s %s %s", b->service, b->is_prefix ? "prefix" : "topic",
		 b->topic_len ? topic_escape(topic, b->topic, b->topic_len) : EMPTY_PREFIX);
	return to;
}

int bindings_parse_service(struct args *w, char service[DMRING_NAME_SIZE])
{
	const char *name;

	if (args_require(w, &name, "the service name is missing"))
		return STATUS_USAGE;
	if (w->argc == 1 && args_find(bindings_options, name))
		return args_error(w, "the service name is missing before \"%s\"", name);

	if (strpbrk(name, "*\"'") || invalid_char_find(name) || dmring_service_name(name, service))
		return args_invalid(w, name,
				    "invalid service name \"%s\": use 1 to %d bytes, without quotes or \"*\"",
				    name, DMRING_SERVICE_MAX);
	return STATUS_OK;
}

/* Other brokers have wildcards, quotes and lists. Taken literally, those would match nothing. */
static int check_literal(const struct args *w, const char *key, const char *text)
{
	const char *last = text + strlen(text) - 1, *wildcard = strchr(text, '*');

	if (strchr("\"'", *text))
		return args_error(w, "\"%s\": remove the quotes from %s; write a space as \\x20",
				  key, text);
	if (strchr(text, ','))
		return args_error(w, "\"%s\": %s has a comma; repeat \"%s\", or write it as \\x2c",
				  key, text, key);

	if (!wildcard && strchr(">#", *last) && (last == text || strchr("./", last[-1])))
		wildcard = last;
	if (!wildcard)
		return STATUS_OK;
	return args_error(w,
			  "\"%s\": %s has a wildcard, which topics do not support; use \"prefix %.*s%s\", or write the character as \\x%02x",
			  key, text, (int)(wildcard - text), text,
			  wildcard == text ? EMPTY_PREFIX : "", *wildcard);
}

static int read_topic(const struct args *w, const char *key, const char *text, struct binding *to)
{
	ssize_t len;

	if (!*text || !strcmp(text, EMPTY_PREFIX))
		return to->is_prefix ? STATUS_OK : args_error(w, "the topic is empty");
	if (check_literal(w, key, text))
		return STATUS_USAGE;

	len = topic_unescape(to->topic, text);
	if (len < 0)
		return args_error(w, "\"%s\": %s has an invalid escape; write a backslash as \\x5c",
				  key, text);
	if (len > DMRING_TOPIC_MAX)
		return args_error(w, "a %s of %zd bytes is too long (at most %d)", key, len,
				  DMRING_TOPIC_MAX);
	to->topic_len = len;
	return STATUS_OK;
}

struct target {
	const char *service;
	struct bindings *set;
};

static int take_binding(struct args *w, const struct arg_spec *d, void *to)
{
	struct binding b = { .is_prefix = d->at == ATTR(PREFIX) };
	const struct target *t = to;
	const char *text;

	if (args_require(w, &text, "\"%s\" needs a value", d->name) ||
	    read_topic(w, d->name, text, &b))
		return STATUS_USAGE;

	memcpy(b.service, t->service, sizeof(b.service));
	bindings_add(t->set, &b);
	if (t->set->count > BINDINGS_MAX)
		return args_error(w,
				  "the queue groups of a ring cannot have more than %d topics and prefixes; combine topics with \"prefix\"",
				  BINDINGS_MAX);
	return STATUS_OK;
}

const struct arg_spec bindings_options[] = {
	ARG("topic", take_binding, ATTR(TOPIC), .value = "TOPIC", .repeats = true,
	    .help = "the messages with this topic"),
	ARG("prefix", take_binding, ATTR(PREFIX), .value = "PREFIX", .repeats = true,
	    .help = "the messages whose topic starts with PREFIX"),
	{ }
};

int bindings_parse(struct args *w, const char service[DMRING_NAME_SIZE], struct bindings *set)
{
	if (!w->argc || !args_find(bindings_options, w->argv[0]))
		return args_error(w, "expected \"topic TOPIC\" or \"prefix PREFIX\" after \"%s\"",
				  service);
	return args_parse(w, bindings_options, &(struct target){ service, set });
}

/*
 * Netlink
 */

struct nlmsghdr *binding_request(__u8 cmd, const char *ring, enum dmring_reserved_by source,
				 const struct binding *b)
{
	struct nlmsghdr *nlh = must_alloc(NL_REQUEST_SIZE);
	struct nlattr *nest = request_begin(nlh, cmd, 0, DMRING_A_QUEUE_GROUP, ring);

	mnl_attr_put_u8(nlh, ATTR(SOURCE), source);
	mnl_attr_put_strz(nlh, ATTR(SERVICE), b->service);
	if (b->topic_len || b->is_prefix)
		mnl_attr_put(nlh, ATTR(TOPIC), b->topic_len, b->topic);
	if (b->is_prefix)
		mnl_attr_put(nlh, ATTR(PREFIX), 0, "");
	mnl_attr_nest_end(nlh, nest);
	return nlh;
}

bool binding_read(struct binding *to, const struct nlattr *nest)
{
	const struct nlattr *topic = attr_find(nest, ATTR(TOPIC));
	const char *service = attr_find_str(nest, ATTR(SERVICE));

	if (!service || !topic || mnl_attr_get_payload_len(topic) > DMRING_TOPIC_MAX)
		return false;

	*to = (struct binding){
		.is_prefix = attr_find(nest, ATTR(PREFIX)),
		.topic_len = mnl_attr_get_payload_len(topic),
	};
	snprintf(to->service, sizeof(to->service), "%s", service);
	memcpy(to->topic, mnl_attr_get_payload(topic), to->topic_len);
	return true;
}

const struct out_field binding_fields[] = {
	OUT_PUBLIC("ring", out_str, ATTR(RING)),
	OUT_PUBLIC("service", out_str, ATTR(SERVICE)),
	OUT_PUBLIC("source", out_enum, ATTR(SOURCE), .names = names_reserved_by),
	OUT_PUBLIC("prefix", out_flag, ATTR(PREFIX)),
	OUT_PUBLIC("topic", out_topic, ATTR(TOPIC)),
	{ }
};
