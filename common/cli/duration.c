// SPDX-License-Identifier: GPL-2.0-or-later
/* Parsing of durations with units, such as "250ms", "1.5s" and "1h30m" */
#include <ctype.h>
#include <string.h>

#include "args.h"

#define DIGITS	"0123456789"
#define SECOND	1000000000LL
#define NS_MAX	(DURATION_MAX_SECONDS * SECOND)

static const struct unit {
	const char *name;
	__s64 ns;
} units[] = {
	{ "us", SECOND / 1000000 },
	{ "ms", SECOND / 1000 },
	{ "s", SECOND },
	{ "sec", SECOND },
	{ "m", 60 * SECOND },
	{ "min", 60 * SECOND },
	{ "h", 3600 * SECOND },
	{ "d", 86400 * SECOND },
	{ }
};

/* Consumes a unit. Returns its nanoseconds, or 0 if it is unknown. */
static __s64 take_unit(const char **text)
{
	size_t len = strcspn(*text, DIGITS);
	const struct unit *u = units;

	while (u->name && (strlen(u->name) != len || strncasecmp(u->name, *text, len)))
		u++;

	*text += len;
	return u->ns;
}

/* Returns the decimal @number times @unit, or -1. Floating point would make "4.1s" inexact. */
static __s64 scale(const char *number, __s64 unit)
{
	__s64 whole = 0, ns;

	for (; isdigit((unsigned char)*number); number++) {
		whole = 10 * whole + *number - '0';
		if (whole > NS_MAX / unit)
			return -1;
	}

	ns = whole * unit;
	if (*number == '.')
		number++;
	for (; isdigit((unsigned char)*number); number++) {
		unit /= 10;
		ns += (*number - '0') * unit;
	}
	return ns;
}

/* Consumes a number and its unit. Returns nanoseconds, or -1. */
static __s64 take_part(const char **text)
{
	const char *number = *text;
	size_t len = strspn(number, DIGITS);
	__s64 unit;

	if (number[len] == '.' && isdigit((unsigned char)number[len + 1]))
		len += 1 + strspn(number + len + 1, DIGITS);

	*text += len;
	unit = take_unit(text);
	return len && unit ? scale(number, unit) : -1;
}

__s64 duration_parse(const char *text)
{
	__s64 part, ns = 0;

	do {
		part = take_part(&text);
		if (part < 0 || part > NS_MAX - ns)
			return -1;
		ns += part;
	} while (*text);

	return ns;
}
