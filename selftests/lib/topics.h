/* SPDX-License-Identifier: GPL-2.0-only */
/* Helpers for the tests of topics */
#ifndef SELFTESTS_LIB_TOPICS_H
#define SELFTESTS_LIB_TOPICS_H

#include "calls.h"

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
	return dmring_publish_wait(r, topic, strlen(topic), text, strlen(text), DELIVERY_MS);
}

/*
 * Reads all that has arrived. Returns words such as "topic:text", ":text" for a message without a
 * topic, and "?text" for a request. An own message ends with "*".
 */
static inline const char *arrived(struct dmring *r)
{
	static __thread char text[1024];
	const struct dmring_msg *m;
	const char *topic;
	size_t at = 0, len;

	text[0] = '\0';
	while (at < sizeof(text) && !dmring_next(r, &m, 0)) {
		topic = dmring_topic(m, &len);
		CHECK(!topic == !len && m->type != DMRING_REC_EVENT && m->type != DMRING_REC_REPLY);
		at += snprintf(text + at, sizeof(text) - at, "%s%.*s%c%.*s%s", at ? " " : "",
			       (int)len, topic ?: "", m->type == DMRING_REC_DATA ? ':' : '?',
			       (int)m->len, (const char *)m->data, m->own ? "*" : "");
	}
	return text;
}

/* Waits until the ring has taken @count messages of @r. It counts a message before delivery. */
static inline bool has_sent(struct dmring *r, uint64_t count)
{
	if (!rig_within(DELIVERY_MS, dmring_sent(r) == count))
		return false;

	settle(r);
	return true;
}

/* Publishes "1" to the first topic, "2" to the second and so on, and waits for their delivery. */
#define publish_each(r, ...) publish_list(r, (const char *[]){ __VA_ARGS__, NULL })

static inline void publish_list(struct dmring *r, const char **topics)
{
	uint64_t sent = dmring_sent(r), i;

	for (i = 0; topics[i]; i++)
		ASSERT_EQ(0, publish(r, topics[i], (char []){ '1' + i, 0 }));
	ASSERT_TRUE(has_sent(r, sent + i));
}

#endif /* SELFTESTS_LIB_TOPICS_H */
