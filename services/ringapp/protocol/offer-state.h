/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The states of an application. Its manager publishes the status "SERVICE: STATE[: DETAIL]". */
#ifndef RINGAPP_PROTOCOL_OFFER_STATE_H
#define RINGAPP_PROTOCOL_OFFER_STATE_H

#include <stdbool.h>

/* The "state" in the member's status. The numbers are documented in ringapp(1). */
enum offer_state {
	OFFER_STARTING = 1,
	OFFER_SERVING,
	OFFER_DOWN,
	OFFER_RESTARTING,
	OFFER_STOPPING,
};

extern const char *const offer_state_names[];

/* Is this the status of a manager of @service? */
bool offer_state_describes(const char *service, unsigned int state, const char *text);

/* The service or command of a manager's status, for g_free(). NULL for any other status. */
char *offer_state_subject(unsigned int state, const char *text);

#endif /* RINGAPP_PROTOCOL_OFFER_STATE_H */
