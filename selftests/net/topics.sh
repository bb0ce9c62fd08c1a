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

here=$(dirname "$(readlink -f "$0")")
# shellcheck source=../lib/netns.sh
. "$here/../lib/netns.sh"
# shellcheck source=views.sh
. "$here/views.sh"
order=${1:-fifo}
kills=${2:-10}

is_ready() { has_line '^ready' <"$tmp/$1"; }

start() {	# HOST NAME ARGS…
	member "$1" "$2" "$fixtures/topic-member" "$3" v "${@:4}"
	until_true 60 is_ready "$2" || bad "$2: $(cat "$tmp/$2")"
}

flows() {
	local before
	before=$(of_ring 1 v messages)
	until_true 60 carried 1 $((before + 500)) || bad "no messages are delivered: $(tail -n 1 "$tmp"/{odd,even}?)"
}

kill_some() {
	local i
	for ((i = 0; i < kills; i++)); do
		start $((i % 3 + 1)) victim subscribe $((RANDOM % 256)) 9
		start $((RANDOM % 3 + 1)) source publish $((10 + i)) "$tmp/stop"
		flows
		kill -0 "${pid[victim]}" || bad "a subscriber has failed: $(result victim)"
		kill_member KILL victim source
	done
}

lose_host() {
	unplug 3
	view --reason broken v 1,2
	kill_member KILL odd3 even3 pub3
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
	must hosts_start 3
	must ring_up v 3 order "$order" slow block dead 60000 log 256K
	for h in 1 2 3; do
		start $h odd$h subscribe 0xaa 2
		start $h even$h subscribe 0x14 2
	done
	for h in 1 2 3; do
		start $h pub$h publish $h "$tmp/stop"
	done
	kill_some
	reset_link 1 2
	flows
	lose_host
	flows
	: >"$tmp/stop"
	ended pub1 pub2
	agree odd
	agree even
}

run_tests ", order $order" storm
