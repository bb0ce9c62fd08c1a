/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The name of the control ring that holds a ring's table of functions */
#ifndef COMMON_PROTO_FUNCTIONS_H
#define COMMON_PROTO_FUNCTIONS_H

#include <stdio.h>
#include <linux/dmring_netlink.h>

/*
 * Write access to the table of functions allows running commands as root. So the table is not on
 * the application ring, but on a control ring that only root may attach to.
 */
#define CONTROL_SUFFIX		DMRING_CONTROL_SUFFIX

/* Writes the control ring's name to @to, or "" if that name would be too long. Returns @to. */
static inline const char *control_name(const char *ring, char to[DMRING_NAME_SIZE])
{
	if (snprintf(to, DMRING_NAME_SIZE, "%s" CONTROL_SUFFIX, ring) >= DMRING_NAME_SIZE)
		to[0] = '\0';
	return to;
}

#endif /* COMMON_PROTO_FUNCTIONS_H */
