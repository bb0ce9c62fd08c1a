#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# One faulty host harms no other host, and with "quorum majority" any majority makes progress.
#
#   h1 (10.9.0.1) ---+--- h2 (10.9.0.2)       each host runs ringd, with the ring "v"
#                    +--- h3 (10.9.0.3)
#
#   faults.sh [TEST…]     runs all tests, or the named ones (without their "t_")
#
#   FAULT_SECONDS         how long each fault of a joining host lasts after it is diagnosed (0)
# shellcheck disable=SC2317 # the cases are called by name

. "$(dirname "$0")/../../lib/ringd.sh"
. "$here/../../net/views.sh"
each=${VIEWS_EACH:-400}

# Sets the caller's "votes" and "singleton", which is_harmless compares.
start_two_of_three() {
	must hosts_start 3
	conf 3 keyed dead 1500 quorum majority functions
	ringd_start 1 2
	expect_ring '1 2'
	start_singleton
	watch 1
	watch 2
	votes=$(votes_of 1 v v.run)
}

# is_harmless PATTERN: host 3 starts, hosts 1 and 2 name the cause, and nothing else happens to them
is_harmless() {
	local h
	[ -n "${pid[ringd3]:-}" ] || ringd_start 3
	for h in 1 2; do
		expect_health $h "^degraded: v: $1" 1
		matches "problems on host $h" '^DEGRADED: 2 rings, 1 problem$' "$output"
	done
	nap "${FAULT_SECONDS:-0}"
	for h in 1 2; do
		equal "votes of host $h" "$votes" "$(votes_of $h v v.run)"
		succeeds in_view $h '1 2'
		equal "events on host $h" '' "$(grep -Ev ' (member-|peer-add|proxy)' "$tmp/monitor$h")"
	done
	equal 'starts of the singleton' "$singleton" "$(cat "$tmp/starts")"
	# Its own process ID may belong to another namespace.
	equal 'running singletons' 1 "$(pgrep -cxf 'sleep 100000')"
}

stop_third() {
	ringd_kill 3
	unset 'pid[ringd3]'
	succeeds on 3 ringctl ring del v
	succeeds on 3 ringctl ring del v.run
}

start_singleton() {
	succeeds on 1 ringctl run v job user root -- sh -c "echo \$\$ >>$tmp/starts; exec sleep 100000"
	succeeds on 1 ringctl run v wait timeout 120
	singleton=$(cat "$tmp/starts")
}

about[mtu]='the tunnel uses jumbo frames, and a host behind a switch that drops them still joins'
t_mtu() {
	local h
	needs_guest WireGuard || return
	must hosts_start 3
	for h in 1 2 3; do
		succeeds ip -n h$h link set eth0 mtu 9000
		succeeds ip -n sw link set p$h mtu $((h < 3 ? 9000 : 1500))
	done
	conf 3 keyed dead 1500 quorum majority
	ringd_start 1 2
	expect_ring '1 2'
	matches 'the tunnel of host 1' ' mtu 8920 ' "$(ip -n h1 link show dmr-v)"
	ringd_start 3
	expect_ring '1 2 3'
	matches 'the logs' 'lowering the MTU of dmr-v to 1420' "$(cat "$tmp"/ringd[123]*)"
	equal 'steps too far' '' "$(grep 'MTU of dmr-v to 1280' "$tmp"/ringd[123])"
	member 3 reader ringctl recv v count 1
	eventually 60 output_has ringctl on 3 ringctl member show v
	succeeds on 2 ringctl send v <<<"$(printf %20000s end)"
	expect_output reader 'end$'
}

about[too_old]='a host with a ringd or a module before release 1.4 is named with its upgrade step, and changes nothing'
t_too_old() {
	local votes singleton step='upgrade that host to release 1.4 first, then to 2.0'
	start_two_of_three

	LD_PRELOAD=$here/outdated.so ringd_start 3
	is_harmless 'host 3 has a ringd older than release 1.4'
	matches 'the hint' "$step" "$output"
	equal 'lines in the log' 1 \
		"$(grep -c "v: ignoring host 3 at 10.9.0.3:7700: .* than release 1.4; $step" "$tmp/ringd1")"

	ringd_kill 3
	refused 1 'module or dmring-host is older than release 1.4; upgrade this host to release 1.4 first' \
		on 3 env LD_PRELOAD="$here/outdated-module.so" "$ringd" -c "$tmp/conf" -d "$tmp/state3"

	ringd_start 3
	expect_ring '1 2 3'
	expect_health 1 '^HEALTHY'
}

about[joiner]='a joining host with a firewall, a small MTU, a full disk, a wrong key or a frozen ringd changes nothing'
t_joiner() {
	local votes singleton
	needs_guest WireGuard || return
	start_two_of_three

	(umask 077; ringctl key >"$tmp/key3")
	sed "s|$tmp/key|&3|" "$tmp/conf" >"$tmp/conf3"
	conf_file=$tmp/conf3 ringd_start 3
	is_harmless 'host 3 uses a different key'
	stop_third

	drop_input 3 'udp dport 17700'
	is_harmless 'host 3 answers on UDP 7700, but not on UDP 17700 \(WireGuard\)'
	drop_input 3 'meta l4proto tcp'
	succeeds on 3 nft delete rule inet cut0 in handle 2
	is_harmless 'host 3 answers on UDP 7700, but not on TCP 7700 in dmr-v, from host 1$'

	succeeds ip -n sw link set p3 mtu 1280
	heal_link 0 3
	is_harmless 'small packets from host 1 reach host 3, but full-size packets do not'

	kill_member STOP ringd3
	succeeds ip -n sw link set p3 mtu 1500
	is_harmless 'the ringd of host 3 does not answer on UDP 10.9.0.3:7700'
	stop_third

	cp "$tmp/state3/v.state" "$tmp/v.state"
	small_disk "$tmp/state3" 64k
	cp "$tmp/v.state" "$tmp/state3"
	fill_disk "$tmp/state3"
	is_harmless 'host 3 cannot vote: cannot write .*v.state: No space left on device'
	expect_health 3 '^degraded: v: host 3 cannot vote: ' 2
	matches 'JSON' '"problems":\[\{"health":"degraded","ring":"v","kind":"host","name":"host 3","cause":' \
		"$(ctl 1 health -j)"
	equal 'metrics' 'dmring_health 1
dmring_ring_health{ring="v"} 1
dmring_host_in_view{ring="v",node="1",host="host 1"} 1
dmring_host_in_view{ring="v",node="2",host="host 2"} 1
dmring_host_in_view{ring="v",node="3",host="host 3"} 0
dmring_function_instances{ring="v",function="job"} 1
dmring_function_instances_running{ring="v",function="job"} 1
dmring_problem{ring="v",kind="host",name="host 3"} 1' "$(ctl 1 health --metrics | grep -Ev '^#|v.run')"

	rm "$tmp/state3/filler"
	expect_ring '1 2 3'
	expect_health 1 '^  3 of 3 hosts: host 1, host 2, host 3$' 0
	equal 'errors of links' 0 "$(on 3 ringctl -s ring show v | sed -nE 's/.*link_errors ([0-9]+).*/\1/p')"
	equal 'starts of the singleton in the end' "$singleton" "$(cat "$tmp/starts")"
}

about[member]='a host of the ring whose links are filtered is the one that is excluded; a stopped ringd is not'
t_member() {
	local votes
	ringd_form 3 dead 1000
	votes=$(votes_of 2 v)
	kill_member STOP ringd1
	expect_states 2 '1:away 2:in 3:in'
	expect_states 3 '1:away 2:in 3:in'
	kill_member CONT ringd1
	expect_states 2 '1:in 2:in 3:in'
	equal 'votes after a silent ringd' "$votes" "$(votes_of 2 v)"

	# Host 1 would win every tie.
	drop_input 1 'tcp dport 7700'
	expect_ring '2 3'
	equal 'view' 3 "$(of_ring 2 v view)"
	expect_log 2 'host 1 answers on UDP 7700, but not on TCP 7700, from this host.*firewall'
	expect_health 1 '^degraded: v: host 1 answers on UDP 7700, but not on TCP 7700, from host 2$' 2
}

about[stale]='a host joins although the kernels have its address for a peer that no ringd knows'
t_stale() {
	local h
	must hosts_start 3
	conf 2 dead 1000
	ringd_start 1 2
	expect_ring '1 2'
	for h in 1 2; do
		succeeds ctl $h peer add v node 9 addr 10.9.0.3:7700
	done
	conf 3 dead 1000
	reload 1 2
	ringd_start 3
	expect_ring '1 2 3'
}

# survives_lost_handshakes DELAY_MS LIMIT_S HOST…: these hosts switch keys while all tunnels are
# blocked. The ring must be closed again within the limit. It has formed without the delay.
survives_lost_handshakes() {
	local old new was h link_delay=0
	needs_guest WireGuard || return
	old=$(ringctl key) new=$(ringctl key)
	set_keys "$old" "$new"
	ringd_form 3 keyed
	was=$(of_ring 1 v view)
	succeeds wire set all out delay "$1"

	for h in 1 2 3; do
		drop_input $h 'udp dport 17700'
	done
	set_keys "$new" "$old"
	reload "${@:3}"
	eventually 10 state_is 1 v broken
	for h in 1 2 3; do
		succeeds heal_link 0 $h
	done

	# The guest's clock counts instructions, so a busy machine does not shorten this limit.
	# A stretched limit would include WireGuard's own retry.
	slower=1 eventually "$2" state_is 1 v closed
	equal 'the view' "$was" "$(of_ring 1 v view)"
}

about[handshake]='handshakes that are lost after a key switch are restarted before the 5 s of WireGuard'
t_handshake() { survives_lost_handshakes 0 3 1; }

about[handshake_last]='lost handshakes are restarted if the host with the highest node ID has switched'
t_handshake_last() { survives_lost_handshakes 0 3 3; }

about[handshake_slow]='restarted handshakes complete on a path that has become slower than a probe'
t_handshake_slow() { survives_lost_handshakes 150 5 1 2 3; }

about[majority]='host 3 reboots while host 1 dies for good: hosts 2 and 3 continue, and host 2 alone does not'
t_majority() {
	ringd_form 3 dead 1000 quorum majority
	power_off 3
	expect_ring '1 2'
	refused 1 'host 2 cannot leave: .*no majority' ctl 2 host drain v timeout 3
	ringd_restart 2
	power_off 1
	expect_log 2 'no quorum for view 3: waiting for host 1 3$'
	power_on 3
	expect_ring '2 3'
	listen 3
	succeeds on 2 ringctl send v <<<'two of three'
	expect_output heard3 '^two of three$'

	# One host's file takes no vote away, but the operator can.
	power_off 3
	sed -i '/node 1 /d; s/.*node 3 .*/end/' "$tmp/conf"
	reload 2
	expect_log 2 'no quorum for view 4: waiting for host 1 3$'
	succeeds ctl 2 host remove v node 1
	succeeds ctl 2 host remove v node 3
	expect_ring 2
	equal 'voters' 2 "$(voters_of 2)"
}

voters_of() { sed -n 's/^voter //p' "$tmp/state$1/v.state" | paste -sd' '; }

expect_voters() {	# "VOTERS" HOST…
	local h
	for h in "${@:2}"; do
		eventually 30 output_is "$1" voters_of "$h"
	done
}

about[switch]='a ring under load changes to quorum majority, gains and loses a voter, and changes back'
t_switch() {
	must hosts_start 3
	conf 2 log 256K slow block dead 1500
	ringd_start 1 2
	expect_ring '1 2'
	messages_start 2
	conf 2 log 256K slow block dead 1500 quorum majority
	reload 1
	equal 'voters while host 2 has the old file' '' "$(voters_of 1)"
	reload 2
	expect_voters '1 2' 1 2
	conf 3 log 256K slow block dead 1500 quorum majority
	reload 1 2
	ringd_start 3
	expect_ring '1 2 3'
	expect_voters '1 2 3' 1 2 3
	matches 'ring show' ' quorum majority' "$(ctl 3 ring show v)"
	conf 2 log 256K slow block dead 1500 quorum majority
	echo end >>"$tmp/conf"
	reload 1 2
	expect_ring '1 2'
	expect_voters '1 2' 1 2
	conf 2 log 256K slow block dead 1500
	reload 1 2
	expect_voters '' 1 2
	fast
	all_of 1 2
}

about[ports]='rings with functions form behind a default-drop firewall made from "ringctl ports"'
t_ports() {
	local h
	must hosts_start 2
	conf 2 keyed dead 1500 quorum majority functions
	ringctl ports --nft "$tmp/conf" >"$tmp/rules" || bad 'no rules'
	for h in 1 2; do
		succeeds on $h nft "table inet filter { chain input { type filter hook input priority 0; policy drop
			ct state established accept
			include \"$tmp/rules\"
		}; }"
		member $h ringd$h "$ringd" -R -c "$tmp/conf" -d "$tmp/state$h"
	done
	expect_ring '1 2'
	expect_shown v.run 'state connected' 1
}

about[outdated]='health names a missing ring, a stopped ringd, and a ringd whose file was replaced'
t_outdated() {
	must hosts_start 1
	conf 1
	cp "$ringd" "$tmp/ringd"
	member 1 ringd1 "$tmp/ringd" -c "$tmp/conf" -d "$tmp/state1"
	expect_health 1 '^HEALTHY: 1 ring, 0 problems$' 0
	refused 2 '^unavailable: other: .*does not exist' ctl 1 health other
	rm "$tmp/ringd"
	expect_health 1 "^degraded: process ${pid[ringd1]} runs an outdated ringd$" 1
	ringd_kill 1
	expect_health 1 '^degraded: v: .*view change: ringd is not running' 1
	host_dies 1
	must host_start 1
	refused 2 '^unavailable: the network rings do not exist: ringd is not running' ctl 1 health
	printf '%s\n' 'ring late scope network insecure' 'peer late node 1 addr 10.9.9.9:7800' >>"$tmp/conf"
	ringd_start 1
	expect_health 1 '^unavailable: late: ring "late" does not exist' 2
}

name_hosts() {	# NETWORK
	printf '%s\n' '127.0.0.1 localhost' "$1.1 host-a" "$1.2 host-b" >/etc/hosts
}

about[names]='all hosts get new addresses, and find each other by name without a reload'
t_names() {
	local h
	needs_guest WireGuard || return
	set_keys "$(ringctl key)"
	cp /etc/hosts "$tmp/hosts"
	name_hosts 10.9.0
	printf '%s\n' "ring v scope network key $tmp/key dead 1000" 'peer v node 1 addr host-a:7700' \
		'peer v node 2 addr host-b:7700' >"$tmp/conf"
	must hosts_start 2
	ringd_start 1 2
	expect_ring '1 2'
	for h in 1 2; do
		printf '%s\n' "addr del 10.9.0.$h/24 dev eth0" "addr add 10.8.0.$h/24 dev eth0" | ip -n h$h -batch -
	done
	expect_states 2 '1:away 2:in'
	name_hosts 10.8.0
	expect_states 2 '1:in 2:in'
	expect_ring '1 2'
	matches 'addresses' '10.8.0.1:7700' "$(ctl 2 host show v)"
	expect_health 2 '^  2 of 2 hosts: host-a, host-b$' 0
	cp "$tmp/hosts" /etc/hosts
}

run_cases "$@"
