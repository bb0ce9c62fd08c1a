#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# ringd on several hosts in one guest: rings form, exclude failed hosts and readmit them.
#
#   cluster.sh ORDER [TEST…]     runs all tests, or the named ones (without their "t_")

. "$(dirname "$0")/../../lib/ringd.sh"
. "$here/../../net/views.sh"
each=${VIEWS_EACH:-400}
order=${1:-total}

# dies_and_returns N: the last of N hosts dies and returns; the other hosts continue meanwhile
dies_and_returns() {
	power_off "$1"
	expect_ring "$(seq -s' ' $(($1 - 1)))"
	power_on "$1"
	expect_ring "$(seq -s' ' "$1")"
}

about[dies]='hosts with the same configuration form a ring; one dies under load, is excluded, and returns'
t_dies() {
	ringd_form 3 log 256K slow block dead 1500
	messages_start 3
	nap 0.$((RANDOM % 90 + 10))
	dies_and_returns 3
	fast
	all_of 1 2
	together "$(of_ring 1 v view)" 1 2
	expect_log 1 'ringd: v: view [0-9]+: hosts 1, 2, 3$'
	heard 1 ' view duration_ms [0-9]+ .*host 3 left' || bad "monitor: $(cat "$tmp/monitor1")"
}

about[secure]='links of a ring with a key are encrypted; a host dies and returns (RINGD_HOSTS=N hosts)'
t_secure() {
	local n=${RINGD_HOSTS:-3} was new text='the treasure lies under the old oak'
	needs_guest WireGuard || return
	ringd_form "$n" keyed dead 1500
	member 1 capture1 "$root/selftests/net/capture" eth0 "$text"
	expect_output capture1 ready
	listen 2
	succeeds on 1 ringctl send v <<<"$text"
	expect_output heard2 "^$text\$"
	expect_output capture1 udp
	lacks 'traffic outside the tunnel' 'tcp|clear' "$(<"$tmp/capture1")"
	dies_and_returns "$n"
	# As in an upgrade of ringd, and then of the module. The tunnel remains.
	was=$(of_ring 1 v view)
	for new in ringd module; do
		succeeds ctl 2 host drain v timeout 30
		ringd_kill 2
		[ $new = ringd ] || succeeds on 2 ringctl ring del v
		ringd_start 2
		expect_ring "$(seq -s' ' "$n")"
	done
	equal 'views to leave and to come back' $((was + 4)) "$(of_ring 1 v view)"
}

about[clock]='a host needed for quorum reboots with its clock set back; the hosts use different ports'
t_clock() {
	local port_step=1 was
	needs_guest 'a clock of its own' || return
	ringd_form 2 keyed dead 1500
	was=$(of_ring 2 v view)
	power_off 1
	date -s '1 hour ago' >/dev/null
	power_on 1
	expect_ring '1 2'
	date -s '1 hour' >/dev/null
	equal 'view of host 2' $((was + 1)) "$(of_ring 2 v view)"
}

about[mixed]='the same hosts have an encrypted and an insecure ring'
t_mixed() {
	local insecure
	needs_guest WireGuard || return
	conf 3 keyed
	insecure=$(sed 's/^\(ring\|peer\) v/\1 w/; s/:7700/:7800/; s/key [^ ]*/insecure/' "$tmp/conf")
	echo "$insecure" >>"$tmp/conf"
	must hosts_start 3
	ringd_start 1 2 3
	expect_ring '1 2 3'
	is_closed 1 w
	expect_delivery v 1400 1 2 3
	expect_delivery w 1400 1 2 3
}

# key_step PATTERN KEY…: each host in turn reloads a key file with these keys, and logs PATTERN
key_step() {
	local h pattern=$1
	shift
	set_keys "$@"
	for h in 1 2 3; do
		reload $h
		expect_log $h "v: $pattern"
		# Continue when the links are up again.
		until_true 10 state_is $h v closed
	done
}

about[rekey]='key rotation under load loses nothing; a host with the old key is not admitted'
t_rekey() {
	local h old new was
	old=$(ringctl key) new=$(ringctl key)
	set_keys "$old"
	ringd_form 3 keyed log 256K slow block dead 1500
	was=$(of_ring 1 v view)
	messages_start 3
	key_step 'added a second key' "$old" "$new"
	key_step 'switched to the new key' "$new" "$old"
	key_step 'removed the second key' "$new"
	note "the ring was interrupted $(cat "$tmp"/monitor? | grep -c interrupted) times"
	fast
	all_of 1 2 3
	for h in 1 2 3; do
		equal "view of host $h" "$was" "$(of_ring $h v view)"
	done
	same_sequence 1 2 3
	power_off 3
	set_keys "$old"
	power_on 3
	expect_log 1 'host 3 uses an unknown key'
	expect_log 3 'waiting for host'
	expect_ring '1 2'
}

# await_ring_of N BEGIN: waits until host 1 has a closed ring of N hosts, which implies that all
# are in the same view. Notes the time since BEGIN.
await_ring_of() {
	eventually 90 output_has "\"state\":\"closed\".*\"hosts\":$1," on 1 ringctl -j ring show v
	note "$1 hosts: a ring after $(($(ms_now) - $2)) ms, in view $(of_ring 1 v view)"
}

# Hosts 4 to 6 are the majority. All hosts lose their rings, and the listed hosts stay down.
unlisted_return() {
	local h
	succeeds ctl 3 host drain v timeout 30
	await_ring_of 5 "$(ms_now)"
	ringd_kill 1 2 3 4 5 6
	for h in 1 2 3 4 5 6; do
		succeeds on $h ringctl ring del v
	done
	ringd_start 4 5 6
	have_met 4 5 6
}

about[joins]='unlisted hosts join; a third of all hosts die at once and return (RINGD_HOSTS=N hosts)'
t_joins() {
	local n=${RINGD_HOSTS:-6} h gone begin
	# Traffic is all-to-all, and all hosts of this guest share one neighbour table
	# and one packet input queue. A user namespace cannot enlarge them, and six hosts fit.
	on_daemon || echo 16384 | tee /proc/sys/net/ipv4/neigh/default/gc_thresh{3,2,1} \
		/proc/sys/net/core/netdev_max_backlog >/dev/null
	must hosts_start "$n"
	echo "ring v scope network order $order insecure dead 1500 join 10.9.0.1,10.9.0.2,10.9.0.3" \
		'bootstrap auto' >"$tmp/conf"
	begin=$(ms_now)
	# shellcheck disable=SC2046 # numbers
	ringd_start $(seq "$n")
	await_ring_of "$n" "$begin"
	gone=$(seq 3 3 "$n")
	begin=$(ms_now)
	# shellcheck disable=SC2086 # numbers
	printf 'link set p%d nomaster\n' $gone | ip -n sw -batch -
	# shellcheck disable=SC2086 # numbers
	ringd_kill $gone
	await_ring_of $((n - n / 3)) "$begin"
	for h in $gone; do
		host_dies "$h"
		must host_start "$h"
	done
	begin=$(ms_now)
	# shellcheck disable=SC2086 # numbers
	ringd_start $gone
	await_ring_of "$n" "$begin"
	[ "$n" != 6 ] || unlisted_return
}

# The node IDs of these hosts
node_ids() {	# HOST…
	local h
	for h; do
		of_ring "$h" v node 2>/dev/null
	done | sort -n | paste -sd' '
}

# is_with HOST HOST…: the first host is in a view of the hosts listed after it
is_with() { in_view "$1" "$(node_ids "${@:2}")"; }

have_met() {	# HOST…
	local h
	for h; do
		eventually 40 is_with "$h" "$@"
	done
}

# copy_node_id A B: gives the stopped host B a state file with its own ID, but with A's node ID
copy_node_id() {
	local body
	body=$(sed '1d; s/^id .*/id 77/' "$tmp/state$1/v.state"; echo x)
	body=${body%x}
	{
		echo "dmring-state 1 v ${#body} $(printf %s "$body" | b2sum -l 128 | cut -d' ' -f1)"
		printf %s "$body"
	} >"$tmp/state$2/v.state"
}

about[announce]='unlisted hosts discover each other, also late, except for one with another key'
t_announce() {
	must hosts_start 4
	(umask 077; ringctl key >"$tmp/key4")
	conf 0 keyed announce bootstrap auto dead 1500
	sed "s|$tmp/key|&4|" "$tmp/conf" >"$tmp/conf4"
	unplug 3
	ringd_start 1 2 3
	conf_file=$tmp/conf4 ringd_start 4
	have_met 1 2
	have_met 3
	plug 3
	have_met 1 2 3
	# Host 2 returns with a new node ID. Without a tunnel, its link address stays the same.
	power_off 2
	copy_node_id 1 2
	power_on 2
	expect_log 2 'random node ID [0-9]+ is in use by another host'
	have_met 1 2 3
	have_met 4
}

# each_restarts: each ringd is killed and restarted, without a view change
each_restarts() {
	local h was
	was=$(of_ring 1 v view)
	for h in 1 2 3 1 2 3; do
		ringd_kill $h
		nap 0.$((RANDOM % 9))
		ringd_start $h
		expect_log $h view
		# Let it hear the other hosts before the next one is killed.
		expect_states $h '1:in 2:in 3:in'
	done
	expect_ring '1 2 3'
	equal 'view of host 1' "$was" "$(of_ring 1 v view)"
}

about[parts]='with "partition continue" both partitions continue, and merge when they reconnect'
t_parts() {
	local order=fifo h
	ringd_form 3 partition continue
	listen 1 3
	unplug 3
	expect_ring '1 2'
	expect_ring 3
	succeeds on 2 ringctl send v <<<'with 1'
	succeeds on 3 ringctl send v <<<'alone'
	expect_output heard1 '^with 1$'
	expect_output heard3 '^alone$'
	plug 3
	expect_ring '1 2 3'
	for h in 1 3; do
		succeeds on $h ringctl send v <<<"again $h"
	done
	for h in 1 3; do
		expect_output heard$h '^again 1$'
		expect_output heard$h '^again 3$'
	done
	equal 'heard on host 1' 'with 1' "$(grep -xE 'with 1|alone' "$tmp/heard1")"
	equal 'heard on host 3' 'alone' "$(grep -xE 'with 1|alone' "$tmp/heard3")"
}

about[power]='all hosts lose power at once, and form the ring again afterwards'
t_power() {
	ringd_form 3
	power_off 1 2 3
	power_on 1 2 3
	expect_ring '1 2 3'
	messages_start 3
	fast
	all_of 1 2 3
}

has_no_tunnel() { ! ip -n "h$1" link show dmr-v; }	# HOST

about[file]='reloads that add and remove hosts, change options and remove rings'
t_file() {
	ringd_form 2 slow block
	echo 'ring m mode 0666' >>"$tmp/conf"
	echo 'peer v node 3 addr 10.9.0.3:7700' >>"$tmp/conf"
	sed -i 's/slow block/slow drop/' "$tmp/conf"
	kill_member HUP ringd1 ringd2
	expect_log 1 'slow block → drop'
	expect_log 2 'slow block → drop'
	equal 'slow on host 2' drop "$(of_ring 2 v slow)"
	succeeds on 1 ringctl ring wait m timeout 10
	must host_start 3
	hosts=3
	ringd_start 3
	expect_ring '1 2 3'
	# An option that cannot change is logged, and the ring continues.
	sed -i 's/log 1M/log 2M/' "$tmp/conf"
	kill_member HUP ringd1
	expect_log 1 'cannot change log 1048576 → 2097152'
	equal 'state of host 1' closed "$(of_ring 1 v state)"
	ip -n h1 addr add 10.9.0.11/24 dev eth0
	sed -i 's/10.9.0.1:/10.9.0.11:/' "$tmp/conf"
	refused 1 'cannot change the address of a running ring' try_reload 1
	refused 0 ' 1 .*10.9.0.1:7700' ctl 1 host show v
	# An invalid file changes nothing.
	cp "$tmp/conf" "$tmp/good"
	echo 'ring m order' >>"$tmp/conf"
	kill_member HUP ringd1
	expect_log 1 'conf:6:'
	# Remove both rings from host 1.
	sed 's/ log 2M//; /^peer/d; s/^ring v.*/ring other/; /ring m/d' "$tmp/good" >"$tmp/conf"
	echo end >>"$tmp/conf"
	kill_member HUP ringd1
	eventually 30 fails on 1 ringctl ring show v
	refused 1 'there is no ring' on 1 ringctl ring show m
	succeeds on 1 ringctl ring show other
	expect_ring '2 3'
	# Drain all remaining hosts at once.
	spawn drain ctl 2 host drain v timeout 30
	succeeds ctl 3 host drain v timeout 30
	ended drain
	# A restarted ringd does not move a running ring into a tunnel either.
	ringctl key >"$tmp/key"
	sed "s|insecure|key $tmp/key|" "$tmp/good" >"$tmp/conf"
	ringd_restart 2
	expect_log 2 'cannot change the tunnel of a running ring'
	succeeds has_no_tunnel 2
}

about[removed]='health does not count a running host that was removed, and gives it the right advice'
t_removed() {
	ringd_form 3 quorum majority
	sed -i 's/.* node 3 .*/end/' "$tmp/conf"
	reload 1 2
	expect_health 1 ' 2 of 2 hosts' 0
	expect_health 3 'stop its ringd'
}

about[deleted]='a ring that is deleted outside ringd is recreated'
t_deleted() {
	ringd_form 2
	succeeds on 1 ringctl ring del v
	expect_log 1 'deleted outside ringd'
	expect_ring '1 2'
}

about[drain]='the operator drains one host and removes another'
t_drain() {
	ringd_form 3
	expect_states 1 '1:in 2:in 3:in'
	succeeds ctl 3 host drain v timeout 30
	expect_ring '1 2'
	expect_states 2 '1:in 2:in 3:out'
	expect_log 1 'view 3: hosts 1, 2$'
	ringd_restart 3
	expect_ring '1 2 3'
	refused 1 'cannot remove host 3: it is still running' ctl 1 host remove v node 3
	refused 1 'no host 4' ctl 1 host remove v node 4
	# Two of three hosts, then one of two. The last host waits until the other one is removed.
	power_off 3
	expect_ring '1 2'
	power_off 1
	expect_log 2 'no quorum for view .*: waiting for host 1'
	expect_states 2 '1:away 2:in 3:away'
	succeeds ctl 2 host remove v node 1
	expect_ring 2
	succeeds ctl 2 host drain v timeout 30
	succeeds in_view 2 2
}

about[stable]='a drained host stays until the other hosts have its messages'
t_stable() {
	ringd_form 2 dead 60000
	listen 1
	drop_input 1 'meta l4proto tcp'
	member 2 last sh -c 'echo last words | ringctl send v'
	eventually 20 output_has '"(seq|have)":[1-9]' on 2 ringctl -j view show v
	refused 1 'timed out' ctl 2 host drain v timeout 1
	heal_link 0 1
	expect_ring 1
	expect_output heard1 '^last words$'
}

# ms_to_view: the time on host 1 from the first broken link to the next view
ms_to_view() {
	awk '/ interrupted/ && !at { at = $1 } / view / && at { printf "%d", ($1 - at) * 1000; exit }' \
		"$tmp/monitor1"
}

about[unsent]='a drained host stays until the messages of a sender that has exited are delivered'
t_unsent() {
	local accepted
	ringd_form 2 log 64K slow block
	receiver 1 recv1 -p -s 1 -c 100000 -t 300 v
	kill_member STOP recv1
	sender 2 send2 -s 0 -c 100000 -m 100 -l 100 -t 1 v
	wait "${pid[send2]}"
	accepted=$(accepted send2 | sed -E 's/.*accepted ([0-9]+).*/\1/')
	refused 1 'timed out' ctl 2 host drain v timeout 1
	kill_member CONT recv1
	expect_ring 1
	receiver_ends 1
	matches 'received messages' " received $accepted " "$(result recv1)"
}

about[flaps]='a flapping host is damped, and ringctl shows that'
t_flaps() {
	local round
	ringd_form 3 dead 1000
	watch 1 v
	# Damping starts with the third departure. A busy machine may miss the shorter delays.
	for round in 1 2 3 4 5 6; do
		unplug 3
		expect_ring '1 2'
		plug 3
		eventually 30 output_has '3:(in|held-back)' states 1
		[[ $output = *held-back ]] && break
		expect_ring '1 2 3'
	done
	equal "states in round $round" '1:in 2:in 3:held-back' "$output"
	note "a view without it $(ms_to_view) ms after the ring broke"
	expect_ring '1 2 3'
}

about[disk]='a host with a full disk cannot vote, and is excluded until it has free space'
t_disk() {
	small_disk "$tmp/state1" 64k
	ringd_form 3
	fill_disk "$tmp/state1"
	power_off 3
	# Host 2 has no quorum without the vote of host 1.
	expect_log 1 "$tmp/state1/v.state: No space left on device.*cannot vote"
	! state_is 2 v closed || bad 'host 2 goes on without a quorum'
	power_on 3
	expect_ring '2 3'
	rm "$tmp/state1/filler"
	expect_ring '1 2 3'
}

# restart_with_state HOST FILE PATTERN [LOGGER]: restarts HOST with this state file; LOGGER or HOST logs PATTERN
restart_with_state() {
	ringd_kill "$1" 2>/dev/null
	cp "$2" "$tmp/state$1/v.state"
	ringd_start "$1"
	expect_log "${4:-$1}" "$3"
}

about[memory]='a second ringd; state files that are truncated, of another ring, or from a backup'
t_memory() {
	ringd_form 3
	refused 1 "state directory $tmp/state1 is in use by another ringd" on 1 "$ringd" -c "$tmp/conf" -d "$tmp/state1"
	member 1 second "$ringd" -c "$tmp/conf" -d "$tmp/state0"
	expect_output second 'v: cannot bind UDP port 7700: .* another ringd'
	kill_member KILL second
	cp "$tmp/state3/v.state" "$tmp/old"
	succeeds ctl 1 host drain v node 2 timeout 30
	expect_ring '1 3'
	host_dies 3
	must host_start 3
	head -c 150 "$tmp/old" >"$tmp/torn"
	restart_with_state 3 "$tmp/torn" "v: $tmp/state3/v.state is truncated; "
	sed '1s/ v / w /' "$tmp/old" >"$tmp/other"
	restart_with_state 3 "$tmp/other" "v: $tmp/state3/v.state belongs to another ring, \"w\""
	restart_with_state 3 "$tmp/old" 'host 3 has an outdated state file' 1
	ringd_restart 2
	expect_ring '1 2 3'
}

about[moves]='a reload changes the address of a host without a view change; the host is then removed'
t_moves() {
	local was
	needs_guest WireGuard || return
	ringd_form 3 keyed dead 1500
	was=$(of_ring 1 v view)
	# A different prefix length, so that this address survives deleting the other one
	ip -n h3 addr add 10.9.0.33/16 dev eth0
	sed -i 's/10.9.0.3:/10.9.0.33:/' "$tmp/conf"
	reload 3 1 2
	ip -n h3 addr del 10.9.0.3/24 dev eth0
	is_closed 3 v
	expect_ring '1 2 3'
	equal 'view of host 1' "$was" "$(of_ring 1 v view)"
	eventually 10 output_has ' 3 .*10.9.0.33:7700' ctl 1 host show v
	# Delete the tunnel device.
	ip -n h1 link del dmr-v
	expect_log 1 'dmr-v was deleted'
	expect_ring '1 2 3'
	sed -i 's/node 3 .*/node 4 addr nowhere.invalid:7700\nend/' "$tmp/conf"
	kill_member HUP ringd1 ringd2
	expect_ring '1 2'
	expect_log 1 'conf:4: cannot resolve "nowhere.invalid:7700"'
	ringd_kill 3
	printf 'ring other\nend\n' >"$tmp/conf"
	ringd_start 3
	expect_log 3 'v: deleted the ring: it is no longer in '
	succeeds has_no_tunnel 3
}

about[adopts]='ringd adopts a ring from "ringctl up", and is killed and restarted under load'
t_adopts() {
	local h
	must hosts_start 3
	conf 3 log 256K slow block dead 1500
	for h in 1 2 3; do
		succeeds on $h ringctl up "$tmp/conf"
	done
	succeeds ring_closed v 3
	messages_start 3
	ringd_start 1 2 3
	expect_states 1 '1:in 2:in 3:in'
	each_restarts
	dies_and_returns 3
	fast
	all_of 1 2
}

about[differs]='a host with a different order is logged and stays out; the other hosts continue'
t_differs() {
	local other=fifo
	[ "$order" != fifo ] || other=total
	must hosts_start 3
	conf 3 dead 1500
	sed "s/order $order/order $other/" "$tmp/conf" >"$tmp/conf3"
	conf_file=$tmp/conf3 ringd_start 3
	ringd_start 1 2
	expect_log 1 'host 3 has a different "order" setting'
	expect_log 3 'host . has a different "order" setting'
	expect_ring '1 2'
}

about[renumbered]='a ring that runs under another node ID is not managed until it is deleted'
t_renumbered() {
	ringd_form 1
	ringd_kill 1
	rm "$tmp/state1/v.state"
	sed -i 's/node 1 /node 5 /' "$tmp/conf"
	ringd_start 1
	expect_log 1 'cannot change the node ID of a running ring from 1 to 5;'
	refused 1 'is not managed by ringd' ctl 1 host show v
	succeeds on 1 ringctl ring del v
	kill_member HUP ringd1
	eventually 30 in_view 1 5
}

about[relisted]='hosts keep their node IDs when the join list changes, and a new host joins through it'
t_relisted() {
	must hosts_start 3
	conf 0 dead 1500 join 10.9.0.1,10.9.0.2 bootstrap auto
	ringd_start 1 2
	expect_ring '1 2'
	conf 0 dead 1500 join 10.9.0.2
	reload 1 2
	ringd_kill 2
	ringd_start 2 3
	have_met 1 2 3
	equal 'node IDs' '1 2' "$(node_ids 1 2)"
}

about[grows]='a new host waits for a host that has the ring but has not reloaded its configuration'
t_grows() {
	must hosts_start 2
	conf 1 dead 1500
	ringd_start 1
	expect_ring 1
	conf 2 dead 1500
	ringd_start 2
	expect_log 1 'ignoring host 2: it is not in the configuration file'
	expect_log 2 'waiting for host 1, which is running'
	kill_member HUP ringd1
	expect_ring '1 2'
}

about[device]='with "dev" ringd listens only on that device, also after the device is recreated'
t_device() {
	ringd_form 2 dead 1500 dev eth0
	refused 0 10.9.0.2%eth0:7700 on 2 ss -uln
	ip -n sw link del p2
	host_cable 2 | ip -n sw -batch -
	host_address 2
	eventually 30 output_has 10.9.0.2%eth0:7700 on 2 ss -uln
}

variant=", order $order"
run_cases "${@:2}"
