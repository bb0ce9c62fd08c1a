// SPDX-License-Identifier: GPL-2.0-only
/*
 * Hash flooding of the gateway's table of senders. No ring is needed, because batches may be empty.
 *
 *   names with one g_str_hash(), and ordinary names --> page_send_messages()
 */
#include "messages/messages.h"
#include "options/options.h"
#include "../../../lib/kself.h"

#define BITS	14

struct ringapp_opts ringapp_opts;

/* CPU time for 2^BITS senders, whose names are made of the two given pairs of characters */
static clock_t time_senders(const char *zero, const char *one)
{
	struct json_object *command = json_object_new_object();
	char name[2 * BITS + 1] = "";
	clock_t began = clock();
	struct member m = {};

	json_object_object_add(command, "lengths", json_object_new_array());
	for (int i = 0; i < 1 << BITS; i++) {
		for (int bit = 0; bit < BITS; bit++)
			memcpy(name + 2 * bit, i >> bit & 1 ? one : zero, 2);
		field_set_text(command, "sender", name);
		page_send_messages(&m, 0, &(struct page_command){ command, "send", "", 0 });
	}
	json_object_put(command);
	return clock() - began;
}

TEST(colliding_sender_names_cost_no_more)
{
	clock_t ordinary = time_senders("00", "17"), colliding = time_senders("aa", "b@");

	CHECK(g_str_hash("aa") == g_str_hash("b@"));
	printf("# ordinary %ld us, colliding %ld us\n", ordinary, colliding);
	CHECK(colliding < 10 * ordinary);
}

TEST_HARNESS_MAIN
