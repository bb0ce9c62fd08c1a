// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Parsers for option values: numbers, sizes, durations, enumerations, addresses, users and groups
 */
#include <ctype.h>
#include <errno.h>
#include <grp.h>
#include <math.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <libmnl/libmnl.h>

#include "args.h"

/* Bytes. A request has a fixed size; the kernel checks the exact limit of each attribute. */
#define TEXT_VALUE_MAX	255

#define OR_UNITS	", or a duration such as " DURATION_EXAMPLES

static int need_value(struct args *w, const struct arg_spec *d, const char **to)
{
	return args_require(w, to, "\"%s\" needs a value", d->name);
}

static int bad_value(struct args *w, const struct arg_spec *d, const char *text,
		     const char *expected)
{
	bool is_flag = *text == '-' && !isdigit((unsigned char)text[1]);

	return args_invalid(w, text, "invalid value \"%s\" for \"%s\": expected %s%s", text,
			    d->name, expected, is_flag ? "; put flags before the options" : "");
}

static int too_large(struct args *w, const struct arg_spec *d, const char *text, __u64 max)
{
	return args_error(w, "value \"%s\" for \"%s\" is too large (at most %llu)", text, d->name,
			  max);
}

/* Parses leading digits, without sign or space. Sets errno on overflow. */
static bool parse_digits(const char *text, int base, __u64 *to, char **end)
{
	if (*text < '0' || *text > '9')
		return false;
	errno = 0;
	*to = strtoull(text, end, base);
	return true;
}

static int read_number(struct args *w, const struct arg_spec *d, int base, __u64 max, __u64 *to)
{
	const char *text;
	char *end;

	if (need_value(w, d, &text))
		return STATUS_USAGE;
	if (!parse_digits(text, base, to, &end) || *end)
		return bad_value(w, d, text, base == 8 ? "an octal number" : "a whole number");
	if (errno || *to > max)
		return too_large(w, d, text, max);
	return STATUS_OK;
}

static int suffix_shift(const char *end)
{
	static const char letters[] = "kKmMgG";
	const char *at;

	if (!*end)
		return 0;
	at = strchr(letters, *end);
	return at && !end[1] ? 10 * (int)((at - letters) / 2 + 1) : -1;
}

static int read_bytes(struct args *w, const struct arg_spec *d, __u64 max, __u64 *to)
{
	const char *text;
	int shift = -1;
	char *end;

	if (need_value(w, d, &text))
		return STATUS_USAGE;
	if (parse_digits(text, 10, to, &end))
		shift = suffix_shift(end);
	if (shift < 0)
		return bad_value(w, d, text, "a number of bytes, optionally with K, M or G");
	if (errno || *to > max >> shift)
		return too_large(w, d, text, max);
	*to <<= shift;
	return STATUS_OK;
}

int args_put_u32(struct args *w, const struct arg_spec *d, void *to)
{
	__u64 n;

	if (read_number(w, d, 10, UINT32_MAX, &n))
		return STATUS_USAGE;
	mnl_attr_put_u32(to, d->at, n);
	return STATUS_OK;
}

int args_put_u64(struct args *w, const struct arg_spec *d, void *to)
{
	__u64 n;

	if (read_number(w, d, 10, UINT64_MAX, &n))
		return STATUS_USAGE;
	mnl_attr_put_u64(to, d->at, n);
	return STATUS_OK;
}

/* @unit is the attribute's unit in nanoseconds, and @symbol is its name. */
static int put_duration(struct args *w, const struct arg_spec *d, __s64 unit, const char *symbol,
			void *to)
{
	const char *text = w->argc ? w->argv[0] : "";
	__s64 ns = duration_parse(text);

	if (!text[strspn(text, "0123456789")])
		return args_put_u32(w, d, to);

	args_next(w);
	if (ns < 0)
		return bad_value(w, d, text, "a whole number" OR_UNITS);
	if (ns % unit)
		return args_error(w, "value \"%s\" for \"%s\" is not a multiple of 1%s", text,
				  d->name, symbol);
	if (ns / unit > UINT32_MAX)
		return args_error(w, "value \"%s\" for \"%s\" is too large (at most %u%s)", text,
				  d->name, UINT32_MAX, symbol);

	mnl_attr_put_u32(to, d->at, ns / unit);
	return STATUS_OK;
}

int args_put_ms(struct args *w, const struct arg_spec *d, void *to)
{
	return put_duration(w, d, 1000000, "ms", to);
}

int args_put_seconds(struct args *w, const struct arg_spec *d, void *to)
{
	return put_duration(w, d, 1000000000, "s", to);
}

int args_put_text(struct args *w, const struct arg_spec *d, void *to)
{
	const char *text;

	if (need_value(w, d, &text))
		return STATUS_USAGE;
	if (strlen(text) > TEXT_VALUE_MAX)
		return args_error(w, "the value for \"%s\" is too long (%zu bytes)", d->name,
				  strlen(text));
	mnl_attr_put_strz(to, d->at, text);
	return STATUS_OK;
}

int args_put_flag(struct args *w, const struct arg_spec *d, void *to)
{
	(void)w;
	mnl_attr_put(to, d->at, 0, NULL);
	return STATUS_OK;
}

int args_put_octal(struct args *w, const struct arg_spec *d, void *to)
{
	__u64 n;

	if (read_number(w, d, 8, UINT32_MAX, &n))
		return STATUS_USAGE;
	mnl_attr_put_u32(to, d->at, n);
	return STATUS_OK;
}

int args_put_bytes32(struct args *w, const struct arg_spec *d, void *to)
{
	__u64 n;

	if (read_bytes(w, d, UINT32_MAX, &n))
		return STATUS_USAGE;
	mnl_attr_put_u32(to, d->at, n);
	return STATUS_OK;
}

int args_put_bytes64(struct args *w, const struct arg_spec *d, void *to)
{
	__u64 n;

	if (read_bytes(w, d, UINT64_MAX, &n))
		return STATUS_USAGE;
	mnl_attr_put_u64(to, d->at, n);
	return STATUS_OK;
}

int args_put_enum(struct args *w, const struct arg_spec *d, void *to)
{
	const char *text;
	__u8 i;

	if (need_value(w, d, &text))
		return STATUS_USAGE;
	for (i = 0; d->names[i]; i++) {
		if (!strcasecmp(d->names[i], text)) {
			mnl_attr_put_u8(to, d->at, i);
			return STATUS_OK;
		}
	}
	return bad_value(w, d, text, args_syntax(d));
}

int args_put_addr(struct args *w, const struct arg_spec *d, void *to)
{
	const char *text;
	struct addr addr;

	if (need_value(w, d, &text) || addr_read(w, d->name, text, &addr))
		return STATUS_USAGE;
	mnl_attr_put(to, d->at, addr.len, &addr.any);
	return STATUS_OK;
}

/* Fallback for a value that is not a known name: a numeric ID. @what is "user" or "group". */
static int put_id(struct args *w, const struct arg_spec *d, const char *what, void *to)
{
	if (w->argc && !isdigit((unsigned char)*w->argv[0]))
		return args_invalid(w, w->argv[0], "\"%s\": %s \"%s\" does not exist", d->name,
				    what,
				    w->argv[0]);
	return args_put_u32(w, d, to);
}

int args_put_user(struct args *w, const struct arg_spec *d, void *to)
{
	struct passwd *user = w->argc ? getpwnam(w->argv[0]) : NULL;

	if (!user)
		return put_id(w, d, "user", to);
	args_next(w);
	mnl_attr_put_u32(to, d->at, user->pw_uid);
	return STATUS_OK;
}

int args_put_group(struct args *w, const struct arg_spec *d, void *to)
{
	struct group *group = w->argc ? getgrnam(w->argv[0]) : NULL;

	if (!group)
		return put_id(w, d, "group", to);
	args_next(w);
	mnl_attr_put_u32(to, d->at, group->gr_gid);
	return STATUS_OK;
}

static void *at(void *to, const struct arg_spec *d)
{
	return (char *)to + d->at;
}

int args_set_u32(struct args *w, const struct arg_spec *d, void *to)
{
	__u64 n;

	if (read_number(w, d, 10, UINT32_MAX, &n))
		return STATUS_USAGE;
	*(__u32 *)at(to, d) = n;
	return STATUS_OK;
}

int args_set_u64(struct args *w, const struct arg_spec *d, void *to)
{
	return read_number(w, d, 10, UINT64_MAX, at(to, d));
}

int args_set_bytes(struct args *w, const struct arg_spec *d, void *to)
{
	return read_bytes(w, d, UINT64_MAX, at(to, d));
}

/*
 * Returns the nanoseconds in a bare number of seconds, or -1. The rounding must not change: the
 * result is part of a function's hash, and a new hash restarts the function.
 */
static __s64 parse_seconds(const char *text)
{
	char *end;
	double seconds = strtod(text, &end);

	if (end == text || *end || !isfinite(seconds))
		return -1;
	return seconds < 0 || seconds > DURATION_MAX_SECONDS ? -1 : (__s64)(seconds * 1e9);
}

/* Stores nanoseconds in an __s64. */
int args_set_seconds(struct args *w, const struct arg_spec *d, void *to)
{
	const char *text;
	__s64 ns;

	if (need_value(w, d, &text))
		return STATUS_USAGE;

	ns = duration_parse(text);
	if (ns < 0)
		ns = parse_seconds(text);
	if (ns < 0)
		return bad_value(w, d, text, "a number of seconds from 0 to 1000000000" OR_UNITS);

	*(__s64 *)at(to, d) = ns;
	return STATUS_OK;
}

int args_set_text(struct args *w, const struct arg_spec *d, void *to)
{
	return need_value(w, d, at(to, d));
}

int args_set_true(struct args *w, const struct arg_spec *d, void *to)
{
	(void)w;
	*(bool *)at(to, d) = true;
	return STATUS_OK;
}

int args_bit(struct args *w, const struct arg_spec *d, void *to)
{
	(void)to;
	w->bits |= d->bit;
	return STATUS_OK;
}

int args_skip(struct args *w, const struct arg_spec *d, void *to)
{
	const char *text;

	(void)to;
	return need_value(w, d, &text);
}

static const struct default_syntax {
	int (*take)(struct args *w, const struct arg_spec *d, void *to);
	const char *text;
} default_syntax[] = {
	{ args_put_u32, "N" },
	{ args_put_u64, "N" },
	{ args_set_u32, "N" },
	{ args_set_u64, "N" },
	{ args_put_bytes32, "BYTES" },
	{ args_put_bytes64, "BYTES" },
	{ args_set_bytes, "BYTES" },
	{ args_put_octal, "OCTAL" },
	{ args_put_addr, "ADDR:PORT" },
	{ args_put_user, "UID" },
	{ args_put_group, "GID" },
	{ args_put_ms, "MS" },
	{ args_put_seconds, "SEC" },
	{ args_set_seconds, "SEC" },
	{ args_put_flag, "" },
	{ args_set_true, "" },
	{ args_bit, "" },
	{ NULL, "TEXT" }
};

static const char *join_names(const char *const *names)
{
	static char text[256];
	size_t len = 0;

	for (; *names && len < sizeof(text); names++)
		len += snprintf(text + len, sizeof(text) - len, "%s%s", len ? "|" : "", *names);
	return text;
}

const char *args_syntax(const struct arg_spec *d)
{
	const struct default_syntax *s = default_syntax;

	if (d->value)
		return d->value;
	if (d->names)
		return join_names(d->names);
	while (s->take && s->take != d->take)
		s++;
	return s->text;
}
