/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A client's HTTP request and its asynchronous response */
#ifndef RINGAPP_HTTPD_REQUEST_H
#define RINGAPP_HTTPD_REQUEST_H

#include <linux/dmring.h>

#include "auth/auth.h"
#include "protocol/http.h"
#include "socket/wire.h"

#define TYPE_TEXT	"text/plain; charset=utf-8"
#define TYPE_JSON	"application/json"
#define TYPE_EVENTS	"text/event-stream"

#define READ_END	(-1)
#define READ_BROKEN	(-2)

struct request;

/**
 * struct request_ops - the handler of a request; each callback may be NULL
 * @body: req->body is complete, or it holds req->capacity bytes and more will follow after
 *        request_more(). It is not called once a response exists
 * @read: supplies the body of request_stream(); returns a length, READ_*, or 0 to wait for
 *        request_wake()
 * @hangup: the client has closed its side of the connection. It may still read the response
 * @upgraded: takes over the connection after a response with status 101; @end follows
 * @revoked: the client has lost its access, so a stream must end. It is called every second
 * @end: the request is about to be freed, with or without a response. No function of this header
 *       calls it directly
 */
struct request_ops {
	void (*body)(struct request *req);
	ssize_t (*read)(struct request *req, char *buf, size_t size);
	void (*hangup)(struct request *req);
	void (*upgraded)(struct request *req, struct wire *wire);
	void (*revoked)(struct request *req, const char *reason);
	void (*end)(struct request *req);
};

struct request {
	struct wire *wire;	/* this and the next three members belong to the connection */
	struct peer_user *user;	/* the local user behind the connection, once identified */
	const struct addr *client;
	const char *client_ip;
	double began;
	struct message *head;	/* NULL if it is malformed; the request is then rejected */
	const char *method;
	const char *target;	/* the path and query as the client sent them */
	char *host;		/* from the target, or else the Host header; NULL if absent */
	char *path;		/* not percent-decoded */
	char *query;	/* not percent-decoded; shares the memory of @path; NULL if absent */
	GSList *params;		/* the strings that request_param() has returned */
	const char *repeated;	/* the name of a credential that the query had twice; or NULL */
	__s64 length;		/* the announced length of the body, or LENGTH_* */

	const char *origin;	/* a foreign origin that may read the response */
	bool bearer;		/* the Authorization header holds the gateway's token */
	bool has_token;		/* the gateway's token is in a header, the URL or the cookie */
	bool may_be_link;	/* a link on another site may have sent the token's cookie */
	bool sets_cookie;	/* the token was in the URL, so the response sets its cookie */
	struct ticket *ticket;	/* the signed token that limits the client; or NULL */
	bool on_site;		/* routed by host name, so errors reveal nothing about the ring */
	bool is_for_table;	/* so 404 means that a key is missing, not the ring */
	bool app_policy;	/* the application, not the gateway, checks the origin */
	const char *ring;	/* the ring on which the client needs @need; or NULL */
	enum permission need;
	char service[DMRING_NAME_SIZE];	/* the service that it is forwarded to; or empty */
	char full_service[DMRING_SERVICE_MAX + 1];	/* not abbreviated, for error messages */

	const struct request_ops *ops;
	void *state;		/* the handler's own data */
	__u64 limit;		/* maximum size of the whole body */
	const char *limit_advice;	/* ends the error message for a larger body; or NULL */
	size_t capacity;
	struct body framing;
	GString *body;
	bool complete;		/* @body holds the end of the body */
	bool notified;		/* ops->body has been called for the data in @body */
	bool hung_up;		/* ops->hangup has been called */

	GString *response;	/* the response's header lines; NULL until there is a response */
	unsigned int status;
	char *reason;		/* the reason phrase; NULL for the usual one */
	GString *content;	/* the response's body; NULL if it is streamed */
	__s64 content_length;	/* of the response's body; or LENGTH_UNKNOWN */
	__u64 content_sent;
	bool head_sent;
	bool chunked;
	bool closes;		/* the connection ends after the response */
	bool suspended;		/* the connection sleeps until request_wake() */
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

/*
 * Passes the decoded value of each parameter @name to @take. Removes those that it accepts from the
 * query, so that no application gets them.
 */
void request_take_credential(struct request *req, const char *name,
			     bool (*take)(char *value, void *to), void *to);

/* Returns NULL, or an error message for g_free() if such a parameter was repeated. */
char *request_check_credentials(const struct request *req);

/* Parses the query with params_parse(). Rejects the request and returns false if that fails. */
bool request_take_params(struct request *req, const struct param *known, void *to);

/* Returns all headers of that name, joined by commas, for g_free(); or NULL if there is none. */
char *request_headers(const struct request *req, const char *name);

bool request_wants_events(const struct request *req);
int request_fd(const struct request *req);

/* Responds with @data. A @type other than NULL also disables content sniffing and caching. */
void request_respond(struct request *req, unsigned int status, const char *type, const void *data,
		     size_t len);
/* Starts a response whose body comes from ops->read. @length may be LENGTH_UNKNOWN. */
void request_stream(struct request *req, unsigned int status, const char *type, __s64 length);
/* Responds with the JSON text of @object, and frees @object. */
void request_json(struct request *req, unsigned int status, struct json_object *object);
/* Responds with an error, and logs it unless it is an ordinary result such as a missing key. */
__printf(3, 4) void request_reject(struct request *req, unsigned int status, const char *fmt, ...);
/* Like request_reject(), but the client gets only @summary, and the log only @detail. */
void request_reject_vaguely(struct request *req, unsigned int status, const char *summary,
			    const char *detail);
/* Responds with the HTTP status that matches the library error @err. */
void request_fail(struct request *req, int err, const char *reason);
/* Responds with 405 Method Not Allowed, and lists the allowed @methods. */
void request_allow(struct request *req, const char *methods);

/* Adds a header to the response that was just created. */
void request_add_header(struct request *req, const char *name, const char *value);
bool request_has_response_header(const struct request *req, const char *name);

/* Returns @text with the address of the client, or of the one that a trusted proxy names. */
const char *request_visitor(const struct request *req, char text[INET6_ADDRSTRLEN]);

/* Logs a failure, with the client's address and the path. */
void request_log_failure(const struct request *req, const char *text);

void request_wake(struct request *req);

/* Server-sent event (SSE) responses */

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

#endif /* RINGAPP_HTTPD_REQUEST_H */
