#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
# shellcheck disable=SC2034,SC2154 # variables of lib/netns.sh and views.sh
#
# Topics between hosts. Each subscriber checks that it gets exactly its topics, in order, while it
# changes other subscriptions, members are killed, a link is reset and a host is excluded.
#
#	topics.sh ORDER [KILLS]
#
#	h1 --> h2 --> h3 --> h1		each has a publisher, and subscribers with two sets of topics

. "$(dirname "$0")/../lib/netns.sh"
. "$here/views.sh"
order=${1:-fifo}
kills=${2:-10}

start() {	# HOST NAME VERB ARGS…
	member "$1" "$2" "$workload" "$3" v "${@:4}"
	expect_output "$2" '^ready'
}

flows() { expect_more 1 v messages 500; }

kill_some() {
	local i
	for ((i = 0; i < kills; i++)); do
		start $((i % 3 + 1)) victim subscribe -T $((RANDOM % 256)) -s 9
		start $((RANDOM % 3 + 1)) source publish -s $((10 + i)) "$tmp/stop"
		flows
		kill -0 "${pid[victim]}" || bad "a subscriber has failed: $(result victim)"
		kill_member KILL victim source
	done
}

# With order fifo, only the number of messages is the same on both hosts.
agree() {	# NAME
	local fields=1-4
	[ "$order" != fifo ] || fields=1-2
	ended "${1}1" "${1}2"
	note "$1: $(result "${1}1")"
	matches "$1" '^wanted [1-9].* extra [1-9]' "$(result "${1}1")"
	equal "$1" "$(result "${1}1" | cut -d' ' -f$fields)" "$(result "${1}2" | cut -d' ' -f$fields)"
}

about[storm]='subscribers get exactly their topics through kills, a reset and a view change'
t_storm() {
	local h
	ring_start v 3 order "$order" slow block dead 60000 log 256K
	for h in 1 2 3; do
		start $h odd$h subscribe -T 0xaa -s 2
		start $h even$h subscribe -T 0x14 -s 2
	done
	for h in 1 2 3; do
		start $h pub$h publish -s $h "$tmp/stop"
	done
	kill_some
	reset_link 1 2
	flows
	unplug 3
	view --reason broken v 1,2
	kill_member KILL odd3 even3 pub3
	flows
	: >"$tmp/stop"
	ended pub1 pub2
	agree odd
	agree even
}

variant=", order $order"
run_cases storm
