#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
# shellcheck disable=SC2034,SC2154 # variables of lib/netns.sh
#
# Tests of causal order on five hosts with unequal delays. Messages above 16 KiB take only the
# ring. A short answer to one could overtake it through the sequencer, host 1.
#
#	causal.sh [TEST…]

. "$(dirname "$0")/../lib/netns.sh"
. "$here/load.sh"
. "$here/converse.sh"

link_delay=0.2

is_causal() {	# ORDER
	local pair
	ring_start v 5 order "$1" slow block dead 10000
	must wire set 2 in delay 1 jitter 2
	must wire set 4 out delay 6

	talk_start 17000
	expect_messages 1 v 500
	for pair in 3:1 4:5 1:4 2:1; do
		reset_link "${pair%:*}" "${pair#*:}"
		talk_goes_on "${pair%:*}"
	done
	expect_at_least 4 v link_ups 3
	talk_ends
}

for order in fifo total safe; do
	about[$order]='no answer overtakes its cause, with mixed sizes, topics and link resets'
done
t_fifo() { is_causal fifo; }
t_total() { is_causal total; }
t_safe() { is_causal safe; }

# reader_gets MESSAGE…: sender 2 has sent its message 1 after it got message 0 of sender 1
reader_gets() {
	printf '%s\n' 'sends 2 0' 'got 1 0' 'sends 2 1' 'got 1 1' >"$tmp/sender"
	printf 'got %s\n' "$@" >"$tmp/reader"
	"$here/causality.py" "$tmp/sender" "$tmp/reader"
}

about[planted]='the checker finds an effect before its cause, and accepts concurrent messages'
t_planted() {
	succeeds reader_gets '1 0' '1 1' '2 0' '2 1'
	succeeds reader_gets '2 0' '1 0' '2 1' '1 1'
	refused 1 'reader: message 1 of 2 arrived before its cause, 0 of 1' reader_gets '2 0' '2 1' '1 0'
	refused 1 inconclusive "$here/causality.py" "$tmp/reader"
}

run_cases "$@"
