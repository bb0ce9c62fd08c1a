// SPDX-License-Identifier: GPL-2.0-or-later
/* Passing a ring's link keys, and the coordinator's authentication policy, to the kernel */
#include <assert.h>
#include <errno.h>

#include <sodium.h>

#include "common/conf/config.h"
#include "core/coordinator.h"
#include "ring.h"

static_assert(KEY_SIZE == DMRING_KEY_SIZE && KEYS_MAX == DMRING_KEYS_MAX, "keys must fit");

int link_auth_configure(struct managed_ring *mr, const struct conf_ring *conf, char *errbuf)
{
	bool decided = mr->c->votes.disk.auth_required;
	bool required = conf->auth == CONF_AUTH_REQUIRED ||
			(conf->auth == CONF_AUTH_AUTOMATIC && conf->key && decided);
	u8 *policy = &mr->c->cfg.auth;

	if (required && !mr->can_authenticate)
		return errmsg_set(errbuf, -EPROTONOSUPPORT,
				  "the ring requires authenticated links, but the loaded module has only protocol version 5; load a current module, or see \"auth\" in dmring.conf(5)");
	if (!conf->key || !mr->can_authenticate)
		*policy = AUTH_UNABLE;
	else if (conf->auth == CONF_AUTH_AUTOMATIC)
		*policy = AUTH_AUTOMATIC;
	else
		*policy = required ? AUTH_REQUIRED : AUTH_OPTIONAL;
	mr->auth_stale = mr->can_authenticate;
	return 0;
}

static int set_keys(struct managed_ring *mr, bool required)
{
	const struct keyring *ring = &mr->secure->keys;
	u8 keys[KEYS_MAX][KEY_SIZE];
	unsigned int count = 0;
	int err;

	if (keyring_own(ring)->has_secret)
		key_link(keyring_own(ring), keys[count++]);
	if (ring->has[!ring->own])
		key_link(&ring->of[!ring->own], keys[count++]);
	err = kernel_auth_set(&mr->daemon->kernel, mr->name, keys[0], count, required);
	sodium_memzero(keys, sizeof(keys));
	return err;
}

int link_auth_sync(struct managed_ring *mr)
{
	bool required = auth_policy_get(mr->c) == AUTH_REQUIRED;
	int err;

	if (!mr->auth_stale && required == mr->auth_required)
		return 0;
	err = set_keys(mr, required);
	if (err)
		return err;
	if (required != mr->auth_required)
		log_ring(mr->name, "%s unauthenticated links",
			 required ? "rejecting" : "accepting");
	mr->auth_stale = false;
	mr->auth_required = required;
	return 0;
}

void link_auth_describe(const struct managed_ring *mr, char text[COORDINATOR_TEXT_SIZE])
{
	enum auth_policy policy = auth_policy_get(mr->c);
	u32 node = auth_policy_waits_for(mr->c);

	text[0] = '\0';
	if (!keyring_own(&mr->secure->keys)->has_secret)
		describe_append(text, "the ring has no key; add \"key FILE\" to dmring.conf");
	else if (policy == AUTH_UNABLE)
		describe_append(text, "the loaded module is too old; load the current one");
	else if (policy == AUTH_OPTIONAL)
		describe_append(text, "dmring.conf has \"auth optional\"");
	else if (policy == AUTH_AUTOMATIC && node)
		describe_append(text,
				"waiting for host %u, which is down, not upgraded, or has \"auth optional\"",
				node);
	else if (policy == AUTH_AUTOMATIC)
		describe_append(text, "waiting for the first view");
}
