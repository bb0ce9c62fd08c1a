// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Batched sending of a page's messages, with deduplication of retries
 *
 * Both the browser and dmring.js retry a POST when a connection breaks. So each sender numbers its
 * messages, and the gateway remembers the next number that it expects.
 */
#include <stdio.h>

#include "base/counters.h"
#include "batch.h"

#define REMEMBER_S	300	/* much longer than dmring.js retries */
#define SENDERS_MAX	100000
#define NAME_MAX_LEN	64

struct sender {
	char name[NAME_MAX_LEN + 1];
	__u64 next;		/* number of the first message not yet accepted */
	struct ev_timer forget;
};

static GTree *senders;

static void on_forget(struct ev_loop *loop, struct ev_timer *w, int events)
{
	g_tree_remove(senders, container_of(w, struct sender, forget)->name);
}

/* Returns NULL if there are too many senders. */
static struct sender *sender_of(const char *name)
{
	struct sender *s;

	if (!senders)
		senders = string_tree_new(g_free);
	s = g_tree_lookup(senders, name);
	if (!s && g_tree_nnodes(senders) < SENDERS_MAX) {
		s = g_new0(struct sender, 1);
		g_strlcpy(s->name, name, sizeof(s->name));
		ev_init(&s->forget, on_forget);
		g_tree_insert(senders, s->name, s);
	}
	if (s)
		timer_set(&s->forget, REMEMBER_S);
	return s;
}

static __u64 length_at(struct json_object *lengths, size_t i)
{
	return json_object_get_uint64(json_object_array_get_idx(lengths, i));
}

/* @topics: NULL, or for each message how many of its first bytes are its topic */
static bool lengths_match(struct json_object *lengths, struct json_object *topics, size_t len)
{
	size_t i;

	for (i = 0; i < json_object_array_length(lengths); i++) {
		if (length_at(lengths, i) > len ||
		    (topics && length_at(topics, i) > length_at(lengths, i)))
			return false;
		len -= length_at(lengths, i);
	}
	return !len;
}

static int commit(struct dmring *r, const char *data, size_t len)
{
	void *buf;
	int err = dmring_reserve(r, len, &buf);

	if (err)
		return err;
	memcpy(buf, data, len);
	return dmring_commit(r, len);
}

static int send_new(struct dmring *r, struct sender *s, __u64 first, struct json_object *lengths,
		    struct json_object *topics, const char *data)
{
	size_t i, len, head;
	int err;

	for (i = 0; i < json_object_array_length(lengths); i++, data += len) {
		len = length_at(lengths, i);
		if (first + i < s->next)
			continue;
		head = topics ? length_at(topics, i) : 0;
		err = topics ? dmring_publish(r, data, head, data + head, len - head) :
			       commit(r, data, len);
		if (err)
			return err;
		s->next = first + i + 1;
		counters_all.posted++;
	}
	return 0;
}

/*
 * The member that sent the messages also sends the reply, so the reply follows them in the ring's
 * order. This matters because the page's next messages may go through another host.
 */
void batch_send(struct member *m, __u64 cap, struct json_object *command, const char *data,
		size_t len)
{
	struct json_object *lengths = field(command, "lengths", json_type_array);
	struct json_object *topics = field(command, "topics", json_type_array);
	bool publishes = !strcmp(field_text(command, "op"), "publish");
	const char *name = field_text(command, "sender");
	struct sender *s;
	char next[24];
	int err;

	if (!name[0] || strlen(name) > NAME_MAX_LEN || !lengths || publishes != !!topics ||
	    !lengths_match(lengths, topics, len)) {
		member_refuse(m, cap, EINVAL,
			      "a batch needs a sender, and lengths that match the data");
		return;
	}
	s = sender_of(name);
	if (!s) {
		member_refuse(m, cap, EUSERS, "too many pages are sending through this gateway");
		return;
	}
	err = send_new(m->r, s, field_number(command, "first"), lengths, topics, data);
	if (err && err != -EAGAIN)
		member_refuse(m, cap, err, member_strerror(err));
	else
		member_reply(m, cap, next, snprintf(next, sizeof(next), "%llu", s->next));
}
