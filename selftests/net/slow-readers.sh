#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# One member's trouble on five hosts, with the file of "ringctl init" and links of 0.5 ms. The cases
# check facts. They also print delays and rates, which mean something only on an idle machine.
#
#   slow-readers.sh [CASE…]
#
#   LENGTH   the seconds of each measurement (10)
#   SIZE     the bytes of each message of a full-speed stream (1000)

set -u
. "$(dirname "$0")/../lib/ringd.sh"
length=${LENGTH:-10}
paced=$fixtures/paced

# start [DELAY_MS]
start() {
	link_delay=${1:-0.5}
	must hosts_start 5
	succeeds ringctl init v 10.9.0.{1..5} dir "$tmp"
	cp "$tmp/dmring.conf" "$tmp/conf"

	ringd_start {1..5}
	expect_ring '1 2 3 4 5'
}

remove_limit() {
	sed -i 's/ lag 3s//' "$tmp/conf"
	reload {1..5}
	equal 'the limit on lag' '' "$(of_ring 3 v lag_ms)"
}

# reads HOST NAME TOPIC WORK_US
reads() {
	member "$1" "$2" "$paced" v recv "${@:3}"
	expect_output "$2" ^started
}

sends() { member "$1" "$2" "$paced" v send "${@:3}"; }	# HOST NAME TOPIC SIZE RATE COUNT

# Two other hosts exchange 2 MB/s.
start_others() {	# [COUNT]
	reads 2 others other 0
	sends 1 stream other 4000 500 "${1:-0}"
}

end_others() {	# WHAT
	ended stream others
	matches 'the other reader' ' missed 0 gaps 0 ' "$(result others)"
	note "$1: $(result others)"
}

stop_others() {
	kill_member TERM stream
	end_others "$1"
}

of_reader() { value_of "$1" "$(ctl 3 -j member show v)"; }	# FIELD

# The reader on host 3 is still behind, so the others have not waited for it. It gets all COUNT.
finish_slow() {
	matches 'the backlog' '^[1-9]' "$(of_reader buffered)"
	kill_member USR1 slow
	ended slow
	matches 'the slow reader' "^received $1 missed 0 gaps 0 reconnects 0 " "$(result slow)"
}

restart_host() {
	succeeds ctl 5 host drain v timeout 60
	ringd_restart 5
	expect_ring '1 2 3 4 5'
}

slow_jobs() {
	reads 3 slow jobs 500000
	succeeds on 4 "$paced" v send jobs 16 0 80
	start_others 4500
	end_others "$1"
	finish_slow 80
}

about[jobs]='80 slow jobs do not stop a stream of more than the log'
t_jobs() {
	start
	slow_jobs 'with the limit'
	remove_limit
	slow_jobs 'without the limit'
}

behind_at_restart() {
	reads 3 slow jobs 100000
	succeeds on 4 "$paced" v send jobs 1000 0 4000
	start_others 4500
	restart_host
	end_others "$1"
	finish_slow 4000
}

about[restart]='a reader that is 4 MB behind does not stop the ring when another host restarts'
t_restart() {
	start
	behind_at_restart 'with the limit'
	remove_limit
	behind_at_restart 'without the limit'
}

restart_for_a_while() {
	local i
	for i in 1 2 3; do
		sleep $((length / 3))
		restart_host
	done
}

about[limit]='a reader that is 100 times too slow gets gaps, until it has kept up for a while'
t_limit() {
	start
	reads 3 slow jobs 0
	sends 4 source jobs 4000 500 0
	start_others
	length=$((length < 60 ? length : 60)) restart_for_a_while
	stop_others 'beside a fast reader'
	stops source
	ended slow

	reads 3 slow jobs 200000
	sends 4 source jobs 4000 500 0
	start_others
	expect_health 3 'over the limit on lag and miss messages: 1' 0
	restart_for_a_while
	stop_others 'beside the slow reader'

	kill_member USR1 slow
	eventually 60 output_is false of_reader lossy
	stops source
	ended slow
	matches 'the slow reader' ' gaps [1-9][0-9]* reconnects 0 ' "$(result slow)"
	note "the slow reader: $(result slow)"
}

expect_blame() {
	local h
	for h in 1 2 4 5; do
		expect_health $h 'senders wait for a slow reader on .*node 3' 1
	done
	expect_health 3 "pid ${pid[slow]}, paced" 1
}

about[lossless]='without the limit, that reader loses nothing, and every host names the cause'
t_lossless() {
	local begin h
	start
	remove_limit
	reads 3 slow jobs 20000
	sends 4 source jobs 4000 5000 0
	begin=$(ms_now)
	expect_blame
	note "all hosts named it $(($(ms_now) - begin)) ms after the stream began"

	length=${LENGTH:-0} restart_for_a_while
	expect_blame
	refused 1 'a member on host 3 reads too slowly' on 4 env PYTHONPATH="$root/ulib/python" \
		LD_LIBRARY_PATH="$root/ulib" /usr/bin/python3 -c 'import dmring
dmring.connect("v").publish("x", bytes(1000000), timeout=1, confirm=True)'

	kill_member USR1 slow
	stops source
	ended slow
	matches 'the slow reader' ' missed 0 gaps 0 reconnects 0 ' "$(result slow)"
	for h in {1..5}; do
		expect_health "$h" HEALTHY 0
	done
}

# tap [OPTION]: its output is a pipe that nobody reads yet
tap() {
	ringctl recv local prefix '' "$@" >"$tmp/pipe" 2>"$tmp/tap" &
	pid[tap]=$!
	exec {pipe}<"$tmp/pipe"
	eventually 60 output_has '"prefix":true' ringctl -j topic show local
}

about[tap]='"ringctl recv" reads ahead, and with "lossy" it never slows a sender'
t_tap() {
	local pipe
	succeeds ringctl ring add local log 1M slow block
	mkfifo "$tmp/pipe"

	tap count 8000
	succeeds timeout 120 ringctl send local topic t < <(seq -f %01000.0f 8000)
	succeeds cmp - <(seq -f %01000.0f 8000) <&"$pipe"
	ended tap

	tap lossy
	succeeds timeout 120 ringctl send local topic t < <(seq -f %01000.0f 30000)
	succeeds grep -m 1 30000 <&"$pipe"
	expect_output tap 'messages were dropped'
	stops tap
}

about[paused]='requests avoid a host whose server has paused'
t_paused() {
	must hosts_start 3
	succeeds ring_up v 3
	member 2 paused "$paced" v pause s
	expect_output paused ^started
	member 3 idle ringctl recv v service s
	eventually 60 output_has '^v +s +3 +1 ' ctl 1 service show v

	succeeds ctl 1 call v service s timeout 60 < <(seq 20)
	equal 'requests at the idle server' "$(seq 20)" "$(<"$tmp/idle")"
}

# stream TOPIC WHAT: as fast as possible
stream() {
	reads 3 sink "$1" 0
	sends 1 bulk "$1" "${SIZE:-1000}" 0 0
	sleep "$length"
	stops bulk
	ended sink
	matches 'the reader of the stream' ' missed 0 gaps 0 ' "$(result sink)"
	note "$2: $(result bulk); $(result sink)"
}

about[publishers]='a stream runs beside ten new publishers a second'
t_publishers() {
	local topic
	start
	for topic in bulk '' bulk '' bulk ''; do
		stream "$topic" "topic '$topic' alone"
		member 2 visitors "$paced" v visit
		stream "$topic" "topic '$topic' beside them"
		stops visitors
	done
}

about[narrow]='small messages pass a stream that fills links of 100 Mbit/s'
t_narrow() {
	start
	succeeds wire set all out rate 100
	reads 4 others other 0
	sends 5 stream other 64 100 0
	stream bulk 'the stream'
	stop_others 'the small messages'
}

about[distant]='a lone stream runs on links of 10 ms'
t_distant() {
	start 10
	stream bulk 'the stream'
}

about[workers]='200 lagging workers need at most 256 MiB, and none is evicted beside a busy CPU'
t_workers() {
	local i kib files=()
	start
	remove_limit
	for i in {1..200}; do
		member 3 "worker$i" "$paced" v recv jobs 100000
		files+=("/proc/${pid[worker$i]}/smaps_rollup")
	done
	eventually 120 output_has '"members":200' ctl 3 -j topic show v

	spawn busy1 sha256sum /dev/zero
	spawn busy2 sha256sum /dev/zero
	sends 4 source jobs 4000 0 5000
	expect_health 1 'senders wait for a slow reader'
	kib=$(awk '$1 == "Pss:" { sum += $2 } END { print sum }' "${files[@]}")
	note "$((kib / 1024)) MiB for $(of_ring 3 v buffered) messages"
	[ "$kib" -le $((256 * 1024)) ] || bad 'the workers need too much memory'

	kill_member USR1 worker{1..200}
	ended source worker{1..200}
	equal 'workers with all messages' 200 "$(cat "$tmp"/worker* | grep -c ' 5000 missed 0 gaps 0 reconnects 0 ')"
}

run_cases "$@"
