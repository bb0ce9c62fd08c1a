#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# A change of dmring.conf that is reverted, or changed again, while hosts leave because of it
#
#   host 1 --- host 2 --- host 3     each with its own copy of the ring "v" and its follower "c"
#
#   rollback.sh [CASE…]

set -u
. "$(dirname "$0")/../../lib/ringd.sh"
quorum=majority

start() {	# OPTIONS…
	local h
	must hosts_start 3
	conf 3 dead 3000 "$@"
	printf '%s\n' 'ring c like v log 1M' end >>"$tmp/conf"

	for h in 1 2 3; do
		cp "$tmp/conf" "$tmp/conf$h"
		conf_file=$tmp/conf$h ringd_start $h
	done
	expect_all
}

# apply SCRIPT HOST…: these hosts reload the original file, as the sed script changes it
apply() {
	local h
	for h in "${@:2}"; do
		sed "$1" "$tmp/conf" >"$tmp/conf$h"
		reload "$h"
	done
}

restore() { apply '' "$@"; }	# HOST…

state_of() { ctl "$1" host show "$2" | awk -v node="$3" '$2 == node { print $4 }'; }	# HOST RING NODE
expect_state() { eventually 60 output_is "$4" state_of "${@:1:3}"; }	# HOST RING NODE STATE

# expect_all [RING…]: all hosts are in these rings, and their messages arrive
expect_all() {
	local h ring
	for ring in v c "$@"; do
		for h in 1 2 3; do
			eventually 60 in_view $h '1 2 3' "$ring"
			expect_state $h "$ring" $h in
		done
	done
	expect_delivery c 10 2 1 3
}

# hold PATTERN RING: removes these lines on host 1, which leaves, and on host 2, which the majority
# then needs
hold() {
	apply "/$1/d" 1
	eventually 60 in_view 3 '2 3' "$2"
	apply "/$1/d" 2
	expect_state 3 "$2" 2 leaves
}

about[follower]='the line of a follower is restored on a host that leaves, and on one that has left'
t_follower() {
	start
	hold '^ring c' c
	restore 2 1
	expect_all
}

about[base]='a base ring is restored together with its follower'
t_base() {
	start
	hold ' v ' v
	restore 2 1
	expect_all
}

about[functions]='"functions" is restored while the control ring is being left'
t_functions() {
	start functions
	expect_all v.run
	apply 's/ functions//' 1
	eventually 60 in_view 3 '2 3' v.run
	apply 's/ functions//' 2
	expect_state 3 v.run 2 leaves

	restore 2 1
	expect_all v.run
	expect_health 2 '^HEALTHY' 0
}

about[option]='a ring that returns with another fixed option is created again'
t_option() {
	local h
	start
	hold '^ring c' c

	sed -i 's/^ring c .*/& order safe/' "$tmp/conf"
	cp "$tmp/conf" "$tmp/conf2"
	kill_member HUP ringd2
	expect_log 2 'cannot change order'

	apply '/^ring c/d' 3
	expect_log 3 ' c: deleted the ring'
	restore 3 1
	expect_all
	for h in 1 2 3; do
		equal "the order on host $h" safe "$(of_ring $h c order)"
	done
}

about[peer]='a host rejoins when its "peer" line is back on the host that lacked it'
t_peer() {
	start
	apply '/node 3/d' 1
	expect_ring '1 2'
	expect_health 3 'host 3 is drained, because host 1 does not list it'

	restore 1
	expect_all
}

about[forgotten]='a host also rejoins after the other hosts have forgotten it'
t_forgotten() {
	start
	apply '/node 3/d' 1 2
	expect_log 1 'ignoring host 3'
	expect_log 2 'ignoring host 3'
	expect_health 3 'ringd of host 1 does not answer'
	expect_health 3 'restore its "peer" line on host [12]'

	restore 1 2
	expect_all
}

about[swapped]='a host rejoins when the host that lacked its line is removed instead'
t_swapped() {
	start
	apply '/node 3/d' 1
	expect_ring '1 2'

	apply '/node 1/d' 2 3
	expect_ring '2 3'
}

# expect_drained: host 3 stays outside, although it has had time to join
expect_drained() {
	eventually 60 ctl 3 host show v
	sleep 1
	expect_state 3 v 3 out
	expect_ring '1 2'
}

about[ordered]='no reload cancels "host drain"'
t_ordered() {
	start
	apply '/node 3/d' 1
	expect_state 2 v 3 out
	succeeds ctl 2 host drain v node 3
	restore 1
	expect_drained

	apply '/ v /d' 3
	expect_log 3 ' v: deleted the ring'
	restore 3
	expect_drained

	conf_file=$tmp/conf3 ringd_restart 3
	expect_all
}

run_cases "$@"
