/* SPDX-License-Identifier: GPL-2.0-only */
/* Helpers for the tests of topics. A test's ring and members live until its process ends. */
#ifndef SELFTESTS_TOPIC_TOPICS_H
#define SELFTESTS_TOPIC_TOPICS_H

#include "../lib/calls.h"

#define attach_to(name, attach_flags) ({						\
	struct dmring_opts __o = { .size = sizeof(__o), .flags = (attach_flags) };	\
	struct dmring *__r;								\
	ASSERT_EQ(0, dmring_attach(&__r, name, &__o)) TH_LOG("%s", dmring_why());	\
	__r;										\
})

static inline int subscribe(struct dmring *r, const char *topic, unsigned int flags)
{
	return dmring_subscribe(r, topic, strlen(topic), flags);
}

static inline int unsubscribe(struct dmring *r, const char *topic, unsigned int flags)
{
	return dmring_unsubscribe(r, topic, strlen(topic), flags);
}

static inline int publish(struct dmring *r, const char *topic, const char *text)
{
	return dmring_publish_wait(r, topic, strlen(topic), text, strlen(text), WAIT_MS);
}

/*
 * Reads all that has arrived. Returns words such as "topic:text", ":text" for a message without a
 * topic, and "?text" for a request. An own message ends with "*".
 */
static inline const char *arrived(struct dmring *r)
{
	static char text[1024];
	const struct dmring_msg *m;
	const char *topic;
	size_t at = 0, len;

	text[0] = '\0';
	while (at < sizeof(text) && !dmring_next(r, &m, 0)) {
		topic = dmring_topic(m, &len);
		at += snprintf(text + at, sizeof(text) - at, "%s%.*s%c%.*s%s", at ? " " : "",
			       (int)len, topic ?: "", m->type == DMRING_REC_DATA ? ':' : '?',
			       (int)m->len, (const char *)m->data, m->own ? "*" : "");
	}
	return text;
}

/* Waits until the ring has taken @count messages of @r. */
static inline bool has_sent(struct dmring *r, uint64_t count)
{
	return rig_within(WAIT_MS, dmring_sent(r) == count);
}

#endif /* SELFTESTS_TOPIC_TOPICS_H */
