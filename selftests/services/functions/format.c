// SPDX-License-Identifier: GPL-2.0-only
/* Tests that the stored table, including its hashes, is byte-compatible with commit 488c9bd */
#include <stdlib.h>

#include "mock.h"

static GQueue changes;	/* lines in the syntax of the transcript, not yet compared */

static void record_change(const char *key, const struct entry *old, const struct entry *new)
{
	const char *value = new ? json_text(new->value) : "deleted";

	if (!g_str_has_prefix(key, KEY_STATE) && !g_str_has_prefix(key, KEY_ALERT) &&
	    !g_str_has_prefix(key, KEY_PREVIOUS))
		g_queue_push_tail(&changes, g_strjoin(" ", key, value, NULL));
}

/* Splits *@line at its first space. */
static const char *next_word(char **line)
{
	return strsep(line, " ");
}

static void stop_or_restart(const char *step, char *args)
{
	const char *name = next_word(&args);
	struct batch *b = mock_begin();

	if (!strcmp(step, "stop"))
		definition_stop(name, b);
	else
		definition_restart(name, strtoull(args, NULL, 10), b);
	mock_commit(b);
}

static void run_step(char *args)
{
	const char *step = next_word(&args), *key;

	if (!strcmp(step, "define")) {
		mock_define("%s", args);
	} else if (!strcmp(step, "settle")) {
		mock_settle();
	} else if (!strcmp(step, "put")) {
		key = next_word(&args);
		mock_put(key, args);
	} else if (!strcmp(step, "file")) {
		ASSERT_NULL(mock_write_file("a.conf", args));
		mock_set_host(1, true);
		mock_set_host(2, true);
	} else {
		stop_or_restart(step, args);
	}
}

/* NULL expects that no change is left. */
static void expect_change(const char *expected)
{
	g_autofree char *change = g_queue_pop_head(&changes);

	ASSERT_STREQ(expected ?: "(no change)", change ?: "(no change)");
}

TEST(transcript)
{
	const char *path = "format-1.txt";
	g_autofree char *text = NULL;
	char *rest, *line;

	ASSERT_TRUE(g_file_get_contents(path, &text, NULL, NULL));
	mock_reset(2);
	mock.model.changed = record_change;
	for (rest = text; (line = strsep(&rest, "\n"));) {
		if (*line == '>') {
			expect_change(NULL);
			run_step(line + strlen("> "));
		} else if (*line && *line != '#') {
			expect_change(line);
		}
	}
	expect_change(NULL);
	mock_write_file("a.conf", NULL);
}

static void assert_encoding(const struct record_field *fields, const void *record,
			    const char *expected)
{
	struct json_object *json = record_encode(fields, record);

	ASSERT_STREQ(expected, json_text(json));
	json_object_put(json);
}

TEST(status_entries)
{
	struct instance_status status = { .state = STATE_WAITING, .revision = "ab", .since = 17 };

	assert_encoding(schema_status, &status,
			"{\"state\":\"waiting\",\"revision\":\"ab\",\"since\":17,\"restarts\":0,\"steady\":false}");
	status = (struct instance_status){
		.state = STATE_FAILED, .revision = "ab", .since = 17, .restarts = 4, .detail = "d",
		.failures = 3, .failure = "f",
	};
	assert_encoding(schema_status, &status,
			"{\"state\":\"failed\",\"revision\":\"ab\",\"since\":17,\"restarts\":4,\"steady\":false,\"detail\":\"d\",\"failures\":3,\"failure\":\"f\"}");
}

/* Agents of release 1.4 write the lowest format that fits, so a correction would never end. */
TEST(only_a_new_table_gets_a_format)
{
	mock_reset(1);
	ASSERT_EQ(3, mock_init_format());

	mock_put(KEY_FORMAT, "{\"version\":1}");
	mock_define("a at unix:/s sticky -- x");
	ASSERT_EQ(1, mock_init_format());
}

TEST(other_entries)
{
	const struct host_info host = { .name = "h", .files = "a", .fence = 9, .files_error = "e" };
	const struct lock_info lock = { .node = 1, .session = 7, .lease = 2300 };
	const struct table_format format = { .version = 1 };
	const struct alert alert = { .text = "t" };

	assert_encoding(schema_host, &host,
			"{\"name\":\"h\",\"files\":\"a\",\"fence\":9,\"files_error\":\"e\"}");
	assert_encoding(schema_lock, &lock, "{\"node\":1,\"session\":7,\"lease\":2300}");
	assert_encoding(schema_format, &format, "{\"version\":1}");
	assert_encoding(schema_alert, &alert, "{\"text\":\"t\",\"command\":\"\"}");
}
