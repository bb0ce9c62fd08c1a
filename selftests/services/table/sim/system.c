// SPDX-License-Identifier: GPL-2.0-only
/*
 * What the library's code asks of the system, apart from files and threads. These definitions come
 * first on the linker's command line, so they replace those of the libraries.
 */
#include "sim.h"

static struct dmt_header header;
static struct dmt_arena arena = { .header = &header };

static const struct dmt_revision *revision_of(struct image *i)
{
	i->origin.id = i->id;
	i->revision.version = i->version;
	i->revision.position = position_of(i);
	dmt_set(&i->revision.origin, &i->origin);
	return &i->revision;
}

/* All states share one arena, so @s is valid only until the next call. The arena is never freed. */
void state_show(struct dmt_state *s, struct image *latest, struct image *published)
{
	arena.refs = INT_MAX;
	dmt_set(&header.head, revision_of(latest));
	dmt_set(&header.published, revision_of(published));
	memcpy(&header.status.voters, &latest->voters, dmt_voters_size(&latest->voters));
	memcpy(&s->voters, &latest->voters, dmt_voters_size(&latest->voters));
	s->store.journal.arena = &arena;
	s->version = latest->version;
}

int clock_gettime(clockid_t clock, struct timespec *time)
{
	__u64 now = w.now - (clock == CLOCK_REALTIME ? w.behind[w.running->host] : 0);

	*time = (struct timespec){ now / SECOND, now % SECOND * 1000 };
	return 0;
}

int dmring_send(struct dmring *ring, const void *data, size_t len)
{
	struct dmt_msg msg;

	if (dmt_parse(DMT_BYTES(data, len), &msg))
		fail("member %d has sent a malformed message", number_of(w.running));
	return msg.type == DMT_STORED ? disk_report(w.running, &msg) :
	       member_send(DMT_BYTES(data, len));
}

int dmt_ring_info(const char *name, struct dmt_ring_info *info)
{
	info->hosts = __builtin_popcount(w.view);
	info->note = ring_record(w.running->host);
	info->has_note = true;
	info->is_managed = true;
	return 0;
}

int dmt_ring_peers(const char *name) { return w.hosts - 1; }
__u64 dmt_random(void) { return 1 + below(INT_MAX); }
uint32_t dmring_id(struct dmring *ring) { return 1; }
bool dmt_link_is_stable(struct dmt_link *l) { return true; }
int dmt_link_attach_reader(struct dmt_link *l) { return 0; }

/* No keeper has clients. */
void dmt_server_open(struct dmt_server *srv, bool wanted) { }
void dmt_server_drop_all(struct dmt_server *srv, bool ended) { }
void dmt_server_close(struct dmt_server *srv) { }
