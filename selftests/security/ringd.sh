#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# ringd against other local users and against the network. Runs in a guest with the module loaded.
#
#   root, nobody ---> control socket --- ringd on h1 ======= ringd on h2
#                     key, configuration     10.9.0.1   |    10.9.0.2
#                     and state files                   nftables rewrites sources, drops fragments

. "$(dirname "$0")/../lib/ringd.sh"

order=fifo
unset DMRING_RUN_DIR

# rejects PATTERN [OPTION]: ringd does not start. One that does is stopped.
rejects() { refused 1 "$1" on 1 timeout 10 "$ringd" -c "$tmp/conf" -d "$tmp/state1" "${@:2}"; }

stop() {	# HOST…: stops ringd, and deletes its rings and its state
	local h ring
	ringd_kill "$@"
	for h; do
		for ring in $(on "$h" ringctl ring show | awk '/^ring / { print $2 }'); do
			on "$h" ringctl ring del "$ring"
		done
		rm -rf "$tmp/state$h"
	done
}

keyless() {
	local line='ring v scope network node 1 listen 10.7.0.1:7700 dev wg0'
	ip -n h1 -batch - <<<$'link add wg0 up type wireguard\naddr add 10.7.0.1/24 dev wg0'
	echo "$line functions" >"$tmp/conf"
	rejects 'conf:1: "functions" without a key .* add "key FILE", or "insecure"' -R
	verdict 'functions-need-key: "dev" alone is rejected with "functions"'

	echo "$line" >"$tmp/conf"
	ringd_start 1
	expect_ring 1
	expect_log 1 'v: warning: the ring has no key'
	matches status 'not authenticated: the ring has no key' "$(ctl 1 ring show v)"
	echo "$line key $tmp/key" >"$tmp/conf"
	reload 1
	lacks status 'has no key' "$(ctl 1 ring show v)"
	stop 1
	verdict 'keyless-warns: "dev" alone works, with a warning in the log and the status'
}

key_files() {
	local k=$tmp/keys name port=7710
	mkdir -p "$k"/{sticky,home,group,volume,admins}
	for name in writable foreign {home,group,volume,admins}/key; do
		cp -p "$tmp/key" "$k/$name"
	done
	chmod 660 "$k/writable"
	ln -s "$tmp/key" "$k/sticky/link"
	chown -h 65534 "$k"/{foreign,home,sticky/link}
	chgrp 65534 "$k/group"
	chmod 1777 "$k/sticky"
	chmod 775 "$k"/{group,admins}
	chmod 777 "$k/volume"
	mount -o bind,ro "$k/volume" "$k/volume"
	for name in writable foreign sticky/link {home,group,volume,admins}/key; do
		echo "ring ${name%/*} scope network node 1 listen 10.9.0.1:$((port++)) insecure key $k/$name"
	done >"$tmp/conf"
	ringd_start 1
	expect_log 1 ': volume: view '
	expect_log 1 ': admins: view '
	for name in "writable: .*chmod go-w $k/writable" "foreign: .*chown 0 $k/foreign" \
		"sticky: .*chown -h 0 $k/sticky/link" "home: .*chown 0 $k/home" "group: .*chmod go-w $k/group"; do
		expect_log 1 ": $name\""
		refused 1 'no ring' on 1 ringctl ring show "${name%%:*}"
	done
	stop 1
	umount "$k/volume"
	verdict 'key-file: a key that another user can change or replace is rejected'

	echo "ring v scope network node 1 listen 0.0.0.0:7700 insecure key $k/home/key" >"$k/home/conf"
	chown 65534:65534 "$k"/home/*
	member 1 ringd1 "${as_nobody[@]}" unshare -Urn "$ringd" -c "$k/home/conf" -d "$k/home/state"
	expect_log 1 ': v: view '
	lacks 'the log' 'not safe' "$(<"$tmp/ringd1")"
	ringd_kill 1
	verdict "own-files: a user's own files are accepted in a user namespace"
}

what_runs_as_root() {
	local d=$tmp/dmring/functions.d
	conf 1 functions
	chmod 666 "$tmp/conf"
	rejects "configuration file .* run \"chmod go-w $tmp/conf\"" -R
	rejects "configuration file .* run \"chmod go-w $tmp/conf\"" -F
	chmod 644 "$tmp/conf"
	chown 65534 "$tmp/state1"
	rejects "state directory .* run \"chown 0 $tmp/state1\"" -F
	install -o 65534 /dev/null "$tmp/state1/v.run.db"
	chown 0 "$tmp/state1"
	rejects "database .* run \"chown 0 $tmp/state1/v.run.db\"" -F
	rm -r "$tmp/state1"
	mkdir -m 755 "$tmp/state1"
	mkdir -p "$d"
	echo "run v f user root -- touch $tmp/ran" >"$d/f.conf"
	chown 65534 "$d/f.conf"
	ringd_start 1
	expect_log 1 "f.conf is not safe: .* run \"chown 0 $d/f.conf\""
	chown 0 "$d/f.conf"
	chmod 777 "$d"
	kill_member HUP ringd1
	expect_log 1 "functions.d is not safe: .* run \"chmod go-w $d\""
	[ ! -e "$tmp/ran" ] || bad 'the command has run'
	verdict 'root-files: functions need a configuration and a state that only root can change'
}

# Continues with the ringd of what_runs_as_root
control_socket() {
	local out
	local -x DMRING_RUN_DIR=$tmp/state1
	matches 'an ordinary ring' '^v +1 +10.9.0.1:7700' "$(on 1 "${as_nobody[@]}" ringctl host show v)"
	matches 'root' '^v.run +1 +10.9.0.1:7700' "$(on 1 ringctl host show v.run)"
	refused 1 'permission denied' on 1 "${as_nobody[@]}" ringctl host show v.run
	refused 1 '"drain" requires root' on 1 "${as_nobody[@]}" ringctl host drain v
	refused 1 '"remove" requires root' on 1 "${as_nobody[@]}" ringctl host remove v node 2
	refused 1 '"reload" requires root' on 1 "${as_nobody[@]}" "$ringd" -r
	verdict 'socket-permissions: other users change nothing, and do not see the control ring'

	conf 1
	printf 'ring late scope network insecure\npeer late node 1 addr 10.9.0.99:7800\n' >>"$tmp/conf"
	chmod 666 "$tmp/conf"
	out=$(on 1 "$here/../services/ringd/bad-clients" "$tmp/state1/ringd.sock" "${pid[ringd1]}" \
		reload displace queue linger impostor 2>&1)
	expect_log 1 'warning: configuration file .* is not safe'
	chmod 644 "$tmp/conf"
	verdict 'config-warns: without functions, an unsafe configuration file gets a warning'
	matches "root's reload" '^reload: \{\}$' "$out"
	matches 'idle connections' '^displace: v v$' "$out"
	verdict "socket-displace: a user's connections close no other user's"
	matches 'a full queue' '^queue: connected 0$' "$out"
	matches 'a lingering socket' '^linger: v v$' "$out"
	verdict 'socket-starve: a user cannot make root wait'
	matches 'ringctl' "^impostor: .*is not root's ringd: process [0-9]+ of user 65534" "$out"
	verdict "socket-impostor: ringctl does not talk to another user's socket"
	stop 1
}

network() {
	local h
	conf 2
	# Each report lists these hosts until the first view. They have no route.
	for ((h = 3; h <= 128; h++)); do
		echo "peer v node $h addr 10.8.0.$h:7700"
	done >>"$tmp/conf"
	for h in 1 2; do
		ip -n h$h link set eth0 mtu 1280
		on $h nft 'table ip small { chain in { type filter hook prerouting priority -500; ip frag-off & 0x3fff != 0 drop; }; }'
	done
	ringd_start 1 2
	for h in 1 2; do
		eventually 20 output_has "^v +$((3 - h)) .* joins" ctl $h host show v
	done
	stop 1 2
	verdict 'fragments: the reports of a ring of 128 hosts arrive where IP fragments are dropped'

	conf 2 dead 5000
	ringd_start 1 2
	expect_ring '1 2'
	on 2 nft 'table ip copy { chain out { type filter hook postrouting priority 0; udp dport 7700 counter ip saddr set 10.9.0.66; }; }'
	eventually 30 output_has 'packets ([3-9]|[0-9]{2})' on 2 nft list table ip copy
	matches 'address of host 2' ' 2 +10.9.0.2:7700 +in' "$(ctl 1 host show v)"
	matches "the kernel's address" '^10.9.0.2:7700$' "$(of_peer 1 v 2 addr)"
	stop 1 2
	verdict 'source-address: datagrams from another address do not redirect a host'
}

plan 12
chmod 755 "$tmp"
set_keys "$(ringctl key)"
must hosts_start 2
keyless
key_files
what_runs_as_root
control_socket
network
finish
