/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Model of ringd's rules for view changes: "Rules for coordinators" in protocol.rst. view.pml has
 * the kernel's side, with the order of the messages. Here a kernel is only the set of messages that
 * it has. A view ends with any of MESSAGES messages on any host. Leaders then run attempts:
 *
 *	prepare	hosts promise, stop, and report their messages and their last vote
 *	fill	only for a new record: its hosts pass its messages on, one at a time
 *	vote	hosts store the record; a quorum makes it the chosen one
 *	install	a host carries the chosen record out, or gives up its place
 *
 * A request, a reply and a message of a fill are separate steps, and none of them has to happen.
 * That covers losses, crashes, and cuts in one direction or both. A leader may end its attempt at
 * any point. With two leaders, requests also arrive late. A restart keeps only the disk.
 *
 * Properties, by the name under which a violation is reported:
 *
 *	one_record	 All leaders announce the same record for a view: hosts and cut.
 *	one_running_view A view has stopped when its successor is chosen.
 *	exact_cut	 A host that installs a record has exactly its cut.
 *	keeps_place	 A host never gives up its place for lack of messages. It has restarted, is
 *			 beyond the cut, or has missed the vote.
 *	progress	 Whenever no request is in flight, the faults may stop, with any HEALED or
 *			 more hosts connected. After at most TRIES attempts, exactly these hosts
 *			 run a view.
 *
 * Bounds; "check" has the values of each run. An attempt is forgotten when it has no votes left.
 *
 *	HOSTS		3 or 5
 *	MESSAGES	1 to 3
 *	ONE_ORIGIN	one host has sent all messages, so they arrive in order
 *	LEADERS		1 or 2 attempts have requests in flight at a time
 *	ATTEMPTS	while faults last, no attempt begins if this many have votes or overlap
 *	TOTAL		if not 0, the most attempts while faults last, also those without a vote
 *	RESTARTS	hosts restart, any number of times
 *	LEAVERS		hosts may promise and vote without being listed
 *	ALL_VIEWS	faults hit any number of view changes, and not only the first
 *	DYNAMIC		dynamic quorum, which promises progress only if all hosts are connected
 *	OLD_HOSTS	so many hosts follow the rules of release 1.4; see votes-1.4.pml
 *	OLD_LEADERS	an attempt may follow those rules
 *
 * One leader loses no behaviour: a host takes part in attempts in ascending order, so any run can
 * be sorted by attempt. The runs with two leaders check the promises on which this rests.
 *
 * Not modelled: timers and the choice of the leader, changes to the list of voters, the first view,
 * lost state files, and requests that are still in flight when the next view change begins.
 *
 * FAULT removes one rule:
 *	 1  a host votes despite a higher promise
 *	 2  a promise does not stop the kernel
 *	 3  one vote is enough
 *	 4  the leader ignores the votes that the promises report
 *	 5  the leader takes the lowest vote instead of the highest
 *	 6  the vote begins before all hosts are complete
 *	 7  a record that has a vote is filled again
 *	 8  a vote needs the cut
 *	 9  a host installs without having exactly the cut
 *	10  a host that cannot install keeps its place
 *	11  a restart loses the promise
 *	12  a restart loses the vote
 *	13  with DYNAMIC, joining hosts count for the quorum
 *	14  a record may list a minority
 *	15  a quorum of votes is enough in an odd attempt
 *	16  with DYNAMIC, a joining host stores the view only if it has the listed incarnation
 *	17  under an old leader, a host beyond the cut does not vote
 *	18  under an old leader, a host that has stored the record waits for its messages
 *
 * To read a counterexample, define TRACE, and replay it with "spin -t -T". Sets of messages are
 * bitmaps, and attempts are renumbered when one is forgotten.
 */
#ifndef HOSTS
#define HOSTS		3
#endif
#ifndef MESSAGES
#define MESSAGES	2
#endif
#ifndef ONE_ORIGIN
#define ONE_ORIGIN	0
#endif
#ifndef LEADERS
#define LEADERS		1
#endif
#ifndef ATTEMPTS
#define ATTEMPTS	3
#endif
#ifndef TOTAL
#define TOTAL		0
#endif
#ifndef RESTARTS
#define RESTARTS	0
#endif
#ifndef LEAVERS
#define LEAVERS		0
#endif
#ifndef ALL_VIEWS
#define ALL_VIEWS	0
#endif
#ifndef DYNAMIC
#define DYNAMIC		0
#endif
#ifndef OLD_HOSTS
#define OLD_HOSTS	0
#endif
#ifndef OLD_LEADERS
#define OLD_LEADERS	0
#endif
#ifndef HEALED				/* 0: safety only */
#define HEALED		(DYNAMIC -> HOSTS : HOSTS / 2 + 1)
#endif
#ifndef TRIES
#define TRIES		2
#endif
#ifndef FAULT
#define FAULT		0
#endif

/* A record is identified by its attempt, from 1. */
#define CHOSEN		0		/* a copy of the chosen record */
#define RECORDS		(ATTEMPTS + TRIES + 1)

/* A host's place in a record */
#define UNLISTED	0
#define STAYS		1
#define JOINS		2
#define OUTDATED	3		/* listed with an incarnation that the host has lost */

/* A leader's step */
#define IDLE		0
#define PREPARE		1
#define FILL		2
#define VOTE		3
#define OLD_FILL	4		/* release 1.4: fill and vote in one step */

/* What a leader knows of a host */
typedef report {
	bit takes_part;
	bit done;			/* with the current step */
	bit abstains;
	bit is_live;			/* this and the next two: at the time of the promise */
	unsigned accepted : 4;
	unsigned have : 3
};

typedef host {
	bit is_out;			/* restarted, excluded, or has given up its place */
	unsigned have : 3;		/* bitmap of messages */
	bit is_filling;			/* the record of the promised attempt */
	unsigned promised : 4;		/* on disk */
	unsigned accepted : 4;		/* on disk: the attempt of the last vote */
	bit is_outsider;		/* with DYNAMIC: has not stored the current view */
	bit is_unlisted;		/* with DYNAMIC: no voter of the current view */
	bit is_lowest;			/* with DYNAMIC: the voter with the lowest node ID */
	bit is_old;
	bit is_cut_off;			/* after the faults have stopped */
	byte place[RECORDS];
	report to[LEADERS]
};

typedef leader {
	unsigned step : 3;
	unsigned attempt : 4
};

host h[HOSTS];
leader lead[LEADERS];
byte cut[RECORDS];
bit is_odd[RECORDS];
byte attempts;
byte total;
bit view_runs = true;			/* no host of the current view has stopped */
bit is_chosen;
bit is_announced;			/* the connected hosts can hear of the chosen record */
bit is_healed;				/* the faults have stopped */
bit is_splitting;			/* but it is still open which hosts stay cut off */
byte tries;				/* attempts since then */

/* Scratch variables are not part of the state. */
hidden byte i;
hidden byte j;
hidden byte k;
hidden byte best;
hidden byte one_record;
hidden byte one_running_view;
hidden byte exact_cut;
hidden byte keeps_place;
hidden byte progress;

#define REQUIRE(property, holds)	property = (holds); assert(property)

/* All that concerns a host is in h[], so sorting h[] merges the states that are symmetric. */
#ifdef TRACE
#define STEP(what)	d_step { what; skip }
#else
c_code {
	static int compare(const void *a, const void *b)
	{
		return memcmp(a, b, sizeof(now.h[0]));
	}
}
#define STEP(what)	d_step { what; c_code { qsort(now.h, HOSTS, sizeof(now.h[0]), compare); } }
#endif

/* f(host, x) for all hosts, joined by an operator */
#if HOSTS == 3
#define EACH(op, f, x)	(f(0, x) op f(1, x) op f(2, x))
#define PLACES(a)	(h[0].place[a] | h[1].place[a] << 2 | h[2].place[a] << 4)
#else
#define EACH(op, f, x)	(f(0, x) op f(1, x) op f(2, x) op f(3, x) op f(4, x))
#define PLACES(a)	(h[0].place[a] | h[1].place[a] << 2 | h[2].place[a] << 4 | \
			 h[3].place[a] << 6 | h[4].place[a] << 8)
#endif
#define COUNT(f, x)	EACH(+, f, x)
#define ANY(f, x)	EACH(||, f, x)

#define A(l)			lead[l].attempt
#define ALL_IDLE		(lead[0].step == IDLE && lead[LEADERS - 1].step == IDLE)
#define IS_QUIET		(ALL_IDLE && !is_splitting)
#define IS_LIVE(n)		(!h[n].is_out)
#define IS_LISTED(n, a)		(h[n].place[a] != UNLISTED)
#define HAS_PLACE(n, a)		(h[n].place[a] == STAYS || h[n].place[a] == JOINS)
#define HAS_CUT(n, a)		(h[n].place[a] == JOINS || h[n].have == cut[a])
#define IS_BEYOND(messages, a)	(((messages) & ~cut[a]) != 0)
#define MAY_FILL(n, a)		(HAS_PLACE(n, a) && !IS_BEYOND(h[n].have, a))
#define IS_COMPLETE(n, l)	(h[n].is_filling && HAS_CUT(n, A(l)))

#define SAME_RECORD(a, b)	(cut[a] == cut[b] && PLACES(a) == PLACES(b))
#define IS_VOTE_FOR(vote, a)	((vote) && SAME_RECORD(vote, a))

/* The host has promised this attempt, and has yet to do its current step. */
#define IS_AWAITED(n, l)	(h[n].to[l].takes_part && !h[n].to[l].done)
#define IS_ASKED_TO_VOTE(n, l)	(!h[n].is_outsider || IS_LISTED(n, A(l)))
#define IGNORES_PROMISE(n)	(FAULT == 1 || FAULT == 11 && !h[n].promised)
#define HEEDS(n, l)		(IS_AWAITED(n, l) && \
				 (h[n].promised == A(l) || \
				  IGNORES_PROMISE(n) && lead[l].step == VOTE))

/*
 * Hosts
 */

inline lose_view(me)
{
	view_runs = view_runs && !IS_LIVE(me);
	h[me].is_out = true;
	h[me].have = 0;
	h[me].is_filling = false;
	for (k : 0 .. RECORDS - 1) {
		h[me].place[k] = (IS_LISTED(me, k) -> OUTDATED : UNLISTED)
	}
}

inline restart(me)
{
	printf("host %d restarts\n", me + 1);
	lose_view(me);
	h[me].promised = (h[me].is_outsider || FAULT == 11 -> 0 : h[me].promised);
	h[me].accepted = (FAULT == 12 -> 0 : h[me].accepted)
}

inline promise(me, l, is_member)
{
	printf("host %d promises attempt %d, with the messages %d\n", me + 1, A(l), h[me].have);
	h[me].promised = A(l);
	h[me].is_filling = false;
	view_runs = view_runs && (!IS_LIVE(me) || FAULT == 2);

	h[me].place[A(l)] = (is_member -> (IS_LIVE(me) -> STAYS : JOINS) : UNLISTED);
	h[me].to[l].takes_part = true;
	h[me].to[l].done = true;
	h[me].to[l].is_live = IS_LIVE(me);
	h[me].to[l].accepted = h[me].accepted;
	h[me].to[l].have = h[me].have
}

inline vote(me, l)
{
	printf("host %d stores the record of attempt %d\n", me + 1, A(l));
	h[me].accepted = A(l);
	h[me].to[l].done = true
}

#define HAS_STORED(n)		(HAS_PLACE(n, CHOSEN) && IS_VOTE_FOR(h[n].accepted, CHOSEN))
#define CAN_INSTALL(n)		(HAS_STORED(n) && (HAS_CUT(n, CHOSEN) || FAULT == 9))
#define LACKS_CUT(n)		(h[n].place[CHOSEN] == STAYS && (cut[CHOSEN] & ~h[n].have))

/* Release 1.4 votes before a fill has ended, so the chosen record may never have been filled. */
inline enter_chosen(me)
{
	if
	:: CAN_INSTALL(me) ->
		printf("host %d installs the chosen record\n", me + 1);
		REQUIRE(exact_cut, HAS_CUT(me, CHOSEN));
		h[me].is_out = false
	:: else ->
		printf("host %d has no place in the next view\n", me + 1);
		REQUIRE(keeps_place, !LACKS_CUT(me) || OLD_HOSTS || OLD_LEADERS);
		h[me].is_out = true
	fi
}

/*
 * Attempts
 */

inline copy_record(target, source)
{
	cut[target] = cut[source];
	for (i : 0 .. HOSTS - 1) {
		h[i].place[target] = h[i].place[source]
	}
}

#define HAS_VOTED_IN(n, a)	(h[n].accepted == a)

/* With no request in flight, only the order of the attempts with votes matters. */
inline renumber_attempts()
{
	k = 0;
	for (j : 1 .. attempts) {
		if
		:: ANY(HAS_VOTED_IN, j) ->
			k++;
			copy_record(k, j);
			is_odd[k] = is_odd[j];
			for (i : 0 .. HOSTS - 1) {
				h[i].accepted = (h[i].accepted == j -> k : h[i].accepted)
			}
		:: else
		fi
	}

	for (j : k + 1 .. attempts) {
		cut[j] = 0;
		is_odd[j] = false;
		for (i : 0 .. HOSTS - 1) {
			h[i].place[j] = UNLISTED
		}
	}
	attempts = k;

	for (i : 0 .. HOSTS - 1) {
		h[i].promised = 0;
		h[i].is_filling = false
	}
}

inline begin_step(l, next)
{
	lead[l].step = next;
	for (i : 0 .. HOSTS - 1) {
		h[i].to[l].done = false;
		h[i].to[l].is_live = false;
		h[i].to[l].accepted = 0;
		h[i].to[l].have = 0;
		h[i].is_filling = h[i].is_filling && (h[i].promised != A(l) || h[i].is_old)
	}
}

inline begin_attempt(l)
{
	tries = tries + is_healed;
	total = total + (TOTAL && !is_healed);
	attempts++;
	A(l) = attempts;
	lead[l].step = PREPARE
}

inline end_attempt(l)
{
	printf("attempt %d ends\n", A(l));
	begin_step(l, IDLE);
	A(l) = 0;
	for (i : 0 .. HOSTS - 1) {
		h[i].to[l].takes_part = false;
		h[i].to[l].abstains = false
	}

	if
	:: ALL_IDLE -> renumber_attempts()
	:: else
	fi
}

/* Sets "best" to the highest attempt in which a participating voter has voted, or to 0. */
inline find_last_vote(l)
{
	best = 0;
	for (i : 0 .. HOSTS - 1) {
		j = (h[i].is_outsider -> 0 : h[i].to[l].accepted);
		best = (j && (!best || (FAULT == 5 -> j < best : j > best)) -> j : best)
	}
}

inline build_record(l)
{
	for (i : 0 .. HOSTS - 1) {
		cut[A(l)] = cut[A(l)] | (IS_LISTED(i, A(l)) -> h[i].to[l].have : 0)
	}
	printf("attempt %d has a new record, with the cut %d\n", A(l), cut[A(l)])
}

inline adopt_record(l)
{
	printf("attempt %d has the record of attempt %d\n", A(l), best);
	copy_record(A(l), best)
}

#include "votes-1.4.pml"

/* The request arrives at once where it stores nothing: it only enables further steps. */
inline begin_fill(l)
{
	begin_step(l, FILL);
	for (j : 0 .. HOSTS - 1) {
		if
		:: HEEDS(j, l) && MAY_FILL(j, A(l)) && !h[j].is_old && !h[j].is_outsider ->
			h[j].is_filling = true;
			h[j].to[l].done = HAS_CUT(j, A(l))
		:: else
		fi
	}
}

inline choose_record(l)
{
	find_last_vote(l);
	if
	:: best && !IS_DISPROVED(l) && FAULT != 4 ->
		adopt_record(l);
		for (i : 0 .. HOSTS - 1) {
			h[i].to[l].abstains = h[i].is_old && h[i].to[l].is_live &&
					      IS_LISTED(i, best) && h[i].to[l].have != cut[best]
		}
		if
		:: FAULT == 7 -> begin_fill(l)
		:: else -> begin_step(l, VOTE)
		fi
	:: else ->
		build_record(l);
		is_odd[A(l)] = ANY(IS_OLD_AND_LISTED, A(l));
		begin_fill(l)
	fi
}

inline announce(l)
{
	printf("the record of attempt %d is chosen\n", A(l));
	REQUIRE(one_record, !is_chosen || SAME_RECORD(A(l), CHOSEN));
	REQUIRE(one_running_view, !view_runs);

	copy_record(CHOSEN, A(l));
	is_chosen = true;
	is_announced = true;
	end_attempt(l)
}

#define IS_VOTER(n, x)		(!h[n].is_unlisted)
#define COUNTS(n, l)		(h[n].to[l].done && (!h[n].is_outsider || FAULT == 13))
#define BREAKS_TIE(n, l)	(COUNTS(n, l) && h[n].is_lowest)
#define HAS_QUORUM(l)		(2 * COUNT(COUNTS, l) + ANY(BREAKS_TIE, l) > COUNT(IS_VOTER, 0))

/* Without faults, a leader hears all connected hosts. */
#define IS_SILENT(n, l)		(is_healed && !h[n].is_cut_off && !h[n].to[l].done)
#define FEWEST_HOSTS		(DYNAMIC || FAULT == 14 -> 1 : HOSTS / 2 + 1)
#define HAS_PROMISES(l)		(lead[l].step == PREPARE && HAS_QUORUM(l) && \
				 COUNT(IS_LISTED, A(l)) >= FEWEST_HOSTS && !ANY(IS_SILENT, l))

/* Without faults, the order of the hosts makes no difference. */
#define HAS_TURN(n, l)		(n == 0 || !IS_SILENT(n - 1, l) || h[n - 1].is_outsider)

#define MAY_PROMISE(n, l)	(lead[l].step == PREPARE && A(l) > h[n].promised && \
				 !h[n].to[l].done && !h[n].is_cut_off && HAS_TURN(n, l))
#define MAY_LEAVE(n)		(LEAVERS && !is_healed && !h[n].is_outsider)
#define MAY_VOTE(n, l)		(FAULT != 8 || !HAS_PLACE(n, A(l)) || HAS_CUT(n, A(l)))

/* The requests of a leader, as far as they reach a host */
proctype request(byte l; byte me)
{
end:	do
	:: STEP(MAY_PROMISE(me, l) -> promise(me, l, true))
	:: STEP(MAY_PROMISE(me, l) && MAY_LEAVE(me) -> promise(me, l, false))
	/* A host without a vote stores the record in the fill step. */
	:: STEP(lead[l].step == FILL && HEEDS(me, l) && h[me].is_outsider && MAY_FILL(me, A(l)) ->
		vote(me, l))
	:: STEP(lead[l].step == VOTE && HEEDS(me, l) && IS_ASKED_TO_VOTE(me, l) && !h[me].is_old &&
		MAY_VOTE(me, l) && HAS_TURN(me, l) -> vote(me, l))
#if OLD_HOSTS || OLD_LEADERS
	:: STEP(IS_FIRST_TO_FILL(me, l) -> take_old_fill(me, l); vote_promptly(me, l))
	:: STEP(VOTES_BY_ITSELF(me, l) -> vote(me, l))
#endif
	od
}

#define IS_MISPLACED(n, x)	(IS_LIVE(n) == h[n].is_cut_off)
#define IS_RECOVERED		(view_runs && !ANY(IS_MISPLACED, 0))
#define NEEDS_CHANGE		(IS_QUIET && !IS_RECOVERED && !is_announced)
#define MAY_BEGIN(l)		(is_healed -> l == 0 && NEEDS_CHANGE && tries < TRIES : \
				 attempts < ATTEMPTS && (!TOTAL || total < TOTAL))
#define IS_UNFILLED(n, l)	(IS_LISTED(n, A(l)) && !h[n].to[l].done)
#define NEEDS_ALL_VOTES(l)	(is_healed || is_odd[A(l)] && FAULT != 15)
#define OWES_VOTE(n, l)		(NEEDS_ALL_VOTES(l) && IS_AWAITED(n, l) && IS_ASKED_TO_VOTE(n, l))
#define HAS_VOTES(l)		((HAS_QUORUM(l) || FAULT == 3 && ANY(COUNTS, l)) && \
				 !ANY(OWES_VOTE, l))

proctype coordinator(byte l)
{
end:	do
	:: STEP(lead[l].step == IDLE && MAY_BEGIN(l) -> begin_attempt(l))
	:: STEP(HAS_PROMISES(l) && !IS_ALL_OLD -> choose_record(l))
	:: STEP(lead[l].step == FILL && (!ANY(IS_UNFILLED, l) || FAULT == 6) -> begin_step(l, VOTE))
	:: STEP(lead[l].step == VOTE && HAS_VOTES(l) -> announce(l))
	/* Without faults, a leader gives up only if nothing else can happen. */
	:: STEP(lead[l].step != IDLE && (!is_healed || timeout) ->
		note_rejections(l); end_attempt(l))
#if OLD_LEADERS
	:: STEP(HAS_PROMISES(l) -> choose_old_record(l, false))
	:: STEP(HAS_PROMISES(l) && !is_healed -> choose_old_record(l, true))
	:: STEP(lead[l].step == OLD_FILL && !ANY(IS_AWAITED, l) -> announce(l))
#endif
	od
}

/*
 * Messages, restarts and views
 */

#define OFFERS(n, a)		(h[n].is_filling && h[n].promised == a -> h[n].have : 0)
#define IS_OFFERED(n, m)	(h[n].is_filling && EACH(|, OFFERS, h[n].promised) & 1 << m)
#define IS_NEXT(n, m)		(ONE_ORIGIN -> h[n].have + 1 == 1 << m : !(h[n].have & 1 << m))

/* Without attempts, the view runs. Forgotten attempts may have left any messages anywhere, too. */
#define MAY_RECEIVE(n, m)	(m < MESSAGES && IS_LIVE(n) && IS_NEXT(n, m) && \
				 (attempts -> IS_OFFERED(n, m) : !is_healed && !is_chosen))

/* With dynamic quorum, only a host that has helped to make a view stores it. */
#define HAS_HELPED(n)		(!h[n].is_outsider || h[n].accepted && \
				 (FAULT != 16 || h[n].place[h[n].accepted] == h[n].place[CHOSEN]))
#define STORES_VIEW(n)		(!DYNAMIC || IS_LISTED(n, CHOSEN) && HAS_HELPED(n))

/* An old host that has voted for the chosen record insists on installing it. */
#define IS_STUCK(n, x)		((h[n].is_old || FAULT == 10) && HAS_STORED(n) && !CAN_INSTALL(n))

#define IS_LOWEST(n, x)		h[n].is_lowest
#define IS_CONNECTED(n, x)	(!h[n].is_cut_off)

inline receive(me, message)
{
	h[me].have = h[me].have | 1 << message;
	printf("host %d has the messages %d\n", me + 1, h[me].have);

	for (i : 0 .. LEADERS - 1) {
		if
		:: lead[i].step == FILL && HEEDS(me, i) && IS_COMPLETE(me, i) && !h[me].is_old ->
			h[me].to[i].done = true
		:: else -> vote_promptly(me, i)
		fi
	}
}

inline cut_off(me)
{
	printf("host %d stays cut off\n", me + 1);
	h[me].is_cut_off = true;
	h[me].accepted = 0;
	lose_view(me);
	renumber_attempts()
}

/* With one leader, a restart within an attempt looks like a lost request and a later restart. */
proctype member(byte me)
{
end:	do
	:: STEP(MAY_RECEIVE(me, 0) -> receive(me, 0))
	:: STEP(MAY_RECEIVE(me, 1) -> receive(me, 1))
	:: STEP(MAY_RECEIVE(me, 2) -> receive(me, 2))
	:: STEP((ALL_IDLE || LEADERS > 1) && RESTARTS && !is_healed -> restart(me))
	:: STEP(DYNAMIC && ALL_IDLE && !attempts && IS_VOTER(me, 0) && !ANY(IS_LOWEST, 0) ->
		h[me].is_lowest = true)
	:: STEP(is_splitting && !h[me].is_cut_off && COUNT(IS_CONNECTED, 0) > HEALED -> cut_off(me))
	od
}

/*
 * All hosts hear of the chosen record at once. One that hears of it earlier or later looks like one
 * that misses the requests in between.
 */
inline begin_next_view()
{
	printf("the next view begins\n");
	view_runs = true;
	for (j : 0 .. HOSTS - 1) {
		enter_chosen(j)
	}

	for (j : 0 .. HOSTS - 1) {
		view_runs = view_runs && IS_LIVE(j) == IS_LISTED(j, CHOSEN);
		h[j].is_outsider = !STORES_VIEW(j);
		h[j].is_unlisted = DYNAMIC && !IS_LISTED(j, CHOSEN);
		h[j].is_lowest = false;
		h[j].have = 0;
		h[j].accepted = 0;
		h[j].place[CHOSEN] = UNLISTED
	}

	cut[CHOSEN] = 0;
	is_chosen = false;
	is_announced = false;
	renumber_attempts()
}

/*
 * The old rules stall in several ways, and accepts_cut picks one of them. New leaders cannot
 * prevent another: a stuck old host does not count towards a majority.
 */
#define IS_OLD_STALL		(IS_ALL_OLD || OLD_HOSTS && is_announced && ANY(IS_STUCK, 0))

proctype ring()
{
end:	do
	:: STEP(IS_QUIET && is_announced && (is_healed -> !ANY(IS_STUCK, 0) : ALL_VIEWS) ->
		begin_next_view())
	:: STEP(ALL_IDLE && !is_healed && HEALED ->
		printf("the faults stop\n");
		is_healed = true;
		is_splitting = true)
	:: STEP(is_splitting -> is_splitting = false)
	/* No connected host has heard of the chosen record. */
	:: STEP(is_splitting -> is_announced = false)
	:: STEP(ALL_IDLE && is_healed && timeout -> REQUIRE(progress, IS_RECOVERED || IS_OLD_STALL))
	od
}

init {
	byte n;
	byte l;
	atomic {
		h[0].have = (ONE_ORIGIN -> (1 << MESSAGES) - 1 : 0);
		for (n : 0 .. HOSTS - 1) {
			h[n].is_old = n < OLD_HOSTS;
			run member(n);
			for (l : 0 .. LEADERS - 1) {
				run request(l, n)
			}
		}
		for (l : 0 .. LEADERS - 1) {
			run coordinator(l)
		}
		run ring()
	}
}
