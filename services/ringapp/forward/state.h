/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Forwarding of an HTTP request to one server of a service
 *
 *   FIRST --no HTTP server--> [PROBE --no page-->] PLAIN --no server, or it died--> FIRST
 *     '--more to send or to fetch--> NEXT, until the response is complete
 *                                      '--it trickles, or is a WebSocket--> RELAYED
 *
 * PROBE keeps the requests for an application away from a page that offers the same name.
 * The next part is requested once the client has consumed the previous one, so each end buffers
 * about two parts.
 */
#ifndef RINGAPP_FORWARD_STATE_H
#define RINGAPP_FORWARD_STATE_H

#include "call.h"

enum stage {
	STAGE_IDLE,		/* it waits for the first part of the body */
	STAGE_FIRST,
	STAGE_PROBE,
	STAGE_PLAIN,
	STAGE_NEXT,
	STAGE_RELAYED,
	STAGE_DONE,
};

struct forward {
	struct request *req;
	struct call call;
	struct load_share share;
	enum stage stage;
	GString *head;		/* of the request; NULL once it cannot be retried */
	char *instance;		/* from the client's cookie; NULL if it has none, or that is gone */
	bool upgrades;
	bool has_target;	/* a path or a query follows the service's name */
	size_t in_flight;	/* bytes of req->body in the call in flight */
	bool awaits_body;	/* the next call waits for the client */
	struct part peer;	/* the exchange; from STAGE_NEXT on, also its server */
	double started;
	double probed;		/* start of the last probe */
	double wait_until;	/* end of the wait for a server; 0 until none is found */
	unsigned int deaths;
	char *died;		/* error message of the last server that died */
	struct ev_timer slow;	/* while @awaits_body */
	struct ev_timer hangup;	/* the client has closed its side, and gets nothing */

	GString *out;		/* the response body; NULL unless it is streamed */
	bool paused;		/* the next call waits for space in @out */
	bool broken;
	struct relay relay;
	size_t unrelayed;	/* bytes at the start of @out that did not come from @relay */
	GList link;		/* its data is set if the response is an event stream */
};

/* forward-call.c: the calls, and their failures */
void forward_call_first(struct forward *f);
void forward_call_next(struct forward *f);
void forward_call_failed(struct forward *f, const struct dmring_msg *msg);
void forward_stop(struct forward *f);
void forward_fail(struct forward *f, enum outcome how, const char *reason);
void forward_count(const struct forward *f, unsigned int status);

/* forward-reply.c: the response */
void forward_take_reply(struct call *c, const struct dmring_msg *msg);
ssize_t forward_read(struct request *req, char *buf, size_t size);
void forward_free_response(struct forward *f);

/* forward-head.c: Rewriting of a client's request head for the application */

/* @path is the part of req->path after the service name. The caller frees the result. */
GString *forward_head(const struct request *req, const char *path);

#endif /* RINGAPP_FORWARD_STATE_H */
