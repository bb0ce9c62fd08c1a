// SPDX-License-Identifier: GPL-2.0-or-later
/* The headers with which a reverse proxy describes its client */
#include "http.h"

/* Returns what follows @start in @name, or NULL. "_" counts as "-", as it does in CGI servers. */
static const char *skip_start(const char *name, const char *start)
{
	for (; *start; start++, name++)
		if (g_ascii_tolower(*name == '_' ? '-' : *name) != g_ascii_tolower(*start))
			return NULL;
	return name;
}

bool head_is_forwarded(const char *name)
{
	static const char *const others[] = {
		"Forwarded", "Forwarded-For", "X-Forwarded", "X-Real-IP", "X-Client-IP",
		"Client-IP", "True-Client-IP", "CF-Connecting-IP", "CF-Connecting-IPv6",
		"Fastly-Client-IP", "Fly-Client-IP", "X-Cluster-Client-IP",
		"X-Original-Forwarded-For", "X-Envoy-External-Address", NULL
	};
	const char *const *other, *rest;

	for (other = others; *other; other++) {
		rest = skip_start(name, *other);
		if (rest && !*rest)
			return true;
	}

	return skip_start(name, "X-Forwarded-");
}
