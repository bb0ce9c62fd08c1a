// SPDX-License-Identifier: GPL-2.0-or-later
/* The framing of HTTP/1.1 bodies (RFC 9112, sections 6 and 7) */
#include "http.h"

#define FRAMING_MAX	(32 << 10)	/* limit for chunk extensions or trailers without data */

void body_init(struct body *b, __s64 length, bool chunked)
{
	*b = (struct body){ .left = chunked ? 0 : length };
	if (chunked)
		b->state = BODY_CHUNK_SIZE;
	else if (length)
		b->state = length < 0 ? BODY_UNTIL_EOF : BODY_SIZED;
}

static enum body_state after_line(const struct body *b)
{
	if (b->state == BODY_CHUNK_END)
		return BODY_CHUNK_SIZE;
	if (b->state == BODY_TRAILER)
		return b->column ? BODY_TRAILER : BODY_DONE;
	if (!b->column)
		return BODY_INVALID;
	return b->left ? BODY_CHUNK_DATA : BODY_TRAILER;
}

static enum body_state after_byte(struct body *b, char c)
{
	if (b->state == BODY_CHUNK_END)
		return BODY_INVALID;
	if (b->state != BODY_CHUNK_SIZE && b->state != BODY_CHUNK_SPACE)
		return b->state;
	if (b->column && (c == ';' || c == ' ' || c == '\t'))
		return c == ';' ? BODY_CHUNK_EXTENSION : BODY_CHUNK_SPACE;
	if (b->state == BODY_CHUNK_SPACE || !g_ascii_isxdigit(c) || b->left > G_MAXINT64 / 16)
		return BODY_INVALID;
	b->left = b->left * 16 + g_ascii_xdigit_value(c);
	return BODY_CHUNK_SIZE;
}

/* Lines must end with CRLF. A reverse proxy might read LF alone differently from ringapp. */
static void take_framing(struct body *b, char c)
{
	if (++b->framing > FRAMING_MAX || (c == '\n') != b->cr) {
		b->state = BODY_INVALID;
	} else if (c == '\n') {
		b->state = after_line(b);
		b->column = 0;
	} else if (c != '\r') {
		b->state = after_byte(b, c);
		b->column++;
	}
	b->cr = c == '\r';
}

static size_t take_data(struct body *b, const char *data, size_t len, GString *to)
{
	len = MIN(len, b->left);
	if (to)
		g_string_append_len(to, data, len);
	b->total += len;
	b->left -= len;
	b->framing = 0;
	if (!b->left)
		b->state = b->state == BODY_CHUNK_DATA ? BODY_CHUNK_END : BODY_DONE;
	return len;
}

static bool is_in_data(const struct body *b)
{
	return b->state == BODY_SIZED || b->state == BODY_UNTIL_EOF || b->state == BODY_CHUNK_DATA;
}

size_t body_take(struct body *b, const char *data, size_t len, GString *to, size_t room)
{
	size_t used = 0, n;

	while (used < len && b->state != BODY_DONE && b->state != BODY_INVALID) {
		if (!is_in_data(b)) {
			take_framing(b, data[used++]);
			continue;
		}
		if (!room)
			break;
		n = take_data(b, data + used, MIN(len - used, room), to);
		used += n;
		room -= n;
	}
	return used;
}

void body_add_chunk(GString *to, const char *data, size_t len)
{
	if (!len)
		return;
	g_string_append_printf(to, "%zx\r\n", len);
	g_string_append_len(to, data, len);
	g_string_append(to, "\r\n");
}
