// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Formatting and parsing of the body of a state file. Each line has a keyword and numbers.
 *
 * Later versions may add numbers and keywords. The parser skips those.
 */
#include <errno.h>
#include <netdb.h>
#include <stdlib.h>

#include "common/util/log.h"
#include "state.h"

#define NUMBERS		8	/* maximum per line */
#define ADDR_SIZE	64	/* an IPv6 address with a device name */

/*
 * Writing
 */

__printf(2, 3) static void put(char **at, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	*at += vsprintf(*at, fmt, args);
	va_end(args);
}

static void put_view(char **at, const struct dmring_view *v)
{
	u16 i;

	put(at, "view %u %llu %u\n", v->number, v->base, v->quorum);
	for (i = 0; i < v->count; i++)
		put(at, "host %u 0x%016llx\n", v->node[i], v->inc[i]);
}

static void put_record(char **at, const struct dmring_view_record *rec, u64 cluster_id)
{
	u16 i;

	put(at, "next %u %u %u %u %u %llu %llu 0x%016llx\n", rec->number, rec->attempt,
	    rec->prev, rec->sequencer, rec->quorum, rec->ordered, rec->base, cluster_id);
	for (i = 0; i < rec->count; i++)
		put(at, "next-host %u 0x%016llx %u\n", rec->host[i].node, rec->host[i].inc,
		    rec->host[i].stays);
	for (i = 0; i < rec->cuts; i++)
		put(at, "cut %u %llu %u\n", rec->cut[i].node, rec->cut[i].seq, rec->cut[i].reason);
}

static void put_voters(char **at, const char *keyword, const struct voters *v)
{
	u16 i;

	for (i = 0; i < v->count; i++)
		put(at, "%s %u\n", keyword, v->node[i]);
}

static void put_contact(char **at, u32 node, const struct addr *addr)
{
	char host[ADDR_SIZE];

	if (addr->len &&
	    !getnameinfo(&addr->any, addr->len, host, sizeof(host), NULL, 0, NI_NUMERICHOST))
		put(at, "at %u %s %u\n", node, host, ntohs(addr_port(addr)));
}

size_t state_text_put(char *text, const struct persistent_state *ps, const struct hosts *h)
{
	char *at = text;
	u16 i;

	put(&at, "id 0x%016llx\n", ps->id);
	put(&at, "node %u\n", ps->node);
	put(&at, "birth 0x%016llx\n", ps->cluster_id);
	put_view(&at, &ps->view);
	put(&at, "promised %u\n", ps->promised);
	if (ps->obsolete)
		put(&at, "obsolete 0x%016llx\n", ps->obsolete);
	put_voters(&at, "voter", &ps->voters);
	put_voters(&at, "fill-voter", &ps->voters);
	if (ps->accepted.number) {
		put_record(&at, &ps->accepted, ps->next_cluster_id);
		put_voters(&at, "next-voter", &ps->next_voters);
	}
	for (i = 0; h && i < h->count; i++)
		put_contact(&at, h->of[i].contact.node, hosts_addr(&h->of[i]));
	return at - text;
}

/*
 * Reading
 */

static bool parse_id(struct persistent_state *ps, const u64 *n)
{
	ps->id = n[0];
	return ps->id;
}

static bool parse_node(struct persistent_state *ps, const u64 *n)
{
	ps->node = n[0];
	return ps->node;
}

static bool parse_cluster_id(struct persistent_state *ps, const u64 *n)
{
	ps->cluster_id = n[0];
	return true;
}

static bool parse_view(struct persistent_state *ps, const u64 *n)
{
	ps->view.number = n[0];
	ps->view.base = n[1];
	ps->view.quorum = n[2];
	return ps->view.number;
}

static bool parse_host(struct persistent_state *ps, const u64 *n)
{
	struct dmring_view *v = &ps->view;

	if (v->count == DMRING_HOSTS_MAX || n[0] <= (v->count ? v->node[v->count - 1] : 0))
		return false;
	v->node[v->count] = n[0];
	v->inc[v->count++] = n[1];
	return true;
}

static bool parse_promised(struct persistent_state *ps, const u64 *n)
{
	ps->promised = n[0];
	return true;
}

static bool parse_next(struct persistent_state *ps, const u64 *n)
{
	struct dmring_view_record *rec = &ps->accepted;

	rec->number = n[0];
	rec->attempt = n[1];
	rec->prev = n[2];
	rec->sequencer = n[3];
	rec->quorum = n[4];
	rec->ordered = n[5];
	rec->base = n[6];
	ps->next_cluster_id = n[7];
	return rec->number;
}

static bool parse_next_host(struct persistent_state *ps, const u64 *n)
{
	struct dmring_view_record *rec = &ps->accepted;

	if (rec->count == DMRING_HOSTS_MAX)
		return false;
	rec->host[rec->count++] = (struct dmring_next_host){
		.node = n[0], .inc = n[1], .stays = n[2] };
	return true;
}

static bool parse_cut(struct persistent_state *ps, const u64 *n)
{
	struct dmring_view_record *rec = &ps->accepted;

	if (rec->cuts == DMRING_HOSTS_MAX)
		return false;
	rec->cut[rec->cuts++] = (struct dmring_cut){ .node = n[0], .seq = n[1], .reason = n[2] };
	return true;
}

static bool parse_obsolete(struct persistent_state *ps, const u64 *n)
{
	ps->obsolete = n[0];
	return true;
}

static bool add_voter(struct voters *v, u32 node)
{
	if (v->count == DMRING_HOSTS_MAX || node <= (v->count ? v->node[v->count - 1] : 0))
		return false;
	v->node[v->count++] = node;
	return true;
}

static bool parse_voter(struct persistent_state *ps, const u64 *n)
{
	return add_voter(&ps->voters, n[0]);
}

static bool parse_next_voter(struct persistent_state *ps, const u64 *n)
{
	return add_voter(&ps->next_voters, n[0]);
}

static const struct line {
	const char *keyword;
	int numbers;
	bool (*parse)(struct persistent_state *ps, const u64 *n);
} lines[] = {
	{ "id", 1, parse_id },
	{ "node", 1, parse_node },
	{ "birth", 1, parse_cluster_id },
	{ "view", 3, parse_view },
	{ "host", 2, parse_host },
	{ "promised", 1, parse_promised },
	{ "next", 8, parse_next },
	{ "next-host", 3, parse_next_host },
	{ "cut", 3, parse_cut },
	{ "obsolete", 1, parse_obsolete },
	{ "voter", 1, parse_voter },
	{ "next-voter", 1, parse_next_voter },
	{ }
};

static bool parse_line(struct persistent_state *ps, char *text)
{
	const char *keyword = strsep(&text, " ");
	const struct line *l = lines;
	u64 n[NUMBERS];
	char *end;
	int i;

	while (l->keyword && strcmp(l->keyword, keyword))
		l++;
	if (!l->keyword)
		return true;
	for (i = 0; i < l->numbers; i++) {
		if (!text)
			return false;
		errno = 0;
		n[i] = strtoull(text, &end, 0);
		if (errno || end == text || (*end && *end != ' '))
			return false;
		text = *end ? end + 1 : NULL;
	}
	return l->parse(ps, n);
}

/* An address is only a hint. Skip an unusable one, such as one whose device no longer exists. */
static void parse_contact(struct hosts *h, u32 self, const char *line)
{
	const struct addrinfo numeric = { .ai_flags = AI_NUMERICHOST };
	struct addrinfo *found;
	char text[ADDR_SIZE];
	struct host *host;
	u32 node;
	u16 port;

	if (sscanf(line, "at %u %63s %hu", &node, text, &port) != 3 || !node || node == self ||
	    getaddrinfo(text, NULL, &numeric, &found))
		return;
	host = hosts_get(h, node);
	if (host && addr_from_sockaddr(&host->contact.at, found->ai_addr))
		addr_set_port(&host->contact.at, htons(port));
	freeaddrinfo(found);
}

static bool is_valid(struct persistent_state *ps)
{
	if (!ps->id || !ps->node || !ps->view.number)
		return false;
	ps->view.self = dmring_view_index(&ps->view, ps->node);
	return !ps->accepted.number || !dmring_view_check_record(&ps->accepted, NULL);
}

int state_text_get(char *text, struct persistent_state *ps, struct hosts *h)
{
	char *line;

	memset(ps, 0, sizeof(*ps));
	while ((line = strsep(&text, "\n"))) {
		if (h)
			parse_contact(h, ps->node, line);
		if (*line && !parse_line(ps, line))
			return -EINVAL;
	}
	return is_valid(ps) ? 0 : -EINVAL;
}
