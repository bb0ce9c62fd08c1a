/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The words of text output
 *
 * Some keywords of JSON, the metrics and netlink mislead a reader, but programs rely on them. Text
 * for people has the standard word instead. Documentation/user/glossary.rst lists both.
 */
#ifndef COMMON_UTIL_WORDS_H
#define COMMON_UTIL_WORDS_H

/* What a keyword describes. The same keyword can have a different word in each place. */
enum words {
	WORDS_NONE,
	WORDS_RING,	/* a ring's state, or the event that begins it */
	WORDS_HOST,	/* a host's state in ringd */
	WORDS_LINK,
	WORDS_MEMBER,
	WORDS_SERVICE,
	WORDS_REASON,
};

/* Returns the word for @keyword in text output, which is @keyword itself unless it misleads. */
const char *text_word(enum words about, const char *keyword);

#endif /* COMMON_UTIL_WORDS_H */
