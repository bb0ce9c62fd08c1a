/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The service names, statuses and formats with which ringapps talk to each other on the ring
 *
 * A gateway is a ringapp that accepts clients. A sidecar, or manager, is a ringapp that offers an
 * application as a service. A page is a web page that acts as a member through a gateway. A notice
 * is a service name that is offered only to announce a fact.
 */
#ifndef RINGAPP_PROTOCOL_RING_H
#define RINGAPP_PROTOCOL_RING_H

#include "common/ev/base.h"
#include "common/proto/functions.h"
#include "common/proto/offer-state.h"

/* service-name.c: Rules for service names, and ringapp's internal names */

/* A page offers its notice this long before it offers the service itself. */
#define PAGE_NOTICE_S	0.2

#define STICKY_PREFIX	"dmring-instance-"

/* May a page or a sidecar offer this name? ringapp's internal names have a "/" or a leading "@". */
bool service_is_plain(const char *service);

/* Is @service a name that a user may choose, and short enough for an HTTP application? */
bool service_may_speak_http(const char *service);

/* Writes "shop/", the name under which the servers of "shop" accept HTTP requests. */
void service_of_http(char to[DMRING_NAME_SIZE], const char *service);

/* Writes "/shop", the notice that a page offers "shop". @service must be short enough for HTTP. */
void service_of_page(char to[DMRING_NAME_SIZE], const char *service);

/* Writes "shop/@", the notice that "shop" has the option "any-origin". */
void service_of_any_origin(char to[DMRING_NAME_SIZE], const char *service);

/* Writes "shop/@" and the digits of @instance. This names one server with the option "sticky". */
void service_of_instance(char to[DMRING_NAME_SIZE], const char *service, const char *instance);

/* Returns the name of the cookie that holds a client's instance digits, for g_free(). */
char *service_sticky_cookie(const char *service);

/* Writes "@" and @id in hexadecimal. This name addresses one ringapp process. */
void service_of_process(char to[DMRING_NAME_SIZE], __u64 id);
bool service_is_process(const char *service);

/*
 * part.c: Wire format of HTTP over the ring
 *
 * An exchange carries one HTTP request and its response, in a series of ring calls. The request and
 * the reply of each call is a part. A relay is a byte stream that continues an exchange, and a
 * trunk carries all relays between two ringapps. Documentation/internals/ringapp.rst has the
 * protocol.
 */

#define PART_HEADER	24	/* bytes before head and data */

#define PART_MORE	0x1	/* more of the sender's body follows */
#define PART_CANCEL	0x2	/* the client has disconnected */
/* In a request, asks for a WebSocket or TCP; in a reply, offers a relay. */
#define PART_RELAY	0x4
#define PART_TRUNK	0x8	/* the request opens a trunk; see relay/trunk.c */
#define PART_INTERIM	0x10	/* in a first request, accepts interim (1xx) responses */
#define PART_AVOID	0x20	/* set in each first HTTP request; only release 1.4 reads it */

/*
 * A failing instance ends the first call with ETIMEDOUT, so that the ring avoids it. Its response
 * precedes that as a partial reply. Otherwise the error text starts with KEEPS_FAILING.
 */
#define KEEPS_FAILING	"it keeps failing: "

/*
 * The error text for a request to an application's name without the slash. It is part of the wire
 * format and must not be reworded: gateways compare it byte for byte.
 */
#define SPEAKS_HTTP	"this service speaks HTTP: put \"/\" behind its name, or ask a gateway"

/**
 * struct part - a piece of an HTTP request or response
 * @flags: PART_*
 * @server: the process that handles the exchange, see service_of_process()
 * @exchange: ID of the exchange in that process; a proposal, or 0, in the first request
 * @head: the encoded head, see protocol/http.h; it is sent once in each direction
 * @head_len: 0 if the part has no head
 * @data: the next piece of the body
 * @len: length of @data
 */
struct part {
	unsigned int flags;
	__u64 server;
	__u64 exchange;
	const char *head;
	size_t head_len;
	const char *data;
	size_t len;
};

/* Encodes @p, and replaces the contents of @to with the result. */
void part_write(GString *to, const struct part *p);

/*
 * On success @p points into @data. Returns -ENOMSG if @data is not a part, and -EPROTO if it is
 * malformed or has another version.
 */
int part_read(struct part *p, const char *data, size_t len);

#endif /* RINGAPP_PROTOCOL_RING_H */
