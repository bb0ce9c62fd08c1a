// SPDX-License-Identifier: LGPL-2.1-or-later
/* Netlink queries about a table's ring: its order, its scope, its hosts and its note */
#include <unistd.h>

#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>
#include <linux/genetlink.h>

#include "common/text/origin.h"
#include "link.h"

union packet {
	struct nlmsghdr head;
	char bytes[8192];
};

static void begin(union packet *p, __u16 family, __u8 command)
{
	struct genlmsghdr *genl;

	memset(p, 0, sizeof(*p));
	mnl_nlmsg_put_header(p);
	p->head.nlmsg_type = family;
	p->head.nlmsg_flags = NLM_F_REQUEST;
	genl = mnl_nlmsg_put_extra_header(&p->head, sizeof(*genl));
	genl->cmd = command;
	genl->version = DMRING_GENL_VERSION;
}

/* Returns the length of the next packet, or -1. The socket ends only if dmring-host does. */
static ssize_t receive(int nl, union packet *p)
{
	ssize_t len = TEMP_FAILURE_RETRY(recv(nl, p, sizeof(*p), MSG_TRUNC));

	if (len && len <= (ssize_t)sizeof(*p))
		return len;
	errno = len ? ENOSPC : EPIPE;
	return -1;
}

/* Sends the request @p. The reply overwrites it. */
static int transact(int nl, union packet *p)
{
	ssize_t len = send(nl, p, p->head.nlmsg_len, MSG_NOSIGNAL);

	if (len >= 0)
		len = receive(nl, p);
	return len < 0 || mnl_cb_run(p, len, 0, 0, NULL, NULL) < 0 ? -errno : 0;
}

/* The same, and calls @fn for each attribute of the reply. */
static int ask(int nl, union packet *p, mnl_attr_cb_t fn, void *arg)
{
	int ret = transact(nl, p);

	if (ret)
		return ret;
	return mnl_attr_parse(&p->head, GENL_HDRLEN, fn, arg) < 0 ? -EPROTO : 0;
}

static int take_family(const struct nlattr *attr, void *family)
{
	if (mnl_attr_get_type(attr) == CTRL_ATTR_FAMILY_ID)
		*(__u16 *)family = mnl_attr_get_u16(attr);
	return MNL_CB_OK;
}

static int take_field(const struct nlattr *attr, void *arg)
{
	struct dmt_ring_info *info = arg;

	if (mnl_attr_get_type(attr) == DMRING_A_RING_NODE)
		info->node = mnl_attr_get_u32(attr);
	else if (mnl_attr_get_type(attr) == DMRING_A_RING_HOSTS)
		info->hosts = mnl_attr_get_u32(attr);
	else if (mnl_attr_get_type(attr) == DMRING_A_RING_AGE_MS)
		info->age_ms = mnl_attr_get_u32(attr);
	else if (mnl_attr_get_type(attr) == DMRING_A_RING_SCOPE)
		info->scope = mnl_attr_get_u8(attr);
	else if (mnl_attr_get_type(attr) == DMRING_A_RING_ORDER)
		info->order = mnl_attr_get_u8(attr);
	else if (mnl_attr_get_type(attr) == DMRING_A_RING_CONF)
		info->is_managed = !strncmp(mnl_attr_get_str(attr), ORIGIN_RINGD,
					    strlen(ORIGIN_RINGD));
	else if (mnl_attr_get_type(attr) == DMRING_A_RING_NOTE)
		info->note = mnl_attr_get_u64(attr);
	info->has_note |= mnl_attr_get_type(attr) == DMRING_A_RING_NOTE;
	return MNL_CB_OK;
}

static int take_ring(const struct nlattr *attr, void *info)
{
	if (mnl_attr_get_type(attr) != DMRING_A_RING)
		return MNL_CB_OK;
	return mnl_attr_parse_nested(attr, take_field, info);
}

/* Builds the request @command in @p. The ring's @name goes into @name_attr, nested in @nest. */
static int begin_for_ring(int nl, union packet *p, __u8 command, __u16 nest,
			  __u16 name_attr, const char *name)
{
	struct nlattr *attr;
	__u16 family = 0;
	int ret;

	begin(p, GENL_ID_CTRL, CTRL_CMD_GETFAMILY);
	mnl_attr_put_strz(&p->head, CTRL_ATTR_FAMILY_NAME, DMRING_GENL_NAME);
	ret = ask(nl, p, take_family, &family);
	begin(p, family, command);
	attr = mnl_attr_nest_start(&p->head, nest);
	mnl_attr_put_strz(&p->head, name_attr, name);
	mnl_attr_nest_end(&p->head, attr);
	return ret;
}

static int get_ring(int nl, const char *name, void *info)
{
	union packet p;

	return begin_for_ring(nl, &p, DMRING_CMD_RING_GET, DMRING_A_RING, DMRING_A_RING_NAME,
			      name) ?: ask(nl, &p, take_ring, info);
}

/* The nest with the ring's name ends the request, so it can be extended. */
static int set_note(int nl, const char *name, void *note)
{
	union packet p;
	int ret = begin_for_ring(nl, &p, DMRING_CMD_RING_SET, DMRING_A_RING, DMRING_A_RING_NAME,
				 name);

	if (ret)
		return ret;

	mnl_attr_put_u64(&p.head, DMRING_A_RING_NOTE, *(__u64 *)note);
	mnl_attr_nest_end(&p.head, mnl_nlmsg_get_payload_offset(&p.head, GENL_HDRLEN));
	p.head.nlmsg_flags |= NLM_F_ACK;
	return transact(nl, &p);
}

static int count_message(const struct nlmsghdr *head, void *count)
{
	(void)head;
	++*(int *)count;
	return MNL_CB_OK;
}

static int count_peers(int nl, const char *name, void *count)
{
	union packet p;
	int ret = begin_for_ring(nl, &p, DMRING_CMD_PEER_GET, DMRING_A_PEER, DMRING_A_PEER_RING,
				 name);

	if (ret)
		return ret;
	p.head.nlmsg_flags |= NLM_F_DUMP;
	ret = send(nl, &p, p.head.nlmsg_len, MSG_NOSIGNAL);
	while (ret > 0 && (ret = receive(nl, &p)) > 0)
		ret = mnl_cb_run(&p, ret, 0, 0, count_message, count);
	return ret < 0 ? -errno : 0;
}

static int with_socket(int (*fn)(int nl, const char *name, void *arg), const char *name, void *arg)
{
	int nl = dmring_netlink_open(), ret;

	if (nl < 0)
		return nl;
	ret = fn(nl, name, arg);
	close(nl);
	if (ret)
		dmring_fail(ret, "cannot query ring \"%s\" over AF_NETLINK: %s", name,
			    dmring_strerror(ret));
	return ret;
}

int dmt_ring_info(const char *name, struct dmt_ring_info *info)
{
	return with_socket(get_ring, name, info);
}

int dmt_ring_peers(const char *name)
{
	int count = 0;

	return with_socket(count_peers, name, &count) ?: count;
}

int dmt_ring_raise_note(const char *name, __u64 note)
{
	return with_socket(set_note, name, &note);
}
