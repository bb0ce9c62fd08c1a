# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of lib/netns.sh
#
# Tests of proxies and slow readers on several hosts. Sourced by hosts.sh.

about[relay]='a host without members forwards all messages'
t_relay() {
	ring_start relay 3 slow block
	receivers '1 3' -s 2 -c 500 relay
	sender 1 send1 -s 0 -c 500 relay
	sender 3 send3 -s 1 -c 500 relay
	equal 'members on host 2' 0 "$(of_ring 2 relay members)"
	ended send1 send3 recv1 recv3
	# After a brief link failure, some messages may not have been forwarded yet.
	expect_field 2 relay messages 1000
	expect_field 2 relay log_used 0
}

about[proxy]='the proxy is killed under load: another takes over, all hosts are notified, nothing is lost'
t_proxy() {
	local term
	# A slow host must not be reported as dead.
	ring_start proxy 3 dead 10000 slow block
	watch 2 proxy
	receiver 2 never -s 2 -c 3000 -w proxy
	receiver 2 first -s 2 -c 3000 proxy
	receiver 2 second -s 2 -c 3000 proxy
	receiver 2 later -s 2 -c 3000 proxy
	receiver 3 far -s 2 -c 3000 -e proxy
	equal 'first proxy' "${pid[first]}" "$(of_ring 2 proxy pid)"
	term=$(of_ring 2 proxy term)
	# The senders are throttled until the last proxy is killed.
	sender 1 send1 -s 0 -c 3000 -l 512 -u $((40000 * slower)) -g "$tmp/proxy" proxy
	sender 3 send3 -s 1 -c 3000 -l 512 -u $((40000 * slower)) -g "$tmp/proxy" proxy
	expect_messages 2 proxy 100
	kill_member KILL first
	expect_field 2 proxy pid "${pid[second]}"
	matches 'proxy show' "\"pid\": ?${pid[second]}\\b" "$(on 2 ringctl -j proxy show proxy)"
	equal term $((term + 1)) "$(of_ring 2 proxy term)"
	expect_output monitor2 "proxy member [0-9]+ pid ${pid[second]} term_reason left term $((term + 1)) duration_ms [0-9]+" 10
	expect_output monitor2 "member-leave .*pid ${pid[first]} reason killed" 10
	expect_messages 2 proxy 200
	kill_member KILL second
	expect_field 2 proxy pid "${pid[later]}"
	# Kill the last candidate. The kernel thread continues without a proxy.
	kill_member KILL later
	expect_field 2 proxy pid null
	go_on proxy "$(of_ring 1 proxy messages)" 6000
	ended send1 send3
	received 6000 never far
	# Reason 3 is "killed". The remote host sees each of the three departures once.
	equal 'killed members reported on host 3' 3 "$(grep -cE 'event left node 2 arg [0-9]+ reason 3$' "$tmp/far")"
	equal 'link_ups of host 2' 2 "$(of_ring 2 proxy link_ups)"
}

# booked_to HOST RING FIELD [MEMBER]: prints FIELD of MEMBER, or the sum over all members
booked_to() {
	on "$1" ringctl -j -s member show "$2" | tr '{' '\n' |
		sed -nE "s/.*\"id\": ?${4:-[0-9]+},.*\"$3\": ?([0-9]+).*/\1/p" |
		awk '{ sum += $1 } END { print sum + 0 }'
}

# all_carried HOST RING [_bytes]: prints the messages or bytes that the links sent and received
all_carried() { echo $(($(of_ring "$1" "$2" "sent${3:-}") + $(of_ring "$1" "$2" "received${3:-}"))); }

about[booked]='link traffic is accounted to the proxy of the current term'
t_booked() {
	local first second before
	ring_start booked 3 dead 10000
	# These two receivers keep running, because they wait for a third sender that never starts.
	receiver 2 first -s 3 -c 300 booked
	receiver 2 second -s 3 -c 300 booked
	receiver 3 far -s 2 -c 300 booked
	first=$(of_ring 2 booked member)
	sender 1 send1 -s 0 -c 300 -l 512 booked
	ended send1
	# The log is empty once host 1 knows that all hosts have everything.
	expect_field 1 booked log_used 0
	before=$(all_carried 2 booked)
	[ "$before" -ge 600 ] || bad "300 messages were received and forwarded, but only $before transfers were counted"
	equal 'messages accounted to the first proxy' "$before" "$(booked_to 2 booked carried "$first")"
	equal 'bytes accounted to the first proxy' "$(all_carried 2 booked _bytes)" \
		"$(booked_to 2 booked carried_bytes "$first")"
	# The election picks the second member, which has not been the proxy yet.
	succeeds on 2 ringctl proxy elect booked
	equal proxy "${pid[second]}" "$(of_ring 2 booked pid)"
	equal 'messages of the first proxy after the election' "$before" "$(booked_to 2 booked carried "$first")"
	second=$(of_ring 2 booked member)
	equal 'messages accounted to the second proxy' 0 "$(booked_to 2 booked carried "$second")"
	sender 1 send1b -s 1 -c 300 -l 512 booked
	ended send1b far
	expect_field 1 booked log_used 0
	[ "$(all_carried 2 booked)" -ge $((before + 600)) ] || bad "only $(all_carried 2 booked) transfers were counted in total"
	equal 'messages accounted to the second proxy' $(($(all_carried 2 booked) - before)) \
		"$(booked_to 2 booked carried "$second")"
	equal 'messages accounted to the first proxy' "$before" "$(booked_to 2 booked carried "$first")"
	equal 'all bytes' "$(all_carried 2 booked _bytes)" "$(booked_to 2 booked carried_bytes)"
}

about[block]='slow block: stopped readers block the senders, links stay up, and traffic resumes'
t_block() {
	local h accepted
	ring_start block 3 log 128K slow block dead 10000
	for h in 1 2 3; do
		watch $h block
	done
	receivers '1 2 3' -s 3 -c 1000 -p block
	receiver 2 recv2b -s 3 -c 1000 -p block
	kill_member STOP recv2 recv2b
	sender 1 send1 -s 0 -c 1000 block
	sender 3 send3 -s 1 -c 1000 block
	# A sender with a short timeout reports that the log is full.
	sender 1 hasty -s 2 -c 1000 -m 2000 -t $((3 * slower)) block
	exits 3 hasty
	accepted=$(number_after accepted hasty)
	h=$(of_ring 1 block messages)
	sleep 1
	equal 'messages while the senders are blocked' "$h" "$(of_ring 1 block messages)"
	((h >= 10 && h < 1000)) || bad "$h messages passed before the logs were full"
	for h in 1 2 3; do
		heard $h 'host-away' && bad "host $h reports: $(grep host-away "$tmp/monitor$h")"
		is_closed $h block
	done
	kill_member CONT recv2 recv2b
	ended send1 send3
	# Stop the receivers, which would wait for more messages from the sender that timed out.
	for h in 1 2 3; do
		expect_messages $h block $((2000 + accepted))
	done
	kill_member TERM recv1 recv2 recv2b recv3 2>/dev/null
	for h in recv1 recv2 recv2b recv3; do
		# Its accepted messages arrive too, although the sender has left.
		received $((2000 + accepted)) $h
		equal "positions of $h" "1000,1000,$accepted" "$(number_after next $h)"
	done
}

about[evict]='slow evict: a remote slow reader blocks the senders until it is evicted'
t_evict() {
	local h
	ring_start evict 3 log 128K slow evict 3000 dead 10000
	watch 2 evict
	receiver 1 recv1 -s 1 -c 1500 -e evict
	receiver 2 good -s 1 -c 1500 -e evict
	receiver 2 slow -s 1 -c 1500 evict
	kill_member STOP slow
	sender 1 send1 -s 0 -c 1500 evict
	ended send1
	received 1500 recv1 good
	expect_output monitor2 "member-leave .*pid ${pid[slow]} reason slow" 20
	# Reason 4 is "slow".
	for h in good recv1; do
		equal "eviction events at $h" 1 "$(grep -cE 'event left node 2 arg [0-9]+ reason 4$' "$tmp/$h")"
	done
	equal evicted '0 1 0' "$(of_hosts evict evicted)"
	kill_member CONT slow
	exits 1 slow
	matches 'the slow reader' 'doubled 0 reordered 0 damaged 0 .*: held the log full' "$(result slow)"
}

# With "slow drop", a slow reader misses records and learns how many. A few of them are events.
# The kernel also counts the records that the reader holds at a skip (at most one batch), although
# they may have been read. Sets $missed to the number of missed messages.
missed_some() {	# NAME ALL
	local out got dropped told gaps batch=32
	out=$(result "$1")
	got=$(number_after received "$1") missed=$(number_after lost "$1") dropped=$(number_after dropped "$1")
	matches "$1" ' doubled 0 reordered 0 damaged 0 foreign 0 ' "$out"
	equal "received and lost by $1" "$2" $((${got:-0} + ${missed:-0}))
	read -r told gaps < <(awk '/^event gap node 0 arg / { n += $6; i++ } END { print n + 0, i + 0 }' "$tmp/$1")
	((told - missed >= 0 && told - missed <= 20)) || bad "$1 got gap events for $told records: $out"
	((${dropped:-0} - told >= 0 && dropped - told <= batch * gaps)) ||
		bad "$1 got $gaps gap events for $told records: $out"
}

about[drop]='slow drop: a remote slow reader misses messages, learns how many, and blocks nobody'
t_drop() {
	local name missed
	ring_start drop 3 log 128K slow drop dead 2000
	receiver 1 recv1 -s 1 -c 1500 drop
	receiver 2 good -s 1 -c 1500 drop
	receiver 2 slow -s 1 -c 1500 -t $((6 * slower)) drop
	kill_member STOP slow
	# Send at a rate that the running readers can sustain.
	sender 1 send1 -s 0 -c 1500 -u $((12000 * slower)) drop
	ended send1
	kill_member CONT slow
	wait "${pid[recv1]}" "${pid[good]}" "${pid[slow]}"
	missed_some slow 1500
	[ "$missed" -gt 1000 ] || bad "the slow reader missed only $missed messages"
	# On a busy machine, any reader may be slow for a while.
	for name in recv1 good; do
		missed_some $name 1500
		[ "$missed" -lt 300 ] || bad "$name missed $missed messages: delayed by the slow reader"
	done
}

about[unload]='the module can be unloaded and reloaded'
t_unload() {
	local before
	needs_guest 'the module' || return
	ring_start unload 2
	one_each 2 unload
	# Rings hold no reference to the module, so it unloads while they exist.
	before=$(lsmod | grep -c '^dmring ')
	succeeds rmmod dmring
	equal 'loaded before and after' '1 0' "$before $(lsmod | grep -c '^dmring ')"
	succeeds insmod "${DMRING_MODULE:-$root/kmod/dmring.ko}"
	equal 'rings of host 1' '' "$(on 1 ringctl ring show)"
}
