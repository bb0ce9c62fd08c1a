/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The flags --help and --version, which every program has */
#ifndef COMMON_CLI_ABOUT_H
#define COMMON_CLI_ABOUT_H

#include <stdbool.h>

/* Is @word "-h" or "--help", and is it "-V" or "--version"? @word may be NULL. */
bool about_is_help(const char *word);
bool about_is_version(const char *word);

/* Prints the name and version of @program to stdout. The caller checks for a write error. */
void about_print_version(const char *program);

/* If @word is one of the flags, prints @help or the version, and exits. @word may be NULL. */
void about_exit_if_asked(const char *word, const char *program, const char *help);

#endif /* COMMON_CLI_ABOUT_H */
