// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: the place of the GOAWAY frame that ringapp inserts into an HTTP/2 connection
 *
 * The input is the size of a read, the number of reads before the shutdown, and the server's bytes.
 *
 * Covers: services/ringapp/protocol/http2.c
 */
#include "protocol/http.h"
#include "fuzz.h"

/* Are these whole frames, which begin with SETTINGS, have no GOAWAY and no open field block? */
static bool may_precede_goaway(const uint8_t *data, size_t len)
{
	bool is_open = true;
	size_t at = 0;

	while (at + 9 <= len) {
		uint8_t type = data[at + 3];

		if (type == 7 || data[3] != 4)
			return false;
		is_open = (type == 1 || type == 5 || type == 9) && !(data[at + 4] & 4);
		at += 9 + data[at] * 65536 + data[at + 1] * 256 + data[at + 2];
	}
	return at == len && !is_open;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input in = { data, size };
	size_t step = 1 + fuzz_byte(&in), reads = fuzz_byte(&in), at = 0;
	const uint8_t *stream = data + MIN(size, 2);
	size_t len = size - MIN(size, 2);
	struct http2 h = { };

	http2_from_client(&h, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", 24);
	while (at < len) {
		size_t offered = MIN(step, len - at), n;
		bool inserts;

		h.is_ending = at >= reads * step;
		n = http2_from_server(&h, (const char *)stream + at, offered);
		at += n;

		inserts = http2_take_goaway(&h);
		FUZZ_ASSERT(inserts == (h.is_ending && may_precede_goaway(stream, at)));
		if (inserts)
			break;
		FUZZ_ASSERT(n == offered);
	}
	FUZZ_ASSERT(!http2_take_goaway(&h));
	return 0;
}
