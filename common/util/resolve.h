/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Non-blocking resolution of host names. Not thread-safe.
 */
#ifndef COMMON_UTIL_RESOLVE_H
#define COMMON_UTIL_RESOLVE_H

struct addrinfo;
struct resolve;

/*
 * Like getaddrinfo() for @host. The first call, with *@r NULL, starts the lookup and waits for at
 * most 0.1 s, because most answers come at once. Each call returns the result or EAI_INPROGRESS.
 * *@r is NULL again when the result has been returned.
 */
int resolve_host(struct resolve **r, const char *host, struct addrinfo **to);

/* Like resolve_host(), but the first call does not wait either. */
int resolve_host_nowait(struct resolve **r, const char *host, struct addrinfo **to);

/* Blocks until the lookup of @host has a result. */
int resolve_host_blocking(const char *host, struct addrinfo **to);

/* Abandons the lookup, if there is one. */
void resolve_cancel(struct resolve **r);

#endif /* COMMON_UTIL_RESOLVE_H */
