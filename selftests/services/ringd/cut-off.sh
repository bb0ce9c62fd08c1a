#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# A host that is cut off knows it, before the other hosts may take over its work.
#
#   h1 (10.9.0.1) ---+--- h2 (10.9.0.2)       each host runs ringd, with the ring "v"
#                    X--- h3 (10.9.0.3)       all hosts share the guest's clock
#
#   cut-off.sh [TEST…]     runs all tests, or the named ones (without their "t_")

. "$(dirname "$0")/../../lib/ringd.sh"

order=safe
watcher=$root/selftests/net/fixtures/lease-watch
dead=${DEAD_MS:-1000}
lease=$((2000 + 2 * dead))
fence=$((lease * 5 / 4 + 500))
offset=1000000	# of a time namespace (ms)
shift_clock=(unshare --time --boottime $((offset / 1000)) --fork --kill-child)
# The debug kernel has no time namespaces.
[ -e /proc/self/ns/time ] || offset=0 shift_clock=()

# field MEMBER EVENT NAME: from the first line of that event
field() { sed -nE "/^$2:/{s/.* $3 (-?[0-9]+).*/\\1/p;q}" "$tmp/$1"; }

# The member's lines in order, without views and numbers
events() { sed -E '/^view/d; s/: (at|query) .*//' "$tmp/$1" | paste -sd,; }

at_most() { [ "$2" -le "$3" ] || bad "$1: $2 is above $3"; }	# WHAT VALUE LIMIT

has_quorum() { on "$1" "$watcher" v query | has_line '^attached: query 0$'; }

start_watchers() {
	local h name
	for h in 1 2 3; do
		eventually 30 has_quorum $h
		member $h read$h "$watcher" v read
	done
	member 3 shifted "${shift_clock[@]}" "$watcher" v read
	member 3 late "$watcher" v late
	member 3 full "$watcher" v full
	for name in read1 read2 read3 shifted late full; do
		expect_output $name '^attached: query 0$'
	done
	member 3 recv ringctl recv v
	eventually 30 members_are 3 v 5
	watch 3 v
}

# check_bounds MEMBER OFFSET VIEW: VIEW is when the first host of the majority read the new view
check_bounds() {
	local confirmed=$(($(field "$1" 'no quorum' confirmed) - $2))
	local event=$(($(field "$1" 'no quorum' at) - $2))
	equal "$1: the query at the event" -67 "$(field "$1" 'no quorum' query)"
	equal "$1: the lease" $lease "$(field "$1" 'no quorum' lease)"
	at_most "$1: the confirmed time" $confirmed "$3"
	at_most "$1: the last query with quorum" $(($(field "$1" 'no quorum' last-yes) - $2)) $((confirmed + lease))
	at_most "$1: the end of the lease" $((confirmed + lease)) $event
	at_most "$1: the event" $event $(($3 + fence))
	note "$1: no quorum $((event - $3)) ms after the view; the fence time is $fence ms"
}

about[bound]='members of a cut-off host learn it within the bound, and those of the majority notice nothing'
t_bound() {
	local view
	ringd_form 3 dead "$dead" quorum majority
	start_watchers
	succeeds on 1 ringctl send v <<<'before the cut'
	expect_output recv '^before the cut'
	unplug 3
	expect_output read1 ^view
	expect_output read2 ^view
	expect_output read3 '^no quorum'
	expect_output shifted '^no quorum'
	view=$({ field read1 view at; field read2 view at; } | sort -n | head -n 1)
	check_bounds read3 0 "$view"
	check_bounds shifted $offset "$view"
	expect_output recv '^ringctl: ring "v" has no quorum'
	expect_output monitor3 no-quorum

	kill_member USR1 late full
	expect_output late ^message
	equal 'events before unread messages' 'attached,no quorum,message: before the cut' "$(events late)"
	expect_output full '^no quorum'

	plug 3
	expect_output read3 ^quorum
	equal 'events of the cut-off host' 'attached,no quorum,quorum' "$(events read3)"
	equal 'the query after the return' 0 "$(field read3 quorum query)"
	equal 'the generation' $(($(field read3 'no quorum' generation) + 1)) "$(field read3 quorum generation)"
	equal 'events of the majority' 'attached attached' "$(events read1) $(events read2)"

	kill_member TERM recv
	exits 1 recv
	matches 'ringctl recv' 'the output is incomplete' "$(<"$tmp/recv")"
}

about[daemons]='the lease needs no ringd, and ends on every host when no majority is left'
t_daemons() {
	ringd_form 3 dead "$dead" quorum majority
	member 1 read1 "$watcher" v read
	expect_output read1 ^attached
	ringd_kill 1 2 3
	# A whole lease must pass without ringd.
	nap $((lease / 1000 + 1))
	has_quorum 1 || bad 'no quorum without ringd'
	lacks 'events without ringd' '^no quorum' "$(<"$tmp/read1")"
	unplug 2
	unplug 3
	expect_output read1 '^no quorum'
	member 1 newcomer "$watcher" v read
	expect_output newcomer '^attached: query -67$'
	plug 2
	plug 3
	expect_output newcomer ^quorum
	equal 'the generation' "$(field read1 'no quorum' generation)" "$(field newcomer quorum generation)"
}

run_cases "$@"
