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

here=$(dirname "$(readlink -f "$0")")
# shellcheck source=../lib/netns.sh
. "$here/../lib/netns.sh"
# shellcheck source=views.sh
. "$here/views.sh"
about=()
# shellcheck source=call-hides.sh
. "$here/call-hides.sh"
# shellcheck source=call-status.sh
. "$here/call-status.sh"
# shellcheck source=call-direct.sh
. "$here/call-direct.sh"

order=${1:-fifo}
shift
seed=${DMRING_SEED:-$RANDOM$RANDOM}
requests=${DMRING_CALLS:-8000}
mixed=$((requests < 3000 ? requests : 3000))	# messages of each sender
note "order $order, seed $seed"

calls_start() {	# OPTIONS…: creates the ring "r" on three hosts
	must hosts_start 3
	calls_ring "$@"
}

# The long "dead" timeout keeps the links up when a guest stalls.
calls_ring() { must ring_up r 3 order "$order" mode 0666 dead 10000 "$@"; }

# part HOST NAME ARGS…: runs "call-member ARGS" on HOST, in the background
part() { member "$1" "$2" "$here/fixtures/call-member" "${@:3}"; }

# said NAME PATTERN: tests whether a line of NAME's output matches. Polled, so it starts no process.
said() {
	local line
	while IFS= read -r line; do
		[[ ! $line =~ $2 ]] || return 0
	done <"$tmp/$1"
	return 1
}

# server HOST NAME VERB RING SERVICE: starts a server and waits until it is ready
server() {
	part "$@"
	until_true 30 said "$2" '^serving' || bad "server $2 did not start: $(cat "$tmp/$2")"
}

# known RING SERVICE NODE:MEMBERS…: waits until each host in $hosts_known lists these servers
known() {
	local h
	for h in ${hosts_known:-1 2 3}; do
		until_true 20 knows "$h" "$@" ||
			bad "servers of $2 on host $h: $(who_serves "$h" "$1" "$2"), expected ${*:3}"
	done
}

knows() { [ "$(who_serves "$1" "$2" "$3")" = "${*:4}" ]; }

who_serves() {	# HOST RING SERVICE
	local name node members
	local -a of=()
	while read -r _ name node members _; do
		[ "$name" != "$3" ] || of[node]=$node:$members
	done < <(on "$1" ringctl service show "$2")
	echo "${of[*]}"
}

nothing_open() {	# RING HOSTS…
	local h
	for h in "${@:2}"; do
		until_true 10 equals 0 "$h" "$1" calls_open ||
			bad "host $h: $(of_ring "$h" "$1" calls_open) calls are open"
	done
}

equals() { [ "$(of_ring "$2" "$3" "$4")" = "$1" ]; }

# end_of NAME…: sends SIGTERM and expects exit status 0
end_of() {
	kill_member TERM "$@"
	ended "$@"
}

about[calls]='two hosts call a server on a third: each gets its own replies, and the counters match'
t_calls() {
	local h n=300 field sum
	calls_start
	server 3 serve serve r work
	known r work 3:1
	part 1 ask1 ask r work $n 1
	part 2 ask2 ask r work $((2 * n)) 2
	ended ask1 ask2
	equal 'host 1' "asked $n answered $n wrong 0" "$(result ask1)"
	equal 'host 2' "asked $((2 * n)) answered $((2 * n)) wrong 0" "$(result ask2)"
	nothing_open r 1 2 3
	for field in calls calls_replied calls_failed served stale; do
		sum=
		for h in 1 2 3; do
			sum+=" $(of_ring $h r $field)"
		done
		case $field in
		calls | calls_replied) equal $field " $n $((2 * n)) 0" "$sum" ;;
		served) equal $field " 0 0 $((3 * n))" "$sum" ;;
		*) equal $field ' 0 0 0' "$sum" ;;
		esac
	done
	end_of serve
	equal server "served $((3 * n)) damaged 0" "$(result serve)"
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
	until_true 20 equals 33 3 r served || bad "host 3 has served $(of_ring 3 r served) of 33"
	end_of serve
	known r upper ''
	refused 1 'nobody serves' on 1 ringctl call r service upper timeout 5 <<<x
}

about[full]='a call to a full remote service is retried until it succeeds or times out'
t_full() {
	local before size
	calls_start slow block
	member 3 serve ringctl serve r service upper tr a-z A-Z
	known r upper 3:1
	kill_member STOP serve
	# Fill the queue with large requests, then the remaining space with small ones.
	for size in 1000 1; do
		until_true 10 finds_full 2 $size || bad "host 3 accepted all requests: $(cat "$tmp/fill")"
	done
	refused 1 'full|no reply before the deadline' on 1 ringctl call r service upper timeout 2 <<<x
	# With an unread reply pending, the rejections of all retries would accumulate after it.
	part 1 behind call r upper $((60 * slower)) nobody
	wait "${pid[behind]}"
	unset 'pid[behind]'
	matches 'call after an unread reply' '^EAGAIN: .*full' "$(cat "$tmp/behind")"
	before=$(of_ring 1 r calls)
	part 1 call call r upper $((60 * slower))
	until_true 60 asked_more_than 1 $((before + 200)) || bad "host 1 made only $(($(of_ring 1 r calls) - before)) calls"
	before=$(of_ring 1 r calls)
	member 1 ask sh -c "echo line | ringctl call r service upper timeout $((60 * slower))"
	until_true 60 asked_more_than 1 $((before + 5)) || bad "host 1 made only $(($(of_ring 1 r calls) - before)) calls"
	kill_member CONT serve
	ended ask call
	equal reply LINE "$(cat "$tmp/ask")"
	matches 'reply to dmring_call()' '^answer LINE' "$(cat "$tmp/call")"
	nothing_open r 1 2 3
}

# finds_full HOST SIZE: sends 300 requests from HOST, and tests whether the service is reported as
# full. The sender may exit before the report arrives.
finds_full() {
	! on "$1" ringctl send r service upper count 300 size "$2" >"$tmp/fill" 2>&1 && grep -q full "$tmp/fill"
}

asked_more_than() { [ "$(of_ring "$1" r calls)" -gt "$2" ]; }

storm() { "$here/fixtures/call-storm" -r "$seed" "$@" r >"$tmp/storm" 2>&1; }

# storm_finds KIND PATTERN: checks that an injected fault is detected. Retries, because the fault
# is lost if its server is killed at that moment.
storm_finds() {
	local try
	for try in 1 2 3; do
		storm -n 1000 -k 400 -r $((seed + try)) -t $((60 * slower)) -p "$1" || break
		note "try $try: $1 was not detected"
	done
	matches "injected fault: $1" "$2" "$(cat "$tmp/storm")"
}

about[plants]='the stress test detects lost, duplicate, corrupt and premature completions'
t_plants() {
	calls_start
	storm_finds damaged 'client 0: the answer to another question'
	storm_finds doubled 'client 0: ended twice'
	storm_finds early 'client 0: its server lives'
	storm_finds lost ' open 1 '
}

died_with_its_server() { [[ $(result storm) =~ \ dead\ [1-9] ]]; }

# stormy OPTIONS…: runs the stress test that kills servers; see call-storm.c. A short run kills
# more often. Retries if all servers were idle when they were killed.
stormy() {
	local h try
	calls_start
	for try in 0 1 2; do
		storm -r $((seed + try)) -n "$requests" -k $((requests < 8000 ? 20 : 100)) -w "${CALLS_PACE:-0}" \
			-t $((${CALLS_LIMIT:-$((300 + requests / 200))} * slower)) "$@" || bad 'the stress test failed; see its output below'
		sed 's/^/# /' "$tmp/storm"
		matches storm "begun $((requests / 8 * 8)) .* wrong 0 open 0 twice 0" "$(result storm)"
		! died_with_its_server || break
	done
	died_with_its_server || bad 'no request failed because of a killed server: the test is inconclusive'
	nothing_open r 1 2 3
	known r storm ''
	for h in 1 2 3; do
		note "host $h: $(on $h ringctl -s ring show r | tail -n 1 | grep -o 'calls .*')"
		equal "protocol errors on host $h" 0 "$(of_ring $h r link_errors)"
	done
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
	local own=()
	[ "$order" = fifo ] || own=(-o)
	calls_start slow block
	"$here/fixtures/call-mix" -n 300 -r "$seed" -p r >"$tmp/plant" 2>&1 && bad 'an injected reordering was not detected'
	matches 'injected fault' 'out of order: of 0' "$(cat "$tmp/plant")"
	"$here/fixtures/call-mix" -n "$mixed" -r "$seed" "${own[@]}" -t $((200 * slower)) r >"$tmp/mix" 2>&1 || bad "status $?"
	sed 's/^/# /' "$tmp/mix"
	nothing_open r 1 2 3
}

about[comes]='a joining host learns all services and statuses, and its requests are served'
t_comes() {
	local ring=v hosts_known last
	must hosts_start 3
	must ring_up v 3 order "$order" slow block dead 1500 log 256K
	server 3 serve serve v work
	known v work 3:1
	crowd 2 20 2000
	since=$(ms_now)
	hosts_known='1 2 3' shown member 20
	must host_start 4
	hosts=4
	known_to 4 1 2 3
	host_comes 4 1 2 3
	view v 1,2,3 join 4
	since=$(ms_now)
	hosts_known=4 shown '"node":2,.*"member' 20
	hosts_known='1 2 3 4' known v work 3:1
	part 4 ask ask v work 50 4
	ended ask
	equal 'host 4' 'asked 50 answered 50 wrong 0' "$(result ask)"
	change 'all 3' 2
	hosts_known='1 2 3 4' shown '"progress":3,' 20
	server 4 serve4 serve v new
	hosts_known='1 2 3 4' known v new 4:1
	part 1 ask1 ask v new 50 1
	ended ask1
	nothing_open v 1 2 3 4
}

# ends_with NAME N ERROR: checks that NAME's N requests ended with ERROR. Sets $first and $last to
# the times of the first and last completion.
ends_with() {
	local line
	until_true 10 said "$1" '^ended' || bad "$1 is still waiting"
	line=$(result "$1")
	matches "$1" "^ended $2 $3 $2 at " "$line"
	read -r first last < <(sed -nE 's/.* at ([0-9]+) ([0-9]+)$/\1 \2/p' <<<"$line")
}

held() { grep -c '^held' "$tmp/$1"; }
holds() { [ "$(held "$1")" = "$2" ]; }

busy() {	# HOST RING SERVICE: requests being served, as seen by HOST
	on "$1" ringctl -j service show "$2" | tr '}' '\n' | grep "\"$3\"" | sed -nE 's/.*"busy": ?([0-9]+).*/\1/p'
}

busy_is() {	# HOST RING SERVICE LEAST MOST
	local n
	n=$(busy "$1" "$2" "$3")
	[ "${n:-0}" -ge "$4" ] && [ "${n:-0}" -le "$5" ]
}

about[dies]='only requests to a failed host end with EHOSTDOWN, when the next view is installed'
t_dies() {
	local h begin end first last
	must hosts_start 3
	must ring_up v 3 order "$order" slow block dead 1500 log 256K
	server 3 dying hold v there
	server 2 living hold v here
	known v there 3:1
	known v here 2:1
	part 1 wait1 wait v there 20
	part 2 wait2 wait v there 20
	part 1 keeps wait v here 5
	part 3 gone wait v here 5
	until_true 20 holds dying 40 || bad "host 3 holds $(held dying) of 40"
	until_true 20 holds living 10 || bad "host 2 holds $(held living) of 10"
	# The counts are approximate, because not every change is announced.
	until_true 20 busy_is 1 v there 28 40 || bad "host 1 reports that host 3 has $(busy 1 v there) active requests"
	until_true 20 busy_is 3 v here 6 10 || bad "host 3 reports that host 2 has $(busy 3 v here) active requests"
	ip netns pids h3 >"$tmp/pids"
	ip netns del h3
	ip -n sw link del p3
	{ xargs -r kill -KILL <"$tmp/pids"; wait "${pid[dying]}" "${pid[gone]}"; } 2>/dev/null
	unset 'pid[dying]' 'pid[gone]'
	sleep 1
	for h in 1 2; do
		said wait$h '^ended' && bad "host $h: requests ended before the view change: $(result wait$h)"
	done
	begin=$(ms_now)
	view --reason broken v 1,2
	end=$(ms_now)
	for h in 1 2; do
		ends_with wait$h 20 EHOSTDOWN
		note "host $h: requests ended $((first - begin)) to $((last - begin)) ms after the start of the view change, which took $((end - begin)) ms"
		[ "${first:-0}" -ge "$begin" ] || bad "host $h: a request ended before the view change"
		[ "${last:-0}" -le $((end + 5000 * slower)) ] || bad "host $h: a request ended too late"
	done
	hosts_known='1 2' known v there ''
	said keeps '^ended' && bad "requests to a surviving host ended: $(result keeps)"
	kill_member TERM living
	ends_with keeps 5 replied
	ended living keeps wait1 wait2
	nothing_open v 1 2
	server 2 idle serve v idle
	hosts_known='1 2' known v idle 2:1
	part 1 ask ask v idle 100 1
	ended ask
	until_true 20 busy_is 1 v idle 0 0 || bad "host 1 reports that host 2 has $(busy 1 v idle) active requests"
	equal 'failed on host 1' 20 "$(of_ring 1 v calls_failed)"
	refused 1 'nobody serves' on 1 ringctl call v service there timeout 5 <<<x
}

about[parts]='requests across a partition end on each side with its own view change'
t_parts() {
	local first last
	must hosts_start 3
	must ring_up v 3 order "$order" slow block dead 1500 log 256K
	server 1 one hold v first
	server 3 three hold v third
	known v first 1:1
	known v third 3:1
	part 1 out wait v third 10
	part 3 in wait v first 10
	until_true 20 holds one 10 || bad "host 1 holds $(held one) of 10"
	until_true 20 holds three 10 || bad "host 3 holds $(held three) of 10"
	cut_link 1 3
	cut_link 2 3
	until_true 20 state_is 1 v broken || bad "the ring is $(of_ring 1 v state)"
	until_true 20 state_is 3 v broken || bad "the ring is $(of_ring 3 v state) for host 3"
	view --reason silent v 1,2
	ends_with out 10 EHOSTDOWN
	said in '^ended' && bad 'requests on host 3 ended before its view change'
	view --reason silent v 3
	ends_with in 10 EHOSTDOWN
	heal_link 1 3
	heal_link 2 3
	view v 1,2 join 3
	# The replies to the old requests are discarded. New requests succeed.
	end_of one three
	server 3 again serve v again
	known v again 3:1
	part 1 ask ask v again 50 1
	ended ask
	nothing_open v 1 2 3
}

asks() {	# BYTES
	head -c "$1" /dev/zero | tr '\0' x
}

about[large]='an oversized request fails once with an error message, and the ring continues'
t_large() {
	local h most
	must hosts_start 3
	must ring_up r 3 order "$order" mode 0666 dead 2000 max 2000
	member 3 serve ringctl serve r service same cat
	known r same 3:1
	most=$(($(on 1 ringctl -j ring show r | grep -oE '"max_msg": ?[0-9]+' | grep -oE '[0-9]+$') - 64))
	equal 'largest request' $most "$(asks $most | on 1 ringctl call r service same timeout 20 | tr -d '\n' | wc -c)"
	for h in 1 2; do
		asks $((most + 1)) | on $h ringctl call r service same timeout 20 >"$tmp/large" 2>&1 &&
			bad "host $h sent an oversized request"
		note "host $h: $(head -n 1 "$tmp/large")"
	done
	equal 'largest request after the failures' $most "$(asks $most | on 2 ringctl call r service same timeout 20 | tr -d '\n' | wc -c)"
	nothing_open r 1 2 3
	for h in 1 2 3; do
		equal "protocol errors on host $h" 0 "$(of_ring $h r link_errors)"
	done
	equal 'failed on host 1' 1 "$(of_ring 1 r calls_failed)"
	kill_member TERM serve
}

about[long]='multipart replies have no length limit; a stalled client gets an error and blocks nobody'
t_long() {
	local parts=${CALLS_PARTS:-40} calls=${CALLS_LONG:-1}
	calls_start
	server 3 parts parts r long "$parts"
	known r long 3:1
	part 2 lazy lazy r long
	until_true 10 said lazy '^asked' || bad "$(cat "$tmp/lazy")"
	part 1 ask1 long r long "$parts" "$calls"
	part 2 ask2 long r long "$parts" "$calls"
	ended ask1 ask2
	equal 'host 1' "right $calls" "$(result ask1)"
	equal 'host 2' "right $calls" "$(result ask2)"
	end_of lazy parts
	equal 'stalled client' 'ended ENOBUFS' "$(result lazy)"
	# A single-part reply does not fit after an unread one. The call fails, even with no timeout.
	member 3 big ringctl serve r service big head -c 50000 /dev/zero
	known r big 3:1
	part 1 stuck call r big -1 big
	until_true $((20 * slower)) said stuck '^ENOBUFS: ' || bad "no ENOBUFS for a reply that does not fit: $(cat "$tmp/stuck")"
	kill_member TERM big
	nothing_open r 1 2 3
}

about[round]='members on three hosts call each other in a cycle, and all get replies'
t_round() {
	local n=${CALLS_ROUND:-1000} h
	calls_start
	for h in 1 2 3; do
		part $h round$h round r seat$h seat$((h % 3 + 1)) "$n"
	done
	for h in 1 2 3; do
		until_true $((20 + n / 200)) said round$h "^answered $n wrong 0" || bad "host $h: $(tail -n 3 "$tmp/round$h")"
		note "host $h: $(result round$h)"
	done
	end_of round1 round2 round3
	nothing_open r 1 2 3
}

about[slow]='a client that keeps reading or sending gets all replies, however slow it is'
t_slow() {
	calls_start slow evict 1000
	server 3 serve serve r short
	known r short 3:1
	# The client needs two seconds to read half of a full queue.
	part 1 slow slow r short 80 150 4096
	ended slow
	equal 'short replies' 'ended 80 failed 0' "$(result slow)"
	# The replies do not fit for three seconds, while the client sends more requests.
	part 1 late late r short 80 50 4096
	ended late
	equal 'replies to a client that keeps sending' 'ended 80 failed 0' "$(result late)"
	end_of serve
	# Far more replies than fit, each with more parts than the server may send ahead.
	server 3 serve parts r long 3
	known r long 3:1
	part 1 slow slow r long 30 20 0
	ended slow
	equal 'long replies' 'ended 30 failed 0' "$(result slow)"
	end_of serve
	nothing_open r 1 2 3
}

about[quits]='the pending remote requests of a departing client fail without affecting others'
t_quits() {
	local h
	calls_start slow block
	server 3 hold hold r far
	server 3 serve serve r work
	known r far 3:1
	known r work 3:1
	# The server holds 1,024 requests, so 1,000 of the second client's have to wait.
	part 1 fill wait r far 1000
	until_true 60 equals 1000 1 r calls || bad "fill: $(cat "$tmp/fill")"
	part 1 quits wait r far 1024
	until_true 60 said quits '^begun' || bad "$(cat "$tmp/quits")"
	until_true 60 equals 1024 3 r calls_open || bad "$(of_ring 3 r calls_open) calls are open"
	equal 'calls before the departure' 1024 "$(of_ring 1 r calls)"
	kill_member KILL quits
	# The remaining requests may wait for as long as the slow-reader timeout.
	until_true 60 equals 2024 1 r calls || bad "only $(of_ring 1 r calls) of 2024 calls have started"
	part 2 ask ask r work 100 2
	ended ask
	equal 'host 2' 'asked 100 answered 100 wrong 0' "$(result ask)"
	end_of hold
	ended fill
	matches fill 'ended 1000 replied 1000' "$(result fill)"
	nothing_open r 1 2 3
	for h in 1 2 3; do
		equal "protocol errors on host $h" 0 "$(of_ring $h r link_errors)"
	done
	end_of serve
}

about[each]='a request to each reaches every member once; an unserved request is returned'
t_each() {
	local h i
	calls_start
	for h in 1 2 3; do
		for i in a b; do
			member $h each$h$i ringctl recv r service every count 60 timeout $((60 * slower))
		done
	done
	known r every 1:2 2:2 3:2
	for h in 1 2 3; do
		seq -f "of $h: %g" 20 >"$tmp/jobs$h"
		in_host $h ringctl send r service every each
		"${cmd[@]}" <"$tmp/jobs$h" || bad "host $h cannot send"
	done
	for h in 1 2 3; do
		for i in a b; do
			ended each$h$i
			equal "receiver $h$i" "$(cat "$tmp"/jobs[123] | sort)" "$(sort "$tmp/each$h$i")"
			equal "receiver $h$i, order of the requests from host 1" "$(cat "$tmp/jobs1")" "$(grep 'of 1' "$tmp/each$h$i")"
		done
	done
	known r every ''
	# Send no more requests than the library can queue events for.
	part 1 job job r nobody 20
	ended job
	equal 'requests without a server' 'sent 20 back 20 twice 0 reason ESRCH' "$(result job)"
	server 3 serve serve r work
	known r work 3:1
	part 2 job job r work 30
	ended job
	equal 'requests with a server' 'sent 30 back 0 twice 0 reason none' "$(result job)"
	# The server expects another request format, so it counts these requests as damaged.
	kill_member TERM serve
	wait "${pid[serve]}"
	equal 'server' 'served 30 damaged 30' "$(result serve)"
}

# shellcheck disable=SC2046 # names of tests
[ $# != 0 ] || set -- $(tests_in "$0" "$here"/call-{hides,status,direct}.sh)
run_tests ", order $order" "$@"
