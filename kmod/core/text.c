// SPDX-License-Identifier: GPL-2.0-only
/* Ring name validation, text sanitising and socket error messages. */
#include "text.h"

/* Returns the length of the UTF-8 sequence that starts with @lead, or 0 if none starts with it. */
static u32 sequence_length(u8 lead)
{
	if (lead < 0x80)
		return 1;
	if (lead < 0xc0 || lead >= 0xf8)
		return 0;
	if (lead < 0xe0)
		return 2;
	return lead < 0xf0 ? 3 : 4;
}

/*
 * Decode the character at @s into *@c. Returns its length in bytes, or 0 for invalid UTF-8. NUL is
 * never a continuation byte, so this does not read past the end of the string.
 */
static u32 next_char(const char *s, u32 *c)
{
	static const u32 least[] = { 0, 0, 0x80, 0x800, 0x10000 };
	u8 lead = *s;
	u32 i, n = sequence_length(lead);

	*c = n > 1 ? lead & (0x7f >> n) : lead;
	for (i = 1; i < n; i++) {
		if ((s[i] & 0xc0) != 0x80)
			return 0;
		*c = *c << 6 | (s[i] & 0x3f);
	}
	if (n && (*c < least[n] || *c > 0x10ffff || (*c >= 0xd800 && *c < 0xe000)))
		return 0;
	return n;
}

/* Returns true for white space, control characters and zero-width characters. */
static bool is_invisible(u32 c)
{
	static const u32 invisible[][2] = {
		{ 0, 0x20 }, { 0x7f, 0xa0 }, { 0xad, 0xad }, { 0x1680, 0x1680 },
		{ 0x180e, 0x180e }, { 0x2000, 0x200f }, { 0x2028, 0x202f }, { 0x205f, 0x206f },
		{ 0x3000, 0x3000 }, { 0xfeff, 0xfeff }, { 0xfff9, 0xfffb },
	};
	u32 i;

	for (i = 0; i < ARRAY_SIZE(invisible); i++)
		if (c >= invisible[i][0] && c <= invisible[i][1])
			return true;
	return false;
}

int dmring_name_check(const char *name, char *why)
{
	const char *at;
	u32 n, c;

	if (!*name)
		return dmring_why(why, -EINVAL, "the ring name is missing or empty");
	if (strnlen(name, DMRING_NAME_SIZE) == DMRING_NAME_SIZE)
		return dmring_why(why, -ENAMETOOLONG,
				  "the ring name is too long (maximum %d bytes)",
				  DMRING_NAME_SIZE - 1);
	for (at = name; *at; at += n) {
		n = next_char(at, &c);
		if (!n)
			return dmring_why(why, -EINVAL, "the ring name is not valid UTF-8");
		if (c == '/' || is_invisible(c))
			return dmring_why(why, -EINVAL,
					  "the ring name must not contain a slash, space or control character");
	}
	return 0;
}

void dmring_text_clean(char *text)
{
	u32 n, c;

	for (; *text; text += n) {
		n = next_char(text, &c);
		if (n && (c == ' ' || !is_invisible(c)))
			continue;
		*text = '?';
		n = 1;
	}
}

const char *dmring_net_error(int err)
{
	static const struct {
		int err;
		const char *text;
	} causes[] = {
		{ ECONNREFUSED, "connection refused; check that the ring exists on that host" },
		{ ECONNRESET, "connection closed by the remote host" },
		{ EPIPE, "connection closed by the remote host" },
		{ ECONNABORTED, "connection aborted" },
		{ EKEYEXPIRED, "reconnecting to authenticate with the current key" },
		{ ETIMEDOUT, "connection timed out" },
		{ EHOSTUNREACH, "no route to host" },
		{ ENETUNREACH, "network is unreachable" },
		{ EHOSTDOWN, "host is down" },
		{ ENETDOWN, "the local network is down" },
		{ EADDRNOTAVAIL, "the address is not assigned to this host" },
		{ EADDRINUSE, "address already in use" },
		{ EAFNOSUPPORT, "address family not supported on this host" },
		{ ENODEV, "no such network interface on this host" },
		{ EACCES, "permission denied" },
		{ EPERM, "blocked by this host's firewall" },
		{ EMSGSIZE, "packet too large for the network (MTU)" },
		{ EINVAL, "invalid address" },
		{ ENOMEM, "out of memory" },
		{ ENOBUFS, "out of memory" },
		{ EMFILE, "too many open files" },
		{ ENFILE, "too many open files" },
	};
	u32 i;

	for (i = 0; i < ARRAY_SIZE(causes); i++)
		if (causes[i].err == -err)
			return causes[i].text;
	return "unknown network error";
}
