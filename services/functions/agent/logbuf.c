// SPDX-License-Identifier: GPL-2.0-or-later
/* Log buffers for the output of this host's instances */
#include <unistd.h>

#include "common/util/utf8.h"
#include "agent.h"

#define BUFFER_BYTES	(256 << 10)	/* per function */
#define LINE_BYTES	2048		/* longer lines are split */
#define REPLY_OVERHEAD	128		/* bytes of a reply without lines */

struct line {
	__s64 time;
	unsigned int number;
	char text[];
};

/* Lines are numbered from a random @start, so that a cursor from a previous agent is detected. */
struct logbuf {
	GQueue lines;
	size_t bytes;
	__u64 start;
	__u64 end;
	char function[DMRING_NAME_SIZE];
};

/* The output pipe of one instance; @buf holds an incomplete line. */
struct source {
	struct ev_io io;
	char function[DMRING_NAME_SIZE];
	unsigned int number;
	size_t len;
	char buf[LINE_BYTES];
};

static void free_buffer(void *arg)
{
	struct logbuf *b = arg;

	g_queue_clear_full(&b->lines, g_free);
	g_free(b);
}

static GTree *buffers(void)
{
	static GTree *all;

	all = all ?: model_tree_new(free_buffer);
	return all;
}

static struct logbuf *get_buffer(const char *function)
{
	struct logbuf *b = g_tree_lookup(buffers(), function);

	if (b)
		return b;
	b = g_new0(struct logbuf, 1);
	b->start = (g_random_int() + 1ULL) << 30;
	b->end = b->start;
	g_strlcpy(b->function, function, sizeof(b->function));
	g_tree_insert(buffers(), b->function, b);
	return b;
}

static size_t line_size(const char *text)
{
	return sizeof(struct line) + strlen(text) + 1;
}

void logbuf_add(const char *function, unsigned int number, const char *text)
{
	struct line *line = g_malloc(line_size(text));
	struct logbuf *b = get_buffer(function);

	journal_queue(g_strdup_printf("%s/%s.%u: %s", agent_ctx.ring, function, number, text));
	line->time = g_get_real_time();
	line->number = number;
	memcpy(line->text, text, strlen(text) + 1);
	g_queue_push_tail(&b->lines, line);
	b->end++;
	for (b->bytes += line_size(text); b->bytes > BUFFER_BYTES; g_free(line)) {
		line = g_queue_pop_head(&b->lines);
		b->bytes -= line_size(line->text);
	}
}

void logbuf_delete(const char *function)
{
	g_tree_remove(buffers(), function);
}

/* Replaces invalid UTF-8 and control characters, so that the line is safe on a terminal. */
static void add_sanitized(const struct source *s, const char *raw, size_t len)
{
	g_autofree char *text = g_utf8_make_valid(raw, len - (len && raw[len - 1] == '\r'));
	char *end = text + strlen(text);

	for (char *at = text; at < end; at++)
		if (*at != '\t')
			memset(at, '?', utf8_control_len(at, end - at));
	logbuf_add(s->function, s->number, text);
}

static void split_lines(struct source *s)
{
	char *at = s->buf, *end = at + s->len, *newline;

	for (; (newline = memchr(at, '\n', end - at)); at = newline + 1)
		add_sanitized(s, at, newline - at);
	if (end - at == LINE_BYTES) {
		at = g_utf8_find_prev_char(end - 4, end) ?: end;
		add_sanitized(s, s->buf, at - s->buf);
	}
	s->len = end - at;
	memmove(s->buf, at, s->len);
}

static void on_output(struct ev_loop *loop, struct ev_io *w, int events)
{
	struct source *s = container_of(w, struct source, io);
	ssize_t n = read(w->fd, s->buf + s->len, sizeof(s->buf) - s->len);

	if (n > 0) {
		s->len += n;
		split_lines(s);
	} else if (!n || errno != EAGAIN) {
		if (s->len)
			add_sanitized(s, s->buf, s->len);
		ev_io_stop(loop, w);
		close(w->fd);
		g_free(s);
	}
}

void logbuf_follow(const char *function, unsigned int number, int fd)
{
	struct source *s = g_new0(struct source, 1);

	g_strlcpy(s->function, function, sizeof(s->function));
	s->number = number;
	ev_io_init(&s->io, on_output, fd, EV_READ);
	ev_io_start(EV_DEFAULT, &s->io);
}

/* Returns the number of lines that fit. */
static size_t add_lines(struct json_object *reply, const GList *link, ssize_t space)
{
	struct json_object *lines = json_object_new_array(), *row;
	const struct line *line;

	for (; link && space > 0; link = link->next) {
		line = link->data;
		row = json_object_new_object();
		field_set_number(row, "time", line->time);
		field_set_number(row, "instance", line->number);
		field_set_text(row, "text", line->text);
		json_append_if_fits(lines, row, &space);
	}
	json_object_object_add(reply, "lines", lines);
	return json_object_array_length(lines);
}

struct json_object *logbuf_reply(struct json_object *request, size_t max_size)
{
	struct logbuf *b = g_tree_lookup(buffers(), field_text(request, "function"));
	struct json_object *reply = json_object_new_object();
	__u64 cursor = field_number(request, "after"), first;

	if (!b)
		return reply;
	first = b->end - b->lines.length;
	if (cursor >= b->start && cursor < first)
		field_set_number(reply, "missed", first - cursor);
	if (cursor < first || cursor > b->end)
		cursor = first;
	cursor += add_lines(reply, g_queue_peek_nth_link(&b->lines, cursor - first),
			    max_size - REPLY_OVERHEAD);
	field_set_number(reply, "cursor", cursor);
	field_set_flag(reply, "more", cursor < b->end);
	return reply;
}
