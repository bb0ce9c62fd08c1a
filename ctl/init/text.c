// SPDX-License-Identifier: GPL-2.0-or-later
/* ringctl init: the text of the configuration file, and the next steps */
#include <fnmatch.h>
#include <string.h>
#include <unistd.h>

#include "common/conf/config.h"
#include "common/conf/recommended.h"
#include "init.h"

static void begin_ring_line(FILE *to, const struct init *in)
{
	conf_print_recommended(to, in->name, in->key);
	if (in->has_tls)
		fputs(" encrypt tls", to);
}

static void end_ring_line(FILE *to, const struct init *in)
{
	if (in->group)
		fprintf(to, " group %s mode 0660", in->group);
	fputc('\n', to);
}

static void print_optional_layers(FILE *to, const struct init *in)
{
	const char *table = strcmp(in->name, "config") ? "config" : "settings";

	fputs("\n# For a replicated key-value table on disk, uncomment these two lines.\n", to);
	fprintf(to, "#ring %s like %s order safe", table, in->name);
	end_ring_line(to, in);
	fprintf(to, "#table %s keep /var/lib/dmring/%s.db\n", table, table);

	fputs("\n# For \"ringctl run\", use this line instead of the first \"ring\" line.\n"
	      "# Anyone who has the key can then run commands as root on every host.\n#", to);
	begin_ring_line(to, in);
	fputs(" functions", to);
	end_ring_line(to, in);
}

void init_print_conf(FILE *to, const struct init *in)
{
	unsigned int i;

	fputs("# Written by \"ringctl init\". All hosts use the same file; see dmring.conf(5).\n"
	      "#\n"
	      "# scope network      Messages also reach the other hosts.\n"
	      "# key FILE           This key encrypts the traffic between the hosts.\n"
	      "# auth required      Each link must prove that it knows the key.\n"
	      "# quorum majority    The ring runs while more than half of its hosts do.\n"
	      "# slow-host exclude  The ring runs without a host that stays far slower.\n"
	      "# lag 3s             A reader that is 3 s behind with a full log gets a gap.\n"
	      "#                    Without this option, all senders wait for it.\n", to);
	if (in->has_tls)
		fputs("# encrypt tls        Use TLS, not WireGuard. This needs dmring-host.\n", to);
	if (in->group)
		fputs("# group, mode        The users in this group may send and receive.\n", to);
	else
		fputs("#\n# To let other users use the ring, add \"group GROUP mode 0660\".\n", to);
	begin_ring_line(to, in);
	end_ring_line(to, in);

	fputs("\n# The hosts. Each host finds itself here by its address.\n", to);
	for (i = 0; i < in->count; i++)
		fprintf(to, "peer %s node %u addr %s:%u\n", in->name, i + 1, in->hosts[i].addr,
			in->hosts[i].port);

	print_optional_layers(to, in);
}

/* Prints a part of a shell command, and quotes @word if necessary. */
static void print_command(const char *before, const char *word, const char *after)
{
	const char *quote = fnmatch("*[!-[:alnum:]/._]*", word, 0) ? "" : "'";

	printf("%s%s", before, quote);
	for (; *word; word++) {
		if (*word == '\'')
			fputs("'\\'", stdout);
		putchar(*word);
	}
	printf("%s%s", quote, after);
}

static void print_quorum(unsigned int hosts)
{
	if (hosts == 1)
		puts("One host is its own quorum: the ring stops when that host fails.");
	else if (hosts == 2)
		puts("With two hosts, the quorum needs both: the ring stops when either fails.");
	else
		printf("The ring has a quorum while %u of its %u hosts are connected.\n",
		       hosts / 2 + 1, hosts);

	if (hosts <= 2)
		puts("A ring needs three hosts to survive the failure of one.");
}

static void print_encryption(const struct init *in)
{
	if (in->has_tls)
		puts("\nTLS encrypts the links, so all hosts must run dmring-host. If a host\n"
		     "uses the kernel module, first remove \"encrypt tls\" from the file.");
	else
		puts("\nWireGuard encrypts the links, which needs root. If all hosts run\n"
		     "dmring-host, you can add \"encrypt tls\" to the \"ring\" line instead.");
}

static void print_start_units(const struct init *in)
{
	puts("3. Start ringd on every host, as root:");
	if (!in->has_tls)
		puts("     systemctl enable --now ringd\n"
		     "   On a host without the kernel module, run these commands instead:");

	puts("     export DMRING_HOST=/run/dmring-host/socket\n"
	     "     echo DMRING_HOST=$DMRING_HOST >>/etc/default/dmring\n"
	     "     systemctl enable --now dmring-host\n"
	     "     systemctl enable --now ringd");
}

static void print_start_in_shell(const struct init *in)
{
	puts("3. On every host, open a shell that needs no kernel module, and start ringd:\n"
	     "     dmring-host run");
	print_command("     ringd -c ", in->conf, "");
	print_command(" -d ", in->state, " &\n");

	if (!in->has_tls && !geteuid())
		puts("   To use the module, replace the first command with \"modprobe dmring\".");
	puts("   \"dmring-host up\" runs all programs of a host instead; see its --help.");
	puts("   For a system service, repeat \"ringctl init\" as root with \"dir /etc\".");
}

void init_print_steps(const struct init *in)
{
	printf("Wrote %s and %s.\n", in->key, in->conf);
	printf("The ring's name is \"%s\".\n", in->name);
	print_quorum(in->count);
	print_encryption(in);

	puts("\nNext steps:\n"
	     "1. Copy both files to the same paths on every host. Keep the key's mode 0600.");
	if (in->shares_address)
		puts("   Hosts that share a machine need their own state directory, and their\n"
		     "   own copy of dmring.conf with \"node ID\" on the \"ring\" line.");

	puts("2. If the hosts have a firewall, open the ports that this command lists:");
	print_command("     ringctl ports ", in->conf, "\n");

	if (!strcmp(in->conf, CONF_DEFAULT))
		print_start_units(in);
	else
		print_start_in_shell(in);

	puts("4. Wait for the ring. Then receive on one host, and send on another:");
	print_command("     ringctl ring wait ", in->name, " timeout 60\n");
	print_command("     ringctl recv ", in->name, " count 1\n");
	print_command("     echo hello | ringctl send ", in->name, "\n");
}
