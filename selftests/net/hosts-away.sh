# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of lib/netns.sh
#
# Tests of link failures, host failures and recovery. Sourced by hosts.sh.

# cut_and_heal A B: blocks the packets from A to B, until B has detected that
cut_and_heal() {
	cut_one_way "$1" "$2"
	expect_field "$2" cuts state broken
	heal_link "$1" "$2"
	succeeds ring_closed cuts 3
}

about[directions]='each link is cut in each direction under load: nothing is lost or duplicated'
t_directions() {
	local a b before
	ring_start cuts 3 dead 300 slow block
	# The traffic is throttled until after the last cut.
	traffic_start 3 2000 cuts -l 512 -u $((80000 * slower)) -g "$tmp/cuts"
	expect_messages 1 cuts 30
	before=$(of_ring 1 cuts link_ups)
	for a in 1 2 3; do
		b=$((a % 3 + 1))
		# Cut the direction of the data, then that of the acknowledgements.
		cut_and_heal $a $b
		cut_and_heal $b $a
		reconnects cuts $a $b
		succeeds ring_closed cuts 3
	done
	go_on cuts "$(of_ring 1 cuts messages)" 6000
	traffic_ends 3 2000
	expect_at_least 1 cuts link_ups $((before + 6))
	none_counted cuts link_errors
}

about[silence]='a silent host is reported after the "dead" timeout, in the stream and by netlink'
t_silence() {
	local start took h
	ring_start silent 4 dead 10000
	for h in 1 3; do
		watch $h silent
		receiver $h "recv$h" -s 1 -c 1 -t $((180 * slower)) -e silent
	done
	start=$(ms_now)
	unplug 2
	expect_output monitor3 'host-away node 2' 60
	took=$(($(ms_now) - start))
	expect_output monitor1 'host-away node 2 reason no heartbeat .* 10000 ms' 60
	note "detected after $took ms"
	# The bounds are wide, because a busy machine without KVM may stall a guest for seconds.
	# The benchmarks measure the exact detection time.
	((took >= 6000 && took <= 26000 * slower)) ||
		bad "host 2 was away after $took ms, dead is 10000"
	expect_output monitor1 'silent interrupted' 20
	heard 1 'host-away node 4' && bad 'host 4 was also reported as away'
	plug 2
	succeeds ring_closed silent 4
	expect_output monitor1 'host-back node 2' 20
	sender 2 send2 -s 0 -c 1 silent
	ended send2 recv1 recv3
	for h in 1 3; do
		expect_output recv$h '^event host away node 2 arg 2 reason 0$'
		expect_output recv$h '^event host back node 2 '
	done
}

about[long_cut]='a host resumes after a five-second partition'
t_long_cut() {
	ring_start long 3 log 64K slow block
	traffic_start 3 2000 long -l 512 -u 500
	expect_messages 1 long 100
	unplug 2
	expect_field 1 long state broken
	expect_field 2 long state broken
	nap 5	# the length of the fault
	plug 2
	succeeds ring_closed long 3
	traffic_ends 3 2000
}

# overload RING: starts three hosts whose senders never finish. When the log stays full, the senders
# time out, and later the receivers.
overload() {
	ring_start "$1" 3 log 64K slow block
	watch 1 "$1"
	watch 2 "$1"
	receivers '1 2 3' -s 3 -c 100000 -t $((10 * slower)) -p -e "$1"
	senders '1 2 3' -c 100000 -l 512 -t $((6 * slower)) "$1"
	expect_messages 2 "$1" 200
}

# wait_for_node NODE HOST…: the hosts report NODE as away and block their senders, but lose nothing
wait_for_node() {
	local h
	for h in "${@:2}"; do
		exits 3 "send$h"
		matches "sender $h" 'accepted [0-9]+ .*(timed out|again|Timer|unavailable)' "$(result "send$h")"
		received '[0-9]+' "recv$h"
		expect_output "recv$h" "^event host away node $1 "
	done
}

# fresh_start RING: re-creates the ring on all three hosts, and checks delivery
fresh_start() {
	succeeds ring_down "$1" 3
	succeeds ring_up "$1" 3
	one_each 3 "$1"
}

about[death]='a host fails under load: EAGAIN and HOST_AWAY; it is rejected until the ring is re-created'
t_death() {
	overload dies
	# The members of host 3 keep running in its deleted namespace until the others have stopped.
	ip netns del h3
	ip -n sw link del p3
	expect_output monitor1 'host-away node 3' 20
	expect_output monitor2 'host-away node 3' 20
	wait_for_node 3 1 2
	kill_member KILL send3 recv3 2>/dev/null	# they may have timed out already

	must host_start 3
	succeeds host_ring 3 dies 3
	expect_peer 2 dies 3 why 'host 3 was restarted'
	expect_peer 3 dies 2 why 'restarted'
	expect_peer 1 dies 3 why 'restarted'
	expect_output monitor1 'host-refused node 3 reason .*restarted' 20
	expect_output monitor2 'host-refused node 3 reason .*restarted' 20
	equal 'state of host 1' broken "$(of_ring 1 dies state)"
	fresh_start dies
}

about[del]='a ring is deleted on one host under load: its members are notified, other hosts wait'
t_del() {
	overload del
	succeeds on 2 ringctl ring del del
	exits 1 send2 recv2
	matches 'sender on host 2' deleted "$(tail -n 2 "$tmp/send2")"
	matches 'receiver on host 2' " $intact .*deleted" "$(result recv2)"
	wait_for_node 2 1 3
	# Re-create the ring on host 2 only, which gives that host a new incarnation.
	succeeds host_ring 2 del 3
	expect_peer 1 del 2 why 'host 2 was restarted'
	fresh_start del
}
