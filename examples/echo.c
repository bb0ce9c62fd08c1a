// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A minimal RPC server and client
 *
 *   echo RING        serve "echo": reply with the request's data, until SIGTERM
 *   echo RING TEXT   send TEXT as a request and print the reply
 */
#include <err.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <dmring.h>

static struct dmring *ring;

/* Exit if a call has failed. Some errors have no message beyond their errno. */
static void check(long long ret)
{
	if (ret < 0)
		errx(1, "%s", *dmring_why() ? dmring_why() : dmring_strerror(ret));
}

static void call(const char *text)
{
	static char buf[DMRING_MSG_MAX];	/* fits any single-part reply */
	ssize_t n = dmring_call(ring, "echo", text, strlen(text), buf, sizeof(buf), 5000);

	check(n);
	if ((size_t)n > sizeof(buf))
		errx(1, "a reply of %zd bytes does not fit the buffer", n);

	printf("%.*s\n", (int)n, buf);
	if (fflush(stdout))
		err(1, "cannot write to stdout");
}

static void drain(int signo)
{
	(void)signo;
	dmring_drain(ring, 30000);
}

static void serve(void)
{
	const struct dmring_msg *m;
	int ret;

	check(dmring_offer(ring, "echo", NULL));
	signal(SIGTERM, drain);

	while ((ret = dmring_next(ring, &m, -1)) != -ESHUTDOWN) {
		check(ret);

		if (m->type != DMRING_REC_REQUEST)
			continue;
		if (dmring_reply_wait(ring, m->ref, m->data, m->len, -1))
			warnx("cannot reply: %s", dmring_why());
	}

	signal(SIGTERM, SIG_IGN);	/* the handler must not outlive the handle */
}

int main(int argc, char **argv)
{
	/* A send-only member gets no broadcasts, but still gets requests and replies. */
	const struct dmring_opts opts = { .size = sizeof(opts), .flags = DMRING_SEND_ONLY };

	if (argc < 2 || argc > 3)
		errx(2, "usage: echo RING [TEXT]");

	/* This waits up to 2 s for the ring to appear. */
	check(dmring_connect(&ring, argv[1], &opts, 2000));
	if (argc == 3)
		call(argv[2]);
	else
		serve();

	check(dmring_detach(ring));
	return 0;
}
