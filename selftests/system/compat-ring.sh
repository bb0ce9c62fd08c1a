#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# A rolling upgrade of three dmring-hosts, and the downgrade of one. KTAP.
# Run through selftests/harness/native/run: compat-ring.sh RELEASED-TREE
#
#        host 1       host 2       host 3
#        released     released     released     Each host runs dmring-host, ringd and a keeper of
#        current      released     released     its release, and keeps its files.
#        current      current      released
#        current      current      current      While a host is replaced, the other two exchange
#        released     current      current      messages, and one of them commits to the table.

. "$(dirname "$0")/../lib/ringd.sh"
. "$here/../net/views.sh"
order=safe each=5000
declare -A tree=([released]=$1 [current]=$root) tree_of=()

own_ctl() { DMRING_RUN_DIR=$tmp/state$1 on "$1" "${tree_of[$1]}/ctl/ringctl" "${@:2}"; }	# HOST ARGUMENT…

boot() {	# HOST RELEASE
	local top=${tree[$2]}
	tree_of[$1]=$top

	DMRING_HOST_PROGRAM=$top/host/dmring-host must daemon_start "$1"
	succeeds [ "/proc/${daemon_of[$1]}/exe" -ef "$top/host/dmring-host" ]

	ringd=$top/services/ringd/ringd ringd_start "$1"
	eventually 60 own_ctl "$1" ring show t
	member "$1" "keeper$1" "$top/ctl/ringctl" table keep t "$tmp/db$1"
}

shut_down() {	# HOST
	stops "keeper$1"
	succeeds own_ctl "$1" host drain v timeout 120
	succeeds own_ctl "$1" host drain t timeout 120
	stops "ringd$1"
	daemon_stop "$1"
}

expect_cluster() {
	local h
	expect_ring '1 2 3'
	for h in 1 2 3; do
		expect_output "keeper$h" 'kept in' 120
	done
}

expect_more_commits() { eventually 120 has_lines $(($(wc -l <"$tmp/writer") + 10)) writer; }

load_start() {	# "HOSTS"
	rm -f "$tmp/v.go"
	view_receivers "$1" 3
	senders "$1" -c $each -l 200 -t 300 -u 50000 -g "$tmp/v" v
	member "${1%% *}" writer "$root/selftests/services/table/client" t count "step$test_no/"
	expect_more_commits
}

load_ends() {	# HOST HOST
	expect_more_commits
	kill_member KILL writer
	cat "$tmp/writer" >>"$tmp/acknowledged"

	fast
	all_of "$@"
	same_sequence "$@"
}

expect_all_commits() {	# HOST
	# The host has applied all earlier commits when its own one returns.
	succeeds own_ctl "$1" table put t last "$1"
	own_ctl "$1" table list t | cut -d' ' -f1,2 | sort >"$tmp/found"
	equal "commits that host $1 lacks" '' "$(sort "$tmp/acknowledged" | comm -23 - "$tmp/found" | head -n 3)"
}

expect_reply() {	# CLIENT SERVER
	member "$2" server "${tree_of[$2]}/ctl/ringctl" serve v service "upper$2" tr a-z A-Z
	eventually 60 output_has "upper$2" own_ctl "$1" service show v
	equal "the reply of host $2" HELLO "$(own_ctl "$1" call v service "upper$2" timeout 60 <<<hello)"
	stops server
}

# The headers arrive only while no host is released. A released program never sees them.
expect_headers() {	# SENDER RECEIVER
	local old=${tree[released]}/ctl/ringctl new=$root/ctl/ringctl headers=$'a: 1\n' topic=h$test_no.$1
	[[ ${tree_of[*]} != *"${tree[released]}"* ]] || headers=

	member "$2" old "$old" recv v topic "$topic" count 2
	member "$2" new "$new" recv v topic "$topic" count 2 headers
	eventually 60 output_has "2 *false *$topic\$" own_ctl "$2" topic show v
	succeeds on "$1" "$new" send v topic "$topic" header a:1 <<<$'one\ntwo'

	ended old
	ended new
	equal 'the released receiver' $'one\ntwo' "$(<"$tmp/old")"
	equal 'the current receiver' "$headers"$'\none\n'"$headers"$'\ntwo' "$(<"$tmp/new")"
}

# The second request is too large for one record only with its headers. The third is large anyway.
# shellcheck disable=SC2016 # for the inner shell
expect_request_headers() {	# CLIENT SERVER
	local name=h$test_no.$1 call=(on "$1" "$root/ctl/ringctl" call v timeout 60) header seen=0 size
	printf -v header 'a:%04000d' 0
	[[ ${tree_of[*]} == *"${tree[released]}"* ]] || seen=4004

	member "$2" new "$root/ctl/ringctl" serve v service "$name.new" sh -c 'echo ${#DMRING_HEADERS} $(wc -c)'
	member "$2" old "${tree[released]}/ctl/ringctl" serve v service "$name.old" wc -c
	member "$2" raw "${tree[released]}/ctl/ringctl" recv v service "$name.raw" count 2 raw
	eventually 60 output_is 3 eval "own_ctl $1 service show v | grep -c $name"

	for size in 1 61000; do
		printf "%0${size}d" 0 >"$tmp/request"
		equal 'the current server' "$seen $size" "$("${call[@]}" service "$name.new" header "$header" <"$tmp/request")"
		equal 'the released server' $size "$("${call[@]}" service "$name.old" header "$header" <"$tmp/request")"
		succeeds "${call[@]}" service "$name.raw" header "$header" <"$tmp/request"
	done
	[[ ${tree[released]} == *3ca6985f ]] ||
		equal 'a large request' 200000 "$(printf %0200000d 0 | "${call[@]}" service "$name.old" header "$header")"

	ended raw
	equal 'the released receiver' 61001 "$(wc -c <"$tmp/raw")"
	stops new
	stops old
}

replace() {	# HOST RELEASE
	local others=($(($1 % 3 + 1)) $((($1 + 1) % 3 + 1))) h

	load_start "${others[*]}"
	shut_down "$1"
	expect_more_commits
	boot "$@"
	expect_cluster
	load_ends "${others[@]}"

	traffic_start 3 200 v -l 3000
	traffic_ends 3 200
	for h in 1 2 3; do
		expect_all_commits $h
		expect_reply $h $((h % 3 + 1))
		expect_headers $h $((h % 3 + 1))
		expect_request_headers $h $((h % 3 + 1))
	done

	[ -z "$test_bad" ] || show_logs
	verdict "host $1 changes to the $2 programs: no message or commit is lost, and requests work"
}

plan 5
must on_daemon
must hosts_start 3
# No host fails here, so a long timeout costs nothing, and a busy machine excludes no host.
conf 3 keyed quorum majority slow block dead 10000
echo 'ring t like v order safe' >>"$tmp/conf"	# for the table
for host in 1 2 3; do
	boot $host released
done
expect_cluster
verdict 'three released hosts form a ring'

replace 1 current
replace 2 current
replace 3 current
replace 1 released
finish
