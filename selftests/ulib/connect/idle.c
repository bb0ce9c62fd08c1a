// SPDX-License-Identifier: GPL-2.0-only
/*
 * idle RING DEVICE CONNECTIONS MEMBERS: a program that joins a ring, and then only sleeps
 *
 * The MEMBERS are handles of dmring_attach(), so they never notice that their ring is deleted.
 * It prints "attached" when it has them all.
 */
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <dmring.h>

int main(int argc, char **argv)
{
	struct dmring_opts opts = { .size = sizeof(opts) };
	struct dmring *ring;

	if (argc != 5)
		errx(2, "usage: idle RING DEVICE CONNECTIONS MEMBERS");

	opts.device = argv[2];
	for (int i = atoi(argv[3]); i > 0; i--)
		if (dmring_connect(&ring, argv[1], &opts, -1))
			errx(1, "cannot connect: %s", dmring_why());
	for (int i = atoi(argv[4]); i > 0; i--)
		if (dmring_attach(&ring, argv[1], &opts))
			errx(1, "cannot attach: %s", dmring_why());

	puts("attached");
	fflush(stdout);
	return pause();
}
