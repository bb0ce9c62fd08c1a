# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2016,SC2034,SC2154 # inner shells; variables of ctl.sh
#
# Cases of ctl.sh: call, serve, and send and recv with "service"

# serve SERVICE COMMAND…: starts the server "server" on the ring "r"; $parallel is its option
serve() {
	start server serve r ${parallel:+parallel "$parallel"} service "$@"
	expect_servers r "$1" 1
}

# stop_failed PATTERN…: the server has logged these failed jobs and no other, and exits with 1
stop_failed() {
	kill_member TERM server
	exits 1 server
	errors_are server "$@" "$# of [0-9]+ jobs have failed"
}

# start_callers SERVICE NAME…: each sends one request
start_callers() {
	local name
	echo a >"$tmp/request"
	for name in "${@:2}"; do
		stdin=$tmp/request start "$name" call r service "$1" timeout 60
	done
}

# invalid_service PATTERN NAME
invalid_service() {
	local verb
	for verb in recv send call; do
		reports 1 "service name.*$1" $verb r service "$2" <<<''
	done
	reports 1 "service name.*$1" serve r service "$2" cat
}

about[unserved]='invalid service names, requests that nobody serves, and a ring too small for requests'
t_unserved() {
	local name unserved='"none".*nobody serves'
	new_ring
	for name in $'a\tb' $'a\nb' $'a\x7fb'; do
		invalid_service 'control character' "$name"
	done
	invalid_service 'too long.* 127 ' "$(printf %0128d 0)"
	invalid_service empty ''
	answers 1 'a\nb\n' '' call r service none
	errors_are last "line 1: .*$unserved" "line 2: .*$unserved"
	reports 1 "line 1: .*$unserved" send r service none <<<a
	reports 1 "line 1: .*$unserved" send r service none each <<<a
	answers 0 '' '' call r service none
	run 0 ring add small "${network[@]}" node 1 listen 127.0.0.1:5000 max 64
	reports 1 '"max" of at least 128' serve small service s cat
}

about[long_names]='a long service name works in each command, and so does its abbreviation'
t_long_names() {
	local full=shop.orders.v1.OrderService.Create short='shop.orders~bPezMAUA~ice.Create'
	new_ring
	start server serve r service $full cat
	expect_servers r "$short" 1
	answers 0 'a\n' 'a\n' call r service $full
	answers 0 'b\n' 'b\n' call r service "$short"
	reports 1 "\"${full}d\".*nobody serves" call r service ${full}d <<<c

	start worker recv r service $full.Job count 1 timeout 60
	expect_servers r 'shop.orders~rUSp0rAl~Create.Job' 1
	run 0 send r service $full.Job <<<job
	ended worker
	printed worker 'job\n'
}

about[long_reservations]='long names and prefixes can be reserved and released'
t_long_reservations() {
	local full=shop.orders.v1.OrderService.Create
	new_ring
	run 0 service reserve r $full user 0
	matches 'the reservation' 'shop.orders~bPezMAUA~ice.Create' "$(ringctl service reserved r)"
	run 0 service release r 'shop.orders~bPezMAUA~ice.Create'

	reports 2 '1 to 127 bytes' service reserve r "$(printf %0128d 0)" user 0
	reports 2 'shorten the prefix' service reserve r "${full::31}*" user 0
	run 0 service reserve r "$full.*" user 0
	matches 'the prefix' 'shop.orders~.{8}~e.Create.\*' "$(ringctl service reserved r)"
	run 0 service release r "$full.*"
}

about[call]='call prints one reply a line; the service is shown while it is offered'
t_call() {
	local largest upper=(r service 'to upper')
	new_ring
	serve 'to upper' -- tr a-z A-Z
	answers 0 'hello\nmore of it\n' 'HELLO\nMORE OF IT\n' call "${upper[@]}"
	answers 0 'a\0b\n\n\377\376 last' 'A\0B\n\n\377\376 LAST\n' call "${upper[@]}" timeout 20
	holds 'a == [{"ring": "r", "service": "to upper", "node": 0, "members": 1, "busy": 0}]' service show r
	holds '[(s["ring"], s["service"]) for s in a] == [("r", "to upper")]' service show
	refused 0 '^ring *service *node *members *busy$' ringctl service show r
	holds "[(m['pid'], m['services'], m['calls'], m['held']) for m in a] ==
		[(${pid[server]}, ['to upper'], 0, 0)]" member show r
	refused 0 'services to upper' ringctl member show r
	! needs_users || refused 1 'need read permission' "${as_nobody[@]}" ringctl service show r
	unprivileged holds '{m[k] for m in a for k in ("backlog", "sent", "dropped", "rejected", "calls")} == {None}' \
		member show r
	unprivileged run 1 call "${upper[@]}"
	largest=$(head -c 61440 /dev/zero | tr '\0' x)
	answers 0 "$largest" "${largest^^}\n" call "${upper[@]}"
	reports 1 'line 1 exceeds.*request.* 61440 bytes' send "${upper[@]}" <<<"${largest}x"$'\nshort'
	reports 1 '"size" exceeds.*request.* 61440 bytes' send "${upper[@]}" count 1 size 61441
	stops server
	holds 'a == []' service show r
}

about[large_call]='call and serve carry a request of 1 MiB, and no more'
t_large_call() {
	new_ring
	serve same cat
	{ seq -s ' ' 200000 | head -c 1048576; echo; } >"$tmp/large"
	run 0 call r service same timeout 60 <"$tmp/large"
	succeeds cmp "$tmp/large" "$tmp/last.out"

	reports 1 'line 1 exceeds.*request.* 1048576 bytes' call r service same < <(printf x; cat "$tmp/large")
	stops server
}

about[refusals]='serve refuses a request whose command fails, also after a part of its output'
t_refusals() {
	new_ring
	serve odd sh -c 'read -r n; printf "said %s" "$n"; [ "$n" != kill ] || kill -KILL $$; exit $n'
	answers 1 '0\n13\nkill\n0\n255\n' 'said 0\nsaid 0\n' call r service odd
	errors_are last 'line 2: .*"odd" refused.*status 13$' 'line 3: .*"odd" refused.*signal 9' \
		'line 5: .*"odd" refused.*status 255$'
	stop_failed 'job 2 .*"odd".*status 13 [(]call of 2 bytes' 'job 3 .*signal 9' 'job 5 .*status 255'

	serve lost ./no-such-command
	answers 1 'a\n' '' call r service lost
	errors_are last 'line 1: .*"lost" refused.*No such file'
	stop_failed 'No such file.*"./no-such-command"'

	serve parts sh -c 'read -r n s; head -c "$n" /dev/zero | tr "\0" x; exit "$s"'
	run 0 call r service parts <<<'1000000 0'
	succeeds cmp "$tmp/last.out" <(head -c 1000000 /dev/zero | tr '\0' x; echo)
	answers 1 '200000 5\n3 0\n' 'xxx\n' call r service parts
	errors_are last 'line 1: .*"parts" refused.*status 5$'
	stop_failed 'job 2 .*status 5'
}

about[failed_jobs]='serve logs each one-way job that fails or is killed, and then exits with 1'
t_failed_jobs() {
	new_ring
	parallel=1 serve jobs sh -c 'read -r n; echo "$n" >>"$0"; [ "$n" != long ] || sleep 1000; exit "$n"' "$tmp/jobs"
	answers 0 '0\n3\nlong\n' '' send r service jobs
	expect_output jobs long
	kill_member TERM server
	eventually 60 fails output_has '"jobs"' ringctl -j member show r
	stop_failed 'job 2 .*status 3 [(]one-way' 'job 3 .*killed because the server was stopped'

	serve late sleep 1000
	run 1 call r service late timeout $((2 * slower)) <<<a
	expect_output server 'job 1'
	stop_failed 'job 1 .*killed because it timed out'
}

# jobs_are DONE FAILED UNKNOWN WAITING
jobs_are() {
	eventually 60 output_has "jobs_done $1 jobs_failed $2 jobs_unknown $3 jobs_waiting $4\$" \
		ringctl -s service show r
}

about[job_ends]='serve ends a job when its command has ended, and in the same way'
t_job_ends() {
	local command='read -r n; echo $$ >"$0.$n"; seq 20000; [ "$n" != long ] || exec sleep 1000; exit "$n"'
	new_ring
	parallel=1 serve jobs sh -c "$command" "$tmp/pid"
	answers 0 '0\n3\nlong\n0\n' '' send r service jobs
	eventually 60 [ -s "$tmp/pid.long" ]
	jobs_are 1 1 0 2
	kill -KILL "$(<"$tmp/pid.long")"
	jobs_are 2 2 0 0

	rm "$tmp/pid.long"
	answers 0 'long\n0\n' '' send r service jobs
	eventually 60 [ -s "$tmp/pid.long" ]
	kill_member KILL server
	jobs_are 2 2 1 1
	kill -KILL "$(<"$tmp/pid.long")"
}

about[recv_jobs]='recv takes only the jobs that it prints'
t_recv_jobs() {
	local turn
	new_ring
	serve_gated
	run 0 send r service gate < <(seq 100)
	jobs_are 0 0 0 100

	for turn in {1..10}; do
		stdout=$tmp/turn$turn run 0 recv r service gate count 1 timeout 60
	done
	jobs_are 10 0 0 90
	into_closed_pipe recv r service gate
	jobs_are 10 0 0 90
	stdout=/dev/full run 1 recv r service gate
	jobs_are 10 1 0 89

	run 0 recv r service gate count 87 timeout 60
	equal 'the printed jobs' "$(seq 3 12; seq 14 100)" "$(cat "$tmp"/turn{1..10} "$tmp/last.out")"
	: >"$tmp/gate.open"
	jobs_are 99 1 0 0
	stops server
}

# into_closed_pipe ARGUMENT…: the reader of ringctl's output has exited before its start
into_closed_pipe() {
	local pipe
	exec {pipe}> >(:)
	wait $!
	timeout $((60 * slower)) ringctl "$@" >&$pipe || bad "ringctl $*: status $?"
	exec {pipe}>&-
}

about[recv_blocked]='a job is not done while recv cannot write its line, and fails if the reader exits'
t_recv_blocked() {
	local reader
	new_ring
	mkfifo "$tmp/pipe"
	stdout=$tmp/pipe start worker recv r service work
	exec {reader}<"$tmp/pipe"
	expect_servers r work 1

	# The pipe has space for one line, and for a part of the second.
	run 0 send r service work count 5 size 40000
	succeeds read -r -N 40002 -t $((60 * slower)) -u $reader _
	jobs_are 2 0 0 3
	eventually 60 pipe_has_more_than 40001 <&$reader
	exec {reader}<&-
	exits 1 worker
	jobs_are 2 1 0 2
}

pipe_has_more_than() {
	python3 -IS -c 'import fcntl, sys, termios
sys.exit(int.from_bytes(fcntl.ioctl(0, termios.FIONREAD, bytes(4)), sys.byteorder) <= int(sys.argv[1]))' "$1"
}

about[send_limit]='send waits at the limit of the queue, and fails if a job is lost meanwhile'
t_send_limit() {
	new_ring
	serve_gated
	start sender send r service gate count 200 size 60000
	expect_output sender 'ring "r" is .*full'
	run 0 recv r service gate count 198 timeout 60
	exits 0 sender
	equal 'the jobs' "$(seq 2 199)" "$(cut -d ' ' -f 1 "$tmp/last.out")"

	mkfifo "$tmp/lines"
	stdin=$tmp/lines start sender send r service gate
	{
		: >"$tmp/gate.open"
		jobs_are 200 0 0 0
		rm "$tmp"/gate{,.open}
		echo lost
		eventually 60 [ -s "$tmp/gate" ]
		kill_member KILL server
		expect_output sender 'line 1: .*"gate".*may have been executed'
	} >"$tmp/lines"
	exits 1 sender
	: >"$tmp/gate.open"
}

about[parallel]='serve runs as many commands at a time as "parallel" says'
t_parallel() {
	# Each command blocks until the test has inspected the state, then runs a little longer.
	local meet='echo + >> "$0"; until [ -e "$0.seen" ]; do sleep 0.1; done; sleep 0.5; echo - >> "$0"'
	new_ring
	parallel=2 serve meet sh -c "$meet" "$tmp/meet"
	start_callers meet call{1..4}
	eventually 60 has_lines 2 meet
	eventually 60 output_has '"busy":4' ringctl -j service show r
	holds 'sorted((m["calls"], m["held"]) for m in a) == [(0, 4)] + 4 * [(1, 0)]' member show r
	: >"$tmp/meet.seen"
	ended call{1..4}
	succeeds awk '/[+]/ { n++ } /-/ { n-- } n > most { most = n } END { exit most != 2 || n }' "$tmp/meet"
	stops server
	: >"$tmp/meet"
	parallel=1 serve meet sh -c "$meet" "$tmp/meet"
	start_callers meet call{1..3}
	ended call{1..3}
	equal 'starts and ends' +-+-+- "$(tr -d '\n' <"$tmp/meet")"
	stops server
}

about[interrupted]='a request in flight when its deadline passes, or its server is killed or terminated'
t_interrupted() {
	new_ring
	serve stuck sh -c 'sleep 1000 & echo $! > "$0"; wait' "$tmp/pid"
	answers 1 'a\n' '' call r service stuck timeout 5
	errors_are last 'line 1: .*"stuck".*deadline.*may have been executed'
	# The command's whole process group is killed.
	eventually 60 has_exited "$(<"$tmp/pid")"
	rm "$tmp/pid"
	start_callers stuck call
	eventually 60 [ -s "$tmp/pid" ]
	kill_member KILL server
	exits 1 call
	errors_are call 'line 1: .*"stuck".*server left.*may have been executed'
	kill -KILL "$(<"$tmp/pid")"

	serve late sh -c 'echo > "$0"; sleep 1; echo in time' "$tmp/late"
	start_callers late call
	eventually 60 [ -s "$tmp/late" ]
	stops server
	ended call
	printed call 'in time\n'
}

# serve_gated: serves "gate" with one command at a time, which waits for the file gate.open
serve_gated() {
	rm -f "$tmp"/gate{,.open}
	parallel=1 serve gate sh -c 'echo + >>"$0"; until [ -e "$0.open" ]; do sleep 0.1; done; echo done | tee -a "$0"' "$tmp/gate"
}

# hold_calls NAME…: each sends a request to "gate", and the first command is running
hold_calls() {
	start_callers gate "$@"
	eventually 60 [ -s "$tmp/gate" ]
	eventually 60 output_has "(\"calls\":1,.*){$#}" ringctl -j member show r
}

start_drain() {
	kill_member TERM server
	eventually 60 fails output_has '"gate"' ringctl -j member show r
}

about[drain]='after SIGTERM, serve finishes the requests that have arrived; a second signal kills'
t_drain() {
	new_ring
	serve_gated
	hold_calls call{1,2}
	start_drain
	: >"$tmp/gate.open"
	ended call{1,2} server
	equal 'the replies' 'done done' "$(cat "$tmp"/call{1,2}.out | xargs)"

	# The last server keeps its offer while it works on the waiting jobs.
	serve_gated
	run 0 send r service gate count 3 size 1
	eventually 60 [ -s "$tmp/gate" ]
	kill_member TERM server
	equal 'commands at the start of the drain' + "$(<"$tmp/gate")"
	: >"$tmp/gate.open"
	ended server
	equal 'finished commands' 3 "$(grep -c 'done' "$tmp/gate")"

	serve_gated
	hold_calls call{1,2}
	start_drain
	stop_failed 'job 1 .*server was stopped'
	exits 1 call1
	exits 1 call2
	equal 'commands' + "$(<"$tmp/gate")"
}

about[queue]='a new server takes over the queue of a busy one'
t_queue() {
	new_ring
	serve_gated
	hold_calls call{1..5}
	start second serve r service gate sh -c 'echo + >>"$0"; echo new' "$tmp/taken"
	eventually 60 output_is '3' grep -sc + "$tmp/taken"

	: >"$tmp/gate.open"
	ended call{1..5}
	equal 'the replies' 'done done new new new' "$(sort "$tmp"/call{1..5}.out | xargs)"
	stops server second
}

about[serve_deleted]='serve and call fail when their ring is deleted, also while a command runs'
t_serve_deleted() {
	local silent
	new_ring
	serve_gated
	hold_calls call
	mkfifo "$tmp/silent"
	exec {silent}<>"$tmp/silent"
	stdin=$tmp/silent start idle call r service s
	expect_members r 3

	run 0 ring del r
	exits 1 server
	exits 1 call idle
	exec {silent}>&-
	errors_are server 'ring was deleted' 'job 1 .*ended before the job' '1 of 1 jobs'
	errors_are call 'ring was deleted'
	errors_are idle 'ring was deleted'
}

# start_workers OPTION…: two receivers of the service "work"
start_workers() {
	start first recv r service work timeout 60 "$@"
	start second recv r service work timeout 60 "$@"
	expect_servers r work 2
}

about[oneway]='one-way requests reach one server in turn, or each server, but no other member'
t_oneway() {
	new_ring
	start first recv r service work count 100 timeout 60
	expect_servers r work 1
	run 0 send r service work < <(seq 99)
	answers 0 'last\n' '\n' call r service work
	ended first
	printed first "$(seq 99)\nlast\n"
	reports 1 'timed out.* 0 requests' recv r service work timeout 0.3

	start_workers count 50 raw
	run 0 send r service work count 100 size 10
	ended first second
	equal 'bytes of each server' '500 500' "$(stat -c %s "$tmp"/{first,second}.out | xargs)"

	start_workers count 3
	start recv recv r count 1 timeout 60
	expect_members r 3
	answers 0 'a\nb\nc\n' '' send r service work each
	run 0 send r <<<all
	ended first second recv
	printed first 'a\nb\nc\n'
	printed second 'a\nb\nc\n'
	printed recv 'all\n'
}
