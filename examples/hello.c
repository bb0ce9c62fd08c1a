// SPDX-License-Identifier: GPL-2.0-or-later
/* Minimal pub/sub: "hello [RING]" broadcasts one message, then prints every message on the ring. */
#include <errno.h>
#include <stdio.h>
#include <dmring.h>

int main(int argc, char **argv)
{
	const struct dmring_msg *m;
	struct dmring *ring;
	int ret;

	if (dmring_attach(&ring, argc > 1 ? argv[1] : "hello", NULL) ||
	    dmring_send_wait(ring, "hello", 5, -1))
		return fprintf(stderr, "%s\n", dmring_why()), 1;
	if (dmring_wait(ring, DMRING_WAIT_READ, 1, 2000))
		fprintf(stderr, "no message after 2 s; see \"ringctl ring show\" for the cause\n");
	while (!(ret = dmring_next(ring, &m, -1)) || ret == -EOVERFLOW) {
		if (ret)
			fprintf(stderr, "%s\n", dmring_why());	/* a gap */
		else
			printf("%.*s\n", (int)m->len, (const char *)m->data);
	}
	return dmring_detach(ring) ? 1 : 0;
}
