/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Server-sent event (SSE) responses */
#ifndef RINGAPP_HTTPD_SSE_H
#define RINGAPP_HTTPD_SSE_H

#include "request.h"

struct sse;

/**
 * struct sse_ops - the event source of a stream
 * @next: optional; returns a reference to the next event's text, or NULL to wait for request_wake()
 * @closed: the stream has ended, and the owner may free it
 */
struct sse_ops {
	GBytes *(*next)(struct sse *s);
	void (*closed)(struct sse *s);
};

struct sse {
	const struct sse_ops *ops;
	struct request *req;
	GList link;		/* in the list of all streams */
	GBytes *text;		/* the event that is being sent, or NULL */
	size_t sent;		/* bytes of @text already sent */
	GString *queued;	/* sent before further events from @ops; or NULL */
	bool closing;		/* close the stream after @queued */
};

/* Starts the response to @req as an event stream. @s must be zeroed. Returns false if rejected. */
bool sse_open(struct sse *s, struct request *req, const struct sse_ops *ops);

/* Appends an event as specified by the HTML standard. @type and @id may be NULL; @data is text. */
void sse_format(GString *to, const char *type, const char *id, const char *data, size_t len);

/* Can @data be sent unchanged as the data of an event? */
bool sse_is_text(const char *data, size_t len);

/* Returns the buffer for this stream's own events, valid until the caller returns to the loop. */
GString *sse_queue(struct sse *s);

/* Queues one event for this stream. Frees @data. */
void sse_send(struct sse *s, const char *type, const char *id, struct json_object *data);

/* Closes the stream after an "end" event that carries the reason. */
void sse_end(struct sse *s, const char *reason);
void sse_end_all(const char *reason);

#endif /* RINGAPP_HTTPD_SSE_H */
