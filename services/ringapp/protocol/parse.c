// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Parsing of the heads of HTTP/1.1 requests and responses (RFC 9112)
 *
 * The parser rejects whatever two parsers might read differently, which prevents request smuggling.
 * A line may end with LF alone.
 */
#include "http.h"

#define VERSION_LEN	strlen("HTTP/1.1")
#define STATUS_DIGITS	3

size_t message_measure(const char *data, size_t len, size_t *scanned)
{
	const char *at = data + *scanned, *end = data + len;

	for (; (at = memchr(at, '\n', end - at)); at++)
		if ((at - data >= 1 && at[-1] == '\n') ||
		    (at - data >= 2 && at[-1] == '\r' && at[-2] == '\n'))
			return at + 1 - data;
	*scanned = len;
	return 0;
}

#define FIELDS_MAX	1000	/* bounds the memory of a head that consists of tiny fields */

static bool fail(struct message_error *error, unsigned int status, const char *text)
{
	*error = (struct message_error){ status, text };
	return false;
}

static bool malformed(struct message_error *error, const char *text)
{
	return fail(error, HTTP_BAD_REQUEST, text);
}

static size_t count_lines(const char *data, size_t len)
{
	const char *at = data, *end = data + len;
	size_t lines = 0;

	for (; (at = memchr(at, '\n', end - at)); at++)
		lines++;
	return lines;
}

/* Allocates a message with space for a field in each line. *@text becomes its copy of @data. */
static struct message *allocate(const char *data, size_t len, size_t lines, char **text)
{
	struct message *m;

	m = g_malloc(sizeof(*m) + lines * sizeof(m->fields[0]) + len + 1);
	*m = (struct message){ .length = LENGTH_NONE };
	*text = memcpy(&m->fields[lines], data, len);
	(*text)[len] = '\0';
	return m;
}

static char *take_line(char **text)
{
	char *line = *text, *end = strchr(line, '\n');

	*text = end + 1;
	end -= end > line && end[-1] == '\r';
	*end = '\0';
	return line;
}

static bool is_blank(char c)
{
	return c == ' ' || c == '\t';
}

/* A proxy must replace the obsolete line folding in a response with spaces. */
static void unfold(char *at)
{
	for (; (at = strchr(at, '\n')); at++)
		if (is_blank(at[1])) {
			*at = ' ';
			if (at[-1] == '\r')
				at[-1] = ' ';
		}
}

static bool read_field(struct message_field *f, char *line)
{
	char *value = strchr(line, ':'), *end;

	if (!value)
		return false;
	f->name = line;
	f->name_len = value - line;
	*value++ = '\0';
	while (is_blank(*value))
		value++;
	for (end = value + strlen(value); end > value && is_blank(end[-1]); end--)
		end[-1] = '\0';
	f->value = value;
	return head_is_token(line) && head_is_value(value);
}

/* A response may repeat its length, in several fields or as a list (RFC 9112, section 6.3). */
static bool read_repeated_length(struct message *m, const char *value)
{
	g_auto(GStrv) list = g_strsplit(value, ",", 0);
	char **item;

	for (item = list; *item; item++) {
		if (m->length == LENGTH_NONE)
			m->length = head_length(g_strstrip(*item));
		if (m->length < 0 || m->length != head_length(g_strstrip(*item)))
			return false;
	}
	return *list;
}

static bool read_framing(struct message *m, const struct message_field *f)
{
	bool is_first = m->length == LENGTH_NONE;

	if (message_field_is(f, "Content-Length")) {
		if (m->status && (!is_first || strchr(f->value, ',')))
			return read_repeated_length(m, f->value);
		m->length = head_length(f->value);
		return is_first && m->length >= 0;
	}
	if (!message_field_is(f, "Transfer-Encoding"))
		return true;
	m->length = LENGTH_UNKNOWN;
	m->chunked = true;
	return is_first && !g_ascii_strcasecmp(f->value, "chunked");
}

static bool add_connection(struct message *m, const char *value)
{
	if (m->connection[0])
		g_strlcat(m->connection, ",", sizeof(m->connection));
	return g_strlcat(m->connection, value, sizeof(m->connection)) < sizeof(m->connection);
}

static bool read_fields(struct message *m, char *text, struct message_error *error)
{
	struct message_field *f;
	char *line;

	while (*text && *(line = take_line(&text))) {
		f = &m->fields[m->count++];
		if (!read_field(f, line))
			return malformed(error,
					 "a header is folded, has an invalid name, or contains a control character");
		if (!read_framing(m, f))
			return malformed(error,
					 "use either one valid Content-Length or \"Transfer-Encoding: chunked\"");
		if (message_field_is(f, "Connection") && !add_connection(m, f->value))
			return malformed(error, "the Connection header is too long");
	}
	return true;
}

static bool read_version(struct message *m, const char *text, struct message_error *error)
{
	if (strlen(text) != VERSION_LEN || strncmp(text, "HTTP/", strlen("HTTP/")))
		return malformed(error, "the first line is not HTTP/1.1");
	if (text[5] != '1' || text[6] != '.' || !g_ascii_isdigit(text[7]))
		return fail(error, HTTP_VERSION_NOT_SUPPORTED,
			    "only HTTP/1.1 is served here; use \"forward\" for HTTP/2 and gRPC");
	m->is_1_0 = text[7] == '0';
	return true;
}

static bool read_request_line(struct message *m, char *line, struct message_error *error)
{
	char *version = strrchr(line, ' ');

	m->method = strsep(&line, " ");
	if (!line || line > version)
		return malformed(error, "the first line is not METHOD TARGET HTTP/1.1");
	*version++ = '\0';
	m->target = g_strstrip(line);
	if (!head_is_token(m->method) || !head_is_value(line) || strpbrk(line, " \t"))
		return malformed(error,
				 "invalid method or target; use a path without spaces or control characters");
	return read_version(m, version, error);
}

static bool read_status_line(struct message *m, char *line, struct message_error *error)
{
	const char *version = strsep(&line, " "), *code;

	if (!read_version(m, version, error))
		return malformed(error, "the first line is not HTTP/1.1");
	line = line ? g_strchug(line) : NULL;
	code = strsep(&line, " ") ?: "";
	m->status = strlen(code) == STATUS_DIGITS ? MAX(head_length(code), 0) : 0;
	m->reason = line ?: "";
	return (m->status >= HTTP_CONTINUE && head_is_value(m->reason)) ||
	       malformed(error, "invalid status line");
}

static struct message *parse(const char *data, size_t len, bool is_request,
			     struct message_error *error)
{
	size_t lines = count_lines(data, len);
	char *text, *line;
	struct message *m;

	if (memchr(data, '\0', len)) {
		malformed(error, "the head contains a NUL byte");
		return NULL;
	}
	/* The first line and the empty last one are no fields. */
	if (lines > FIELDS_MAX + 2) {
		fail(error, HTTP_REQUEST_HEADER_FIELDS_TOO_LARGE,
		     "the head has more than " G_STRINGIFY(FIELDS_MAX) " fields");
		return NULL;
	}
	m = allocate(data, len, lines, &text);
	line = take_line(&text);
	if (!is_request)
		unfold(text);
	if ((is_request ? read_request_line : read_status_line)(m, line, error) &&
	    read_fields(m, text, error))
		return m;
	g_free(m);
	return NULL;
}

struct message *message_parse_request(const char *data, size_t len, struct message_error *error)
{
	return parse(data, len, true, error);
}

struct message *message_parse_response(const char *data, size_t len, struct message_error *error)
{
	return parse(data, len, false, error);
}

const char *message_get(const struct message *m, const char *name)
{
	const struct message_field *f;
	size_t len = strlen(name);

	for (f = m->fields; f < m->fields + m->count; f++)
		if (f->name_len == len && !g_ascii_strcasecmp(f->name, name))
			return f->value;
	return NULL;
}

static bool is_listed(const char *word, const char *list)
{
	size_t len = strlen(word), n;

	for (; *list; list += n) {
		list += strspn(list, ", \t");
		n = strcspn(list, ", \t");
		if (n == len && !g_ascii_strncasecmp(list, word, len))
			return true;
	}
	return false;
}

bool message_wants_websocket(const struct message *m)
{
	return !m->is_1_0 && is_listed("upgrade", m->connection) &&
	       is_listed("websocket", message_get(m, "Upgrade") ?: "");
}

bool message_is_hop(const struct message *m, const struct message_field *f)
{
	return head_is_hop(f->name) || is_listed(f->name, m->connection);
}

bool message_keeps_alive(const struct message *m)
{
	if (m->is_1_0)
		return !m->chunked && is_listed("keep-alive", m->connection);
	return !is_listed("close", m->connection);
}
