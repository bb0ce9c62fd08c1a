/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sites: the routing of requests by their host name */
#ifndef RINGAPP_OPTIONS_SITE_H
#define RINGAPP_OPTIONS_SITE_H

#include "common/cli/args.h"
#include "common/ev/base.h"

struct site {
	char *host;		/* in lower case: a name, "*.DOMAIN" or "*" */
	const char *service;
};

/* The parser of the option "site". Its field is a GArray of struct site, or NULL. */
int site_take(struct args *w, const struct arg_spec *d, void *to);

/* The service of the most specific site for the Host header @host, which may be NULL; or NULL */
const char *site_find(const GArray *sites, const char *host);

/* "shop" for "shop.localhost[:PORT]", or NULL. The caller frees it. */
char *site_of_localhost(const char *host);

#endif /* RINGAPP_OPTIONS_SITE_H */
