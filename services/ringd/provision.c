// SPDX-License-Identifier: GPL-2.0-or-later
/* Creating, changing and deleting the kernel's rings according to the configuration */
#include <errno.h>
#include <stdlib.h>

#include <linux/genetlink.h>

#include "common/conf/plan.h"
#include "common/netlink/genl.h"
#include "common/netlink/ring-list.h"
#include "common/util/log.h"
#include "net/tunnel.h"
#include "provision.h"

#define RING(name)	DMRING_A_RING_##name

int provision_origin(const char *path, char origin[DMRING_CONF_SIZE])
{
	char from[ORIGIN_SIZE] = "";
	int status = desired_origin(path, from);
	size_t len = strlen(from), most = DMRING_CONF_SIZE - sizeof(ORIGIN_RINGD);

	/* Keep the end of a long path, which is the more distinctive part. */
	snprintf(origin, DMRING_CONF_SIZE, ORIGIN_RINGD "%s", from + (len > most ? len - most : 0));
	return status;
}

void provision_init(struct provision *p, struct kernel *kernel, const struct conf *file,
		    const char *origin, const char *dir)
{
	p->kernel = kernel;
	p->file = file;
	p->dir = dir;
	snprintf(p->from, sizeof(p->from), "%s", origin);
}

/*
 * Current state
 */

static int ring_cb(const struct nlmsghdr *nlh, void *data)
{
	const struct nlattr *nest, *name;
	struct rings *have = data;

	mnl_attr_for_each(nest, nlh, sizeof(struct genlmsghdr)) {
		name = attr_find(nest, RING(NAME));
		if (name)
			rings_get(have, mnl_attr_get_str(name))->nest = attr_copy(nest);
	}
	return MNL_CB_OK;
}

static int declaration_cb(const struct nlmsghdr *nlh, void *have)
{
	const struct nlattr *nest;

	mnl_attr_for_each(nest, nlh, sizeof(struct genlmsghdr))
		rings_add_declaration(nest, have);
	return MNL_CB_OK;
}

/*
 * Desired state
 */

static void set_attr(struct ring *ring, __u16 type, size_t len, const void *value)
{
	char buf[NL_REQUEST_SIZE];
	struct nlmsghdr *nlh = nl_begin(buf, DMRING_CMD_RING_ADD, 0);
	struct nlattr *nest = mnl_attr_nest_start(nlh, DMRING_A_RING);
	const struct nlattr *attr;

	mnl_attr_for_each_nested(attr, ring->nest)
		if (mnl_attr_get_type(attr) != type)
			mnl_attr_put(nlh, mnl_attr_get_type(attr), mnl_attr_get_payload_len(attr),
				     mnl_attr_get_payload(attr));
	mnl_attr_put(nlh, type, len, value);
	mnl_attr_nest_end(nlh, nest);
	free(ring->nest);
	ring->nest = attr_copy(nest);
}

static void set_flags(struct ring *ring, __u32 flags)
{
	set_attr(ring, RING(FLAGS), sizeof(flags), &flags);
}

/*
 * A control ring of release 1.4 has a listener of its own, possibly in a tunnel of its own. No host
 * uses them, but a running ring cannot give them up.
 */
static void keep_own_listener(struct conf_ring *conf, const struct ring *have)
{
	const char *dev = attr_find_str(have->nest, RING(DEV));

	if (!conf->is_control || attr_ring_flags(have->nest) & DMRING_RING_NO_LISTENER)
		return;

	conf->self.at = attr_addr(attr_find(have->nest, RING(LISTEN)));
	if (dev && tunnel_is_of(conf->name, dev)) {
		conf->like_dev = conf->dev;
		conf->dev = dev;
	}
}

/* Such a tunnel outlives its ring, and holds a port and the keys. */
static void remove_own_tunnel(const struct conf_ring *conf)
{
	char errbuf[ERRMSG_SIZE];

	if (conf->is_control && tunnel_remove_of(conf->name, errbuf))
		log_ring(conf->name, "%s", errbuf);
}

/* A ring that was created outside ringd, or by release 1.4, keeps these flags as they are. */
static __u32 choose_flags(const struct conf_ring *conf, const struct ring *have)
{
	__u32 kept = DMRING_RING_COORDINATED | DMRING_RING_NO_LISTENER;
	__u32 flags = attr_ring_flags(conf->nest) | DMRING_RING_COORDINATED;

	return have ? (flags & ~kept) | (attr_ring_flags(have->nest) & kept) : flags;
}

/* Peers are added later, as they are found. Only views decide which hosts are in the ring. */
static void want(const struct provision *p, const struct conf_ring *conf, const struct ring *have,
		 struct rings *to)
{
	struct conf_ring alone = *conf;

	alone.peers = NULL;
	if (have)
		keep_own_listener(&alone, have);

	desired_add_ring(&alone, p->from, to);
	to->first->managed = false;
	to->first->hosts = conf_count_hosts(conf);
	if (conf_is_network(conf))
		set_flags(to->first, choose_flags(conf, have));
}

/* The agent maintains the names of functions. Until it has, those that it saved last apply. */
static void want_function_names(const struct provision *p, const struct conf_ring *conf,
				const struct saved_names *names, struct ring *to)
{
	if (conf->functions && !names)
		return;

	to->sources |= 1U << DMRING_RESERVED_BY_FUNCTIONS;
	if (!conf->functions)
		return;

	reservations_copy(&to->reserved[DMRING_RESERVED_BY_FUNCTIONS], &names->reserved);
	if (names->err)
		log_ring(conf->name, "cannot read the reserved names of functions in %s: %s",
			 p->dir, strerror(-names->err));
}

/* The ring must run on the module of release 1.4 too, or the host could not finish its upgrade. */
static void omit_groups(struct provision *p, const struct conf_ring *conf, struct ring *to)
{
	if (!conf->groups.count)
		return;

	log_ring(conf->name, "%s:%u: cannot declare the group: " NO_QUEUE_GROUPS, p->file->path,
		 conf->group_line);
	bindings_free(&to->groups[DMRING_RESERVED_BY_FILE]);
	p->rejected = true;
}

/*
 * Changes
 */

static int apply(struct provision *p, const struct step *s, const char *ring)
{
	int err = 0;

	if (s->act) {
		s->act->nlmsg_type = p->kernel->family.id;
		err = netlink_call(&p->kernel->request, s->act, NULL, NULL);
	}
	if (err)
		log_ring(ring, "%s:%u: cannot configure the ring: %s", p->file->path, s->line,
			 kernel_error(p->kernel, err));
	else if (s->text)
		log_ring(NULL, "%s", s->text);
	return err;
}

static int apply_plan(struct provision *p, const struct plan *plan, const char *ring)
{
	const struct step *s;
	int err;

	for (s = plan->first; s; s = s->next) {
		err = apply(p, s, ring);
		if (err)
			return err;
	}
	return 0;
}

int provision_ring(struct provision *p, const struct conf_ring *conf,
		   const struct saved_names *names, u64 note)
{
	struct rings wanted = { 0 }, have = { 0 };
	char buf[KERNEL_REQUEST_SIZE];
	struct plan plan = { 0 };
	struct nlattr *nest;
	int err;

	nest = kernel_begin(p->kernel, buf, DMRING_CMD_RING_GET, DMRING_A_RING, conf->name);
	err = kernel_request(p->kernel, buf, nest, ring_cb, &have);
	if (err == -ENOENT)
		remove_own_tunnel(conf);

	want(p, conf, have.first, &wanted);
	if (!have.first && note && p->kernel->has_notes)
		set_attr(wanted.first, RING(NOTE), sizeof(note), &note);
	kernel_dump(p->kernel, DMRING_CMD_RESERVATION_GET, DMRING_A_RESERVATION, conf->name,
		    declaration_cb, &have);
	if (kernel_dump(p->kernel, DMRING_CMD_QUEUE_GROUP_GET, DMRING_A_QUEUE_GROUP, conf->name,
			declaration_cb, &have) == -EOPNOTSUPP)
		omit_groups(p, conf, wanted.first);
	want_function_names(p, conf, have.first ? NULL : names, wanted.first);

	/* If an option cannot be changed, the ring stays as it was. */
	if (plan_up(&plan, &wanted, &have, p->from, p->file->path))
		p->rejected = true;
	else
		err = apply_plan(p, &plan, conf->name);

	plan_free(&plan);
	rings_free(&wanted);
	rings_free(&have);
	return err ? STATUS_FAILED : STATUS_OK;
}

static bool is_from(const struct provision *p, const struct ring *ring)
{
	const struct nlattr *from = attr_find(ring->nest, RING(CONF));

	return from && !strcmp(mnl_attr_get_str(from), p->from);
}

int provision_delete(struct provision *p, const char *ring)
{
	char buf[KERNEL_REQUEST_SIZE];
	struct nlattr *nest;

	nest = kernel_begin(p->kernel, buf, DMRING_CMD_RING_DEL, DMRING_A_RING, ring);
	return kernel_request(p->kernel, buf, nest, NULL, NULL);
}

/* Also delete ringd's tunnel device, which holds a port and the keys. A "dev" device remains. */
static void delete_with_tunnel(struct provision *p, const struct ring *ring)
{
	const struct nlattr *dev = attr_find(ring->nest, RING(DEV));
	char errbuf[ERRMSG_SIZE];

	if (provision_delete(p, ring->name))
		return;
	if (dev && tunnel_is_of(ring->name, mnl_attr_get_str(dev)) &&
	    tunnel_remove_of(ring->name, errbuf))
		log_ring(ring->name, "%s", errbuf);
	log_ring(ring->name, "deleted the ring: it is no longer in %s", p->file->path);
}

void provision_delete_others(struct provision *p, bool (*keep)(void *arg, const char *ring),
			     void *arg)
{
	const struct ring *ring;
	struct rings have = { 0 };
	char buf[KERNEL_REQUEST_SIZE];

	netlink_call(&p->kernel->request,
		     netlink_begin(buf, p->kernel->family.id, DMRING_CMD_RING_GET, NLM_F_DUMP),
		     ring_cb, &have);
	for (ring = have.first; ring; ring = ring->next)
		if (is_from(p, ring) && !keep(arg, ring->name))
			delete_with_tunnel(p, ring);
	rings_free(&have);
}
