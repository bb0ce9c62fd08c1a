// SPDX-License-Identifier: LGPL-2.1-or-later
/* The records that a binding reads: results, and lists of entries */
#include <stdio.h>
#include <sys/eventfd.h>
#include <sys/param.h>

#include "mux.h"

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
