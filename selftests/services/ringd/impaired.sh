#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# One lossy, slow or stalling host among healthy ones, with default options. steady.sh has the cluster.
#
#   impaired.sh [CASE…]
#
#   VICTIMS   the hosts that lose packets in turn (1)
#   LOSSES    the losses, as PERCENT:DIRECTION (10:both 30:out)
#   TCP_LOSS  one such loss, for the case "tcp" (15:both)
#   TCP_TRIALS  those of the case "tcp_heavy", as HOST:PERCENT:DIRECTION (1:75:both 3:80:in 2:90:out)
#   LENGTH    the seconds for which a loss, or a period without faults, lasts (15)
#
# The notes have the times that were seen. No check depends on them.

set -u
# shellcheck source=selftests/services/ringd/steady.sh
. "$(dirname "$0")/steady.sh"
length=${LENGTH:-15}
BLAME='holds the ring back|is excluded'

# --- the cluster ---

# configure OPTIONS…
configure() {
	local options="key $tmp/key auth required quorum majority $*"

	# The machine's own kernel may lack WireGuard.
	! on_daemon || options+=' insecure'
	must hosts_start "$count"
	set_keys "$(ringctl key)"
	{
		echo "ring v scope network $options"
		echo 'ring t like v order safe'
		seq "$count" | sed 's/.*/peer v node & addr 10.9.0.&:7700/'
	} >"$tmp/conf"
}

# start OPTIONS…
start() {
	configure "$@"
	start_cluster
}

# --- checks ---

# latency: the median between the first two healthy hosts in the last second (ms)
latency() {
	local from to
	read -r from to _ <<<"$healthy"
	grep "^from $to " "$tmp/steady$from" | tail -n 20 | cut -d' ' -f4 | sort -n | sed -n 10p
}

sequencer() { value_of sequencer "$(ctl 1 -j view show "$1")"; }	# RING

# expect_named PATTERN: every healthy host names host 3 with that text
expect_named() {
	local h seconds begin=$SECONDS

	for h in $healthy; do
		[ -n "$test_bad" ] || expect_output "ringd$h" "host 3 $1" 180
	done
	seconds=$((SECONDS - begin))

	for h in $healthy; do
		expect_health "$h" "host 3 $1.*($BLAME)" 1
	done
	note "named after $seconds s, at a latency of $(latency) ms: $(grep -m 1 -oE 'host 3 (has|keeps) .*' <<<"$output")"
}

# expect_excluded PATTERN: host 3 is named and then excluded
expect_excluded() {
	local begin=$SECONDS

	expect_named "$1"
	expect_output ringd1 "view [0-9]+: hosts ${healthy// /, }\$" 180
	expect_views "$healthy"
	note "excluded after $((SECONDS - begin)) s"

	# It must stay outside although it carries no traffic now.
	sleep "$length"
	succeeds in_view 1 "$healthy"
	note "the latency is $(latency) ms, $((SECONDS - begin)) s after the fault began"
	expect_health 3 "host 3 $1.*is excluded"
	expect_unharmed
}

expect_return() {
	expect_views "$all"
	expect_output steady3 '^gap'
	expect_health 1 ^HEALTHY 0
	expect_unharmed
}

# expect_no_blame: ringd logs every host that "ringctl health" names
expect_no_blame() {
	sleep "$length"
	equal 'blamed hosts' '' "$(grep -h 'other hosts: ' "$tmp"/ringd?)"
	succeeds in_view 1 "$all"
}

# stall PID…: stops the processes for 100 ms of each second, until $tmp/calm exists
stall() {
	local i
	for ((i = 0; i < 900; i++)); do
		[ ! -e "$tmp/calm" ] || return 0
		kill -STOP "$@"
		sleep 0.1
		kill -CONT "$@"
		sleep 0.9
	done
}

# --- cases ---

about[loss]='packet loss on one host costs the others no view, lock or message'
t_loss() {
	local victim loss
	start

	for victim in ${VICTIMS:-1}; do
		for loss in ${LOSSES:-10:both 30:out}; do
			load "$victim"
			succeeds wire set "$victim" "${loss#*:}" loss "${loss%:*}"
			sleep "$length"
			expect_flow

			repair
			expect_views "$all"
			expect_unharmed
			note "host $victim, loss $loss: $(log_of "${healthy%% *}" | grep -cE 'view [0-9]+: host') views"
			unload
		done
	done
}

about[uncompared]='a slow host does not count as recovered when only two hosts remain'
t_uncompared() {
	local h
	start
	load 3
	succeeds wire set 3 both delay 100
	expect_named 'has a round trip of'

	unload
	for h in ${healthy#1 }; do
		power_off "$h"
	done
	expect_output ringd1 'host 3 may still be slow' 180
	[[ $(log_of 1) != *'no longer slower'* ]] || bad 'host 3 counts as recovered'
}

about[kept]='a host with 2 % loss is named, and by default it stays in the ring'
t_kept() {
	start
	load 3
	succeeds wire set 3 both loss 2
	expect_named 'has [0-9.]+ % packet loss'
	expect_views "$all"

	repair
	expect_health 1 ^HEALTHY 0
	expect_log 1 'host 3 is no longer slower'
	expect_unharmed
}

about[sequencer]='a distant sequencer hands over its role once, unless the copies of its ring bypass it'
t_sequencer() {
	local victim view fifo_view
	start
	victim=$(sequencer t) view=$(of_ring 1 t view) fifo_view=$(of_ring 1 v view)
	load "$victim"

	succeeds wire set "$victim" both delay 50
	eventually 180 grep -q "t: .*replacing host $victim as the sequencer (too slow)" "$tmp"/ringd?
	eventually 60 output_is $((view + 1)) of_ring 1 t view
	expect_views "$all"
	matches 'the sequencer' "^(${healthy// /|})\$" "$(sequencer t)"

	repair
	expect_health 1 ^HEALTHY 0
	expect_flow
	equal 'the view after the recovery' $((view + 1)) "$(of_ring 1 t view)"
	equal 'the view of the fifo ring' "$fifo_view" "$(of_ring 1 v view)"
	expect_unharmed
}

about[lossy]='a host with 5 % loss is excluded, and returns with a gap when it has recovered'
t_lossy() {
	start slow-host exclude
	load 3
	succeeds wire set 3 in loss 5
	expect_excluded 'has [0-9.]+ % packet loss'

	repair
	expect_return
}

about[tcp]='a host that loses only TCP packets is named and excluded, and returns when it has recovered'
t_tcp() {
	local loss=${TCP_LOSS:-15:both}

	# WireGuard would hide TCP from the network.
	start slow-host exclude "$(on_daemon || echo insecure)"
	load 3
	succeeds wire set 3 "${loss#*:}" tcp-loss "${loss%:*}"
	expect_excluded 'has [0-9.]+ % packet loss'
	equal 'blame on the packet size' '' "$(grep -h 'full-size' "$tmp"/ringd?)"

	repair
	expect_return
}

about[tcp_heavy]='a host that loses most TCP packets costs the others no view, lock or message'
t_tcp_heavy() {
	local trial victim percent direction
	start "$(on_daemon || echo insecure)"

	for trial in ${TCP_TRIALS:-1:75:both 3:80:in 2:90:out}; do
		IFS=: read -r victim percent direction <<<"$trial"
		load "$victim"
		succeeds wire set "$victim" "$direction" tcp-loss "$percent"
		expect_views "$healthy"
		sleep "$length"
		expect_flow
		expect_unharmed
		note "$trial: a pause of $(longest_pause) ms"

		repair
		unload
		expect_views "$all"
	done
}

about[distant]='a distant host is excluded, and returns when the quorum needs it'
t_distant() {
	local h
	start slow-host exclude
	load 3
	succeeds wire set 3 both delay 100
	expect_excluded 'has a round trip of 2[0-9][0-9] ms'

	for h in $(tr ' ' '\n' <<<"$healthy" | tail -n $(((count - 1) / 2))); do
		power_off "$h"
		healthy=${healthy% *}
	done
	expect_views "$(tr ' ' '\n' <<<"$healthy 3" | sort -n | paste -sd' ')"
	succeeds ctl 1 table put t key value
}

about[narrow]='a host whose link of 10 Mbit/s cannot carry 2 MB/s is excluded'
t_narrow() {
	start slow-host exclude
	load 3 100000
	succeeds wire set 3 both rate 10
	expect_excluded 'has a link of only [0-9.]+ Mbit/s'

	repair
	expect_return
}

about[stalling]='a host that keeps stalling for 100 ms is excluded'
t_stalling() {
	start slow-host exclude
	load 3
	# shellcheck disable=SC2046 # process IDs
	spawn stall stall $(ip netns pids h3)
	expect_excluded 'keeps stalling for up to [0-9]+ ms'

	: >"$tmp/calm"
	ended stall
	expect_return
}

about[idle]='an idle ring blames nobody'
t_idle() {
	start slow-host exclude
	expect_no_blame
}

about[saturated]='a saturated ring blames nobody'
t_saturated() {
	start slow-host exclude
	sender 1 send -s 0 -c 1000000000 -l 16000 -t 9999 v
	expect_no_blame
	! has_exited "${pid[send]}" || bad "the sender has ended: $(result send)"
}

about[even]='a ring whose links are all too slow blames nobody'
t_even() {
	start slow-host exclude
	succeeds wire set all both rate 10 delay 10
	load 0 100000
	expect_no_blame
	expect_unharmed
	[ "$(grep '^from 1 ' "$tmp/steady2" | tail -n 1 | cut -d' ' -f4)" -gt 1000 ] || bad 'the ring was not saturated'
}

about[death]='after a silent death or a crash, the others go on without a loss'
t_death() {
	local how
	start

	for how in silent reset; do
		[ $how = silent ] || on_daemon || continue
		load 3
		if [ $how = silent ]; then
			succeeds isolate 3
		else
			kill -KILL "${pid[ringd3]}" "${daemon_of[3]}"
		fi
		# Polling the views would compete with their change for the CPU.
		sleep 1
		expect_views "$healthy"
		expect_flow
		expect_unharmed
		note "$how: a pause of $(grep '^from 2 ' "$tmp/steady1" | cut -d' ' -f4 | sort -n | tail -n 1) ms"

		unload 2>/dev/null	# the member on host 3 may have ended with its daemon
		host_dies 3
		repair
		power_on 3
		expect_views "$all"
	done
}

about[cold]='many hosts with two rings start at once'
t_cold() {
	local h begin count=${COLD_HOSTS:-32} all
	all=$(seq -s' ' "$count")
	configure

	begin=$SECONDS
	for h in $all; do
		ringd_start "$h"
	done
	expect_output ringd1 "v: view [0-9]+: hosts ${all// /, }\$" 300
	expect_output ringd1 "t: view [0-9]+: hosts ${all// /, }\$" 300
	note "formed after $((SECONDS - begin)) s, and $(grep -cE 'view [0-9]+: host' "$tmp/ringd1") views"
	expect_views "$all"
}

run_cases "$@"
