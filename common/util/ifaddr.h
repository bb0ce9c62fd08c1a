/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The local addresses in this network namespace
 */
#ifndef COMMON_UTIL_IFADDR_H
#define COMMON_UTIL_IFADDR_H

#include <stdbool.h>

/* The names of the devices that have the floating addresses of functions start with this. */
#define IFADDR_FLOATING_DEVICE	"dmip"

struct addr;
struct ifaddrs;

/* Initialize with zeros. */
struct ifaddr_list {
	struct ifaddrs *list;
};

/* Replaces @h with the current addresses. The list is empty if there is no memory. */
void ifaddr_read(struct ifaddr_list *h);
void ifaddr_free(struct ifaddr_list *h);

/* Reads the IP address of @i. Returns false for a floating one: it does not identify this host. */
bool ifaddr_get(const struct ifaddrs *i, struct addr *to);

/* Is @addr local? The port is ignored. */
bool ifaddr_has(const struct ifaddr_list *h, const struct addr *addr);

/* Returns "10.0.0.1, 2001:db8::1" or "none", for free(). Loopback addresses are omitted. */
char *ifaddr_text(const struct ifaddr_list *h);

#endif /* COMMON_UTIL_IFADDR_H */
