// SPDX-License-Identifier: GPL-2.0-or-later
/* The states of an application. Its manager publishes them as "SERVICE: STATE[: DETAIL]". */
#include "ring.h"

const char *const offer_state_names[] = {
	[OFFER_STARTING] = "starting",
	[OFFER_SERVING] = "serving",
	[OFFER_DOWN] = "down",
	[OFFER_RESTARTING] = "restarting",
	[OFFER_STOPPING] = "stopping",
};

bool offer_state_describes(const char *service, unsigned int state, const char *text)
{
	g_autofree char *start = NULL;

	if (state < OFFER_STARTING || state > OFFER_STOPPING)
		return false;
	start = g_strconcat(service, ": ", offer_state_names[state], NULL);
	return g_str_has_prefix(text, start);
}

char *offer_state_subject(unsigned int state, const char *text)
{
	g_autofree char *name = g_strndup(text, (strstr(text, ": ") ?: text) - text);

	return name[0] && offer_state_describes(name, state, text) ? g_steal_pointer(&name) : NULL;
}
