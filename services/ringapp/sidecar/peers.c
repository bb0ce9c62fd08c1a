// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The instances of this sidecar's service, as their managers describe them in their statuses
 *
 * A status takes a moment to reach other hosts. So each decision that uses one is taken repeatedly.
 */
#include "options/options.h"
#include "sidecar.h"

static int add_if_peer(const struct dmring_member_status *s, void *list)
{
	if (offer_state_describes(ringapp_opts.service, s->state, s->text))
		g_array_append_vals(list, s, 1);
	return 0;
}

GArray *peers_read(const struct member *m)
{
	GArray *list = g_array_new(true, true, sizeof(struct dmring_member_status));
	int err = m->r ? dmring_status_each(m->r, add_if_peer, list) : 0;

	if (err < 0)
		log_err("cannot read the other instances' statuses: %s", member_strerror(err));
	return list;
}

bool peers_any_serving(const struct member *m)
{
	g_autoptr(GArray) list = peers_read(m);
	const struct dmring_member_status *s;

	for (s = peers_first(list); s->state; s++)
		if (s->state == OFFER_SERVING)
			return true;
	return false;
}

unsigned int peers_count_ahead(const struct member *m, __u32 node)
{
	g_autoptr(GArray) list = peers_read(m);
	const struct dmring_member_status *s;
	unsigned int ahead = 0;

	for (s = peers_first(list); s->state; s++) {
		if (s->state == OFFER_DOWN)
			ahead += s->node < node || (s->node == node && s->member < dmring_id(m->r));
		else if (s->state == OFFER_RESTARTING || s->state == OFFER_STARTING)
			ahead += !!s->progress;
	}
	return ahead;
}
