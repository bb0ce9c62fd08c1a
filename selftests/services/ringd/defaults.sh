#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# A short dmring.conf is safe, and so is the reload of a truncated one.
#
#   host 1 --- host 2 --- host 3     each with its own copy of "ring v key FILE" and the peers

set -u
. "$(dirname "$0")/../../lib/ringd.sh"

# write_conf PEERS OPTIONS…: the machine's own kernel may lack WireGuard
write_conf() {
	local h
	[ -e "$tmp/key" ] || set_keys "$(ringctl key)"
	for h in 1 2 3; do
		{
			echo "ring v key $tmp/key insecure dead 2s ${*:2}"
			seq "$1" | sed 's/.*/peer v node & addr 10.9.0.&/'
		} >"$tmp/conf$h"
	done
}

start() {	# HOST…
	local h
	for h; do
		conf_file=$tmp/conf$h ringd_start "$h"
	done
}

expect_rule() {	# RULE RING HOST…
	local h
	for h in "${@:3}"; do
		eventually 60 output_has "^ring $2: .*quorum $1" eval "ctl $h health $2 || true"
	done
}

about[short]='a key and peers give authenticated links, and one host cannot take the quorum'
t_short() {
	must hosts_start 3
	write_conf 3
	start 1 2
	expect_ring '1 2'
	expect_shown v 'scope network .*listen 10.9.0.1:7700.*auth required' 1
	expect_rule majority v 1 2

	start 3
	expect_ring '1 2 3'
	unplug 1
	expect_ring '2 3'
	sed -i '/node 2/d; s/.*node 3.*/end/' "$tmp/conf1"
	reload 1
	expect_health 1 'no quorum for view .*: waiting for host 2 3$' 2
	founded_nothing 1
}

about[unequal]='a new ring gets a majority also while its hosts list different peers'
t_unequal() {
	must hosts_start 2
	write_conf 2
	start 2
	expect_log 2 'no quorum for view 1'
	echo 'peer v node 3 addr 10.9.0.3' >>"$tmp/conf2"
	reload 2
	start 1
	expect_ring '1 2'
	expect_rule majority v 1 2
}

about[seed]='with "join" or "announce", a host that is alone and has no state founds no ring'
t_seed() {
	must hosts_start 2
	write_conf 0 join 10.9.0.1
	sed -i 's/join .*/announce/' "$tmp/conf2"
	unplug 2
	start 1 2
	expect_log 1 'run "ringctl ring bootstrap v"'
	expect_log 2 'run "ringctl ring bootstrap v"'

	succeeds ctl 2 ring bootstrap v
	expect_log 2 'view 2: host [0-9]+$'
	founded_nothing 1
}

about[stored]='a stored ring keeps its rule, also on new hosts and followers, until all files name one'
t_stored() {
	must hosts_start 3
	write_conf 2 quorum dynamic
	start 1 2
	expect_ring '1 2'

	write_conf 3
	echo 'ring c like v' | tee -a "$tmp"/conf{1,2} >>"$tmp/conf3"
	ringd_kill 1 2
	start 1 2 3
	expect_ring '1 2 3'
	eventually 60 in_view 3 '1 2 3' c
	expect_health 3 '^notice: v: the ring keeps its stored rule "quorum dynamic"' 0
	expect_rule dynamic c 1 2 3

	sed -i '1s/$/ quorum majority/' "$tmp"/conf?
	reload 1 2 3
	expect_rule majority c 1 2 3
	sed -i 's/ quorum majority//' "$tmp"/conf?
	reload 1 2 3
	expect_health 1 '^ring v: .*quorum majority' 0
	lacks health notice "$output"
}

# differs LINE PATTERN: health names host 2 while it has that line for the ring c
differs() {
	sed -i "s/^ring c .*/$1/" "$tmp/conf2"
	reload 2
	expect_health 1 "^degraded: c: host 2 has $2" 1
}

about[settings]='health names a host whose options differ'
t_settings() {
	must hosts_start 2
	write_conf 2 lag 3s
	echo 'ring c like v' | tee -a "$tmp/conf1" >>"$tmp/conf2"
	start 1 2
	expect_health 1 '^HEALTHY: 2 rings' 0

	succeeds on 2 ringctl ring set v lag 0
	expect_health 1 '^degraded: v: host 2 has "lag 0", but this host has "lag 3000ms"$' 1
	expect_health 2 '^degraded: v: host 1 has "lag 3000ms", but this host has "lag 0"$' 1

	differs 'ring c like v lag 1s' '"lag 1000ms", but this host has "lag 0"$'
	differs 'ring c like v slow drop' '"slow drop", but this host has "slow evict"$'
	differs 'reserve c shop user root\nring c like v' 'other "reserve" lines'
	cp "$tmp/conf1" "$tmp/conf2"
	reload 2
	expect_health 1 '^HEALTHY' 0
}

# What a truncated file could take away
configuration() {
	ctl 1 -j ring show | grep -oE '"(name|mode|lag_ms)":[^,]*'
	ctl 1 service reserved v
	states 1
}

about[truncated]='a truncated file changes nothing at a reload, and deletes no ring at a restart'
t_truncated() {
	local was size
	must hosts_start 2
	write_conf 2 lag 3s mode 0660
	printf 'ring c like v mode 0640\nreserve v shop user 33\n' | tee -a "$tmp/conf1" >>"$tmp/conf2"
	start 1 2
	expect_health 1 '^HEALTHY: 2 rings' 0
	was=$(configuration)
	matches configuration 'shop' "$was"

	for ((size = $(stat -c %s "$tmp/conf2") - 2; size >= 0; size--)); do
		head -c $size "$tmp/conf2" >"$tmp/conf1"
		refused 1 conf1 try_reload 1
	done
	refused 1 'no longer has "reserve v shop".*add the line "end"' try_reload 1
	equal 'after the reloads' "$was" "$(configuration)"

	ringd_kill 1
	start 1
	expect_log 1 ' v: the ring is no longer in .*add the line "end"'
	reload 1
	succeeds on 1 ringctl ring show v
	succeeds on 1 ringctl ring show c

	echo end >"$tmp/conf1"
	reload 1
	eventually 60 output_is '' on 1 ringctl ring show
}

about[functions]='a restart without "functions" deletes the control ring, unless that line is cut'
t_functions() {
	must hosts_start 1
	write_conf 1 functions
	member 1 ringd1 "$ringd" -R -c "$tmp/conf1" -d "$tmp/state1"
	eventually 60 in_view 1 1 v.run

	ringd_kill 1
	printf 'peer v node 1 addr 10.9.0.1\nring v key %s insecure' "$tmp/key" >"$tmp/conf1"
	start 1
	expect_log 1 'v.run: the ring is no longer in .* truncated'

	ringd_kill 1
	echo >>"$tmp/conf1"
	start 1
	expect_log 1 'v.run: deleted the ring'
}

about[partial_like]='the log and "ringctl health" name the hosts that lack a ring with "like"'
t_partial_like() {
	local hint='a ring with "like v" needs its line on all hosts .* its own "peer" lines and port'
	must hosts_start 3
	write_conf 3
	echo 'ring minority like v' >>"$tmp/conf1"
	echo 'ring majority like v' | tee -a "$tmp/conf1" >>"$tmp/conf2"
	start 1 2 3

	expect_shown majority 'state connected' 1 2
	expect_log 2 "majority: host 3 runs ring \"v\", but not ring \"majority\"; $hint"
	expect_health 2 '^degraded: majority: host 3 runs ring "v", but not ring "majority"'
	matches 'the hint' "$hint" "$output"

	expect_log 1 "minority: host 2 runs ring \"v\", but not ring \"minority\"; $hint"
	expect_health 1 '^unavailable: minority: .*; the ring is missing on 2 of the 3 hosts of ring "v"'
	lacks 'the hints' 'host remove' "$output"
	equal 'lines in the log' 1 "$(grep -c 'but not ring' "$tmp/ringd2")"

	cp "$tmp/conf1" "$tmp/conf2"
	cp "$tmp/conf1" "$tmp/conf3"
	reload 2 3
	expect_health 1 '^HEALTHY'
}

run_cases "$@"
