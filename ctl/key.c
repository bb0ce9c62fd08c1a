// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl key: generating a shared secret key for ringd
 */
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sodium.h>

#include "common/cli/args.h"
#include "common/util/key-file.h"
#include "common/util/stdout.h"

/* The shell creates the file according to its umask, but ringd rejects a world-accessible key. */
static void restrict_output(void)
{
	struct stat st;

	if (!fstat(STDOUT_FILENO, &st) && S_ISREG(st.st_mode) && st.st_mode & 0007)
		fchmod(STDOUT_FILENO, st.st_mode & 0700);
}

static int generate_key(struct args *w)
{
	char text[KEY_TEXT_SIZE];
	int status;

	if (args_end(w))
		return STATUS_USAGE;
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

const struct verb key_verbs[] = {
	VERB(NULL, "", generate_key,
	     .help = "Print a new secret key for the option \"key\" of dmring.conf.",
	     .example = "ringctl key >new.key"),
	{ }
};
