// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A minimal RPC server and client
 *
 *   echo RING        serve "echo": reply with the request's data
 *   echo RING TEXT   send TEXT as a request and print the reply
 */
#include <err.h>
#include <stdio.h>
#include <string.h>
#include <dmring.h>

/* Exit if a call has failed. Some errors have no message beyond their errno. */
static void check(long long ret)
{
	if (ret < 0)
		errx(1, "%s", *dmring_why() ? dmring_why() : dmring_strerror(ret));
}

static void call(struct dmring *ring, const char *text)
{
	static char buf[DMRING_DIRECT_MAX];	/* fits any single-part reply */
	ssize_t n = dmring_call(ring, "echo", text, strlen(text), buf, sizeof(buf), 5000);

	check(n);
	if ((size_t)n > sizeof(buf))
		errx(1, "a reply of %zd bytes does not fit the buffer", n);

	printf("%.*s\n", (int)n, buf);
	if (fflush(stdout))
		err(1, "cannot write to stdout");
}

static void serve(struct dmring *ring)
{
	const struct dmring_msg *m;

	check(dmring_offer(ring, "echo", NULL));

	for (;;) {
		check(dmring_next(ring, &m, -1));

		/* A one-way request has no "ref", and gets no reply. */
		if (m->type != DMRING_REC_REQUEST || !m->ref)
			continue;
		if (dmring_reply_wait(ring, m->ref, m->data, m->len, -1))
			warnx("cannot reply: %s", dmring_why());
	}
}

int main(int argc, char **argv)
{
	/* A send-only member gets no broadcasts, but still gets requests and replies. */
	const struct dmring_opts opts = {
		.size = sizeof(opts),
		.flags = DMRING_CALLS | DMRING_SEND_ONLY,
		.in_size = 65536,	/* fits the largest request or reply */
	};
	struct dmring *ring;

	if (argc < 2 || argc > 3)
		errx(2, "usage: echo RING [TEXT]");

	check(dmring_attach(&ring, argv[1], &opts));
	if (argc == 3)
		call(ring, argv[2]);
	else
		serve(ring);

	check(dmring_detach(ring));
	return 0;
}
