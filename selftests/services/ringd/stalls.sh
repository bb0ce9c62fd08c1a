#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# View changes that are interrupted or cannot end, on five hosts with the file of "ringctl init"
#
#    h1 … h5      each with ringd, and the rings "v" and "t"
#     |    |
#      br0
#
#   stalls.sh [CASE…]
# shellcheck disable=SC2317 # the cases are called by name

set -u
# shellcheck source=selftests/services/ringd/steady.sh
. "$(dirname "$0")/steady.sh"
link_delay=''
backlog=150	# messages of 10 kB

# start_ringd HOST: it obeys set_fsync, and its kernel rejects each fill while $tmp/rejectHOST exists
start_ringd() {
	with_disk "$1" member "$1" "ringd$1" env "REJECTED_FILL=$tmp/reject$1" \
		LD_PRELOAD="$here/../table/hardware.so $here/rejected-fill.so" \
		"$ringd" -c "$tmp/conf" -d "$tmp/state$1"
}

start() {
	local h
	must hosts_start 5
	succeeds ringctl init v 10.9.0.{1..5} dir "$tmp"
	cat "$tmp/dmring.conf" - >"$tmp/conf" <<<'ring t like v order safe'

	for h in $all; do
		start_ringd "$h"
	done
	expect_views "$all"
}

# --- three cuts ---

is_stopped() { output_has '"phase":"(prepared|fill)"' on "$1" ringctl -j view show v; }	# HOST
is_in_old_view() { output_is "$old_view" of_ring "$1" v view; }	# HOST

# has_backlog HOST COUNT: its kernel has at least so many messages of host 4
has_backlog() {
	[[ $(on "$1" ringctl view show v) =~ \ 4\ [0-9a-f]+\ have\ ([0-9]+) ]] &&
		[ "${BASH_REMATCH[1]}" -ge "$2" ]
}

# cut_after HOST input|output KILOBYTES: cuts HOST off once so much TCP has passed in that direction
cut_after() {
	succeeds on "$1" nft -f - <<-EOT
		table inet cut0 {
			set cut { type nf_proto; flags dynamic; }
			chain count {
				type filter hook $2 priority -1
				meta l4proto tcp quota over $3 kbytes add @cut { meta nfproto }
			}
			chain in { type filter hook input priority 0; meta nfproto @cut drop; }
			chain out { type filter hook output priority 0; meta nfproto @cut drop; }
		}
	EOT
}

start_readers() {
	local h
	for h in $all; do
		member "$h" "heard$h" ringctl recv v
		eventually 20 members_are "$h" v 1
	done
}

# The disk of host 2 holds the change in its prepare step. Only host 4 has the backlog.
cut_before_change() {
	seq -f '%010000g' $backlog >"$tmp/backlog"
	set_fsync -1 2
	isolate 4
	isolate 5
	member 4 send sh -c "exec ringctl send v <$tmp/backlog"
	eventually 60 has_backlog 4 $backlog
}

# Hosts 1 and 2 go on to fill a record without the backlog.
cut_after_promise() {
	eventually 60 is_stopped 1
	eventually 60 is_stopped 3
	isolate 3
	set_fsync 0 2
	expect_health 1 'v: no quorum for view'
}

is_fill_over() { has_backlog 2 10 || ! is_in_old_view 1; }

# The next attempt takes hosts 1 and 2 beyond the cut of that record. Fails if the ring has found
# time for a view without host 4.
cut_during_fill() {
	cut_after 3 input 200
	cut_after 4 output 700
	reconnect 3
	reconnect 4
	eventually 60 is_fill_over
	eventually 60 health_is_settled
	is_in_old_view 1 >/dev/null
}
health_is_settled() { health_is 1 'v: no quorum for view' || ! is_in_old_view 1; }

cut_three_times() {
	start
	start_readers
	old_view=$(of_ring 1 v view)

	cut_before_change
	cut_after_promise
	cut_during_fill
}

# expect_message TEXT FROM "HOSTS"
expect_message() {
	local h
	succeeds on "$2" timeout 60 ringctl send v <<<"$1"
	for h in $3; do
		expect_output "heard$h" "^$1\$"
	done
}

backlog_of() { sed -nE 's/^0+([0-9]+)$/\1/p' "$tmp/heard$1" | paste -sd' '; }	# HOST

expect_prefix_or_gap() {
	local h got prefix
	prefix=$(backlog_of 1)
	matches 'the backlog on host 1' "^$(seq -s' ' 9)" "$prefix"

	for h in $all; do
		got=$(backlog_of "$h")
		equal "the order on host $h" "$(seq -s' ' "$(wc -w <<<"$got")")" "$got"
		[ "$got" = "$prefix" ] || matches "the gap on host $h" 'was not in the ring' "$(grep -v ^0 "$tmp/heard$h")"
	done
	equal 'the backlog on host 2' "$prefix" "$(backlog_of 2)"
	matches 'the gap for the rest' 'may be missing|was lost' "$(grep -v ^0 "$tmp/heard1")"
}

about[three_cuts]='after three cuts within one view change, the majority continues, and all hosts return'
t_three_cuts() {
	local old_view tries=1
	until cut_three_times; do
		[ $((tries++)) -lt 4 ] || { bad 'the view change always ended before the third cut'; return; }
		cleanup
	done

	reconnect 5
	eventually 30 in_view 1 '1 2 5'
	[ -z "$test_bad" ] || return
	expect_message 'from the majority' 5 '1 2 5'

	succeeds heal_link 0 3
	succeeds heal_link 0 4
	expect_views "$all"
	expect_message 'from a returned host' 4 "$all"
	expect_prefix_or_gap
}

# --- the diagnosis ---

STALL='the change to view [0-9]+ has made no progress for [1-9][0-9]+ s'

# expect_stall "HOSTS" VERDICT RING PATTERN HINT: "health" prints this problem, with this remedy
expect_stall() {
	local h
	for h in $1; do
		[ -z "$test_bad" ] || return
		expect_health "$h" "^$2: $3: $STALL: the $4"
		matches "the remedy on host $h" "$5" "$(grep -EA1 "^$2: $3: $STALL" <<<"$output")"
	done
}

# The gateway gives up root's privileges, and must still reach ringd's socket.
start_gateway() {
	chmod 755 "$tmp" "$tmp/state2"
	DMRING_RUN_DIR=$tmp/state2 member 2 gateway "$root/services/ringapp/ringapp" v listen 127.0.0.1:8080
	eventually 60 dashboard_has '"health":"healthy"'
}

dashboard_has() { output_has "$1" on 2 curl -sS 'http://127.0.0.1:8080/v/?status'; }	# PATTERN

# starve HOST: each TCP connection to HOST stops after its first packets, which is enough for a probe
starve() { drop_input "$1" 'meta l4proto tcp ct bytes > 20000'; }

# Hosts 1 and 2 need host 3, which has one fault for each step, and a message that they lack.
break_host_3() {
	printf 'link set p%s nomaster\n' 3 4 5 | ip -n sw -batch -

	member 3 send ringctl send v count 1 size 500K
	set_fsync -1 3
	: >"$tmp/reject3"
	starve 1
}

about[causes]='each host names the step, the host and the remedy, as one fault follows another'
t_causes() {
	small_disk "$tmp/state3" 256k
	start
	start_gateway
	break_host_3

	expect_stall 2 unavailable v 'prepare step waits for host 3: the ringd of host 3 does not answer' 'host is up'
	expect_stall 5 unavailable t 'prepare step waits for host 1: the ringd of host 1 does not answer' 'host is up'
	expect_log 2 "v: $STALL: the prepare step waits for host 3"

	reconnect 3
	expect_stall '1 2 3' unavailable v 'prepare step waits for host 3: a write of its state file' 'the disk'
	expect_stall 1 unavailable t 'prepare step waits for host 3: a write of its state file' 'the disk'

	# The writes that hang must not free the space of the old files.
	succeeds ln "$tmp/state3/v.state" "$tmp/state3/v.kept"
	succeeds ln "$tmp/state3/t.state" "$tmp/state3/t.kept"
	fill_disk "$tmp/state3"
	set_fsync 0 3
	expect_stall '1 2 3' unavailable v '[a-z]+ step waits for host 3: .*No space left on device' 'correct that'

	rm "$tmp/state3/filler"
	expect_stall '1 2 3' unavailable v 'fill step waits for host 3: its kernel rejects the step: .*sequencer' 'ring del v'
	[ -z "$test_bad" ] || return
	matches JSON '"ring":"v","kind":"ring",[^}]*"step":"fill","awaited":3\}' "$(ctl 2 -j health)"
	refused 1 "^ringctl: not ready: .*$STALL: the fill step waits for host 3: .*ring del v" ctl 2 host ready ring v
	eventually 60 dashboard_has "$STALL: the fill step waits for host 3: its kernel rejects"

	rm "$tmp/reject3"
	expect_stall '1 2 3' unavailable v 'fill step waits for host 1: .* missing messages from host 3$' firewalls

	succeeds heal_link 0 1
	expect_views '1 2 3'
	lacks 'health afterwards' 'no progress' "$(ctl 2 health)"
}

about[rejection]='the ring runs without a host whose kernel rejects the fill, whether it stays or joins'
t_rejection() {
	local h
	start
	: >"$tmp/reject3"
	power_off 5
	expect_views '1 2 4'

	ringd_kill 3
	start_ringd 3
	expect_log 3 'v: the kernel rejected a step'
	for h in 1 3; do
		expect_health $h 'v: host 3 is held back, because its kernel has rejected a view change'
	done
	expect_views '1 2 4'
	expect_delivery v 100 1 2 4

	rm "$tmp/reject3"
	expect_views '1 2 3 4'
}

run_cases "$@"
