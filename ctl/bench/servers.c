// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl bench: finding the servers, and the client's requests to them
 */
#include <errno.h>
#include <sys/param.h>
#include <unistd.h>

#include <linux/dmring_netlink.h>

#include "common/cli/args.h"
#include "common/client/attach.h"
#include "common/netlink/ring-list.h"
#include "common/util/nanoseconds.h"
#include "common/util/signals.h"
#include "bench.h"

#define OFFER_NS	(2 * NS_PER_S)	/* for a new offer to reach this host */
#define OFFER_POLL_US	20000
#define QUIT_MS		250
#define CLOCK_PROBES	32
#define CLOCK_NS	(50 * NS_PER_MS)	/* no further probe starts after this time */

/*
 * Finding
 */

static struct bench_server *server_on(struct bench_client *c, __u32 node)
{
	struct bench_server *s;

	for (s = c->servers; s < c->servers + c->count; s++)
		if (s->node == node)
			return s;
	return NULL;
}

static bool is_selected(const struct bench_options *o, __u32 node)
{
	unsigned int i;

	for (i = 0; i < o->node_count; i++)
		if (o->nodes[i] == node)
			return true;
	return !o->node_count;
}

static int add_server(const struct dmring_member_status *status, void *client)
{
	const char *service = status->text + strlen(BENCH_STATUS);
	struct bench_client *c = client;

	if (strncmp(status->text, BENCH_STATUS "bench.", strlen(BENCH_STATUS "bench.")) ||
	    strlen(service) != BENCH_NAME_SIZE - 1)
		return 0;
	if (!is_selected(c->o, status->node) || server_on(c, status->node) ||
	    c->count == DMRING_HOSTS_MAX)
		return 0;

	c->servers[c->count].node = status->node;
	memcpy(c->servers[c->count++].service, service, BENCH_NAME_SIZE);
	return 0;
}

/* On the connection, this would wait for a stopped dmring-host without a limit. */
static int read_statuses(struct bench_client *c)
{
	const struct dmring_opts opts = {
		.size = sizeof(opts), .flags = DMRING_SEND_ONLY | DMRING_UNWILLING,
	};
	struct dmring *r;
	int ret = client_attach_once(&r, c->o->ring, &opts);

	if (ret)
		return ret;

	ret = dmring_status_each(r, add_server, c);
	dmring_detach(r);
	return ret;
}

/* Returns 0, or -errno with a message in @why. */
static int list_servers(struct bench_client *c, char why[ERRMSG_SIZE])
{
	const struct bench_options *o = c->o;
	unsigned int i;
	int ret;

	c->count = 0;
	ret = read_statuses(c);
	if (ret < 0)
		return errmsg_set(why, ret, "cannot look for servers: %s", bench_why(ret));

	for (i = 0; i < o->node_count; i++)
		if (!server_on(c, o->nodes[i]))
			return errmsg_set(why, -ESRCH,
					  "node %u has no server; run \"ringctl bench %s serve\" there",
					  o->nodes[i], o->ring);
	if (!c->count)
		return errmsg_set(why, -ESRCH,
				  "found no server; run \"ringctl bench %s serve\" on the other hosts",
				  o->ring);
	return 0;
}

static int read_own_node(struct bench_client *c)
{
	struct rings all = { 0 };
	int status = rings_read(&all);
	const struct ring *ring = rings_find(&all, c->o->ring);

	if (ring && ring->nest)
		c->node = attr_find_u32(ring->nest, DMRING_A_RING_NODE);
	rings_free(&all);
	return status;
}

int bench_servers_find(struct bench_client *c, __s64 deadline)
{
	struct retry retry = retry_until(deadline);
	struct bench_server *local;
	char why[ERRMSG_SIZE];

	if (read_own_node(c))
		return STATUS_FAILED;

	while (list_servers(c, why))
		if (bench_is_interrupted() || !retry_pause(&retry, why))
			return log_err("%s", why);

	/* This host's server is used only if it is selected, or is the only one. */
	local = server_on(c, c->node);
	if (local && c->count > 1 && !c->o->node_count)
		memmove(local, local + 1, (c->servers + --c->count - local) * sizeof(*local));
	return STATUS_OK;
}

/*
 * Requests
 */

int bench_server_failed(const struct bench_server *s, int err, const char *why)
{
	if (bench_is_interrupted())
		return STATUS_FAILED;

	if (err == -ESRCH || err == -EOWNERDEAD || err == -EHOSTDOWN)
		return log_err("the server on node %u is gone: %s", s->node, why);
	if (err == -ETIMEDOUT)
		return log_err("the server on node %u does not answer: %s; see \"ringctl health\"",
			       s->node, why);
	return log_err("the test with the server on node %u failed: %s", s->node, why);
}

/* Sends @request to @service, which may be new if @patience is not 0 (ns). */
static int ask(struct bench_client *c, const struct bench_server *s, const char *service,
	       struct bench_request request, void *reply, size_t size, __s64 patience)
{
	__s64 deadline = stop_deadline(patience);
	ssize_t len;

	request.magic = BENCH_MAGIC;
	for (;;) {
		len = dmring_call(c->r, service, &request, sizeof(request), reply, size,
				  c->o->timeout_ms);
		if (len != -ESRCH || !stop_ms_left(deadline) || bench_is_interrupted())
			break;
		usleep(OFFER_POLL_US);
	}

	if (len < 0)
		return bench_server_failed(s, len, bench_why(len));
	if ((size_t)len != size)
		return bench_server_failed(s, -EPROTO, "its reply has the wrong size");
	return STATUS_OK;
}

static int ask_session(struct bench_client *c, const struct bench_server *s,
		       struct bench_request request, void *reply, size_t size)
{
	return ask(c, s, s->session, request, reply, size, 0);
}

int bench_server_start(struct bench_client *c, struct bench_server *s, __u64 topic)
{
	const struct bench_request begin = { .op = BENCH_OP_BEGIN }, start = {
		.op = BENCH_OP_START, .timeout_ms = c->o->timeout_ms, .session = bench_new_id(),
		.topic = topic, .size = c->o->size,
	};

	if (ask(c, s, s->service, start, NULL, 0, OFFER_NS))
		return STATUS_FAILED;

	bench_name(s->session, start.session);
	return ask(c, s, s->session, begin, NULL, 0, OFFER_NS);
}

/*
 * As in NTP: the server has read its clock between the request and the reply. So the middle of the
 * fastest round trip is wrong by at most half of it, however unequal the two directions are.
 */
int bench_server_clock(struct bench_client *c, struct bench_server *s, struct bench_offset *to)
{
	const struct bench_request request = { .op = BENCH_OP_CLOCK };
	__s64 deadline = stop_deadline(CLOCK_NS), before, half, theirs;
	int i;

	for (i = 0; i < CLOCK_PROBES && (i < 2 || stop_ms_left(deadline)); i++) {
		before = ns_now(CLOCK_MONOTONIC);
		if (ask_session(c, s, request, &theirs, sizeof(theirs)))
			return STATUS_FAILED;
		half = (ns_now(CLOCK_MONOTONIC) - before) / 2;

		if (!i || half < to->error)
			*to = (struct bench_offset){ before + half, theirs - before - half, half };
	}
	return STATUS_OK;
}

int bench_server_begin(struct bench_client *c, struct bench_server *s)
{
	return ask_session(c, s, (struct bench_request){ .op = BENCH_OP_BEGIN }, NULL, 0);
}

int bench_server_end(struct bench_client *c, struct bench_server *s, __u64 count,
		     struct bench_round *to)
{
	const struct bench_request request = { .op = BENCH_OP_END, .count = count };

	if (ask_session(c, s, request, to, sizeof(*to)))
		return STATUS_FAILED;
	if (to->samples.count > BENCH_DELAYS_MAX)
		return bench_server_failed(s, -EPROTO, "its reply has too many samples");
	return STATUS_OK;
}

/* A session that misses this request ends by itself. */
void bench_server_quit(struct bench_client *c, struct bench_server *s)
{
	const struct bench_request request = { .magic = BENCH_MAGIC, .op = BENCH_OP_QUIT };

	if (*s->session)
		dmring_call(c->r, s->session, &request, sizeof(request), NULL, 0, QUIT_MS);
	*s->session = '\0';
}
