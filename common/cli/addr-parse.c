// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Parsing and resolution of ADDR:PORT values
 *
 * A host name must resolve to the same single address on every host, or the listener and its
 * clients would disagree. The choice therefore ignores the order of the resolver's results. Only
 * ringd accepts several addresses, because it can try them all.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <net/if.h>
#include <netdb.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/util/alloc.h"
#include "common/util/log.h"
#include "common/util/signals.h"
#include "args.h"

#define RETRY_MS	500

/* State of parsing one value */
struct parser {
	const struct args *w;
	const struct addr_spec *ask;
	const char *text;	/* the whole value */
	char host[NI_MAXHOST];
	bool brackets;
	bool only_check;	/* check the syntax, resolve nothing */
};

/* Reports an error in the option's value. Returns STATUS_USAGE. */
__printf(2, 3) static int fail(const struct parser *r, const char *fmt, ...)
{
	char text[2 * NI_MAXHOST];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	return args_error(r->w, "\"%s\": %s", r->ask->key, text);
}

bool addr_wait_more(const struct args *w, bool *logged, const char *what, const char *why)
{
	int left = w->retry_until ? stop_ms_left(w->retry_until) : 0;

	if (!left)
		return false;
	if (!*logged)
		log_info("%s%s: %s; retrying for %d seconds", w->where, what, why,
			 (left + 999) / 1000);
	*logged = true;
	usleep(1000 * (left < RETRY_MS ? left : RETRY_MS));
	return true;
}

/*
 * Ports
 */

static int read_port(const struct parser *r, const char *text, in_port_t *to)
{
	char *end;
	unsigned long port;

	if (!*text)
		return fail(r, "\"%s\" has no port after the colon", r->text);
	errno = 0;
	port = strtoul(text, &end, 10);
	if (*text < '0' || *text > '9' || *end)
		return fail(r, "\"%s\" is not a port number", text);
	if (errno || port < 1 || port > UINT16_MAX)
		return fail(r, "port %s is out of range (1 to 65535)", text);
	*to = htons(port);
	return STATUS_OK;
}

static int copy_host(struct parser *r, size_t len)
{
	if (!len)
		return fail(r, "\"%s\" has no address before the port", r->text);
	if (len >= sizeof(r->host))
		return fail(r, "the host name in \"%s\" is too long", r->text);
	memcpy(r->host, r->text + r->brackets, len);
	r->host[len] = '\0';
	return STATUS_OK;
}

/* Splits the value into r->host and *@port. A nonzero *@port is the default port. */
static int split(struct parser *r, in_port_t *port)
{
	struct in6_addr v6;
	const char *colon;

	r->brackets = *r->text == '[';
	if (r->brackets) {
		colon = strchr(r->text, ']');
		if (!colon)
			return fail(r, "\"%s\" has no closing \"]\"", r->text);
		if (copy_host(r, colon++ - r->text - 1))
			return STATUS_USAGE;
	} else {
		colon = strchr(r->text, ':');
		if (colon && (strchr(colon + 1, ':') || inet_pton(AF_INET6, r->text, &v6) == 1))
			return fail(r, "\"%s\": an IPv6 address needs brackets; write [ADDR]:PORT",
				    r->text);
		if (!colon && *port)
			colon = r->text + strlen(r->text);
		if (colon && copy_host(r, colon - r->text))
			return STATUS_USAGE;
	}
	if (colon && !*colon && *port)
		return STATUS_OK;
	if (!colon || *colon != ':')
		return fail(r, "\"%s\" has no port; write ADDR:PORT", r->text);
	return read_port(r, colon + 1, port);
}

/*
 * Numeric addresses
 */

static bool is_link_local(const struct addr *a)
{
	return a->any.sa_family == AF_INET6 && IN6_IS_ADDR_LINKLOCAL(&a->v6.sin6_addr);
}

static int find_interface(const struct parser *r, const char *name, __u32 *to)
{
	bool logged = false;
	char why[IF_NAMESIZE + 32];

	snprintf(why, sizeof(why), "interface %.*s does not exist", IF_NAMESIZE, name);
	do {
		*to = if_nametoindex(name);
		if (*to)
			return STATUS_OK;
	} while (addr_wait_more(r->w, &logged, r->text, why));
	return fail(r, "interface %s does not exist", name);
}

/* "ADDR" or "ADDR%INTERFACE" */
static int read_v6(struct parser *r, struct addr *to)
{
	char *zone = strchr(r->host, '%');
	struct in6_addr v6;
	__u32 scope_id = 0;

	if (zone)
		*zone++ = '\0';
	if (inet_pton(AF_INET6, r->host, &v6) != 1)
		return fail(r, "\"%s\" is not an IPv6 address", r->host);
	if (zone && r->only_check)
		return STATUS_OK;
	if (zone && find_interface(r, zone, &scope_id))
		return STATUS_USAGE;
	addr_set_v6(to, v6, scope_id);
	if (is_link_local(to) && !scope_id)
		return fail(r, "link-local \"%s\" needs an interface; write [%s%%INTERFACE]:PORT",
			    r->text, r->host);
	return STATUS_OK;
}

/*
 * Host names
 */

static bool is_localhost(const char *name)
{
	size_t len = strlen(name);

	return !strcasecmp(name, "localhost") ||
	       (len > 10 && !strcasecmp(name + len - 10, ".localhost"));
}

static bool get_addr(const struct addrinfo *info, struct addr *to)
{
	return addr_from_sockaddr(to, info->ai_addr) && !is_link_local(to);
}

/* True if the list has at least one usable address and all of them are local */
static bool are_local(const struct parser *r, const struct addrinfo *info)
{
	bool any = false;
	struct addr a;

	for (; info; info = info->ai_next) {
		if (!get_addr(info, &a))
			continue;
		if (!addr_is_loopback(&a) && !ifaddr_has(r->ask->local, &a))
			return false;
		any = true;
	}
	return any;
}

/* Result of choosing an address. Debian maps a host's own name to 127.0.1.1. */
enum choice {
	CHOSEN,
	CHOICE_SEVERAL,
	CHOICE_LOCAL,	/* only an address such as loopback, which other hosts cannot reach */
	CHOICE_NONE,
};

/* The list keeps only one family, and prefers IPv4 to IPv6. It has room for @a. */
static void insert(struct addr_list *list, const struct addr *a)
{
	unsigned int i = 0;

	if (list->count && a->len > list->of[0].len)
		return;
	if (list->count && a->len < list->of[0].len)
		list->count = 0;

	while (i < list->count && memcmp(&list->of[i].any, &a->any, a->len) < 0)
		i++;
	if (i < list->count && addr_same(&list->of[i], a))
		return;

	memmove(&list->of[i + 1], &list->of[i], (list->count - i) * sizeof(*a));
	list->of[i] = *a;
	list->count++;
}

/* Returns the addresses that other hosts can use. Sets *@loopback if the name has such a one. */
static struct addr_list collect(const struct parser *r, const struct addrinfo *first,
				struct addr *loopback)
{
	struct addr_list list = { .count = 0 };
	const struct addrinfo *info;
	size_t room = 1;
	struct addr a;

	for (info = first; info; info = info->ai_next)
		room++;
	list.of = must_alloc(room * sizeof(a));

	for (info = first; info; info = info->ai_next) {
		if (!get_addr(info, &a) || (r->brackets && a.any.sa_family == AF_INET))
			continue;

		if (addr_is_loopback(&a) && !is_localhost(r->host))
			*loopback = a;
		else
			insert(&list, &a);
	}
	return list;
}

static enum choice choose(const struct parser *r, const struct addrinfo *info, struct addr *to)
{
	struct addr_list list = collect(r, info, to);
	unsigned int i;

	for (i = 0; i < list.count; i++)
		if (!i || (r->ask->local && ifaddr_has(r->ask->local, &list.of[i])))
			*to = list.of[i];

	if (r->ask->all)
		*r->ask->all = list;
	else
		free(list.of);

	if (!list.count)
		return to->len ? CHOICE_LOCAL : CHOICE_NONE;
	return list.count == 1 ? CHOSEN : CHOICE_SEVERAL;
}

static int reject_name(const struct parser *r, enum choice what, const struct addr *own)
{
	char local[INET6_ADDRSTRLEN] = "";

	if (what == CHOICE_SEVERAL)
		return fail(r, "\"%s\" has several addresses; write one of them instead", r->host);
	if (what == CHOICE_NONE)
		return fail(r, "\"%s\" has no %saddress that other hosts can use", r->host,
			    r->brackets ? "IPv6 " : "");
	getnameinfo(&own->any, own->len, local, sizeof(local), NULL, 0, NI_NUMERICHOST);
	return fail(r, "\"%s\" resolves to %s, which other hosts cannot reach; %s", r->host, local,
		    "fix /etc/hosts or write the address");
}

static void set_any(const struct parser *r, struct addr *to)
{
	if (r->brackets)
		addr_set_v6(to, in6addr_any, 0);
	else
		addr_set_v4(to, (struct in_addr){ INADDR_ANY });
}

static int resolve_name(const struct parser *r, struct addrinfo **info)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	bool logged = false;
	int err;

	if (r->ask->later && r->ask->nowait)
		return resolve_host_nowait(r->ask->later, r->host, info);
	if (r->ask->later)
		return resolve_host(r->ask->later, r->host, info);
	do {
		err = getaddrinfo(r->host, NULL, &hints, info);
	} while (err == EAI_AGAIN && addr_wait_more(r->w, &logged, r->host, gai_strerror(err)));
	return err;
}

static int look_up(struct parser *r, struct addr *to)
{
	struct addrinfo *info = NULL;
	int err = resolve_name(r, &info);
	enum choice found;

	to->len = 0;
	if (err == EAI_INPROGRESS || (err == EAI_AGAIN && r->ask->later))
		return STATUS_OK;
	if (err)
		return fail(r, "cannot resolve \"%s\": %s", r->host,
			    err == EAI_SYSTEM ? strerror(errno) : gai_strerror(err));
	found = choose(r, info, to);
	if (found != CHOSEN && r->ask->local && are_local(r, info)) {
		set_any(r, to);
		found = CHOSEN;
	}
	freeaddrinfo(info);

	if (found == CHOSEN || (found == CHOICE_SEVERAL && r->ask->all))
		return STATUS_OK;
	return reject_name(r, found, to);
}

static int read_host(struct parser *r, struct addr *to)
{
	struct in_addr v4;

	if (r->brackets && strchr(r->host, ':'))
		return read_v6(r, to);
	if (!r->brackets && inet_pton(AF_INET, r->host, &v4) == 1) {
		addr_set_v4(to, v4);
		return STATUS_OK;
	}
	/* The resolver would accept forms such as "10.1" and "0x7f.1". */
	if (inet_aton(r->host, &v4) || !r->host[strspn(r->host, "0123456789.")])
		return fail(r, "\"%s\" is not an %s address", r->host,
			    r->brackets ? "IPv6" : "IPv4");
	return r->only_check ? STATUS_OK : look_up(r, to);
}

static int read_all(struct parser *r, struct addr *to)
{
	struct addr_list *all = r->ask->all;
	in_port_t port = r->ask->port;
	unsigned int i;

	r->text = r->ask->text;
	if (split(r, &port) || read_host(r, to))
		return STATUS_USAGE;

	addr_set_port(to, port);
	for (i = 0; all && i < all->count; i++)
		addr_set_port(&all->of[i], port);
	return STATUS_OK;
}

int addr_find(const struct args *w, const struct addr_spec *ask, struct addr *to)
{
	struct parser r = { .w = w, .ask = ask };

	return read_all(&r, to);
}

int addr_read(const struct args *w, const char *key, const char *text, struct addr *to)
{
	const struct addr_spec ask = { .key = key, .text = text };

	return addr_find(w, &ask, to);
}

int addr_check(const struct args *w, const struct addr_spec *ask)
{
	struct parser r = { .w = w, .ask = ask, .only_check = true };
	struct addr to = { .len = 0 };

	return read_all(&r, &to);
}

in_port_t addr_split(const char *text, in_port_t port, char *host, size_t size)
{
	char *why = NULL;
	const struct args w = { .where = "", .why = &why };
	struct parser r = { .w = &w, .ask = &(struct addr_spec){ .key = "" }, .text = text };

	if (split(&r, &port))
		port = 0;
	free(why);
	if (size)
		snprintf(host, size, "%.*s", port ? (int)size - 1 : 0, r.host);
	return port;
}

/* Tests whether the address is local by binding to it with an ephemeral port. */
static bool is_missing(const struct addr *addr)
{
	struct addr any_port = *addr;
	int fd = socket(addr->any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	bool missing;

	if (fd < 0)
		return false;
	addr_set_port(&any_port, 0);
	missing = bind(fd, &any_port.any, any_port.len) && errno == EADDRNOTAVAIL;
	close(fd);
	return missing;
}

void addr_wait_local(const struct args *w, const struct addr *addr)
{
	char host[NI_MAXHOST] = "";
	bool logged = false;

	getnameinfo(&addr->any, addr->len, host, sizeof(host), NULL, 0, NI_NUMERICHOST);
	while (is_missing(addr) &&
	       addr_wait_more(w, &logged, host, "this host does not have the address yet"))
		;
}
