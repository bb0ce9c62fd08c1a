# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of lib/netns.sh
#
# Tests of ring formation, rejected peers and basic traffic. Sourced by hosts.sh and many.sh.

forms() {	# N OPTIONS…
	local h
	ring_start form "$@"
	note "the ring is closed after $SECONDS s"
	for ((h = 1; h <= $1; h++)); do
		is_closed "$h" form
		equal "hosts of host $h" "$1" "$(of_ring "$h" form hosts)"
	done
	one_each "$1" form
}

about[two]='two hosts form a ring, one message from each to all'
t_two() { forms 2 dead 10000; }

about[eight]='eight hosts form a ring, one message from each to all'
t_eight() { forms 8 log 256K dead 10000; }

about[far]='hosts 80 and 150 ms apart form a ring with default settings, and again after a cut of a second'
t_far() {
	local ms link_delay=0
	must hosts_start 2
	for ms in 80 150; do
		succeeds wire set all out delay $ms
		succeeds ring_up far 2
		unplug 2
		sleep 1
		expect_field 1 far state broken
		plug 2
		succeeds ring_closed far 2
		one_each 2 far
		succeeds ring_down far 2
	done
}

about[text]='lines of text arrive on every host as they were sent'
t_text() {
	local h text=$'first line\n\n  third, after an empty one\nlast without end'
	ring_start text 3
	for h in 1 2 3; do
		member $h "recv$h" ringctl recv text count 4 timeout $((60 * slower))
		expect_field $h text members 1
	done
	printf %s "$text" | on 2 ringctl send text || bad 'send failed'
	for h in 1 2 3; do
		ended "recv$h"
		equal "text on host $h" "$text" "$(cat "$tmp/recv$h")"
	done
}

about[ipv6]='links over IPv6'
t_ipv6() {
	local ipv6=yes
	forms 3 dead 10000
	matches 'address of host 2' '^\[fd09::2\]:7000$' "$(of_peer 1 form 2 addr)"
}

about[identify]='with identify every host learns who sent: process, user, node'
t_identify() {
	local h want
	ring_start who 3 identify
	receivers '1 2 3' -s 3 -c 5 -i who
	senders '1 2 3' -c 5 who
	traffic_ends 3 5
	for h in 1 2 3; do
		want="ident sender $((h - 1)) node $h pid ${pid[send$h]} uid 0 gid 0"
		equal "host $h as seen by 1, 2, 3" 3 "$(grep -lFx "$want" "$tmp"/recv[123] | wc -l)"
	done
	equal 'identities on host 1' 3 "$(grep -c '^ident' "$tmp/recv1")"
}

about[bursts]='short messages that share a frame keep their own identities'
t_bursts() {
	local s
	ring_start who 3 identify
	receiver 3 recv3 -s 2 -c 200 -i who
	# Both senders' messages wait in the log, and are then sent together.
	cut_link 1 2 reset
	for s in 0 1; do
		sender 1 "send$s" -s $s -c 200 -l 100 -g "$tmp/gate" -k 2 who
		expect_messages 1 who $((100 * (s + 1)))
	done
	heal_link 1 2
	: >"$tmp/gate.1"
	ended send0 send1 recv3
	for s in 0 1; do
		succeeds grep -qFx "ident sender $s node 1 pid ${pid[send$s]} uid 0 gid 0" "$tmp/recv3"
	done
}

about[loans]='a busy host borrows from idle hosts, which can still send without any reader'
t_loans() {
	ring_start wide 3 slow block dead 10000
	receiver 3 slow -s 1 -c 60 -u 50000 wide
	sender 1 first -s 0 -c 60 -m 65000 -l 65000 wide
	ended first slow
	receiver 3 stopped -s 2 -c 12 wide
	kill_member STOP stopped
	# Its own window holds five of these messages.
	sender 1 borrower -s 0 -c 12 -m 65000 -l 65000 wide
	expect_messages 1 wide 67
	sender 2 lender -s 1 -c 12 -m 100000 -l 100000 wide
	expect_messages 3 wide 69
	kill_member CONT stopped
	ended borrower lender stopped
}

about[big]='messages of 1 MiB, with logs that hold them'
t_big() {
	local h
	# The log holds a window for each of the three hosts, plus one record.
	ring_start big 3 log 8M max 1M slow block
	equal 'largest messages' '1048576 1048576 1048576' "$(of_hosts big max_msg)"
	receivers '1 2 3' -s 2 -c 8 big
	sender 1 send1 -s 0 -c 8 -m 1048552 -l 1048552 big
	sender 3 send3 -s 1 -c 8 -m 1048552 -l 1048552 big
	ended send1 send3
	for h in 1 2 3; do
		received 16 recv$h
		equal "bytes on host $h" $((16 * 1048576)) "$(number_after bytes recv$h)"
	done
}

# The messages wrap around the logs, and wait in the sockets while local senders append theirs.
about[long]='streams of long and short messages stay whole, also across link resets'
t_long() {
	local h
	ring_start long 3 log 4M slow block dead $((10000 * slower))
	receivers '1 2 3' -s 3 -c 200 -t $((60 * slower)) long
	senders '1 2' -c 200 -l 150000 -g "$tmp/long" -k 4 long
	senders 3 -c 200 -l 150 -g "$tmp/long" -k 4 long
	for h in 1 2 3; do
		expect_messages $h long $((150 * h))
		: >"$tmp/long.$h"
		reconnects long $h $((h % 3 + 1))
	done
	traffic_ends 3 200
	none_counted long link_errors
}

about[logs]='the smallest log sets the limits; a log that is too small is rejected'
t_logs() {
	local max
	must hosts_start 3
	succeeds host_ring 1 logs 3 slow block log 64K
	succeeds host_ring 2 logs 3 slow block log 1M
	succeeds host_ring 3 logs 3 slow block log 256K
	succeeds ring_closed logs 3
	max=$(of_ring 1 logs max_msg)
	equal 'largest messages' "$max $max $max" "$(of_hosts logs max_msg)"
	traffic_start 3 300 logs
	traffic_ends 3 300
	succeeds on 1 ringctl ring add small scope network node 1 listen 10.9.0.1:7001 insecure log 64K max 30000
	refused 1 'too small .* 2 hosts' on 1 ringctl peer add small node 2 addr 10.9.0.2:7001
	equal 'hosts after the rejection' 1 "$(of_ring 1 small hosts)"
}

about[lists]='mismatched peer lists are rejected with a reason; the ring forms once they match'
t_lists() {
	must hosts_start 3
	succeeds host_ring 1 lists 3
	succeeds host_ring 2 lists 2
	succeeds host_ring 3 lists 3
	expect_peer 1 lists 2 why 'host 3 .*not of host 2'
	expect_peer 1 lists 2 out '^refused$'
	equal 'state of host 1' forming "$(of_ring 1 lists state)"
	refused 1 'timed out .*forming' on 1 ringctl ring wait lists timeout 0.2
	succeeds on 2 ringctl peer add lists node 3 addr 10.9.0.3:7000
	succeeds ring_closed lists 3
	one_each 3 lists
}

# differs PATTERN RING N OPTIONS…: checks that host 1 rejects a different ring on host 2
differs() {
	local pattern=$1
	shift
	host_ring 2 "$@" || bad 'cannot create the ring on host 2'
	expect_peer 1 here 2 why "$pattern"
	expect_peer 1 here 2 out '^refused$'
	on 2 ringctl ring del "$1"
}

about[differences]='a different name, different settings or a duplicate node ID is rejected with a reason'
t_differences() {
	must hosts_start 3
	succeeds host_ring 1 here 3
	succeeds host_ring 3 here 3
	watch 1 here
	differs 'is on ring ..there' there 3
	differs 'different .*identify' here 3 identify
	expect_output monitor1 'host-refused node 2 reason .*identify' 20
	# A stale host with node ID 1 runs at the address of host 2.
	on 2 ringctl ring add here scope network node 1 listen 10.9.0.2:7000 insecure
	on 2 ringctl peer add here node 2 addr 10.9.0.1:7000
	on 2 ringctl peer add here node 3 addr 10.9.0.3:7000
	expect_peer 1 here 2 why 'connected to itself'
	on 2 ringctl ring del here
	succeeds host_ring 2 here 3
	succeeds ring_closed here 3
}

# Prints the bytes and packets that a host has sent.
host_sent() { ip -n "h$1" -s link show eth0 | awk '/TX:/ { getline; print $1, $2 }'; }

module_log() { if on_daemon; then cat /run/native/logs/*; else dmesg | grep 'dmring: '; fi; }

about[why]='a ring reports why it is not closed, including remote links; names may be non-ASCII'
t_why() {
	local ring=świeca h
	# Disable rate limiting, so that the kernel log has every message.
	on_daemon || echo 0 >/proc/sys/net/core/message_cost
	must hosts_start 4
	succeeds on 1 ringctl ring add $ring scope network node 1 listen 10.9.0.1:7000 insecure
	expect_why 1 $ring 'no peers'
	on 1 ringctl ring del $ring
	succeeds host_ring 1 $ring 4
	expect_why 1 $ring 'host 2: connection refused'
	succeeds host_ring 2 $ring 4
	succeeds host_ring 4 $ring 4
	expect_why 1 $ring 'host 3 to host 4 is down'
	expect_why 2 $ring 'host 3: connection refused'
	succeeds host_ring 3 $ring 4
	succeeds ring_closed $ring 4
	for h in 1 2 3 4; do
		eventually 20 output_is '' ring_why $h $ring
	done
	watch 1 $ring
	ip -n h4 link set eth0 down
	expect_output monitor1 "interrupted reason .*host 4" 20
	# The kernel log escapes non-ASCII characters.
	eventually 20 output_has 'ring .*wieca: connected, 4 hosts' module_log
	eventually 20 output_has 'ring .*wieca: interrupted: .*host 4' module_log
}

about[addresses]='a ring waits for its address, and hosts can change addresses'
t_addresses() {
	must hosts_start 2
	succeeds on 1 ringctl ring add moves scope network node 1 listen 10.9.0.101:7000 insecure
	expect_why 1 moves 'waiting for its address 10.9.0.101:7000'
	succeeds on 1 ringctl peer add moves node 2 addr 10.9.0.2:7000
	succeeds on 2 ringctl ring add moves scope network node 2 listen 0.0.0.0:7000 insecure
	succeeds on 2 ringctl peer add moves node 1 addr 10.9.0.101:7000
	expect_why 1 moves 'waiting for its address'
	ip -n h1 addr add 10.9.0.101/24 dev eth0
	succeeds ring_closed moves 2
	one_each 2 moves
	ip -n h2 addr del 10.9.0.2/24 dev eth0
	ip -n h2 addr add 10.9.0.202/24 dev eth0
	expect_field 1 moves state broken
	succeeds on 1 ringctl peer set moves node 2 addr 10.9.0.202:7000
	succeeds ring_closed moves 2
	matches 'address of host 2' '^10.9.0.202:7000$' "$(of_peer 1 moves 2 addr)"
	one_each 2 moves
}

about[mtu]='the error message points to the MTU when the network drops large packets'
t_mtu() {
	ring_start mtu 2 slow block
	# The switch silently drops packets that exceed its MTU.
	ip -n h1 link set eth0 mtu 9000 gso_max_segs 1
	ip -n h2 link set eth0 mtu 9000 gso_max_segs 1
	receiver 2 recv2 -s 1 -c 1 mtu
	reset_link 1 2
	succeeds ring_closed mtu 2
	sender 1 send1 -s 0 -c 1 -m 30000 -l 30000 mtu
	expect_why 2 mtu 'large packets .*MTU'
	ip -n h1 link set eth0 mtu 1500
	reset_link 1 2
	ended send1 recv2
}

about[idle]='a ring without traffic sends heartbeats, and nothing else'
t_idle() {
	local before after all bytes packets took beat=3000
	ring_start idle 3 dead $((3 * beat))
	sleep 1
	took=$(ms_now)
	read -r bytes before < <(host_sent 2)
	sleep 9
	read -r all after < <(host_sent 2)
	took=$(($(ms_now) - took))
	packets=$(((after - before) * beat / took)) bytes=$(((all - bytes) * beat / took))
	# Expect one heartbeat on each of the two links, five laps of the lease, and their TCP ACKs.
	note "host 2 sent $packets packets and $bytes bytes per heartbeat interval, over $took ms"
	[ $packets -le 20 ] || bad "$((after - before)) packets in $took ms"
	[ $packets -ge 2 ] || bad "only $((after - before)) packets in $took ms"
	[ $bytes -le $((20 * 100)) ] || bad "$bytes bytes per heartbeat interval"
	none_counted idle sent
	equal links '2 2 2' "$(of_hosts idle link_ups)"
}

about[set]='only the changeable options of a running ring can be set'
t_set() {
	ring_start set 2 dead 10000
	watch 1 set
	succeeds on 1 ringctl ring set set slow drop
	succeeds on 1 ringctl ring set set mode 0660 owner 7 group 8
	equal slow drop "$(of_ring 1 set slow)"
	equal owner '7 8 0660' "$(of_ring 1 set owner) $(of_ring 1 set group) $(of_ring 1 set mode)"
	succeeds on 1 ringctl ring set set slow evict 250
	equal 'eviction timeout' 250 "$(of_ring 1 set slow_ms)"
	refused 1 'cannot change "log"' on 1 ringctl ring set set log 2M
	equal log 1048576 "$(of_ring 1 set log)"
	expect_output monitor1 'ring-set' 20
	is_closed 2 set
	is_closed 1 set
	one_each 2 set
}

about[dead]='a longer dead timeout keeps the links, and a shorter one reconnects them'
t_dead() {
	local ups
	ring_start dead 2 dead 10000
	is_closed 1 dead
	ups=$(of_ring 1 dead link_ups)
	succeeds on 1 ringctl ring set dead dead 20000
	is_closed 1 dead
	equal 'after raising' "20000 $ups" "$(of_ring 1 dead dead_ms) $(of_ring 1 dead link_ups)"
	succeeds on 1 ringctl ring set dead dead 9000
	expect_field 1 dead link_ups $((ups + 2))
	is_closed 1 dead
	is_closed 2 dead
	one_each 2 dead
}
