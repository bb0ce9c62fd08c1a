/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The rules of release 1.4 for votes.pml, which includes this file. Its hosts run beside new ones
 * during an upgrade. They vote by completing a fill, and a record is chosen when all participants
 * have voted. On their own, these rules can stop a ring for good, and the model must find that:
 *
 *	accepts_cut	When the faults have stopped, no kernel still rejects the record of the
 *			last of TRIES attempts.
 *
 * The comments name the functions of that release's services/ringd/core/.
 */
#define IS_ALL_OLD		(OLD_HOSTS == HOSTS)

hidden byte accepts_cut;

/*
 * Leaders
 */

/* disproves(). A new leader does the same, and its new record is odd if it lists an old host. */
#define DISPROVES(n, l)		(h[n].to[l].takes_part && IS_LISTED(n, best) && \
				 !IS_VOTE_FOR(h[n].to[l].accepted, best))
#define IS_DISPROVED(l)		(is_odd[best] && ANY(DISPROVES, l))
#define IS_OLD_AND_LISTED(n, a)	(h[n].is_old && IS_LISTED(n, a))

/* rules_abstains() */
#define MUST_ABSTAIN(n, l)	(!DYNAMIC && h[n].to[l].is_live && DISPROVES(n, l))

/* record_is_obsolete() */
#define MAKES_OBSOLETE(n, l)	(h[n].to[l].is_live && IS_LISTED(n, best) && \
				 !MUST_ABSTAIN(n, l) && IS_BEYOND(h[n].to[l].have, best))

/*
 * record_find_undecided() and propose_last(). A new record has an odd attempt. The leader plans
 * before the promises, with fewer hosts or older reports. It then keeps a record that is disproved,
 * unless that is obsolete. The hosts of add_voters() are those that promise with LEAVERS.
 */
inline choose_old_record(l, has_planned_last)
{
	find_last_vote(l);
	if
	:: best && IS_DISPROVED(l) ->
		printf("the record of attempt %d is disproved\n", best);
		best = (has_planned_last && !ANY(MAKES_OBSOLETE, l) -> best : 0)
	:: else
	fi;

	if
	:: best ->
		adopt_record(l);
		for (i : 0 .. HOSTS - 1) {
			h[i].to[l].abstains = MUST_ABSTAIN(i, l)
		}
	:: else ->
		build_record(l);
		is_odd[A(l)] = true
	fi;
	begin_step(l, OLD_FILL)
}

/*
 * Hosts
 */

/* An old host takes a new leader's vote request for a fill request. */
#define GETS_RECORD(n, l)	(lead[l].step == VOTE && IS_ASKED_TO_VOTE(n, l) || \
				 lead[l].step == FILL && HAS_PLACE(n, A(l)))
#define GETS_OLD_FILL(n, l)	(HEEDS(n, l) && \
				 (lead[l].step == OLD_FILL || h[n].is_old && GETS_RECORD(n, l)))
#define REJECTS(n, l)		(GETS_OLD_FILL(n, l) && (h[n].is_old || FAULT == 17) && \
				 !h[n].to[l].abstains && HAS_PLACE(n, A(l)) && !MAY_FILL(n, A(l)))
#define TAKES_OLD_FILL(n, l)	(GETS_OLD_FILL(n, l) && !h[n].is_filling && !REJECTS(n, l))
#define IS_FIRST_TO_FILL(n, l)	(TAKES_OLD_FILL(n, l) && \
				 (!is_healed || n == 0 || !TAKES_OLD_FILL(n - 1, l)))

/* fill(), and fill_and_vote() of a new host */
inline take_old_fill(me, l)
{
	if
	:: h[me].to[l].abstains && h[me].is_old ->
		printf("host %d abstains, and gives up its place\n", me + 1);
		lose_view(me);
		vote(me, l)
	:: !h[me].to[l].abstains && MAY_FILL(me, A(l)) -> h[me].is_filling = true
	:: else -> vote(me, l)
	fi
}

/* is_newly_accepted(). A new host may have stored the record without having its messages. */
#define VOTES_AGAIN(n, l)	(!h[n].is_old && FAULT != 18 && IS_VOTE_FOR(h[n].accepted, A(l)))
#define VOTES_BY_ITSELF(n, l)	(GETS_OLD_FILL(n, l) && h[n].is_filling && \
				 (HAS_CUT(n, A(l)) || VOTES_AGAIN(n, l)))

/* The next promise can overtake that vote, but the old rules must fail without this race. */
inline vote_promptly(me, l)
{
	if
	:: (IS_ALL_OLD || is_healed) && VOTES_BY_ITSELF(me, l) -> vote(me, l)
	:: else
	fi
}

inline note_rejections(l)
{
	for (i : 0 .. HOSTS - 1) {
		if
		:: REJECTS(i, l) ->
			printf("the kernel of host %d rejects the cut\n", i + 1);
			REQUIRE(accepts_cut, tries < TRIES)
		:: else
		fi
	}
}
