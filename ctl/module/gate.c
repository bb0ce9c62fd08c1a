// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * "ringctl module reload": keeping programs from opening the device
 *
 * A connection opens the device at each attempt to return to its ring. If many connections wait for
 * a CPU, one of them always has it open.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "reload.h"

#define HIDDEN_DEVICE	"/dev/.dmring-reload"

/* The module of release 1.4 ignores O_EXCL. This cannot stop a container with its own node. */
static void hide_if_shared(void)
{
	int fd = open(DEVICE, O_RDWR | O_CLOEXEC);

	if (fd < 0)
		return;

	close(fd);
	if (rename(DEVICE, HIDDEN_DEVICE))
		log_info("cannot hide " DEVICE " from programs, so the reload may take longer: %m");
}

int gate_close(void)
{
	int fd = open(DEVICE, O_RDWR | O_EXCL | O_CLOEXEC);

	hide_if_shared();
	return fd;
}

/* With devtmpfs, a module that was loaded meanwhile has created a new node. */
int gate_restore_node(void)
{
	if (!renameat2(AT_FDCWD, HIDDEN_DEVICE, AT_FDCWD, DEVICE, RENAME_NOREPLACE))
		return STATUS_OK;
	if (errno == ENOENT || (errno == EEXIST && !unlink(HIDDEN_DEVICE)))
		return STATUS_OK;

	return log_err("cannot rename " HIDDEN_DEVICE " to " DEVICE ": %m");
}
