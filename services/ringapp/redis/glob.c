// SPDX-License-Identifier: GPL-2.0-or-later
/* Redis's patterns. fnmatch(3) stops at a NUL byte, and reads "[!a]" and "[]" differently. */
#include <sys/param.h>

#include "resp.h"

struct cursor {
	const unsigned char *at;
	const unsigned char *end;
};

/* Consumes one member of a set: an escaped byte, a range or a byte. */
static bool member_matches(struct cursor *p, unsigned char c)
{
	const unsigned char *at = p->at;

	if (at[0] == '\\' && p->end - at >= 2) {
		p->at += 2;
		return c == at[1];
	}
	if (p->end - at >= 3 && at[1] == '-') {
		p->at += 3;
		return c >= MIN(at[0], at[2]) && c <= MAX(at[0], at[2]);
	}
	return c == *p->at++;
}

/* Consumes a set such as "a-z]". As in Redis, the end of the pattern also closes a set. */
static bool set_matches(struct cursor *p, unsigned char c)
{
	bool negated = p->at < p->end && *p->at == '^', found = false;

	for (p->at += negated; p->at < p->end && *p->at != ']';)
		found |= member_matches(p, c);
	p->at += p->at < p->end;
	return found != negated;
}

/* Consumes an element that stands for one byte. */
static bool element_matches(struct cursor *p, unsigned char c)
{
	unsigned char first = *p->at++;

	if (first == '[')
		return set_matches(p, c);
	if (first == '\\' && p->at < p->end)
		return c == *p->at++;
	return first == '?' || first == c;
}

/*
 * After a mismatch, matching resumes at the last "*" with one more byte. No earlier "*" is retried.
 */
bool glob_matches(const char *pattern, size_t pattern_len, const char *name, size_t len)
{
	struct cursor p = { (const void *)pattern, (const void *)(pattern + pattern_len) };
	const unsigned char *star = NULL;
	size_t i = 0, resume = 0;

	while (i < len || p.at < p.end) {
		if (p.at < p.end && *p.at == '*') {
			star = ++p.at;
			resume = i;
		} else if (p.at < p.end && i < len && element_matches(&p, name[i])) {
			i++;
		} else if (star && resume < len) {
			p.at = star;
			i = ++resume;
		} else {
			return false;
		}
	}
	return true;
}

size_t glob_prefix_len(const char *pattern, size_t len)
{
	size_t n = 0;

	while (n < len && !(pattern[n] && strchr("*?[\\", pattern[n])))
		n++;
	return n;
}
