// SPDX-License-Identifier: GPL-2.0-or-later
/* The encoding of a part, which is one piece of an HTTP request or response on the ring */
#include <assert.h>
#include <endian.h>

#include "ring.h"

#define MAGIC	"\0dmh"
#define VERSION	1

struct header {
	char magic[4];
	__u8 version;
	__u8 flags;
	__be16 head_len;
	__be64 server;
	__be64 exchange;
};

static_assert(sizeof(struct header) == PART_HEADER, "no padding");

void part_write(GString *to, const struct part *p)
{
	struct header h = {
		.version = VERSION, .flags = p->flags, .head_len = htobe16(p->head_len),
		.server = htobe64(p->server), .exchange = htobe64(p->exchange),
	};

	memcpy(h.magic, MAGIC, sizeof(h.magic));
	g_string_truncate(to, 0);
	g_string_append_len(to, (const char *)&h, sizeof(h));
	g_string_append_len(to, p->head, p->head_len);
	g_string_append_len(to, p->data, p->len);
}

int part_read(struct part *p, const char *data, size_t len)
{
	struct header h;

	if (len < sizeof(h) || memcmp(data, MAGIC, sizeof(h.magic)))
		return -ENOMSG;
	memcpy(&h, data, sizeof(h));
	p->head_len = be16toh(h.head_len);
	if (h.version != VERSION || p->head_len > len - sizeof(h))
		return -EPROTO;
	p->flags = h.flags;
	p->server = be64toh(h.server);
	p->exchange = be64toh(h.exchange);
	p->head = data + sizeof(h);
	p->data = p->head + p->head_len;
	p->len = len - sizeof(h) - p->head_len;
	return 0;
}
