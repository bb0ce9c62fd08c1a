/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A client's HTTP request and its asynchronous response */
#ifndef RINGAPP_HTTPD_REQUEST_H
#define RINGAPP_HTTPD_REQUEST_H

#include <linux/dmring.h>

#include "auth/rights.h"
#include "protocol/http.h"
#include "socket/wire.h"

#define TYPE_TEXT	"text/plain; charset=utf-8"
#define TYPE_JSON	"application/json"
#define TYPE_EVENTS	"text/event-stream"

#define READ_END	(-1)
#define READ_BROKEN	(-2)

struct json_object;
struct request;
struct ticket;

/**
 * struct request_ops - the handler of a request; each callback may be NULL
 * @body: req->body is complete, or holds req->capacity bytes and more follow: see request_more().
 *        Not called once a response exists
 * @read: supplies the body of request_stream(); returns a length, READ_*, or 0 to wait for
 *        request_wake()
 * @hangup: the client has closed its side of the connection. It may still read the response
 * @upgraded: takes over the connection after a response with status 101; @end follows
 * @end: the request is about to be freed, with or without a response. Never called from within the
 *       functions below
 */
struct request_ops {
	void (*body)(struct request *req);
	ssize_t (*read)(struct request *req, char *buf, size_t size);
	void (*hangup)(struct request *req);
	void (*upgraded)(struct request *req, struct wire *wire);
	void (*end)(struct request *req);
};

struct request {
	struct wire *wire;	/* these four belong to the connection */
	struct peer_user *user;	/* see peer_identify() */
	const struct addr *client;
	const char *client_ip;
	double began;
	struct message *head;	/* NULL if it is malformed; the request then has a response */
	const char *method;
	const char *target;	/* as sent, without scheme and host */
	char *host;		/* from the target, or else the Host header; NULL if absent */
	char *path;		/* not decoded */
	char *query;		/* not decoded; in the allocation of @path; NULL if absent */
	GSList *params;		/* the results of request_param() */
	__s64 length;		/* of the body, or LENGTH_* */

	const char *origin;	/* a foreign origin that may read the response */
	bool bearer;		/* the Authorization header holds the gateway's token */
	bool has_token;		/* in any form */
	bool may_be_link;	/* it is only in the cookie, and the request hides its origin */
	bool sets_cookie;	/* the token was in the URL */
	struct ticket *ticket;	/* limits the client to its claims; or NULL */
	bool on_site;		/* routed by host name: the client learns nothing about the ring */
	bool app_policy;	/* the application decides about origins */
	const char *ring;	/* on which the client needs a permission; or NULL */
	enum permission need;
	char service[DMRING_NAME_SIZE];	/* to which it is forwarded; or empty */

	const struct request_ops *ops;
	void *state;		/* for @ops */
	__u64 limit;		/* maximum size of the whole body */
	size_t capacity;
	struct body framing;
	GString *body;
	bool complete;		/* @body holds the end of the body */
	bool notified;		/* ops->body has been called for the data in @body */
	bool hung_up;		/* ops->hangup has been called */

	GString *response;	/* its header lines; NULL until there is a response */
	unsigned int status;
	char *reason;		/* the reason phrase; NULL for the usual one */
	GString *content;	/* the body; NULL if it is streamed */
	__s64 content_length;	/* or LENGTH_UNKNOWN */
	__u64 content_sent;
	bool head_sent;
	bool chunked;
	bool closes;		/* the connection ends after the response */
	bool suspended;		/* it waits for request_wake() */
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
const char *request_param(struct request *req, const char *name);

/* All headers of that name, joined by commas, or NULL. The caller frees the result. */
char *request_headers(const struct request *req, const char *name);

bool request_wants_events(const struct request *req);
int request_fd(const struct request *req);

/* Responses. A @type also disables content sniffing and caching. */
void request_respond(struct request *req, unsigned int status, const char *type, const void *data,
		     size_t len);
/* The body comes from ops->read. @length may be LENGTH_UNKNOWN. */
void request_stream(struct request *req, unsigned int status, const char *type, __s64 length);
/* Frees @object. */
void request_json(struct request *req, unsigned int status, struct json_object *object);
/* Also logs the error, unless it is an ordinary result such as a missing key. */
__printf(3, 4) void request_reject(struct request *req, unsigned int status, const char *fmt, ...);
/* The client gets only @summary, and the log only @detail. */
void request_reject_vaguely(struct request *req, unsigned int status, const char *summary,
			    const char *detail);
/* Responds with the HTTP status that matches the library error @err. */
void request_fail(struct request *req, int err, const char *reason);
/* Responds with 405. */
void request_allow(struct request *req, const char *methods);

/* Adds a header to the response that was just created. */
void request_add_header(struct request *req, const char *name, const char *value);
bool request_has_response_header(const struct request *req, const char *name);

/* Logs a failure, with the client's address and the path. */
void request_log_failure(const struct request *req, const char *text);

void request_wake(struct request *req);

#endif /* RINGAPP_HTTPD_REQUEST_H */
