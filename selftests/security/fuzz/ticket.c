// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: tickets, and the page commands that they allow
 *
 * The input is a letter and texts that end with "|". "r" is followed by a raw ticket. Any other
 * letter is followed by a header and claims, which the target signs, and by a page command.
 *
 * Covers: services/ringapp/auth/[jt]*.c services/ringapp/messages/page-command.c
 * Links: services/ringapp/messages/topic-query.c services/ringapp/util/topic-map.c
 * Links: services/ringapp/protocol/param.c
 * Links: services/ringapp/protocol/service-name.c common/proto/json-parse.c common/util/[a-z]*.c
 * Links: common/text/[a-z]*.c
 */
#include "messages/messages.h"
#include "options/options.h"
#include "fuzz.h"

#define KEY	"0123456789abcdef0123456789abcdef"
#define NOW	1000

struct ringapp_opts ringapp_opts = { .ring = "r", .ticket_key = KEY };

static void append_coded(GString *to, const void *data, size_t len)
{
	g_autofree char *coded = g_base64_encode(data, len);

	g_strdelimit(g_strdelimit(coded, "+", '-'), "/", '_');
	g_string_append_len(to, coded, strcspn(coded, "="));
}

static void append_part(GString *to, struct fuzz_input *in)
{
	size_t len;
	char *text = fuzz_text(in, '|', &len);

	append_coded(to, text, len);
	free(text);
}

static char *sign(struct fuzz_input *in)
{
	GHmac *hmac = g_hmac_new(G_CHECKSUM_SHA256, (const guchar *)KEY, strlen(KEY));
	GString *text = g_string_new(NULL);
	guint8 digest[32];
	gsize len = sizeof(digest);

	append_part(text, in);
	g_string_append_c(text, '.');
	append_part(text, in);
	g_hmac_update(hmac, (guchar *)text->str, text->len);
	g_hmac_get_digest(hmac, digest, &len);
	g_hmac_unref(hmac);
	g_string_append_c(text, '.');
	append_coded(text, digest, len);
	return g_string_free(text, false);
}

static void link_found(struct topic_link *link, void *found)
{
	*(bool *)found = true;
}

/* An independent check: would subscriptions to the @grants receive the topic? */
static bool matches(const GPtrArray *grants, const char *topic, size_t len)
{
	g_autofree struct topic_link *links = g_new0(struct topic_link, grants->len);
	struct topic_map map = {};
	bool found = false;

	for (unsigned int i = 0; i < grants->len; i++)
		topic_map_add(&map, &links[i], grants->pdata[i]);
	if (grants->len)
		topic_map_each(&map, topic, MIN(len, DMRING_TOPIC_MAX), link_found, &found);
	for (unsigned int i = 0; i < grants->len; i++)
		topic_map_remove(&map, &links[i]);
	g_clear_pointer(&map.nodes, g_tree_unref);
	return found;
}

static void verify_batch(const struct page_command *c, const struct ticket *t)
{
	const char *at = c->data;
	size_t len, topic_len;

	for (size_t i = 0; i < page_command_count(c); i++, at += len) {
		len = page_command_message(c, i, &topic_len);
		FUZZ_ASSERT(topic_len && matches(t->grants[TICKET_WRITE], at, topic_len));
	}
	FUZZ_ASSERT(at == c->data + c->len);
}

/* No claim names a topic with a NUL, so only a prefix covers the longer topic. */
static void verify_subscribe(const struct page_command *c, const struct ticket *t)
{
	g_autoptr(GPtrArray) keys = NULL;
	char *error;

	keys = topic_query_parse(c->data, c->len, &error);
	FUZZ_ASSERT(keys);
	for (unsigned int i = 0; i < keys->len; i++) {
		const struct topic_key *key = keys->pdata[i];
		char topic[DMRING_TOPIC_MAX + 1] = {};

		memcpy(topic, key->name, key->len);
		FUZZ_ASSERT(matches(t->grants[TICKET_READ], topic, key->len + !!key->kind));
	}
}

static void verify_allowed(const char *text, size_t len, const struct ticket *t)
{
	struct page_command c;

	FUZZ_ASSERT(!page_command_read(&c, text, len) && text[0] && strchr("{ \t\r", text[0]));
	if (!strcmp(c.op, "publish"))
		verify_batch(&c, t);
	else if (!strcmp(c.op, "subscribe"))
		verify_subscribe(&c, t);
	else
		FUZZ_ASSERT(!strcmp(c.op, "unsubscribe") || !strcmp(c.op, "resume"));
	json_object_put(c.args);
}

static void run_command(struct fuzz_input *in, const struct ticket *t)
{
	size_t len;
	char *text = fuzz_text(in, FUZZ_REST, &len), *exact = fuzz_copy(text, len);
	struct page_command c;
	char *denial;

	page_command_read(&c, exact, len);
	denial = page_command_check(&c, t);
	json_object_put(c.args);
	if (denial)
		FUZZ_ASSERT(g_utf8_validate(denial, -1, NULL));
	else
		verify_allowed(exact, len, t);
	g_free(denial);
	free(exact);
	free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input in = { data, size };
	bool raw = fuzz_byte(&in) == 'r';
	char *text = raw ? fuzz_text(&in, '|', NULL) : sign(&in);
	const char *error;
	struct ticket *t = ticket_verify(text, NOW, &error);

	FUZZ_ASSERT(!t != !error);
	if (t) {
		FUZZ_ASSERT(!raw && t->expires > NOW && t->expires <= NOW + 86400);
		run_command(&in, t);
	}
	ticket_free(t);
	free(text);
	return 0;
}
