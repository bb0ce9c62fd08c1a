/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Model of the set of active slots, kmod/util/idset.c. Members set their bits, and the holder of the
 * ring lock consumes them. The model has one word of two slots and its summary bit. Each of SETTERS
 * members sets a bit SETS times. After each it runs the pump, unless another member is running it.
 * Every access to a word is a separate step. Memory is sequentially consistent, as the barriers
 * ensure. Checked for every interleaving:
 *
 *  - No bit is left at the end: no wake-up is lost.
 *  - A search that starts with no setter active, and finds nothing, leaves no summary bit over an
 *    empty word. Otherwise dmring_idset_any() would keep the ring's thread awake for ever.
 *
 * FAULT injects one fault:
 *	1  the summary is set before the word
 *	2  the word is not rechecked after its summary bit is cleared
 *	3  a search leaves a summary bit over an empty word
 */
#ifndef SETTERS
#define SETTERS	3
#endif
#ifndef SETS
#define SETS	2
#endif
#ifndef FAULT
#define FAULT	0
#endif

bool word[2], sum, lock;
byte setting = SETTERS, ended;

#define EMPTY	(!word[0] && !word[1])

/* dmring_idset_set() */
inline set(slot)
{
	if
	:: FAULT == 1 -> sum = true; word[slot] = true
	:: else ->
		word[slot] = true;
		if
		:: !sum -> sum = true
		:: else -> skip
		fi
	fi
}

/* The word was seen empty. */
inline clear_sum()
{
	sum = false;
	if
	:: FAULT != 2 && !EMPTY -> sum = true
	:: else -> skip
	fi
}

/* dmring_idset_next() and _clear(), until the set is empty */
inline take_all()
{
	do
	:: !sum -> break
	:: else ->
		quiet = setting == 0;
		if
		:: word[0] -> word[0] = false; taken = true
		:: !word[0] && word[1] -> word[1] = false; taken = true
		:: EMPTY -> taken = false
		fi;
		if
		:: (taken || FAULT != 3) && EMPTY -> clear_sum()
		:: else -> skip
		fi;
		if
		:: !taken ->
			assert(!quiet || !sum);
			if
			:: !sum || EMPTY -> break
			:: else -> skip
			fi
		:: else -> skip
		fi
	od
}

/* dmring_pump(): a member that finds the lock held leaves the work to the holder. */
inline pump()
{
	do
	:: atomic { !lock -> lock = true };
		take_all();
		lock = false;
		if
		:: !sum -> break
		:: else -> skip
		fi
	:: lock -> break
	od
}

active [SETTERS] proctype setter()
{
	byte sets;
	bool quiet, taken;

	do
	:: sets < SETS ->
		if
		:: true -> set(0)
		:: true -> set(1)
		fi;
		sets++;
		if
		:: sets == SETS -> setting--
		:: else -> skip
		fi;
		pump()
	:: else -> break
	od;
	ended++;
	assert(ended < SETTERS || (EMPTY && !sum))
}
