// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The pass: a cookie that stands for the token
 *
 * A browser sends a cookie to all ports of its host. So its name differs between tokens, and its
 * value does not reveal the token, which may also be a Redis password.
 */
#include <sodium.h>

#include "access.h"

#define NAME_DIGITS	8

static struct {
	char *name;
	char *value;
} pass;

static char *derive(const char *purpose)
{
	return g_compute_hmac_for_string(G_CHECKSUM_SHA256, (const guchar *)ringapp_opts.token,
					 strlen(ringapp_opts.token), purpose, -1);
}

static void set_up(void)
{
	g_autofree char *digits = NULL;

	if (pass.name)
		return;
	digits = derive("name");
	pass.name = g_strdup_printf(PASS_PREFIX "%.*s", NAME_DIGITS, digits);
	pass.value = derive("value");
}

bool pass_is_sent(const struct request *req)
{
	g_autofree char *value = NULL;

	set_up();
	value = cookie_get(req, pass.name);
	return value && strlen(value) == strlen(pass.value) &&
	       !sodium_memcmp(value, pass.value, strlen(value));
}

void pass_add_to_response(struct request *req)
{
	const char *scheme = request_header(req, "X-Forwarded-Proto");
	g_autofree char *cookie = NULL;

	set_up();
	cookie = g_strconcat(pass.name, "=", pass.value, "; Path=/; HttpOnly; SameSite=Strict",
			     g_strcmp0(scheme, "https") ? "" : "; Secure", NULL);
	request_add_header(req, "Set-Cookie", cookie);
}
