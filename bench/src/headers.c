// SPDX-License-Identifier: GPL-2.0-or-later
/* The headers of the messages; see headers.h */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <dmring.h>

#include "headers.h"

const struct bench_header bench_headers[BENCH_HEADER_COUNT] = {
	{ "traceparent", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-0" },
	{ "x-request-id", "9f1c2e7a5d3b8c4" },
	{ "baggage", "tenant=" },
};

struct bench_header_set bench_header_sets[BENCH_HEADER_SETS];

static int fill_in(struct bench_header_set *set, unsigned int digit)
{
	int i, err = 0;

	*set->text = 0;
	for (i = 0; !err && i < BENCH_HEADER_COUNT; i++) {
		set->len[i] = snprintf(set->value[i], sizeof(*set->value), "%s%x",
				       bench_headers[i].stem, digit);
		err = dmring_header_add(set->text, sizeof(set->text), bench_headers[i].name,
					set->value[i]);
	}
	return err;
}

int bench_headers_init(void)
{
	unsigned int i;
	int err = 0;

	for (i = 0; !err && i < BENCH_HEADER_SETS; i++)
		err = fill_in(&bench_header_sets[i], i);
	return err ? bench_fail(-err, "headers: %s", dmring_why()) : 0;
}

int bench_check_header(const void *data, int index, const char *value, size_t len)
{
	const struct bench_header_set *set = &bench_header_sets[bench_header_set_nr(data)];

	if (len != set->len[index] || memcmp(value, set->value[index], len))
		return bench_fail(EBADMSG, "header %s is missing or wrong",
				  bench_headers[index].name);
	return 0;
}

int bench_check_header_text(const struct bench_case *c, const void *data, const char *text)
{
	const char *value;
	int i, err = 0;
	size_t len;

	if (c->whole_headers && !strcmp(text, bench_header_text(c, data)))
		return 0;

	for (i = 0; !err && i < BENCH_HEADER_COUNT; i++) {
		value = dmring_header_get(text, bench_headers[i].name, &len);
		err = bench_check_header(data, i, value, len);
	}
	return err;
}
