#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Only a process with the ring's key can pose as a host. Run in a guest with the module loaded.
#
#        h1                              h2
#   ringd, ring "v" ==== WireGuard ==== ringd, ring "v"      and the control ring "v.run"
#   impostor ---------- the tunnel ---> host 2 <--- impostor
#
# The impostor runs as nobody with a privileged port. It is told all that netlink tells root.

. "$(dirname "$0")/../lib/ringd.sh"
order=fifo

# A reboot loses the ring and keeps the state file.
lose_ring() {	# HOST
	ringd_kill "$1"
	succeeds on "$1" ringctl ring del v
}

# pose FROM-HOST RING WAY…: tries to become the predecessor of host 2
pose() {
	local user=("${as_nobody[@]}")
	[[ $* != *key* ]] || user=()
	# On one CPU, this priority keeps the ring's thread from accepting the connection.
	[[ $* != *reset* ]] || user=(chrt -f 99)
	on "$1" "${user[@]}" "$here/impostor.py" "$(on 2 ringctl -j ring show "$2")" \
		"$(on 2 ringctl -j view show "$2")" 1 "$tmp/key" "${@:3}" 2>&1 | paste -sd' '
}

# stays_out FROM-HOST RING
stays_out() {
	local ups
	ups=$(of_ring 2 "$2" link_ups)
	equal "$2, from host $1" 'plain: EACCES guess: EKEYREJECTED' "$(pose "$1" "$2" plain guess)"
	equal "links that came up on $2" "$ups" "$(of_ring 2 "$2" link_ups)"
}

plan 8
must hosts_start 2
for h in 1 2; do
	must on $h sysctl -qw net.ipv4.ip_unprivileged_port_start=0
done

conf 2 keyed dead 20000 functions
ringd_start 1
expect_shown v 'auth required' 1
ringd_start 2
expect_shown v 'state connected' 1 2
expect_shown v.run 'state connected' 1 2
expect_shown v 'auth required' 1 2
lacks 'the ring on both hosts' exposed "$(shown 1 v) $(shown 2 v)"
verdict 'key: a ring with a key requires authentication, without waiting for the other hosts'

# The kernel log is rate-limited, so only the counter shows every rejection.
refused=$(of_ring 2 v refused)
equal 'with the key' 'reset: sent key: admitted' "$(pose 2 v reset key)"
equal 'rejected connections' "$refused" "$(of_ring 2 v refused)"
expect_shown v 'state connected' 1 2
verdict 'reset: a connection that ends before it is accepted is not blamed on the key'

stays_out 2 v
stays_out 1 v
verdict 'no-key: a process without the key cannot join, from the same host or through the tunnel'

stays_out 2 v.run
stays_out 1 v.run
verdict 'control-ring: a privileged port does not admit a process to the control ring'

equal 'with the key' 'key: admitted replay: EKEYREJECTED relay: EKEYREJECTED' \
	"$(pose 1 v key replay relay)"
expect_shown v 'state connected' 1 2
verdict 'replay: a recorded handshake fails, and so does one that was made for another connection'

# A host without clients and servers closes direct links at once.
member 2 server ringctl serve v service echo cat
eventually 30 output_has ' echo ' on 2 ringctl service show v
expected='direct-plain: EACCES direct-guess: EKEYREJECTED direct-key: admitted'
equal 'direct links' "$expected direct-replay: EKEYREJECTED direct-relay: EKEYREJECTED" \
	"$(pose 1 v direct-{plain,guess,key,replay,relay})"
kill_member TERM server
verdict 'direct: a direct link needs the key too, and a proof for its own connection'

conf 2 keyed dead 20000
lose_ring 1
lose_ring 2
ringd_start 1
expect_shown v 'auth required' 1
rm -r "$tmp/state2"
ringd_start 2
expect_shown v 'state connected' 1 2
stays_out 1 v
verdict 'restart: a host requires authentication after a reboot, and after the loss of its disk'

lose_ring 1
lose_ring 2
rm -r "$tmp/state1"
conf 2 keyed dead 20000 auth required
ringd_start 1
expect_shown v 'auth required' 1
sed -i "s|key $tmp/key|insecure|" "$tmp/conf"
refused 1 '"auth required" needs "key FILE"' try_reload 1
verdict 'required: "auth required" is accepted, and needs a key'
finish
