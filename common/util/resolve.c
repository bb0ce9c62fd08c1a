// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Non-blocking resolution of host names
 */
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "sockaddr.h"

#define AT_ONCE_NS	100000000L

/**
 * struct resolve - a lookup
 * @next: in the list of abandoned lookups that are still in flight
 * @hints: for getaddrinfo_a()
 * @ask: the request, which threads of the C library work on
 * @host: the name
 */
struct resolve {
	struct resolve *next;
	struct addrinfo hints;
	struct gaicb ask;
	char host[];
};

static struct resolve *abandoned;

static void end(struct resolve *r)
{
	if (r->ask.ar_result)
		freeaddrinfo(r->ask.ar_result);
	free(r);
}

/* A lookup in flight cannot be freed. */
static void free_abandoned(void)
{
	struct resolve **at = &abandoned, *r;

	while ((r = *at)) {
		if (gai_error(&r->ask) == EAI_INPROGRESS) {
			at = &r->next;
			continue;
		}
		*at = r->next;
		end(r);
	}
}

static int ask(struct resolve **to, const char *host, long wait_ns)
{
	const struct timespec at_once = { .tv_nsec = wait_ns };
	struct resolve *r = calloc(1, sizeof(*r) + strlen(host) + 1);
	struct gaicb *list[1];
	int err;

	if (!r)
		return EAI_MEMORY;
	r->hints.ai_socktype = SOCK_STREAM;
	r->ask.ar_name = strcpy(r->host, host);
	r->ask.ar_request = &r->hints;
	list[0] = &r->ask;
	err = getaddrinfo_a(GAI_NOWAIT, list, 1, NULL);
	if (err) {
		free(r);
		return err;
	}
	if (wait_ns)
		gai_suspend((const struct gaicb *const *)list, 1, &at_once);
	*to = r;
	return 0;
}

static int poll_lookup(struct resolve **r, const char *host, struct addrinfo **to, long wait_ns)
{
	int err = 0;

	free_abandoned();
	if (!*r)
		err = ask(r, host, wait_ns);
	if (!err)
		err = gai_error(&(*r)->ask);
	if (!*r || err == EAI_INPROGRESS)
		return err;
	*to = (*r)->ask.ar_result;
	free(*r);
	*r = NULL;
	return err;
}

int resolve_host(struct resolve **r, const char *host, struct addrinfo **to)
{
	return poll_lookup(r, host, to, AT_ONCE_NS);
}

int resolve_host_nowait(struct resolve **r, const char *host, struct addrinfo **to)
{
	return poll_lookup(r, host, to, 0);
}

int resolve_host_blocking(const char *host, struct addrinfo **to)
{
	return getaddrinfo(host, NULL, &(struct addrinfo){ .ai_socktype = SOCK_STREAM }, to);
}

void resolve_cancel(struct resolve **r)
{
	if (!*r)
		return;
	gai_cancel(&(*r)->ask);
	(*r)->next = abandoned;
	abandoned = *r;
	*r = NULL;
	free_abandoned();
}
