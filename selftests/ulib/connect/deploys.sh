#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Ordinary programs through deploys and a recreated ring, with default options
#
#   deploys.sh [CASE…]
#
#   RESTARTS   the number of rolling restarts (10)

set -u
. "$(dirname "$0")/../../lib/netns.sh"
export PYTHONPATH=$root/ulib/python LD_LIBRARY_PATH=$root/ulib
! on_daemon || link_delay=0.5
KINDS='c blocking asyncio'

# The rings have the default log.
small_log() { echo "$*"; }

# peer HOST NAME KIND ROLE ARGUMENT…
peer() {
	local program=("$here/peer")

	[ "$3" = c ] || program=("$here/peer.py" "$3")
	member "$1" "$2" "${program[@]}" r "${@:4}"
	expect_output "$2" ^started 120
}

# expect_work NAME…: each of them succeeds three more times
expect_work() {
	local name
	for name; do
		eventually 120 has_lines $(($(grep -c ^ok "$tmp/$name") + 3)) "$name" ^ok
	done
}

expect_servers() {
	local h server
	for h in 1 2 3; do
		for server in 2 3; do
			eventually 60 output_has "^r +s +$server +1 " on $h ringctl service show r
		done
	done
}

# ids FILE…: prints those of the successful requests
ids() { awk '$1 == "ok" { print $3 }' "$@" | sort; }

# roll KIND…: restarts the servers on hosts 2 and 3 in turn, as programs of these kinds
roll() {
	local i kinds=("$@") last=$((${RESTARTS:-10} + 1))

	for ((i = 2; i <= last; i++)); do
		[ -z "$test_bad" ] || return
		stops "server$((i - 2))"
		peer $((2 + i % 2)) "server$i" "${kinds[i % $#]}" server s
		expect_servers
		expect_work "server$i"
	done

	stops client{1..4}
	stops "server$((last - 1))" "server$last"
}

about[rolling]='rolling restarts of two servers fail no call of up to 1 MiB, and repeat none'
t_rolling() {
	local i places=(0 1 1 2 3)
	must hosts_start 3
	succeeds ring_up r 3

	peer 2 server0 c server s
	peer 3 server1 c server s
	expect_servers
	for i in 1 2 3 4; do
		peer "${places[i]}" "client$i" c client s 5 1048576
	done

	# shellcheck disable=SC2086 # a list of words
	roll $KINDS
	equal 'failures' '' "$(grep -h ^failed "$tmp"/{client,server}* | sort | uniq -c)"
	equal 'requests that did not run exactly once' '' "$(comm -3 <(ids "$tmp"/client*) <(ids "$tmp"/server*) | head)"
	note "$(ids "$tmp"/client* | wc -l) calls"
}

about[last]='the last server finishes the queue of another host before it ends'
t_last() {
	must hosts_start 2
	succeeds ring_up r 2
	member 2 server ringctl serve r parallel 1 service s flock "$tmp/gate" cat
	eventually 60 output_has '^r +s +2 ' on 1 ringctl service show r

	spawn gate flock -F "$tmp/gate" sh -c 'echo closed; exec sleep 999'
	expect_output gate closed
	member 1 client python3 -uc 'if True:
		import asyncio, dmring.aio
		async def main():
			ring = dmring.aio.connect("r", messages=False)
			await ring.send("connected", confirm=True)
			calls = asyncio.gather(*(ring.call("s", "x") for _ in range(30)))
			await asyncio.sleep(0)
			await ring.send("the ring has the requests", confirm=True)
			print("sent")
			print((await calls).count(b"x"))
		asyncio.run(main())'
	expect_output client ^sent

	kill_member TERM server
	eventually 60 fails output_has '^r +s +2 ' on 1 ringctl service show r
	kill_member KILL gate
	ended client server
	equal 'replies' 30 "$(result client)"
}

# Each host calls with unique lines until the file "enough" exists.
start_callers() {
	local h
	for h in 1 2 3; do
		# shellcheck disable=SC2016 # for the inner shell
		member $h caller$h bash -c 'until [ -e "$0" ]; do
			printf "%s\n" "$1-$((++i))-"{1..5} | ringctl call r service s timeout 60 || exit
		done' "$tmp/enough" $h
	done
}

about[ringctl]='rolling restarts of "ringctl serve" fail no call, and repeat none'
t_ringctl() {
	local i last=$((${RESTARTS:-10} + 1))
	must hosts_start 3
	must ring_up r 3

	for ((i = 0; i <= last; i++)); do
		[ $i -lt 2 ] || stops "tool$((i - 2))"
		: >"$tmp/ran$i"
		# shellcheck disable=SC2016 # for the inner shell
		member $((2 + i % 2)) "tool$i" ringctl serve r parallel 1 service s \
			sh -c 'read -r n; sleep 0.02; echo "$n" >>"$0"; echo "$n"' "$tmp/ran$i"
		[ $i -gt 0 ] || continue

		expect_servers
		[ $i -gt 1 ] || start_callers
		eventually 60 has_lines 2 "ran$i"
	done

	: >"$tmp/enough"
	ended caller{1..3}
	equal 'requests that did not run exactly once' '' "$(comm -3 <(sort "$tmp"/caller?) <(sort "$tmp"/ran*) | head)"
	note "$(cat "$tmp"/caller? | wc -l) calls"
}

about[recreated]='subscribers, publishers, servers and clients survive a recreated ring'
t_recreated() {
	local kind role all=()
	must hosts_start 1
	must on 1 ringctl ring add r

	for kind in $KINDS; do
		for role in subscriber publisher server client; do
			peer 1 "$kind-$role" "$kind" $role "$kind"
			all+=("$kind-$role")
		done
	done
	expect_work "${all[@]}"

	must on 1 ringctl ring del r
	for kind in $KINDS; do
		expect_output "$kind-subscriber" '^gap' 60
	done
	must on 1 ringctl ring add r
	expect_work "${all[@]}"
	for kind in $KINDS; do
		equal "gaps of the subscriber in $kind" 2 "$(grep -c ^gap "$tmp/$kind-subscriber")"
	done
	stops "${all[@]}"
}

run_cases "$@"
