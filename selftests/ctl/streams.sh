# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2016,SC2034,SC2086,SC2154 # commands are split into arguments; inner shells; variables of ctl.sh
#
# Cases of ctl.sh: full disks, readers that exit, closed descriptors, orphaned children and notices

about[full]='output to a full disk is an error, which is reported once, and also to the caller'
t_full() {
	local command full='write the output: No space left'
	new_ring
	for command in help -V 'ring show' '-j ring show r' '-jp member show' 'service show' 'proxy show' \
		status 'status r watch'; do
		stdout=/dev/full reports 1 "$full" $command
	done
	stdout=/dev/full start monitor monitor r
	eventually 60 is_monitoring "${pid[monitor]}"
	run 0 ring set r mode 0600
	exits 1 monitor
	errors_are monitor "$full"

	stdout=/dev/full start_recv count 1
	run 0 send r <<<x
	exits 1 recv
	errors_are recv "$full"

	small_disk "$tmp/small" 16k
	stdout=$tmp/small/got start_recv count 100
	run 0 send r count 100 size 1000
	exits 1 recv
	errors_are recv "$full"

	stdout=/dev/full start first recv r service work
	expect_servers r work 1
	reports 1 'line 1: .*"work" refused.*No space left' call r service work <<<x
	exits 1 first
	stdout=/dev/full start second recv r service work
	expect_servers r work 1
	answers 0 'x\n' '' send r service work
	exits 1 second
}

# into_pipe READER ARGUMENT…: ringctl exits silently, with status 0, when its reader has exited
into_pipe() {
	timeout $((60 * slower)) ringctl "${@:2}" 2>"$tmp/piped" | $1
	equal "status of ringctl ${*:2}" 0 "${PIPESTATUS[0]}"
	errors_are piped
}

about[readers]='ringctl exits with its reader, and does not wait for its next output'
t_readers() {
	local command count
	new_ring
	# The FIFO is an open stdin that never has data.
	mkfifo "$tmp/open"
	for command in 'recv r' 'recv r service x' monitor 'monitor r' 'status r watch' \
		'-j status watch' 'call r service x'; do
		into_pipe true $command <>"$tmp/open"
	done
	into_pipe 'grep -q .' status r watch
	into_pipe 'grep -q .' -j status watch
	# "send" prints nothing, so a closed stdout must not stop it.
	into_pipe true send r <<<late
	for count in 1 50000; do
		expect_members r 0
		spawn head bash -c 'set -o pipefail; timeout "$0" ringctl recv r | head -n 1' $((60 * slower))
		expect_members r 1
		run 0 send r < <(seq $count)
		ended head
		equal 'stdout and stderr' 1 "$(<"$tmp/head")"
	done
}

# cut_short PATTERN READER ARGUMENT…: like into_pipe, but ringctl fails with that message
cut_short() {
	timeout $((60 * slower)) ringctl "${@:3}" 2>"$tmp/piped" | $2
	equal "status of ringctl ${*:3}" 1 "${PIPESTATUS[0]}"
	errors_are piped "$1.*reader of stdout has exited"
}

about[cut_short]='a command fails if its reader exits before its work is done'
t_cut_short() {
	local dead
	new_ring
	cut_short 'receiving is incomplete' true recv r count 2

	serve same cat
	cut_short '(not sent|incomplete)' 'read -r _' call r service same < <(seq 100000)
	equal 'a complete call' 'a 0' "$({ ringctl call r service same <<<a | head -n 1; echo "${PIPESTATUS[0]}"; } | xargs)"
	stops server

	exec {dead}> >(true)
	wait $!
	refused 1 'write the output: the reader' eval "ringctl ring show >&$dead"
	exec {dead}>&-
}

about[stalled]='a stalled reader does not prevent an exit on SIGTERM'
t_stalled() {
	local stuck
	new_ring
	mkfifo "$tmp/stuck"
	exec {stuck}<>"$tmp/stuck"
	stdout=$tmp/stuck start_recv
	run 0 send r count 200 size 1000
	# Read more than the pipe held. The receiver then prints the rest, which again overfills the pipe.
	head -c 100000 <&"$stuck" >/dev/null
	kill_member TERM recv
	exits 1 recv
	errors_are recv 'cannot write the output'
	exec {stuck}>&-
}

about[closed]='a closed descriptor is an error only for a command that needs it'
t_closed() {
	local command
	new_ring
	reports 1 'stdin: Bad file descriptor' send r <&-
	reports 1 'stdin: Bad file descriptor' call r service x <&-
	for command in 'ring show' 'status r watch' help; do
		refused 1 'output: Bad file descriptor' eval "ringctl $command >&-"
	done
	succeeds eval 'ringctl ring set r mode 0600 <&- >&- 2>&-'
	refused 1 '^$' eval 'ringctl ring show nobody <&- >&- 2>&-'
}

about[orphans]="serve as process 1 reaps its commands' orphans, which do not affect the exit statuses"
t_orphans() {
	local server
	new_ring
	spawn parent unshare --pid --fork ringctl serve r service orphans \
		sh -c 'read -r n; sleep 0.1 & (sleep 0.2 &); echo "left $n"; exit "$n"'
	expect_servers r orphans 1
	server=$(pgrep -P "${pid[parent]}")
	# The commands print a newline, which must not be doubled.
	answers 1 '0\n1\n0\n7\n' 'left 0\nleft 0\n' call r service orphans
	errors_are last 'line 2: .*"orphans" refused.*status 1$' 'line 4: .*"orphans" refused.*status 7$'
	eventually 60 output_is 0 pgrep -c -P "$server"
	kill -TERM "$server"
	exits 1 parent
}

about[notices]='a command that waits for a forming ring says why, once'
t_notices() {
	local command forming='^ringctl: ring "f" is forming: .'
	new_ring
	run 0 ring add f "${network[@]}" node 1 listen 127.0.0.1:5200
	run 0 peer add f node 2 addr 127.0.0.1:5201
	holds 'a[0]["state"] == "forming" and len(a[0]["why"]) > 10' ring show f
	holds '"why" not in a[0]' ring show r
	refused 0 '^ *reason .' ringctl ring show f
	echo x >"$tmp/line"
	for command in 'ring wait f' 'send f' 'recv f' 'call f service x' 'serve f service y cat'; do
		stdin=$tmp/line start waiter $command
		expect_output waiter "$forming"
		kill_member TERM waiter 2>/dev/null	# it may have exited already
		wait "${pid[waiter]}"
		equal "notices of $command" 1 "$(grep -c "$forming" "$tmp/waiter")"
	done
	# The timeout ends before the notice is due.
	refused 1 "$forming" ringctl recv f timeout 0.1
}

about[narrow_link]='a sender that waits for a slow link does not blame a reader'
t_narrow_link() {
	local link_delay=0.5
	must hosts_start 2
	# The switch buffers less than two frames at this rate, so TCP backs off for seconds.
	succeeds ring_up v 2 dead 30000
	succeeds wire set all out rate 0.2

	member 1 sender ringctl send v count 1000 size 100000
	expect_output sender 'ring "v"'
	errors_are sender 'ring "v" is full: the other hosts have yet to take earlier messages'
}

expect_reader() { eventually 60 output_has "$1" ringctl member show r; }	# PATTERN

about[read_ahead]='"member show" has the messages that recv has read ahead, and their age'
t_read_ahead() {
	local pipe
	new_ring
	mkfifo "$tmp/pipe"
	stdout=$tmp/pipe start reader recv r
	exec {pipe}<"$tmp/pipe"
	expect_members r 1

	# The pipe itself takes 64 lines.
	run 0 send r < <(seq -f %01023.0f 1000)
	expect_reader 'unread 9.. buffered 9.. lag_ms [1-9][0-9]{2}'
	head -c $((500 * 1024)) <&"$pipe" >/dev/null
	expect_reader 'unread 4.. buffered 4.. '
	head -c $((500 * 1024)) <&"$pipe" >/dev/null
	expect_reader 'unread 0 buffered 0 lag_ms 0 '

	exec {pipe}<&-
	ended reader
}

about[completion]='completion offers the rings and services of a namespace; help.sh covers the rest'
t_completion() {
	new_ring
	equal 'after flags' 'topic prefix label headers lossy service count timeout raw json' "$(completes -j recv -p r '')"
	equal 'rings' r "$(completes ring -s show '')"
	must hosts_start 1
	run 0 -n h1 ring add inner
	start recv -n h1 recv inner service echo
	eventually 60 output_has echo ringctl -n h1 service show
	equal 'rings of another namespace' inner "$(completes -n h1 call '')"
	equal 'services of another namespace' echo "$(completes -n h1 call inner service '')"
}

about[bench_deadlock]='dmring-bench does not deadlock when its sockets are full in both directions'
t_bench_deadlock() {
	matches 'the result' '"messages": [1-9]' "$(bench/dmring-bench -l 10 rt:64/8K=seqpacket)"
}

about[bench_turns]='dmring-bench sends and checks headers, and makes further runs on demand'
t_bench_turns() {
	local case runs
	run 0 ring add bench
	for case in 1:1/64/topics/1/headers=connect rt/64/headers=connect-call; do
		runs=$(printf '\n\n' | bench/dmring-bench -i -l 5 $case) || bad "$case has failed"
		equal "the runs of $case" 3 "$(grep -c '"messages": [1-9]' <<<"$runs")"
	done
}

about[bench]='dmring-bench runs the ends of a case on other hosts, and reports a failure there'
t_bench() {
	local bench=(env "PATH=$tmp/ssh:$PATH" bench/dmring-bench -l 10 -H 127.0.0.1 -H 127.0.0.2)
	mkdir "$tmp/ssh"
	printf '%s\n' '#!/bin/sh' "echo \$1 >>$tmp/logins" 'exec sh -c "$2"' >"$tmp/ssh/ssh"
	chmod +x "$tmp/ssh/ssh"
	matches 'the result' '"transport": "tcp", "messages": [1-9]' "$("${bench[@]}" hosts2/rt/64=tcp)"
	equal 'the hosts' $'127.0.0.1\n127.0.0.2' "$(sort "$tmp/logins")"
	matches 'without the ring' 'the process on 127.0.0.[12] failed' \
		"$("${bench[@]}" hosts2/rt/64=dmring 2>&1)"
}
