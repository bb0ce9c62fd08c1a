// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: delegation of the privileged steps to another process
 */
#include <errno.h>
#include <sys/stat.h>

#include "internal.h"

const struct dmring_delegate *dmring_delegation;

void dmring_delegate_set(const struct dmring_delegate *delegate)
{
	dmring_delegation = delegate;
}

const struct dmring_delegate *dmring_delegate_get(void)
{
	return dmring_delegation;
}

/* On another device, the ioctl's number could mean something else. */
static bool is_dmring_device(int fd)
{
	struct stat given, device;

	return !fstat(fd, &given) && !stat(DEFAULT_DEVICE, &device) && S_ISCHR(given.st_mode) &&
	       given.st_rdev == device.st_rdev;
}

int dmring_delegate_attach(int fd, struct dmring_ioc_attach *args, int for_opener)
{
	unsigned long cmd = for_opener ? DMRING_IOC_ATTACH_OPENER : DMRING_IOC_ATTACH;

	if (dmring_host())
		return dmring_host_attach_other(fd, cmd, args);
	if (!is_dmring_device(fd))
		return -EBADF;
	return ioctl(fd, cmd, args) ? -errno : 0;
}
