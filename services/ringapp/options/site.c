// SPDX-License-Identifier: GPL-2.0-or-later
/* Sites. A site maps the Host header of a request directly to a service. */
#include "protocol/ring.h"
#include "options.h"

#define LOCALHOST	".localhost"
#define HOST_PATTERN	"^(\\*|(\\*\\.)?[a-z0-9_-]+(\\.[a-z0-9_-]+)*|\\[[0-9a-f:.]+\\])$"

/* Returns the length of the name in a Host header, without the port and without a final dot. */
static size_t name_length(const char *host)
{
	size_t len = host[0] == '[' ? strcspn(host, "]") + !!strchr(host, ']') : strcspn(host, ":");

	return len - (len && host[len - 1] == '.');
}

static bool ends_with(const char *name, size_t len, const char *suffix)
{
	size_t n = strlen(suffix);

	return len >= n && !g_ascii_strncasecmp(name + len - n, suffix, n);
}

/* Returns 0 if @pattern does not match @name, and a higher rank for a more specific pattern. */
static size_t rank(const char *pattern, const char *name, size_t len)
{
	if (pattern[0] == '*')
		return ends_with(name, len, pattern + 1) ? strlen(pattern) : 0;
	return strlen(pattern) == len && ends_with(name, len, pattern) ? G_MAXSIZE : 0;
}

const char *site_find(const GArray *sites, const char *host)
{
	size_t i, len = name_length(host ?: ""), best = 0, r;
	const char *service = NULL;
	const struct site *s;

	for (i = 0; sites && i < sites->len; i++) {
		s = &g_array_index(sites, struct site, i);
		r = rank(s->host, host ?: "", len);
		if (r > best) {
			best = r;
			service = s->service;
		}
	}
	return service;
}

char *site_of_localhost(const char *host)
{
	g_autofree char *service = NULL;
	size_t len = name_length(host ?: "");

	if (!host || !ends_with(host, len, LOCALHOST))
		return NULL;
	service = g_ascii_strdown(host, len - strlen(LOCALHOST));
	return service_may_speak_http(service) ? g_steal_pointer(&service) : NULL;
}

static bool is_given(const GArray *sites, const char *host)
{
	size_t i;

	for (i = 0; i < sites->len; i++)
		if (!strcmp(g_array_index(sites, struct site, i).host, host))
			return true;
	return false;
}

/* Stores an international host name in its ASCII form, because browsers send that form. */
static int add(struct args *w, GArray *sites, const char *text, const char *equals)
{
	bool has_dot = equals > text && equals[-1] == '.';
	g_autofree char *given = g_strndup(text, equals - text - has_dot);
	g_autofree char *host = g_hostname_to_ascii(given);
	struct site site = { .service = equals + 1 };

	if (!host || !g_regex_match_simple(HOST_PATTERN, host, G_REGEX_DOLLAR_ENDONLY, 0))
		return args_invalid(w, text,
				    "\"site\": invalid host \"%s\"; use NAME, *.DOMAIN or *, without a scheme or a port",
				    given);
	if (!service_may_speak_http(site.service) || strchr(site.service, '='))
		return args_invalid(w, text,
				    "\"site\": invalid service name \"%s\"; use 1 to %d bytes, and repeat the option for each site",
				    site.service, SERVICE_HTTP_MAX);
	if (is_given(sites, host))
		return args_error(w, "\"site\": the host %s is given twice", host);
	site.host = g_steal_pointer(&host);
	g_array_append_val(sites, site);
	return STATUS_OK;
}

int site_take(struct args *w, const struct arg_spec *d, void *to)
{
	GArray **sites = (GArray **)((char *)to + d->at);
	const char *text;

	if (args_require(w, &text, "\"site\" requires HOST=SERVICE"))
		return STATUS_USAGE;
	if (!strchr(text, '='))
		return args_invalid(w, text, "\"site\": \"%s\" is not HOST=SERVICE", text);
	*sites = *sites ?: g_array_new(false, false, sizeof(struct site));
	return add(w, *sites, text, strchr(text, '='));
}
