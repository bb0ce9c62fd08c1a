// SPDX-License-Identifier: GPL-2.0-or-later
/* The configuration file of a new ring */
#include <string.h>

#include "config.h"
#include "template.h"

static void begin_ring_line(FILE *to, const struct conf_template *t)
{
	fprintf(to, "ring %s key %s slow-host exclude lag 3s", t->name, t->key);
	if (t->node)
		fprintf(to, " node %u", t->node);
	if (t->has_tls)
		fputs(" encrypt tls", to);
}

static void end_ring_line(FILE *to, const struct conf_template *t)
{
	if (t->group)
		fprintf(to, " group %s mode 0660", t->group);
	fputc('\n', to);
}

static void print_peer(FILE *to, const struct conf_template *t, unsigned int i)
{
	fprintf(to, "peer %s node %u addr %s", t->name, i + 1, t->hosts[i].addr);
	if (t->hosts[i].port != CONF_DEFAULT_PORT)
		fprintf(to, ":%u", t->hosts[i].port);
	fputc('\n', to);
}

static void print_table(FILE *to, const struct conf_template *t)
{
	const char *table = strcmp(t->name, "config") ? "config" : "settings";
	const char *off = t->table_dir ? "" : "#";

	if (t->table_dir)
		fputs("\n# A replicated key-value table on disk\n", to);
	else
		fputs("\n# For a replicated key-value table on disk, uncomment these two lines.\n",
		      to);

	fprintf(to, "%sring %s like %s order safe", off, table, t->name);
	end_ring_line(to, t);
	fprintf(to, "%stable %s keep %s/%s.db\n", off, table, t->table_dir ?: "/var/lib/dmring",
		table);
}

static void print_functions(FILE *to, const struct conf_template *t)
{
	fputs("\n# For \"ringctl run\", use this line instead of the first \"ring\" line.\n"
	      "# Anyone who has the key can then run commands as root on every host.\n#", to);
	begin_ring_line(to, t);
	fputs(" functions", to);
	end_ring_line(to, t);
}

void conf_print_template(FILE *to, const struct conf_template *t)
{
	unsigned int i;

	fputs("# Written by \"ringctl init\". All hosts use the same file; see dmring.conf(5).\n"
	      "#\n"
	      "# key FILE           This key encrypts and authenticates the links.\n"
	      "# slow-host exclude  The ring runs without a host that stays far slower.\n"
	      "# lag 3s             A reader that is 3 s behind with a full log gets a gap.\n"
	      "#                    Without this option, all senders wait for it.\n", to);
	if (t->has_tls)
		fputs("# encrypt tls        Use TLS, not WireGuard. This needs dmring-host.\n", to);
	if (t->group)
		fputs("# group, mode        The users in this group may send and receive.\n", to);
	else
		fputs("#\n# To let other users use the ring, add \"group GROUP mode 0660\".\n", to);
	begin_ring_line(to, t);
	end_ring_line(to, t);

	fputs("\n# The hosts. Each host finds itself here by its address.\n"
	      "# The ring runs while more than half of them do.\n", to);
	for (i = 0; i < t->count; i++)
		print_peer(to, t, i);

	print_table(to, t);
	print_functions(to, t);
	if (t->more)
		fprintf(to, "\n%s", t->more);
}
