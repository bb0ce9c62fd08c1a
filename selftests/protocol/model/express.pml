/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Model of express copies and receipts: kmod/core/direct-links/express-*.c, receipt.c and order.c,
 * without sizes, budgets and timers. Host 0 is the sequencer. The order is fifo, or TOTAL.
 *
 *	host 0 --> host 1 --> host 2 --> host 0
 *	host 0 <==direct link==> each other host
 *
 * Each host of SENDERS sends one message at any time. A message has the number of its origin, and a
 * set of messages is a bitmap. Direct links lose their frames and start again, CUTS times in total.
 * As in view.pml, whatever the successor has not taken from the ring is in flight.
 * Checked at every step of every interleaving:
 *
 *  - A message enters a log only after all that its origin had delivered before sending it.
 *  - Every host has what is called stable: a message, or with TOTAL a position.
 *  - An origin whose message is stable has all that any host had sent before that message.
 *  - With TOTAL, positions follow their messages, and all hosts deliver the same sequence.
 *  - With TOTAL, a view change keeps causes before their effects, even if only one host survives.
 *  - No run ends before all hosts have delivered all messages, and these are stable.
 *
 * FAULT injects one fault:
 *	1  a host copies only its own messages to the sequencer
 *	2  what the last host of the ring has counts as stable
 *	3  a receipt waits only for its own message
 *	4  the confirmation of one host is enough
 *	5  a confirmation overtakes the messages of its sender
 *	6  a new direct link assumes that earlier frames have arrived
 *	7  a frame has the positions of its own copies only
 *	8  a message overtakes the position of its cause
 */
#define HOSTS	3
#ifndef SENDERS
#define SENDERS	6
#endif
#ifndef CUTS
#define CUTS	0
#endif
#ifndef FAULT
#define FAULT	0
#endif
#ifdef TOTAL
#define IS_TOTAL true
#else
#define IS_TOTAL false
#endif

#define NEXT(n)		((n + 1) % HOSTS)
#define BIT(n)		(1 << (n))
#define IS_IN(n, set)	(((set) & BIT(n)) != 0)
#define WITHIN(a, b)	(((a) & ~(b)) == 0)
#define MIN(a, b)	((a) < (b) -> (a) : (b))
#define MAX(a, b)	((a) > (b) -> (a) : (b))

typedef host {
	byte log[HOSTS];	/* messages, in order of arrival */
	byte logged;
	byte have;		/* set of those messages */
	byte sent;		/* log entries sent on the ring */
	byte passed;		/* set of those messages */
	byte known;		/* positions */
	byte placed;		/* set of the messages that have one */
	byte told;		/* positions sent on the ring */
	byte up;		/* received receipts: a set of messages, or with TOTAL a position */
	byte down;		/* receipts sent */
	byte barrier;		/* log entries that precede the receipts */
	byte stable;		/* a set of messages, or with TOTAL a position */
};

/* Both ends of the direct link between a host and the sequencer */
typedef direct {
	byte shared;		/* host: set of the messages that have crossed the link */
	byte sync_pos;		/* host: the sync position that it has yet to confirm, or 0 */
	byte next;		/* sequencer: log entries sent */
	byte confirmed;		/* sequencer: log entries that the host has */
	bool told_stable;	/* sequencer */
};

host h[HOSTS];
direct x[HOSTS];
byte causes[HOSTS];		/* by message: what its origin had delivered */
byte earlier[HOSTS];		/* by message: what any host had sent */
byte cuts = CUTS;

/* Frames refer to logs, which only grow. To the sequencer: copies, sync position */
chan inward[HOSTS] = [1] of { byte, byte };
/* From it: copies, first position, sync position, and whether the receiver's message is stable */
chan outward[HOSTS] = [1] of { byte, byte, byte, bool };

/* Scratch variables are not part of the state. */
hidden byte i;
hidden byte m;
hidden byte set;
hidden byte first;
hidden byte value;
hidden byte proved;
hidden byte flag;

#define DELIVERED(n)	(IS_TOTAL -> h[n].placed : h[n].have)

/*
 * Logs and positions
 */

inline place(n, pos)
{
	assert(IS_IN(h[0].log[pos], h[n].have) && pos <= h[n].known);
	h[n].placed = h[n].placed | BIT(h[0].log[pos]);
	h[n].known = MAX(h[n].known, pos + 1)
}

/* The first copy wins. */
inline arrive(n, message)
{
	if
	:: !IS_IN(message, h[n].have) ->
		assert(WITHIN(causes[message], h[n].have));
		h[n].log[h[n].logged] = message;
		h[n].logged++;
		h[n].have = h[n].have | BIT(message);
		if
		:: IS_TOTAL && n == 0 -> place(0, h[0].logged - 1)
		:: else
		fi
	:: else
	fi
}

inline send(n)
{
	causes[n] = DELIVERED(n);
	earlier[n] = (IS_TOTAL -> 0 : h[0].have | h[1].have | h[2].have);
	arrive(n, n)
}

/* The host learns that "proved" is stable. */
inline set_stable(n)
{
#ifdef TOTAL
	h[n].stable = MAX(h[n].stable, proved);
	assert(h[n].stable <= MIN(h[1].known, h[2].known))
#else
	h[n].stable = h[n].stable | proved;
	assert(WITHIN(h[n].stable, h[0].have & h[1].have & h[2].have));
	assert(!IS_IN(n, h[n].stable) || WITHIN(earlier[n], h[n].have))
#endif
}

/* A view change delivers the messages without a position last, by origin; see view.pml. */
inline check_rest(n)
{
	for (m : 0 .. HOSTS - 1) {
		assert(!IS_IN(m, h[n].have) || WITHIN(causes[m], DELIVERED(n) | (BIT(m) - 1)))
	}
}

/*
 * The ring
 */

#define MAY_TELL(n)	(NEXT(n) != 0 && h[n].told < h[n].known && \
			 IS_IN(h[0].log[h[n].told], h[n].passed))
#define IS_CAUSE(n, pos) (pos >= h[n].told && pos < h[n].known && \
			  IS_IN(h[0].log[pos], causes[h[n].log[h[n].sent]]))
#define OVERTAKES(n)	(NEXT(n) != 0 && (IS_CAUSE(n, 0) || IS_CAUSE(n, 1)))
#define MAY_CARRY(n)	(h[n].sent < h[n].logged && (!OVERTAKES(n) || FAULT == 8))

#ifdef TOTAL
#define RECEIPTS(n)	(n == 0 -> h[n].told : (FAULT == 2 && NEXT(n) == 0 -> h[n].known : h[n].up))
#else
#define READY(n)	(FAULT == 3 -> h[n].up & h[n].passed : h[n].up)
#define RECEIPTS(n)	(READY(n) | (h[n].passed & (BIT(n) | (FAULT == 2 -> BIT(NEXT(n)) : 0))))
#endif
#define PAST_BARRIER(n)	(h[n].sent >= h[n].barrier || FAULT == 3)
#define MAY_PASS(n)	(RECEIPTS(n) != h[n].down && PAST_BARRIER(n) && !MAY_TELL(n))

inline carry(n, to)
{
	m = h[n].log[h[n].sent];
	h[n].sent++;
	h[n].passed = h[n].passed | BIT(m);
	arrive(to, m);
	check_rest(to)
}

inline take_receipts(n)
{
#ifdef TOTAL
	assert(value <= h[n].known);
	proved = (n == 0 -> value : 0);
	set_stable(n);
	value = (n == 0 -> 0 : value);
#else
	assert(WITHIN(value, h[n].have));
	proved = value & BIT(n);
	set_stable(n);
	value = value & ~BIT(n);
#endif
	h[n].barrier = (value != h[n].up -> h[n].logged : h[n].barrier);
	h[n].up = value
}

inline pass_receipts(n, to)
{
	value = RECEIPTS(n);
	h[n].down = value;
	h[n].barrier = 0;
	take_receipts(to)
}

#define STEP(what)	d_step { what; skip }

active [HOSTS] proctype member()
{
	byte me = _pid;
	byte succ = NEXT(_pid);

end:	do
	:: STEP(IS_IN(me, SENDERS & ~h[me].have) -> send(me))
	:: STEP(MAY_CARRY(me) -> carry(me, succ))
	:: STEP(MAY_TELL(me) -> place(succ, h[me].told); h[me].told++)
	:: STEP(MAY_PASS(me) -> pass_receipts(me, succ))
	od
}

/*
 * Direct links
 */

#define IS_FREE(link)	(len(link) == 0)
#define STABLE_SET(n)	(IS_TOTAL -> 0 : h[n].stable)
#define UNSHARED(n)	(h[n].have & ~(x[n].shared | STABLE_SET(n) | BIT(0)))
#define HAS_NEWS(n)	(x[n].next < h[0].logged || IS_IN(n, STABLE_SET(0)) != x[n].told_stable)

/* Append the messages of "set", in the order of the sender's log. */
inline take_copies(n, from)
{
	for (i : 1 .. h[from].logged) {
		m = h[from].log[i - 1];
		if
		:: IS_IN(m, set) -> arrive(n, m)
		:: else
		fi
	}
}

inline put_inward(n)
{
	set = (FAULT == 1 -> UNSHARED(n) & BIT(n) : (FAULT == 5 && x[n].sync_pos -> 0 : UNSHARED(n)));
	inward[n]!set, x[n].sync_pos;
	x[n].shared = x[n].shared | set;
	x[n].sync_pos = 0
}

inline take_inward(n)
{
	inward[n]?set, value;
	take_copies(0, n);

	x[n].confirmed = MAX(x[n].confirmed, value);
	value = (FAULT == 4 -> x[n].confirmed : MIN(x[1].confirmed, x[2].confirmed));
	for (i : 1 .. value) {
		proved = (IS_TOTAL -> i : BIT(h[0].log[i - 1]));
		set_stable(0)
	}
}

inline put_outward(n)
{
	first = (IS_TOTAL -> MAX(x[n].next, h[0].stable) : x[n].next);
	set = 0;
	for (i : first + 1 .. h[0].logged) {
		set = set | (BIT(h[0].log[i - 1]) & ~(BIT(n) | STABLE_SET(0)))
	}

	x[n].next = h[0].logged;
	x[n].told_stable = IS_IN(n, STABLE_SET(0));
	outward[n]!set, first, x[n].next, x[n].told_stable
}

inline take_outward(n)
{
	outward[n]?set, first, value, flag;
	take_copies(n, 0);
	for (i : first + 1 .. value) {
		if
		:: IS_TOTAL && (FAULT != 7 || IS_IN(h[0].log[i - 1], set)) -> place(n, i - 1)
		:: else
		fi
	}

	x[n].shared = x[n].shared | set;
	x[n].sync_pos = (value > first -> value : x[n].sync_pos);
	proved = (flag -> BIT(n) : 0);
	set_stable(n);
	check_rest(n)
}

inline cut(n)
{
	do
	:: !IS_FREE(inward[n]) -> inward[n]?_, _
	:: !IS_FREE(outward[n]) -> outward[n]?_, _, _, _
	:: else -> break
	od;

	x[n].shared = (FAULT == 6 -> x[n].shared : 0);
	x[n].sync_pos = 0;
	x[n].next = 0;
	x[n].confirmed = 0;
	x[n].told_stable = false;
	cuts--
}

active [HOSTS - 1] proctype link()
{
	byte me = _pid - HOSTS + 1;

end:	do
	:: STEP(IS_FREE(inward[me]) && (IS_IN(me, UNSHARED(me)) || x[me].sync_pos) -> put_inward(me))
	:: STEP(!IS_FREE(inward[me]) -> take_inward(me))
	:: STEP(IS_FREE(outward[me]) && HAS_NEWS(me) -> put_outward(me))
	:: STEP(!IS_FREE(outward[me]) -> take_outward(me))
	:: STEP(cuts > 0 -> cut(me))
	od
}

inline check_end()
{
	for (i : 0 .. HOSTS - 1) {
		assert(DELIVERED(i) == SENDERS);
		assert((IS_TOTAL -> h[0].stable == h[i].known : WITHIN(SENDERS & BIT(i), h[i].stable)))
	}
}

init {
	/* Wait until no process can take a step. */
	timeout;
	STEP(check_end())
}
