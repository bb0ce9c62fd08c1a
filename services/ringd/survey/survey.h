/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Surveys: the members, links, subscriptions, services and queue groups of all hosts of a ring
 *
 * A *round* fetches a snapshot from each host, for all local clients that wait. Nothing is sent or
 * kept while no client asks. Threads make the snapshots and the responses, so the event loop only
 * moves bytes, at a bounded rate. Only the event loop calls these functions. Times are in ns.
 */
#ifndef RINGD_SURVEY_SURVEY_H
#define RINGD_SURVEY_SURVEY_H

#include "common/client/host-lists.h"
#include "core/report.h"
#include "util/loop.h"

/**
 * struct survey_text - JSON text that several users share
 * @refs: number of users; only the event loop changes it
 * @len: bytes in @data
 * @data: the text
 */
struct survey_text {
	unsigned int refs;
	size_t len;
	char *data;
};

struct survey_text *survey_text_get(struct survey_text *text);

/* @text may be NULL. */
void survey_text_put(struct survey_text *text);

/**
 * struct survey_client - a request for a survey; the caller sets the fields before @ring
 * @lists: the set of lists
 * @role: what the user is on this host
 * @uid: the user
 * @done: ends the request. @response is one line, or NULL if resources were lacking. Take a
 *	reference to keep it.
 * @ring: the ring while the request is open, else NULL
 * @next: in the list of @ring
 * @in_round: the running round is for this client
 */
struct survey_client {
	unsigned int lists;
	enum survey_role role;
	uid_t uid;
	void (*done)(struct survey_client *c, struct survey_text *response);
	struct survey_ring *ring;
	struct survey_client *next;
	bool in_round;
};

/**
 * struct worker - runs one job at a time in a thread
 * @fd: eventfd that the thread signals at its end
 * @watch: watch on @fd
 * @work: the job, which runs in the thread
 * @done: gets its result in the event loop
 * @arg: their argument; NULL while the worker is idle
 * @result: belongs to the thread until it has ended
 */
struct worker {
	int fd;
	struct watch watch;
	struct survey_text *(*work)(void *arg);
	void (*done)(void *arg, struct survey_text *result);
	void *arg;
	struct survey_text *result;
};

/* Sends a message to host @node of @ring. It may be lost. */
typedef void (*survey_send_fn)(void *arg, const char *ring, u32 node, const u8 *buf, size_t len);

/**
 * struct survey - the surveys of all rings
 * @send: see survey_send_fn; NULL until survey_open()
 * @arg: its argument
 * @first: the rings that have clients or snapshots
 * @collector: makes this host's snapshots
 * @composer: makes the responses
 * @ask_pace: rate limit of the requests to other hosts, see pace_take()
 * @answer_pace: the same for the answers
 */
struct survey {
	survey_send_fn send;
	void *arg;
	struct survey_ring *first;
	struct worker collector;
	struct worker composer;
	u64 ask_pace;
	u64 answer_pace;
};

/* @s is all zeros, and must stay valid until the process ends. Returns 0 or a negative errno. */
int survey_open(struct survey *s, int loop, survey_send_fn send, void *arg);

/*
 * Opens the request @c. Takes ownership of @outline: the response without "role", and with only the
 * names and states of its hosts. Returns 0 or -ENOMEM.
 */
int survey_request(struct survey *s, struct survey_client *c, struct json_object *outline);

/* Ends the request @c without a response, if it is open. */
void survey_cancel(struct survey_client *c);

/* Handles a MESSAGE_SURVEY. @self: this host's node ID. @hosts: the number of the ring's hosts */
void survey_receive(struct survey *s, const char *ring, u32 self, unsigned int hosts, const u8 *buf,
		    size_t len);

/* Does the work that is due. Call it after each event, and by the time that it returns. */
u64 survey_run(struct survey *s);

#endif /* RINGD_SURVEY_SURVEY_H */
