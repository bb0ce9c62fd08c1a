#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Idle rings with "like" send their heartbeats on the links of the base ring "v".
#
#   h1 (10.9.0.1) ---+--- h2 (10.9.0.2)       each host runs ringd
#                    +--- h3 (10.9.0.3)
#
#   shared-beats.sh [TEST…]     runs all tests, or the named ones (without their "t_")

. "$(dirname "$0")/../../lib/ringd.sh"

order=fifo
FOLLOWERS=12
followers=$(seq -f c%g $FOLLOWERS)

# The source ports of the connections from host 1 to host 2
ports() { on 1 ss -Htn state established dst 10.9.0.2:7700 | awk '{ sub(/.*:/, "", $3); print $3 }' | sort; }

expect_followers() {	# HOST…
	local r
	for r in $followers; do
		expect_shown "$r" "state connected .* members [0-9]+ hosts $# " "$@"
	done
}

start() {
	ringd_form 3 dead 3000
	ports >"$tmp/base-ports"
	seq -f 'ring c%g like v log 1M' $FOLLOWERS >>"$tmp/conf"
	reload 1 2 3
	expect_followers 1 2 3

	must on 2 nft -f - <<-EOT
		table inet beats { chain output {
			type filter hook output priority 0; tcp flags & psh == psh counter
		}; }
	EOT
	eventually 60 is_sharing
}

segments() { on 2 nft list table inet beats | sed -n 's/.*packets \([0-9]*\).*/\1/p'; }

# On its own links, each ring sends 6 segments a second.
is_sharing() {
	local from before rate
	from=$(ms_now) before=$(segments)
	sleep 2
	rate=$((($(segments) - before) * 1000 / ($(ms_now) - from)))
	echo "$rate segments a second"
	[ "$rate" -gt 0 ] && [ "$rate" -le $((3 * FOLLOWERS)) ]
}

# link_ups RING…: how often the links of host 2 have come up, in total
link_ups() {
	local r sum=0
	for r; do
		sum=$((sum + $(of_ring 2 "$r" link_ups)))
	done
	echo $sum
}

has_reconnected() { [ "$(link_ups "$1")" -gt "$2" ]; }	# RING LINK-UPS

stall() { drop_input 2 "ip saddr 10.9.0.1 tcp sport { $(paste -sd,) }"; }	# <PORTS

about[base]='the followers keep their links while those of the base ring stall'
# shellcheck disable=SC2086 # a list of names
t_base() {
	local base others
	start
	base=$(link_ups v) others=$(link_ups $followers)

	stall <"$tmp/base-ports"
	eventually 60 has_reconnected v "$base"
	eventually 60 is_sharing
	equal 'links of the followers' "$others" "$(link_ups $followers)"
	expect_delivery c1 50 1 2 3
}

about[follower]='an idle follower replaces a stalled link, although the base ring works'
t_follower() {
	local base own
	start
	base=$(link_ups v) own=$(link_ups c1)

	stall < <(ports | comm -23 - "$tmp/base-ports")
	eventually 60 has_reconnected c1 "$own"
	equal 'links of the base ring' "$base" "$(link_ups v)"
	expect_delivery c1 50 1 2 3
}

about[host]='the followers exclude a silent host, and share again when it has returned'
t_host() {
	start
	unplug 3
	expect_followers 1 2

	plug 3
	expect_followers 1 2 3
	eventually 60 is_sharing

	succeeds on 2 ringctl ring del v
	expect_ring '1 2 3'
	expect_followers 1 2 3
	expect_delivery c1 50 2 1 3
}

run_cases "$@"
