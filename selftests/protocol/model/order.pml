/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Model of total order in a static ring: kmod/core/order.c, retain.c and ack.c, without windows,
 * sizes and sessions. Host 0 is the sequencer.
 *
 *	host 0 --link[0]--> host 1 --link[1]--> host 2 --link[2]--> host 0
 *
 * Each host sends SENDS messages at any time. Links are FIFO and are cut at any time, CUTS times in
 * total. A cut loses the data in flight, and the sender resumes from what its successor has.
 * Checked at every step of every interleaving:
 *
 *  - An order refers only to a message that has arrived, and leaves no gap.
 *  - All hosts deliver the same message at each position, and each origin's messages in sequence.
 *  - With SAFE, every host has a message and its position before any host delivers it.
 *  - With SAFE, the only mode in which acks are modelled, every host has what is called stable.
 *  - No run ends before all hosts have delivered all messages.
 *
 * FAULT injects one fault:
 *	1  an order overtakes its message
 *	2  the order is not resent after a reconnect
 *	3  delivery before all hosts know the order
 *	4  every host acknowledges, not only the last one
 *	5  messages are not resent after a reconnect
 */
#ifndef HOSTS
#define HOSTS	3
#endif
#ifndef SENDS
#define SENDS	1
#endif
#ifndef CUTS
#define CUTS	1
#endif
#ifndef FAULT
#define FAULT	0
#endif
#define ALL	(HOSTS * SENDS)		/* messages */
#define DEPTH	3			/* frames in flight on a link */
#define NEXT(h)	((h + 1) % HOSTS)

/* A message is identified by its origin and its number there, from 0. */
#define MESSAGE(origin, no)	((origin) * SENDS + (no))
#define ORIGIN(m)		((m) / SENDS)
#define NUMBER(m)		((m) % SENDS)

mtype = { data, order, acks };

typedef host {
	byte log[ALL];		/* messages, in order of arrival */
	byte logged;
	byte at[ALL];		/* by message: position in the log */
	byte sent;		/* log entries sent on the link */
	byte have[HOSTS];	/* messages of each origin */
	byte placed[HOSTS];	/* how many of those are ordered */
	byte line[ALL];		/* messages in the common order */
	byte known;
	byte told;		/* positions sent on the link */
	byte given;		/* positions delivered */
	byte stable[HOSTS];	/* messages that every host has */
	byte ordered;		/* positions that every host knows */
	byte acked;		/* sum of the last acks sent, to detect changes */
};

host h[HOSTS];
/* data: message; order: position, origin; acks: ordered, stable of each */
chan link[HOSTS] = [DEPTH] of { mtype, byte, byte, byte, byte };
byte cuts = CUTS;
byte i;				/* scratch */
byte a;
byte b;
byte c;
byte d;

inline place(me, origin)
{
	h[me].line[h[me].known] = MESSAGE(origin, h[me].placed[origin]);
	h[me].known++;
	h[me].placed[origin]++
}

inline arrive(me, m)
{
	h[me].log[h[me].logged] = m;
	h[me].at[m] = h[me].logged;
	h[me].logged++;
	h[me].have[ORIGIN(m)]++;
	if
	:: me == 0 -> place(me, ORIGIN(m))
	:: else
	fi
}

/* Send the next record, unless the successor is its origin. */
inline carry(me)
{
	if
	:: ORIGIN(h[me].log[h[me].sent]) != NEXT(me) -> link[me]!data, h[me].log[h[me].sent], 0, 0, 0
	:: else
	fi;
	h[me].sent++
}

#define MAY_TELL(me)	(NEXT(me) != 0 && h[me].told < h[me].known && \
			 (h[me].at[h[me].line[h[me].told]] < h[me].sent || FAULT == 1))

inline tell(me)
{
	link[me]!order, h[me].told, ORIGIN(h[me].line[h[me].told]), 0, 0;
	h[me].told++
}

/* To the origin and the sequencer, acknowledge local state. To other hosts, forward the ack. */
#define STABLE(me, o)	(o == NEXT(me) || FAULT == 4 -> h[me].have[o] : h[me].stable[o])
#define ORDERED(me)	(NEXT(me) == 0 || FAULT == 4 -> h[me].known : h[me].ordered)

#if HOSTS > 2
#define STABLE_2(me)	STABLE(me, 2)
#else
#define STABLE_2(me)	0
#endif
#define ACKS(me)	(ORDERED(me) + STABLE(me, 0) + STABLE(me, 1) + STABLE_2(me))

inline ack(me)
{
	h[me].acked = ACKS(me);
	link[me]!acks, ORDERED(me), STABLE(me, 0), STABLE(me, 1), STABLE_2(me)
}

#ifdef SAFE
#define HAS_ACKS(me)	(ACKS(me) > h[me].acked)
#else
#define HAS_ACKS(me)	false		/* nothing depends on them */
#endif
#define HAS_NEWS(me)	(h[me].sent < h[me].logged || MAY_TELL(me) || HAS_ACKS(me))

/* One pass of the link thread: records, then their order, then acks */
inline pass(me)
{
	do
	:: FAULT == 1 && len(link[me]) < DEPTH && MAY_TELL(me) -> tell(me)
	:: else -> break
	od;
	do
	:: len(link[me]) < DEPTH && h[me].sent < h[me].logged -> carry(me)
	:: else -> break
	od;
	do
	:: len(link[me]) < DEPTH && MAY_TELL(me) -> tell(me)
	:: else -> break
	od;
	if
	:: len(link[me]) < DEPTH && HAS_ACKS(me) -> ack(me)
	:: else
	fi
}

inline raise(me, o, to)
{
	i = 0;
	do
	:: i < HOSTS -> assert(to <= h[i].have[o]); i++
	:: else -> break
	od;
	if
	:: to > h[me].stable[o] -> h[me].stable[o] = to
	:: else
	fi
}

inline hear(me, from)
{
	if
	:: link[from]?data(a, _, _, _) ->
		assert(NUMBER(a) == h[me].have[ORIGIN(a)]);
		arrive(me, a)
	:: link[from]?order(a, b, _, _) ->
		assert(a == h[me].known);
		assert(h[me].placed[b] < h[me].have[b]);
		place(me, b)
	:: link[from]?acks(a, b, c, d) ->
		assert(a <= h[me].known);
		if
		:: a > h[me].ordered -> h[me].ordered = a
		:: else
		fi;
		raise(me, 0, b);
		raise(me, 1, c);
#if HOSTS > 2
		raise(me, 2, d)
#endif
	fi
}

#ifdef SAFE
#define IS_SAFE(me)	(h[me].given < h[me].ordered || FAULT == 3)
#else
#define IS_SAFE(me)	true
#endif
#define MAY_DELIVER(me)	(h[me].given < h[me].known && IS_SAFE(me))

inline deliver(me)
{
	/* The sequencer's sequence defines the common order. */
	assert(h[0].known > h[me].given);
	assert(h[0].line[h[me].given] == h[me].line[h[me].given]);
#ifdef SAFE
	/* the guarantee of "safe" */
	a = h[me].line[h[me].given];
	i = 0;
	do
	:: i < HOSTS ->
		assert(h[i].known > h[me].given && h[i].have[ORIGIN(a)] > NUMBER(a));
		i++
	:: else -> break
	od;
#endif
	h[me].given++
}

/* After each step of a host, deliver all that is ready. */
inline deliver_all(me)
{
	do
	:: MAY_DELIVER(me) -> deliver(me)
	:: else -> break
	od
}

/* Cut the link, and rewind to the first record that the successor lacks. */
inline cut(me)
{
	do
	:: len(link[me]) > 0 -> link[me]?_, _, _, _, _
	:: else -> break
	od;
	h[me].acked = 0;
	if
	:: FAULT != 2 && NEXT(me) != 0 -> h[me].told = h[NEXT(me)].known
	:: else
	fi;
	i = h[me].sent;
	do
	:: i == 0 -> break
	:: else ->
		a = h[me].log[i - 1];
		if
		:: ORIGIN(a) != NEXT(me) && NUMBER(a) < h[NEXT(me)].have[ORIGIN(a)] -> break
		:: else -> i--
		fi
	od;
	h[me].sent = (FAULT == 5 -> h[me].sent : i);
	cuts--
}

/* Reset the scratch variables, so that they do not multiply the states. */
#define STEP(what)	what; deliver_all(me); i = 0; a = 0; b = 0; c = 0; d = 0

proctype member(byte me; byte pred)
{
end:	do
	:: atomic { h[me].have[me] < SENDS -> a = MESSAGE(me, h[me].have[me]); STEP(arrive(me, a)) }
	:: atomic { nfull(link[me]) && HAS_NEWS(me) -> STEP(pass(me)) }
	:: atomic { nempty(link[pred]) -> STEP(hear(me, pred)) }
	:: atomic { cuts > 0 -> STEP(cut(me)) }
	od
}

init {
	atomic {
		i = 0;
		do
		:: i < HOSTS -> run member(i, (i + HOSTS - 1) % HOSTS); i++
		:: else -> break
		od;
		i = 0
	}
	/* Wait until no process can take a step. */
	timeout;
	do
	:: i < HOSTS -> assert(h[i].given == ALL); i++
	:: else -> break
	od
}
