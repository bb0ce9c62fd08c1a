// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The parser of commands in RESP. A command is an array of strings, or an inline command:
 *
 *   *2\r\n$4\r\nPING\r\n$5\r\nhello\r\n		PING "hello"\n
 *
 * hiredis parses only the first form, and allocates whatever size a header announces.
 */
#include "resp.h"

#define DIGITS_MAX	10

static enum resp_status invalid(struct resp_result *r, const char *error)
{
	r->error = error;
	return RESP_INVALID;
}

/* Reads a line such as "$12". Returns its length, 0 if it is incomplete, or -1. */
static int read_header(const char *data, size_t len, char type, __u64 *number)
{
	size_t n = 1;

	if (!len || data[0] != type)
		return len ? -1 : 0;
	for (*number = 0; n < len && n <= DIGITS_MAX && g_ascii_isdigit(data[n]); n++)
		*number = *number * 10 + data[n] - '0';
	if (n == len)
		return 0;
	if (n == 1 || data[n] != '\r' || *number > G_MAXINT32)
		return -1;
	if (n + 1 == len)
		return 0;
	return data[n + 1] == '\n' ? (int)n + 2 : -1;
}

static enum resp_status bad_word(struct resp_result *r, int header)
{
	return header ? invalid(r, "expected '$' and the length of a string") : RESP_INCOMPLETE;
}

static enum resp_status discard(struct resp_parser *p, const char *data, size_t len,
				struct resp_result *r)
{
	__u64 size;
	int header;

	if (!p->skip) {
		header = read_header(data, len, '$', &size);
		if (header <= 0)
			return bad_word(r, header);
		p->skip = header + size + 2;
		p->left--;
	}
	r->used = MIN(p->skip, len);
	p->skip -= r->used;
	p->discarding = p->skip || p->left;
	return RESP_NOTHING;
}

static enum resp_status too_large(struct resp_parser *p, struct resp_result *r)
{
	r->used = p->checked;
	p->checked = 0;
	p->discarding = true;
	return RESP_TOO_LARGE;
}

static enum resp_status complete(struct resp_parser *p, const char *data, struct resp_result *r)
{
	__u64 count = 0;

	r->used = p->checked;
	r->words.at = data + read_header(data, p->checked, '*', &count);
	r->words.left = count;
	p->checked = 0;
	return count ? RESP_COMMAND : RESP_NOTHING;
}

static enum resp_status parse_words(struct resp_parser *p, const struct resp_limits *limits,
				    const char *data, size_t len, struct resp_result *r)
{
	__u64 size, end;
	int header;

	for (; p->left; p->left--) {
		header = read_header(data + p->checked, len - p->checked, '$', &size);
		if (header <= 0)
			return bad_word(r, header);
		end = p->checked + header + size + 2;
		if (size > limits->word || end > limits->command)
			return too_large(p, r);
		if (end > len)
			return RESP_INCOMPLETE;
		if (memcmp(data + end - 2, "\r\n", 2))
			return invalid(r, "a string does not have the announced length");
		p->checked = end;
	}
	return complete(p, data, r);
}

static enum resp_status parse_array(struct resp_parser *p, const struct resp_limits *limits,
				    const char *data, size_t len, struct resp_result *r)
{
	__u64 count;
	int header;

	if (!p->checked) {
		header = read_header(data, len, '*', &count);
		if (header <= 0)
			return header ? invalid(r, "expected the number of strings after '*'") :
					RESP_INCOMPLETE;
		p->checked = header;
		p->left = count;
		if (count > limits->words)
			return too_large(p, r);
	}
	return parse_words(p, limits, data, len, r);
}

/* Consumes what follows a backslash in double quotes, and returns the byte that it stands for. */
static char unescape(const char **text, const char *end)
{
	static const char letters[] = "nrtba", bytes[] = "\n\r\t\b\a";
	const char *at = (*text)++, *letter = *at ? strchr(letters, *at) : NULL;

	if (*at == 'x' && end - at > 2 && g_ascii_isxdigit(at[1]) && g_ascii_isxdigit(at[2])) {
		*text += 2;
		return g_ascii_xdigit_value(at[1]) << 4 | g_ascii_xdigit_value(at[2]);
	}
	return letter ? bytes[letter - letters] : *at;
}

/* Returns the end of the word at @at, or NULL if its quotes are invalid. */
static const char *read_word(GString *word, const char *at, const char *end)
{
	char quote = 0, c;

	while (at < end && (quote || !g_ascii_isspace(*at))) {
		c = *at++;
		if (quote && c == quote)
			return at == end || g_ascii_isspace(*at) ? at : NULL;
		if (!quote && (c == '"' || c == '\''))
			quote = c;
		else if (c == '\\' && at < end && (quote == '"' || (quote && *at == quote)))
			g_string_append_c(word, unescape(&at, end));
		else
			g_string_append_c(word, c);
	}
	return quote ? NULL : at;
}

/* Splits an inline command into words, and encodes them like the strings of an array command. */
static enum resp_status split_line(const char *at, const char *end, struct resp_result *r)
{
	g_autoptr(GString) word = g_string_new(NULL);
	static GString *words;

	words = g_string_truncate(words ?: g_string_new(NULL), 0);
	while (at < end) {
		if (g_ascii_isspace(*at)) {
			at++;
			continue;
		}
		at = read_word(g_string_truncate(word, 0), at, end);
		if (!at)
			return invalid(r, "unbalanced quotes in an inline command");
		reply_string(words, word->str, word->len);
		r->words.left++;
	}
	r->words.at = words->str;
	return r->words.left ? RESP_COMMAND : RESP_NOTHING;
}

static enum resp_status parse_inline(struct resp_parser *p, const char *data, size_t len,
				     struct resp_result *r)
{
	size_t most = MIN(len, RESP_INLINE_MAX);
	const char *end = memchr(data + p->checked, '\n', most - p->checked);

	p->checked = end ? 0 : most;
	if (!end)
		return most < RESP_INLINE_MAX ? RESP_INCOMPLETE :
						invalid(r, "an inline command exceeds 64 KiB");
	r->used = end + 1 - data;
	return split_line(data, end, r);
}

enum resp_status resp_parse(struct resp_parser *p, const struct resp_limits *limits,
			    const char *data, size_t len, struct resp_result *result)
{
	*result = (struct resp_result){};
	if (!len)
		return RESP_INCOMPLETE;
	if (p->discarding)
		return discard(p, data, len, result);
	return data[0] == '*' ? parse_array(p, limits, data, len, result) :
				parse_inline(p, data, len, result);
}

struct resp_string resp_take(struct resp_words *words)
{
	struct resp_string word = { "", 0 };
	__u64 len = 0;

	if (!words->left)
		return word;
	/* The parser has already validated this header, so no length limit is needed. */
	word.data = words->at + read_header(words->at, G_MAXSIZE, '$', &len);
	word.len = len;
	words->at = word.data + len + 2;
	words->left--;
	return word;
}

bool resp_is(struct resp_string word, const char *text)
{
	return word.len == strlen(text) && !g_ascii_strncasecmp(word.data, text, word.len);
}
