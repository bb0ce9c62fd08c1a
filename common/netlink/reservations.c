// SPDX-License-Identifier: GPL-2.0-or-later
/* Sets of reserved service names, and the request that hands one to the kernel */
#include <stdio.h>
#include <string.h>

#include <dmring_member.h>
#include <libmnl/libmnl.h>

#include "common/util/alloc.h"
#include "common/util/utf8.h"
#include "genl.h"
#include "reservations.h"

#define ATTR(name)	DMRING_A_RESERVATION_##name
#define ENTRY_SIZE	(3 * MNL_ATTR_HDRLEN + sizeof(struct reservation))	/* in a request */

/*
 * Sets
 */

static int compare(const void *a, const void *b)
{
	const struct reservation *x = a, *y = b;

	return strcmp(x->name, y->name) ?: (x->uid > y->uid) - (x->uid < y->uid);
}

bool reservations_contain(const struct reservations *r, const struct reservation *entry)
{
	return r->count && bsearch(entry, r->entry, r->count, sizeof(*entry), compare);
}

bool reservations_add(struct reservations *r, const char *name, __u32 uid)
{
	struct reservation new = { .uid = uid };
	unsigned int at;

	snprintf(new.name, sizeof(new.name), "%s", name);
	if (reservations_contain(r, &new))
		return true;
	if (r->count == DMRING_RESERVATIONS_MAX)
		return false;
	r->entry = r->entry ?: must_alloc(DMRING_RESERVATIONS_MAX * sizeof(new));
	for (at = r->count++; at && compare(&r->entry[at - 1], &new) > 0; at--)
		r->entry[at] = r->entry[at - 1];
	r->entry[at] = new;
	return true;
}

bool reservations_equal(const struct reservations *a, const struct reservations *b)
{
	return a->count == b->count &&
	       (!a->count || !memcmp(a->entry, b->entry, a->count * sizeof(*a->entry)));
}

void reservations_copy(struct reservations *to, const struct reservations *from)
{
	unsigned int i;

	for (i = 0; i < from->count; i++)
		reservations_add(to, from->entry[i].name, from->entry[i].uid);
}

void reservations_free(struct reservations *r)
{
	free(r->entry);
	*r = (struct reservations){ 0 };
}

/*
 * Parsing
 */

/* The abbreviation of a long prefix keeps its head and its "*", which is all that the ring uses. */
int reservations_parse_name(struct args *w, char name[DMRING_NAME_SIZE])
{
	const char *text, *star;

	if (args_require(w, &text, "the service name is missing"))
		return STATUS_USAGE;

	star = strchr(text, '*');
	if ((star && star[1]) || invalid_char_find(text) || dmring_service_name(text, name))
		return args_invalid(w, text,
				    "invalid service name \"%s\": use 1 to %d bytes, with \"*\" only at the end",
				    text, DMRING_SERVICE_MAX);
	/* This prefix is abbreviated, but the name that equals it is not. */
	if (star && star - text == DMRING_NAME_SIZE - 1)
		return args_invalid(w, text,
				    "cannot reserve \"%s\": shorten the prefix by one byte", text);
	return STATUS_OK;
}

struct target {
	const char *name;
	struct reservations *set;
};

static int add_user(struct args *w, const struct arg_spec *d, void *to)
{
	char buf[NL_REQUEST_SIZE];
	struct nlmsghdr *nlh = mnl_nlmsg_put_header(buf);
	const struct target *t = to;

	if (args_put_user(w, d, nlh))
		return STATUS_USAGE;
	if (!reservations_add(t->set, t->name, mnl_attr_get_u32(mnl_nlmsg_get_payload(nlh))))
		return args_error(w, "cannot have more than %d reservations",
				  DMRING_RESERVATIONS_MAX);
	return STATUS_OK;
}

const struct arg_spec reservations_options[] = {
	ARG("user", add_user, ATTR(UID), .value = "USER", .required = true, .repeats = true,
	    .help = "a user who may offer the service"),
	{ }
};

int reservations_parse_users(struct args *w, const char *name, struct reservations *r)
{
	return args_parse(w, reservations_options, &(struct target){ name, r });
}

/*
 * Requests
 */

static void put_entry(struct nlmsghdr *nlh, const struct reservation *entry)
{
	struct nlattr *nest = mnl_attr_nest_start(nlh, ATTR(ENTRY));

	mnl_attr_put_strz(nlh, ATTR(NAME), entry->name);
	mnl_attr_put_u32(nlh, ATTR(UID), entry->uid);
	mnl_attr_nest_end(nlh, nest);
}

struct nlmsghdr *reservations_request(const char *ring, enum dmring_reserved_by source,
				      const char *only, const struct reservations *r)
{
	struct nlmsghdr *nlh = must_alloc(NL_REQUEST_SIZE + r->count * ENTRY_SIZE);
	struct nlattr *nest;
	unsigned int i;

	nest = request_begin(nlh, DMRING_CMD_RESERVATION_SET, 0, DMRING_A_RESERVATION, ring);
	mnl_attr_put_u8(nlh, ATTR(SOURCE), source);
	if (only)
		nl_put_name(nlh, ATTR(NAME), only);
	for (i = 0; i < r->count; i++)
		put_entry(nlh, &r->entry[i]);
	mnl_attr_nest_end(nlh, nest);
	return nlh;
}
