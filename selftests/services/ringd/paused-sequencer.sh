#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# After a pause of its dmring-host, the sequencer of "order total" delivers no order of its own.
#
#   h1 (sequencer, paused) ---+--- h2       each host has a reader and a sender on the ring "v"
#                             +--- h3
#
#   paused-sequencer.sh [TEST…]     runs all tests, or the named ones (without their "t_")

. "$(dirname "$0")/../../lib/ringd.sh"

lease_s=4	# with the default dead timeout, rounded up
gap='this host was not in the ring'

say() { echo "$2" 1<>"$tmp/input$1"; }	# HOST MESSAGE

# The senders attach beforehand, so that their messages reach the sequencer's sockets in time.
start_members() {
	local h
	listen 1 2 3
	for h in 1 2 3; do
		rm -f "$tmp/input$h"
		must mkfifo "$tmp/input$h"
		member $h send$h sh -c "exec ringctl send v <>'$tmp/input$h'"
		eventually 20 members_are $h v 2
		say $h "m-first$h"
		expect_everywhere "m-first$h"
	done
}

expect_everywhere() {	# MESSAGE
	local h
	for h in 1 2 3; do
		expect_output heard$h "^$1\$"
	done
}

is_stopped() { ! grep -h ^State: "/proc/$1"/task/*/status | has_line '\((running|.*sleep.*)\)'; }

pause_daemon() {
	equal 'the sequencer' 1 "$(value_of sequencer "$(on 1 ringctl -j view show v)")"
	kill -STOP "${daemon_of[1]}"
	eventually 20 is_stopped "${daemon_of[1]}"
}

resume_daemon() { kill -CONT "${daemon_of[1]}"; }

# before_gap HOST: prints the messages that the host has read before any gap
before_gap() { sed -n "/$gap/q; /^m-/p" "$tmp/heard$1" | tr '\n' ' '; }

# replace_sequencer HOST…: pauses host 1 until it is replaced, while these hosts send
replace_sequencer() {
	local h n=0
	ringd_form 3
	start_members

	pause_daemon
	for h; do
		say "$h" "m-$((++n))-from$h"
	done
	expect_ring '2 3'
}

expect_prefix_after_return() {
	resume_daemon
	expect_ring '1 2 3'
	expect_output heard1 "$gap"

	say 2 m-last
	expect_everywhere m-last
	matches 'the sequence of host 2' "^$(before_gap 1)" "$(before_gap 2)"
}

about[short]='a sequencer that resumes as soon as it is replaced does not order what it finds'
t_short() {
	replace_sequencer 3 2 3 2
	expect_prefix_after_return
}

about[long]='neither does one whose lease has ended'
t_long() {
	replace_sequencer 3 2 3 2
	nap $lease_s
	expect_prefix_after_return
}

about[own]='a replaced sequencer does not order the messages of its own members'
t_own() {
	replace_sequencer 1
	expect_prefix_after_return
}

about[static]='a sequencer that nobody has replaced continues'
t_static() {
	must hosts_start 3
	succeeds ring_up v 3 order total
	start_members

	pause_daemon
	say 1 m-own
	say 3 m-other
	eventually 30 state_is 2 v broken

	resume_daemon
	expect_everywhere m-own
	expect_everywhere m-other
	equal 'the sequence of host 1' "$(before_gap 2)" "$(before_gap 1)"
}

run_cases "$@"
