// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Non-blocking resolution of host names
 */
#include <netdb.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "nanoseconds.h"
#include "sockaddr.h"

#define AT_ONCE_NS	100000000L	/* for all lookups of one second together */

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

static pthread_mutex_t abandoned_lock = PTHREAD_MUTEX_INITIALIZER;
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

	pthread_mutex_lock(&abandoned_lock);
	while ((r = *at)) {
		if (gai_error(&r->ask) == EAI_INPROGRESS) {
			at = &r->next;
			continue;
		}
		*at = r->next;
		end(r);
	}
	pthread_mutex_unlock(&abandoned_lock);
}

/* A configuration has many names. With a dead name server, a wait for each would add up. */
static void wait_briefly(const struct gaicb *request)
{
	static __thread long long refill_at, budget;
	long long began = ns_now(CLOCK_MONOTONIC);

	if (began >= refill_at) {
		refill_at = began + NS_PER_S;
		budget = AT_ONCE_NS;
	}
	if (budget <= 0)
		return;

	gai_suspend(&request, 1, &(struct timespec){ .tv_nsec = budget });
	budget -= ns_now(CLOCK_MONOTONIC) - began;
}

static int ask(struct resolve **to, const char *host, bool waits)
{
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
	if (waits)
		wait_briefly(&r->ask);
	*to = r;
	return 0;
}

static int poll_lookup(struct resolve **r, const char *host, struct addrinfo **to, bool waits)
{
	int err = 0;

	free_abandoned();
	if (!*r)
		err = ask(r, host, waits);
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
	return poll_lookup(r, host, to, true);
}

int resolve_host_nowait(struct resolve **r, const char *host, struct addrinfo **to)
{
	return poll_lookup(r, host, to, false);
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

	pthread_mutex_lock(&abandoned_lock);
	(*r)->next = abandoned;
	abandoned = *r;
	pthread_mutex_unlock(&abandoned_lock);

	*r = NULL;
	free_abandoned();
}
