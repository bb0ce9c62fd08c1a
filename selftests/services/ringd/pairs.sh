#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Slow disks, outages and partial partitions, with the file of "ringctl init". steady.sh has the
# cluster.
#
#   pairs.sh [CASE…]
#
#   DISKS     the trials of the case "disk", as HOST:FSYNC_MS:stops or …:dies (3:600:stops 1:2000:dies)
#   OUTAGES   the seconds of each outage (1 2 2 3)
#   CUTS      the trials of the case "zone_locks", as FSYNC_MS:ZONE:ZONE[:one-way|tcp]. A zone has a
#             digit for each host (150:12:34 150:2:3 150:45:12:one-way)
#
# The notes have the times that were seen. No check depends on them, except through the locks.

set -u
# shellcheck source=selftests/services/ringd/steady.sh
. "$(dirname "$0")/steady.sh"

# start [SED]: the expression edits the file
start() {
	must hosts_start "$count"
	# shellcheck disable=SC2046 # addresses
	succeeds ringctl init v $(seq -f 10.9.0.%g "$count") dir "$tmp"
	sed "${1:-}" "$tmp/dmring.conf" >"$tmp/conf"
	echo 'ring t like v order safe' >>"$tmp/conf"
	start_cluster
}

has_view_without() { log_of "${healthy%% *}" | grep -E ' view [0-9]+: host' | grep -qvE "hosts.* $1"; }

take_down() {	# HOST stops|dies
	if [ "$2" = stops ]; then
		kill_member USR1 "ringd$1"
		ended "ringd$1"
	else
		succeeds isolate "$1"
		ringd_kill "$1"
	fi
	eventually 60 has_view_without "$1"
}

bring_up() {	# HOST
	repair
	with_disk "$1" ringd_start "$1"
	eventually 120 in_view_of_healthy "$1"
}
in_view_of_healthy() { share_view "$1" "${healthy%% *}" && state_is "$1" v closed; }

try_disk() {	# HOST FSYNC_MS stops|dies
	local other=$((($1 + 1) % 5 + 1)) h
	load "$1 $other"
	set_fsync "$2" "$1"
	take_down $other "$3"
	expect_flow

	for h in $healthy $1; do
		[ "$2" -le 325 ] || expect_health "$h" "(host $1|10.9.0.$1) has a slow disk"
	done
	bring_up $other
	set_fsync 0 "$1"
	expect_views "$all"
	expect_flow

	expect_unharmed
	note "fsync of $2 ms on host $1, host $other $3: a pause of $(longest_pause) ms"
	unload
}

about[disk]='beside a slow disk, another host goes and returns; the healthy hosts keep their locks'
t_disk() {
	local trial host ms how
	start
	for trial in ${DISKS:-3:600:stops 1:2000:dies}; do
		IFS=: read -r host ms how <<<"$trial"
		try_disk "$host" "$ms" "$how"
	done
}

about[all_disks]='if all disks are slow, a view change waits for them'
t_all_disks() {
	start
	load 5
	set_fsync 600 {1..5}
	take_down 5 dies
	expect_views "$healthy"
	expect_kept
}

about[new_ring]='ringd keeps answering while it writes the first state file of a new ring'
t_new_ring() {
	start
	set_fsync 1000000 3
	echo 'ring u like v' >>"$tmp/conf"
	kill_member HUP ringd3
	eventually 60 test -e "$tmp/state3/u.new"
	refused 0 '^v +5 ' ctl 3 host show v
	ringd_kill 3
}

# outage SECONDS
outage() {
	succeeds wire set all both loss 100
	sleep "$1"
	repair
}

about[outages]='an outage of the whole network excludes nobody, except a host that has died in it'
t_outages() {
	local seconds before
	start
	load none
	before=$(votes_of 1 v t)

	for seconds in ${OUTAGES:-1 2 2 3}; do
		outage "$seconds"
		expect_views "$all"
		expect_flow
	done
	equal 'the views' "$before" "$(votes_of 1 v t)"
	expect_kept

	healthy='1 2 4 5'
	succeeds wire set all both loss 100
	power_off 3
	outage 2
	expect_views "$healthy"
	expect_flow
	expect_kept
}

# between_zones COMMAND: runs it for each pair of hosts of the zones {1, 2} and {3, 4}
between_zones() {
	local a b
	for a in 1 2; do
		for b in 3 4; do
			succeeds "$1" $a $b
		done
	done
}

all_rings_have() {	# "NODES"
	local ring
	for ring in v t u{1..4}; do
		in_view 5 "$1" "$ring" || return
	done
}
is_on_one_side() { all_rings_have '1 2 5' || all_rings_have '3 4 5'; }

about[zones]='when the path between two zones fails, all rings take the same side'
t_zones() {
	start
	printf 'ring u%s like v\n' {1..4} >>"$tmp/conf"
	reload {1..5}
	eventually 60 all_rings_have "$all"

	between_zones cut_link
	eventually 60 is_on_one_side
	between_zones heal_link
	eventually 120 all_rings_have "$all"
}

# drop_from ZONE ZONE [MATCH]: the hosts of the second zone drop the packets of the first
drop_from() {
	local h sources
	sources=$(fold -w1 <<<"$1" | sed 's/^/10.9.0./' | paste -sd,)
	for h in $(fold -w1 <<<"$2"); do
		drop_input "$h" "ip saddr { $sources } ${3:-}"
	done
}

cut_zones() {	# ZONE ZONE [one-way|tcp]
	local match=''
	[ "${3:-}" != tcp ] || match='meta l4proto tcp'
	drop_from "$1" "$2" "$match"
	[ "${3:-}" = one-way ] || drop_from "$2" "$1" "$match"
}

hosts_of_view() { on "$1" ringctl -j view show v | grep -oE '"node":[0-9]+' | cut -d: -f2 | paste -sd' '; }

# Sets $healthy to the hosts of a smaller view that both rings have
has_winners() {
	local h
	for h in $all; do
		healthy=$(hosts_of_view "$h")
		[ "$healthy" != "$all" ] && in_view "$h" "$healthy" v && in_view "$h" "$healthy" t && return
	done
}

try_cut() {	# FSYNC_MS ZONE ZONE [HOW]
	local h
	load none
	# shellcheck disable=SC2086 # numbers
	set_fsync "$1" $all

	cut_zones "${@:2}"
	eventually 60 has_winners
	expect_views "$healthy"
	expect_flow
	expect_unharmed
	note "fsync of $1 ms, cut ${*:2}: hosts $healthy win"

	healthy=$all
	unload 2>/dev/null
	for h in $all; do
		succeeds on "$h" nft flush ruleset
		set_fsync 0 "$h"
		# This resets the flap damping.
		ringd_kill "$h"
		with_disk "$h" ringd_start "$h"
	done
	expect_views "$all"
}

about[zone_locks]='with ordinary disks, the hosts that win a zone cut keep their locks'
t_zone_locks() {
	local trial
	start
	for trial in ${CUTS:-150:12:34 150:2:3 150:45:12:one-way}; do
		# shellcheck disable=SC2086 # the fields
		try_cut ${trial//:/ }
	done
}

# Only hosts 3, 4 and 5 have the ring "u" at first, and only hosts 1, 2 and 5 are in the base ring.
try_other_side() {	# [SED]
	start "$@"
	echo 'ring u like v' >>"$tmp/conf"
	reload 3 4 5
	eventually 60 in_view 5 '3 4 5' u

	set_fsync "${fsync_ms:-0}" 5
	kill_member STOP ringd3 ringd4
	between_zones cut_link
	eventually 60 in_view 5 '1 2 5' v
	kill_member CONT ringd3 ringd4

	reload 1 2
	eventually 60 in_view 5 '1 2 5' u
}

about[other_side]='a ring that is on the other side than its base changes over'
t_other_side() { try_other_side; }

about[other_side_slow]='the same if the host that reaches both sides has a slow disk'
t_other_side_slow() { fsync_ms=600 try_other_side; }

about[other_side_dynamic]='the same with dynamic quorum'
t_other_side_dynamic() { try_other_side 's/slow-host exclude/quorum dynamic/'; }

run_cases "$@"
