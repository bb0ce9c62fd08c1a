// SPDX-License-Identifier: GPL-2.0-or-later
/* Rules for service names, and ringapp's internal names */
#include <stdio.h>

#include "ring.h"

bool service_is_plain(const char *service)
{
	return service[0] && service[0] != '@' && !strchr(service, '/');
}

bool service_may_speak_http(const char *service)
{
	return service_is_plain(service) && strlen(service) <= SERVICE_HTTP_MAX;
}

void service_of_http(char to[DMRING_NAME_SIZE], const char *service)
{
	g_strlcpy(to, service, DMRING_NAME_SIZE);
	g_strlcat(to, "/", DMRING_NAME_SIZE);
}

void service_of_page(char to[DMRING_NAME_SIZE], const char *service)
{
	snprintf(to, DMRING_NAME_SIZE, "/%s", service);
}

void service_of_any_origin(char to[DMRING_NAME_SIZE], const char *service)
{
	service_of_instance(to, service, "");
}

void service_of_instance(char to[DMRING_NAME_SIZE], const char *service, const char *instance)
{
	snprintf(to, DMRING_NAME_SIZE, "%s/@%s", service, instance);
}

char *service_sticky_cookie(const char *service)
{
	g_autofree char *escaped = g_uri_escape_string(service, NULL, false);

	return g_strconcat(STICKY_PREFIX, escaped, NULL);
}

void service_of_process(char to[DMRING_NAME_SIZE], __u64 id)
{
	snprintf(to, DMRING_NAME_SIZE, "@%016llx", id);
}

bool service_is_process(const char *service)
{
	const size_t digits = 16;

	return service[0] == '@' && strspn(service + 1, "0123456789abcdef") == digits &&
	       !service[1 + digits];
}
