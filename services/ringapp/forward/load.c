// SPDX-License-Identifier: GPL-2.0-or-later
/* The limits of each service in this gateway */
#include <linux/dmring.h>

#include "forward.h"

struct load {
	char service[DMRING_NAME_SIZE];
	unsigned int clients;
	unsigned int streams;
};

static GTree *loads;
static unsigned int all_clients;

/* One service may use three quarters of the connections that the other services leave free. */
static bool has_its_share(const struct load *l)
{
	__u64 others = MIN(all_clients - l->clients, ringapp_opts.connections);

	return l->clients && 4ULL * l->clients >= 3 * (ringapp_opts.connections - others);
}

const char *load_enter(struct load_share *s, const char *service, bool is_stream)
{
	struct load *l;

	loads = loads ?: string_tree_new(g_free);
	l = g_tree_lookup(loads, service);
	if (is_stream && (l ? l->streams : 0) >= ringapp_opts.streams)
		return "it has reached the gateway's limit \"streams\"";
	if (l && has_its_share(l))
		return "it has its whole share of the gateway's limit \"connections\"";
	if (!l) {
		l = g_new0(struct load, 1);
		g_strlcpy(l->service, service, sizeof(l->service));
		g_tree_insert(loads, l->service, l);
	}
	*s = (struct load_share){ .load = l, .is_stream = is_stream };
	l->clients++;
	l->streams += is_stream;
	all_clients++;
	return NULL;
}

void load_mark_stream(struct load_share *s)
{
	s->load->streams += !s->is_stream;
	s->is_stream = true;
}

void load_leave(struct load_share *s)
{
	struct load *l = g_steal_pointer(&s->load);

	if (!l)
		return;
	all_clients--;
	l->streams -= s->is_stream;
	if (!--l->clients)
		g_tree_remove(loads, l->service);
}
