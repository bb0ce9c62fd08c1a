// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: service names, and the abbreviations of long ones
 *
 * Programs on all hosts must agree on the abbreviation, so it can never change.
 * dmring_service_name(3) is the specification.
 *
 * The hash keeps honest names apart. It protects nothing: anybody may use an abbreviation itself.
 */
#include "arguments.h"

#define FNV_BASIS	0xcbf29ce484222325ULL
#define FNV_PRIME	0x100000001b3ULL
#define TAIL		(DMRING_NAME_SIZE - 1 - DMRING_SERVICE_HEAD - DMRING_SERVICE_HASH - 2)
#define CONTINUATIONS_MAX	3	/* of a UTF-8 character */

static const char base64url[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

static bool is_continuation(char byte)
{
	return (byte & 0xc0) == 0x80;
}

static void put_hash(char *to, const char *name, size_t len)
{
	__u64 hash = FNV_BASIS;

	for (size_t i = 0; i < len; i++)
		hash = (hash ^ (__u8)name[i]) * FNV_PRIME;

	for (int i = 0; i < DMRING_SERVICE_HASH; i++, hash <<= 6)
		to[i] = base64url[hash >> 58];
}

void dmring_abbreviate(char to[DMRING_NAME_SIZE], const char *name, size_t len)
{
	size_t head = DMRING_SERVICE_HEAD, tail = TAIL;

	while (head > DMRING_SERVICE_HEAD - CONTINUATIONS_MAX && is_continuation(name[head]))
		head--;
	while (tail > TAIL - CONTINUATIONS_MAX && is_continuation(name[len - tail]))
		tail--;

	memset(to, DMRING_SERVICE_FILL, DMRING_NAME_SIZE - 1);
	memcpy(to, name, head);
	put_hash(to + DMRING_SERVICE_HEAD + 1, name, len);
	memcpy(to + DMRING_NAME_SIZE - 1 - tail, name + len - tail, tail + 1);
}

int dmring_invalid_text(const char *what, const char *text, size_t size)
{
	if (strlen(text) >= size)
		return dmring_fail(-ENAMETOOLONG, "the %s is too long (at most %zu bytes)", what,
				   size - 1);
	return dmring_fail(-EINVAL, "the %s contains a control character", what);
}

int dmring_service_name(const char *name, char out[DMRING_NAME_SIZE])
{
	char padded[DMRING_NAME_SIZE] = { };
	int ret;

	why_clear();
	ret = dmring_check_service(name);
	if (ret)
		return ret;

	dmring_put_service(padded, name);
	memcpy(out, padded, sizeof(padded));
	return 0;
}
