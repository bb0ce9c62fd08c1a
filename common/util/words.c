// SPDX-License-Identifier: GPL-2.0-or-later
#include <string.h>

#include "words.h"

static const struct word {
	enum words about;
	const char *keyword, *text;
} words[] = {
	{ WORDS_RING, "closed", "connected" },
	{ WORDS_RING, "broken", "interrupted" },
	{ WORDS_HOST, "held", "held-back" },
	{ WORDS_LINK, "backlog", "send_queue" },
	{ WORDS_MEMBER, "backlog", "unread" },
	{ WORDS_MEMBER, "held", "unanswered" },
	{ WORDS_SERVICE, "backlog", "queue" },
	{ WORDS_REASON, "why", "reason" },
	{ }
};

const char *text_word(enum words about, const char *keyword)
{
	const struct word *w;

	for (w = words; w->keyword; w++)
		if (w->about == about && !strcmp(w->keyword, keyword))
			return w->text;
	return keyword;
}
