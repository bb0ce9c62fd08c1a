# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034 # variables for the scripts that source this file
#
# Helpers that model hosts as network namespaces. Sourced by bash scripts that run as root,
# in the repository: in a guest with the module loaded, or through selftests/harness/native/run. There, each
# host has its own dmring-host.
#
#    h1            h2            h3            hN        each a namespace
#   eth0          eth0          eth0          eth0       10.9.0.i/24, fd09::i/64
#     |             |             |             |
#    p1            p2            p3            pN
#   +-+-------------+-------------+-------------+-+
#   |                 br0                         |      namespace "sw"
#   +---------------------------------------------+
#
# Node i is host i; its ring listens on port 7000. The ring goes 1 -> 2 -> ... -> N -> 1.
#
# If $link_delay is set, selftests/harness/wire replaces the bridge, with that one-way delay in ms.

# shellcheck source=selftests/lib/ktap.sh
. "${BASH_SOURCE[0]%/*}/ktap.sh"
# shellcheck source=selftests/lib/testbed.sh
. "${BASH_SOURCE[0]%/*}/testbed.sh"
fixtures=$root/selftests/net/fixtures
workload=$root/selftests/net/workload/workload
link_delay=${DMRING_LINK_DELAY:-}
hosts=0			# number of hosts
declare -A daemon_of=()	# the process ID of each host's dmring-host
export PATH=$root/ctl:$PATH

# --- hosts ---

on() {	# on HOST COMMAND…
	local -a cmd
	in_host "$@"
	"${cmd[@]}"
}

# in_host HOST COMMAND…: sets $cmd to run COMMAND on HOST. ringctl enters the namespace itself,
# which saves an exec. nsenter avoids the mount namespace that "ip netns exec" creates.
in_host() {
	local host=$1
	shift
	if [ "$1" = ringctl ]; then
		cmd=(ringctl -n "h$host" "${@:2}")
	else
		cmd=(nsenter --net="/run/netns/h$host" "$@")
	fi
}

# wire ARGUMENT…: see "wire --help". For example: wire set 3 both loss 10
wire() { nsenter --net=/run/netns/sw "$root/selftests/harness/wire/wire" "$@"; }

has_wire=''

switch_start() {
	has_wire=${link_delay:+yes}
	if [ -n "$has_wire" ]; then
		wire start "$link_delay"
	else
		bridge_commands | ip -n sw -batch -
	fi
}

hosts_start() {	# hosts_start N
	local i
	hosts=$1
	defer hosts_stop
	{
		echo "netns add sw"
		for ((i = 1; i <= hosts; i++)); do
			echo "netns add h$i"
		done
	} | ip -batch - || return
	switch_start || return
	for ((i = 1; i <= hosts; i++)); do
		host_cable $i
	done | ip -n sw -batch - || return
	for ((i = 1; i <= hosts; i++)); do
		host_address $i && daemon_start $i || return
	done
}

# daemon_start HOST: an earlier daemon of that host ends, also one in a deleted namespace.
daemon_start() {
	on_daemon || return 0
	daemon_stop "$1"
	on "$1" "$root/selftests/harness/native/daemon" && daemon_of[$1]=$(daemon_in "h$1")
}

daemon_in() {	# NAMESPACE
	local p
	for p in $(ip netns pids "$1"); do
		[ ! -e "/run/native/logs/$p" ] || echo "$p"
	done
}

# daemon_stop HOST…: a daemon must not have ended by itself, and must end now
daemon_stop() {
	local h
	for h; do
		[ -n "${daemon_of[$h]:-}" ] || continue
		! has_exited "${daemon_of[$h]}" || bad "the dmring-host of host $h has died"
		kill -TERM "${daemon_of[$h]}"
	done
	for h; do
		[ -z "${daemon_of[$h]:-}" ] || until_true 60 has_exited "${daemon_of[$h]}" ||
			bad "the dmring-host of host $h does not end"
		unset "daemon_of[$h]"
	done
}

host_cable() { cable_commands "$1" "h$1" "$has_wire"; }

host_address() {	# HOST [N]
	address_commands "10.9.0.${2:-$1}/24" "fd09::${2:-$1}/64" | ip -n "h$1" -batch -
}

# host_readdress HOST N: replaces the host's addresses with 10.9.0.N and fd09::N
host_readdress() {
	ip -n "h$1" addr flush dev eth0 scope global || return
	host_address "$1" "$2"
}

# host_start HOST: restarts a failed host
host_start() {
	ip netns add "h$1" && host_cable "$1" | ip -n sw -batch - && host_address "$1" &&
		daemon_start "$1"
}

hosts_stop() {
	local i
	[ $hosts != 0 ] || return 0
	daemon_stop "${!daemon_of[@]}"
	[ -z "$has_wire" ] || wire stop || bad 'the network emulator has died'
	{
		echo "netns del sw"
		for ((i = 1; i <= hosts; i++)); do
			echo "netns del h$i"
		done
	} | ip -force -batch - 2>/dev/null
	hosts=0
}

# host_dies HOST: deletes the namespace while its processes are running, then kills them
host_dies() {
	local pids name
	pids=$(ip netns pids "h$1")
	ip netns del "h$1"
	ip -n sw link del "p$1"	# it may have been deleted with the namespace
	# shellcheck disable=SC2086 # a list of words
	[ -z "$pids" ] || kill -KILL $pids
	unset "daemon_of[$1]"
	for name in "${!pid[@]}"; do
		! has_line "^${pid[$name]}\$" <<<"$pids" || { wait "${pid[$name]}"; unset "pid[$name]"; }
	done
} 2>/dev/null

# rings_delete: deletes the rings outside the hosts' namespaces
rings_delete() {
	local word name
	while read -r word name _; do
		[ "$word" != ring ] || succeeds ringctl ring del "$name"
	done < <(ringctl ring show)
}

# users: prints the number of references to the module, or of connections (state 03) to the daemon
users() {
	if on_daemon; then
		grep -c " 03 .* $DMRING_HOST\$" /proc/net/unix
	else
		echo "$(</sys/module/dmring/refcnt)"
	fi
}

unused() { [ "$(users)" = 0 ]; }

# teardown: cleans up after a case, and checks that the module is unused
teardown() {
	rings_delete
	cleanup
	until_true 30 unused || bad "the module is still in use: $(users)"
}

# --- rings ---

# ring_up RING N OPTIONS…: creates the ring on hosts 1..N, and waits until it is closed
ring_up() {
	local ring=$1 n=$2 i
	shift 2
	for ((i = 1; i <= n; i++)); do
		host_ring "$i" "$ring" "$n" "$@" || return
	done
	ring_closed "$ring" "$n"
}

# host_ring HOST RING N OPTIONS…: creates the ring and its peers on one host
host_ring() {
	local i=$1 ring=$2 n=$3 j
	shift 3
	{
		echo "ring $ring scope network node $i listen $(address "$i") insecure $(small_log "$@")"
		for ((j = 1; j <= n; j++)); do
			[ "$j" = "$i" ] || echo "peer $ring node $j addr $(address "$j")"
		done
		echo end
	} >"$tmp/conf$i"
	on "$i" ringctl up "$tmp/conf$i"
}

# small_log OPTIONS…: adds "log 1M" unless there is a log. Many hosts share one guest's memory, and
# tests fill the log.
small_log() { [[ " $* " = *" log "* ]] && echo "$*" || echo "log 1M $*"; }

address() {
	[ -z "${ipv6:-}" ] && echo "10.9.0.$1:7000" || echo "[fd09::$1]:7000"
}

ring_closed() {	# RING N [SECONDS]
	local i
	for ((i = 1; i <= $2; i++)); do
		on "$i" ringctl ring wait "$1" timeout $((${3:-20} * slower)) || return
	done
}

ring_down() {	# RING N
	local i
	for ((i = 1; i <= $2; i++)); do
		on "$i" ringctl ring del "$1" || return
	done
}

# of_ring HOST RING FIELD: prints a field of "ring show", including the statistics
of_ring() { value_of "$3" "$(on "$1" ringctl -j -s ring show "$2")"; }

# of_peer HOST RING NODE FIELD: prints a field of "peer show"
of_peer() {
	local all value='("([^"\\]|\\.)*|[0-9]+)'
	all=$(on "$1" ringctl -j -s peer show "$2")
	if [[ $all =~ \"node\":\ ?$3,([^}]*) && ${BASH_REMATCH[1]} =~ \"$4\":\ ?$value ]]; then
		echo "${BASH_REMATCH[1]#\"}"
	fi
}

# members_are HOST RING N
members_are() { [ "$(of_ring "$1" "$2" members)" = "$3" ]; }

# state_is HOST RING STATE
state_is() { [ "$(of_ring "$1" "$2" state)" = "$3" ]; }

# is_closed HOST RING: waits, because a stalled guest may break a link briefly
is_closed() {
	until_true 20 state_is "$1" "$2" closed || bad "host $1: the ring is $(of_ring "$1" "$2" state)"
}

# --- members ---

# member HOST NAME COMMAND…: like "spawn", on HOST
member() {
	local -a cmd
	in_host "$1" "${@:3}"
	spawn "$2" "${cmd[@]}"
}

# go_on NAME PASSED ALL: ends the senders' throttling ("workload send -u US -g $tmp/NAME").
# Fails if all messages have already passed.
go_on() {
	note "$2 of $3 messages had passed"
	[ "$2" -lt "$3" ] || bad 'the senders finished too early: the test is inconclusive'
	: >"$tmp/$1.go"
}

# receiver HOST NAME OPTIONS… RING: starts a receiver and waits until it is attached
receiver() {
	local host=$1 name=$2
	shift 2
	member "$host" "$name" "$workload" recv "$@"
	until_true 30 grep -q attached "$tmp/$name" || bad "$name did not attach: $(cat "$tmp/$name")"
}

sender() {	# HOST NAME OPTIONS… RING
	local host=$1 name=$2
	shift 2
	member "$host" "$name" "$workload" send "$@"
}

# subscribed PID: tests whether PID has joined a generic netlink (16) multicast group in its netns
subscribed() {
	local protocol port groups
	! on_daemon || { is_polling "$1"; return; }
	while read -r _ protocol port groups _; do
		[ "$protocol $port" != "16 $1" ] || [ $((16#$groups)) = 0 ] || return 0
	done 2>/dev/null <"/proc/$1/net/netlink"
	return 1
}

# is_polling PID: tests whether PID sleeps in poll() or ppoll(). The daemon's groups are not visible
# from outside, but ringctl polls after it has joined one.
is_polling() {
	local number
	{ read -r number _ <"/proc/$1/syscall"; } 2>/dev/null &&
		[[ $HOSTTYPE,$number =~ ^(x86_64,(7|271)|aarch64,73)$ ]]
}

# is_monitoring PID: tests whether "ringctl monitor" waits for events. Before it has subscribed, it
# also polls for the daemon's replies, but with a timeout.
is_monitoring() {
	local timeout
	subscribed "$1" && { read -r _ _ _ timeout _ <"/proc/$1/syscall"; } 2>/dev/null &&
		is_polling "$1" && [[ $timeout =~ ^0x(f{8,}|0)$ ]]
}

# watch HOST [RING]: starts "ringctl monitor", and waits until it subscribes; output: $tmp/monitorHOST
watch() {
	member "$1" "monitor$1" ringctl monitor "${@:2}"
	until_true 30 is_monitoring "${pid[monitor$1]}" ||
		bad "the monitor on host $1 did not subscribe: $(cat "$tmp/monitor$1")"
}

# heard HOST PATTERN: tests whether the monitor has printed a matching line
heard() { has_line "$2" <"$tmp/monitor$1"; }

# --- cuts; each can be undone ---

# Blocks all traffic between two hosts, silently or with TCP resets
cut_link() {	# A B [reset]
	local rule=drop
	[ "${3:-}" != reset ] || rule="meta l4proto tcp reject with tcp reset"
	on "$2" nft -f - <<-EOT
		table inet cut$1 {
			chain in { type filter hook input priority 0; ip saddr 10.9.0.$1 $rule; }
			chain out { type filter hook output priority 0; ip daddr 10.9.0.$1 $rule; }
		}
	EOT
}

# drop_input HOST MATCH [TAG]: HOST drops the packets that nft's MATCH selects, until
# "heal_link TAG HOST". The default TAG is 0.
drop_input() {
	on "$1" nft "table inet cut${3:-0} { chain in { type filter hook input priority 0; $2 drop; }; }" ||
		bad "host $1 cannot drop '$2'"
}

# cut_one_way A B: blocks traffic from A to B only
cut_one_way() { drop_input "$2" "ip saddr 10.9.0.$1" "$1"; }

heal_link() {	# A B
	on "$2" nft delete table inet "cut$1"
}

unplug() { ip -n sw link set "p$1" down; }
plug() { ip -n sw link set "p$1" up; }

# Like unplug and plug, but the carrier stays up. After a lost carrier, the bridge needs a second
# to forward again.
isolate() {
	if [ -n "$has_wire" ]; then
		wire set "$1" both loss 100
	else
		ip -n sw link set "p$1" nomaster
	fi
}

reconnect() {
	if [ -n "$has_wire" ]; then
		wire set "$1" both loss 0
	else
		ip -n sw link set "p$1" master br0
	fi
}

# Resets the connections between A and B; new connections are allowed
reset_link() {	# A B
	on "$1" ss -K -t dst "10.9.0.$2" >/dev/null
}
