#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
# shellcheck disable=SC2034,SC2154 # variables of lib/netns.sh and views.sh
#
# Tests of RPC between hosts: service discovery, reply routing, server and host failures,
# and sender anonymity.
#
#	call-tests.sh ORDER [TEST…]	all tests, or those named (without their "t_")
#
# DMRING_CALLS  requests in a stress test (8,000)
# CALLS_PACE    requests per second (unlimited)
# CALLS_LIMIT   time limit in seconds (derived from the number of requests)
# DMRING_SEED   random seed
# CALLS_LONG    multipart replies for each of two clients (1)
# CALLS_PARTS   parts per reply (40)
# CALLS_ROUND   requests per member in the circular test (1,000)

. "$(dirname "$0")/../lib/netns.sh"
. "$here/views.sh"
. "$here/call-hides.sh"
. "$here/call-status.sh"
. "$here/call-direct.sh"
. "$here/express.sh"

order=${1:-fifo}
seed=${DMRING_SEED:-$RANDOM$RANDOM}
requests=${DMRING_CALLS:-8000}
mixed=$((requests < 3000 ? requests : 3000))	# messages of each sender
note "order $order, seed $seed"

# The long "dead" timeout keeps the links up when a guest stalls.
calls_ring() { must ring_up r 3 order "$order" mode 0666 dead 10000 "$@"; }

calls_start() {	# OPTIONS…: creates the ring "r" on three hosts
	must hosts_start 3
	calls_ring "$@"
}

# part HOST NAME VERB ARGS…: runs the workload program on HOST, in the background
part() { member "$1" "$2" "$workload" "${@:3}"; }

# server HOST NAME VERB RING SERVICE ARGS…: starts the only server of SERVICE, and waits until
# the hosts know it
server() {
	part "$@"
	expect_output "$2" '^serving'
	known "$4" "$5" "$1:1"
}

# ask HOST NAME RING SERVICE COUNT OPTIONS…: starts a client that makes COUNT calls
ask() { part "$1" "$2" ask -s "$1" -c "$5" "${@:6}" "$3" "$4"; }

# ask_all HOST NAME RING SERVICE COUNT OPTIONS…: the client makes all its small calls at once
ask_all() { ask "$@" -f "$5" -l 8 -t $((600 * slower)); }

# ends_with NAME COUNT RESULT: all calls of the client end with RESULT: "replied" or an errno
ends_with() {
	ended "$1"
	matches "$1" "^asked $2 $3 $2 open 0 " "$(result "$1")"
}

# calls_succeed HOST RING SERVICE COUNT OPTIONS…
calls_succeed() {
	ask "$1" ask "${@:2}"
	ends_with ask "$4" replied
}

# known RING SERVICE NODE:MEMBERS…: waits until each host in $hosts_known lists these servers
known() {
	local h
	for h in ${hosts_known:-1 2 3}; do
		eventually 20 output_is "${*:3}" who_serves "$h" "$1" "$2"
	done
}

who_serves() {	# HOST RING SERVICE
	local name node members
	local -a of=()
	while read -r _ name node members _; do
		[ "$name" != "$3" ] || of[node]=$node:$members
	done < <(on "$1" ringctl service show "$2")
	echo "${of[*]}"
}

# is_purged HOST RING SERVICE: jobs outlast their senders and servers
is_purged() {
	on "$1" ringctl service purge "$2" "$3" >/dev/null && [ "$(of_ring "$1" "$2" calls_open)" = 0 ]
}

# nothing_open RING [HOSTS]: waits until no call is open on these hosts, by default on hosts 1 to 3
nothing_open() {
	local h
	for h in ${2:-1 2 3}; do
		expect_field "$h" "$1" calls_open 0
	done
}

about[calls]='two hosts call a server on a third: each gets its own replies, and the counters match'
t_calls() {
	calls_start
	server 3 serve serve r work
	ask 1 ask1 r work 300
	ask 2 ask2 r work 600
	ends_with ask1 300 replied
	ends_with ask2 600 replied
	nothing_open r
	equal calls '300 600 0' "$(of_hosts r calls)"
	equal replies '300 600 0' "$(of_hosts r calls_replied)"
	equal served '0 0 900' "$(of_hosts r served)"
	none_counted r calls_failed
	none_counted r stale
	stops serve
	equal server 'served 900 damaged 0' "$(result serve)"
	known r work ''
}

about[tool]='ringctl calls, serves and sends between hosts, and reports a missing service'
t_tool() {
	local h
	calls_start
	member 3 serve ringctl serve r service upper tr a-z A-Z
	known r upper 3:1
	seq -f 'line %g' 30 >"$tmp/in"
	on 1 ringctl call r service upper timeout $((30 * slower)) <"$tmp/in" >"$tmp/out" || bad "status $?"
	equal replies "$(sed 's/.*/\U&/' "$tmp/in")" "$(cat "$tmp/out")"
	for h in 1 2 3; do
		echo job | on $h ringctl send r service upper each || bad "host $h cannot send"
	done
	expect_field 3 r served 33
	stops serve
	known r upper ''
	refused 1 'nobody serves' on 1 ringctl call r service upper timeout 5 <<<x
}

about[full]='a call to a full remote service is retried until it succeeds or times out'
t_full() {
	local size
	calls_start slow block
	member 3 serve ringctl serve r service upper tr a-z A-Z
	known r upper 3:1
	kill_member STOP serve
	# Fill the queue with large requests, then the remaining space with small ones.
	for size in 1000 1; do
		eventually 10 finds_full 2 $size
	done
	refused 1 'full|no reply before the deadline' on 1 ringctl call r service upper timeout 2 <<<x
	# With an unread reply pending, the rejections of all retries would accumulate after it.
	part 1 behind call -O 0 r upper nobody
	exits 1 behind
	matches 'call after an unread reply' '^EAGAIN: .*full' "$(<"$tmp/behind")"
	part 1 call call -O 0 r upper
	expect_more 1 r calls 200
	member 1 ask sh -c "echo line | ringctl call r service upper timeout $((60 * slower))"
	eventually 60 output_has '"comm":"ringctl"[^}]*"calls":1' on 1 ringctl -j member show r
	kill_member CONT serve
	ended ask call
	equal reply LINE "$(cat "$tmp/ask")"
	matches 'reply to dmring_call()' '^answer LINE' "$(cat "$tmp/call")"
	nothing_open r
}

# finds_full HOST SIZE: sends 300 requests from HOST, and tests whether the service is reported as
# full. The sender may exit before the report arrives. Without "each", the requests would wait.
finds_full() {
	output_has '^ringctl: .*full' on "$1" ringctl send r service upper each count 300 size "$2"
}

# storm SEED OPTIONS…: runs the stress test that kills servers; see workload/call-storm.c
storm() {
	timeout $((${CALLS_LIMIT:-$((300 + requests / 200))} * slower)) \
		"$workload" call-storm -t $((20 * slower)) -r "$@" r storm >"$tmp/storm" 2>&1
}

# storm_finds KIND PATTERN: checks that an injected fault is detected. Retries, because the fault
# is lost if its server is killed at that moment.
storm_finds() {
	local try
	for try in 1 2 3; do
		storm $((seed + try)) -c 125 -n 400 -t $((10 * slower)) --plant "$1" || break
		note "try $try: $1 was not detected"
	done
	matches "injected fault: $1" "$2" "$(<"$tmp/storm")"
}

about[plants]='the stress test detects lost, duplicate, corrupt and premature completions'
t_plants() {
	calls_start
	storm_finds damaged 'client 0: .*wrong reply'
	storm_finds doubled 'client 0: .*ended twice'
	storm_finds early 'client 0: .*its server lives'
	storm_finds lost ' open 1 '
}

# stormy OPTIONS…: a short run kills more often. Retries if no server died within a request.
stormy() {
	local try
	calls_start
	for try in {0..19}; do
		storm $((seed + try)) -c $((requests / 8)) -n $((requests < 8000 ? 20 : 100)) \
			-R "${CALLS_PACE:-0}" "$@" || bad "the stress test failed with status $?"
		note "$(<"$tmp/storm")"
		matches storm "^asked $((requests / 8 * 8)) .* open 0 .* faults 0" "$(result storm)"
		[[ $(result storm) != *EOWNERDEAD* ]] || break
	done
	matches 'requests that failed because of a killed server' EOWNERDEAD "$(result storm)"
	nothing_open r
	known r storm ''
	none_counted r link_errors
}

about[storm]='servers are killed on all hosts: each request ends once, and fails only if its server dies'
t_storm() { stormy; }

about[far]='servers are killed on hosts without clients: each request ends once'
t_far() {
	stormy -x
	equal 'served on host 1' 0 "$(of_ring 1 r served)"
}

about[mix]='all members see broadcasts, requests and calls from three senders in one order'
t_mix() {
	local options=(-r "$seed") h
	[ "$order" = fifo ] || options+=(-S)
	calls_start slow block
	refused 1 'lost 0 doubled 0 reordered 1 ' "$workload" mix -c 300 --plant reordered "${options[@]}" r mix
	known r mix ''
	for h in 1 2 3; do
		eventually 20 is_purged "$h" r mix
	done
	succeeds "$workload" mix -c "$mixed" "${options[@]}" r mix
	nothing_open r
}

about[comes]='a joining host learns all services and statuses, and its requests are served'
t_comes() {
	local ring=v hosts_known last missed
	view_ring 3 log 256K
	server 3 serve serve v work
	crowd 2 20 2000
	since=$(ms_now)
	shown member 20
	fourth_host_comes
	view v 1,2,3 join 4
	since=$(ms_now)
	hosts_known=4 shown '"node":2,.*"member' 20
	hosts_known='1 2 3 4'
	known v work 3:1
	calls_succeed 4 v work 50
	change 'all 3' 2
	shown '"progress":3,' 20
	server 4 serve4 serve v new
	calls_succeed 1 v new 50
	nothing_open v '1 2 3 4'
}

# busy_is HOST SERVICE LEAST MOST: tests how many requests are being served, as seen by HOST
busy_is() {
	output_has . value_of busy "$(on "$1" ringctl -j service show v | tr '}' '\n' | grep "\"$2\"")" &&
		((output >= $3 && output <= $4))
}

# still_waiting NAME…: no client has printed its summary yet
still_waiting() { lacks "clients $*" '^asked' "$(cd "$tmp" && cat "$@")"; }

about[dies]='only requests to a failed host end with EHOSTDOWN, when the next view is installed'
t_dies() {
	local h begin end first last hosts_known
	view_ring 3 log 256K
	server 3 dying hold v there
	server 2 living hold v here
	ask_all 1 wait1 v there 20
	ask_all 2 wait2 v there 20
	ask_all 1 keeps v here 5
	ask_all 3 gone v here 5
	expect_output dying '^held 40$'
	expect_output living '^held 10$'
	# The counts are approximate, because not every change is announced.
	eventually 20 busy_is 1 there 28 40
	eventually 20 busy_is 3 here 6 10
	host_dies 3
	hosts_known='1 2'
	for h in 1 2; do
		eventually 60 state_is $h v broken
	done
	still_waiting wait1 wait2
	begin=$(ms_now)
	view --reason broken v 1,2
	end=$(ms_now)
	for h in 1 2; do
		expect_output wait$h '^asked' 10
		ends_with wait$h 20 EHOSTDOWN
		read -r first last < <(result wait$h | sed 's/.* at //')
		((first >= begin && last <= end + 5000 * slower)) ||
			bad "host $h: requests ended from $first to $last, but the view changed from $begin to $end"
	done
	known v there ''
	still_waiting keeps
	stops living
	ends_with keeps 5 replied
	nothing_open v '1 2'
	server 2 idle serve v idle
	calls_succeed 1 v idle 100
	eventually 20 busy_is 1 idle 0 0
	equal 'failed on host 1' 20 "$(of_ring 1 v calls_failed)"
	refused 1 'nobody serves' on 1 ringctl call v service there timeout 5 <<<x
}

about[parts]='requests across a partition end on each side with its own view change'
t_parts() {
	view_ring 3 log 256K
	server 1 one hold v first
	server 3 three hold v third
	ask_all 1 out v third 10
	ask_all 3 in v first 10
	expect_output one '^held 10$'
	expect_output three '^held 10$'
	cut_link 1 3
	cut_link 2 3
	expect_field 1 v state broken
	expect_field 3 v state broken
	view --reason silent v 1,2
	expect_output out '^asked' 10
	ends_with out 10 EHOSTDOWN
	still_waiting in
	view --reason silent v 3
	expect_output in '^asked' 10
	ends_with in 10 EHOSTDOWN
	heal_link 1 3
	heal_link 2 3
	view v 1,2 join 3
	# The replies to the old requests are discarded. New requests succeed.
	stops one three
	server 3 again serve v again
	calls_succeed 1 v again 50
	nothing_open v
}

# echo_bytes HOST BYTES: calls the service "same" with a request of that length
echo_bytes() { head -c "$2" /dev/zero | tr '\0' x | on "$1" ringctl call r service same timeout 20; }

about[large]='an oversized request fails once with an error message, and the ring continues'
t_large() {
	local most
	ring_start r 3 order "$order" mode 0666 dead 2000 max 2000
	member 3 serve ringctl serve r service same cat
	known r same 3:1
	most=$(($(of_ring 1 r max_msg) - 64))
	matches 'largest request' "^x{$most}\$" "$(echo_bytes 1 $most)"
	refused 1 . echo_bytes 1 $((most + 1))
	refused 1 . echo_bytes 2 $((most + 1))
	matches 'largest request after the failures' "^x{$most}\$" "$(echo_bytes 2 $most)"
	nothing_open r
	none_counted r link_errors
	equal 'failed on host 1' 1 "$(of_ring 1 r calls_failed)"
}

about[long]='multipart replies have no length limit; a stalled client gets an error and blocks nobody'
t_long() {
	local parts=${CALLS_PARTS:-40} calls=${CALLS_LONG:-1}
	calls_start
	server 3 parts serve r long -k "$parts"
	part 2 lazy lazy r long
	expect_output lazy '^asked'
	part 1 ask1 long -s 1 -k "$parts" -c "$calls" r long
	part 2 ask2 long -s 2 -k "$parts" -c "$calls" r long
	ended ask1 ask2
	stops lazy parts
	equal 'stalled client' 'ended ENOBUFS' "$(result lazy)"
	# A single-part reply does not fit after an unread one. The call fails, even with no timeout.
	member 3 big ringctl serve r service big head -c 50000 /dev/zero
	known r big 3:1
	part 1 stuck call -O 0 -t -1 r big big
	expect_output stuck '^ENOBUFS: '
	kill_member TERM big
	nothing_open r
}

about[round]='members on three hosts call each other in a cycle, and all get replies'
t_round() {
	local n=${CALLS_ROUND:-1000} h
	calls_start
	for h in 1 2 3; do
		part $h round$h round -s $h -c "$n" -m 1000 -l 1000 r seat$h seat$((h % 3 + 1))
	done
	for h in 1 2 3; do
		expect_output round$h "^replied $n " $((20 + n / 200))
	done
	stops round1 round2 round3
	nothing_open r
}

about[slow]='a client that keeps reading or sending gets all replies, however slow it is'
t_slow() {
	calls_start slow evict 1000
	server 3 serve serve r short
	server 3 parts serve r long -k 3
	# The client needs two seconds to read half of a full queue.
	calls_succeed 1 r short 80 -f 80 -U 150000 -O 4096
	# The replies do not fit for three seconds, while the client sends more requests.
	calls_succeed 1 r short 80 -f 80 -u 50000 -O 4096
	# Far more replies than fit, each with more parts than the server may send ahead.
	calls_succeed 1 r long 30 -f 30 -U 20000 -O 0 -k 3
	stops serve parts
	nothing_open r
}

about[quits]='the pending remote requests of a departing client fail without affecting others'
t_quits() {
	calls_start slow block
	server 3 hold hold r far
	server 3 serve serve r work
	# The server holds 1,024 requests, so 1,000 of the second client's have to wait.
	ask_all 1 fill r far 1000
	expect_field 1 r calls 1000
	ask_all 1 quits r far 1024 -v
	expect_output quits '^begun'
	expect_field 3 r calls_open 1024
	equal 'calls before the departure' 1024 "$(of_ring 1 r calls)"
	kill_member KILL quits
	# The remaining requests may wait for as long as the slow-reader timeout.
	expect_field 1 r calls 2024
	calls_succeed 2 r work 100
	stops hold
	ends_with fill 1000 replied
	nothing_open r
	none_counted r link_errors
	stops serve
}

about[each]='a request to each reaches every member once; an unserved request is returned'
t_each() {
	local name h
	calls_start
	for name in {a,b}{1,2,3}; do
		member "${name#?}" "$name" ringctl recv r service every count 60 timeout $((60 * slower))
	done
	known r every 1:2 2:2 3:2
	for h in 1 2 3; do
		seq -f "of $h: %g" 20 >"$tmp/jobs$h"
		on $h ringctl send r service every each <"$tmp/jobs$h" || bad "host $h cannot send"
	done
	for name in {a,b}{1,2,3}; do
		ended "$name"
		equal "receiver $name" "$(sort "$tmp"/jobs[123])" "$(sort "$tmp/$name")"
		equal "order of the requests from host 1 at $name" "$(<"$tmp/jobs1")" "$(grep 'of 1' "$tmp/$name")"
	done
	known r every ''
	# Send no more requests than the library can queue events for.
	equal 'requests without a server' 'undelivered 20 ESRCH' "$(on 1 "$workload" job -c 20 r nobody)"
	server 3 serve serve r work
	equal 'requests with a server' 'undelivered 0 none' "$(on 2 "$workload" job -c 30 r work)"
	# The server must detect a request that is not in the workload's format.
	refused 1 . on 2 ringctl call r service work timeout $((30 * slower)) <<<x
	kill_member TERM serve
	exits 1 serve
	equal server 'served 31 damaged 1' "$(result serve)"
}

variant=", order $order"
shift
[ $# != 0 ] || set -- call-{tests,hides,status,direct}.sh express.sh
run_cases "$@"
