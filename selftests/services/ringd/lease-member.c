// SPDX-License-Identifier: GPL-2.0-only
/*
 * lease-member RING [ask]: the member of read-leases.py. It watches the group page, and answers
 * each line of its input with a JSON object. Times are in ns of CLOCK_BOOTTIME.
 */
#include <poll.h>
#include <stdio.h>
#include <time.h>

#include <dmring.h>
#include <dmring_private.h>

#define LOAD(word)	__atomic_load_n(&(word), __ATOMIC_ACQUIRE)

struct sightings {
	__u32 hosts;
	__u64 hosts_at;		/* shortly after @hosts has changed */
	__u64 last_current;	/* the last current_until that was not 0 */
	__u64 last_read;	/* the same for read_until */
};

static __u64 now_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_BOOTTIME, &now);
	return now.tv_sec * 1000000000ULL + now.tv_nsec;
}

static void look(const struct dmring_group_page *page, struct sightings *s)
{
	__u32 hosts = LOAD(page->hosts);

	if (hosts != s->hosts)
		s->hosts_at = now_ns();
	s->hosts = hosts;
	s->last_current = LOAD(page->current_until) ?: s->last_current;
	s->last_read = LOAD(page->read_until) ?: s->last_read;
}

static void answer(const struct dmring_group_page *page, const struct sightings *s)
{
	printf("{\"now\": %llu, \"hosts\": %u, \"hosts_at\": %llu, ", now_ns(), s->hosts,
	       s->hosts_at);
	printf("\"last_current\": %llu, \"last_read\": %llu, ", s->last_current, s->last_read);
	printf("\"current\": %llu, \"read\": %llu, \"excluded\": %llu}\n",
	       LOAD(page->current_until), LOAD(page->read_until), LOAD(page->excluded_until));
	fflush(stdout);
}

int main(int argc, char **argv)
{
	struct dmring_opts opts = { .size = sizeof(opts), .flags = DMRING_SEND_ONLY };
	struct pollfd input = { .fd = 0, .events = POLLIN };
	struct sightings seen = { 0 };
	struct dmring_group group;
	struct dmring *r;

	if (argc > 2)
		opts.flags |= DMRING_READ_LEASE;
	if (argc < 2 || dmring_attach(&r, argv[1], &opts)) {
		fprintf(stderr, "cannot attach: %s\n", dmring_why());
		return 1;
	}
	dmring_group_get(r, &group);

	for (;;) {
		int is_asked = poll(&input, 1, 5);

		look(group.page, &seen);
		if (!is_asked)
			continue;
		if (getchar() == EOF)
			return 0;
		answer(group.page, &seen);
	}
}
