// SPDX-License-Identifier: GPL-2.0-only
/* The log of a host in user space; see mock-log.h. */
#include <stdlib.h>
#include "mock-log.h"

void circle_put(u8 *circle, u32 size, u64 pos, const u8 *from, u32 len)
{
	u32 at = pos % size, n = min(len, size - at);

	memcpy(circle + at, from, n);
	memcpy(circle, from + n, len - n);
}

void circle_get(const u8 *circle, u32 size, u64 pos, u8 *to, u32 len)
{
	u32 at = pos % size, n = min(len, size - at);

	memcpy(to, circle + at, n);
	memcpy(to + n, circle, len - n);
}

int mock_log_init(struct mock_log *log, struct dmring_core *core, const struct dmring_core_cfg *cfg,
		  u16 hosts, u64 now, char *why)
{
	u32 slots = cfg->log / DMRING_COST_MIN, nodes[DMRING_HOSTS_MAX];
	int err;

	free(log->table);
	log->table = calloc(slots, sizeof(*log->table));
	log->places = log->places ?: calloc(slots, sizeof(*log->places));
	log->record = log->record ?: calloc(slots, sizeof(*log->record));
	log->index = log->index ?: calloc(slots, sizeof(*log->index));
	log->bytes = log->bytes ?: malloc(cfg->log);
	log->core = core;
	log->tail = cfg->log;
	log->cursor = 0;
	for (u16 i = 0; i < hosts; i++)
		nodes[i] = i + 1;
	err = dmring_core_init(core, cfg, log->table, log->places, slots, why);
	return err || !hosts ? err : dmring_core_set_hosts(core, nodes, hosts, now, why);
}

void mock_log_free(struct mock_log *log)
{
	free(log->table);
	free(log->places);
	free(log->record);
	free(log->index);
	free(log->bytes);
}

struct mock_record *mock_log_record(const struct mock_log *log, u64 no)
{
	return &log->record[no & log->core->retain.mask];
}

bool mock_log_store(struct mock_log *log, u64 no, const u8 *payload, u32 len)
{
	u32 size = log->core->cfg.log;

	circle_put(log->bytes, size, log->tail + sizeof(struct dmring_rec), payload, len);
	*mock_log_record(log, no) = (struct mock_record){ .pos = log->tail, .len = len };
	log->tail += dmring_cost(len, 0);
	return log->tail - mock_log_record(log, dmring_core_first(log->core))->pos <= size;
}

bool mock_log_store_burst(struct mock_log *log, const struct dmring_burst *b, const u8 *buf)
{
	u64 no = dmring_core_next_no(log->core) - b->count;
	bool fits = true;

	for (u32 i = 0; i < b->count; i++) {
		fits &= mock_log_store(log, no + i, buf + b->msg[i].at, b->msg[i].len);
		if (b->has_headers)
			mock_log_record(log, no + i)->headers = b->headers[i];
	}
	return fits;
}

u32 mock_log_read(const struct mock_log *log, u64 no, void *to, u32 size)
{
	const struct mock_record *rec = mock_log_record(log, no);
	u32 len = min(size, rec->len);

	circle_get(log->bytes, log->core->cfg.log, rec->pos + sizeof(struct dmring_rec), to, len);
	return len;
}

u32 mock_log_frame(const struct mock_log *log, u64 no, u8 *buf)
{
	struct dmring_core *c = log->core;
	u16 origin = dmring_retain_entry(&c->retain, no)->origin;
	struct dmring_ident id = { .pid = 1, .node = c->view.node[origin] };
	const struct mock_record *rec = mock_log_record(log, no);
	u32 len = rec->len - DMRING_HEADERS_LEN(rec->headers);
	u32 head = dmring_core_data(c, no, len, c->cfg.identify ? &id : NULL, buf);

	dmring_wire_add_headers(buf, rec->headers);
	return head + mock_log_read(log, no, buf + head, dmring_core_body(c, no, rec->len));
}

void mock_log_index(struct mock_log *log, u64 pos, u64 no)
{
	log->index[pos & log->core->retain.mask] = no;
}

bool mock_log_next(struct mock_log *log, u64 *no)
{
	if (log->cursor == log->core->retain.order.index)
		return false;
	*no = log->index[log->cursor++ & log->core->retain.mask];
	return true;
}

bool common_order_agrees(struct common_order *order, u64 pos, u16 origin, u64 seq)
{
	u64 message = seq << 16 | origin;

	if (pos == order->size) {
		order->size = 2 * order->size + 1024;
		order->message = realloc(order->message, order->size * sizeof(message));
	}
	if (pos == order->count)
		order->message[order->count++] = message;
	return order->message[pos] == message;
}
