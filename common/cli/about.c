// SPDX-License-Identifier: GPL-2.0-or-later
/* The flags --help and --version, which every program has */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <dmring.h>

#include "common/util/log.h"
#include "about.h"

bool about_is_help(const char *word)
{
	return word && (!strcmp(word, "-h") || !strcmp(word, "--help"));
}

bool about_is_version(const char *word)
{
	return word && (!strcmp(word, "-V") || !strcmp(word, "--version"));
}

void about_print_version(const char *program)
{
	printf("%s %s\n", program, dmring_version());
}

void about_exit_if_asked(const char *word, const char *program, const char *help)
{
	if (about_is_version(word))
		about_print_version(program);
	else if (about_is_help(word))
		fputs(help, stdout);
	else
		return;

	if (fflush(stdout) || ferror(stdout))
		exit(log_err("cannot write to stdout: %m"));
	exit(STATUS_OK);
}
