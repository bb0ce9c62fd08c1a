/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writing of the response to a client */
#ifndef RINGAPP_HTTPD_RESPONSE_H
#define RINGAPP_HTTPD_RESPONSE_H

#include "request.h"

enum response_state {
	RESPONSE_WAITS,		/* for the handler */
	RESPONSE_BLOCKED,	/* by the socket; the wire runs again */
	RESPONSE_SENT,
	RESPONSE_BROKEN,	/* the client must not take it as complete */
};

/* Sends what the socket takes. req->response must be set. */
enum response_state response_send(struct request *req);

/* Frees the response of @req, if it has one. */
void response_free(struct request *req);

#endif /* RINGAPP_HTTPD_RESPONSE_H */
