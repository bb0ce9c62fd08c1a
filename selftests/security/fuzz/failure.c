// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: the failure of a handler, as any server may write it
 *
 * The input is the payload of a reply. It is also tried as a code, a text and headers, which are
 * separated by NUL.
 *
 * Covers: ulib/failure.c
 * Links: ulib/headers.c
 */
#include <errno.h>

#include <dmring.h>

#include "fuzz.h"
#include "ulib/failure.h"

static bool is_marked(const char *text)
{
	size_t len = strlen(text), mark = strlen(DMRING_CUT_MARK);

	return len >= mark && !strcmp(text + len - mark, DMRING_CUT_MARK);
}

static bool is_equal(const struct dmring_failure *a, const struct dmring_failure *b)
{
	return !strcmp(a->code, b->code) && !strcmp(a->text, b->text) &&
	       !strcmp(a->headers, b->headers);
}

/* Whatever was parsed can be passed on, and arrives unchanged. */
static void check_receiving(int error, const void *payload, size_t len)
{
	struct dmring_failure first, second;
	struct failure_reply reply;
	char line[DMRING_WHY_SIZE * 2];

	dmring_failure_summary(line, sizeof(line), payload, len);
	FUZZ_ASSERT(!strchr(line, '\n'));

	dmring_failure_parse(&first, -error, payload, len);
	if (error == DMRING_EAPPLICATION && !*first.code)
		return;

	FUZZ_ASSERT(!dmring_failure_encode(&reply, error, first.code, first.text, first.headers));
	dmring_failure_parse(&second, error, reply.payload, reply.len);
	FUZZ_ASSERT(is_equal(&first, &second));
}

/* No text can add a code or a header, and every cut is marked. */
static void check_sending(int error, const char *code, const char *text, const char *headers)
{
	struct failure_reply reply;
	struct dmring_failure f;

	if (dmring_failure_encode(&reply, error, code, text, headers)) {
		FUZZ_ASSERT(*dmring_why());
		return;
	}

	dmring_failure_parse(&f, error, reply.payload, reply.len);
	FUZZ_ASSERT(!strcmp(f.code, code) || (!*f.code && error != DMRING_EAPPLICATION));
	FUZZ_ASSERT(!strcmp(f.headers, headers));
	FUZZ_ASSERT(strlen(text) > DMRING_ERROR_TEXT_MAX ? is_marked(f.text) :
							  strlen(f.text) == strlen(text));

	for (size_t lost = 1; lost + DMRING_WHY_SIZE <= reply.len; lost += 1 + lost / 2) {
		dmring_failure_parse(&f, error, reply.payload, reply.len - lost);
		FUZZ_ASSERT(is_marked(f.text) && !strncmp(f.headers, headers, strlen(f.headers)));
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const int errors[] = { EIO, DMRING_EAPPLICATION };
	char *code = memcpy(calloc(size + 3, 1), data, size);
	const char *text = code + strlen(code) + 1;
	const char *headers = text + strlen(text) + 1;

	for (int i = 0; i < 2; i++) {
		check_receiving(errors[i], data, size);
		check_sending(errors[i], code, text, headers);
	}

	free(code);
	return 0;
}
