// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The local addresses in this network namespace
 */
#include <ifaddrs.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "log.h"
#include "sockaddr.h"

void ifaddr_free(struct ifaddr_list *h)
{
	if (h->list)
		freeifaddrs(h->list);
	h->list = NULL;
}

void ifaddr_read(struct ifaddr_list *h)
{
	ifaddr_free(h);
	if (getifaddrs(&h->list))
		h->list = NULL;
}

bool ifaddr_get(const struct ifaddrs *i, struct addr *to)
{
	return i->ifa_addr && addr_from_sockaddr(to, i->ifa_addr) &&
	       strncmp(i->ifa_name, IFADDR_FLOATING_DEVICE, strlen(IFADDR_FLOATING_DEVICE));
}

bool ifaddr_has(const struct ifaddr_list *h, const struct addr *addr)
{
	const struct ifaddrs *i = h->list;
	struct addr a;

	for (; i; i = i->ifa_next)
		if (ifaddr_get(i, &a) && addr_same_host(&a, addr))
			return true;
	return false;
}

/* Appends @more to the list @text, which it frees. Returns the new list. */
static char *append(char *text, const char *more)
{
	char *both;

	if (asprintf(&both, "%s%s%s", text ? text : "", text ? ", " : "", more) < 0)
		exit(log_err("cannot list the local addresses: out of memory"));
	free(text);
	return both;
}

char *ifaddr_text(const struct ifaddr_list *h)
{
	char host[NI_MAXHOST], *text = NULL;
	const struct ifaddrs *i;
	struct addr a;

	for (i = h->list; i; i = i->ifa_next) {
		if (!ifaddr_get(i, &a) || addr_is_loopback(&a))
			continue;
		if (!getnameinfo(&a.any, a.len, host, sizeof(host), NULL, 0, NI_NUMERICHOST))
			text = append(text, host);
	}
	return text ? text : append(NULL, "none");
}
