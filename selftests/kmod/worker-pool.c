// SPDX-License-Identifier: GPL-2.0-only
/*
 * worker-pool RING COUNT: processes that connect at the same moment, as those of a web server do
 *
 * Each worker prints "subscribed", and then the first message with the topic "news". The exit
 * status is 0 if all workers have done so.
 */
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>

#include <dmring.h>
#include "../lib/rig-process.h"

static int start[2];	/* a pipe that ends when all workers exist */

static int work(void *name)
{
	const struct dmring_msg *m;
	struct dmring *ring;
	int ret;

	close(start[1]);
	rig_readable(start[0], -1);

	ret = dmring_connect(&ring, name, NULL, -1);
	if (!ret)
		ret = dmring_subscribe(ring, "news", 4, 0);
	if (!ret) {
		puts("subscribed");
		ret = dmring_next(ring, &m, -1);
	}

	if (ret)
		printf("failed: %s: %s\n", dmring_strerror(ret), dmring_why());
	else
		printf("%.*s\n", (int)m->len, (const char *)m->data);
	return !!ret;
}

int main(int argc, char **argv)
{
	int status, failed = 0;

	if (argc != 3 || pipe(start))
		errx(2, "usage: worker-pool RING COUNT");

	setlinebuf(stdout);
	for (int i = atoi(argv[2]); i > 0; i--)
		if (rig_child(work, argv[1]) < 0)
			err(1, "cannot start a worker");
	close(start[1]);

	while (wait(&status) > 0) {
		if (WIFSIGNALED(status))
			printf("failed: signal %d\n", WTERMSIG(status));
		failed |= status;
	}
	return !!failed;
}
