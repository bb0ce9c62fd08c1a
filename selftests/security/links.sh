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

here=$(dirname "$(readlink -f "$0")")
# shellcheck source=../lib/netns.sh
. "$here/../lib/netns.sh"
ringd=$net_root/services/ringd/ringd

configure() {	# OPTIONS…
	cat >"$tmp/conf" <<-CONF
		ring v scope network key $tmp/key dead 20000 $*
		peer v node 1 addr 10.9.0.1:7700
		peer v node 2 addr 10.9.0.2:7700
	CONF
}

start() { member "$1" "ringd$1" "$ringd" -c "$tmp/conf" -d "$tmp/state$1"; }

reload() {	# HOST OPTIONS…
	configure "${@:2}"
	succeeds on "$1" "$ringd" -r -d "$tmp/state$1"
}

# A reboot loses the ring and keeps the state file.
lose_ring() {	# HOST
	kill_member KILL "ringd$1"
	succeeds on "$1" ringctl ring del v
}

shown() { DMRING_RUN_DIR=$tmp/state$1 on "$1" ringctl ring show v 2>&1; }	# HOST
shows() { shown "$1" | has_line "$2"; }	# HOST PATTERN
expect_shown() { until_true 30 shows "$@" || bad "host $1 does not show /$2/: $(shown "$1")"; }

expect_closed() {	# RING
	local h
	for h in 1 2; do
		until_true 60 state_is $h "$1" closed 2>/dev/null || bad "host $h: $(cat "$tmp/ringd$h")"
	done
}

# pose FROM-HOST RING WAY…: tries to become the predecessor of host 2
pose() {
	local user=(setpriv --reuid nobody --regid nogroup --clear-groups)
	[[ $* != *key* ]] || user=()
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
(umask 077; ringctl key >"$tmp/key")

configure functions
start 1
expect_shown 1 '^ +exposed: '
expect_shown 1 'waiting for host 2, which is down, not upgraded'
start 2
expect_closed v
expect_closed v.run
for h in 1 2; do
	expect_shown $h 'auth required'
	! shows $h exposed || bad "host $h: $(shown $h)"
done
verdict 'exposed-until-all-can: ringctl warns until every host can authenticate'

stays_out 2 v
stays_out 1 v
verdict 'no-key: a process without the key cannot join, from the same host or through the tunnel'

stays_out 2 v.run
stays_out 1 v.run
verdict 'control-ring: a privileged port does not admit a process to the control ring'

equal 'with the key' 'key: admitted replay: EKEYREJECTED relay: EKEYREJECTED' \
	"$(pose 1 v key replay relay)"
expect_closed v
verdict 'replay: a recorded handshake fails, and so does one that was made for another connection'

# A host without clients and servers closes direct links at once.
member 2 server ringctl serve v service echo cat
serves() { on 2 ringctl service show v | has_line ' echo '; }
until_true 30 serves || bad "no server: $(cat "$tmp/server")"
expected='direct-plain: EACCES direct-guess: EKEYREJECTED direct-key: admitted'
equal 'direct links' "$expected direct-replay: EKEYREJECTED direct-relay: EKEYREJECTED" \
	"$(pose 1 v direct-{plain,guess,key,replay,relay})"
kill_member TERM server
verdict 'direct: a direct link needs the key too, and a proof for its own connection'

configure
lose_ring 1
lose_ring 2
start 1
expect_shown 1 'auth required'
rm -r "$tmp/state2"
start 2
expect_closed v
stays_out 1 v
verdict 'restart: a host requires authentication after a reboot, and after the loss of its disk'

reload 2 auth optional
expect_shown 2 '^ +exposed: '
expect_shown 2 'dmring.conf has "auth optional"'
equal 'with "auth optional"' 'plain: admitted' "$(pose 2 v plain)"
# Host 1 still requires it, so host 2 must authenticate when it reconnects.
on 2 ss -K -t >/dev/null
expect_closed v
reload 2
expect_shown 2 'auth required'
expect_closed v
stays_out 2 v
verdict 'optional: "auth optional" admits unauthenticated hosts until it is removed'

lose_ring 1
lose_ring 2
rm -r "$tmp/state1"
configure auth required
start 1
expect_shown 1 'auth required'
sed -i "s|key $tmp/key|insecure|" "$tmp/conf"
refused 1 '"auth required" needs "key FILE"' on 1 "$ringd" -r -d "$tmp/state1"
verdict 'required: "auth required" does not wait for the other hosts, and needs a key'
jobs_stop 2>/dev/null
finish
