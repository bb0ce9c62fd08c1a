// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Decoding of text files
 *
 * A byte order mark (BOM) names the encoding. Without one, the zero bytes of the first character
 * identify UTF-16 and UTF-32, because our files start with an ASCII character. Anything else is
 * read as UTF-8. Legacy 8-bit encodings cannot be told apart, so they work only in comments.
 */
#include <errno.h>
#include <iconv.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "decode.h"

#define UTF8_GROWTH	2	/* at most, from UTF-16 */

/* A BOM comes before any shorter BOM that it starts with. */
static const struct encoding {
	const char *name;
	const char *bom;
	size_t bom_len;
	const char *zeros;	/* without a BOM: which of the first four bytes are zero */
} encodings[] = {
	{ "UTF-8", "\xef\xbb\xbf", 3, NULL },
	{ "UTF-32LE", "\xff\xfe\0\0", 4, NULL },
	{ "UTF-32BE", "\0\0\xfe\xff", 4, NULL },
	{ "UTF-16LE", "\xff\xfe", 2, NULL },
	{ "UTF-16BE", "\xfe\xff", 2, NULL },
	{ "UTF-32LE", "", 0, "x000" },
	{ "UTF-32BE", "", 0, "000x" },
	{ "UTF-16LE", "", 0, "x0x0" },
	{ "UTF-16BE", "", 0, "0x0x" },
	{ "UTF-8", "", 0, NULL },
};

struct bytes {
	char *at;
	size_t len;
};

static bool has_zeros(const struct bytes *b, const char *zeros)
{
	size_t i;

	for (i = 0; zeros[i]; i++)
		if (i == b->len || !b->at[i] != (zeros[i] == '0'))
			return false;
	return true;
}

static const struct encoding *find_encoding(const struct bytes *b)
{
	const struct encoding *e = encodings;

	while (b->len < e->bom_len || memcmp(b->at, e->bom, e->bom_len) ||
	       (e->zeros && !has_zeros(b, e->zeros)))
		e++;
	return e;
}

unsigned int dmtext_line(const char *text, const char *at)
{
	unsigned int line = 1;

	for (; text < at; text++)
		line += *text == '\n';
	return line;
}

/* Records invalid text at @at, unless an error is recorded already. */
static void reject(struct dmtext *t, const char *at, const char *what, const char *hint)
{
	if (t->line)
		return;
	t->line = dmtext_line(t->data, at);
	snprintf(t->error, sizeof(t->error), "invalid %s; %s", what, hint);
}

/* Converts all of @from into @to, which is large enough. Advances both. */
static bool convert(const char *name, struct bytes *from, struct bytes *to)
{
	iconv_t cd = iconv_open("UTF-8", name);
	bool done;

	if (cd == (iconv_t)-1)
		return false;
	done = iconv(cd, &from->at, &from->len, &to->at, &to->len) != (size_t)-1;
	iconv_close(cd);
	return done;
}

static void copy_without_zeros(char *to, const struct bytes *from)
{
	size_t i;

	for (i = 0; i < from->len; i++)
		if (from->at[i])
			*to++ = from->at[i];
	*to = '\0';
}

static int decode(struct dmtext *t, const struct bytes *raw)
{
	const struct encoding *e = find_encoding(raw);
	struct bytes from = { raw->at + e->bom_len, raw->len - e->bom_len };
	struct bytes to = { malloc(UTF8_GROWTH * raw->len + 1), UTF8_GROWTH * raw->len };
	char *nul;

	t->data = to.at;
	if (!t->data)
		return -ENOMEM;
	if (!strcmp(e->name, "UTF-8"))
		to.at = mempcpy(to.at, from.at, from.len);
	else if (!convert(e->name, &from, &to))
		reject(t, to.at, e->name, "convert the file to UTF-8");
	nul = memchr(t->data, '\0', to.at - t->data);
	if (nul)
		reject(t, nul, "NUL byte", "is this a text file?");
	*to.at = '\0';
	if (t->line)
		copy_without_zeros(t->data, raw);
	return t->line ? -EILSEQ : 0;
}

static int read_all(struct bytes *b, FILE *file, size_t max)
{
	size_t size = 0;
	char *more;

	while (b->len == size && b->len <= max) {
		size = 2 * size + BUFSIZ;
		more = realloc(b->at, size);
		if (!more)
			return -ENOMEM;
		b->at = more;
		b->len += fread(b->at + b->len, 1, size - b->len, file);
	}
	if (ferror(file))
		return -errno;
	return b->len > max ? -EFBIG : 0;
}

int dmtext_load(struct dmtext *t, FILE *file, size_t max)
{
	struct bytes raw = { 0 };
	int err = read_all(&raw, file, max);

	*t = (struct dmtext){ 0 };
	if (!err)
		err = decode(t, &raw);
	free(raw.at);
	return err;
}

/* NEL, line separator and paragraph separator */
static const char *const line_ends[] = { "\xc2\x85", "\u2028", "\u2029", NULL };

/*
 * A carriage return ends a line if a line feed follows, or if the file has no line feeds. Anywhere
 * else it is ambiguous: one program would see a new line, and another the rest of a comment.
 */
static void unify_line_ends(struct dmtext *t)
{
	bool line_feeds = strchr(t->data, '\n');
	const char *next = t->data;
	size_t len;
	char *at;

	for (at = t->data; *at; at++) {
		len = dmtext_match(at, line_ends);
		if (len)
			*(char *)memset(at, ' ', len) = '\n';
		if (*at != '\r')
			continue;
		if (next <= at)
			next = at + strspn(at, TEXT_SPACES);
		if (line_feeds && (!*next || *next == '\n'))
			continue;
		if (line_feeds)
			reject(t, at, "carriage return in a line", "use one kind of line ending");
		*at = '\n';
	}
}

int dmtext_load_lines(struct dmtext *t, FILE *file, size_t max)
{
	int err = dmtext_load(t, file, max);

	if (!t->data)
		return err;
	unify_line_ends(t);
	return t->line ? -EILSEQ : 0;
}
