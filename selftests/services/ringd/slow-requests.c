// SPDX-License-Identifier: GPL-2.0-only
/*
 * A library for LD_PRELOAD. It delays each request to dmring-host about a ring whose name contains
 * "slow", once the file $SLOW_REQUESTS exists. It appends a byte to that file for each delay.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define DELAY_US	50000

static void delay(void)
{
	int fd = open(getenv("SLOW_REQUESTS"), O_WRONLY | O_APPEND | O_CLOEXEC);

	if (fd < 0)
		return;
	if (write(fd, ".", 1) != 1)
		abort();

	close(fd);
	usleep(DELAY_US);
}

ssize_t send(int fd, const void *data, size_t len, int flags)
{
	if (memmem(data, len, "slow", strlen("slow")))
		delay();
	return sendto(fd, data, len, flags, NULL, 0);
}
