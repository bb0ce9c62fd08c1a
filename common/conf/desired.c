// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Translation of dmring.conf into the desired rings and peers, as netlink attributes
 */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>

#include "config.h"
#include "common/netlink/genl.h"
#include "common/netlink/ring-list.h"
#include "common/util/files.h"
#include "plan.h"

#define RING(name)	DMRING_A_RING_##name
#define PEER(name)	DMRING_A_PEER_##name

/* Is the path absolute and normalized, as in the systemd units? */
static bool is_normalized(const char *path)
{
	return *path == '/' && !strstr(path, "//") && !strstr(path, "/.");
}

/*
 * The name must work even if the file is gone. Symbolic links in an absolute path are not resolved:
 * deployment tools point them to another directory with each release.
 */
int desired_origin(const char *path, char *from)
{
	const char *slash = strrchr(path, '/'), *base = slash ? slash + 1 : path;
	char dir[PATH_MAX], real[PATH_MAX] = "";
	size_t len;

	snprintf(dir, sizeof(dir), "%.*s", slash ? (int)(base - path) : 1, slash ? path : ".");
	if (is_normalized(path))
		base = path;
	else if (strcmp(path, "-") && !realpath(dir, real))
		return log_err("cannot open %s: %s", path, strerror(errno));
	snprintf(from, ORIGIN_SIZE, "%s%s%.*s", strcmp(real, "/") ? real : "", *real ? "/" : "",
		 PATH_MAX - 2, base);
	/* The end of a long path is its most specific part. */
	len = strlen(from);
	if (len >= DMRING_CONF_SIZE)
		memmove(from, from + len - DMRING_CONF_SIZE + 1, DMRING_CONF_SIZE);
	return STATUS_OK;
}

static void put_addr(void *buf, __u16 type, const struct addr *at)
{
	if (at->len)
		mnl_attr_put(buf, type, at->len, &at->any);
}

static void put_attrs(void *buf, const struct nlattr *nest)
{
	const struct nlattr *attr;

	mnl_attr_for_each_nested(attr, nest)
		if (mnl_attr_get_type(attr) != RING(NAME))
			mnl_attr_put(buf, mnl_attr_get_type(attr), mnl_attr_get_payload_len(attr),
				     mnl_attr_get_payload(attr));
}

/* Without @from, only the name is included. */
static void put_ring(const struct conf_ring *conf, const char *from, struct ring *ring)
{
	char buf[NL_REQUEST_SIZE];
	struct nlattr *nest = request_begin(buf, DMRING_CMD_RING_ADD, 0, DMRING_A_RING, conf->name);

	if (from) {
		put_attrs(buf, conf->nest);
		if (conf->self.node)
			mnl_attr_put_u32((void *)buf, RING(NODE), conf->self.node);
		put_addr(buf, RING(LISTEN), &conf->self.at);
		if (conf->dev)
			mnl_attr_put_strz((void *)buf, RING(DEV), conf->dev);
		if (conf->like)
			mnl_attr_put_strz((void *)buf, RING(LIKE), conf->like);
		if (conf->like_dev)
			mnl_attr_put_strz((void *)buf, RING(LIKE_DEV), conf->like_dev);
		mnl_attr_put_strz((void *)buf, RING(CONF), from);
	}
	mnl_attr_nest_end((void *)buf, nest);
	ring->nest = attr_copy(nest);
	ring->line = conf->line;
	ring->found = conf->found;
	ring->hosts = conf_count_hosts(conf);
	reservations_copy(&ring->reserved[DMRING_RESERVED_BY_FILE], &conf->reserved);
	bindings_copy(&ring->groups[DMRING_RESERVED_BY_FILE], &conf->groups);
	ring->sources = 1U << DMRING_RESERVED_BY_FILE;
}

static void put_peer(const struct conf_host *conf, const char *from, struct ring *ring)
{
	char buf[NL_REQUEST_SIZE];
	struct nlattr *nest = request_begin(buf, DMRING_CMD_PEER_ADD, 0, DMRING_A_PEER, ring->name);

	mnl_attr_put_u32((void *)buf, PEER(NODE), conf->node);
	put_addr(buf, PEER(ADDR), &conf->at);
	if (from)
		mnl_attr_put((void *)buf, PEER(CONF), 0, NULL);
	mnl_attr_nest_end((void *)buf, nest);
	rings_add_peer(ring, nest, conf->line);
}

void desired_add_ring(const struct conf_ring *conf, const char *from, struct rings *r)
{
	struct ring *ring = rings_get(r, conf->name);
	const struct conf_host *peer;

	ring->managed = conf_is_managed(conf);
	if (conf->line)
		put_ring(conf, from, ring);
	for (peer = conf->peers; peer; peer = peer->next)
		put_peer(peer, from, ring);
}

/* Two names may resolve to one address. */
static int check_addrs(const char *path, const struct conf_ring *ring)
{
	const struct conf_host *peer, *other;

	for (peer = ring->peers; peer; peer = peer->next) {
		if (ring->self.at.len && addr_same(&peer->at, &ring->self.at))
			return conf_reject(path, peer->line,
					   "peer %u has this host's own address", peer->node);
		for (other = ring->peers; other != peer; other = other->next)
			if (addr_same(&peer->at, &other->at))
				return conf_reject(path, peer->line,
						   "node %u in line %u already has this address",
						   other->node, other->line);
	}
	return STATUS_OK;
}

/* Logs which rings are skipped because ringd manages them. */
static void log_skipped(const struct conf *f, const char *why)
{
	const struct conf_ring *ring;

	for (ring = f->first; ring; ring = ring->next) {
		if (!conf_is_managed(ring))
			continue;
		log_info("%s:%u: ring \"%s\" %s",
			 text_name(f->path), ring->line, ring->name, why);
	}
}

static int resolve_one(const struct conf *f, struct conf_ring *ring, __s64 retry_until)
{
	int status = conf_resolve_wait(f, ring, retry_until);

	return status ? status : check_addrs(f->path, ring);
}

int desired_add_all(struct conf *f, const char *from, __s64 retry_until, struct rings *r)
{
	struct conf_ring *ring;
	int status;

	for (ring = f->first; ring; ring = ring->next) {
		status = conf_is_managed(ring) ? STATUS_OK : resolve_one(f, ring, retry_until);
		if (status)
			return status;
		desired_add_ring(ring, from, r);
	}
	return STATUS_OK;
}

int desired_read_names(const char *path, struct rings *r)
{
	const struct conf_ring *ring;
	struct conf f = { 0 };
	int status = conf_read_names(path, &f);

	for (ring = f.first; ring; ring = ring->next)
		desired_add_ring(ring, NULL, r);
	log_skipped(&f, "is not deleted because ringd manages it");
	conf_free(&f);
	return status;
}
