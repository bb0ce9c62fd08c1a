#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Tests of one file for all hosts: "ringctl up" identifies the host that it runs on. Run in a guest
# with the module loaded.

set -u
. "$(dirname "$0")/../lib/netns.sh"
conf=$tmp/conf

# in_etc HOST COMMAND…: runs with the host's own files in /etc
in_etc() { ip netns exec "h$1" "${@:2}"; }

about[addresses]="three hosts connect with one file"
t_addresses() {
	local i
	must hosts_start 3
	{
		echo "ring fleet scope network insecure"
		for i in 1 2 3; do
			echo "peer fleet node $i addr $(address $i)"
		done
	} >"$conf"
	for i in 1 2 3; do
		equal "up on host $i" "ring fleet: added" "$(on $i ringctl up "$conf" | head -n 1)"
	done
	succeeds ring_closed fleet 3
	for i in 1 2 3; do
		equal "second up on host $i" "nothing to change" "$(on $i ringctl up "$conf")"
		equal "node ID and address of host $i" "$i $(address $i)" "$(of_ring $i fleet node) $(of_ring $i fleet listen)"
	done
	equal "down" "ring fleet: deleted" "$(on 1 ringctl down "$conf")"
}

# Debian's /etc/hosts resolves the host's own name to 127.0.1.1.
about[names]="hosts connect by names, although the own name resolves to loopback"
t_names() {
	local i
	must hosts_start 2
	printf 'peer fleet node %d addr host-%d:7000\n' 1 1 2 2 >"$conf"
	echo "ring fleet scope network insecure" >>"$conf"
	for i in 1 2; do
		mkdir -p "/etc/netns/h$i"
		printf '127.0.0.1 localhost\n127.0.1.1 host-%d\n10.9.0.%d host-%d\n' \
			$i $((3 - i)) $((3 - i)) >"/etc/netns/h$i/hosts"
		succeeds in_etc $i ringctl up "$conf"
	done
	succeeds ring_closed fleet 2
	equal "listen address of host 2" 0.0.0.0:7000 "$(of_ring 2 fleet listen)"
	# The ring stays when /etc/hosts is corrected.
	echo "10.9.0.2 host-2" >>"/etc/netns/h2/hosts"
	sed -i /127.0.1.1/d "/etc/netns/h2/hosts"
	equal "after the correction" "nothing to change" "$(in_etc 2 ringctl up "$conf")"
	rm -r /etc/netns/h[12]
}

about[late]="an address that comes late is waited for"
t_late() {
	must hosts_start 1
	printf 'ring fleet scope network insecure\npeer fleet node 1 addr 10.9.0.77:7000\npeer fleet node 2 addr 10.9.0.2:7000\n' >"$conf"
	refused 1 'conf:1: no peer of ring "fleet".* 10.9.0.77:7000, 10.9.0.2:7000.* 10.9.0.1, fd09::1.*not applied' \
		on 1 ringctl up --dry-run "$conf"
	member 1 up ringctl up "$conf"
	expect_output up 'no peer of ring .*ing for ' 20
	ip -n h1 addr add 10.9.0.77/24 dev eth0
	ended up
	matches "after the address appears" '^ring fleet: added' "$(<"$tmp/up")"
}

# applies VERB OUTPUT PATTERN: the one message on stderr is about the ring "fleet"
applies() {
	equal "$1" "$2" "$(on 1 ringctl "$1" "$conf" 2>"$tmp/errors")"
	matches "$1" "^ringctl: $conf:1: ring \"fleet\" $3" "$(<"$tmp/errors")"
	equal "messages of $1" 1 "$(wc -l <"$tmp/errors")"
}

about[ringd]="rings of ringd are left alone"
t_ringd() {
	local skipped='is skipped.*needs ringd.*systemctl enable --now ringd'
	must hosts_start 1
	printf 'ring fleet scope network key /k\npeer fleet node 1 addr no-host:7000\nring local\n' >"$conf"
	applies up 'ring local: added' "$skipped"
	succeeds on 1 ringctl ring add fleet
	applies up 'nothing to change' "$skipped"
	applies down 'ring local: deleted' 'is not deleted.*ringd manages'
	succeeds on 1 ringctl ring del fleet
}

# selftests/services/ringd/mock replaces ringd.
about[led]="ring show includes ringd's status"
t_led() {
	local led='{"leader":2,"since":1700000000,"why":"host 3 is silent","waits":["host 3 has to come back"],"held":[{"node":3,"until":1700000100}]}'
	must hosts_start 1
	succeeds on 1 ringctl ring add fleet scope network node 1 listen 10.9.0.1:7000 insecure coordinated
	local -x DMRING_RUN_DIR=$tmp TZ=UTC
	matches "without ringd" '"coordinated":true[^}]*"stats":.*"why":"[^"]*","exposed":"[^}]*"}]$' "$(on 1 ringctl -j ring show fleet)"
	echo "{\"hosts\":[{\"node\":3,\"addr\":\"c:1\",\"state\":\"held\",\"until\":1700000100}],${led#\{}" >"$tmp/show"
	spawn mock "$root/selftests/services/ringd/mock" "$tmp"
	must until_true 20 [ -S "$tmp/ringd.sock" ]
	equal "JSON" "$led" "$(on 1 ringctl -j ring show fleet | grep -o '"led":.*' | sed 's/^"led"://; s/}]$//')"
	equal "text" "    led by 2 since 2023-11-14 22:13:20
    last change: host 3 is silent
    waits: host 3 has to come back
    held back: 3 until 2023-11-14 22:15:00" "$(on 1 ringctl ring show fleet | sed -n '/led by/,$p')"
}

run_cases "$@"
