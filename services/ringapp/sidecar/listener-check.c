// SPDX-License-Identifier: GPL-2.0-or-later
/* The check that a connection to "at" has reached the application, and not another local user */
#include <sys/mman.h>

#include "auth/auth.h"
#include "monitor/monitor.h"
#include "sidecar.h"

/* The last user, other than the expected one, that the managed program ran as; 0 if none */
static uid_t switched_to;

/* Without a command and "at-user", the application's user is that of the first listener. */
struct pin {
	bool is_set;
	uid_t uid;
};

static struct pin own_pin, *pin = &own_pin;

int listener_share(void)
{
	static GHashTable *pins;	/* by the URL of "at" */
	const char *url = ringapp_opts.at ?: "";

	pins = pins ?: g_hash_table_new(g_str_hash, g_str_equal);
	pin = g_hash_table_lookup(pins, url);
	if (pin)
		return STATUS_OK;

	pin = mmap(NULL, sizeof(*pin), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (pin == MAP_FAILED)
		return log_err("cannot allocate shared memory: %m");

	g_hash_table_insert(pins, g_strdup(url), pin);
	return STATUS_OK;
}

static bool uses_pin(void)
{
	return !ringapp_opts.command && !ringapp_opts.at_user;
}

static bool expects_any_user(void)
{
	return uses_pin() && !pin->is_set;
}

static void pin_user(uid_t uid)
{
	*pin = (struct pin){ .is_set = true, .uid = uid };
	if (uid && uid != ringapp_opts.uid)
		log_info("user %u listens at %s, and no other user may; add \"at-user %u\" to require that from the start",
			 uid, target_name(), uid);
}

/* Root is trusted: it can take any connection anyway, and it owns the ports of containers. */
static bool is_trusted(uid_t uid)
{
	if (!uid || uid == ringapp_opts.at_uid || uid == switched_to)
		return true;
	if (uses_pin())
		return uid == pin->uid;
	if (!ringapp_opts.command || !monitor_program_runs_as(uid))
		return false;
	switched_to = uid;
	return true;
}

char *listener_check(int fd, double opened)
{
	uid_t uid;
	int err = socket_owner_of_peer(fd, opened, &uid);

	/* A port that a firewall rule forwards to a container has no listener here. */
	if (err == -EREMOTE || (err == -ENOENT && expects_any_user()))
		return NULL;
	if (err)
		return g_strdup_printf("cannot find the owner of the listener at %s: %s",
				       target_name(), g_strerror(-err));

	if (expects_any_user())
		pin_user(uid);
	if (is_trusted(uid))
		return NULL;
	return g_strdup_printf("another user (uid %u) listens at %s%s", uid, target_name(),
			       uses_pin() ? "; if that is intended, set \"at-user\"" : "");
}

void listener_reset(void)
{
	switched_to = 0;
}
