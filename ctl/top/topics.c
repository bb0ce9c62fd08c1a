// SPDX-License-Identifier: GPL-2.0-or-later
/* Counting the messages of each topic, as a lossy reader */
#include <stdatomic.h>
#include <string.h>
#include <unistd.h>

#include <dmring.h>

#include "common/netlink/topic.h"
#include "common/util/thread.h"
#include "sketch.h"
#include "top.h"

#define TOPICS_MAX	50	/* in a report */
#define BATCH		1024	/* messages for one hold of the lock */
#define WAIT_MS		100
#define NAP_US		1000
#define RETRY_NAPS	10	/* of WAIT_MS, between attempts to attach */
#define DETACH_NAPS	500	/* of NAP_US */

/**
 * struct reader - the state of the thread
 * @ring: name of the ring (invariant)
 * @r: the handle, or NULL; belongs to the thread once that runs
 * @dropped: dmring_dropped() at the last look; belongs to the thread
 * @is_paused: the thread must detach
 * @is_attached: @r is set
 * @lock: protects the following members
 * @why: why the topics cannot be counted, or ""
 * @since: the start of the interval (ns)
 * @skipped: messages that the ring has skipped in the interval
 * @skipped_before: the same for all earlier intervals
 * @sketch: the messages that were read in the interval
 */
static struct reader {
	const char *ring;
	struct dmring *r;
	__u64 dropped;
	atomic_bool is_paused;
	atomic_bool is_attached;
	pthread_mutex_t lock;
	char why[256];
	__s64 since;
	__u64 skipped;
	__u64 skipped_before;
	struct sketch sketch;
} reader = { .lock = PTHREAD_MUTEX_INITIALIZER };

static void set_why(const char *why)
{
	pthread_mutex_lock(&reader.lock);
	snprintf(reader.why, sizeof(reader.why), "%s", why);
	pthread_mutex_unlock(&reader.lock);
}

static void detach(void)
{
	dmring_detach(reader.r);
	reader.r = NULL;
	reader.is_attached = false;
}

int topics_attach(const char *ring)
{
	const struct dmring_opts opts = {
		.size = sizeof(opts), .flags = DMRING_LOSSY | DMRING_UNWILLING,
	};
	int err = dmring_attach(&reader.r, ring, &opts);

	if (!err)
		err = dmring_subscribe(reader.r, "", 0, DMRING_PREFIX);
	set_why(err ? dmring_why() : "");
	if (err && reader.r)
		detach();

	reader.dropped = 0;
	reader.is_attached = !err;
	return err;
}

/* The topic is copied first, because the ring may overwrite a message that is being read. */
static int count_message(void)
{
	char copy[DMRING_TOPIC_MAX];
	struct dmring_msg m;
	int err = dmring_peek(reader.r, &m), released;
	size_t len = 0;
	const char *topic = err ? NULL : dmring_topic(&m, &len);

	if (topic)
		memcpy(copy, topic, len);

	released = dmring_release(reader.r);
	if (!err && !released)
		sketch_add(&reader.sketch, copy, len, m.len);
	return err == -EOVERFLOW ? 0 : err;
}

/* Returns 0 if more messages may follow, -EAGAIN, or another negative errno. */
static int count_batch(void)
{
	__u64 dropped;
	int err = 0;

	pthread_mutex_lock(&reader.lock);
	for (int i = 0; !err && i < BATCH; i++)
		err = count_message();

	dropped = dmring_dropped(reader.r);
	reader.skipped += dropped - reader.dropped;
	reader.dropped = dropped;
	pthread_mutex_unlock(&reader.lock);
	return err;
}

static void read_some(void)
{
	int err = count_batch();

	/* After the nap, a busy ring has messages, so its senders need not wake this reader. */
	if (err == -EAGAIN) {
		usleep(NAP_US);
		err = dmring_wait(reader.r, DMRING_WAIT_READ, 0, WAIT_MS);
	}
	if (err >= 0 || err == -ETIMEDOUT || err == -EINTR)
		return;

	set_why(err == -ENOTCONN ? "the ring has detached this member" : strerror(-err));
	detach();
}

static void *run(void *unused)
{
	unsigned int naps = 0;

	for (;;) {
		if (reader.r && reader.is_paused)
			detach();

		if (reader.r)
			read_some();
		else if (!reader.is_paused && !(++naps % RETRY_NAPS))
			topics_attach(reader.ring);
		else
			usleep(WAIT_MS * 1000);
	}
	return unused;
}

int topics_start(const char *ring)
{
	pthread_t thread;

	reader.ring = ring;
	reader.since = ns_now(CLOCK_MONOTONIC);
	sketch_reset(&reader.sketch);
	return thread_start(&thread, run, NULL);
}

void topics_pause(bool is_paused)
{
	reader.is_paused = is_paused;
	for (int i = 0; is_paused && reader.is_attached && i < DETACH_NAPS; i++)
		usleep(NAP_US);
}

/* @scale turns a count into a rate. */
static struct json_object *topic_of(const struct counter *c, double scale)
{
	struct json_object *topic = json_object_new_object();
	char text[TOPIC_TEXT_SIZE];

	field_set_text(topic, "topic", topic_escape(text, c->topic, c->len));
	field_set_rate(topic, "messages_per_s", c->messages * scale);
	field_set_rate(topic, "bytes_per_s", c->bytes * scale);
	field_set_rate(topic, "percent", 100.0 * c->messages / reader.sketch.messages);
	return topic;
}

/* The skipped messages are assumed to have the same topics and sizes as the others. */
static void report_locked(struct json_object *report, double seconds)
{
	struct json_object *topics = json_object_new_array();
	struct sketch *s = &reader.sketch;
	double rate = (s->messages + reader.skipped) / seconds;
	double scale = s->messages ? rate / s->messages : 0;

	sketch_sort(s);
	for (size_t i = 0; i < s->used && i < TOPICS_MAX; i++)
		json_object_array_add(topics, topic_of(s->heap[i], scale));

	field_set_rate(report, "messages_per_s", rate);
	field_set_rate(report, "bytes_per_s", s->bytes * scale);
	field_set_number(report, "skipped", reader.skipped);
	field_set_number(report, "skipped_total", reader.skipped_before + reader.skipped);
	json_object_object_add(report, "topics_error",
			       *reader.why ? out_string(reader.why, strlen(reader.why)) : NULL);
	json_object_object_add(report, "topics", topics);
}

void topics_report(struct json_object *report)
{
	__s64 now;

	pthread_mutex_lock(&reader.lock);
	now = ns_now(CLOCK_MONOTONIC);
	report_locked(report, (double)(now - reader.since + 1) / NS_PER_S);

	reader.since = now;
	reader.skipped_before += reader.skipped;
	reader.skipped = 0;
	sketch_reset(&reader.sketch);
	pthread_mutex_unlock(&reader.lock);
}
