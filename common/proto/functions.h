/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the functions share with ringd, ringapp and ringctl */
#ifndef COMMON_PROTO_FUNCTIONS_H
#define COMMON_PROTO_FUNCTIONS_H

#include <stdio.h>

#include <linux/dmring.h>

#include "common/netlink/reservations.h"

/*
 * The name of the control ring that holds a ring's table of functions
 */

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

/*
 * Limits and reserved service names that ringapp and ringd-agent share
 */

/* The longest name of an HTTP application. ringapp appends "/" to it. */
#define SERVICE_HTTP_MAX	(DMRING_NAME_SIZE - 2)

/* It appends "/@" with the option "any-origin", and also the instance's digits with "sticky". */
#define INSTANCE_DIGITS		8
#define SERVICE_ANY_ORIGIN_MAX	(SERVICE_HTTP_MAX - 1)
#define SERVICE_STICKY_MAX	(SERVICE_ANY_ORIGIN_MAX - INSTANCE_DIGITS)

/* A ringapp offers this name for a while after a firewall has blocked its bypass. */
#define SERVICE_NO_BYPASS	"@no-bypass"
/* A ringapp listens for a bypass on one of these TCP ports. */
#define BYPASS_PORT_FIRST	27700
#define BYPASS_PORT_LAST	27763

#define SERVICE_OF_HOST		DMRING_SERVICE_HOST	/* and the node ID; offered by ringapp */
#define SERVICE_OF_FUNCTIONS	DMRING_SERVICE_FUNCTIONS	/* offered by ringd-agent */

/*
 * Status reports from a "supervised" ringapp to ringd-agent
 *
 * Each state change is one packet, "STATE" or "STATE: DETAIL". The states are those of ringapp's
 * member status. After reporting "failed", ringapp exits and the agent restarts it. With a "health"
 * path, every further successful probe is reported as "healthy". "alive" means that an application
 * that is down has answered a client.
 */

#define REPORT_FD	3	/* a SOCK_SEQPACKET socket */
#define REPORT_SIZE	200	/* bytes; longer reports are truncated */

/*
 * reserved-file.c: DIR/RING.reserved: the names that ringd-agent last reserved for functions, as
 * lines of "NAME UID"
 *
 * ringd reserves them when it creates the ring. They are thus protected after a reboot, while the
 * agent still waits for the functions' table. The file is only a cache of that table.
 */

/* Both return 0 or a negative errno. A missing file is empty. Reading stops at invalid text. */
int reserved_file_load(const char *dir, const char *ring, struct reservations *r);
int reserved_file_store(const char *dir, const char *ring, const struct reservations *r);

#define TWO_HOSTS_WARNING \
	"only two hosts run functions, so a function with count 1 may stop when either fails; " \
	"add a third host as a witness"

#endif /* COMMON_PROTO_FUNCTIONS_H */
