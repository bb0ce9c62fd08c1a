// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The netlink requests that change the kernel's rings into those of a configuration file
 *
 * All steps are built before the first one runs, each with its rollback. Rings and peers that were
 * created by hand stay, unless the file names them. The kernel records which ring and which peer
 * came from which file.
 */
#include <netinet/in.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <json-c/json.h>
#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>

#include "config.h"
#include "common/netlink/genl.h"
#include "common/netlink/ring-options.h"
#include "plan.h"
#include "common/netlink/ring-list.h"

#define RING(name)	DMRING_A_RING_##name
#define PEER(name)	DMRING_A_PEER_##name
#define BIT(attr)	(1ULL << (attr))
#define RECORD_ALIGN	16	/* the largest message is rounded up to this */

/* A file that is compared with the kernel */
struct compare {
	struct plan *plan;
	const struct rings *want;
	const struct rings *have;
	const char *from;	/* the file's name in the kernel */
	const char *path;	/* its name in messages */
	struct nlattr *defaults;	/* the default value of each option */
	int status;
};

/* stdin has no identity: the next input is not the same file. */
static bool is_file(const char *from)
{
	return strcmp(from, "-");
}

/*
 * Steps
 */

__printf(5, 6) static struct step *add_step(struct plan *p, struct nlmsghdr *act,
					    struct nlmsghdr *undo, unsigned int line,
					    const char *fmt, ...)
{
	struct step *s = must_alloc(sizeof(*s));
	va_list args;

	s->act = act;
	s->undo = undo;
	s->line = line;
	va_start(args, fmt);
	if (fmt && vasprintf(&s->text, fmt, args) < 0)
		exit(log_err("cannot plan the changes: out of memory"));
	va_end(args);
	s->prev = p->last;
	if (p->last)
		p->last->next = s;
	else
		p->first = s;
	p->last = s;
	return s;
}

__printf(2, 3) static void note_removal(struct plan *p, const char *fmt, ...)
{
	va_list args;

	if (*p->removed)
		return;

	va_start(args, fmt);
	vsnprintf(p->removed, sizeof(p->removed), fmt, args);
	va_end(args);
}

void plan_free(struct plan *p)
{
	struct step *s;

	while ((s = p->first)) {
		p->first = s->next;
		free(s->act);
		free(s->undo);
		free(s->text);
		free(s);
	}
	p->last = NULL;
}

/*
 * Requests
 */

/* Copies the attributes in the mask @which. Returns the mask of those that @nest lacks. */
static __u64 put_attrs(struct nlmsghdr *nlh, const struct nlattr *nest, __u64 which)
{
	const struct nlattr *attr;

	mnl_attr_for_each_nested(attr, nest) {
		__u16 type = mnl_attr_get_type(attr);

		if (type >= 64 || !(which & BIT(type)))
			continue;
		mnl_attr_put(nlh, type, mnl_attr_get_payload_len(attr), mnl_attr_get_payload(attr));
		which &= ~BIT(type);
	}
	return which;
}

/* Builds a request with the attributes in @which, from @nest or else from the defaults. */
static struct nlmsghdr *request_from(__u8 cmd, __u16 object, const struct nlattr *nest,
				     const struct nlattr *defaults, __u64 which)
{
	char buf[NL_REQUEST_SIZE];
	struct nlmsghdr *nlh = nl_begin(buf, cmd, 0);
	struct nlattr *to = mnl_attr_nest_start(nlh, object);

	which = put_attrs(nlh, nest, which);
	if (defaults)
		put_attrs(nlh, defaults, which);
	mnl_attr_nest_end(nlh, to);
	return memcpy(must_alloc(nlh->nlmsg_len), nlh, nlh->nlmsg_len);
}

static struct nlmsghdr *ring_request(__u8 cmd, const struct ring *ring,
				     const struct nlattr *defaults,
				     __u64 which)
{
	return request_from(cmd, DMRING_A_RING, ring->nest, defaults, which | BIT(RING(NAME)));
}

static struct nlmsghdr *peer_request(__u8 cmd, const struct peer *peer, __u64 which)
{
	return request_from(cmd, DMRING_A_PEER, peer->nest, NULL,
			    which | BIT(PEER(RING)) | BIT(PEER(NODE)));
}

/*
 * Ring options
 */

/* The mask of all options */
static __u64 all_options(void)
{
	const struct ring_option *o;
	__u64 which = BIT(RING(DEFAULT_OWNER));

	for (o = ring_options; o->word.name; o++)
		if (o->format)
			which |= BIT(o->word.at);
	return which;
}

static const struct nlattr *wanted(const struct compare *c, const struct ring *want, __u16 attr)
{
	const struct nlattr *value = attr_find(want->nest, attr);

	return value ? value : attr_find(c->defaults, attr);
}

/* The kernel rounds the value up, and other hosts may have lowered it. */
static bool max_differs(const struct nlattr *want, const struct nlattr *have, bool network)
{
	__u32 most = mnl_attr_get_u32(have), max = mnl_attr_get_u32(want);

	return most >= max + RECORD_ALIGN || (most < max && !network);
}

/* An address found by name may now resolve differently: the wildcard matches any address. */
static bool is_same_port(const struct nlattr *want, const struct nlattr *have)
{
	struct addr to = attr_addr(want), is = attr_addr(have);

	return addr_port(&to) == addr_port(&is) && (addr_is_any(&to) || addr_is_any(&is));
}

static bool differs(const struct compare *c, const struct ring_option *o, const struct ring *want,
		    const struct ring *have)
{
	__u16 attr = o->word.at;
	const struct nlattr *to = wanted(c, want, attr), *is = attr_find(have->nest, attr);

	if (attr == RING(CONF) && !is_file(c->from))
		return false;
	if (attr == RING(DEV) && attr_ring_flags(have->nest) & DMRING_RING_TLS)
		return false;
	if (attr == RING(SLOW_MS) &&
	    mnl_attr_get_u8(wanted(c, want, RING(SLOW))) != DMRING_SLOW_EVICT)
		return false;
	if (!to)
		return is && !(o->flags & OPTION_KEEP);
	if (!is)
		return attr_find(want->nest, attr);
	if (attr == RING(LISTEN) && want->found && is_same_port(to, is))
		return false;
	if (attr == RING(LOG_SIZE) && !attr_find(want->nest, attr))
		return !ring_options_has_default_log(have->nest);
	if (attr == RING(MAX_MSG))
		return max_differs(to, is, attr_find(have->nest, RING(NODE)));
	return !attr_same(to, is);
}

/*
 * Declarations: reservations and queue groups
 */

/* Lists the entries of @a that @b lacks, as steps without a request. */
static void describe_reserved(struct compare *c, const char *ring, const struct reservations *a,
			      const struct reservations *b, const char *change)
{
	unsigned int i;

	for (i = 0; i < a->count; i++)
		if (!reservations_contain(b, &a->entry[i]))
			add_step(c->plan, NULL, NULL, 0, "service %s of ring %s: %s for user %u",
				 a->entry[i].name, ring, change, a->entry[i].uid);
}

static void note_unreserved(struct plan *p, const char *ring, const struct reservations *is,
			    const struct reservations *to)
{
	unsigned int i;

	for (i = 0; i < is->count; i++)
		if (!reservations_contain(to, &is->entry[i]))
			note_removal(p, "reserve %s %s user %u", ring, is->entry[i].name,
				     is->entry[i].uid);
}

static void change_reserved(struct compare *c, const struct ring *want, int source,
			    const struct reservations *is)
{
	const struct reservations *to = &want->reserved[source];

	if (reservations_equal(to, is))
		return;

	add_step(c->plan, reservations_request(want->name, source, NULL, to),
		 reservations_request(want->name, source, NULL, is), want->line, NULL);
	note_unreserved(c->plan, want->name, is, to);
	describe_reserved(c, want->name, is, to, "no longer reserved");
	describe_reserved(c, want->name, to, is, "reserved");
}

static void change_binding(struct compare *c, const struct ring *ring, int source,
			   const struct binding *b, bool adds)
{
	struct nlmsghdr *add = binding_request(DMRING_CMD_QUEUE_GROUP_ADD, ring->name, source, b);
	struct nlmsghdr *del = binding_request(DMRING_CMD_QUEUE_GROUP_DEL, ring->name, source, b);
	char text[BINDING_TEXT_SIZE];

	binding_format(text, b);
	if (!adds)
		note_removal(c->plan, "group %s %s", ring->name, text);
	add_step(c->plan, adds ? add : del, adds ? del : add, ring->line, "group %s of ring %s: %s",
		 text, ring->name, adds ? "added" : "deleted");
}

/* Additions come first, so that a group misses no message while one line replaces another. */
static void change_groups(struct compare *c, const struct ring *want, int source,
			  const struct bindings *is)
{
	const struct bindings *to = &want->groups[source];
	unsigned int i;

	for (i = 0; i < to->count; i++)
		if (!bindings_contain(is, &to->entry[i]))
			change_binding(c, want, source, &to->entry[i], true);
	for (i = 0; i < is->count; i++)
		if (!bindings_contain(to, &is->entry[i]))
			change_binding(c, want, source, &is->entry[i], false);
}

static void change_declared(struct compare *c, const struct ring *want, const struct ring *have)
{
	for (int source = 0; source < __DMRING_RESERVED_BY_MAX; source++) {
		if (!(want->sources & BIT(source)))
			continue;

		change_reserved(c, want, source, &have->reserved[source]);
		change_groups(c, want, source, &have->groups[source]);
	}
}

static bool has_declared(const struct ring *ring)
{
	for (int source = 0; source < __DMRING_RESERVED_BY_MAX; source++)
		if (ring->reserved[source].count || ring->groups[source].count)
			return true;
	return false;
}

/* Adds the rollback that declares again what @source has on the deleted ring @have. */
static void keep_declared(struct plan *p, const struct ring *have, int source)
{
	const struct reservations *names = &have->reserved[source];
	const struct bindings *groups = &have->groups[source];

	if (names->count)
		add_step(p, NULL, reservations_request(have->name, source, NULL, names), 0, NULL);
	for (unsigned int i = groups->count; i--;)
		add_step(p, NULL, binding_request(DMRING_CMD_QUEUE_GROUP_ADD, have->name, source,
						  &groups->entry[i]), 0, NULL);
}

void plan_keep_manual(struct plan *p, const struct ring *have)
{
	keep_declared(p, have, DMRING_RESERVED_BY_HAND);
}

/*
 * A ring with declarations is created with mode 0, and gets its mode when they are in place. No
 * user can thus take a reserved name first, or publish a message that a queue group misses.
 */
static struct nlmsghdr *create_request(const struct ring *ring, __u64 which)
{
	char buf[NL_REQUEST_SIZE];
	struct nlmsghdr *nlh = nl_begin(buf, DMRING_CMD_RING_ADD, 0);
	struct nlattr *nest = mnl_attr_nest_start(nlh, DMRING_A_RING);

	if (has_declared(ring)) {
		mnl_attr_put_u32(nlh, RING(MODE), 0);
		which &= ~BIT(RING(MODE));
	}
	put_attrs(nlh, ring->nest, which | BIT(RING(NAME)) | BIT(RING(NOTE)));
	mnl_attr_nest_end(nlh, nest);
	ring_options_add_sizes(nlh, ring->hosts);
	return memcpy(must_alloc(nlh->nlmsg_len), nlh, nlh->nlmsg_len);
}

/* The request that follows the declarations of a new ring, or NULL */
static struct nlmsghdr *open_request(const struct compare *c, const struct ring *ring)
{
	if (!has_declared(ring))
		return NULL;
	return ring_request(DMRING_CMD_RING_SET, ring, c->defaults, BIT(RING(MODE)));
}

/*
 * Existing rings
 */

/* Returns "KEY OLD → NEW", for free(). */
static char *change_text(const struct out_field *f, const struct nlattr *is,
			 const struct nlattr *to)
{
	struct json_object *from = is ? f->get(f, is) : NULL, *into = to ? f->get(f, to) : NULL;
	char *text;

	if (asprintf(&text, "%s %s → %s", f->name, from ? json_object_get_string(from) : "none",
		     into ? json_object_get_string(into) : "none") < 0)
		exit(log_err("cannot plan the changes: out of memory"));
	json_object_put(from);
	json_object_put(into);
	return text;
}

/* Appends @change to the list @text, and frees it. */
static void add_text(char **text, char *change)
{
	char *both;

	if (asprintf(&both, "%s%s%s", *text ? *text : "", *text ? ", " : "", change) < 0)
		exit(log_err("cannot plan the changes: out of memory"));
	free(*text);
	free(change);
	*text = both;
}

/* Returns the differing options that are changeable (@flags), or that are not. @text lists them. */
static __u64 differences(const struct compare *c, const struct ring *want, const struct ring *have,
			 __u8 flags, char **text)
{
	const struct ring_option *o;
	__u64 which = 0;

	*text = NULL;
	for (o = ring_options; o->word.name; o++) {
		const struct out_field f = OUT(o->word.name, o->format, o->word.at,
					       .names = o->word.names);

		if (!f.get || (o->flags & OPTION_SET) != flags || !differs(c, o, want, have))
			continue;
		add_text(text, change_text(&f, attr_find(have->nest, f.attr),
					   wanted(c, want, f.attr)));
		which |= BIT(f.attr);
	}
	return which;
}

/* A timeout is valid only with "slow evict". */
static __u64 without_limit(const struct ring *have, __u64 which)
{
	if (mnl_attr_get_u8(attr_find(have->nest, RING(SLOW))) == DMRING_SLOW_EVICT)
		return which;
	return which & ~BIT(RING(SLOW_MS));
}

/*
 * Returns the attributes to send if the file adds or removes "owner". Root's rights depend on that,
 * even if the user ID stays the same. A module of release 1.4 does not record it.
 */
static __u64 owner_difference(const struct ring *want, const struct ring *have, __u64 which,
			      char **text)
{
	static const struct out_field owner = OUT("owner", out_uint, RING(UID));
	const struct nlattr *is = attr_find(have->nest, RING(DEFAULT_OWNER));
	const struct nlattr *uid = attr_find(have->nest, RING(UID));
	bool to_default = !attr_find(want->nest, RING(UID));

	if (!is)
		return 0;

	if (!(which & BIT(RING(UID)))) {
		if (mnl_attr_get_u8(is) == to_default)
			return 0;

		add_text(text, to_default ? change_text(&owner, uid, NULL) :
					    change_text(&owner, NULL, uid));
	}
	return BIT(RING(UID)) | BIT(RING(DEFAULT_OWNER));
}

static __u64 without_default_owner(const struct ring *want, __u64 which)
{
	return attr_find(want->nest, RING(UID)) ? which & ~BIT(RING(DEFAULT_OWNER)) : which;
}

static void change_ring(struct compare *c, const struct ring *want, const struct ring *have)
{
	char *text;
	__u64 which = differences(c, want, have, 0, &text);

	if (which) {
		c->status = conf_reject(c->path, want->line,
					"ring \"%s\" cannot change %s while it exists; delete it first with \"ringctl ring del %s\"",
					want->name, text, want->name);
		free(text);
		return;
	}
	free(text);
	/* first, because the new mode may admit more users */
	change_declared(c, want, have);
	which = differences(c, want, have, OPTION_SET, &text);
	which |= owner_difference(want, have, which, &text);
	if (which)
		add_step(c->plan, ring_request(DMRING_CMD_RING_SET, want, c->defaults,
					       without_default_owner(want, which)),
			 ring_request(DMRING_CMD_RING_SET, have, c->defaults,
				      without_limit(have, which)),
			 want->line, "ring %s: %s", want->name, text);
	free(text);
}

/*
 * Peers
 */

#define PEER_ATTRS	(BIT(PEER(ADDR)) | BIT(PEER(CONF)))

/* @ours: the file also has the ring, so the kernel can record where the peer comes from */
static void add_peer(struct compare *c, const struct peer *peer, const char *ring, bool ours)
{
	add_step(c->plan, peer_request(DMRING_CMD_PEER_ADD, peer,
				       ours ? PEER_ATTRS : BIT(PEER(ADDR))),
		 peer_request(DMRING_CMD_PEER_DEL, peer, 0), peer->line,
		 "peer %u of ring %s: added", peer->node, ring);
}

/* Does another peer of the file get the address that this one gives up? */
static bool is_addr_reused(const struct ring *want, const struct peer *is)
{
	const struct nlattr *addr = attr_find(is->nest, PEER(ADDR));
	const struct peer *peer;

	for (peer = want->peers; peer; peer = peer->next)
		if (peer->node != is->node && attr_same(addr, attr_find(peer->nest, PEER(ADDR))))
			return true;
	return false;
}

/* @free_addr: an earlier step has deleted the peer to free its old address */
static void change_peer(struct compare *c, const struct peer *peer, const struct peer *is,
			const char *ring, bool ours, bool free_addr)
{
	static const struct out_field addr = OUT("address", out_addr, PEER(ADDR));
	const struct nlattr *from = attr_find(is->nest, PEER(ADDR));
	const struct nlattr *to = attr_find(peer->nest, PEER(ADDR));
	bool from_file = attr_find(is->nest, PEER(CONF));
	char *text;

	if (attr_same(from, to) && (from_file || !ours))
		return;
	text = change_text(&addr, from, to);
	add_step(c->plan, peer_request(free_addr ? DMRING_CMD_PEER_ADD : DMRING_CMD_PEER_SET, peer,
				       ours || from_file ? PEER_ATTRS : BIT(PEER(ADDR))),
		 free_addr ? peer_request(DMRING_CMD_PEER_DEL, peer, 0) :
			     peer_request(DMRING_CMD_PEER_SET, is, PEER_ATTRS), peer->line,
		 "peer %u of ring %s: %s", peer->node, ring,
		 attr_same(from, to) ? "now managed by the file" : text);
	free(text);
}

static void del_peer(struct compare *c, const struct peer *is, const char *ring)
{
	note_removal(c->plan, "peer %s node %u", ring, is->node);
	add_step(c->plan, peer_request(DMRING_CMD_PEER_DEL, is, 0),
		 peer_request(DMRING_CMD_PEER_ADD, is, PEER_ATTRS), 0,
		 "peer %u of ring %s: deleted", is->node, ring);
}

/* Peers that leave or move come first: another peer may get their address. */
static void change_peers(struct compare *c, const struct ring *want, const struct ring *have)
{
	bool ours = want->nest && is_file(c->from);
	const struct peer *peer, *is;

	for (is = have ? have->peers : NULL; is; is = is->next) {
		peer = rings_find_peer(want, is->node);
		if (!peer && ours && attr_find(is->nest, PEER(CONF)))
			del_peer(c, is, want->name);
		else if (peer && is_addr_reused(want, is))
			add_step(c->plan, peer_request(DMRING_CMD_PEER_DEL, is, 0),
				 peer_request(DMRING_CMD_PEER_ADD, is, PEER_ATTRS), peer->line,
				 NULL);
	}
	for (peer = want->peers; peer; peer = peer->next) {
		is = have ? rings_find_peer(have, peer->node) : NULL;
		if (is)
			change_peer(c, peer, is, want->name, ours, is_addr_reused(want, is));
		else
			add_peer(c, peer, want->name, ours);
	}
}

/*
 * Whole rings
 */

/* Was the ring created from this file, which no longer has it? */
static bool is_obsolete(const struct compare *c, const struct ring *have)
{
	const struct nlattr *from = attr_find(have->nest, RING(CONF));
	const struct ring *want = rings_find(c->want, have->name);

	return is_file(c->from) && from && !strcmp(mnl_attr_get_str(from), c->from) &&
	       (!want || (!want->nest && !want->managed));
}

/* The rollback runs backwards: it creates the ring first, and then its other parts. */
static void del_ring(struct compare *c, const struct ring *have)
{
	const struct peer *is;

	note_removal(c->plan, "ring %s", have->name);
	for (is = have->peers; is; is = is->next)
		add_step(c->plan, NULL, peer_request(DMRING_CMD_PEER_ADD, is, PEER_ATTRS), 0, NULL);
	add_step(c->plan, NULL, open_request(c, have), 0, NULL);
	for (int source = 0; source < __DMRING_RESERVED_BY_MAX; source++)
		keep_declared(c->plan, have, source);
	add_step(c->plan, ring_request(DMRING_CMD_RING_DEL, have, NULL, 0),
		 create_request(have, without_limit(have, all_options())), 0,
		 "ring %s: deleted", have->name);
}

void plan_delete_ring(struct plan *p, const struct ring *have)
{
	del_ring(&(struct compare){ .plan = p }, have);
}

static in_port_t port_of(const struct ring *ring)
{
	const struct nlattr *listen = attr_find(ring->nest, RING(LISTEN));
	struct addr addr;

	if (!listen)
		return 0;
	addr = attr_addr(listen);
	return addr_port(&addr);
}

/* Does a new ring need the port of a ring that will be deleted? */
static bool is_successor(const struct compare *c, const struct ring *want, const struct ring *have)
{
	return want->nest && !rings_find(c->have, want->name) && port_of(want) &&
	       port_of(want) == port_of(have) && is_obsolete(c, have);
}

static bool has_successor(const struct compare *c, const struct ring *have)
{
	const struct ring *want = c->want->first;

	while (want && !is_successor(c, want, have))
		want = want->next;
	return want;
}

static bool is_any_successor(const struct compare *c, const struct ring *want)
{
	const struct ring *have = c->have->first;

	while (have && !is_successor(c, want, have))
		have = have->next;
	return have;
}

static void del_rings(struct compare *c, bool with_successor)
{
	const struct ring *have;

	for (have = c->have->first; have; have = have->next)
		if (is_obsolete(c, have) && has_successor(c, have) == with_successor)
			del_ring(c, have);
}

static void add_ring(struct compare *c, const struct ring *want)
{
	struct step *s;

	s = add_step(c->plan, create_request(want, all_options()),
		     ring_request(DMRING_CMD_RING_DEL, want, NULL, 0), want->line,
		     "ring %s: added", want->name);
	s->listen = attr_find(want->nest, RING(LISTEN));
	change_declared(c, want, &(struct ring){ 0 });
	add_step(c->plan, open_request(c, want), NULL, want->line, NULL);
}

static void plan_ring(struct compare *c, const struct ring *want)
{
	const struct ring *have = rings_find(c->have, want->name);

	if (!want->nest && (!have || is_obsolete(c, have))) {
		c->status = conf_reject(c->path, want->peers->line,
					"ring \"%s\" of this peer is not in the file and does not exist",
					want->name);
		return;
	}
	if (!have)
		add_ring(c, want);
	else if (want->nest)
		change_ring(c, want, have);
	change_peers(c, want, have);
}

static void plan_rings(struct compare *c, bool successors)
{
	const struct ring *want;

	for (want = c->want->first; want; want = want->next)
		if (!want->managed && is_any_successor(c, want) == successors)
			plan_ring(c, want);
}

/*
 * Rings are deleted last, so that they are untouched if the kernel rejects a step. Only a new ring
 * that needs the port of a deleted one comes later.
 */
int plan_up(struct plan *p, const struct rings *want, const struct rings *have, const char *from,
	    const char *path)
{
	struct compare c = { .plan = p, .want = want, .have = have, .from = from, .path = path };

	c.defaults = ring_options_defaults();
	plan_rings(&c, false);
	del_rings(&c, true);
	plan_rings(&c, true);
	del_rings(&c, false);
	free(c.defaults);
	return c.status;
}

/* Deletes in reverse order. */
static void down_ring(struct compare *c, const struct ring *have)
{
	const struct ring *named = rings_find(c->want, have->name);
	const struct peer *peer;

	if (have->next)
		down_ring(c, have->next);
	if (named && named->managed)
		return;
	if (is_obsolete(c, have) || (named && named->nest)) {
		add_step(c->plan, ring_request(DMRING_CMD_RING_DEL, have, NULL, 0), NULL, 0,
			 "ring %s: deleted", have->name);
		return;
	}
	for (peer = named ? named->peers : NULL; peer; peer = peer->next)
		if (rings_find_peer(have, peer->node))
			del_peer(c, peer, have->name);
}

void plan_down(struct plan *p, const struct rings *named, const struct rings *have,
	       const char *from)
{
	struct compare c = { .plan = p, .want = named, .have = have, .from = from };

	if (have->first)
		down_ring(&c, have->first);
}
