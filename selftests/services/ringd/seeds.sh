#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# A host without state never founds a second ring. $REPLACEMENTS sets the number of rounds.
#
#   host-1: is replaced      host-2: holds a lock      host-3: reads the commits

set -u
. "$(dirname "$0")/named-hosts.sh"
rounds=${REPLACEMENTS:-2}

keep() {	# HOST…
	local h
	for h; do
		eventually 60 on "$h" ringctl ring show t
		member "$h" "keeper$h" ringctl table keep t "$tmp/state$h/t.db"
	done
}

start_with_lock() {
	start_rings 1 2 3
	expect_together 1 2 3
	keep 1 2 3
	eventually 60 ctl 2 table put t key0 0

	member 2 holder ringctl table lock t lock unconfined -- \
		flock -F "$tmp/flock" sh -c 'echo locked; exec sleep 3600'
	expect_output holder '^locked$'
}

# use_table ROUND: host 1 commits as soon as it can, and tries to take the lock. The file lock
# shows whether the first holder is still running.
use_table() {
	eventually 60 ctl 1 table put t "key$1" "$1" timeout 5
	ctl 1 table lock t lock timeout 0 unconfined -- flock -n -E 99 "$tmp/flock" true 2>"$tmp/refusal"
	case $? in
	99) bad "round $1: the lock has a second holder" ;;
	0) bad "round $1: host 2 has lost its lock: $(<"$tmp/holder")" ;;
	*) matches refusal 'held' "$(<"$tmp/refusal")" ;;
	esac

	expect_together 1 2 3
	founded_nothing 1
}

check_table() {
	local round
	for ((round = 0; round <= rounds; round++)); do
		equal "commit $round" $round "$(ctl 3 table get t key$round)"
	done
	! has_exited "${pid[holder]}" || bad "host 2 has lost its lock: $(<"$tmp/holder")"
}

about[replaced]='the only seed returns without state, at a new address or its old one, and joins'
t_replaced() {
	local round address
	named_hosts 3
	named_conf 0 join host-1 bootstrap auto functions
	start_with_lock

	for ((round = 1; round <= rounds; round++)); do
		address=$((10 + round - (round + 1) / 3))
		replace_at 1 $address
		set_name host-1 $address
		start_rings 1
		keep 1
		use_table $round
		[ -z "$test_bad" ] || return
	done
	check_table
}

about[recommended]='with the file of "ringctl init", a replacement that starts cut off waits'
t_recommended() {
	local round
	named_hosts 3
	init_conf host-{1,2,3}
	start_with_lock

	for ((round = 1; round <= rounds; round++)); do
		replace_at 1 $((10 + round))
		isolate 1
		start_rings 1
		expect_log 1 'no peer of ring'
		set_name host-1 $((10 + round))
		keep 1
		expect_log 1 't: no quorum for view 1'

		reconnect 1
		use_table $round
		[ -z "$test_bad" ] || return
	done
	check_table
	lacks health 'second ring' "$(ctl 2 health)"
}

init_conf() {	# HOST…
	rm -rf "$tmp/init"
	succeeds ringctl init v "$@" dir "$tmp/init"
	cp "$tmp/init/dmring.conf" "$tmp/conf"
	echo 'ring t like v order safe' >>"$tmp/conf"
}

about[small]='with the file of "ringctl init", one of two hosts waits, and a single one admits nobody'
t_small() {
	named_hosts 2
	init_conf host-{1,2}
	start_rings 1
	expect_log 1 'v: no quorum for view 1'
	founded_nothing 1

	replace_at 1 1
	init_conf host-1
	start_rings 1 2
	expect_together 1
	expect_log 2 'no peer of ring'
}

about[manual]='with "join", a ring is founded only on command, and a cut-off replacement waits'
t_manual() {
	local hint='run "ringctl ring bootstrap v"'
	named_hosts 3
	named_conf 0 join host-1 functions
	start_rings 1 2 3
	expect_log 1 "$hint"
	[ -z "$test_bad" ] || return
	expect_health 2 "$hint" 2
	refused 1 'a host that dmring.conf lists' ctl 2 ring bootstrap v
	refused 1 "$hint" ctl 1 ring bootstrap t

	succeeds ctl 1 ring bootstrap v
	expect_together 1 2 3
	refused 0 'already exists' ctl 2 ring bootstrap v

	replace_at 1 11
	isolate 1
	set_name host-1 11
	start_rings 1
	expect_log 1 "$hint"
	reconnect 1
	expect_together 1 2 3
	founded_nothing 1

	power_off 1 2 3
	must host_start 2
	must host_start 3
	start_rings 2 3
	expect_together 2 3
}

about[manual_peers]='the command needs a majority of the peers, and further rings wait for it'
t_manual_peers() {
	named_hosts 2
	named_conf 2 quorum majority bootstrap manual
	start_rings 2
	expect_log 2 'ringctl ring bootstrap v'
	[ -z "$test_bad" ] || return
	refused 1 'timed out.*waiting for' ctl 2 ring bootstrap v timeout 0.5
	expect_health 2 'ringctl ring bootstrap v' 2

	start_rings 1
	expect_log 1 'ringctl ring bootstrap v'
	lacks log 'view [0-9]+: host' "$(<"$tmp/ringd1")"
	succeeds ctl 2 ring bootstrap v
	expect_together 1 2
}

about[warning]='health warns if one host can found a second ring beside a table or functions'
t_warning() {
	local warning='^notice: v: .*second ring.*bootstrap manual'
	named_hosts 1
	named_conf 0 announce bootstrap auto
	start_rings 1
	expect_together 1
	lacks 'without a table' "$warning" "$(ctl 1 health)"

	member 1 replica ringctl table hold t
	expect_health 1 "$warning" 0
	kill_member KILL replica

	named_conf 0 announce functions bootstrap auto
	reload 1
	matches 'with functions' "$warning" "$(ctl 1 health v)"

	named_conf 0 announce functions
	reload 1
	lacks 'by default' "$warning" "$(ctl 1 health)"
}

run_cases "$@"
