/* SPDX-License-Identifier: GPL-2.0-only */
/* A mock of the name databases: the device "lo", and the user and group "root" */
#ifndef SELFTESTS_FUZZ_MOCK_NAMES_H
#define SELFTESTS_FUZZ_MOCK_NAMES_H

#include <grp.h>
#include <netdb.h>
#include <pwd.h>
#include <string.h>

/* The target replaces getaddrinfo() by a function that returns static memory. */
void __wrap_freeaddrinfo(struct addrinfo *info)
{
}

unsigned int __wrap_if_nametoindex(const char *name)
{
	return !strcmp(name, "lo");
}

char *__wrap_if_indextoname(unsigned int index, char *name)
{
	return strcpy(name, "lo");
}

struct passwd *__wrap_getpwnam(const char *name)
{
	static struct passwd root;

	return strcmp(name, "root") ? NULL : &root;
}

struct group *__wrap_getgrnam(const char *name)
{
	static struct group root;

	return strcmp(name, "root") ? NULL : &root;
}

#endif /* SELFTESTS_FUZZ_MOCK_NAMES_H */
