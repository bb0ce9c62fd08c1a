// SPDX-License-Identifier: GPL-2.0-or-later
/* ringctl init: the next steps */
#include <fnmatch.h>
#include <string.h>
#include <unistd.h>

#include "common/conf/config.h"
#include "init.h"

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
		puts("With two hosts, the quorum needs both: the ring stops when either fails.\n"
		     "With \"quorum dynamic\" instead of \"slow-host exclude\", either can be shut\n"
		     "down, and the first survives a failure of the second.");
	else
		printf("The ring has a quorum while %u of its %u hosts are connected.\n",
		       hosts / 2 + 1, hosts);

	if (hosts <= 2)
		puts("A ring needs three hosts to survive the failure of one.");
}

static void print_encryption(const struct init *in)
{
	if (in->ring.has_tls)
		puts("\nTLS encrypts the links, so all hosts must run dmring-host. If a host\n"
		     "uses the kernel module, first remove \"encrypt tls\" from the file.");
	else
		puts("\nWireGuard encrypts the links, which needs root. If all hosts run\n"
		     "dmring-host, you can add \"encrypt tls\" to the \"ring\" line instead.");
}

static void print_start_units(const struct init *in)
{
	puts("3. Start ringd on every host, as root:");
	if (!in->ring.has_tls)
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

	if (!in->ring.has_tls && !geteuid())
		puts("   To use the module, replace the first command with \"modprobe dmring\".");
	puts("   \"dmring-host up\" runs all programs of a host instead; see its --help.");
	puts("   For a system service, repeat \"ringctl init\" as root with \"dir /etc\".");
}

void init_print_steps(const struct init *in)
{
	printf("Wrote %s and %s.\n", in->key, in->conf);
	printf("The ring's name is \"%s\".\n", in->ring.name);
	print_quorum(in->ring.count);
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
	print_command("     ringctl ring wait ", in->ring.name, " timeout 60\n");
	print_command("     ringctl recv ", in->ring.name, " count 1\n");
	print_command("     echo hello | ringctl send ", in->ring.name, "\n");
}
