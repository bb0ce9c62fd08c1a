# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
#
# Sourced by bench/guest. start_NAME N sets up an alternative on one host (N = 1) or on
# the hosts of "bridged N". The servers run until the guest shuts down.

servers=${DMRING_CACHE:-/var/cache/dmring}/peers/usr
dir=/run/bench

address() {
	if [ "$1" = 1 ]; then echo 127.0.0.1; else echo "10.9.1.$2"; fi
}

# serve N HOST NAME COMMAND…
serve() {
	local on=()
	[ "$1" = 1 ] || on=(ip netns exec "bench-$2")
	: >"$dir/$3.log"
	"${on[@]}" "${@:4}" >>"$dir/$3.log" 2>&1 &
}

eventually() {
	local end=$((SECONDS + 60))
	until "$@"; do
		((SECONDS < end)) || { echo "bench/guest: timed out waiting for: $*" >&2; return 1; }
		sleep 0.2
	done
}

# wait_for_log NAME PATTERN
wait_for_log() {
	eventually grep -qi "$2" "$dir/$1.log" || { cat "$dir/$1.log" >&2; return 1; }
}

start_iceoryx() {
	[ "$1" = 1 ] || return 0
	serve 1 1 roudi iox-roudi --monitoring-mode off
	wait_for_log roudi 'ready for clients'
}

# No persistence, and slow subscribers are not disconnected.
start_redis() {
	serve "$1" 1 redis "$servers/bin/redis-server" --bind "$(address "$1" 1)" --protected-mode no \
		--unixsocket $dir/redis --save '' --hz 1 --client-output-buffer-limit 'pubsub 0 0 0'
	wait_for_log redis 'ready to accept'
}

start_nats() {
	printf '%s\n' "listen: \"$(address "$1" 1):4222\"" 'max_pending: 512MB' 'write_deadline: "60s"' >$dir/nats.conf
	serve "$1" 1 nats "$servers/sbin/nats-server" -c $dir/nats.conf
	wait_for_log nats 'server is ready'
}

tipc_links_up() {
	[ "$(ip netns exec "bench-$1" tipc link list | grep -c 'eth0: up')" = "$2" ]
}

start_tipc() {
	local i
	modprobe tipc || return
	[ "$1" != 1 ] || return 0
	for ((i = 1; i <= $1; i++)); do
		ip netns exec bench-$i tipc bearer enable media eth device eth0 &&
			ip netns exec bench-$i tipc bearer set tolerance 30000 media eth device eth0 || return
	done
	for ((i = 1; i <= $1; i++)); do
		eventually tipc_links_up $i $(($1 - 1)) || return
	done
}

# start_peers N ARGUMENT…: starts only the servers that are named, because idle ones use CPU time
start_peers() {
	local peer
	mkdir -p $dir && ulimit -n 16384 -q unlimited || return
	# a Unix socket rejects messages larger than its buffer
	sysctl -q net.core.wmem_default=$((2 << 20)) net.core.{w,r}mem_max=$((8 << 20)) || return
	for peer in iceoryx redis nats tipc; do
		[[ $* != *[=,]$peer* ]] || "start_$peer" "$1" || return
	done
}
