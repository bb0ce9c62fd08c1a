// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The member statuses through which the handles of a table know of each other
 *
 * A status reads "table session ID ROLE [SOCKET] [leases] [unshared ERRNO]". Its state is 1 if the
 * replica is loaded.
 */
#include <stdio.h>
#include <stdlib.h>

#include "common/text/table-status.h"
#include "link.h"

static const char *const role_words[] = {
	[DMT_ROLE_NONE] = "",
	[DMT_ROLE_CLIENT] = DMT_STATUS_CLIENT,
	[DMT_ROLE_REPLICA] = DMT_STATUS_REPLICA,
	[DMT_ROLE_KEEPER] = DMT_STATUS_KEEPER,
};

static int publish(struct dmt_link *l, struct dmt_presence p)
{
	char text[DMRING_STATUS_SIZE], socket[18] = "", unshared[24] = "";
	int ret;

	if (p.socket)
		snprintf(socket, sizeof(socket), " %016llx", (unsigned long long)p.socket);
	if (p.unshared)
		snprintf(unshared, sizeof(unshared), DMT_STATUS_UNSHARED "%d", p.unshared);
	snprintf(text, sizeof(text), DMT_STATUS_SESSION "%016llx%s%s%s%s",
		 (unsigned long long)p.session, role_words[p.role], socket,
		 p.leases ? DMT_STATUS_LEASES : "", unshared);
	ret = dmring_status_set(l->ring, p.loaded, p.storage, text);
	if (!ret)
		l->status = p;
	return ret;
}

int dmt_status_announce(struct dmt_link *l, struct dmt_presence p)
{
	const struct dmt_presence *old = &l->status;

	p.leases = old->leases;
	p.unshared = p.role == DMT_ROLE_REPLICA ? l->unshared : 0;
	if (p.session != old->session || p.role != old->role || p.loaded != old->loaded ||
	    p.unshared != old->unshared || p.storage != old->storage)
		return publish(l, p);
	return 0;
}

int dmt_status_set_leases(struct dmt_link *l, __u64 session)
{
	struct dmt_presence p = l->status;
	int ret;

	p.leases = session;
	ret = p.leases == l->status.leases ? 0 : publish(l, p);
	if (!ret)
		l->lease_session = session;
	return ret;
}

void dmt_status_assume_leases(struct dmt_link *l, __u64 session)
{
	l->status.leases = true;
	l->lease_session = session;
}

/* If *@text starts with @word, advances *@text past that word and returns true. */
static bool skip(const char **text, const char *word)
{
	if (strncmp(*text, word, strlen(word)))
		return false;
	*text += strlen(word);
	return true;
}

struct survey {
	void (*fn)(const struct dmt_presence *p, void *arg);
	void *arg;
};

static int survey_one(const struct dmring_member_status *s, void *arg)
{
	struct dmt_presence p = { .node = s->node, .member = s->member, .loaded = s->state };
	const struct survey *survey = arg;
	const char *text = s->text;

	if (!skip(&text, DMT_STATUS_SESSION))
		return 0;
	p.session = strtoull(text, (char **)&text, 16);
	for (p.role = DMT_ROLE_KEEPER; !skip(&text, role_words[p.role]);)
		p.role--;
	if (p.role == DMT_ROLE_KEEPER)
		p.socket = strtoull(text, (char **)&text, 16);
	p.storage = s->progress;
	p.leases = skip(&text, DMT_STATUS_LEASES);
	survey->fn(&p, survey->arg);
	return 0;
}

int dmt_status_survey(struct dmt_link *l, void (*fn)(const struct dmt_presence *p, void *arg),
		      void *arg)
{
	struct survey survey = { fn, arg };
	int ret = dmring_status_each(l->ring, survey_one, &survey);

	return ret < 0 ? ret : 0;
}
