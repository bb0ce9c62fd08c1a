# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of cluster.sh and lib/netns.sh
#
# The test cases of cluster.sh

# dies_and_returns N: the last of N hosts dies and returns; the other hosts continue meanwhile
dies_and_returns() {
	ringd_kill "$1"
	host_dies "$1"
	expect_ring "$(seq -s' ' $(($1 - 1)))"
	must host_start "$1"
	ringd_start "$1"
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
	has_logged 1 'ringd: v: view [0-9]+: hosts 1, 2, 3$' || bad 'the journal has no view'
	heard 1 ' view duration_ms [0-9]+ .*host 3 left' || bad "monitor: $(cat "$tmp/monitor1")"
	[ -z "$test_bad" ] || journals
}

about[secure]='links of a ring with a key are encrypted; a host dies and returns (RINGD_HOSTS=N hosts)'
t_secure() {
	local n=${RINGD_HOSTS:-3} secrecy="key $tmp/key" was new text='the treasure lies under the old oak'
	(umask 077; "$net_root/ctl/ringctl" key >"$tmp/key" 2>/dev/null)
	ringd_form "$n" dead 1500
	member 1 capture1 "$net_root/selftests/net/capture" eth0 "$text"
	until_true 60 grep -q ready "$tmp/capture1" || bad "no capture: $(cat "$tmp/capture1")"
	member 2 heard ringctl recv v count 1 timeout 60
	until_true 20 members_are 2 v 1 || bad 'the receiver is not attached'
	on 1 ringctl send v <<<"$text" || bad 'cannot send'
	until_true 60 grep -qx "$text" "$tmp/heard" || bad "host 2 heard: $(cat "$tmp/heard")"
	until_true 20 grep -q udp "$tmp/capture1" || bad 'no UDP traffic outside the tunnel'
	! grep -E 'tcp|clear' "$tmp/capture1" || bad 'TCP or clear text outside the tunnel'
	dies_and_returns "$n"
	# As in an upgrade of ringd, and then of the module. The tunnel remains.
	was=$(of_ring 1 v view)
	for new in ringd module; do
		succeeds host_cmd 2 drain v timeout 30
		ringd_kill 2
		[ $new = ringd ] || succeeds on 2 ringctl ring del v
		ringd_start 2
		expect_ring "$(seq -s' ' "$n")"
	done
	equal 'views to leave and to come back' $((was + 4)) "$(of_ring 1 v view)"
	[ -z "$test_bad" ] || journals
}

about[clock]='a host needed for quorum reboots with its clock set back; the hosts use different ports'
t_clock() {
	local secrecy="key $tmp/key" port_step=1 was
	(umask 077; ringctl key >"$tmp/key")
	ringd_form 2 dead 1500
	was=$(of_ring 2 v view)
	ringd_kill 1
	host_dies 1
	date -s '1 hour ago' >/dev/null
	must host_start 1
	ringd_start 1
	expect_ring '1 2'
	date -s '1 hour' >/dev/null
	equal 'view of host 2' $((was + 1)) "$(of_ring 2 v view)"
	[ -z "$test_bad" ] || journals
}

# ms_for RING N COUNT: sets ms, the time for COUNT messages from host 1 to reach the other hosts
ms_for() {
	local h begin
	for ((h = 2; h <= $2; h++)); do
		receiver $h "$1$h" -s 1 -c "$3" -t 60 "$1"
	done
	begin=$(ms_now)
	sender 1 "$1" -s 0 -c "$3" -m 1000 -l 1000 -t 60 "$1"
	for ((h = 2; h <= $2; h++)); do
		ended "$1$h"
		matches "$1 on host $h" " received $3 lost 0 " "$(result "$1$h")"
	done
	ms=$(($(ms_now) - begin))
	ended "$1"
}

about[cost]='the same messages through an encrypted and an insecure ring (RINGD_HOSTS=N hosts)'
t_cost() {
	local n=${RINGD_HOSTS:-3} secrecy="key $tmp/key" ms encrypted_ms count
	count=$((n * n * 625 / 4))
	(umask 077; ringctl key >"$tmp/key" 2>/dev/null)
	conf "$n"
	sed 's/^\(ring\|peer\) v/\1 w/; s/:7700/:7800/; s/key [^ ]*/insecure/' "$tmp/conf" >"$tmp/more"
	cat "$tmp/more" >>"$tmp/conf"
	must hosts_start "$n"
	# shellcheck disable=SC2046 # numbers
	ringd_start $(seq "$n")
	expect_ring "$(seq -s' ' "$n")"
	until_true 30 state_is 1 w closed || bad "ring w: $(on 1 ringctl ring show w)"
	ms_for v "$n" $count
	encrypted_ms=$ms
	ms_for w "$n" $count
	note "$count messages of 1000 bytes to $n hosts: encrypted $encrypted_ms ms, insecure $ms ms"
	[ -z "$test_bad" ] || journals
}

# key_step PATTERN KEY…: each host in turn reloads a key file with these keys, and logs PATTERN
key_step() {
	local h pattern=$1
	shift
	(umask 077; printf '%s\n' "$@" >"$tmp/key")
	for h in 1 2 3; do
		succeeds on $h "$net_root/services/ringd/ringd" -r -d "$tmp/state$h"
		has_logged $h "v: $pattern\$" || bad "host $h: $(cat "$tmp/ringd$h")"
		# Continue when the links are up again.
		until_true 10 state_is $h v closed
	done
}

about[rekey]='key rotation under load loses nothing; a host with the old key is not admitted'
t_rekey() {
	local secrecy="key $tmp/key" h old new was
	old=$(ringctl key) new=$(ringctl key)
	(umask 077; echo "$old" >"$tmp/key")
	ringd_form 3 log 256K slow block dead 1500
	was=$(of_ring 1 v view)
	messages_start 3
	key_step 'added a second key' "$old" "$new"
	key_step 'switched to the new key; the old key is still valid' "$new" "$old"
	key_step 'removed the second key' "$new"
	note "the ring was interrupted $(cat "$tmp"/monitor? | grep -c broken) times"
	fast
	all_of 1 2 3
	for h in 1 2 3; do
		equal "view of host $h" "$was" "$(of_ring $h v view)"
		equal "sequence on host $h" "$(sequence 1)" "$(sequence $h)"
	done
	ringd_kill 3
	host_dies 3
	must host_start 3
	(umask 077; echo "$old" >"$tmp/key")
	ringd_start 3
	until_true 30 has_logged 1 'host 3 uses an unknown key' || bad 'host 1 does not log the unknown key'
	until_true 30 has_logged 3 'waiting for host' || bad 'host 3 does not wait for a quorum'
	expect_ring '1 2'
	[ -z "$test_bad" ] || journals
}
sequence() { result "recv$1" | sed -nE 's/.* turns [0-9]+ sequence ([0-9a-f]+) .*/\1/p'; }

# is_ring_of N: host 1 has a closed ring of N hosts, which implies that all are in the same view
is_ring_of() {
	local shown_json
	shown_json=$(on 1 ringctl -j ring show v 2>/dev/null)
	[[ $shown_json =~ \"hosts\":\ ?$1, && $shown_json =~ \"state\":\ ?\"closed ]]
}

# await_ring_of N BEGIN: waits for a ring of N hosts, and notes the time since BEGIN
await_ring_of() {
	until_true 90 is_ring_of "$1" || bad "no ring of $1: $(on 1 ringctl ring show v 2>&1)"
	note "$1 hosts: a ring after $(($(ms_now) - $2)) ms, in view $(of_ring 1 v view)"
}

# Hosts 4 to 6 are the majority. All hosts lose their rings, and the listed hosts stay down.
unlisted_return() {
	local h
	succeeds host_cmd 3 drain v timeout 30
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
	# and one packet backlog.
	echo 16384 | tee /proc/sys/net/ipv4/neigh/default/gc_thresh{3,2,1} \
		/proc/sys/net/core/netdev_max_backlog >/dev/null
	must hosts_start "$n"
	echo "ring v scope network order $order insecure dead 1500 join 10.9.0.1,10.9.0.2,10.9.0.3" \
		>"$tmp/conf"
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
	[ -z "$test_bad" ] || journals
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
		until_true 40 is_with "$h" "$@" ||
			bad "host $h is not in a ring of $*: $(on "$h" ringctl view show v 2>&1); $(tail -n 3 "$tmp/ringd$h")"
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
	local secrecy="key $tmp/key"
	must hosts_start 4
	(umask 077; for f in key key4; do "$net_root/ctl/ringctl" key >"$tmp/$f"; done) 2>/dev/null
	conf 0 announce dead 1500
	sed "s|$tmp/key|&4|" "$tmp/conf" >"$tmp/conf4"
	unplug 3
	ringd_start 1 2 3
	file=$tmp/conf4 ringd_start 4
	have_met 1 2
	have_met 3
	plug 3
	have_met 1 2 3
	ringd_kill 2
	host_dies 2
	copy_node_id 1 2
	must host_start 2
	ringd_start 2
	until_true 20 has_logged 2 'random node ID [0-9]+ is in use by another host' || bad "$(cat "$tmp/ringd2")"
	have_met 1 2 3
	have_met 4
	[ -z "$test_bad" ] || journals
}

# each_restarts: each ringd is killed and restarted, without a view change
each_restarts() {
	local h was
	was=$(of_ring 1 v view)
	for h in 1 2 3 1 2 3; do
		ringd_kill $h
		nap 0.$((RANDOM % 9))
		ringd_start $h
		until_true 10 grep -q 'view' "$tmp/ringd$h" || bad "no view: $(cat "$tmp/ringd$h")"
		# Let it hear the other hosts before the next one is killed.
		nap 1
	done
	expect_ring '1 2 3'
	equal 'view of host 1' "$was" "$(of_ring 1 v view)"
}

about[parts]='with "partition continue" both partitions continue, and merge when they reconnect'
t_parts() {
	local order=fifo h
	ringd_form 3 partition continue
	for h in 1 3; do
		member $h "heard$h" ringctl recv v
		until_true 20 members_are $h v 1 || bad "no receiver is attached on host $h"
	done
	unplug 3
	expect_ring '1 2'
	expect_ring 3
	on 2 ringctl send v <<<'with 1' || bad 'hosts 1 and 2 cannot send'
	on 3 ringctl send v <<<'alone' || bad 'host 3 cannot send'
	until_true 20 grep -qx 'with 1' "$tmp/heard1" || bad 'host 1 does not hear host 2'
	until_true 20 grep -qx 'alone' "$tmp/heard3" || bad 'host 3 does not hear itself'
	plug 3
	expect_ring '1 2 3'
	for h in 1 3; do
		on $h ringctl send v <<<"again $h" || bad "host $h cannot send"
	done
	for h in 1 3; do
		until_true 20 grep -qx 'again 1' "$tmp/heard$h" || bad "host $h: no message of host 1"
		until_true 20 grep -qx 'again 3' "$tmp/heard$h" || bad "host $h: no message of host 3"
	done
	equal 'heard on host 1' 'with 1' "$(grep -xE 'with 1|alone' "$tmp/heard1")"
	equal 'heard on host 3' 'alone' "$(grep -xE 'with 1|alone' "$tmp/heard3")"
	[ -z "$test_bad" ] || journals
}

about[power]='all hosts lose power at once, and form the ring again afterwards'
t_power() {
	local h
	ringd_form 3
	for h in 1 2 3; do
		ringd_kill $h
		host_dies $h
	done
	for h in 1 2 3; do
		must host_start $h
		ringd_start $h
	done
	expect_ring '1 2 3'
	messages_start 3
	fast
	all_of 1 2 3
	[ -z "$test_bad" ] || journals
}

has_tunnel() { ip -n "h$1" link show dmr-v >/dev/null 2>&1; }	# HOST

about[file]='reloads that add and remove hosts, change options and remove rings'
t_file() {
	local h
	ringd_form 2 slow block
	echo 'ring m mode 0666' >>"$tmp/conf"
	echo 'peer v node 3 addr 10.9.0.3:7700' >>"$tmp/conf"
	sed -i 's/slow block/slow drop/' "$tmp/conf"
	reload 1 2
	until_true 10 has_logged 1 'slow block → drop' || bad "$(cat "$tmp/ringd1")"
	equal 'slow on host 2' drop "$(of_ring 2 v slow)"
	succeeds on 1 ringctl ring wait m timeout 10
	must host_start 3
	hosts=3
	ringd_start 3
	expect_ring '1 2 3'
	# An option that cannot change is logged, and the ring continues.
	sed -i 's/slow drop/slow drop log 2M/' "$tmp/conf"
	reload 1
	until_true 10 has_logged 1 'cannot change log 1048576 → 2097152' || bad "$(cat "$tmp/ringd1")"
	equal 'state of host 1' closed "$(of_ring 1 v state)"
	ip -n h1 addr add 10.9.0.11/24 dev eth0
	sed -i 's/10.9.0.1:/10.9.0.11:/' "$tmp/conf"
	refused 1 'cannot change the address of a running ring' on 1 "$net_root/services/ringd/ringd" -r -d "$tmp/state1"
	shown 1 1 10.9.0.1:7700 || bad "$(host_cmd 1 show v)"
	# An invalid file changes nothing.
	echo 'ring m order' >"$tmp/bad"
	cp "$tmp/conf" "$tmp/good"
	cat "$tmp/bad" >>"$tmp/conf"
	reload 1
	until_true 10 has_logged 1 'conf:6:' || bad "$(cat "$tmp/ringd1")"
	# Remove both rings from host 1.
	sed 's/ log 2M//; /^peer/d; s/^ring v.*/ring other/; /ring m/d' "$tmp/good" >"$tmp/conf"
	reload 1
	until_true 30 has_no_ring 1 v || bad 'ring v is still there'
	refused 1 'there is no ring' on 1 ringctl ring show m
	succeeds on 1 ringctl ring show other
	expect_ring '2 3'
	# Drain all remaining hosts at once.
	host_cmd 2 drain v timeout 30 >"$tmp/drained" 2>&1 &
	succeeds host_cmd 3 drain v timeout 30
	wait $! || bad "$(cat "$tmp/drained")"
	# A restarted ringd does not move a running ring into a tunnel either.
	ringctl key >"$tmp/key"
	sed "s|insecure|key $tmp/key|" "$tmp/good" >"$tmp/conf"
	ringd_kill 2
	ringd_start 2
	until_true 30 has_logged 2 'cannot change the tunnel of a running ring' || bad "$(cat "$tmp/ringd2")"
	! has_tunnel 2 || bad 'host 2 has created a tunnel'
	[ -z "$test_bad" ] || journals
}

about[deleted]='a ring that is deleted outside ringd is recreated'
t_deleted() {
	ringd_form 2
	succeeds on 1 ringctl ring del v
	until_true 10 has_logged 1 'the ring was deleted outside ringd; recreating it' || bad "$(cat "$tmp/ringd1")"
	expect_ring '1 2'
	[ -z "$test_bad" ] || journals
}

about[drain]='the operator drains one host and removes another'
t_drain() {
	ringd_form 3
	until_true 10 states_are 1 '1:in 2:in 3:in' || bad "states: $(states 1)"
	succeeds host_cmd 3 drain v timeout 30
	expect_ring '1 2'
	until_true 10 states_are 2 '1:in 2:in 3:out' || bad "states: $(states 2)"
	until_true 10 has_logged 1 'view 3: hosts 1, 2$' || bad "$(cat "$tmp/ringd1")"
	ringd_kill 3
	ringd_start 3
	expect_ring '1 2 3'
	refused 1 'cannot remove host 3: it is still running' host_cmd 1 remove v node 3
	refused 1 'no host 4' host_cmd 1 remove v node 4
	# Two of three hosts, then one of two. The last host waits until the other one is removed.
	ringd_kill 3
	host_dies 3
	expect_ring '1 2'
	ringd_kill 1
	host_dies 1
	until_true 30 has_logged 2 'no quorum for view .*: waiting for host 1' || bad "$(cat "$tmp/ringd2")"
	until_true 10 states_are 2 '1:away 2:in 3:away' || bad "states: $(states 2)"
	succeeds host_cmd 2 remove v node 1
	expect_ring 2
	succeeds host_cmd 2 drain v timeout 30
	in_view 2 2 || bad "the last host: $(on 2 ringctl view show v)"
	[ -z "$test_bad" ] || journals
}

about[stable]='a drained host stays until the other hosts have its messages'
t_stable() {
	ringd_form 2 dead 60000
	member 1 heard ringctl recv v count 1 timeout 60
	until_true 20 members_are 1 v 1 || bad 'the receiver is not attached'
	on 1 nft 'table inet cut2 { chain in { type filter hook input priority 0; meta l4proto tcp drop; }; }'
	member 2 last sh -c 'echo last words | ringctl send v'
	until_true 20 has_sent 2 || bad "nothing is sent: $(on 2 ringctl -j view show v)"
	refused 1 'timed out' host_cmd 2 drain v timeout 1
	heal_link 2 1
	expect_ring 1
	until_true 20 grep -qx 'last words' "$tmp/heard" || bad 'its message is lost'
	[ -z "$test_bad" ] || journals
}
has_sent() { on "$1" ringctl -j view show v | grep -qE '"(seq|have)": ?[1-9]'; }

# ms_to_view: the time on host 1 from the first broken link to the next view
ms_to_view() {
	awk '/ broken/ && !at { at = $1 } / view / && at { printf "%d", ($1 - at) * 1000; exit }' \
		"$tmp/monitor1"
}

about[backlog]='a drained host stays until the messages of a sender that has exited are delivered'
t_backlog() {
	local accepted
	ringd_form 2 log 64K slow block
	receiver 1 recv1 -p -s 1 -c 100000 -t 300 v
	kill_member STOP recv1
	sender 2 send2 -s 0 -c 100000 -m 100 -l 100 -t 1 v
	wait "${pid[send2]}"
	accepted=$(accepted send2 | sed -E 's/.*accepted ([0-9]+).*/\1/')
	refused 1 'timed out' host_cmd 2 drain v timeout 1
	kill_member CONT recv1
	expect_ring 1
	receiver_ends 1
	matches 'received messages' " received $accepted " "$(result recv1)"
	[ -z "$test_bad" ] || journals
}

is_in_or_held() { seen=$(states 1) && [[ $seen =~ 3:(in|held) ]]; }

about[flaps]='a flapping host is damped, and ringctl shows it as held'
t_flaps() {
	local round seen
	ringd_form 3 dead 1000
	watch 1 v
	# Damping starts with the third departure. A busy machine may miss the shorter delays.
	for round in 1 2 3 4 5 6; do
		unplug 3
		expect_ring '1 2'
		plug 3
		until_true 30 is_in_or_held || bad "states: $seen"
		[[ $seen = *held ]] && break
		expect_ring '1 2 3'
	done
	equal "states in round $round" '1:in 2:in 3:held' "$seen"
	note "a view without it $(ms_to_view) ms after the ring broke"
	expect_ring '1 2 3'
	[ -z "$test_bad" ] || journals
}

about[disk]='a host with a full disk cannot vote, and is excluded until it has free space'
t_disk() {
	mkdir "$tmp/state1"
	must mount -t tmpfs -o size=64k none "$tmp/state1"
	ringd_form 3
	head -c 1M /dev/zero >"$tmp/state1/full" 2>/dev/null
	ringd_kill 3
	host_dies 3
	# Host 2 has no quorum without the vote of host 1.
	until_true 30 has_logged 1 "v: cannot write $tmp/state1/v.state: No space left on device; this host cannot vote\$" ||
		bad 'host 1 does not log the full disk'
	! state_is 2 v closed || bad 'host 2 goes on without a quorum'
	must host_start 3
	ringd_start 3
	expect_ring '2 3'
	rm "$tmp/state1/full"
	expect_ring '1 2 3'
	[ -z "$test_bad" ] || journals
	ringd_kill 1
	umount "$tmp/state1"
}

# restart_with_state HOST FILE PATTERN [LOGGER]: restarts HOST with this state file; LOGGER or HOST logs PATTERN
restart_with_state() {
	ringd_kill "$1" 2>/dev/null
	cp "$2" "$tmp/state$1/v.state"
	ringd_start "$1"
	until_true 10 has_logged "${4:-$1}" "$3" || bad "host ${4:-$1} does not log '$3'"
}

about[memory]='a second ringd; state files that are truncated, of another ring, or from a backup'
t_memory() {
	local ringd=$net_root/services/ringd/ringd
	ringd_form 3
	refused 1 "state directory $tmp/state1 is in use by another ringd" on 1 "$ringd" -c "$tmp/conf" -d "$tmp/state1"
	member 1 second "$ringd" -c "$tmp/conf" -d "$tmp/state0"
	until_true 10 grep -q 'v: cannot bind UDP port 7700: .* another ringd' "$tmp/second" || bad "$(cat "$tmp/second")"
	kill_member KILL second
	cp "$tmp/state3/v.state" "$tmp/old"
	succeeds host_cmd 1 drain v node 2 timeout 30
	expect_ring '1 3'
	host_dies 3
	must host_start 3
	head -c 150 "$tmp/old" >"$tmp/torn"
	restart_with_state 3 "$tmp/torn" "v: $tmp/state3/v.state is truncated; "
	sed '1s/ v / w /' "$tmp/old" >"$tmp/other"
	restart_with_state 3 "$tmp/other" "v: $tmp/state3/v.state belongs to another ring, \"w\""
	restart_with_state 3 "$tmp/old" 'host 3 has an outdated state file' 1
	ringd_kill 2
	ringd_start 2
	expect_ring '1 2 3'
	[ -z "$test_bad" ] || journals
}

about[moves]='a reload changes the address of a host without a view change; the host is then removed'
t_moves() {
	local secrecy="key $tmp/key" was h
	(umask 077; ringctl key >"$tmp/key")
	ringd_form 3 dead 1500
	was=$(of_ring 1 v view)
	# A different prefix length, so that this address survives deleting the other one
	ip -n h3 addr add 10.9.0.33/16 dev eth0
	sed -i 's/10.9.0.3:/10.9.0.33:/' "$tmp/conf"
	for h in 3 1 2; do
		succeeds on $h "$net_root/services/ringd/ringd" -r -d "$tmp/state$h"
	done
	ip -n h3 addr del 10.9.0.3/24 dev eth0
	until_true 20 state_is 3 v closed || bad "the ring is $(of_ring 3 v state)"
	expect_ring '1 2 3'
	equal 'view of host 1' "$was" "$(of_ring 1 v view)"
	until_true 10 shown 1 3 10.9.0.33:7700 || bad "$(host_cmd 1 show v)"
	# Delete the tunnel device.
	ip -n h1 link del dmr-v
	until_true 10 has_logged 1 'tunnel device dmr-v was deleted; recreating it' || bad 'the deletion is not logged'
	expect_ring '1 2 3'
	sed -i 's/node 3 .*/node 4 addr nowhere.invalid:7700/' "$tmp/conf"
	reload 1 2
	expect_ring '1 2'
	until_true 30 has_logged 1 'conf:4: cannot resolve "nowhere.invalid:7700"' || bad 'the name is not logged'
	ringd_kill 3
	echo 'ring other' >"$tmp/conf"
	ringd_start 3
	until_true 30 has_logged 3 'v: deleted the ring: it is no longer in ' || bad 'host 3 keeps the ring'
	! has_tunnel 3 || bad 'host 3 keeps the tunnel'
	[ -z "$test_bad" ] || journals
}
shown() { host_cmd "$1" show v | grep -q " $2 .*$3"; }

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
	until_true 30 states_are 1 '1:in 2:in 3:in' || bad "states: $(states 1)"
	each_restarts
	dies_and_returns 3
	fast
	all_of 1 2
	[ -z "$test_bad" ] || journals
}

about[differs]='a host with a different order is logged and stays out; the other hosts continue'
t_differs() {
	local other=fifo
	[ "$order" != fifo ] || other=total
	must hosts_start 3
	conf 3 dead 1500
	sed "s/order $order/order $other/" "$tmp/conf" >"$tmp/conf3"
	file=$tmp/conf3 ringd_start 3
	ringd_start 1 2
	until_true 30 has_logged 1 'host 3 has a different "order" setting' || bad 'host 1 does not log the mismatch'
	until_true 30 has_logged 3 'host . has a different "order" setting' || bad 'host 3 does not log the mismatch'
	expect_ring '1 2'
	[ -z "$test_bad" ] || journals
}

about[renumbered]='a ring that runs under another node ID is not managed until it is deleted'
t_renumbered() {
	ringd_form 1
	ringd_kill 1
	rm "$tmp/state1/v.state"
	sed -i 's/node 1 /node 5 /' "$tmp/conf"
	ringd_start 1
	until_true 30 has_logged 1 'cannot change the node ID of a running ring from 1 to 5;' || bad 'the mismatch is not logged'
	refused 1 'is not managed by ringd' host_cmd 1 show v
	succeeds on 1 ringctl ring del v
	reload 1
	until_true 30 in_view 1 5 || bad "$(on 1 ringctl view show v 2>&1)"
	[ -z "$test_bad" ] || journals
}

about[relisted]='hosts keep their node IDs when the join list changes, and a new host joins through it'
t_relisted() {
	local h
	must hosts_start 3
	conf 0 dead 1500 join 10.9.0.1,10.9.0.2
	ringd_start 1 2
	expect_ring '1 2'
	conf 0 dead 1500 join 10.9.0.2
	for h in 1 2; do
		succeeds on $h "$net_root/services/ringd/ringd" -r -d "$tmp/state$h"
	done
	ringd_kill 2
	ringd_start 2 3
	have_met 1 2 3
	equal 'node IDs' '1 2' "$(node_ids 1 2)"
	[ -z "$test_bad" ] || journals
}

about[grows]='a new host waits for a host that has the ring but has not reloaded its configuration'
t_grows() {
	must hosts_start 2
	conf 1 dead 1500
	ringd_start 1
	expect_ring 1
	conf 2 dead 1500
	ringd_start 2
	until_true 30 has_logged 1 'ignoring host 2: it is not in the configuration file' || bad 'host 1 does not log host 2'
	until_true 30 has_logged 2 'waiting for host 1, which is running' || bad 'host 2 does not wait'
	reload 1
	expect_ring '1 2'
	[ -z "$test_bad" ] || journals
}

is_bound() { on "$1" ss -uln | has_line "10.9.0.$1%$2:7700"; }	# HOST DEVICE

about[device]='with "dev" ringd listens only on that device, also after the device is recreated'
t_device() {
	ringd_form 2 dead 1500 dev eth0
	is_bound 2 eth0 || bad "$(on 2 ss -uln)"
	ip -n sw link del p2
	host_wire 2 | ip -n sw -batch -
	host_address 2
	until_true 30 is_bound 2 eth0 || bad "$(on 2 ss -uln)"
	[ -z "$test_bad" ] || journals
}
