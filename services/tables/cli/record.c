// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl table: the record of a table (common/text/table-record.h)
 *
 * "table reset" raises it. On a ring without ringd, a keeper stores it in the state directory of
 * its service, because the kernel forgets it in a reboot.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/client/attach.h"
#include "common/netlink/ring-note.h"
#include "common/proto/record-file.h"
#include "common/util/nanoseconds.h"
#include "common/util/stdout.h"
#include "verbs.h"

/* Without a quorum, this host cannot see whether the table is live on other hosts. */
static int check_unused(const struct table_cmd *c)
{
	const struct dmring_opts opts = { .size = sizeof(opts), .flags = DMRING_SEND_ONLY };
	struct table_census census;
	struct dmring *ring;
	int ret;

	ret = client_attach_once(&ring, c->name, &opts);
	if (ret)
		return table_failed(c, ret);

	ret = dmring_quorum_get(ring, NULL);
	dmring_detach(ring);
	if (ret) {
		log_err("cannot reset table %s: this host has no quorum; see \"ringctl health\"",
			c->name);
		return TABLE_UNAVAILABLE;
	}

	if (table_census_take(c->name, &census))
		return STATUS_FAILED;
	if (!census.loaded)
		return STATUS_OK;

	log_err("cannot reset table %s: it is live in %u of its replicas", c->name, census.loaded);
	log_info("to delete its entries, run \"ringctl table del %s prefix '' all\"; to give it up, first stop its keepers and programs",
		 c->name);
	return STATUS_FAILED;
}

int table_reset(struct table_cmd *c)
{
	struct ring_note note;
	int status;

	status = check_unused(c) ?: ring_note_get(c->name, &note);
	if (status)
		return status;
	if (!note.exists)
		return log_err("cannot reset table %s: this host has release 1.4; %s", c->name,
			       "reload the module, or restart dmring-host");

	if (ring_note_raise(c->name, dmt_record_reset(note.value, ns_now(CLOCK_REALTIME) / 1000)))
		return STATUS_FAILED;

	printf("table %s is reset; it starts empty, and keepers set their old files aside\n",
	       c->name);
	return output_commit();
}

int table_record_restore(const struct table_cmd *c, struct table_record *r)
{
	const char *dirs = getenv("STATE_DIRECTORY");
	struct ring_note note;

	*r = (struct table_record){ 0 };
	if (!dirs || *dirs != '/')
		return STATUS_OK;
	if (ring_note_get(c->name, &note))
		return TABLE_UNAVAILABLE;
	if (!note.exists || note.is_managed)
		return STATUS_OK;

	snprintf(r->dir, sizeof(r->dir), "%.*s", (int)strcspn(dirs, ":"), dirs);
	r->saved = record_file_load(r->dir, c->name);
	return r->saved > note.value ? ring_note_raise(c->name, r->saved) : STATUS_OK;
}

void table_record_save(const struct table_cmd *c, struct table_record *r, bool is_live)
{
	char errbuf[ERRMSG_SIZE];
	struct ring_note note;
	int err;

	/* Only a reset changes the record of a stored table, and a live table cannot be reset. */
	r->is_settled &= is_live;
	if (!*r->dir || !is_live || r->is_settled || ring_note_get(c->name, &note))
		return;

	err = note.value > r->saved ? record_file_store(r->dir, c->name, note.value, errbuf) : 0;
	if (err && err != r->error)
		log_err("table %s: %s; retrying", c->name, errbuf);
	r->error = err;
	if (err)
		return;

	r->saved = note.value > r->saved ? note.value : r->saved;
	r->is_settled = dmt_record_stage(note.value) == DMT_STAGE_STORED;
}
