// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A cookie that stands for the token, which is the gateway's shared secret
 *
 * A browser sends a cookie to all ports of its host. So the cookie's name differs between tokens,
 * and its value does not reveal the token, which may also be a Redis password.
 */
#include <sodium.h>

#include "httpd.h"

#define NAME_DIGITS	8

static struct {
	char *name;
	char *value;
} derived;

static char *derive(const char *purpose)
{
	return g_compute_hmac_for_string(G_CHECKSUM_SHA256, (const guchar *)ringapp_opts.token,
					 strlen(ringapp_opts.token), purpose, -1);
}

static void set_up(void)
{
	g_autofree char *digits = NULL;

	if (derived.name)
		return;
	digits = derive("name");
	derived.name = g_strdup_printf(TOKEN_COOKIE_PREFIX "%.*s", NAME_DIGITS, digits);
	derived.value = derive("value");
}

bool token_cookie_is_sent(const struct request *req)
{
	g_autofree char *value = NULL;

	set_up();
	value = cookie_get(req, derived.name);
	return value && strlen(value) == strlen(derived.value) &&
	       !sodium_memcmp(value, derived.value, strlen(value));
}

void token_cookie_set(struct request *req)
{
	const char *scheme = request_header(req, "X-Forwarded-Proto");
	g_autofree char *cookie = NULL;

	set_up();
	cookie = g_strconcat(derived.name, "=", derived.value,
			     "; Path=/; HttpOnly; SameSite=Strict",
			     g_strcmp0(scheme, "https") ? "" : "; Secure", NULL);
	request_add_header(req, "Set-Cookie", cookie);
}
