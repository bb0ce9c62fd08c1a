#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Rings with "like", and the control ring, behind firewalls that were made for the ring "v" alone
#
#   h1 (10.9.0.1) ---+--- h2 (10.9.0.2)       each host runs ringd, and drops by default
#                    +--- h3 (10.9.0.3)
#
#   like.sh [TEST…]     runs all tests, or the named ones (without their "t_")

. "$(dirname "$0")/../../lib/ringd.sh"

order=fifo
device=' dev dmr-v'
! on_daemon || device=

# Each host has a file of its own, which starts as a copy of $tmp/conf.
# The rules track no connections: two hosts that send to each other would open a UDP port.
start_behind_firewalls() {	# N
	local h
	must hosts_start "$1"
	ringctl ports --nft "$tmp/conf" >"$tmp/rules"
	for ((h = 1; h <= $1; h++)); do
		must on $h nft -f - <<-EOT
			table inet filter { chain input {
				type filter hook input priority 0; policy drop;
				tcp flags & (syn | ack) != syn accept
				include "$tmp/rules"
			}; }
		EOT
		cp "$tmp/conf" "$tmp/conf$h"
		conf_file=$tmp/conf$h ringd_start $h
	done
}

edit() {	# SED-SCRIPT HOST…: and reloads
	local h
	for h in "${@:2}"; do
		sed -i "$1" "$tmp/conf$h"
		reload "$h"
	done
}

expect_closed() { expect_shown "$1" "state connected .* members [0-9]+ hosts $(($# - 1)) " "${@:2}"; }	# RING HOST…

use_keys() {	# KEY…
	set_keys "$@"
	reload 1 2 3
}

about[line]='one line adds a ring, host by host, and "functions" needs no port either'
t_line() {
	local votes old new
	old=$(ringctl key) new=$(ringctl key)
	set_keys "$old"
	conf 3 keyed dead 2000 quorum majority
	start_behind_firewalls 3
	expect_closed v 1 2 3
	votes=$(votes_of 3 v)

	edit '1i ring c like v order safe' 1
	expect_health 1 '^degraded: c: host 2 runs ring "v", but not ring "c"'
	expect_health 2 '^HEALTHY'
	edit '2i ring c like v order safe' 2
	expect_closed c 1 2
	edit '3i ring c like v order safe' 3
	expect_closed c 1 2 3
	expect_shown c "order safe .*$device like v .*auth required" 3
	expect_delivery c 50 1 3

	edit 's/quorum majority/& functions/' 1 2 3
	expect_closed v.run 1 2 3
	equal 'ports' "$(<"$tmp/rules")" "$(ctl 1 ports --nft "$tmp/conf1")"
	equal 'votes of the base ring' "$votes" "$(votes_of 3 v)"

	# The last step makes the links reconnect.
	use_keys "$old" "$new"
	use_keys "$new" "$old"
	use_keys "$new"
	expect_closed c 1 2 3
	expect_delivery c 50 3 2

	succeeds ctl 3 host drain v timeout 60
	matches 'after the drain' '^c +3 .* out' "$(ctl 3 host show c)"
	expect_closed c 1 2
	expect_health 1 '^degraded: v: host 3 is drained'
	equal 'problems of host 3' 1 "$(grep -c '^degraded: .*host 3' <<<"$output")"

	unplug 2
	unplug 3
	eventually 60 ctl 1 host remove v node 2
	eventually 60 ctl 1 host remove v node 3
	expect_closed c 1
}

about[changes]='the ring follows the hosts, options and deletion of its base'
t_changes() {
	conf 3 keyed dead 2000
	echo 'ring c like v order total' >>"$tmp/conf"
	start_behind_firewalls 3
	expect_closed c 1 2 3

	edit '/node 3/d' 1 2
	expect_closed c 1 2
	on_daemon || eventually 60 output_is 1 eval 'on 1 wg show dmr-v peers | wc -l'
	conf_file=$tmp/conf3 ringd_restart 3
	edit '2i peer v node 3 addr 10.9.0.3:7700' 1 2
	expect_closed c 1 2 3

	edit 's/dead 2000/dead 2500/; s/quorum dynamic/quorum majority/' 1 2 3
	expect_shown c 'dead_ms 2500' 1
	eventually 60 output_has '"quorum":"majority"' ctl 1 -j health c

	succeeds on 2 ringctl ring del v
	expect_closed v 1 2 3
	on 2 ss -K -t state established >/dev/null
	expect_closed c 1 2 3
	expect_delivery c 50 2 1

	edit 's/.* like .*/end/' 3
	eventually 60 fails on 3 ringctl ring show c
	expect_closed c 1 2
	expect_closed v 1 2 3
	edit '$!d; s/.*/end/' 1
	eventually 60 fails on 1 ringctl ring show v
	eventually 60 fails on 1 ringctl ring show c
}

# name_ring PORT RING: on host 1, starts a shared link and sends an invalid frame
name_ring() {
	{ printf 'drngRING%s' "$2"; head -c $((40 - ${#2})) /dev/zero; } >"$tmp/start"
	# shellcheck disable=SC2016 # for the inner shell
	on 1 bash -c 'exec 3<>"/dev/tcp/127.0.0.1/$0" && cat "$1" >&3 && cat <&3' "$1" "$tmp/start" >/dev/null 2>&1
}

about[open]='many rings follow an insecure ring with discovery; only its listener leads to them'
t_open() {
	local r rings=${LIKE_RINGS:-12}
	echo 'ring v scope network insecure announce bootstrap auto dead 2000' >"$tmp/conf"
	start_behind_firewalls 2
	expect_closed v 1 2
	edit "1i $(seq -f 'ring c%g like v\n' -s '' "$rings")" 1
	edit "1a $(seq -f 'ring c%g like v\n' -s '' "$rings" -1 1)" 2
	for r in $(seq -f c%g "$rings"); do
		expect_closed "$r" 1 2
	done
	expect_delivery c2 50 1 2

	succeeds on 1 nft add rule inet filter input iifname lo accept
	succeeds on 1 ringctl ring add other scope network insecure node 1 listen 0.0.0.0:7000
	name_ring 7000 c1
	name_ring 7700 other
	name_ring 7700 c2
	equal 'invalid frames of c1, other and c2' '0 0 1' \
		"$(for r in c1 other c2; do of_ring 1 $r link_errors; done | paste -sd' ')"
}

about[partition]='a new ring on a base with discovery forms only on a majority of that base'
t_partition() {
	echo 'ring v scope network insecure announce bootstrap auto dead 1000' >"$tmp/conf"
	start_behind_firewalls 3
	expect_closed v 1 2 3
	edit '1a ring c like v order safe' 3
	expect_log 3 'c: no quorum for view 1'
	unplug 3
	expect_closed v 1 2
	edit '1a ring c like v order safe' 1 2
	expect_closed c 1 2
	matches 'the cluster ID on host 3' '^birth 0x0+$' "$(grep ^birth "$tmp/state3/c.state")"
	plug 3
	expect_closed c 1 2 3
}

run_cases "$@"
