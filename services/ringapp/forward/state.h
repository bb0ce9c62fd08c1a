/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Forwarding of an HTTP request to one server of a service
 *
 *   FIRST --no HTTP server--> [PROBE --no page-->] PLAIN --no server, or it died--> FIRST
 *     '--more to send or to fetch--> NEXT, until the response is complete
 *                                      '--it trickles, or is a WebSocket--> RELAYED
 *
 * FIRST calls an HTTP application, and NEXT continues that exchange. Each call carries one part of
 * the request or response. The next part is requested once the client has consumed the previous
 * one, so each end buffers about two parts. RELAYED continues on a byte stream, a relay. PLAIN
 * makes one native call, to a server that does not speak HTTP. PROBE first makes sure that this
 * server is not a web page, which must not get the requests for an application.
 *
 * A slow client must not hold one of the application's workers. So FIRST begins only when the whole
 * request is here, and the response is fetched as fast as it comes. Large bodies wait in spools.
 * At the limits of those, both directions stream at the client's pace.
 */
#ifndef RINGAPP_FORWARD_STATE_H
#define RINGAPP_FORWARD_STATE_H

#include "httpd/ring-headers.h"
#include "socket/spool.h"
#include "forward.h"

enum stage {
	STAGE_IDLE,		/* the body is still arriving */
	STAGE_FIRST,
	STAGE_PROBE,
	STAGE_PLAIN,
	STAGE_NEXT,
	STAGE_RELAYED,
	STAGE_DONE,
};

/* The request as a plain server gets it */
struct plain {
	bool is_tried;		/* forward_plain_convert() has set the other members */
	struct ring_headers headers;
	unsigned int status;	/* 0, or the HTTP status if the request cannot be converted */
	char *error;		/* the message for @status */
};

struct forward {
	struct request *req;
	struct call call;
	struct load_share share;
	enum stage stage;
	GString *head;		/* the request's encoded head; NULL once the response has begun */
	char *instance;	/* the server in the client's "sticky" cookie, if it exists; or NULL */
	bool upgrades;
	struct plain plain;
	const char *path;	/* what follows the service's name in req->path */
	struct spool upload;	/* the part of the request body that precedes req->body */
	size_t in_flight;	/* bytes of the request body in the call in flight */
	bool awaits_body;	/* the next call waits for the client */
	struct part peer;	/* the exchange's ID and, from STAGE_NEXT on, its server */
	double started;
	double probed;		/* start of the last probe */
	double wait_until;	/* end of the wait for a server; 0 until none is found */
	double wait_limit;	/* the latest such end */
	unsigned int deaths;
	char *died;		/* error message of the last server that died */
	struct ev_timer slow;	/* keeps the exchange alive while the client's upload stalls */
	struct ev_timer hangup;	/* drops a half-closed client that has been sent nothing */

	GString *out;		/* the response body; NULL unless it is streamed */
	struct spool download;	/* the part of it that precedes @out */
	bool paused;		/* the next call waits for space in @out */
	bool broken;
	struct relay relay;
	size_t unrelayed;	/* bytes at the start of @out that did not come from @relay */
	GList link;		/* link.data is set if the response is an event stream */
};

/* forward-call.c: the calls, and their failures */
void forward_call_first(struct forward *f);
void forward_call_next(struct forward *f);
void forward_call_failed(struct forward *f, const struct dmring_msg *msg);
void forward_stop(struct forward *f);
void forward_fail(struct forward *f, enum outcome how, const char *reason);
void forward_count(const struct forward *f, unsigned int status);

/* forward-plain.c: the conversion for a plain server */

/* Sets f->plain, and returns false if that fails. forward_plain_reject() then tells the client. */
bool forward_plain_convert(struct forward *f);
void forward_plain_reject(struct forward *f);
void forward_plain_free(struct forward *f);

/* forward-error.c: The response for the error of a plain server's handler */

/* Responds with an application error. */
void forward_error_answer(struct request *req, const struct dmring_failure *failure);
/* Adds the code and the headers of any error to the response that was just created. */
void forward_error_add_fields(struct request *req, const struct dmring_failure *failure);

/* forward-reply.c: the response */
void forward_take_reply(struct call *c, const struct dmring_msg *msg);
ssize_t forward_read(struct request *req, char *buf, size_t size);
void forward_free_response(struct forward *f);

/* forward-head.c: Rewriting of a client's request head for the application */

/* Returns the head to send, for the caller to free. @path follows the service name in req->path. */
GString *forward_head(const struct request *req, const char *path);

#endif /* RINGAPP_FORWARD_STATE_H */
