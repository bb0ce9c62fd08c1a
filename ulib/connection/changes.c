// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the queue of dmring_subscribe_start() and dmring_unsubscribe_start()
 *
 * Each change costs a round trip to dmring-host, which an event loop cannot wait for. The
 * background thread applies the changes in their order, and announces each result as a reply.
 *
 * Locking: the lock protects the queue. Only a holder of settings_lock removes a change.
 */
#include "changes.h"
#include "descriptor.h"
#include "inbox.h"
#include "settings.h"
#include "state.h"
#include "wait.h"

/**
 * struct change - a queued change
 * @notice: its reply, or NULL. It exists in advance, so that announcing the result cannot fail
 * @flags: DMRING_SUBSCRIBE_PREFIX and _END
 * @len: length of @topic
 */
struct change {
	struct cds_list_head node;
	struct item *notice;
	unsigned int flags;
	size_t len;
	char topic[];
};

int dmring_conn_queue_change(struct connection *c, const void *topic, size_t len,
			     unsigned int flags, __u64 cookie)
{
	struct dmring_msg reply = { .type = DMRING_REC_REPLY, .ref = cookie, .data = "" };
	struct change *change = calloc(1, sizeof(*change) + len);

	if (!change || !dmring_conn_copy(c, &change->notice, &reply)) {
		free(change);
		return dmring_fail(-ENOMEM, "cannot change the subscription: out of memory");
	}

	change->flags = flags;
	change->len = len;
	if (len)
		memcpy(change->topic, topic, len);
	cds_list_add_tail(&change->node, &c->changes);
	return 0;
}

static struct change *first_change(struct connection *c)
{
	return has_changes(c) ? container_of(c->changes.next, struct change, node) : NULL;
}

static void free_change(struct change *change)
{
	cds_list_del(&change->node);
	free(change->notice);
	free(change);
}

/* With settings_lock instead of the lock */
static int apply(struct connection *c, struct dmring *member, const struct change *change)
{
	enum setting_kind kind = change->flags & DMRING_PREFIX ? SET_PREFIX : SET_TOPIC;

	why_clear();
	if (change->flags & DMRING_SUBSCRIBE_END)
		return dmring_conn_remove_setting(c, member, kind, change->topic, change->len);
	return dmring_conn_add_setting(c, member, kind, change->topic, change->len, NULL);
}

/* A change that has come too late for the member applies to the next one, if there will be one. */
static int final_result(struct connection *c, int ret)
{
	if (ret == -ENOTCONN) {
		c->checked_at = 0;
		check_member(c);
		ret = 0;
	}
	return has_ended(c) ? dmring_fail(-ENOTCONN, "%s", c->why) : ret;
}

static void announce(struct connection *c, struct change *change, int error)
{
	if (error) {
		const char *why = why_of(error);
		struct dmring_msg text = { .data = why, .len = strlen(why) };

		/* Without memory for the text, the errno still arrives. */
		dmring_conn_copy(c, &change->notice, &text);
		change->notice->m.flags = DMRING_REPLY_RING;
		change->notice->m.error = error;
	}

	dmring_conn_push(c, change->notice, false);
	change->notice = NULL;
	dmring_conn_show_readable(c, true);
}

void dmring_conn_apply_changes(struct connection *c, struct dmring *member, size_t max)
{
	struct change *change;
	int ret;

	pthread_mutex_lock(&c->lock);
	for (; max && (change = first_change(c)); max--) {
		pthread_mutex_unlock(&c->lock);
		ret = apply(c, member, change);
		pthread_mutex_lock(&c->lock);

		ret = final_result(c, ret);
		if (change->notice)
			announce(c, change, ret);
		free_change(change);
		dmring_conn_notify(c);
	}
	pthread_mutex_unlock(&c->lock);

	why_clear();
}

void dmring_conn_mute_changes(struct connection *c)
{
	struct change *change;

	cds_list_for_each_entry(change, &c->changes, node) {
		free(change->notice);
		change->notice = NULL;
	}
}

void dmring_conn_free_changes(struct connection *c)
{
	while (has_changes(c))
		free_change(first_change(c));
}
