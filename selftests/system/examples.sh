#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Tests of the programs in examples/, each on three hosts, while a link is cut and an instance is
# killed. No message may be lost or duplicated. Build the programs first.
#
#	examples.sh [TEST…]	run all tests, or the named ones (without the "t_" prefix)

. "$(dirname "$0")/../lib/netns.sh"
examples=$root/examples
export LD_LIBRARY_PATH=$root/ulib PYTHONPATH=$root/ulib/python PYTHONDONTWRITEBYTECODE=1
export PYTHONUNBUFFERED=1
declare -A fed=()	# fed: file descriptor of each member's stdin pipe

ring() {
	local fd
	for fd in "${fed[@]}"; do
		exec {fd}>&-
	done
	fed=()
	must hosts_start 3
	must ring_up r 3 dead 300 slow block mode 0666
}

# fed_member HOST NAME COMMAND…: start a member whose stdin is written by "send_input NAME"
fed_member() {
	local name=$2 fd
	mkfifo "$tmp/$name.in"
	exec {fd}<>"$tmp/$name.in"
	fed[$name]=$fd
	# shellcheck disable=SC2016 # expanded by the inner shell
	member "$1" "$name" bash -c 'exec "$@" <"$0"' "$tmp/$name.in" "${@:3}"
}

expect_topic() { eventually 20 output_has " $2\$" on "$1" ringctl topic show r; }	# HOST TOPIC
send_input() { printf '%s\n' "${@:2}" >&"${fed[$1]}"; }

# cut_for SECONDS A B: cut the link until SECONDS after host A has detected the failure
cut_for() {
	cut_link "$2" "$3"
	eventually 20 state_is "$2" r broken
	nap "$1"
	heal_link "$2" "$3"
	succeeds on "$2" ringctl ring wait r timeout $((20 * slower))
}

about[hello]='hello and bare (no library) receive messages from each other across hosts'
t_hello() {
	needs_guest 'the device' || return
	ring
	member 1 bare "$examples/bare" r
	expect_output bare '^hello$' 20
	member 2 hello stdbuf -oL "$examples/hello" r
	until_true 20 has_lines 2 bare '^hello$' || bad "bare received nothing from hello: $(cat "$tmp/bare")"
	expect_output hello '^hello$' 20
	member 3 third "$examples/bare" r
	until_true 20 has_lines 2 hello '^hello$' || bad "hello received nothing from bare: $(cat "$tmp/hello")"
}

about[member]='member: a million numbers from another host add up, without a thread'
t_member() {
	ring
	member 1 adder "$examples/member" r
	eventually 20 output_has ' member' on 1 ringctl member show r
	equal 'its threads' 1 "$(ps -o nlwp= -C member | tr -d ' ')"
	succeeds on 2 "$examples/member" r 1000000
	ended adder
	equal 'the sum' 500000500000 "$(cat "$tmp/adder")"
}

about[work]='workqueue: each job completes and is reported once, despite killed workers and a cut link'
t_work() {
	local jobs=400
	ring
	member 1 worker1 "$examples/workqueue" r
	member 2 worker2 "$examples/workqueue" r
	member 3 worker3 "$examples/workqueue" r
	member 1 queue stdbuf -oL "$examples/workqueue" r $jobs
	until_true 60 has_lines 40 queue '^[0-9]+: ' || bad "the queue has stalled: $(tail -n 3 "$tmp/queue")"
	kill_member KILL worker1 worker2
	cut_for 0.2 1 3
	member 2 worker4 "$examples/workqueue" r
	ended queue
	equal 'jobs done' $jobs "$(grep -cE '^[0-9]+: [0-9]+$' "$tmp/queue")"
	equal 'distinct jobs' $jobs "$(grep -E '^[0-9]+: ' "$tmp/queue" | sort -u | wc -l)"
	equal 'primes below 40000' 4203 "$(sed -n 's/^40000: //p' "$tmp/queue")"
}

about[cache]='cache: no stale value remains after a cut link and a killed member'
t_cache() {
	local dir=$tmp/values h key
	ring
	mkdir "$dir"
	for h in 1 2 3; do
		fed_member $h cache$h "$examples/cache" r "$dir"
	done
	for key in a b c d e f g h; do
		send_input cache1 "set $key 1"
	done
	ask_all 1 cache1 cache2 cache3
	expect_topic 1 cache.invalidate
	# These updates reach host 3 only after the links heal.
	cut_link 1 3
	cut_link 2 3
	for key in a b c d e f g h; do
		send_input cache2 "set $key 2"
	done
	kill_member KILL cache1
	fed_member 1 cache4 "$examples/cache" r "$dir"
	heal_link 1 3
	heal_link 2 3
	succeeds on 1 ringctl ring wait r timeout $((20 * slower))
	ask_all 2 cache2 cache3 cache4
}

# ask_all VALUE NAME…: wait until each cache returns VALUE for every key
ask_all() {
	local name
	for name in "${@:2}"; do
		until_true 20 knows_all "$name" "$1" ||
			bad "$name: $(tail -n 8 "$tmp/$name" | xargs), not $1"
	done
}

knows_all() {
	local key before
	before=$(wc -l <"$tmp/$1")
	for key in a b c d e f g h; do
		send_input "$1" "get $key"
	done
	until_true 20 has_lines $((before + 8)) "$1" || return
	[ "$(tail -n 8 "$tmp/$1" | sort -u)" = "$2" ]
}

about[chat]='chat: lines arrive once and in order; survivors agree on the lines of a killed member'
t_chat() {
	local h i count=150
	ring
	for h in 1 2 3; do
		fed_member $h chat$h "$examples/chat" r "host$h"
	done
	for h in 1 2 3; do
		expect_topic $h chat.lobby
	done
	for ((i = 1; i <= count; i++)); do
		for h in 1 2 3; do
			send_input chat$h $i
		done
		[ $i != 50 ] || cut_for 0.2 2 3
		[ $i != 100 ] || kill_member KILL chat3
	done 2>/dev/null
	for h in 1 2; do
		eventually 30 has_lines $count chat$h "host$((3 - h)):"
		equal "lines of host $((3 - h)) on host $h" "$(seq $count)" \
			"$(sed -n "s/^host$((3 - h)): //p" "$tmp/chat$h")"
	done
	eventually 20 same_lines host3
	i=$(grep -c '^host3:' "$tmp/chat1")
	equal 'lines of host 3' "$(seq "$i")" "$(sed -n 's/^host3: //p' "$tmp/chat1")"
}

same_lines() { [ "$(grep "^$1:" "$tmp/chat1")" = "$(grep "^$1:" "$tmp/chat2")" ]; }

about[count]='asyncio: the word counts of all files are correct, despite a killed server and a cut link'
t_count() {
	local files h
	ring
	files=("$root"/kmod/{msg,netlink,ring,rpc,thread}/*.[ch])
	member 2 count2 "$examples/count.py" r
	member 3 count3 "$examples/count.py" r
	for h in 2 3; do
		until_true 60 members_are $h r 1 || bad "count.py did not attach on host $h: $(cat "$tmp/count$h")"
	done
	eventually 20 output_is 2 eval 'on 1 ringctl service show r | grep -cw count'
	member 1 ask "$examples/count.py" r "${files[@]}"
	until_true 60 has_lines 3 ask || bad "the client received no results: $(cat "$tmp/ask")"
	kill_member KILL count2
	cut_for 0.2 1 3
	ended ask
	equal words "$(wc -w "${files[@]}" | sed '$d' | awk '{ print $1, $2 }' | sort)" "$(sort "$tmp/ask")"

	# On a slow machine, the cut outlasts the quorum lease, and the server reports that.
	eventually 20 has_lines ${#files[@]} count3 '^[0-9]'
	equal 'results on host 3' "$(sort "$tmp/ask")" "$(grep -v '^this host has .* quorum' "$tmp/count3" | sort)"
}

about[no_quorum]='as dmring.h says, a host without a quorum accepts a message, but cannot confirm it'
t_no_quorum() {
	ring
	member 1 inbox ringctl recv r
	eventually 60 members_are 1 r 1
	isolate 3

	member 3 sender /usr/bin/python3 -c 'if True:
		import time, dmring
		ring = dmring.Ring("r")
		while ring.has_quorum():
			time.sleep(0.1)
		ring.send(b"late", timeout=0)
		try:
			ring.flush(timeout=0.2)
		except TimeoutError:
			print("accepted, not confirmed")'
	expect_output sender '^accepted, not confirmed$'

	reconnect 3
	expect_output inbox '^late$'
}

# reporters NAME: prints the process ID in each report that NAME has received
reporters() { sed -n 's/^.*: load [0-9.]*, reported by process //p' "$tmp/$1"; }

# only_reporters NAME…: each of them reports twice to load3b, and no other copy has ever reported
only_reporters() {
	local name
	for name; do
		eventually 60 has_lines 2 load3b "process ${pid[$name]}\$"
	done
	equal 'the reporters' "$(for name; do echo "${pid[$name]}"; done | sort)" "$(reporters load3b | sort -u)"
}

about[loadavg]='loadavg: one process on each host reports, and one other takes over when it is killed'
t_loadavg() {
	local h copy count
	ring
	for h in 1 2 3; do
		count=0
		for copy in a b c; do
			member $h load$h$copy "$examples/loadavg" r
			count=$((count + 1))
			eventually 60 members_are $h r $count
		done
	done
	only_reporters load{1,2,3}a

	expect_output load2b reported	# so its weight is set
	kill_member KILL load2a
	only_reporters load{1,2,3}a load2b
}

about[echo]='echo and board: a reply and a status cross hosts; a failed write is an error'
t_echo() {
	ring
	refused 1 '^echo: .*nobody serves' on 1 "$examples/echo" r text
	member 2 server "$examples/echo" r
	eventually 60 output_is text on 1 "$examples/echo" r text

	fed_member 3 board "$examples/board" r backup
	send_input board copied
	expect_output board '^copied$'
	eventually 60 output_has backup on 1 ringctl status r

	refused 1 'cannot write to stdout' to_full_disk echo r text
	refused 1 'cannot write to stdout' to_full_disk board r backup <<<copied
	refused 1 'cannot write to stdout' to_full_disk hello r
	stops server
}

to_full_disk() { on 1 "$examples/$1" "${@:2}" >/dev/full; }

expect_examples() {
	local name
	expect_topic 1 chat.lobby
	for name in echo primes; do
		eventually 60 output_has " $name " on 1 ringctl service show r
	done
	for name in hello loadavg; do
		eventually 60 output_has "comm $name " on 1 ringctl member show r
	done
}

about[errors]='each example outlives its ring; after an eviction or without a ring, it exits with status 1'
t_errors() {
	local name command id names=(hello echo workqueue loadavg)
	ring
	for name in "${names[@]}"; do
		member 1 "$name" "$examples/$name" r
	done
	fed_member 1 chat "$examples/chat" r alice
	expect_examples

	succeeds on 1 ringctl ring del r
	succeeds on 1 ringctl ring add r scope network insecure node 1 listen 127.0.0.1:5000
	expect_examples

	for id in $(on 1 ringctl -j member show r | grep -oP '"id":\K\d+'); do
		succeeds on 1 ringctl member evict r "$id"
	done
	for name in "${names[@]}" chat; do
		exits 1 "$name"
		matches "$name" "^$name: .*administrator" "$(<"$tmp/$name")"
	done

	succeeds on 1 ringctl ring del r
	for command in "${names[@]/%/ r}" 'chat r alice' 'board r backup' 'lock r' 'ratelimit r 1 1'; do
		# shellcheck disable=SC2086 # a list of words
		refused 1 "^${command%% *}: .*no ring" on 1 "$examples"/$command
	done
}

run_cases "$@"
