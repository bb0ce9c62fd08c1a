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

#include <stdbool.h>

#include "common/ev/base.h"
#include "common/proto/service-names.h"

/* service-name.c: Rules for service names, and ringapp's internal names */

/* A page announces a name this long before it offers the name. */
#define PAGE_NOTICE_S	0.2

#define STICKY_PREFIX	"dmring-instance-"

/* May a user choose this name? A "/" or a leading "@" marks the internal names below. */
bool service_is_plain(const char *service);

/* Is it also short enough for an HTTP application? */
bool service_may_speak_http(const char *service);

/* "shop/": the name under which the servers of "shop" accept HTTP */
void service_of_http(char to[DMRING_NAME_SIZE], const char *service);

/* "/shop": the notice that a page offers "shop". @service must be short enough for HTTP. */
void service_of_page(char to[DMRING_NAME_SIZE], const char *service);

/* "shop/@": the notice that "shop" has the option "any-origin" */
void service_of_any_origin(char to[DMRING_NAME_SIZE], const char *service);

/* "shop/@" and the INSTANCE_DIGITS digits of @instance: one server with the option "sticky" */
void service_of_instance(char to[DMRING_NAME_SIZE], const char *service, const char *instance);

/* The name of the cookie that holds those digits. The caller frees it. */
char *service_sticky_cookie(const char *service);

/* "@" and a random ID: the name that addresses one process */
void service_of_process(char to[DMRING_NAME_SIZE], __u64 id);
bool service_is_process(const char *service);

/*
 * offer-state.c: The states of an application. Its manager publishes the status "SERVICE: STATE[:
 * DETAIL]".
 */

/* The "state" in the member's status. The numbers are documented in ringapp(1). */
enum offer_state {
	OFFER_STARTING = 1,
	OFFER_SERVING,
	OFFER_DOWN,
	OFFER_RESTARTING,
	OFFER_STOPPING,
};

extern const char *const offer_state_names[];

/* Is this the status of a manager of @service? */
bool offer_state_describes(const char *service, unsigned int state, const char *text);

/* The service or command of a manager's status, for g_free(). NULL for any other status. */
char *offer_state_subject(unsigned int state, const char *text);

/*
 * part.c: Wire format of HTTP over the ring
 *
 * An exchange is a series of calls whose requests and replies are parts. The protocol is described
 * in Documentation/internals/ringapp.rst.
 */

#define PART_HEADER	24	/* bytes before head and data */

#define PART_MORE	0x1	/* more of the sender's body follows */
#define PART_CANCEL	0x2	/* the client has disconnected */
#define PART_RELAY	0x4	/* first request: upgrade, or connect. Reply: attach a relay */
#define PART_TRUNK	0x8	/* it opens a trunk; see relay/trunk.c */

/*
 * The error text for a request to an application's name without the slash. It is part of the wire
 * format and must not be reworded: released gateways compare it byte for byte.
 */
#define SPEAKS_HTTP	"this service speaks HTTP: put \"/\" behind its name, or ask a gateway"

/**
 * struct part - a piece of an HTTP request or response
 * @flags: PART_*
 * @server: the process that handles the exchange, see service_of_process()
 * @exchange: ID of the exchange in that process; a proposal, or 0, in the first request
 * @head: see head.h; sent once in each direction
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

/* Replaces the contents of @to. */
void part_write(GString *to, const struct part *p);

/*
 * On success @p points into @data. Returns -ENOMSG if @data is not a part, and -EPROTO if it is
 * malformed or has another version.
 */
int part_read(struct part *p, const char *data, size_t len);

#endif /* RINGAPP_PROTOCOL_RING_H */
