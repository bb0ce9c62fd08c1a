// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * IPv4 and IPv6 socket addresses
 */
#include <netdb.h>
#include <stdio.h>
#include <string.h>

#include "sockaddr.h"

void addr_set_v4(struct addr *to, struct in_addr v4)
{
	*to = (struct addr){ .v4 = { .sin_family = AF_INET, .sin_addr = v4 },
			     .len = sizeof(to->v4) };
}

void addr_set_v6(struct addr *to, struct in6_addr v6, unsigned int scope_id)
{
	*to = (struct addr){ .v6 = { .sin6_family = AF_INET6, .sin6_addr = v6,
				     .sin6_scope_id = scope_id }, .len = sizeof(to->v6) };
}

bool addr_from_sockaddr(struct addr *to, const struct sockaddr *from)
{
	const struct sockaddr_in6 *v6 = (const void *)from;

	if (from->sa_family == AF_INET)
		addr_set_v4(to, ((const struct sockaddr_in *)from)->sin_addr);
	else if (from->sa_family == AF_INET6)
		addr_set_v6(to, v6->sin6_addr, v6->sin6_scope_id);
	else
		return false;
	return true;
}

void addr_unmap(struct addr *a)
{
	in_port_t port = addr_port(a);

	if (a->any.sa_family != AF_INET6 || !IN6_IS_ADDR_V4MAPPED(&a->v6.sin6_addr))
		return;
	addr_set_v4(a, (struct in_addr){ a->v6.sin6_addr.s6_addr32[3] });
	addr_set_port(a, port);
}

const void *addr_bytes(const struct addr *a)
{
	return a->any.sa_family == AF_INET ? (const void *)&a->v4.sin_addr : &a->v6.sin6_addr;
}

in_port_t addr_port(const struct addr *a)
{
	return a->any.sa_family == AF_INET ? a->v4.sin_port : a->v6.sin6_port;
}

void addr_set_port(struct addr *a, in_port_t port)
{
	if (a->any.sa_family == AF_INET)
		a->v4.sin_port = port;
	else
		a->v6.sin6_port = port;
}

bool addr_same(const struct addr *a, const struct addr *b)
{
	return a->len == b->len && !memcmp(&a->any, &b->any, a->len);
}

bool addr_same_unmapped(const struct addr *a, const struct addr *b)
{
	struct addr plain_a = *a, plain_b = *b;

	if (!a->len || !b->len)
		return a->len == b->len;

	addr_unmap(&plain_a);
	addr_unmap(&plain_b);
	return addr_same(&plain_a, &plain_b);
}

bool addr_same_host(const struct addr *a, const struct addr *b)
{
	struct addr port = *b;

	if (!a->len || a->len != b->len)
		return false;
	addr_set_port(&port, addr_port(a));
	return addr_same(a, &port);
}

bool addr_is_loopback(const struct addr *a)
{
	if (a->any.sa_family == AF_INET)
		return ntohl(a->v4.sin_addr.s_addr) >> 24 == IN_LOOPBACKNET;
	return IN6_IS_ADDR_LOOPBACK(&a->v6.sin6_addr);
}

bool addr_is_any(const struct addr *a)
{
	if (a->any.sa_family == AF_INET)
		return a->v4.sin_addr.s_addr == INADDR_ANY;
	return IN6_IS_ADDR_UNSPECIFIED(&a->v6.sin6_addr);
}

const char *addr_text(const struct addr *at, char text[ADDR_TEXT_SIZE])
{
	char host[ADDR_TEXT_SIZE - sizeof("[]:65535")];

	text[0] = '\0';
	if (at->len && !getnameinfo(&at->any, at->len, host, sizeof(host), NULL, 0, NI_NUMERICHOST))
		snprintf(text, ADDR_TEXT_SIZE, at->any.sa_family == AF_INET ? "%s:%u" : "[%s]:%u",
			 host, ntohs(addr_port(at)));
	return text;
}
