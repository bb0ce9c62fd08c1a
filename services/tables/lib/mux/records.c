// SPDX-License-Identifier: LGPL-2.1-or-later
/* The records that a binding reads: results, and lists of entries */
#include <stdio.h>
#include <sys/eventfd.h>
#include <sys/param.h>

#include "mux.h"

#define PART_BYTES	(64 * 1024)

#define ALIGNMENT	8

void dmt_record_add(struct dmt_buf *to, struct dmring_table_record head, struct dmt_bytes key,
		    struct dmt_bytes data)
{
	static const char padding[ALIGNMENT];
	size_t len = sizeof(head) + key.len + data.len;

	head.size = roundup(len, ALIGNMENT);
	head.key_len = key.len;
	head.len = data.len;

	dmt_buf_add(to, &head, sizeof(head));
	dmt_buf_add(to, key.data, key.len);
	dmt_buf_add(to, data.data, data.len);
	dmt_buf_add(to, padding, head.size - len);
}

void dmt_mux_wake_locked(struct dmring_table_mux *mux)
{
	if (mux->fd >= 0 && !mux->records.len)
		eventfd_write(mux->fd, 1);
}

void dmt_mux_post_locked(struct dmring_table_mux *mux, __u8 type, __u64 id, __s64 result,
			 const char *text)
{
	struct dmring_table_record head = {
		.type = type, .id = id, .version = MAX(result, 0), .error = MIN(result, 0),
	};

	if (mux->fd < 0)
		return;

	dmt_mux_wake_locked(mux);
	dmt_record_add(&mux->records, head, DMT_EMPTY, dmt_text(text));
}

void dmt_mux_find_obstacle(struct dmring_table *t, char why[DMT_WHY_SIZE])
{
	why[0] = '\0';

	pthread_mutex_lock(&t->lock);
	if (t->connected)
		dmt_describe_stall(t->arena, why);
	else
		strcpy(why, t->why);
	pthread_mutex_unlock(&t->lock);
}

static int add_entry(const struct dmring_entry *e, void *arg)
{
	struct dmring_table_record head = {
		.type = DMRING_TABLE_MUX_PUT, .id = e->owner, .version = e->version,
	};
	struct dmt_buf *list = arg;

	dmt_record_add(list, head, DMT_BYTES(e->key, e->key_len), DMT_BYTES(e->value, e->len));
	return list->failed ? dmring_fail(-ENOMEM, "cannot list the keys: out of memory") : 0;
}

int dmring_txn_list(struct dmring_txn *txn, const void *prefix, size_t len,
		    struct dmring_table_batch *batch)
{
	struct dmt_buf list = {};
	int ret;

	ret = dmring_txn_each(txn, prefix, len, add_entry, &list);
	if (ret)
		dmt_buf_free(&list);

	*batch = (struct dmring_table_batch){ list.data, list.len };
	return ret;
}

/* A list that ends after PART_BYTES */
struct part {
	struct dmt_bytes prefix;
	__u64 now;
	struct dmt_buf list;
};

static int add_to_part(const struct dmt_entry *e, void *arg)
{
	struct part *part = arg;
	struct dmring_entry shown;

	if (part->list.len >= PART_BYTES || !dmt_has_prefix(e, part->prefix))
		return 1;
	if (dmt_is_ticket(e) || dmt_is_expired(e, part->now))
		return 0;

	shown = dmt_entry_show(e, false);
	return add_entry(&shown, &part->list);
}

int dmring_txn_list_after(struct dmring_txn *txn, const void *prefix, size_t len, const void *after,
			  size_t after_len, struct dmring_table_batch *batch)
{
	int ret = dmt_usable(txn->table) ?: dmt_check_prefix(len) ?: dmt_settle(txn, DMT_EMPTY);
	struct part part = { .prefix = { prefix, len }, .now = txn->view.now };
	const struct dmt_node *root = txn->view.root;

	if (!ret && after_len)
		ret = dmt_tree_each_after(root, DMT_BYTES(after, after_len), add_to_part, &part);
	else if (!ret)
		ret = dmt_tree_each(root, part.prefix, add_to_part, &part);
	if (ret < 0)
		dmt_buf_free(&part.list);

	*batch = (struct dmring_table_batch){ part.list.data, part.list.len };
	return ret < 0 ? ret : 0;
}
