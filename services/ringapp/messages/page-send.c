// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Sending the messages of a web page, which arrive in batches
 *
 * Both the browser and dmring.js retry a POST when a connection breaks. So each sender numbers its
 * messages, and the gateway remembers the next number that it expects and skips duplicates.
 */
#include <stdio.h>

#include "options/options.h"
#include "status/status.h"
#include "messages.h"

struct sender {
	char name[PAGE_SENDER_NAME_MAX + 1];
	__u64 next;		/* number of the first message not yet accepted */
	__u64 doubtful;		/* the messages before this number were not all confirmed */
	__u64 last_batch;	/* the highest "batch" number that has run */
	struct ev_timer forget;
	struct member *member;	/* that has sent the last batch */
	struct confirmation confirmation;
	struct page_copies waiting;	/* for the confirmation */
};

static GTree *senders;

static void on_forget(struct ev_loop *loop, struct ev_timer *w, int events)
{
	struct sender *s = container_of(w, struct sender, forget);

	if (s->confirmation.link.data)
		timer_set(w, PAGE_SENDER_REMEMBER_S);
	else
		g_tree_remove(senders, s->name);
}

/* Returns NULL if there are too many senders. */
static struct sender *sender_of(const char *name)
{
	struct sender *s;

	if (!senders)
		senders = string_tree_new(g_free);
	s = g_tree_lookup(senders, name);
	if (!s && g_tree_nnodes(senders) < PAGE_SENDERS_MAX) {
		s = g_new0(struct sender, 1);
		g_strlcpy(s->name, name, sizeof(s->name));
		ev_init(&s->forget, on_forget);
		g_tree_insert(senders, s->name, s);
	}
	if (s)
		timer_set(&s->forget, PAGE_SENDER_REMEMBER_S);
	return s;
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

static int send_new(struct dmring *r, struct sender *s, const struct page_command *c)
{
	__u64 first = field_number(c->args, "first");
	bool publishes = !strcmp(c->op, "publish");
	const char *data = c->data;
	size_t i, len, head;
	int err;

	for (i = 0; i < page_command_count(c); i++, data += len) {
		len = page_command_message(c, i, &head);
		if (first + i < s->next)
			continue;
		err = publishes ? dmring_publish(r, data, head, data + head, len - head) :
				  commit(r, data, len);
		if (err)
			return err;
		s->next = first + i + 1;
		counters_all.posted++;
	}
	return 0;
}

/*
 * If only a part of a batch fits, the page may send the rest through another gateway. So a delayed
 * copy must not send that rest. A batch without a number is not checked.
 *
 * Accepted messages need their confirmation. So an error is returned only if none was accepted.
 * Otherwise the page's next batch starts with the message that failed.
 */
static int send_once(struct dmring *r, struct sender *s, const struct page_command *c)
{
	__u64 batch = field_number(c->args, "batch"), before = s->next;
	int err;

	if (batch && batch <= s->last_batch)
		return 0;

	err = send_new(r, s, c);
	if (err && err != -EAGAIN && s->next == before)
		return err;

	s->last_batch = batch;
	return 0;
}

static void on_confirmed(struct confirmation *c, const char *error)
{
	struct sender *s = container_of(c, struct sender, confirmation);
	char next[24];

	if (error) {
		s->doubtful = s->next;
		page_copies_answer(&s->waiting, s->member, EINPROGRESS, error);
	} else {
		snprintf(next, sizeof(next), "%llu", s->next);
		page_copies_answer(&s->waiting, s->member, 0, next);
	}
}

/* A repeated command joins the wait of the first, and extends it to its own messages. */
static void send_batch(struct member *m, __u64 cap, struct sender *s, const struct page_command *c)
{
	__u64 first = s->confirmation.link.data ? s->confirmation.first : dmring_accepted(m->r) + 1;
	int err = send_once(m->r, s, c);

	if (err) {
		member_refuse(m, cap, err, member_strerror(err));
		return;
	}

	member_cancel(m, &s->confirmation);
	s->member = m;
	page_copies_add(&s->waiting, m, cap);
	s->confirmation = (struct confirmation){ .done = on_confirmed, .first = first };
	member_confirm(m, &s->confirmation, ringapp_opts.timeout);
}

/*
 * The member that sends the messages also sends the reply, once they are confirmed. So the reply
 * follows them in the ring's order. The page waits for that reply. Its next messages therefore come
 * later, even if they go through another host.
 */
void page_send_messages(struct member *m, __u64 cap, const struct page_command *c)
{
	const char *name = field_text(c->args, "sender");
	struct sender *s;

	if (!name[0] || strlen(name) > PAGE_SENDER_NAME_MAX || !page_command_is_batch(c)) {
		member_refuse(m, cap, EINVAL,
			      "a batch needs a sender, and lengths that match the data");
		return;
	}
	s = sender_of(name);
	if (!s)
		member_refuse(m, cap, EUSERS, "too many pages are sending through this gateway");
	else if (field_number(c->args, "first") < s->doubtful)
		member_refuse(m, cap, EINPROGRESS, "the outcome of these messages is unknown");
	else
		send_batch(m, cap, s, c);
}
