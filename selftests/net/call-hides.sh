# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of call-tests.sh and lib/netns.sh
#
# Tests of sender anonymity and "identify" in RPC between hosts. Sourced by call-tests.sh.

# answer_of HOST OPTIONS…: records what a client on host 3 sees of a reply from a server on HOST
answer_of() {
	calls_ring "${@:2}"
	server "$1" serve serve r look
	part 3 "look$1" look r look "$tmp/areas$1"
	ended "look$1"
	kill_member KILL serve
	must ring_down r 3
}

# message_of HOST OPTIONS…: records what a server on host 3 sees of a message and a one-way request
# from HOST, and what netlink reports
message_of() {
	calls_ring "${@:2}"
	server 3 "look$1" see r look "$tmp/areas$1"
	part "$1" tell tell r look
	expect_output "look$1" ' areas$'
	[ "${2:-}" = identify ] || netlink_tells "$1"
	stops tell "look$1"
	must ring_down r 3
}

# netlink_tells HOST: records netlink's output on host 3, without and with privileges. Masks the
# values that vary: incarnations, TCP's timing, the receiver's process ID and its time as the proxy.
netlink_tells() {
	# shellcheck disable=SC2016 # for sh
	local show='for what in "ring show" "member show" "service show" "peer show" "proxy show" "view show" status
		do ringctl -j -s $what r || echo "$what: status $?"
		done'
	on 3 "${as_nobody[@]}" --bounding-set=-all sh -c "$show" >"$tmp/netlink$1"
	on 3 ringctl -j -s peer show r >"$tmp/admin$1"
	matches 'the link counter without privileges' '"carried":null' "$(grep rtt_us "$tmp/netlink$1")"
	sed -E -i 's/"(incarnation|pid|since_ms|served_ms|rtt_us|retransmits)": ?"?[0-9a-f]+"?/"\1":0/g' \
		"$tmp/netlink$1" "$tmp/admin$1"
	# Heartbeats alone would make this counter differ.
	sed -E -i 's/"carried":[0-9]+//g' "$tmp/admin$1"
}

# both_seen FUNCTION OPTIONS…: runs FUNCTION for hosts 1 and 2 until each has had a ring with the
# same layout of the log, and leaves that pair of results for an exact comparison. The layout depends
# on when the links come up. security/anonymity tests that it does not depend on the sender.
both_seen() {
	local try host runs kept
	runs=$(mktemp -d -p "$tmp")

	for ((try = 0; try <= 32; try++)); do
		host=$((1 + try % 2))
		"$1" $host "${@:2}"

		kept=$runs/$(grep ^events "$tmp/look$host" | cksum)
		must mkdir -p "$kept"
		must find "$tmp" -maxdepth 1 -regex ".*/\(look\|areas\|netlink\|admin\)$host" \
			-exec cp -t "$kept" {} +
		if [ -e "$kept/look$((3 - host))" ]; then
			note "found two rings with the same layout among $((try + 1))"
			must cp "$kept"/* "$tmp"
			return
		fi
	done
	bad 'the rings never formed with the same events'
}

# alike NAME: tests whether the files NAME1 and NAME2 are identical
alike() { cmp -s "$tmp/${1}1" "$tmp/${1}2"; }

# hides FUNCTION: checks that the source host is hidden by default, and visible with identify
hides() {
	must hosts_start 3
	both_seen "$1"
	alike areas || bad "the areas differ: $(cmp -l "$tmp/areas1" "$tmp/areas2" | head | xargs)"
	note "$(result look1), after $(grep ^events "$tmp/look1")"
	"${@:2}"
	both_seen "$1" identify
	alike areas && bad 'with identify, the areas do not differ by source'
	matches 'identity of host 1' '^from node 1 uid 0 gid 0 pid' "$(cat "$tmp/look1")"
	matches 'identity of host 2' '^from node 2 uid 0 gid 0 pid' "$(cat "$tmp/look2")"
}

about[replies]='a reply does not reveal its host, except with identify'
t_replies() { needs_guest "the device's mappings" && hides answer_of; }

about[seen]='messages, requests and netlink do not reveal the sending host, except with identify'
t_seen() { needs_guest "the device's mappings" && hides message_of netlink_hides; }

# netlink_hides: only privileged output may differ by host. That difference validates the test.
netlink_hides() {
	local what
	alike netlink || bad "netlink reveals the host: $(diff "$tmp/netlink1" "$tmp/netlink2")"
	for what in name comm members addr stable term quorum; do
		matches 'netlink output' "\"$what\":" "$(<"$tmp/netlink1")"
	done
	note "$(wc -c <"$tmp/netlink1") bytes of netlink output"
	alike admin && bad 'the privileged netlink output does not differ either'
}

# as_user HOST NAME VERB ARGS…: like "part", as user 100HOST and group 200HOST
as_user() { member "$1" "$2" setpriv --reuid="100$1" --regid="200$1" --clear-groups "$workload" "${@:3}"; }

identity() { echo "from node $1 uid 100$1 gid 200$1 pid ${pid[$2]}"; }	# HOST NAME

about[identify]='with identify, both sides learn the process, user, group and host of the other'
t_identify() {
	local h
	needs_users || return
	calls_start identify
	as_user 3 serve serve r work
	known r work 3:1
	for h in 1 2; do
		as_user $h ask$h ask -c 3 r work
		ends_with ask$h 3 replied
		equal "server identity on host $h" "$(identity 3 serve)" "$(grep from "$tmp/ask$h")"
	done
	equal 'client identities' "$(identity 1 ask1; identity 2 ask2)" "$(grep from "$tmp/serve")"
}
