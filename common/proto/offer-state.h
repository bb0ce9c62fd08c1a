/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The status of a manager, which is a ringapp that runs or offers an application
 *
 * Its text is exactly "SUBJECT: STATE" or "SUBJECT: STATE: DETAIL", and its number is that of the
 * same state. Its progress is the number of restarts. SUBJECT is the service, or else the command.
 * Any other status is a member's own text.
 */
#ifndef COMMON_PROTO_OFFER_STATE_H
#define COMMON_PROTO_OFFER_STATE_H

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include <linux/dmring.h>

/* ringapp-sidecar(7) documents the numbers. */
enum offer_state {
	OFFER_STARTING = 1,
	OFFER_SERVING,
	OFFER_DOWN,
	OFFER_RESTARTING,
	OFFER_STOPPING,
};

static const char *const offer_state_names[] = {
	[OFFER_STARTING] = "starting",
	[OFFER_SERVING] = "serving",
	[OFFER_DOWN] = "down",
	[OFFER_RESTARTING] = "restarting",
	[OFFER_STOPPING] = "stopping",
};

/* Returns the DETAIL, which may be "", if @rest is what follows the SUBJECT. Otherwise NULL. */
static inline const char *offer_state_detail(__u64 state, const char *rest)
{
	const char *word;

	if (state < OFFER_STARTING || state > OFFER_STOPPING)
		return NULL;

	word = offer_state_names[state];
	if (strncmp(rest, ": ", 2) || strncmp(rest + 2, word, strlen(word)))
		return NULL;

	/* A long text is cut anywhere. */
	rest += 2 + strlen(word);
	if (!*rest || !strcmp(rest, ":"))
		return "";
	return strncmp(rest, ": ", 2) ? NULL : rest + 2;
}

/* Is this the status of a manager of @service? */
static inline bool offer_state_describes(const char *service, __u64 state, const char *text)
{
	size_t len = strlen(service);

	return !strncmp(text, service, len) && offer_state_detail(state, text + len);
}

/* For a manager's status, sets @subject and returns the DETAIL. Returns NULL for any other. */
static inline const char *offer_state_read(__u64 state, const char *text,
					   char subject[DMRING_STATUS_SIZE])
{
	const char *detail;

	for (int len = 1; len < DMRING_STATUS_SIZE && text[len - 1]; len++) {
		detail = offer_state_detail(state, text + len);
		if (detail) {
			snprintf(subject, DMRING_STATUS_SIZE, "%.*s", len, text);
			return detail;
		}
	}
	return NULL;
}

#endif /* COMMON_PROTO_OFFER_STATE_H */
