// SPDX-License-Identifier: GPL-2.0-or-later
/* Parsing and comparison of floating addresses */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "address.h"

static bool bit(const struct addr *a, unsigned int n)
{
	const unsigned char *bytes = addr_bytes(a);

	return bytes[n / 8] & 0x80 >> n % 8;
}

unsigned int prefix_common_bits(const struct prefix *p, const struct addr *a)
{
	unsigned int n = 0;

	if (a->any.sa_family != p->addr.any.sa_family)
		return 0;
	while (n < prefix_max_bits(p) && bit(a, n) == bit(&p->addr, n))
		n++;
	return n;
}

/* Subnets of one or two addresses reserve none (RFC 3021, RFC 6164). */
static bool host_bits_are(const struct prefix *p, bool value)
{
	unsigned int n = p->bits;

	while (n < prefix_max_bits(p) && bit(&p->addr, n) == value)
		n++;
	return n == prefix_max_bits(p) && n - p->bits > 1;
}

static const char *check_v4(const struct prefix *p)
{
	in_addr_t a = ntohl(p->addr.v4.sin_addr.s_addr);

	if (IN_MULTICAST(a))
		return "it is a multicast address";
	if (!(a >> 24) || IN_BADCLASS(a))
		return "it is a reserved address";
	return host_bits_are(p, true) ? "it is the broadcast address of its subnet" : NULL;
}

static const char *check_v6(const struct prefix *p)
{
	const struct in6_addr *a = &p->addr.v6.sin6_addr;

	if (IN6_IS_ADDR_MULTICAST(a))
		return "it is a multicast address";
	if (IN6_IS_ADDR_LINKLOCAL(a))
		return "it is a link-local address";
	return a->s6_addr[0] ? NULL : "it is a reserved address";
}

static const char *check(const struct prefix *p)
{
	if (addr_is_loopback(&p->addr))
		return "it is a loopback address";
	return (p->addr.any.sa_family == AF_INET ? check_v4(p) : check_v6(p)) ?:
	       host_bits_are(p, false) ? "it is the network address of its subnet" : NULL;
}

static bool parse_host(struct prefix *p, const char *text, size_t len)
{
	struct in6_addr v6;
	struct in_addr v4;

	if (len >= sizeof(p->host))
		return false;
	snprintf(p->host, sizeof(p->host), "%.*s", (int)len, text);
	if (inet_pton(AF_INET, p->host, &v4) == 1)
		addr_set_v4(&p->addr, v4);
	else if (inet_pton(AF_INET6, p->host, &v6) == 1)
		addr_set_v6(&p->addr, v6, 0);
	else
		return false;
	return inet_ntop(p->addr.any.sa_family, addr_bytes(&p->addr), p->host, sizeof(p->host));
}

const char *prefix_parse(struct prefix *p, const char *text)
{
	const char *slash = strchrnul(text, '/');
	size_t digits;

	if (!parse_host(p, text, slash - text))
		return "it is not an IPv4 or IPv6 address";
	if (!*slash)
		return "the prefix length is missing";
	digits = strspn(slash + 1, "0123456789");
	p->bits = digits > 3 || slash[1 + digits] ? 0 : atoi(slash + 1);
	if (!p->bits || p->bits > prefix_max_bits(p))
		return "the prefix length must be 1 to 32 for IPv4, or 1 to 128 for IPv6";
	snprintf(p->text, sizeof(p->text), "%s/%hhu", p->host, (unsigned char)p->bits);
	return check(p);
}
