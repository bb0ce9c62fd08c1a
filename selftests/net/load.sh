# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of lib/netns.sh
#
# Load on a ring of several hosts, and checks of its counters. Source lib/netns.sh first.
#
# HOSTS is a list such as "1 2 3". On host H, the receiver is named recvH and the sender sendH.
# That sender has the number H - 1.

# What a receiver's summary says if it has found no fault
intact='lost 0 doubled 0 reordered 0 damaged 0 foreign 0 dropped 0'

# ring_start RING N OPTIONS…: starts N hosts, and waits until they have formed the ring
ring_start() {
	must hosts_start "$2"
	must ring_up "$@"
}

# --- load ---

receivers() {	# HOSTS OPTIONS… RING
	local h
	for h in $1; do
		member "$h" "recv$h" "$workload" recv "${@:2}"
	done
	for h in $1; do
		expect_output "recv$h" attached
	done
}

senders() {	# HOSTS OPTIONS… RING
	local h
	for h in $1; do
		sender "$h" "send$h" -s $((h - 1)) "${@:2}"
	done
}

# received COUNT NAME…: each receiver exits with status 0, and has got COUNT intact messages
received() {
	local name
	for name in "${@:2}"; do
		ended "$name"
		matches "$name" "received $1 $intact " "$(result "$name")"
	done
}

# traffic_start N COUNT RING [SENDER-OPTIONS…]: each of N hosts sends COUNT messages, and receives
traffic_start() {
	receivers "$(seq "$1")" -s "$1" -c "$2" -e "$3"
	senders "$(seq "$1")" -c "$2" "${@:4}" "$3"
}

# traffic_ends N COUNT: each of N hosts has received COUNT messages from every host
traffic_ends() {
	local h
	for ((h = 1; h <= $1; h++)); do
		ended "send$h"
		received $(($1 * $2)) "recv$h"
	done
}

# one_each N RING: every host sends one message, and every host gets all of them
one_each() {
	traffic_start "$1" 1 "$2" -l 900
	traffic_ends "$1" 1
}

# number_after WORD NAME: prints the number after WORD, from the last line of NAME that has one
number_after() { sed -nE "s/.* $1 ([0-9,]+).*/\1/p" "$tmp/$2" | tail -n 1; }

# --- the ring's state and counters ---

# field_reaches HOST RING FIELD NUMBER: a condition, which prints the field for "eventually"
field_reaches() { output_has . of_ring "$1" "$2" "$3" && [ "$output" -ge "$4" ]; }

# These two wait for a field of "ring show". They take HOST RING FIELD VALUE.
expect_field() { eventually 60 output_is "$4" of_ring "$1" "$2" "$3"; }
expect_at_least() { eventually 60 field_reaches "$@"; }

# expect_messages HOST RING COUNT: waits until the log on HOST has taken that many messages
expect_messages() { expect_at_least "$1" "$2" messages "$3"; }

# expect_more HOST RING FIELD NUMBER: waits until a counter has grown by NUMBER
expect_more() { expect_at_least "$1" "$2" "$3" $(($(of_ring "$1" "$2" "$3") + $4)); }

# reconnects RING A B: resets the links between A and B, and waits until A has a new one
reconnects() {
	local ups
	ups=$(of_ring "$2" "$1" link_ups)
	reset_link "$2" "$3"
	expect_at_least "$2" "$1" link_ups $((ups + 1))
}

# expect_peer HOST RING NODE FIELD PATTERN: waits for a field of "peer show"
expect_peer() { eventually 20 output_has "$5" of_peer "$1" "$2" "$3" "$4"; }

# ring_why HOST RING: prints why the ring is not closed
ring_why() { on "$1" ringctl -j ring show "$2" | sed -nE 's/\\"/"/g; s/.*"why": ?"([^"].*)/\1/p'; }

# expect_why HOST RING PATTERN
expect_why() { eventually 40 output_has "$3" ring_why "$1" "$2"; }

# of_hosts RING FIELD: prints a field of "ring show" for each host, in one line
of_hosts() {
	local h values=()
	for ((h = 1; h <= hosts; h++)); do
		values+=("$(of_ring $h "$1" "$2")")
	done
	echo "${values[*]}"
}

# none_counted RING FIELD: the counter is 0 on all hosts
none_counted() { matches "$2" '^0( 0)*$' "$(of_hosts "$1" "$2")"; }
