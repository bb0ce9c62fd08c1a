// SPDX-License-Identifier: GPL-2.0-only
/* What every member of the workload does: attach, build messages, read and check them */
#include "workload.h"

#define PLANT_FROM	20	/* a fault hits the first message of sender 0 from this number on */
#define SOURCES_MAX	64

static struct dmring *attach_with(struct dmring_opts opts)
{
	struct dmring *r;

	opts.size = sizeof(opts);
	opts.flags |= opt.unwilling ? DMRING_UNWILLING : 0;
	check(dmring_attach(&r, opt.ring, &opts), "attach");
	return r;
}

struct dmring *attach(uint32_t flags, uint32_t in_size)
{
	return attach_with((struct dmring_opts){ .flags = flags, .in_size = in_size });
}

struct dmring *attach_rpc(uint32_t flags)
{
	return attach_with((struct dmring_opts){
		.flags = DMRING_CALLS | flags, .in_size = RPC_SPACE, .out_size = opt.out_size,
	});
}

bool next_message(struct dmring *r, struct dmring_msg *m, int ms)
{
	int ret = dmring_peek(r, m);

	if (ret == -EAGAIN) {
		/* If the wait fails for a lasting reason, the next peek reports that reason. */
		dmring_wait(r, DMRING_WAIT_READ, 1, ms);
		ret = dmring_peek(r, m);
	}
	/* Hosts are cut off on purpose, so only the gap of a slow reader is a fault. */
	if (ret == -EOVERFLOW && !strstr(dmring_why(), dmring_gap_str(DMRING_GAP_SLOW)))
		return false;
	return ret != -EAGAIN && !check(ret, "read");
}

void release(struct dmring *r)
{
	check(dmring_release(r), "free a message");
}

void await_sigterm(struct dmring *r)
{
	check(dmring_submit(r), "submit");
	while (!terminating)
		usleep(20000);
}

size_t message_len(struct traffic_id id)
{
	size_t range = opt.max_len - opt.min_len;

	return opt.min_len + traffic_len(id.sender + opt.seed, id.number, TRAFFIC_MIN + range);
}

struct iovec message_make(struct traffic_id id, size_t len)
{
	static char buf[DMRING_MSG_MAX];

	traffic_make(buf, len, id.sender, id.number);
	return (struct iovec){ buf, len };
}

bool planted(const char *kind)
{
	return !strcmp(opt.plant, kind);
}

/* Enters a message in the ledger as a faulty ring would have delivered it. */
static void count_with_fault(struct traffic *t, struct traffic_id id, size_t len)
{
	static struct traffic_id delayed;

	if (planted("reordered") && !delayed.number) {
		delayed = id;
		return;
	}
	if (planted("damaged")) {
		char *copy = message_make(id, len).iov_base;

		copy[len / 2] ^= 0x10;
		traffic_see(t, copy, len);
	} else if (!planted("lost")) {
		traffic_count(t, id, len);
	}
	if (planted("doubled"))
		traffic_count(t, id, len);
	if (planted("reordered"))
		traffic_count(t, delayed, len);
	opt.plant = "";
}

bool message_check(struct traffic *t, const struct dmring_msg *m, struct traffic_id *id)
{
	if (!traffic_parse(m->data, m->len, id)) {
		t->damaged++;
		return false;
	}
	if (*opt.plant && !id->sender && id->number >= PLANT_FROM)
		count_with_fault(t, *id, m->len);
	else
		traffic_count(t, *id, m->len);
	return true;
}

void print_event(const struct dmring_ev *ev)
{
	printf("event %s node %u arg %llu reason %u", dmring_event_str(ev->what), ev->node, ev->arg,
	       ev->reason);
	if (ev->what == DMRING_EV_LOST)
		printf(" to %llu", ev->arg2);
	putchar('\n');
}

void print_source(const struct dmring_msg *m)
{
	static struct dmring_ident known[SOURCES_MAX];
	static int count;

	if (!m->ident || count == SOURCES_MAX)
		return;
	for (int i = 0; i < count; i++)
		if (!memcmp(&known[i], m->ident, sizeof(*known)))
			return;
	known[count++] = *m->ident;
	printf("from node %u uid %u gid %u pid %u\n", m->ident->node, m->ident->uid, m->ident->gid,
	       m->ident->pid);
}
