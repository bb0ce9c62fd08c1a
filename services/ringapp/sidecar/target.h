/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The application's address: the option "at" */
#ifndef RINGAPP_SIDECAR_TARGET_H
#define RINGAPP_SIDECAR_TARGET_H

#include "common/ev/base.h"
#include "common/util/sockaddr.h"

#define TARGET_ADDRS	8

/* Invariant after target_setup(), except for the addresses of a host name */
struct target {
	bool is_tls;
	char *host;		/* without brackets */
	char *authority;	/* for a request without a Host header */
	char *prefix;		/* the path, without a trailing slash */
	char *credentials;	/* the Authorization header for the URL's user; or NULL */
	struct addr addrs[TARGET_ADDRS];
	unsigned int count;	/* of @addrs; 0 for a Unix socket, or if @host is not resolved */
	unsigned int preferred;	/* the last one that has worked */
	const char *error;	/* of the last lookup; or NULL */
};

extern struct target target_app;

/* Parses "at", and reads "at-ca". Returns an exit status. */
int target_setup(void);

/* Looks up the host name, if its addresses are old. Only the first lookup blocks. */
void target_refresh(bool failed);

#endif /* RINGAPP_SIDECAR_TARGET_H */
