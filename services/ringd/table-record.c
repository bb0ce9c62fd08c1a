// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Remembering that a ring's table has keepers
 *
 * The record of a table is in three places: the ring's note in the kernel, where the table library
 * reads it, a file, and the reports to the other hosts. Each takes the highest value of all three.
 * ringd learns of a stored table from the status of a keeper, whoever has started that keeper.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <linux/genetlink.h>

#include "common/netlink/attr.h"
#include "common/proto/functions.h"
#include "common/proto/record-file.h"
#include "common/text/table-status.h"
#include "common/util/alloc.h"
#include "common/util/log.h"
#include "core/coordinator.h"
#include "registry.h"

#define LOOK_INTERVAL	(100 * DMRING_NS_PER_MS)	/* a new status causes no event */
#define WATCH_TIME	(3000 * DMRING_NS_PER_MS)
#define RETRY_INTERVAL	(1000 * DMRING_NS_PER_MS)

/*
 * Loading
 */

static void read_one(struct stored_record **list, const char *dir, const char *ring)
{
	struct stored_record *r = must_alloc(sizeof(*r));

	snprintf(r->ring, sizeof(r->ring), "%s", ring);
	r->value = record_file_load(dir, ring);
	r->next = *list;
	*list = r;
}

struct stored_record *table_records_read(const struct conf *f, const char *dir)
{
	struct stored_record *list = NULL;
	const struct conf_ring *conf;
	char name[DMRING_NAME_SIZE];

	for (conf = f->first; conf; conf = conf->next) {
		read_one(&list, dir, conf->name);
		if (conf->functions)
			read_one(&list, dir, control_name(conf->name, name));
	}
	return list;
}

void table_records_free(struct stored_record *list)
{
	struct stored_record *next;

	for (; list; list = next) {
		next = list->next;
		free(list);
	}
}

void table_record_load(struct registry_entry *e, const struct stored_record *list, bool has_keeper)
{
	struct table_record *r = &e->record;

	while (list && strcmp(list->ring, e->name))
		list = list->next;

	r->saved = list ? list->value : 0;
	r->value = max(r->value, r->saved);
	if (has_keeper)
		r->value = dmt_record_reach(r->value, DMT_STAGE_CONFIGURED);
	r->is_fifo = false;
}

/*
 * Finding keepers
 */

/**
 * struct keeper_search - what the statuses of a ring show
 * @ring: the ring's settings
 * @has_keeper: a keeper is running
 * @is_stored: a keeper shows a stored table
 * @is_local: that keeper runs on this host, which is preferred
 * @is_owner: it runs as root or as the ring's owner
 * @member: its member ID
 */
struct keeper_search {
	struct kernel_ring ring;
	bool has_keeper;
	bool is_stored;
	bool is_local;
	bool is_owner;
	u32 member;
};

static u32 number_of(const struct nlattr *nest, u16 type)
{
	const struct nlattr *attr = attr_find(nest, type);

	return attr ? mnl_attr_get_u32(attr) : 0;
}

static void take_status(struct keeper_search *s, const struct nlattr *nest)
{
	const char *text = attr_find_str(nest, DMRING_A_STATUS_TEXT) ?: "";

	if (strncmp(text, DMT_STATUS_SESSION, strlen(DMT_STATUS_SESSION)) ||
	    !strstr(text, DMT_STATUS_KEEPER))
		return;

	s->has_keeper = true;
	if (s->is_local || !number_of(nest, DMRING_A_STATUS_STATE) ||
	    number_of(nest, DMRING_A_STATUS_PROGRESS) == DMT_STATUS_UNSTORED)
		return;

	s->is_stored = true;
	s->is_local = number_of(nest, DMRING_A_STATUS_NODE) == s->ring.node;
	s->member = number_of(nest, DMRING_A_STATUS_MEMBER);
}

static int status_cb(const struct nlmsghdr *nlh, void *search)
{
	const struct nlattr *nest;

	mnl_attr_for_each(nest, nlh, sizeof(struct genlmsghdr))
		take_status(search, nest);
	return MNL_CB_OK;
}

static int member_cb(const struct nlmsghdr *nlh, void *search)
{
	struct keeper_search *s = search;
	const struct nlattr *nest;

	mnl_attr_for_each(nest, nlh, sizeof(struct genlmsghdr)) {
		u32 uid = number_of(nest, DMRING_A_MEMBER_UID);

		if (number_of(nest, DMRING_A_MEMBER_ID) == s->member)
			s->is_owner = !uid || uid == s->ring.uid;
	}
	return MNL_CB_OK;
}

/* Such users can publish a status, but cannot use the table. */
static bool has_write_only_users(const struct kernel_ring *ring)
{
	return ring->mode & 0022 & ~(ring->mode >> 1);
}

static int look_for_keepers(struct kernel *k, const char *ring, struct keeper_search *s)
{
	int err = kernel_dump(k, DMRING_CMD_STATUS_GET, DMRING_A_STATUS, ring, status_cb, s);

	if (err || !s->is_stored || !has_write_only_users(&s->ring))
		return err;

	if (s->is_local)
		err = kernel_dump(k, DMRING_CMD_MEMBER_GET, DMRING_A_MEMBER, ring, member_cb, s);
	s->is_stored = s->is_owner;
	return err;
}

/*
 * Keeping the three places alike
 */

static void schedule(struct table_record *r, u64 at)
{
	if (!r->due || at < r->due)
		r->due = at;
}

void table_record_ring_changed(struct registry_entry *e)
{
	struct table_record *r = &e->record;

	if (r->is_fifo)
		return;

	r->watch_until = loop_now() + WATCH_TIME;
	schedule(r, max(loop_now(), r->looked_at + LOOK_INTERVAL));
}

static void save(struct daemon *daemon, struct registry_entry *e, u64 record)
{
	if (record <= e->record.saved || e->record.saving)
		return;

	e->record.saving = record;
	state_save_record(&daemon->dir, e->name, record);
}

static int merge(struct daemon *daemon, struct registry_entry *e, u64 note)
{
	struct table_record *r = &e->record;
	struct managed_ring *mr = e->managed;

	r->value = max(r->value, note);
	if (mr)
		r->value = max(r->value, mr->c->cfg.note);

	if (mr && mr->c->cfg.note != r->value) {
		mr->c->cfg.note = r->value;
		mr->due = 0;
	}
	return r->value > note ? kernel_ring_raise_note(&daemon->kernel, e->name, r->value) : 0;
}

/* A keeper acknowledges the first commit when the note says "stored", so write the file first. */
static int update(struct daemon *daemon, struct registry_entry *e)
{
	struct table_record *r = &e->record;
	struct keeper_search s = { 0 };
	int err;

	err = kernel_ring_get(&daemon->kernel, e->name, &s.ring);
	r->is_fifo = !err && s.ring.order == DMRING_ORDER_FIFO;
	if (err || r->is_fifo)
		return err;

	err = merge(daemon, e, s.ring.note);
	if (!err && dmt_record_stage(r->value) != DMT_STAGE_STORED) {
		err = look_for_keepers(&daemon->kernel, e->name, &s);
		if (s.has_keeper || loop_now() < r->watch_until)
			schedule(r, loop_now() + LOOK_INTERVAL);
	}

	if (!err && s.is_stored)
		save(daemon, e, dmt_record_reach(r->value, DMT_STAGE_STORED));
	else
		save(daemon, e, r->value);
	return err;
}

void table_record_run(struct daemon *daemon, struct registry_entry *e)
{
	int err;

	e->record.due = 0;
	e->record.looked_at = loop_now();
	if (!e->created)
		return;

	err = update(daemon, e);
	if (!err || err == -ENOENT)
		return;

	/* A dump is interrupted when members come and go. */
	if (err != -EINTR)
		log_ring(e->name, "cannot update the record of its table: %s; retrying",
			 kernel_error(&daemon->kernel, err));
	schedule(&e->record, loop_now() + RETRY_INTERVAL);
}

/* After a failed write, the kernel and the other hosts still get the record. */
void table_record_check_write(struct daemon *daemon, struct registry_entry *e)
{
	struct table_record *r = &e->record;
	char errbuf[ERRMSG_SIZE] = "";
	int err;

	if (!r->saving)
		return;

	err = state_end_record(&daemon->dir, e->name, errbuf);
	if (err == -EINPROGRESS)
		return;
	if (err && !r->has_failed)
		log_ring(e->name, "%s; retrying", errbuf);

	schedule(r, loop_now() + (r->has_failed ? RETRY_INTERVAL : 0));
	r->has_failed = err;
	r->value = max(r->value, r->saving);
	r->saved = err ? 0 : r->saving;
	r->saving = 0;
}

void table_record_forget(struct daemon *daemon, struct registry_entry *e)
{
	if (e->record.value || e->record.saving)
		state_save_record(&daemon->dir, e->name, 0);
	e->record = (struct table_record){ 0 };
}
