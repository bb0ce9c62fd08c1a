#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Tests with misbehaving peers and unknown clients. First, a fake neighbour on loopback
# violates the protocol (fixtures/hostile.c). The remaining tests use this network:
#
#   +--------+   ring   +--------+        +--------+
#   | host 1 |<========>| host 2 |<-------| host 3 |  crowd: not on the ring
#   +--------+          +--------+        +--------+
#
# Unknown clients connect to host 2 while hosts 1 and 2 exchange messages and their links
# are cut. The real neighbour must be able to reconnect.
#
#   hostile.sh [FUZZ_SECONDS [SEED]]

. "$(dirname "$0")/../lib/netns.sh"
. "$here/../lib/memory.sh"
. "$here/load.sh"
crowd=$fixtures/crowd
seconds=${1:-15} seed=${2:-$RANDOM}
messages=800	# per host; throttled until the last cut

stat_2() { of_ring 2 host "$1"; }
few_sockets() { output_has '' on 2 ss -Htan 'sport = :7000' && [ "$(wc -l <<<"$output")" -le 3 ]; }

memory_is_back() {
	free_now=$(free_kb)
	[ $((free - free_now)) -le "$free_noise" ]
}

# among ARGS…: runs the crowd on host 3 while messages flow and the links are reset three times
among() {
	local i start took before
	rm -f "$tmp/host.go"
	before=$(of_ring 1 host messages)
	receivers '1 2' -s 2 -c $messages host
	member 3 crowd "$crowd" "$@"
	senders '1 2' -c $messages -l 512 -u $((80000 * slower)) -g "$tmp/host" host
	for i in 1 2 3; do
		expect_more 1 host messages 20
		start=$(ms_now)
		reconnects host 1 2
		succeeds ring_closed host 2
		took=$(($(ms_now) - start))
		[ $took -le $((20000 * slower)) ] || bad "the ring took $took ms to reconnect"
		note "reconnected after $took ms"
	done
	go_on host $(($(of_ring 1 host messages) - before)) $((2 * messages))
	traffic_ends 2 $messages
	ended crowd
	note "$(result crowd)"
	eventually 15 few_sockets
}

plan 6
must [ -x "$fixtures/hostile" -a -x "$crowd" ]
note "seed $seed"
ip link set lo up
# Indent the output of the subtests.
"$fixtures/hostile" -f "$seconds" -r "$seed" | sed -u 's/^/  /'
[ "${PIPESTATUS[0]}" = 0 ] || bad 'a subtest failed; see above'
verdict 'a neighbour violates the protocol'

# Measure before the hosts and rings exist; they are deleted before the second measurement.
on_daemon || free=$(free_kb)
must hosts_start 3
must ring_up host 2 dead 400 log 256K slow block
mem=$(stat_2 mem_ring) errors=$(stat_2 link_errors)
among noise 10.9.0.2 7000 "$seed" 6
[ "$(stat_2 link_errors)" -gt "$errors" ] || bad "link_errors stays at $errors"
note "link_errors $errors, then $(stat_2 link_errors)"
verdict 'consecutive connections send random bytes'

among loris 10.9.0.2 7000 64 8
matches 'the crowd' 'closed [1-9]' "$(result crowd)"
verdict '64 concurrent connections each send one byte per second'

among many 10.9.0.2 7000 1000
verdict '1,000 connections at once'

# Connections from the real neighbour's address are the last to be dropped.
member 1 crowd1 "$crowd" loris 10.9.0.2 7000 32 6
among loris 10.9.0.2 7000 32 6
ended crowd1
verdict 'slow connections from the address of the real neighbour'

# Tolerate the memory that one message body may leave allocated.
[ "$(stat_2 mem_ring)" -le $((mem + 8192)) ] || bad "the ring grew from $mem to $(stat_2 mem_ring) bytes"
is_closed 2 host
teardown
# On a busy machine, the kernel is slow to free namespaces and connections.
# On dmring-host, AddressSanitizer finds the leaks.
if ! on_daemon; then
	until_true 60 memory_is_back || bad "free memory fell from $free to $free_now kB"
	note "free memory: $free kB before, $free_now kB after"
fi
verdict 'memory and sockets are released'
finish
