// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Progress reporting with a member's status
 *
 *   board RING NAME   copy stdin to stdout and publish the progress
 *
 * "ringctl status RING watch" shows the progress on every host.
 */
#include <err.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <dmring.h>

enum { STARTING, COPYING, DONE };	/* the application defines the state numbers */

/* Exit if a call has failed. Some errors have no message beyond their errno. */
static void check(long long ret)
{
	if (ret < 0)
		errx(1, "%s", *dmring_why() ? dmring_why() : dmring_strerror(ret));
}

static unsigned int percent(long long done, long long size)
{
	return size > 0 && done <= size ? done * 100 / size : 0;
}

/* Update at most once a second, because each update goes to every host. */
static void show(struct dmring *ring, const char *name, unsigned int done)
{
	static time_t last;

	if (time(NULL) == last)
		return;

	check(dmring_status_set(ring, COPYING, done, name));
	last = time(NULL);
}

static void copy(struct dmring *ring, const char *name)
{
	long long done = 0;
	char buf[65536];
	struct stat st;
	ssize_t n;

	if (fstat(STDIN_FILENO, &st))
		err(1, "cannot get the size of stdin");

	while ((n = read(STDIN_FILENO, buf, sizeof(buf))) > 0) {
		if (fwrite(buf, n, 1, stdout) != 1)
			err(1, "cannot write to stdout");

		done += n;
		show(ring, name, percent(done, st.st_size));
	}
	if (n < 0)
		err(1, "cannot read stdin");
}

int main(int argc, char **argv)
{
	const struct dmring_opts opts = { .size = sizeof(opts), .flags = DMRING_SEND_ONLY };
	struct dmring *ring;

	if (argc != 3)
		errx(2, "usage: board RING NAME");
	setvbuf(stdout, NULL, _IONBF, 0);

	check(dmring_connect(&ring, argv[1], &opts, 0));
	check(dmring_status_set(ring, STARTING, 0, argv[2]));
	copy(ring, argv[2]);
	check(dmring_status_set(ring, DONE, 100, argv[2]));

	/* The status disappears when the member leaves, so keep it visible for a moment. */
	sleep(2);
	check(dmring_detach(ring));
	return 0;
}
