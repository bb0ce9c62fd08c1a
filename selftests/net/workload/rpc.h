/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The client and the server that all RPC verbs use
 *
 * A request is a message whose sender is the client's number. Each request has exactly one correct
 * reply. With -k PARTS, the reply has that many parts of PART_LEN bytes. A reply with a single part
 * is as long as its request.
 */
#ifndef WORKLOAD_RPC_H
#define WORKLOAD_RPC_H

#include "workload.h"

#define PART_LEN	60000
#define ERRNOS		256
#define PLANTED_REQUEST	100	/* --plant hits the request of client 0 that has this number */

static inline bool rpc_planted(const char *kind, struct traffic_id request)
{
	return !request.sender && request.number == PLANTED_REQUEST && planted(kind);
}

/* The ID in the header of one part of the reply to @request */
static inline struct traffic_id reply_id(struct traffic_id request, uint32_t part)
{
	return (struct traffic_id){ request.sender | (part + 1) << 16, request.number };
}

/* ---- client.c ---- */

struct call {
	uint64_t started_ns;
	uint32_t parts;		/* that have arrived */
	bool open;
};

struct client {
	struct dmring *r;
	const char *service;
	uint32_t id;
	uint32_t capacity;	/* length of @call */
	struct call *call;	/* by request number */
	uint32_t started;	/* calls; one-way requests do not count */
	uint32_t ended;
	uint32_t results[ERRNOS];	/* ended calls by errno; 0 stands for a reply */
	uint64_t first_end_ms;		/* Unix time */
	uint64_t last_end_ms;

	/* Optional settings for client_run() */
	uint64_t due_ns;	/* when the next call may start */
	uint64_t interval_ns;	/* between calls */
	bool (*is_idempotent)(uint32_t number);
	void (*on_error)(struct client *c, const struct dmring_msg *m);
};

/* Attaches a client of @service, whose request numbers will be below @capacity. */
void client_init(struct client *c, const char *service, uint32_t id, uint32_t capacity,
		 uint32_t attach_flags);
/* Starts a request with DMRING_REQUEST_* @flags. Returns false if the input space is full. */
bool client_start(struct client *c, uint32_t number, unsigned int flags);
/* Checks a reply: its contents, and that its call ends only once. Ignores other records. */
void client_check(struct client *c, const struct dmring_msg *m);
/* Makes -c calls, of which -f are in flight. Stops after -t seconds without progress. */
void client_run(struct client *c);
/* Prints "asked 10 replied 7 EHOSTDOWN 3 open 0", without a newline. */
void client_print(const struct client *c);
bool reply_is_correct(struct traffic_id request, uint32_t part, const void *data, size_t len);

/* ---- server.c ---- */

/* Attaches, and offers @service. */
struct dmring *server_start(const char *service, uint32_t attach_flags);
/* Returns false if @m is no request, or if it is damaged; it is then rejected with EBADMSG. */
bool server_accept(struct dmring *r, const struct dmring_msg *m, struct traffic_id *id);
/* Replies to a request of @len bytes. Does nothing for a one-way request, whose @ref is 0. */
void server_reply(struct dmring *r, uint64_t ref, struct traffic_id id, size_t len);

#endif /* WORKLOAD_RPC_H */
