// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The report as text. Names come last in each row: the terminal then clips a long one, and no width
 * of a character has to be known.
 */
#include <stdlib.h>
#include <string.h>

#include "top.h"

#define CELL_SIZE	32
#define COUNT_OF(array)	(sizeof(array) / sizeof(*(array)))

#define PLAIN	""
#define BOLD	"\033[1m"
#define INVERSE	"\033[7m"
#define RED	"\033[1;31m"
#define YELLOW	"\033[33m"

/**
 * struct page - the output
 * @to: the stream
 * @rows: lines of the screen, or 0 for plain text
 * @columns: its width
 * @used: lines so far
 * @start: where the text of the last one begins in @to
 */
struct page {
	FILE *to;
	unsigned int rows;
	int columns;
	unsigned int used;
	long start;
};

/* A terminal that clips a line shows its last character in the last column. */
static void end_line(const struct page *p)
{
	if (p->rows && p->used && ftell(p->to) - p->start > p->columns)
		fputc(' ', p->to);
}

/* NO_COLOR forbids only colours, so bold text still marks a trouble. */
static const char *allowed_style(const char *style)
{
	const char *no_color = getenv("NO_COLOR");

	if (!no_color || !*no_color)
		return style;
	return !strcmp(style, RED) || !strcmp(style, YELLOW) ? BOLD : style;
}

/* Returns false if the screen is full. The last line gets no newline, which would scroll. */
static bool begin_line(struct page *p, const char *style)
{
	if (p->rows && p->used == p->rows)
		return false;

	end_line(p);
	if (p->rows)
		fprintf(p->to, "\033[m%s\033[2K%s", p->used ? "\r\n" : "", allowed_style(style));
	else if (p->used)
		fputc('\n', p->to);

	p->start = p->rows ? ftell(p->to) : 0;
	p->used++;
	return true;
}

/*
 * Cells
 */

enum unit { WORD, INTEGER, AMOUNT, BYTES, MICROSECONDS, MILLISECONDS };

/* A negative @width aligns to the left. */
struct column {
	const char *title;
	int width;
	const char *name;
	enum unit unit;
};

static const char *amount_text(char text[CELL_SIZE], double n, const char *unit)
{
	static const char *const prefixes[] = { "", "k", "M", "G", "T" };
	size_t i = 0;

	for (; n >= 999.5 && i + 1 < COUNT_OF(prefixes); i++)
		n /= 1000;

	snprintf(text, CELL_SIZE, "%.*f%s%s", n < 99.95 && (i || (n < 9.95 && n != (int)n)), n,
		 prefixes[i], unit);
	return text;
}

static const char *time_text(char text[CELL_SIZE], double us)
{
	if (!us)
		return "0";

	if (us < 1000)
		snprintf(text, CELL_SIZE, "%.0fus", us);
	else if (us < 999500)
		snprintf(text, CELL_SIZE, "%.*fms", us < 9950, us / 1e3);
	else
		snprintf(text, CELL_SIZE, "%.*fs", us < 99950000, us / 1e6);
	return text;
}

static const char *cell_text(char text[CELL_SIZE], struct json_object *row, const struct column *c)
{
	struct json_object *value = json_object_object_get(row, c->name);
	double n = json_object_get_double(value);

	if (!value)
		return "-";
	if (c->unit == AMOUNT || c->unit == BYTES)
		return amount_text(text, n, c->unit == BYTES ? "B" : "");
	if (c->unit == MICROSECONDS || c->unit == MILLISECONDS)
		return time_text(text, c->unit == MILLISECONDS ? 1000 * n : n);
	return text_word(WORDS_HOST, json_object_get_string(value));
}

/*
 * Sections
 */

static const struct column host_columns[] = {
	{ "HOST", 5, "node", INTEGER }, { "STATE", -9, "state", WORD },
	{ "MEMBERS", 7, "members", INTEGER }, { "SENT/S", 7, "sent_per_s", AMOUNT },
	{ "LAG", 6, "max_lag_ms", MILLISECONDS }, { "RTT", 6, "rtt_us", MICROSECONDS },
	{ "QUEUE", 7, "backlog", BYTES }, { }
};

static const struct column topic_columns[] = {
	{ "MSG/S", 7, "messages_per_s", AMOUNT }, { "BYTES/S", 8, "bytes_per_s", BYTES },
	{ "%MSG", 5, "percent", INTEGER }, { }
};

static const struct column service_columns[] = {
	{ "STATE", -7, "state", WORD }, { "SERVERS", 7, "servers", INTEGER },
	{ "CALLS/S", 7, "calls_per_s", AMOUNT }, { "ERRORS/S", 8, "errors_per_s", AMOUNT },
	{ "P50", 6, "p50_us", MICROSECONDS }, { "P99", 6, "p99_us", MICROSECONDS },
	{ "QUEUE", 7, "backlog", AMOUNT }, { }
};

static const struct column reader_columns[] = {
	{ "HOST", 5, "node", INTEGER }, { "MEMBER", 6, "id", INTEGER },
	{ "PID", 7, "pid", INTEGER }, { "LAG", 6, "lag_ms", MILLISECONDS },
	{ "UNREAD", 7, "backlog", AMOUNT }, { "GAPS", 5, "gaps", AMOUNT }, { }
};

static void name_host(FILE *to, struct json_object *row)
{
	const char *link = field_text(row, "link");

	fputs(field_text(row, *field_text(row, "name") ? "name" : "addr"), to);
	if (!field_flag(row, "answered"))
		fprintf(to, " (%s)", field_text(row, "error"));
	else if (*link && strcmp(link, "up"))
		fprintf(to, " (link %s)", link);
}

static void name_topic(FILE *to, struct json_object *row)
{
	fputs(*field_text(row, "topic") ? field_text(row, "topic") : "(no topic)", to);
}

static void name_service(FILE *to, struct json_object *row)
{
	fputs(*field_text(row, "service") ? field_text(row, "service") : "(further services)", to);
	if (*field_text(row, "error"))
		fprintf(to, " (%s)", field_text(row, "error"));
}

static void name_reader(FILE *to, struct json_object *row)
{
	fprintf(to, "%s%s", field_text(row, "comm"), field_flag(row, "lossy") ? " (lossy)" : "");
}

static const char *style_host(struct json_object *row)
{
	const char *state = field_text(row, "state");

	if (!field_flag(row, "answered"))
		return RED;
	return *state && strcmp(state, "in") ? YELLOW : PLAIN;
}

static const char *style_topic(struct json_object *row)
{
	return field_rate(row, "percent") > 50 ? BOLD : PLAIN;
}

static const char *style_service(struct json_object *row)
{
	const char *state = field_text(row, "state");

	if (!strcmp(state, "failing") || !strcmp(state, "stuck"))
		return RED;
	return !strcmp(state, "slow") || !strcmp(state, "errors") ? YELLOW : PLAIN;
}

static const char *style_reader(struct json_object *row)
{
	(void)row;
	return YELLOW;
}

static const struct section {
	const char *list;
	const struct column *columns;
	const char *title;
	void (*name)(FILE *to, struct json_object *row);
	const char *(*style)(struct json_object *row);
} sections[] = {
	{ "hosts", host_columns, "ADDRESS", name_host, style_host },
	{ "topics", topic_columns, "TOPIC", name_topic, style_topic },
	{ "services", service_columns, "SERVICE", name_service, style_service },
	{ "readers", reader_columns, "LAGGING READER", name_reader, style_reader },
};

#define SECTIONS	COUNT_OF(sections)

static size_t length_of(struct json_object *report, const struct section *s)
{
	struct json_object *list = field(report, s->list, json_type_array);

	return list ? json_object_array_length(list) : 0;
}

/* Why the section has no rows */
static const char *empty_text(struct json_object *report, const struct section *s)
{
	if (s->columns == topic_columns && *field_text(report, "topics_error"))
		return field_text(report, "topics_error");
	if (s->columns == reader_columns && *field_text(report, "readers_error"))
		return field_text(report, "readers_error");
	return field(report, s->list, json_type_array) ? "none" : "counting";
}

static void print_heading(struct page *p, const struct section *s, size_t omitted)
{
	int len = 0;

	if (!begin_line(p, INVERSE))
		return;

	for (const struct column *c = s->columns; c->title; c++)
		len += fprintf(p->to, "%*s  ", c->width, c->title);
	len += fprintf(p->to, "%s", s->title);
	if (omitted)
		len += fprintf(p->to, " (%zu more)", omitted);
	if (p->rows && len < p->columns)
		fprintf(p->to, "%*s", p->columns - len, "");
}

static void print_section(struct page *p, struct json_object *report, const struct section *s,
			  size_t count)
{
	struct json_object *row;
	char text[CELL_SIZE];

	begin_line(p, PLAIN);
	print_heading(p, s, length_of(report, s) - count);
	if (!length_of(report, s) && begin_line(p, PLAIN))
		fprintf(p->to, "  (%s)", empty_text(report, s));

	for (size_t i = 0; i < count; i++) {
		row = field_item(report, s->list, i);
		if (!begin_line(p, s->style(row)))
			return;
		for (const struct column *c = s->columns; c->title; c++)
			fprintf(p->to, "%*s  ", c->width, cell_text(text, row, c));
		s->name(p->to, row);
	}
}

/* The sections take the free lines in turn. Each has a blank line, a heading and one row. */
static void share_lines(const struct page *p, struct json_object *report, size_t *counts)
{
	long left = (long)p->rows - p->used - 3 * SECTIONS, before;
	size_t i;

	for (i = 0; i < SECTIONS; i++)
		counts[i] = p->rows ? !!length_of(report, &sections[i]) :
				      length_of(report, &sections[i]);
	do {
		before = left;
		for (i = 0; i < SECTIONS && left > 0; i++) {
			if (counts[i] == length_of(report, &sections[i]))
				continue;
			counts[i]++;
			left--;
		}
	} while (left < before);
}

static void print_summary(struct page *p, struct json_object *report)
{
	char messages[CELL_SIZE], bytes[CELL_SIZE];

	begin_line(p, BOLD);
	fprintf(p->to, "ring %s", field_text(report, "ring"));
	if (field_number(report, "node"))
		fprintf(p->to, " from host %llu", field_number(report, "node"));
	if (field(report, "topics", json_type_array) && !*field_text(report, "topics_error"))
		fprintf(p->to, ": %s messages/s, %s/s",
			amount_text(messages, field_rate(report, "messages_per_s"), ""),
			amount_text(bytes, field_rate(report, "bytes_per_s"), "B"));
	if (p->rows)
		fputs("\033[m    q quits", p->to);
}

static void print_notes(struct page *p, struct json_object *report)
{
	struct json_object *note;
	char text[CELL_SIZE];

	for (size_t i = 0; (note = field_item(report, "notes", i)); i++)
		if (begin_line(p, YELLOW))
			fputs(json_object_get_string(note), p->to);

	if (field_number(report, "stale_s") && begin_line(p, RED))
		fprintf(p->to, "Hosts, services and readers are %llu s old: waiting for an answer.",
			field_number(report, "stale_s"));

	if (field_number(report, "skipped_total") && begin_line(p, YELLOW))
		fprintf(p->to, "top has skipped %s messages%s.",
			amount_text(text, field_number(report, "skipped_total"), ""),
			field_number(report, "skipped") ? "; topics are estimates" : " earlier");
}

void text_print(FILE *to, struct json_object *report, unsigned int rows, int columns)
{
	struct page p = { .to = to, .rows = rows, .columns = columns };
	size_t counts[SECTIONS];

	print_summary(&p, report);
	print_notes(&p, report);

	share_lines(&p, report, counts);
	for (size_t i = 0; i < SECTIONS; i++)
		print_section(&p, report, &sections[i], counts[i]);

	/* On a screen, clear the lines below. */
	if (!rows)
		fputc('\n', to);
	else if (begin_line(&p, PLAIN))
		fputs("\033[J", to);
	else
		end_line(&p);
}
