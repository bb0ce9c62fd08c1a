/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Classification of failed calls, for retries and for the HTTP status */
#ifndef RINGAPP_FORWARD_OUTCOME_H
#define RINGAPP_FORWARD_OUTCOME_H

#include <dmring.h>

#include "httpd/request.h"

enum outcome {
	OUTCOME_ABSENT,		/* no server was found; the request did not run */
	OUTCOME_UNSENT,		/* the request did not run, for another reason */
	OUTCOME_DIED,		/* the server died with the request in flight */
	OUTCOME_TIMEOUT,
	OUTCOME_REJECTED,	/* the server rejected it or sent an invalid response */
};

/* @http is true if the request was a part. The server's errors are then those of upstream.h. */
enum outcome outcome_of(const struct dmring_msg *msg, bool http);

/* The error message from the ring or the server. The caller frees it. */
char *outcome_message(const struct dmring_msg *msg);

/* The status is 503 only if the request did not run. On a site, only the log has @reason. */
void outcome_respond(struct request *req, const char *service, enum outcome how,
		     const char *reason);

#endif /* RINGAPP_FORWARD_OUTCOME_H */
