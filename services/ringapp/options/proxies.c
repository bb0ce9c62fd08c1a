// SPDX-License-Identifier: GPL-2.0-or-later
/* Trusted proxies: the clients whose X-Forwarded-* headers are believed */
#include <arpa/inet.h>

#include "options.h"

struct network {
	struct addr base;
	guint64 bits;
};

static bool read_address(struct addr *to, const char *text)
{
	struct in6_addr v6;
	struct in_addr v4;

	if (inet_pton(AF_INET, text, &v4) > 0)
		addr_set_v4(to, v4);
	else if (inet_pton(AF_INET6, text, &v6) > 0)
		addr_set_v6(to, v6, 0);
	else
		return false;
	addr_unmap(to);
	return true;
}

static bool read_network(struct network *n, const char *text)
{
	g_autofree char *address = g_strndup(text, strcspn(text, "/"));
	const char *slash = text + strlen(address);

	if (!read_address(&n->base, address))
		return false;
	n->bits = n->base.any.sa_family == AF_INET ? 32 : 128;
	return !*slash || g_ascii_string_to_unsigned(slash + 1, 10, 0, n->bits, &n->bits, NULL);
}

int proxies_take(struct args *w, const struct arg_spec *d, void *to)
{
	g_auto(GStrv) list = NULL;
	GArray **networks = (GArray **)((char *)to + d->at);
	struct network n;
	const char *text;
	char **item;

	if (args_require(w, &text, "\"trusted-proxies\" requires ADDR[/BITS][,...]"))
		return STATUS_USAGE;
	list = g_strsplit(text, ",", 0);
	*networks = g_array_new(false, false, sizeof(n));
	for (item = list; *item; item++) {
		if (!read_network(&n, g_strstrip(*item)))
			return args_invalid(w, text,
					    "\"trusted-proxies\": \"%s\" is not an IP address or a network such as 10.0.0.0/8",
					    *item);
		g_array_append_val(*networks, n);
	}
	return STATUS_OK;
}

static bool contains(const struct network *n, const struct addr *a)
{
	const unsigned char *bytes = addr_bytes(a), *base = addr_bytes(&n->base);
	size_t whole = n->bits / 8, rest = n->bits % 8;

	return n->base.any.sa_family == a->any.sa_family && !memcmp(base, bytes, whole) &&
	       (!rest || !((base[whole] ^ bytes[whole]) >> (8 - rest)));
}

bool proxies_include(const GArray *networks, const struct addr *a)
{
	size_t i;

	for (i = 0; networks && i < networks->len; i++)
		if (contains(&g_array_index(networks, struct network, i), a))
			return true;
	return addr_is_loopback(a);
}

/* Some proxies, such as IIS, write "ADDR:PORT" or "[ADDR]:PORT". Returns ADDR, within @text. */
static char *without_port(char *text)
{
	char *end = strchr(text, *text == '[' ? ']' : ':');

	if (!end || (*end == ':' && strchr(end + 1, ':')))
		return text;

	*end = '\0';
	return text + (*text == '[');
}

/* Each proxy appends its client. Whatever precedes the first untrusted one may be forged. */
struct addr proxies_find_client(const GArray *networks, struct addr client, char *chain)
{
	char *comma = chain;

	while (comma && proxies_include(networks, &client)) {
		comma = strrchr(chain, ',');
		if (!read_address(&client, without_port(g_strstrip(comma ? comma + 1 : chain))))
			break;
		if (comma)
			*comma = '\0';
	}
	return client;
}
