# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of lib/netns.sh
#
# Tests of rings that are bound to a network device, such as WireGuard. Sourced by hosts.sh.
#
#    h1                                h2
#   wg0  10.77.0.1, fd77::1 -------- wg0  10.77.0.2, fd77::2     the ring, port 7000
#     |                                |
#   eth0 10.9.0.1 == udp 17000 ====== eth0 10.9.0.2              what a capture sees

# tunnel_start HOST PEER…: creates wg0 on HOST; reuses existing keys
tunnel_start() {
	local i=$1 j
	for j; do
		[ -e "$tmp/key$j" ] || wg genkey >"$tmp/key$j" 2>/dev/null
	done
	on "$i" ip link add wg0 type wireguard || return
	on "$i" wg set wg0 listen-port 17000 private-key "$tmp/key$i" || return
	for j in "${@:2}"; do
		on "$i" wg set wg0 peer "$(wg pubkey <"$tmp/key$j")" endpoint "10.9.0.$j:17000" \
			allowed-ips "10.77.0.$j/32,fd77::$j/128" || return
	done
	tunnel_address "$i"
}

tunnel_address() {
	ip -n "h$1" -batch - <<-EOT
		addr add 10.77.0.$1/24 dev wg0
		addr add fd77::$1/64 dev wg0 nodad
		link set wg0 up
	EOT
}

# capture TEXT: starts a packet capture on eth0 of host 1, and waits until it is ready
capture() {
	member 1 capture "$here/capture" eth0 "$1"
	expect_output capture ready
}

tunnels_start() {
	must tunnel_start 1 2
	must tunnel_start 2 1
}

# bound_ring ADDRESS OPTIONS…: creates the ring on both hosts; %d in ADDRESS stands for the node ID
bound_ring() {
	local h
	for h in 1 2; do
		succeeds on $h ringctl ring add bound scope network node $h listen "${1/\%d/$h}" dead 1500 \
			slow block "${@:2}"
		succeeds on $h ringctl peer add bound node $((3 - h)) addr "${1/\%d/$((3 - h))}"
	done
}

# say_and_hear TEXT: sends TEXT from host 1, and checks that host 2 receives it
say_and_hear() {
	member 2 heard ringctl recv bound count 1 timeout $((60 * slower))
	expect_field 2 bound members 1
	on 1 ringctl send bound <<<"$1" || bad "cannot send the message"
	ended heard
	equal 'message on host 2' "$1" "$(cat "$tmp/heard")"
}

about[tunnel]='messages arrive over WireGuard, and are not readable outside the tunnel'
t_tunnel() {
	local text='the treasure lies under the old oak'
	must hosts_start 2
	tunnels_start
	bound_ring '[fd77::%d]:7000' dev wg0
	must ring_closed bound 2
	equal device wg0 "$(of_ring 1 bound dev)"
	equal insecure false "$(of_ring 1 bound insecure)"
	capture "$text"
	say_and_hear "$text"
	expect_output capture udp 20
	lacks 'packets outside the tunnel' 'tcp|clear' "$(sort -u "$tmp/capture")"
	# Control: without the tunnel, the capture must see the text.
	succeeds ring_down bound 2
	bound_ring 10.9.0.%d:7000 insecure
	must ring_closed bound 2
	say_and_hear "$text"
	expect_output capture 'tcp clear' 20
}

# away COMMAND…: runs COMMAND to remove wg0 from host 2. Adds an unencrypted device with the same
# index and address, which the ring must not use.
away() {
	local index
	index=$(ip -n h2 -o link show wg0 | cut -d: -f1)
	succeeds on 2 "$@"
	succeeds on 2 ip link add link eth0 name other index "$index" address 02:00:00:00:00:77 type macvlan
	succeeds on 2 ip addr add 10.77.0.2/24 dev other
	succeeds on 2 ip link set other up
	expect_why 2 bound 'waiting for .*"wg0"'
	expect_field 1 bound state broken
	# Allow time for connection attempts.
	sleep 1.5
	succeeds on 2 ip link del other
}

about[goes]='the device is deleted and re-created under load: nothing is lost or takes another route'
t_goes() {
	must hosts_start 2
	tunnels_start
	bound_ring 10.77.0.%d:7000 dev wg0
	must ring_closed bound 2
	capture drng
	traffic_start 2 1000 bound -l 512 -u $((100000 * slower)) -g "$tmp/bound"
	expect_messages 1 bound 30
	away ip link del wg0
	# A device with the right name must also encrypt.
	succeeds on 2 ip link add wg0 type dummy
	expect_why 2 bound 'does not encrypt [(]type dummy'
	succeeds on 2 ip link del wg0
	must tunnel_start 2 1
	must ring_closed bound 2 30
	expect_more 1 bound messages 5
	away ip link set wg0 netns h1 name guest
	succeeds on 1 ip link set guest netns h2 name wg0
	tunnel_address 2
	must ring_closed bound 2 30
	go_on bound "$(of_ring 1 bound messages)" 2000
	traffic_ends 2 1000
	lacks 'packets outside the tunnel' tcp "$(sort -u "$tmp/capture")"
}

about[rtnl]='the command that removes the device holds RTNL, so a worker aborts the sockets instead'
t_rtnl() {
	local tracing=/sys/kernel/tracing
	[ -e $tracing/kprobe_events ] || { test_skip='this kernel has no kprobes'; return; }
	must hosts_start 2
	tunnels_start
	bound_ring 10.77.0.%d:7000 dev wg0
	must ring_closed bound 2
	echo 'p:abort tcp_abort' >$tracing/kprobe_events
	echo 1 >$tracing/events/kprobes/abort/enable
	succeeds on 2 ip link del wg0
	eventually 30 grep -q 'kworker.* abort:' $tracing/trace
	lacks 'the callers of tcp_abort()' ' ip-[0-9]+ ' "$(<$tracing/trace)"
	echo 0 >$tracing/events/kprobes/abort/enable
	: >$tracing/kprobe_events
}

about[waits]='a ring waits for its device, and can move to another device'
t_waits() {
	local h
	must hosts_start 2
	bound_ring 10.77.0.%d:7000 dev wg0
	expect_why 1 bound 'waiting for .*"wg0"'
	tunnels_start
	must ring_closed bound 2 30
	# A renamed device counts as a different one until the ring is set to the new name.
	for h in 1 2; do
		succeeds ip -n h$h link set wg0 down
		succeeds ip -n h$h link set wg0 name wg1
		succeeds ip -n h$h link set wg1 up
	done
	expect_why 1 bound 'waiting for .*"wg0"'
	succeeds on 1 ringctl ring set bound dev wg1
	succeeds on 2 ringctl ring set bound dev wg1
	must ring_closed bound 2 30
	equal device wg1 "$(of_ring 1 bound dev)"
	say_and_hear 'over the other one'
	refused 1 'set "dev" to a WireGuard device' on 1 ringctl ring set bound dev ''
	refused 1 'device "eth0" does not encrypt' on 1 ringctl ring set bound dev eth0
	equal device wg1 "$(of_ring 1 bound dev)"
	is_closed 1 bound
}

about[plain]='unencrypted devices are rejected with a reason, unless the ring is insecure'
t_plain() {
	local add='ringctl ring add bound scope network node 1 listen 10.9.0.1:7000'
	must hosts_start 2
	succeeds on 1 ip link add dum0 type dummy
	# shellcheck disable=SC2086 # word splitting is intended
	{
		refused 1 '"dum0" does not encrypt [(]type dummy' on 1 $add dev dum0
		refused 1 'device "eth0" does not encrypt [(]type veth[)]' on 1 $add dev eth0
		refused 1 'device "lo" does not encrypt [(]type none[)]' on 1 $add dev lo
		refused 1 '"encrypt tls": the kernel module has no TLS' on 1 $add encrypt tls
		refused 1 'set "dev" to a WireGuard device' on 1 $add
		refused 1 'at most 15 bytes' on 1 $add dev a123456789b12345
		refused 1 'no slash' on 1 $add dev a/b
	}
	# The scope of the address must not bypass the device.
	refused 1 'not assigned' on 1 ringctl ring add bound scope network node 1 listen '[fe80::1%eth0]:7000' insecure dev dum0
	refused 1 '"dev" requires scope network' on 1 ringctl ring add bound dev eth0
	bound_ring 10.9.0.%d:7000 insecure dev eth0
	must ring_closed bound 2
	say_and_hear 'in the clear'
	# No traffic from other hosts arrives on this device.
	succeeds on 1 ringctl ring set bound dev dum0
	expect_field 2 bound state broken
	succeeds on 1 ringctl ring set bound dev ''
	must ring_closed bound 2
	equal device '' "$(of_ring 1 bound dev)"
}
