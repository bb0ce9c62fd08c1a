// SPDX-License-Identifier: GPL-2.0-or-later
/* The decision whether a host has moved to the source address of its datagram */
#include "transport.h"

void roaming_put_addr(u8 to[ORIGIN_BYTES], const struct addr *at)
{
	struct in6_addr v6 = at->v6.sin6_addr;
	in_port_t port = addr_port(at);

	if (at->any.sa_family == AF_INET)
		v6 = (struct in6_addr){
			.s6_addr32 = { 0, 0, htonl(0xffff), at->v4.sin_addr.s_addr },
		};
	memcpy(to, &v6, sizeof(v6));
	memcpy(to + sizeof(v6), &port, sizeof(port));
}

/* A dual-stack socket shows an IPv4 address in another form than the configuration has. */
static bool is_at(const u8 bytes[ORIGIN_BYTES], const struct addr *at)
{
	u8 other[ORIGIN_BYTES];

	roaming_put_addr(other, at);
	return at->len && !memcmp(bytes, other, sizeof(other));
}

in_port_t roaming_private_port(const u8 claimed[ORIGIN_BYTES], const struct addr *at)
{
	in_port_t port;

	memcpy(&port, claimed + sizeof(struct in6_addr), sizeof(port));
	return !at->len || is_at(claimed, at) ? 0 : port;
}

/* The host sends from @at; or it says that it does, and no NAT has hidden its address so far. */
static bool stays(const struct roaming *r, const struct addr *at, const struct origin *o)
{
	u8 source[ORIGIN_BYTES];

	roaming_put_addr(source, &o->source);
	return is_at(source, at) || (r->confirmed && is_at(o->claimed, at));
}

/* Have fresh datagrams come from this source for long enough? */
static bool persists(struct roaming *r, const struct origin *o, u64 now)
{
	if (addr_same(&r->candidate, &o->source))
		return o->count > r->count && now - r->since >= ROAMING_DELAY;
	r->candidate = o->source;
	r->since = now;
	r->count = o->count;
	return false;
}

bool roaming_has_moved(struct roaming *r, const struct addr *at, const struct origin *o, bool fresh,
		       u64 now)
{
	if (o->count < r->confirmed)
		return false;
	if (is_at(o->claimed, &o->source)) {
		*r = (struct roaming){ .confirmed = o->count };
		return !addr_same(at, &o->source);
	}
	if (!stays(r, at, o))
		return fresh && (!at->len || persists(r, o, now));
	/* A replay of an older datagram does not show that the host is still there. */
	if (o->count >= r->count)
		r->candidate.len = 0;
	return false;
}
