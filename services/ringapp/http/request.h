/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A client's HTTP request and its asynchronous response */
#ifndef RINGAPP_HTTP_REQUEST_H
#define RINGAPP_HTTP_REQUEST_H

#include <microhttpd.h>

#include "common/ev/base.h"
#include "server/rights.h"
#include "code.h"

#define TYPE_TEXT	"text/plain; charset=utf-8"
#define TYPE_JSON	"application/json"
#define TYPE_EVENTS	"text/event-stream"

#define READ_END	MHD_CONTENT_READER_END_OF_STREAM
#define READ_BROKEN	MHD_CONTENT_READER_END_WITH_ERROR

struct json_object;
struct request;

/**
 * struct request_ops - the handler of a request; each callback may be NULL
 * @body: req->body is complete, or holds req->capacity bytes and more follow: see request_more().
 *        Not called once a response exists
 * @read: supplies the body of request_stream(); returns a length, READ_*, or 0 to wait for
 *        request_wake()
 * @end: the request is about to be freed, with or without a response. Never called from within the
 *       functions below
 */
struct request_ops {
	void (*body)(struct request *req);
	ssize_t (*read)(struct request *req, char *buf, size_t size);
	void (*end)(struct request *req);
};

struct request {
	struct MHD_Connection *conn;
	struct ev_io *server;	/* runs libmicrohttpd, which does not wake the loop itself */
	const char *method;	/* NULL until the head has arrived */
	char *path;		/* not decoded */
	char *query;		/* not decoded; in the allocation of @path; NULL if absent */
	__s64 length;		/* of the body, or LENGTH_* */
	const char *origin;	/* a foreign origin that may read the response */
	bool bearer;		/* the Authorization header holds the gateway's token */
	bool has_token;		/* in any form */
	struct peer_user *user;	/* belongs to the connection; see peer_identify() */
	const char *ring;	/* on which the client needs a permission; or NULL */
	enum permission need;

	const struct request_ops *ops;
	void *state;		/* for @ops */
	__u64 limit;		/* maximum size of the whole body */
	size_t capacity;
	GString *body;
	__u64 received;
	bool complete;		/* @body holds the end of the body */
	bool notified;		/* ops->body has been called for the data in @body */
	struct ev_timer upload;	/* active while the body is arriving */

	struct MHD_Response *response;
	unsigned int status;
	bool suspended;
};

/*
 * Installs @ops as the handler. The body may have @limit bytes and is delivered in pieces of
 * @capacity bytes. Rejects the request and returns false if its announced length is over the limit.
 */
bool request_set_handler(struct request *req, const struct request_ops *ops, __u64 limit,
			 size_t capacity);

/* Rejects the request and returns false if @bytes exceeds its limit. */
bool request_fits(struct request *req, __u64 bytes);

/* Asks for the next piece after the handler has emptied req->body. */
void request_more(struct request *req);

bool request_is(const struct request *req, const char *method);

/* Both return NULL if absent. Parameters are decoded; a parameter without a value is "". */
const char *request_header(const struct request *req, const char *name);
const char *request_param(const struct request *req, const char *name);

/* All headers of that name, joined by commas, or NULL. The caller frees the result. */
char *request_headers(const struct request *req, const char *name);

bool request_wants_events(const struct request *req);
int request_fd(const struct request *req);

/* Has the client closed its side? libmicrohttpd notices that only when it writes. */
bool request_is_abandoned(const struct request *req);

/* Responses. A @type also disables content sniffing and caching. */
void request_respond(struct request *req, unsigned int status, const char *type, const void *data,
		     size_t len);
/* The body comes from ops->read, @block bytes at a time. @length may be LENGTH_UNKNOWN. */
void request_stream(struct request *req, unsigned int status, const char *type, __s64 length,
		    size_t block);
/* Frees @object. */
void request_json(struct request *req, unsigned int status, struct json_object *object);
__printf(3, 4) void request_reject(struct request *req, unsigned int status, const char *fmt, ...);
/* Responds with the HTTP status that matches the library error @err. */
void request_fail(struct request *req, int err, const char *reason);
/* Responds with 405. */
void request_allow(struct request *req, const char *methods);

/* Adds a header to the response that was just created. */
void request_add_header(struct request *req, const char *name, const char *value);

void request_wake(struct request *req);

/* Call only from a libmicrohttpd callback. */
void request_suspend(struct request *req);

#endif /* RINGAPP_HTTP_REQUEST_H */
