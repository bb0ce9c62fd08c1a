// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * "ringctl module reload": stopping and starting ringd, the keepers and the functions
 *
 * dmring.service has no process, so it stays active. saved.c restores its rings.
 */
#include <unistd.h>

#include "common/proto/ringd-client.h"
#include "health/health.h"
#include "reload.h"

#define RINGD_UNIT	"ringd.service"

static bool uses_systemd(const struct daemons *d)
{
	return !d->stop && !access("/run/systemd/system", F_OK);
}

static bool is_active(char *unit)
{
	bool ok;

	free(capture_output((char *[]){ "systemctl", "is-active", unit, NULL }, &ok));
	return ok;
}

int daemons_find(struct daemons *d)
{
	static char *units[UNITS] = {
		RINGD_UNIT, "dmring-tables.service", "ringd-functions.service",
	};
	char **next = d->active;

	for (int i = 0; i < UNITS; i++)
		if (uses_systemd(d) && is_active(units[i]))
			*next++ = units[i];

	if (!d->stop && d->active[0] != units[0] && ringd_is_running())
		return log_err("cannot stop ringd: it does not run as " RINGD_UNIT
			       "; give the options \"stop\" and \"start\"");
	return STATUS_OK;
}

static int control(const struct daemons *d, char *verb, char *command)
{
	char *argv[2 + UNITS + 1] = { "systemctl", verb };

	if (command)
		return RUN("/bin/sh", "-c", command);

	memcpy(argv + 2, d->active, sizeof(d->active));
	return d->active[0] ? system_run(argv, true) : STATUS_OK;
}

int daemons_stop(const struct daemons *d)
{
	return control(d, "stop", d->stop);
}

int daemons_start(const struct daemons *d)
{
	return control(d, "start", d->start);
}

int daemons_renew_gateways(const struct daemons *d)
{
	return uses_systemd(d) ? RUN("systemctl", "try-restart", "ringapp@*.service") : STATUS_OK;
}
