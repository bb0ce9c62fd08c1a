// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The end of an HTTP/2 connection that ringapp relays as plain TCP (RFC 9113, section 6.8)
 *
 * A gRPC client keeps one connection for all its calls. Only a GOAWAY frame makes it start new
 * calls elsewhere, and many servers never send one. So ringapp follows the lengths of the server's
 * frames, and inserts a GOAWAY between two of them when it stops. That frame names the highest
 * stream ID, so all calls on their way still run.
 */
#include "http.h"

#define PREFACE		"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
#define END_HEADERS	0x4

enum { HEADERS = 1, SETTINGS = 4, PUSH_PROMISE = 5, GOAWAY = 7, CONTINUATION = 9 };

void http2_from_client(struct http2 *h, const char *data, size_t len)
{
	size_t n = MIN(len, strlen(PREFACE) - h->preface);

	h->is_over |= n && memcmp(data, &PREFACE[h->preface], n);
	h->preface += n;
}

static bool is_due(const struct http2 *h)
{
	return h->is_ending && !h->is_over && h->preface == strlen(PREFACE) && h->has_settings &&
	       !h->header_len && !h->left && !h->in_fields;
}

static void take_header(struct http2 *h)
{
	__u8 type = h->header[3], flags = h->header[4];

	h->header_len = 0;
	h->left = h->header[0] << 16 | h->header[1] << 8 | h->header[2];
	h->in_fields = (type == HEADERS || type == PUSH_PROMISE || type == CONTINUATION) &&
		       !(flags & END_HEADERS);

	h->is_over = type == GOAWAY || (!h->has_settings && type != SETTINGS);
	h->has_settings |= type == SETTINGS;
}

size_t http2_from_server(struct http2 *h, const char *data, size_t len)
{
	size_t at = 0, n;

	while (at < len && !h->is_over && !is_due(h)) {
		n = MIN(h->left, len - at);
		h->left -= n;
		at += n;

		if (!n)
			h->header[h->header_len++] = data[at++];
		if (h->header_len == sizeof(h->header))
			take_header(h);
	}
	return h->is_over ? len : at;
}

bool http2_take_goaway(struct http2 *h)
{
	if (!is_due(h))
		return false;

	h->is_over = true;
	return true;
}
