// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Netlink queries about a table's ring: its order, its scope, its hosts and its note
 *
 * This uses the kernel's macros, because Debian has no libmnl for a static program.
 */
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include <linux/dmring_netlink.h>
#include <linux/genetlink.h>
#include <linux/rtnetlink.h>

#include "common/text/origin.h"
#include "link.h"

union packet {
	struct nlmsghdr head;
	char bytes[8192];
};

typedef void attr_fn(const struct rtattr *attr, void *arg);

static void begin(union packet *p, __u16 family, __u8 command)
{
	struct genlmsghdr *genl = NLMSG_DATA(&p->head);

	memset(p, 0, sizeof(*p));
	p->head.nlmsg_len = NLMSG_LENGTH(GENL_HDRLEN);
	p->head.nlmsg_type = family;
	p->head.nlmsg_flags = NLM_F_REQUEST;
	genl->cmd = command;
	genl->version = DMRING_GENL_VERSION;
}

static struct rtattr *first_attr(union packet *p)
{
	return (struct rtattr *)(p->bytes + NLMSG_LENGTH(GENL_HDRLEN));
}

static void put(union packet *p, __u16 type, const void *data, size_t len)
{
	struct rtattr *attr = (struct rtattr *)(p->bytes + p->head.nlmsg_len);

	attr->rta_type = type;
	attr->rta_len = RTA_LENGTH(len);
	memcpy(RTA_DATA(attr), data, len);
	p->head.nlmsg_len += RTA_SPACE(len);
}

/* Adds an attribute to the nest that is the request's only attribute. */
static void put_nested(union packet *p, __u16 type, const void *data, size_t len)
{
	put(p, type, data, len);
	first_attr(p)->rta_len += RTA_SPACE(len);
}

static void visit_attrs(const struct rtattr *attr, int len, attr_fn *fn, void *arg)
{
	for (; RTA_OK(attr, len); attr = RTA_NEXT(attr, len))
		fn(attr, arg);
}

static bool is_type(const struct rtattr *attr, __u16 type)
{
	return (attr->rta_type & NLA_TYPE_MASK) == type;
}

/* Copies the value if @attr has that type and size. Returns whether it has. */
static bool take(const struct rtattr *attr, __u16 type, void *value, size_t size)
{
	if (!is_type(attr, type) || RTA_PAYLOAD(attr) != size)
		return false;

	memcpy(value, RTA_DATA(attr), size);
	return true;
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

/* Receives a packet, and counts its messages. Returns 1 if more may follow, 0 or -errno. */
static int receive_messages(int nl, union packet *p, int *count)
{
	ssize_t len = receive(nl, p);

	if (len < 0)
		return -errno;

	for (struct nlmsghdr *m = &p->head; NLMSG_OK(m, len); m = NLMSG_NEXT(m, len)) {
		if (m->nlmsg_flags & NLM_F_DUMP_INTR)
			return -EINTR;
		if (m->nlmsg_type == NLMSG_DONE)
			return 0;
		if (m->nlmsg_type == NLMSG_ERROR && m->nlmsg_len < NLMSG_LENGTH(sizeof(int)))
			return -EBADMSG;
		if (m->nlmsg_type == NLMSG_ERROR)
			return *(int *)NLMSG_DATA(m);
		*count += m->nlmsg_type >= NLMSG_MIN_TYPE;
	}
	return 1;
}

static int send_request(int nl, const union packet *p)
{
	return send(nl, p, p->head.nlmsg_len, MSG_NOSIGNAL) < 0 ? -errno : 0;
}

/* Sends the request @p, and calls @fn, unless it is NULL, for each attribute of the reply. */
static int ask(int nl, union packet *p, attr_fn *fn, void *arg)
{
	int count = 0, ret = send_request(nl, p) ?: receive_messages(nl, p, &count);

	if (ret < 0 || !fn)
		return MIN(ret, 0);
	if (!count)
		return -EPROTO;

	visit_attrs(first_attr(p), (int)p->head.nlmsg_len - NLMSG_LENGTH(GENL_HDRLEN), fn, arg);
	return 0;
}

static void take_family(const struct rtattr *attr, void *family)
{
	take(attr, CTRL_ATTR_FAMILY_ID, family, sizeof(__u16));
}

static void take_field(const struct rtattr *attr, void *arg)
{
	struct dmt_ring_info *info = arg;
	__u32 word;
	__u8 byte;

	if (take(attr, DMRING_A_RING_NODE, &word, sizeof(word)))
		info->node = word;
	else if (take(attr, DMRING_A_RING_HOSTS, &word, sizeof(word)))
		info->hosts = word;
	else if (take(attr, DMRING_A_RING_AGE_MS, &word, sizeof(word)))
		info->age_ms = word;
	else if (take(attr, DMRING_A_RING_SCOPE, &byte, sizeof(byte)))
		info->scope = byte;
	else if (take(attr, DMRING_A_RING_ORDER, &byte, sizeof(byte)))
		info->order = byte;
	else if (take(attr, DMRING_A_RING_NOTE, &info->note, sizeof(__u64)))
		info->has_note = true;
	else if (is_type(attr, DMRING_A_RING_CONF))
		info->is_managed = RTA_PAYLOAD(attr) >= strlen(ORIGIN_RINGD) &&
				   !memcmp(RTA_DATA(attr), ORIGIN_RINGD, strlen(ORIGIN_RINGD));
}

static void take_ring(const struct rtattr *attr, void *info)
{
	if (is_type(attr, DMRING_A_RING))
		visit_attrs(RTA_DATA(attr), RTA_PAYLOAD(attr), take_field, info);
}

/* Builds the request @command in @p. The ring's @name goes into @name_attr, nested in @nest. */
static int begin_for_ring(int nl, union packet *p, __u8 command, __u16 nest,
			  __u16 name_attr, const char *name)
{
	__u16 family = 0;
	int ret;

	if (strlen(name) >= sizeof(*p) / 2)
		return -ENAMETOOLONG;

	begin(p, GENL_ID_CTRL, CTRL_CMD_GETFAMILY);
	put(p, CTRL_ATTR_FAMILY_NAME, DMRING_GENL_NAME, sizeof(DMRING_GENL_NAME));
	ret = ask(nl, p, take_family, &family);

	begin(p, family, command);
	put(p, nest | NLA_F_NESTED, "", 0);
	put_nested(p, name_attr, name, strlen(name) + 1);
	return ret;
}

static int get_ring(int nl, const char *name, void *info)
{
	union packet p;

	return begin_for_ring(nl, &p, DMRING_CMD_RING_GET, DMRING_A_RING, DMRING_A_RING_NAME,
			      name) ?: ask(nl, &p, take_ring, info);
}

static int set_note(int nl, const char *name, void *note)
{
	union packet p;
	int ret = begin_for_ring(nl, &p, DMRING_CMD_RING_SET, DMRING_A_RING, DMRING_A_RING_NAME,
				 name);

	if (ret)
		return ret;

	put_nested(&p, DMRING_A_RING_NOTE, note, sizeof(__u64));
	p.head.nlmsg_flags |= NLM_F_ACK;
	return ask(nl, &p, NULL, NULL);
}

static int count_peers(int nl, const char *name, void *count)
{
	union packet p;
	int ret = begin_for_ring(nl, &p, DMRING_CMD_PEER_GET, DMRING_A_PEER, DMRING_A_PEER_RING,
				 name);

	if (ret)
		return ret;

	p.head.nlmsg_flags |= NLM_F_DUMP;
	ret = send_request(nl, &p) ?: 1;
	while (ret > 0)
		ret = receive_messages(nl, &p, count);
	return ret;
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
