// SPDX-License-Identifier: GPL-2.0-or-later
/* The clients of the surveys, and their assignment to rounds */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/proto/json-parse.h"
#include "internal.h"

int survey_open(struct survey *s, int loop, survey_send_fn send, void *arg)
{
	s->send = send;
	s->arg = arg;
	return worker_open(&s->collector, loop) ?: worker_open(&s->composer, loop);
}

static struct survey_ring *find_ring(const struct survey *s, const char *name)
{
	struct survey_ring *r = s->first;

	while (r && strcmp(r->name, name))
		r = r->next;
	return r;
}

/* Returns NULL if there is no memory. */
static struct survey_ring *get_ring(struct survey *s, const char *name, u32 self,
				    unsigned int hosts)
{
	struct survey_ring *r = find_ring(s, name);

	if (!r) {
		r = calloc(1, sizeof(*r));
		if (!r)
			return NULL;
		snprintf(r->name, sizeof(r->name), "%s", name);
		r->next = s->first;
		s->first = r;
	}

	r->self = self;
	r->hosts = hosts;
	return r;
}

void survey_receive(struct survey *s, const char *ring, u32 self, unsigned int hosts, const u8 *buf,
		    size_t len)
{
	struct survey_message m;
	struct survey_ring *r;

	if (!s->send || survey_message_get(buf, len, &m) || m.from == self)
		return;

	r = m.type == SURVEY_ASK ? get_ring(s, ring, self, hosts) : find_ring(s, ring);
	if (r && m.type == SURVEY_ASK)
		snapshots_answer(s, r, &m, loop_now());
	else if (r && r->round)
		round_receive(r->round, &m, loop_now());
}

/*
 * Clients
 */

int survey_request(struct survey *s, struct survey_client *c, struct json_object *outline)
{
	size_t hosts = json_object_array_length(field(outline, "hosts", json_type_array));
	struct survey_ring *r;

	r = get_ring(s, field_text(outline, "ring"), field_number(outline, "node"), hosts);
	if (!r) {
		json_object_put(outline);
		return -ENOMEM;
	}
	json_object_put(r->outline);
	r->outline = outline;

	c->in_round = r->round && !(c->lists & ~r->round->lists) &&
		      loop_now() < r->round->since + SURVEY_FRESH;
	c->ring = r;
	c->next = r->clients;
	r->clients = c;
	return 0;
}

void survey_cancel(struct survey_client *c)
{
	struct survey_client **at;

	if (!c->ring)
		return;
	for (at = &c->ring->clients; *at != c; at = &(*at)->next)
		;
	*at = c->next;
	c->ring = NULL;
}

static bool gets_same_response(const struct survey_client *a, const struct survey_client *b)
{
	return a->in_round && a->lists == b->lists && a->role == b->role &&
	       (a->role != SURVEY_OWNER || a->uid == b->uid);
}

/* Ends the requests that are @like, or all if that is NULL. */
static void respond(struct survey_ring *r, const struct survey_client *like,
		    struct survey_text *response)
{
	struct survey_client *c, *next;

	for (c = r->clients; c; c = next) {
		next = c->next;
		if (like && !gets_same_response(c, like))
			continue;
		survey_cancel(c);
		c->done(c, response);
	}
}

/*
 * Rounds
 */

static void start_round(struct survey_ring *r, u64 now)
{
	unsigned int lists = 0;

	for (struct survey_client *c = r->clients; c; c = c->next) {
		c->in_round = true;
		lists |= c->lists;
	}

	r->round = round_new(r->outline, lists, now);
	r->outline = NULL;
	r->round_at = now + SURVEY_FRESH;
	if (!r->round)
		respond(r, NULL, NULL);
}

static struct survey_text *compose(void *arg)
{
	const struct survey_ring *r = arg;

	return response_compose(r->round, &r->round->job);
}

static void composed(void *arg, struct survey_text *response)
{
	struct survey_ring *r = arg;

	r->round->is_composing = false;
	respond(r, &r->round->job, response);
}

/* Administrators come first, so other users cannot delay them with many different requests. */
static const struct survey_client *next_client(const struct survey_ring *r)
{
	const struct survey_client *c, *best = NULL;

	for (c = r->clients; c; c = c->next)
		if (c->in_round && (!best || c->role >= best->role))
			best = c;
	return best;
}

/* Starts the next response of a fetched round, and frees the round after the last one. */
static void finish_round(struct survey *s, struct survey_ring *r)
{
	const struct survey_client *c;

	while ((c = next_client(r)) && !s->composer.arg) {
		r->round->job = *c;
		r->round->is_composing = true;
		worker_start(&s->composer, compose, composed, r);
	}

	if (!c && !r->round->is_composing) {
		round_free(r->round);
		r->round = NULL;
	}
}

static u64 run_rounds(struct survey *s, struct survey_ring *r, u64 now)
{
	u64 due = NEVER;

	if (!r->round && r->clients && now >= r->round_at)
		start_round(r, now);
	if (r->round && !r->round->is_fetched)
		due = round_run(s, r, now);
	if (r->round && r->round->is_fetched)
		finish_round(s, r);

	return !r->round && r->clients ? r->round_at : due;
}

u64 survey_run(struct survey *s)
{
	u64 now = s->first ? loop_now() : 0, due = NEVER, rounds, snapshots;
	struct survey_ring **at = &s->first, *r;

	while ((r = *at)) {
		rounds = run_rounds(s, r, now);
		snapshots = snapshots_run(s, r, now);
		due = min(due, min(rounds, snapshots));

		if (r->clients || r->round || !snapshots_are_idle(&r->snapshots)) {
			at = &r->next;
			continue;
		}
		*at = r->next;
		json_object_put(r->outline);
		free(r);
	}
	return due;
}
