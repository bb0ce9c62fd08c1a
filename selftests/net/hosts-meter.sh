# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of lib/netns.sh
#
# Tests of the round trip, retransmissions and send queue in "peer show". Sourced by hosts.sh.
# The long dead timeout keeps the links up while a test holds their packets back.

# figure_is HOST PEER FIELD OPERATOR NUMBER: a condition, which prints the field for "eventually"
figure_is() { output_has . of_peer "$1" m "$2" "$3" && test "$output" "$4" "$5"; }

expect_figure() { eventually 40 figure_is "$@"; }

about[sparse]="sparse short messages do not inflate TCP's round-trip time"
t_sparse() {
	local h link_delay=''
	ring_start m 3 dead 10000

	# TCP acknowledges the first segments of a connection at once anyway.
	senders 1 -c 1000000 -l 32 -u 10000 m
	expect_messages 3 m 200

	for h in 1 2 3; do
		expect_figure $h $((h % 3 + 1)) rtt_us -lt $((2500 * slower))
		note "the link of host $h: $output us"
	done
}

about[rtt]='both neighbours report the round trip of a distant host, and other hosts report none'
t_rtt() {
	local h link_delay=0.5
	must hosts_start 4
	succeeds wire set 3 out delay 200
	must ring_up m 4 dead 10000
	senders 1 -c 1000000 -l 32 -u 10000 m

	for h in 2 4; do
		expect_figure $h 3 rtt_us -ge 200000
		expect_figure $h 3 rtt_us -lt 300000
		note "host $h to host 3: $output us"
		expect_figure $h 1 rtt_us -lt 100000
		note "host $h to host 1: $output us"
	done

	equal 'not a neighbour' '' "$(of_peer 1 m 3 rtt_us)$(of_peer 1 m 3 retransmits)"
	matches 'the text' 'rtt_us [0-9]+ retransmits [0-9]+ send_queue [0-9]+' "$(on 1 ringctl peer show m)"
}

about[totals]='retransmissions and carried bytes are counted, and continue across a reconnect'
t_totals() {
	local ups carried retransmits link_delay=0.5
	ring_start m 3 dead 30000

	succeeds wire set 2 in loss 10
	senders 1 -c 500 -m 1000 -l 1000 m
	ended send1
	expect_figure 1 2 retransmits -ge 10
	succeeds wire set 2 in loss 0
	expect_figure 1 2 carried -ge 500000

	ups=$(of_ring 1 m link_ups) carried=$(of_peer 1 m 2 carried) retransmits=$(of_peer 1 m 2 retransmits)
	succeeds on 1 ringctl ring set m dead 20000
	expect_at_least 1 m link_ups $((ups + 2))

	succeeds figure_is 1 2 retransmits -ge "$retransmits"
	succeeds figure_is 1 2 carried -gt "$carried"
	succeeds figure_is 1 2 carried -lt $((2 * carried))
	equal 'carried to the predecessor' 0 "$(of_peer 1 m 3 carried)"
}

about[backlog]='only the link to a slow host has a send queue, which includes the log'
t_backlog() {
	local link_delay=0.5
	must hosts_start 3
	must on 2 sh -c 'echo 4096 16384 65536 >/proc/sys/net/ipv4/tcp_wmem'
	must ring_up m 3 log 16M dead 30000

	succeeds wire set 3 in rate 0.1
	senders 1 -c 2000 -m 1000 -l 1000 m
	expect_figure 2 3 backlog -gt 100000
	succeeds figure_is 2 3 backlog -lt 2200000
	expect_figure 1 2 backlog -eq 0
	equal 'to the predecessor' 0 "$(of_peer 2 m 1 backlog)"

	succeeds wire set 3 in rate 0
	ended send1
	expect_messages 3 m 2000
	expect_figure 2 3 backlog -eq 0
}
