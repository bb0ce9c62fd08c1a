// SPDX-License-Identifier: GPL-2.0-or-later
/* Minimal pub/sub: "hello [RING]" broadcasts one message, then prints every message on the ring. */
#include <err.h>
#include <errno.h>
#include <stdio.h>
#include <dmring.h>

/* Exit if a call has failed. Some errors have no message beyond their errno. */
static void check(long long ret)
{
	if (ret < 0)
		errx(1, "%s", *dmring_why() ? dmring_why() : dmring_strerror(ret));
}

static void print_next(struct dmring *ring)
{
	const struct dmring_msg *m;
	int ret = dmring_next(ring, &m, -1);

	/* A gap: messages are missing here, but reading can go on. */
	if (ret == -EOVERFLOW) {
		warnx("%s", dmring_why());
		return;
	}
	check(ret);

	printf("%.*s\n", (int)m->len, (const char *)m->data);
	if (fflush(stdout))
		err(1, "cannot write to stdout");
}

int main(int argc, char **argv)
{
	struct dmring *ring;

	/* With a timeout other than 0, this would wait for a ring that does not exist yet. */
	check(dmring_connect(&ring, argc > 1 ? argv[1] : "hello", NULL, 0));
	check(dmring_send_wait(ring, "hello", 5, -1));

	if (dmring_wait(ring, DMRING_WAIT_READ, 1, 2000) == -ETIMEDOUT)
		warnx("no message after 2 s; see \"ringctl ring show\" for the cause");

	for (;;)
		print_next(ring);
}
