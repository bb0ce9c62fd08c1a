/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Wire format of HTTP over the ring
 *
 * An exchange is a series of calls whose requests and replies are parts. The protocol is described
 * in Documentation/internals/ringapp.rst.
 */
#ifndef RINGAPP_PROTOCOL_PART_H
#define RINGAPP_PROTOCOL_PART_H

#include "common/ev/base.h"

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

#endif /* RINGAPP_PROTOCOL_PART_H */
