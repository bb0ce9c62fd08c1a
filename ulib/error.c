// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: error messages, and descriptions of numeric codes
 *
 * The error message is thread-local. Everything else here is constant, or from the environment.
 */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "internal.h"

static __thread char why[WHY_SIZE];
__thread bool dmring_has_why;
__thread const char *dmring_pinned_host;

/* The length of @text without a last UTF-8 character that is incomplete */
static size_t whole_characters(const char *text, size_t len)
{
	for (size_t back = 1; back <= 3 && back <= len; back++) {
		__u8 byte = text[len - back];
		size_t needed = byte >= 0xf0 ? 4 : byte >= 0xe0 ? 3 : byte >= 0xc0 ? 2 : 1;

		if ((byte & 0xc0) != 0x80)
			return needed > back ? len - back : len;
	}
	return len;
}

void dmring_mark_cut(char *text, size_t size)
{
	size_t len = strnlen(text, size - sizeof(DMRING_CUT_MARK));

	memcpy(text + whole_characters(text, len), DMRING_CUT_MARK, sizeof(DMRING_CUT_MARK));
}

int dmring_fail(int err, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	if (vsnprintf(why, sizeof(why), fmt, ap) >= (int)sizeof(why))
		dmring_mark_cut(why, sizeof(why));
	va_end(ap);
	dmring_has_why = true;
	return err;
}

void dmring_why_clear(void)
{
	why_clear();
}

const char *dmring_why(void)
{
	return dmring_has_why ? why : "";
}

void dmring_copy_text(char *to, size_t size, const char *from, size_t len)
{
	size_t i;

	for (i = 0; i < len && i + 1 < size; i++)
		to[i] = (unsigned char)from[i] < ' ' || from[i] == 0x7f ? ' ' : from[i];
	to[i] = '\0';

	if (i < len)
		dmring_mark_cut(to, size);
}

static const char *const reasons[] = {
	[DMRING_REASON_NONE] = "attached",
	[DMRING_REASON_DETACHED] = "detached",
	[DMRING_REASON_CLOSED] = "closed by its process",
	[DMRING_REASON_KILLED] = "its process was killed",
	[DMRING_REASON_SLOW] = "evicted as a slow reader: held the log full for too long",
	[DMRING_REASON_BADINPUT] = "evicted for writing invalid data to its slot",
	[DMRING_REASON_ADMIN] = "evicted by the administrator",
	[DMRING_REASON_RINGDEL] = "the ring was deleted",
	[DMRING_REASON_NETNS] = "the network namespace was deleted",
	[DMRING_REASON_RESERVED] = "evicted for serving a name that is reserved for another user",
};

static const char *lookup(const char *const *texts, size_t n, int i, const char *unknown)
{
	return i >= 0 && (size_t)i < n && texts[i] ? texts[i] : unknown;
}

const char *dmring_host(void)
{
	const char *name = dmring_pinned_host ?: secure_getenv("DMRING_HOST");

	return name && *name ? name : NULL;
}

const char *dmring_reason_str(int reason)
{
	if (reason == DMRING_REASON_NETNS && dmring_host())
		return "dmring-host has ended";
	return lookup(reasons, ARRAY_SIZE(reasons), reason, "unknown reason");
}

static const char *const events[] = {
	[DMRING_EV_LEFT] = "left",
	[DMRING_EV_HOST_AWAY] = "host away",
	[DMRING_EV_HOST_BACK] = "host back",
	[DMRING_EV_HOST_REFUSED] = "host refused",
	[DMRING_EV_CLOSED] = "ring closed",
	[DMRING_EV_BROKEN] = "ring broken",
	[DMRING_EV_PROXY] = "proxy",
	[DMRING_EV_VIEW] = "view",
	[DMRING_EV_MISSED] = "missed",
	[DMRING_EV_OFFICE] = "office",
	[DMRING_EV_REJECTED] = "rejected",
	[DMRING_EV_LOST] = "lost",
	[DMRING_EV_UNDELIVERED] = "undelivered",
	[DMRING_EV_NO_QUORUM] = "no quorum",
	[DMRING_EV_QUORUM] = "quorum",
	[DMRING_EV_GAP] = "gap",
	[DMRING_EV_DISCONNECTED] = "disconnected",
};

const char *dmring_event_str(int what)
{
	return lookup(events, ARRAY_SIZE(events), what, "unknown event");
}

static const char *const gaps[] = {
	[DMRING_GAP_SLOW] = "messages were skipped because this member read too slowly",
	[DMRING_GAP_VIEW] = "messages may be missing because this host was not in the ring",
	[DMRING_GAP_MISSED] = "messages may be missing because their host failed or was cut off",
	[DMRING_GAP_NO_QUORUM] = "messages may be missing because this host has no quorum",
	[DMRING_GAP_RECONNECTED] = "messages may have been missed while the member was detached",
	[DMRING_GAP_DISCONNECTED] = "messages may be missing until the connection is back",
};

const char *dmring_gap_str(int reason)
{
	return lookup(gaps, ARRAY_SIZE(gaps), reason, "messages may be missing");
}

static const char *const terms[] = {
	[DMRING_TERM_VACANT] = "there was no proxy",
	[DMRING_TERM_LEFT] = "the proxy left",
	[DMRING_TERM_RESIGNED] = "the proxy resigned",
	[DMRING_TERM_ELECTED] = "elected by the administrator",
	[DMRING_TERM_ROTATED] = "scheduled rotation",
	[DMRING_TERM_STOPPED] = "the proxy was stopped",
	[DMRING_TERM_UNWILLING] = "the proxy withdrew its candidacy",
};

const char *dmring_term_str(int reason)
{
	return lookup(terms, ARRAY_SIZE(terms), reason, "unknown reason");
}

static const struct {
	int error;
	const char *text;
} request_errors[] = {
	{ ESRCH, "nobody serves this service" },
	{ ETIMEDOUT, "no reply before the deadline" },
	{ EOWNERDEAD, "the server left the ring before replying" },
	{ EHOSTDOWN, "the server's host left the ring before replying" },
	{ EMSGSIZE, "the request is too large for every server's output space" },
	{ EAGAIN, "all servers are busy: their queues are full" },
	{ ENOBUFS, "the reply was dropped: the client's output space is full" },
	{ ECONNRESET, "this member lost its ring before the reply arrived" },
	{ ENOTCONN, "this member is no longer attached to the ring" },
	{ ETIME, "the drain has timed out" },
	{ ECANCELED, "it was cancelled" },
	{ ENOLINK, NO_QUORUM_TEXT },
};

const char *dmring_end_str(int err)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(request_errors); i++) {
		if (request_errors[i].error == (err < 0 ? -err : err))
			return request_errors[i].text;
	}
	return dmring_strerror(err);
}

/* Unlike strerror(), strerrordesc_np() is thread-safe and returns a constant string. */
const char *dmring_strerror(int err)
{
	const char *text = strerrordesc_np(err < 0 ? -err : err);

	if (err == DMRING_EAPPLICATION || err == -DMRING_EAPPLICATION)
		return "application error";
	return text ? text : "unknown error";
}

const char *dmring_version(void)
{
	return DMRING_VERSION DMRING_COMMIT;
}
