// SPDX-License-Identifier: GPL-2.0-or-later
/* The access log, in the combined format of Apache and nginx with three more fields */
#include <fcntl.h>
#include <time.h>
#include <unistd.h>

#include "common/util/outbox.h"
#include "monitor/monitor.h"
#include "httpd.h"

#define QUEUE_SIZE	(4 << 20)	/* bytes */

static struct {
	GString *lines;		/* the lines not yet queued; NULL if there is no log */
	bool failing;		/* belongs to the outbox's thread */
	struct ev_prepare flush;
} log_file;

static bool write_lines(int fd, const char *text, size_t len)
{
	bool written = outbox_write_all(fd, text, len);

	if (!written && !log_file.failing)
		log_err("cannot write the access log %s: %m; lines are lost",
			ringapp_opts.access_log);
	log_file.failing = !written;
	return written;
}

static bool report_loss(unsigned long lines)
{
	if (log_file.failing)
		return false;

	log_err("dropped %lu lines of the access log: %s did not accept them", lines,
		ringapp_opts.access_log);
	return true;
}

static struct outbox outbox = {
	.limit = QUEUE_SIZE, .write = write_lines, .report_loss = report_loss,
};

void access_log_start(void)
{
	if (log_file.lines)
		log_start_outbox(&outbox);
}

void access_log_flush(void)
{
	GString *lines = log_file.lines;

	if (!lines || !lines->len)
		return;

	outbox_put(&outbox, lines->str, lines->len);
	g_string_truncate(lines, 0);
}

/* The descriptor keeps its number, because the thread may be using it. */
static int switch_file(int fd)
{
	int status = STATUS_OK;

	if (fd == outbox.fd)
		return STATUS_OK;

	if (dup3(fd, outbox.fd, O_CLOEXEC) < 0)
		status = log_err("cannot reopen the access log %s: %m", ringapp_opts.access_log);
	close(fd);
	return status;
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
	if (log_file.lines)
		return switch_file(fd);

	outbox.fd = fd;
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
