// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The thin layer of the library: messages are built and read in shared memory, without a thread.
 *
 *   member RING         add up the numbers on the ring until a 0 arrives, and print their sum
 *   member RING COUNT   send the numbers from COUNT down to 0
 */
#include <err.h>
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <dmring_member.h>

#define BATCH	64

static void check(int ret)
{
	if (ret < 0)
		errx(1, "%s", *dmring_why() ? dmring_why() : dmring_strerror(ret));
}

static void send_number(struct dmring *ring, __u64 number)
{
	void *place;
	int ret;

	/* The wait also submits all that is committed. */
	while ((ret = dmring_reserve(ring, sizeof(number), &place)) == -EAGAIN)
		check(dmring_wait(ring, DMRING_WAIT_WRITE, sizeof(number), -1));
	check(ret);

	*(__u64 *)place = number;
	check(dmring_commit(ring, sizeof(number)));
}

/* Returns true if the batch has ended with a 0. */
static bool add_batch(struct dmring *ring, __u64 *sum)
{
	__u64 number = 1, part = 0;
	struct dmring_msg m;

	for (int i = 0; i < BATCH && number; i++) {
		int ret = dmring_peek(ring, &m);

		if (ret == -EAGAIN)
			break;
		check(ret);

		if (m.len == sizeof(number)) {
			number = *(const __u64 *)m.data;
			part += number;
		}
	}

	/* Only this result says that the ring has overwritten none of those messages. */
	check(dmring_release(ring));
	*sum += part;
	return !number;
}

int main(int argc, char **argv)
{
	struct dmring_opts opts = { .size = sizeof(opts) };
	struct dmring *ring;
	__u64 sum = 0;

	if (argc < 2)
		errx(2, "usage: member RING [COUNT]");
	if (argc > 2)
		opts.flags = DMRING_SEND_ONLY;
	check(dmring_attach(&ring, argv[1], &opts));

	if (argc > 2) {
		for (__u64 number = strtoull(argv[2], NULL, 10); number; number--)
			send_number(ring, number);
		send_number(ring, 0);
		check(dmring_flush(ring, -1));
	} else {
		while (!add_batch(ring, &sum))
			check(dmring_wait(ring, DMRING_WAIT_READ, 1, -1));
		printf("%llu\n", sum);
	}

	check(dmring_detach(ring));
	return 0;
}
