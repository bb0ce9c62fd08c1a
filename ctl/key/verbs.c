// SPDX-License-Identifier: GPL-2.0-or-later
/* ringctl key: the verbs, and printing a new key */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sodium.h>

#include "common/util/stdout.h"
#include "key.h"

/* The shell creates the file according to its umask, but ringd rejects a world-accessible key. */
static void restrict_output(void)
{
	struct stat st;

	if (fstat(STDOUT_FILENO, &st) || !S_ISREG(st.st_mode) || !(st.st_mode & 0007))
		return;
	if (fchmod(STDOUT_FILENO, st.st_mode & 0700))
		log_info("warning: all users can access the key: cannot change its file's mode: %m");
}

static int generate_key(void)
{
	char text[KEY_TEXT_SIZE];
	int status;

	if (sodium_init() < 0)
		return log_err("cannot generate a key: libsodium failed to initialize");
	restrict_output();
	key_file_generate(text);
	puts(text);
	sodium_memzero(text, sizeof(text));
	status = output_commit();
	if (!status && isatty(STDOUT_FILENO))
		log_info("store this key in /etc/dmring.key on each host (owner root, mode 0600)");
	return status;
}

/* A verb without a name gets all other words, even the alias of "show". */
static int run_unnamed(struct args *w)
{
	const char *word = args_next(w);

	if (!word)
		return generate_key();
	if (!strcmp(word, "list"))
		return key_hosts_show(w);
	return args_error(w, "unknown verb \"%s\"; see \"ringctl key help\"", word);
}

const struct verb key_verbs[] = {
	VERB("add", "", key_add, .options = key_add_options,
	     .help = "Make this host also accept the new key on stdin. This is the first step of\n"
		     "a key rotation. Finish each step on all hosts before the next.",
	     .example = "ringctl key add <new.key"),
	VERB("switch", "", key_switch, .options = key_step_options,
	     .help = "Make this host send with the new key, if all hosts accept that key.",
	     .example = "ringctl key switch"),
	VERB("retire", "", key_retire, .options = key_step_options,
	     .help = "Remove the old key from this host, if no host sends with it.",
	     .example = "ringctl key retire"),
	VERB("cancel", "", key_cancel, .options = key_step_options,
	     .help = "Remove the new key from this host, if no other host sends with it.",
	     .example = "ringctl key cancel"),
	VERB("show", "", key_hosts_show,
	     .help = "Show the IDs of the keys that each host sends with and accepts.",
	     .example = "ringctl key show"),
	VERB(NULL, "", run_unnamed,
	     .help = "Print a new secret key for the option \"key\" of dmring.conf.",
	     .example = "ringctl key >new.key"),
	{ }
};
