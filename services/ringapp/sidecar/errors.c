// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The decision whether errors are this instance's own fault
 *
 * An instance that fails at once always looks idle, and would attract most requests. So the ring
 * must avoid it. But a URL that fails everywhere must not cost the service any capacity.
 *
 * After a series of errors, a sidecar shows a digest in its status: a checksum of the failing URL,
 * or SEVERAL. The fault is its own as long as another instance serves without that digest. If the
 * URL fails there too, that instance soon has the digest, and the avoidance ends.
 */
#include <stdlib.h>
#include <zlib.h>

#include "options/options.h"
#include "sidecar.h"

#define SERIES		3	/* consecutive errors */
#define SEVERAL		0xffff
#define STATUS_TEXT	"errors "
#define SHOW_S		10	/* a digest lasts this long after its last error */
#define SHOW_MIN_S	1	/* after a series, even if the URL succeeds: bodies may differ */
#define PEERS_S		0.1	/* the age at which the other digests are read again */

static struct {
	const struct member *member;
	void (*show)(const char *detail);
	__u16 series[SERIES];	/* the URLs that failed since the last success, latest first */
	__u16 digest;		/* or 0 */
	__u16 digest_url;	/* its success removes the digest */
	double last_series;
	struct ev_timer expiry;
	GArray *peers;		/* or NULL */
	double peers_read;
} errors;

/* The query, and segments with a digit, usually select an object for the same handler. */
__u16 errors_url(const struct head *h)
{
	__u32 crc = crc32(0, (const Bytef *)h->verb, strlen(h->verb));
	const char *at;
	bool has_digit;
	size_t len;

	for (at = h->target; *at == '/'; at += len) {
		len = 1 + strcspn(at + 1, "/?");
		has_digit = 1 + strcspn(at + 1, "/?" G_CSET_DIGITS) < len;
		crc = crc32(crc, (const Bytef *)at, has_digit ? 1 : len);
	}
	return 1 + crc % (SEVERAL - 1);
}

static void set_digest(__u16 digest)
{
	char text[sizeof(STATUS_TEXT "ffff")];

	if (digest == errors.digest)
		return;

	errors.digest = digest;
	g_snprintf(text, sizeof(text), STATUS_TEXT "%04x", digest);
	errors.show(digest ? text : NULL);
	errors.peers_read = 0;
}

static void on_expiry(struct ev_loop *loop, struct ev_timer *w, int events)
{
	set_digest(0);
}

static void renew_digest(__u16 digest)
{
	set_digest(digest);
	errors.digest_url = errors.series[0];
	timer_set(&errors.expiry, SHOW_S);
}

static const struct dmring_member_status *first_peer(void)
{
	if (now() > errors.peers_read + PEERS_S) {
		g_clear_pointer(&errors.peers, g_array_unref);
		errors.peers = peers_read(errors.member);
		errors.peers_read = now();
	}
	return peers_first(errors.peers);
}

static __u16 digest_of(const struct dmring_member_status *s)
{
	const char *at = strstr(s->text + strlen(ringapp_opts.service), STATUS_TEXT);

	return at ? strtoul(at + strlen(STATUS_TEXT), NULL, 16) : 0;
}

static bool any_peer_has(__u16 digest)
{
	const struct dmring_member_status *s;

	for (s = first_peer(); s->state; s++)
		if (s->state == OFFER_SERVING && digest_of(s) == digest)
			return true;
	return false;
}

static bool any_peer_lacks(__u16 digest)
{
	const struct dmring_member_status *s;

	for (s = first_peer(); s->state; s++)
		if (s->state == OFFER_SERVING && digest_of(s) != digest && digest_of(s) != SEVERAL)
			return true;
	return false;
}

/* Adds an error. Returns the digest for the series that it completes, or 0. */
static __u16 extend_series(__u16 url)
{
	__u16 digest = url;
	int i;

	for (i = SERIES - 1; i; i--) {
		errors.series[i] = errors.series[i - 1];
		if (errors.series[i] != url)
			digest = SEVERAL;
	}
	errors.series[0] = url;
	return errors.series[SERIES - 1] ? digest : 0;
}

bool errors_note_failure(__u16 url)
{
	__u16 digest = extend_series(url);

	/* A single error is enough to confirm the digest of another instance. */
	if (!digest) {
		if (errors.digest == url || (!errors.digest && any_peer_has(url)))
			renew_digest(url);
		return false;
	}

	errors.last_series = now();
	if (!errors.digest || errors.digest == digest)
		renew_digest(digest);
	else if (errors.digest != SEVERAL)
		renew_digest(SEVERAL);
	return any_peer_lacks(digest);
}

void errors_note_success(__u16 url)
{
	memset(errors.series, 0, sizeof(errors.series));
	if (errors.digest && url == errors.digest_url && now() > errors.last_series + SHOW_MIN_S)
		set_digest(0);
}

bool errors_drops_connections(void)
{
	return errors.series[SERIES - 1] && any_peer_lacks(ERRORS_TCP);
}

void errors_reset(void)
{
	memset(errors.series, 0, sizeof(errors.series));
	errors.digest = 0;
}

void errors_init(const struct member *m, void (*show)(const char *detail))
{
	errors.member = m;
	errors.show = show;
	ev_init(&errors.expiry, on_expiry);
}
