/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: the states of a connection, and their transitions
 *
 *	                ATTACHED              RESTORED
 *	  CONNECTING  ----------->  RESTORING ---------> READY
 *	   ^      ^                  |  ^  ^               | |
 *	   |      |                  |  |  '--- DEFERRED --' |
 *	   |      '------ LOST ------+--|--------------------'
 *	   | READ                       | READ
 *	   |                 ATTACHED   |
 *	  DORMANT_CONNECTING -------> DORMANT
 *	                     <-------
 *	                       LOST
 *
 * From each of these states, SUSPENDED leads to DORMANT_CONNECTING, and END leads to ENDED.
 */
#ifndef DMRING_CONNECTION_LIFECYCLE_H
#define DMRING_CONNECTION_LIFECYCLE_H

/*
 * A dormant connection can send and call. It gets its subscriptions and services only when the
 * program reads, because the ring would otherwise wait for a reader that may never come.
 */
enum conn_state {
	CONN_CONNECTING = 1,		/* it has no member, and its thread is attaching one */
	CONN_RESTORING,			/* the member lacks some of the settings */
	CONN_READY,			/* the member has all settings, and may be read */
	CONN_DORMANT_CONNECTING,	/* it is dormant, and has no member */
	CONN_DORMANT,			/* it is dormant, and has a member */
	CONN_ENDED,			/* it has no member, and will not attach again */
	CONN_STATES
};

enum conn_event {
	ON_ATTACHED,	/* it has got a member */
	ON_RESTORED,	/* the member has got the settings */
	ON_DEFERRED,	/* a new setting waits until dmring-host continues */
	ON_LOST,	/* the member is gone */
	ON_SUSPENDED,	/* the program was evicted for not reading, or is a new child of fork() */
	ON_READ,	/* the program reads */
	ON_END,		/* attaching again is forbidden or hopeless */
	CONN_EVENTS
};

/* An event without an entry changes nothing. */
static inline enum conn_state next_state(enum conn_state state, enum conn_event event)
{
	static const unsigned char transitions[CONN_STATES][CONN_EVENTS] = {
		[CONN_CONNECTING][ON_ATTACHED] = CONN_RESTORING,
		[CONN_RESTORING][ON_RESTORED] = CONN_READY,
		[CONN_RESTORING][ON_LOST] = CONN_CONNECTING,
		[CONN_READY][ON_DEFERRED] = CONN_RESTORING,
		[CONN_READY][ON_LOST] = CONN_CONNECTING,
		[CONN_DORMANT_CONNECTING][ON_ATTACHED] = CONN_DORMANT,
		[CONN_DORMANT_CONNECTING][ON_READ] = CONN_CONNECTING,
		[CONN_DORMANT][ON_LOST] = CONN_DORMANT_CONNECTING,
		[CONN_DORMANT][ON_READ] = CONN_RESTORING,
	};

	if (state == CONN_ENDED || event == ON_END)
		return CONN_ENDED;
	if (event == ON_SUSPENDED)
		return CONN_DORMANT_CONNECTING;
	return transitions[state][event] ?: state;
}

#endif /* DMRING_CONNECTION_LIFECYCLE_H */
