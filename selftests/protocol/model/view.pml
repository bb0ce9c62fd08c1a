/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Model of the kernel's steps of a view change, without windows, sizes and connections. The
 * coordinators here have no stored state; votes.pml has the rules by which ringd chooses a record.
 *
 * In the old view all hosts form a ring, host 0 is the sequencer, and each host sends SENDS
 * messages at any time; see order.pml.
 * ATTEMPTS coordinators with increasing attempt numbers run concurrently and at any speed:
 *
 *	prepare	a host that has promised only lower attempts promises this one, stops,
 *		and reports its messages and the record that it keeps
 *	fill	the record lists survivors, joiners, the cut and the known order. Survivors
 *		forward what their successor lacks. A host that lacks nothing is complete
 *		and keeps the record
 *	install	once all listed hosts are complete, a host delivers the ordered messages,
 *		then the rest of the cut by origin and number, and enters the new view
 *
 * Any later attempt may reissue an installed record to the listed hosts that still keep it. The
 * survivors of a new record must be survivors of the latest record that one of its hosts keeps,
 * because some host may have installed that record and delivered accordingly.
 *
 * A link transfers one record or position at a time while its sender is running. Whatever the
 * receiver has not taken is in flight. A crash is modelled as taking no further steps, so any host
 * or coordinator may crash at any point. Replies may be lost. Checked at every step of every
 * interleaving:
 *
 *  - Hosts that continue with the same record have delivered the same messages in the same order.
 *    That includes all that the survivors sent, with each origin's messages in sequence.
 *  - A host that has installed a record is not listed in any later record that is installed, so two
 *    rings never count on the same host.
 *  - With SAFE, a record must list more than half of the hosts. Whatever any host has delivered is
 *    then a prefix of the sequence of the hosts that continue.
 *  - With DEATHS, from every state: one more coordinator, which reaches all but DEATHS hosts, gets
 *    a record installed on all reachable listed hosts. It is the latest record if one of them has
 *    already installed that.
 *
 * FAULT injects one fault:
 *	 1  install before all hosts are complete
 *	 2  data is accepted after the report
 *	 3  delivery before the install
 *	 4  the sequencer orders messages received in a fill
 *	 5  each host delivers its own part of the remaining cut first
 *	 6  a lower attempt is not rejected
 *	 7  the cut is the minimum instead of the maximum
 *	 8  the last coordinator ignores an installed record
 *	 9  a record is reissued to a host that keeps a later one
 *	10  survivors that are not in the latest kept record
 *	11  a fill continues after a higher promise
 *	12  a host promises the same number twice
 *	13  with SAFE, any number of hosts may continue
 */
#ifndef HOSTS
#define HOSTS	3
#endif
#ifndef SENDS
#define SENDS	1
#endif
#ifndef SENDERS
#define SENDERS	(BIT(HOSTS) - 1)	/* bitmap of hosts */
#endif
#ifndef ATTEMPTS
#define ATTEMPTS 2
#endif
#ifndef FAULT
#define FAULT	0
#endif
#ifdef SAFE
#define IS_SAFE	true
#define QUORUM	(FAULT == 13 -> 1 : HOSTS / 2 + 1)
#else
#define IS_SAFE	false
#define QUORUM	1
#endif
#ifdef JOIN
#define JOINS	true
#else
#define JOINS	false
#endif
#ifdef SAME
#define NO(a)	((a) == 2 -> 1 : (a))	/* two coordinators chose the same number */
#else
#define NO(a)	(a)
#endif
#define ALL	(HOSTS * SENDS)		/* messages */
#define LAST	(ATTEMPTS + 1)		/* attempt */
#define NEVER	255			/* no attempt is higher */
#define BIT(h)	(1 << (h))
#define BITS(s)	(((s) & 1) + ((s) >> 1 & 1) + ((s) >> 2 & 1) + ((s) >> 3 & 1))
#define PRED(h)	((h + HOSTS - 1) % HOSTS)

/* A message is identified by its origin and its number there, from 0. */
#define MESSAGE(origin, no)	((origin) * SENDS + (no))
#define ORIGIN(m)		((m) / SENDS)
#define NUMBER(m)		((m) % SENDS)

typedef host {
	byte have[HOSTS];	/* messages of each origin */
	byte line[ALL + 1];	/* messages in the common order; after the install, as delivered */
	byte known;
	byte given;		/* positions delivered */
	byte ordered;		/* positions that every host knows */
	byte promised;		/* attempt; 0: still running in the old view */
	byte filling;		/* record being filled under this attempt */
	byte from;		/* the preceding survivor */
	byte kept;		/* latest record for which it was complete */
	byte installed;		/* record */
};

/* The record of an attempt, as far as its coordinator has built it */
typedef record {
	byte survivors;
	byte joiners;		/* have left the old view */
	byte base;		/* latest record that a listed host keeps */
	byte cut[HOSTS];
	byte known;
	bool made;
	byte complete;
	byte done;		/* hosts that have installed it */
};

host h[HOSTS];
record r[LAST + 1];		/* by attempt, from 1 */

/* Scratch variables are not part of the state. */
hidden byte i;
hidden byte j;
hidden byte k;
hidden byte m;
hidden byte o;
hidden byte x;
hidden byte best;
hidden byte goal;

#define AT_WORK(me)	(h[me].promised == 0)
#define LISTED(a)	(r[a].survivors | r[a].joiners)
#define IS_IN(me, set)	(((set) & BIT(me)) != 0)
#define WENT_ON(me)	IS_IN(me, r[h[me].installed].survivors)	/* record 0 has none */

inline begins(less, more)
{
	assert(h[less].given <= h[more].given);
	for (k : 1 .. h[less].given) {
		assert(h[less].line[k - 1] == h[more].line[k - 1])
	}
}

/* After each step of a host, deliver all that is ready. */
inline deliver(me)
{
	if
	:: AT_WORK(me) ->
		h[me].given = (IS_SAFE && h[me].ordered < h[me].known -> h[me].ordered :
									 h[me].known);
		for (j : 0 .. HOSTS - 1) {
			if
			:: IS_SAFE && WENT_ON(j) -> begins(me, j)
			:: else
			fi
		}
	:: else
	fi
}

inline place(me, message)
{
	h[me].line[h[me].known] = message;
	h[me].known++
}

inline arrive(me, origin)
{
	if
	:: me == 0 && (AT_WORK(me) || FAULT == 4) -> place(me, MESSAGE(origin, h[me].have[origin]))
	:: else
	fi;
	h[me].have[origin]++
}

/* Deliver the unordered messages by origin, then by number. */
inline deliver_rest(me)
{
	for (i : 0 .. HOSTS - 1) {
		o = (FAULT == 5 -> (i + me) % HOSTS : i);
		m = MESSAGE(o, 0);
		do
		:: m < MESSAGE(o, h[me].have[o]) ->
			j = 0;
			do
			:: j < h[me].known && h[me].line[j] != m -> j++
			:: else -> break
			od;
			if
			:: j == h[me].known -> place(me, m)
			:: else
			fi;
			m++
		:: else -> break
		od
	}
	h[me].given = h[me].known
}

inline promise(me, a)
{
	h[me].promised = NO(a);
	if
	:: FAULT != 11 -> h[me].filling = 0; h[me].from = 0
	:: else
	fi
}

inline report_kept(me, a)
{
	r[a].base = (FAULT != 10 && NO(h[me].kept) > NO(r[a].base) -> h[me].kept : r[a].base)
}

inline report(me, a)
{
	report_kept(me, a);
	for (i : 0 .. HOSTS - 1) {
		if
		:: (FAULT == 7 && r[a].survivors -> h[me].have[i] < r[a].cut[i] :
						    h[me].have[i] > r[a].cut[i]) ->
			r[a].cut[i] = h[me].have[i]
		:: else
		fi
	}
	r[a].known = (h[me].known > r[a].known -> h[me].known : r[a].known);
	r[a].survivors = r[a].survivors | BIT(me)
}

/* After each step of a fill, check whether the host is complete. */
inline settle(me)
{
	i = 0;
	do
	:: i < HOSTS && h[me].have[i] >= r[h[me].filling].cut[i] -> i++
	:: else -> break
	od;
	if
	:: IS_IN(me, r[h[me].filling].joiners) ||
	   (i == HOSTS && h[me].known >= r[h[me].filling].known) ->
		h[me].kept = h[me].filling;
		r[h[me].kept].complete = r[h[me].kept].complete | BIT(me);
		if
		:: FAULT == 3 && IS_IN(me, r[h[me].kept].survivors) -> deliver_rest(me)
		:: else
		fi
	:: else
	fi
}

inline fill(me, a)
{
	h[me].filling = a;
	h[me].from = PRED(me);
	do
	:: h[me].from != me && !IS_IN(h[me].from, r[a].survivors) -> h[me].from = PRED(h[me].from)
	:: else -> break
	od;
	settle(me)
}

inline install(me, a)
{
	h[me].installed = a;
	r[a].done = r[a].done | BIT(me);
	if
	:: WENT_ON(me) -> deliver_rest(me)
	:: else
	fi;
	for (i : 0 .. HOSTS - 1) {
		assert(!h[i].installed || NO(h[i].installed) >= NO(a) || !IS_IN(i, LISTED(a)));
		assert(NO(h[i].installed) <= NO(a) || !IS_IN(me, LISTED(h[i].installed)));
		if
		:: WENT_ON(me) && IS_IN(i, r[a].survivors) ->
			assert(h[me].have[i] == h[i].have[i])
		:: else
		fi;
		if
		:: WENT_ON(me) && WENT_ON(i) && (h[i].installed == a || IS_SAFE) ->
			begins(me, i);
			begins(i, me)
		:: WENT_ON(me) && !WENT_ON(i) && IS_SAFE -> begins(i, me)
		:: else
		fi
	}
	/* each origin's messages in their sequence */
	for (i : 2 .. h[me].given) {
		for (j : 1 .. i - 1) {
			assert(ORIGIN(h[me].line[i - 1]) != ORIGIN(h[me].line[j - 1]) ||
			       h[me].line[i - 1] > h[me].line[j - 1])
		}
	}
}

#define STEP(what)	d_step { what; skip }

#define MAY_TAKE(me, from, o) (h[me].have[o] < h[from].have[o])
#define HOLDS(me, m)	(NUMBER(m) < h[me].have[ORIGIN(m)])
#define NEXT_PLACE(me, from) h[from].line[h[me].known]
#define MAY_PLACE(me, from) (h[me].known < h[from].known && HOLDS(me, NEXT_PLACE(me, from)))

#define MAY_SEND(me)	(AT_WORK(me) && IS_IN(me, SENDERS) && h[me].have[me] < SENDS)
#define LINKED(me)	(AT_WORK(me) && AT_WORK(PRED(me)))
#define STILL_TAKES(me)	(FAULT == 2 && !h[me].installed && AT_WORK(PRED(me)))
#define FILLS(me)	(h[me].filling && !h[me].installed && !h[h[me].from].installed && \
			 h[h[me].from].filling == h[me].filling)

/* The position that all hosts know. The sequencer learns it from its predecessor. */
#define HEARS(me)	(me == 0 -> h[PRED(me)].known : h[PRED(me)].ordered)

proctype member(byte me)
{
end:	do
	:: STEP(MAY_SEND(me) -> x = me; arrive(me, x); deliver(me))
	:: STEP(LINKED(me) && me != 0 && MAY_PLACE(me, PRED(me)) ->
		place(me, NEXT_PLACE(me, PRED(me))); deliver(me))
	:: STEP(FILLS(me) && MAY_PLACE(me, h[me].from) ->
		place(me, NEXT_PLACE(me, h[me].from)); settle(me))
	:: STEP(IS_SAFE && LINKED(me) && HEARS(me) > h[me].ordered ->
		h[me].ordered = HEARS(me); deliver(me))
	od
}

/* Reception of one other origin's messages on a host */
proctype stream(byte me; byte origin)
{
end:	do
	:: STEP((LINKED(me) || STILL_TAKES(me)) && MAY_TAKE(me, PRED(me), origin) ->
		arrive(me, origin); deliver(me))
	:: STEP(FILLS(me) && MAY_TAKE(me, h[me].from, origin) -> arrive(me, origin); settle(me))
	od
}

#define PROMISES(me, a)	(!h[me].installed && \
			 (NO(a) > h[me].promised || FAULT == 6 || \
			  (FAULT == 12 && NO(a) == h[me].promised)))
#define HEEDS(me, a)	(!h[me].installed && IS_IN(me, LISTED(a)) && r[a].made && \
			 (NO(a) == h[me].promised || FAULT == 6))
#define MAY_INSTALL(me, a) (HEEDS(me, a) && (h[me].filling == a || FAULT == 6) && \
			    IS_IN(me, r[a].complete) && (r[a].complete == LISTED(a) || FAULT == 1))
/* The promised attempt may reissue a record that is installed on any host. */
#define MAY_REPEAT(me, a) (!h[me].installed && r[a].done && IS_IN(me, LISTED(a)) && \
			   NO(a) < h[me].promised && \
			   h[me].filling == 0 && (h[me].kept == a || FAULT == 9))

/* Between the coordinator of an attempt and a host */
proctype request(byte a; byte to)
{
end:	do
	:: STEP(PROMISES(to, a) && !r[a].made -> promise(to, a); report(to, a))
	:: STEP(JOINS && PROMISES(to, a) && !r[a].made ->
		promise(to, a); report_kept(to, a); r[a].joiners = r[a].joiners | BIT(to))
	/* The reply is lost or too late. */
	:: STEP(PROMISES(to, a) -> promise(to, a))
	:: STEP(HEEDS(to, a) && h[to].filling != a -> fill(to, a))
	:: STEP(MAY_INSTALL(to, a) || MAY_REPEAT(to, a) -> install(to, a))
	od
}

#define GOES_ON(set, base) (base == 0 || (set & ~r[base].survivors) == 0)
#define MAY_MAKE(a)	(r[a].survivors && GOES_ON(r[a].survivors, r[a].base) && \
			 BITS(LISTED(a)) >= QUORUM)

proctype coordinator(byte a)
{
end:	do
	:: STEP(MAY_MAKE(a) && !r[a].made -> r[a].made = true; r[a].base = 0)
	od
}

/* Find the latest record that the live hosts keep, and the record that they must end in. */
inline look(alive)
{
	best = 0;
	for (i : 0 .. HOSTS - 1) {
		best = (IS_IN(i, alive) && h[i].kept > best -> h[i].kept : best)
	}
	goal = 0;
	for (i : 1 .. ATTEMPTS) {
		goal = (r[i].made -> i : goal)
	}
	goal = (r[goal].done & alive -> goal : 0)
}

inline prepare_all(alive)
{
	for (x : 0 .. HOSTS - 1) {
		if
		:: IS_IN(x, alive) && !h[x].installed ->
			promise(x, LAST);
			if
			:: best == 0 || IS_IN(x, r[best].survivors) -> report(x, LAST)
			:: else
			fi
		:: else
		fi
	}
	for (x : 0 .. HOSTS - 1) {
		if
		:: h[x].promised == LAST && !IS_IN(x, r[LAST].survivors) ->
			report_kept(x, LAST);
			r[LAST].joiners = r[LAST].joiners | BIT(x)
		:: else
		fi
	}
}

inline fill_all()
{
	for (x : 0 .. HOSTS - 1) {
		if
		:: IS_IN(x, LISTED(LAST)) -> fill(x, LAST)
		:: else
		fi
	}
	/* A missing message reaches each host in less than two rounds. */
	for (best : 0 .. 2 * HOSTS - 1) {
		x = best % HOSTS;
		if
		:: IS_IN(x, r[LAST].survivors) ->
			for (j : 0 .. HOSTS - 1) {
				do
				:: MAY_TAKE(x, h[x].from, j) -> arrive(x, j)
				:: else -> break
				od
			}
			do
			:: MAY_PLACE(x, h[x].from) -> place(x, NEXT_PLACE(x, h[x].from))
			:: else -> break
			od;
			settle(x)
		:: else
		fi
	}
	best = LAST
}

inline install_all(alive)
{
	for (x : 0 .. HOSTS - 1) {
		if
		:: IS_IN(x, LISTED(best) & alive) && !h[x].installed ->
			assert(h[x].kept == best);
			install(x, best)
		:: else
		fi
	}
}

/* Reset all variables, so that all final states collapse into one. */
inline forget()
{
	for (i : 0 .. HOSTS - 1) {
		for (j : 0 .. HOSTS - 1) {
			h[i].have[j] = 0
		}
		for (j : 0 .. ALL) {
			h[i].line[j] = 0
		}
		h[i].known = 0;
		h[i].given = 0;
		h[i].ordered = 0;
		h[i].promised = NEVER;
		h[i].filling = 0;
		h[i].from = 0;
		h[i].kept = 0;
		h[i].installed = 0
	}
	for (i : 0 .. LAST) {
		for (j : 0 .. HOSTS - 1) {
			r[i].cut[j] = 0
		}
		r[i].survivors = 0;
		r[i].joiners = 0;
		r[i].base = 0;
		r[i].known = 0;
		r[i].made = false;
		r[i].complete = 0;
		r[i].done = 0
	}
}

/* No record is possible: too few hosts have yet to install, or all have left the old view. */
#define CANNOT	(BITS(LISTED(LAST)) < QUORUM || (JOINS -> r[LAST].survivors : LISTED(LAST)) == 0)

#ifdef DEATHS
/* The last coordinator runs alone, in one atomic step. */
proctype last(byte alive)
{
end:	d_step {
		h[0].promised != NEVER ->
		look(alive);
		if
		:: (r[best].done & alive) && FAULT != 8	/* reissue it */
		:: else ->
			prepare_all(alive);
			if
			:: MAY_MAKE(LAST) -> fill_all()
			:: else -> assert(CANNOT); best = 0
			fi
		fi;
		install_all(alive);
		assert(goal == 0 || (LISTED(goal) & alive & ~r[goal].done) == 0);
		forget()
	}
}
#endif

init {
	byte n;
	byte s;
	atomic {
		for (n : 0 .. HOSTS - 1) {
			run member(n);
			for (s : 0 .. HOSTS - 1) {
				if
				:: s != n && SENDS -> run stream(n, s)
				:: else
				fi
			}
			for (s : 1 .. ATTEMPTS) {
				run request(s, n)
			}
		}
		for (s : 1 .. ATTEMPTS) {
			run coordinator(s)
		}
#ifdef DEATHS
		for (s : 1 .. BIT(HOSTS) - 1) {
			if
			:: BITS(s) >= HOSTS - DEATHS -> run last(s)
			:: else
			fi
		}
#endif
		n = 0;
		s = 0
	}
}
