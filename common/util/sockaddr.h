/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * IPv4 and IPv6 socket addresses
 */
#ifndef COMMON_UTIL_SOCKADDR_H
#define COMMON_UTIL_SOCKADDR_H

#include <netinet/in.h>
#include <stdbool.h>

/* A socket address and its length, which is 0 if it is unset */
struct addr {
	union {
		struct sockaddr any;
		struct sockaddr_in v4;
		struct sockaddr_in6 v6;
	};
	socklen_t len;
};

/* The addresses of a name, sorted and without duplicates. The owner frees @of. */
struct addr_list {
	unsigned int count;
	struct addr *of;
};

/* These set the port to 0. */
void addr_set_v4(struct addr *to, struct in_addr v4);
void addr_set_v6(struct addr *to, struct in6_addr v6, unsigned int scope_id);

/* The same from a struct sockaddr. Returns false for other address families. */
bool addr_from_sockaddr(struct addr *to, const struct sockaddr *from);

/* Turns an IPv4-mapped address, such as ::ffff:10.0.0.1, into the IPv4 address. The port stays. */
void addr_unmap(struct addr *a);

/* The 4 or 16 bytes of the address */
const void *addr_bytes(const struct addr *a);

/* In network byte order, like all ports here */
in_port_t addr_port(const struct addr *a);
void addr_set_port(struct addr *a, in_port_t port);

/* Are address and port equal, or are both unset? */
bool addr_same(const struct addr *a, const struct addr *b);

/* Like addr_same(), but an IPv4-mapped address equals its IPv4 address. */
bool addr_same_unmapped(const struct addr *a, const struct addr *b);

/* Are the addresses equal? The ports are ignored. */
bool addr_same_host(const struct addr *a, const struct addr *b);

/* Is it a loopback address, such as 127.0.1.1 or [::1]? */
bool addr_is_loopback(const struct addr *a);

/* 0.0.0.0 or [::] */
bool addr_is_any(const struct addr *a);

#define ADDR_TEXT_SIZE	80

/* Formats @at as in dmring.conf, or as "" if it is unset. Returns @text. */
const char *addr_text(const struct addr *at, char text[ADDR_TEXT_SIZE]);

/*
 * ifaddr.c: The local addresses in this network namespace
 */

/* The names of the devices that have the floating addresses of functions start with this. */
#define IFADDR_FLOATING_DEVICE	"dmip"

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

/*
 * Non-blocking resolution of host names. Only one thread at a time may use a lookup.
 */

struct addrinfo;
struct resolve;

/*
 * Like getaddrinfo() for @host. The first call, with *@r NULL, starts the lookup and waits
 * briefly, because most answers come at once. A thread waits for at most 0.1 s in a second.
 * Each call returns the result or EAI_INPROGRESS. *@r is NULL again after the result.
 */
int resolve_host(struct resolve **r, const char *host, struct addrinfo **to);

/* Like resolve_host(), but the first call does not wait either. */
int resolve_host_nowait(struct resolve **r, const char *host, struct addrinfo **to);

/* Blocks until the lookup of @host has a result. */
int resolve_host_blocking(const char *host, struct addrinfo **to);

/* Abandons the lookup, if there is one. */
void resolve_cancel(struct resolve **r);

#endif /* COMMON_UTIL_SOCKADDR_H */
