// SPDX-License-Identifier: GPL-2.0-or-later
/* The access log, in the combined format of Apache and nginx with three more fields */
#include <time.h>
#include <unistd.h>

#include "monitor/monitor.h"
#include "httpd.h"

static struct {
	int fd;
	GString *lines;		/* the lines not yet written; NULL if there is no log */
	bool failing;
	struct ev_prepare flush;
} log_file;

void access_log_flush(void)
{
	GString *lines = log_file.lines;
	size_t done = 0;
	ssize_t n = 1;

	if (!lines || !lines->len)
		return;
	while (done < lines->len && n > 0) {
		n = TEMP_FAILURE_RETRY(write(log_file.fd, lines->str + done, lines->len - done));
		done += MAX(n, 0);
	}
	if (n <= 0 && !log_file.failing)
		log_err("cannot write the access log %s: %m; lines are lost",
			ringapp_opts.access_log);
	log_file.failing = n <= 0;
	g_string_truncate(lines, 0);
}

static void on_prepare(struct ev_loop *loop, struct ev_prepare *w, int events)
{
	access_log_flush();
}

int access_log_open(void)
{
	const char *path = ringapp_opts.access_log;
	int fd;

	if (!path)
		return STATUS_OK;
	fd = strcmp(path, "-") ? monitor_open_log() : STDOUT_FILENO;
	if (fd < 0)
		return log_err("cannot open the access log %s: %s", path, g_strerror(-fd));
	access_log_flush();
	if (log_file.fd > STDERR_FILENO)
		close(log_file.fd);
	log_file.fd = fd;
	if (log_file.lines)
		return STATUS_OK;
	log_file.lines = g_string_new(NULL);
	ev_prepare_init(&log_file.flush, on_prepare);
	ev_prepare_start(EV_DEFAULT, &log_file.flush);
	return STATUS_OK;
}

static void add_escaped(GString *to, const char *text, size_t len)
{
	for (; len--; text++)
		if (g_ascii_isprint(*text) && *text != '"' && *text != '\\')
			g_string_append_c(to, *text);
		else
			g_string_append_printf(to, "\\x%02X", (unsigned char)*text);
}

/* Appends @text in quotes, up to the first of the characters in @stop. */
static void add_quoted(GString *to, const char *text, const char *stop)
{
	text = text && *text ? text : "-";
	g_string_append(to, " \"");
	add_escaped(to, text, strcspn(text, stop));
	g_string_append_c(to, '"');
}

/* Omits the values of credentials. Even a rejected one may be valid elsewhere, or just mistyped. */
static void add_query(GString *to, const char *query)
{
	const char *at, *end;
	bool secret;

	g_string_append_c(to, '?');
	for (at = query; *at; at = end) {
		end = strchrnul(at, '&');
		secret = g_str_has_prefix(at, "token=") || g_str_has_prefix(at, "ticket=") ||
			 g_str_has_prefix(at, TICKET_PARAM);
		add_escaped(to, at, (secret ? strchr(at, '=') + 1 : end) - at);
		if (*end)
			g_string_append_c(to, *end++);
	}
}

static void add_request_line(GString *to, const struct request *req)
{
	if (!req->head) {
		g_string_append(to, "\"-\"");
		return;
	}
	g_string_append_printf(to, "\"%s ", req->method);
	add_escaped(to, req->path, strlen(req->path));
	if (req->query)
		add_query(to, req->query);
	g_string_append_printf(to, " HTTP/1.%d\"", !req->head->is_1_0);
}

void access_log_add(const struct request *req)
{
	char date[sizeof("01/Jan/1970:00:00:00 +0000")];
	time_t second = ev_now(EV_DEFAULT);
	char visitor[INET6_ADDRSTRLEN];
	GString *to = log_file.lines;
	struct tm tm;

	if (!to)
		return;
	strftime(date, sizeof(date), "%d/%b/%Y:%T +0000", gmtime_r(&second, &tm));
	g_string_append_printf(to, "%s - - [%s] ", request_visitor(req, visitor), date);
	add_request_line(to, req);
	g_string_append_printf(to, " %u %llu",
			       req->head_sent ? req->status : HTTP_CLIENT_CLOSED_REQUEST,
			       req->content_sent);
	add_quoted(to, request_header(req, "Referer"), "?");
	add_quoted(to, request_header(req, "User-Agent"), "");
	add_quoted(to, req->host, "");
	add_quoted(to, req->service, "");
	g_string_append_printf(to, " %.3f\n", now() - req->began);
}
