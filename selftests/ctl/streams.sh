# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
#
# ringctl's standard streams: full disks, readers that exit, closed descriptors, orphaned children
# and stall notices. Sourced by ctl.sh, which defines the helper functions.

: "${dir:?must be set by ctl.sh}"
full="cannot write the output: No space left on device"

# into FILE COMMAND...: redirects the command's stdout to FILE
into() {
	"${@:2}" > "$1"
}

# to_nobody FILE COMMAND...: runs the command with a closed pipe as stdout; FILE gets its status
to_nobody() {
	{ timeout 60 "${@:2}"; echo $? > "$1"; } | true
}

# leaves COMMAND...: expects a silent exit with status 0 when the reader of stdout has exited
leaves() {
	to_nobody "$dir/status" "$@" 2> "$dir/recv.err" < "$dir/open"
	ended "$(<"$dir/status")" 0 "closed pipe: ${*@Q}"
	run 0 "no error message" test ! -s "$dir/recv.err"
}

# childless PID: the process has no children, not even zombies
childless() {
	[ "$(pgrep -c -P "$1")" = 0 ]
}

run 0 "(a ring for streams)" ringctl ring add s

# --- write errors ---

for command in help -V "ring show" "-j ring show s" "-jp member show" "service show" "proxy show" \
		status "status s watch"; do
	# shellcheck disable=SC2086 # split into arguments
	reports 1 "$full" into /dev/full ringctl $command
done
ringctl monitor s 2> "$dir/recv.err" > /dev/full &
receiver=$!
eventually listen $receiver
run 0 "(an event)" ringctl ring set s mode 0600
wait $receiver
ended $? 1 "monitor: a full disk"
run 0 "monitor: reports the error" grep -qx "ringctl: $full" "$dir/recv.err"
ringctl recv s count 1 > /dev/full 2> "$dir/recv.err" &
receiver=$!
eventually members s 1
run 0 "(a message)" sh -c 'echo x | ringctl send s'
wait $receiver
ended $? 1 "recv: a full disk"
run 0 "recv: reports the error" grep -qx "ringctl: $full" "$dir/recv.err"

# A disk that fills up during the output
mkdir "$dir/small"
mount -t tmpfs -o size=16k none "$dir/small"
ringctl recv s count 100 > "$dir/small/got" 2> "$dir/recv.err" &
receiver=$!
eventually members s 1
run 0 "(100 messages)" ringctl send s count 100 size 1000
wait $receiver
ended $? 1 "recv: a disk that fills up"
run 0 "recv: reports the error once" test "$(<"$dir/recv.err")" = "ringctl: $full"
umount "$dir/small"

# A caller gets an error if its request cannot be printed.
: > "$dir/call.err"
for what in "call s service work" "send s service work"; do
	ringctl recv s service work > /dev/full 2> "$dir/recv.err" &
	receiver=$!
	eventually offered s work 1
	# shellcheck disable=SC2086 # split into arguments
	printf 'x\n' | ringctl $what 2>> "$dir/call.err"
	wait $receiver
	ended $? 1 "recv service: a full disk, at ${what%% *}"
done
run 0 "the caller gets the error" test "$(<"$dir/call.err")" = \
	'ringctl: line 1: service "work" refused the request: No space left on device (28)'

# --- readers that exit ---

# An open stdin that never has data
mkfifo "$dir/open"
exec {open}<> "$dir/open"
for command in "recv s" "recv s count 2" "recv s service x" monitor "monitor s" "status s watch" \
		"-j status watch" "call s service x"; do
	# shellcheck disable=SC2086 # split into arguments
	leaves ringctl $command
done
for command in "status s watch" "-j status watch"; do
	run 0 "$command: exits with its reader, not with the next change" \
		timeout 60 sh -c "ringctl $command | head -n 1"
done
# shellcheck disable=SC2016 # for the inner shell
timeout 60 sh -c 'ringctl recv s 2> "$1" | head -n 1' - "$dir/recv.err" > "$dir/got" &
receiver=$!
eventually members s 1
run 0 "(one message)" sh -c 'echo one | ringctl send s'
wait $receiver
ended $? 0 "recv: exits with its reader, not with the next message"
run 0 "the reader got its line" test "$(<"$dir/got")" = one
# "send" prints nothing, so a closed stdout must not stop it.
{ echo late | ringctl send s; echo $? > "$dir/status"; } | true
ended "$(<"$dir/status")" 0 "send: ignores a closed stdout"

# A stalled reader must not prevent an exit on SIGTERM.
mkfifo "$dir/stuck"
exec {stuck}<> "$dir/stuck"
ringctl recv s > "$dir/stuck" 2> "$dir/recv.err" &
receiver=$!
eventually members s 1
run 0 "(more than a pipe holds)" ringctl send s count 200 size 1000
# Read more than the pipe held. The receiver then prints the rest, which again overfills the pipe.
head -c 100000 <&"$stuck" > "$dir/got"
kill -TERM $receiver
wait $receiver
ended $? 1 "recv: SIGTERM while its reader is stalled"
run 0 "recv: reports the lost output" grep -q "^ringctl: cannot write the output: " "$dir/recv.err"
exec {stuck}>&-

# --- closed descriptors ---

for command in "send s" "call s service x"; do
	# shellcheck disable=SC2086 # split into arguments
	ringctl $command <&- 2> "$dir/recv.err"
	ended $? 1 "$command: no standard input"
	run 0 "the error is reported" grep -qx "ringctl: cannot read stdin: Bad file descriptor" \
		"$dir/recv.err"
done
for command in "ring show" "status s watch" help; do
	# shellcheck disable=SC2086 # split into arguments
	ringctl $command >&- 2> "$dir/recv.err"
	ended $? 1 "$command: no standard output"
	run 0 "the error is reported" grep -qx "ringctl: cannot write the output: Bad file descriptor" \
		"$dir/recv.err"
done
ringctl ring set s mode 0600 <&- >&- 2>&-
ended $? 0 "a command without I/O runs with closed descriptors"
ringctl ring show nobody <&- >&- 2>&-
ended $? 1 "a failure still sets the exit status"

# --- orphaned children of commands, with the server as process 1 ---

# shellcheck disable=SC2016 # for the inner shell
unshare --pid --fork ringctl serve s service orphans \
	sh -c 'read -r n; sleep 0.1 & (sleep 0.2 &); echo "left $n"; exit "$n"' 2> "$dir/recv.err" &
parent=$!
eventually offered s orphans 1
server=$(pgrep -P $parent)
answered 1 "serve: orphans do not affect exit statuses; a newline is not doubled" '0\n1\n0\n7\n' \
	'left 0\nleft 0\n' \
	"ringctl: line 2: service \"orphans\" refused the request: the command exited with status 1
ringctl: line 4: service \"orphans\" refused the request: the command exited with status 7\n" \
	ringctl call s service orphans
run 0 "serve: as process 1 it leaves no zombies" eventually childless "$server"
kill -TERM "$server"
wait $parent
ended $? 0 "serve: as process 1 it exits on SIGTERM"

# --- stall notices ---

forming='ringctl: ring "f" is forming: '
run 0 "(a ring that waits for a host)" \
	ringctl ring add f scope network insecure node 1 listen 127.0.0.1:5200
run 0 "(an unreachable peer)" ringctl peer add f node 2 addr 127.0.0.1:5201
holds "ring show: why" 'a[0]["state"] == "forming" and len(a[0]["why"]) > 10' ringctl -j ring show f
holds "ring show: no why on a healthy ring" '"why" not in a[0]' ringctl -j ring show s
run 0 "ring show: why, as text" sh -c 'ringctl ring show f | grep -q "^ *why ..*"'
rejected 'timed out waiting for ring "f", which is forming: ..*' ringctl ring wait f timeout 0.3
for command in "ring wait f" "send f" "recv f" "call f service x" "serve f service y cat"; do
	# shellcheck disable=SC2086 # split into arguments
	echo x | ringctl $command 2> "$dir/recv.err" &
	waiter=$!
	run 0 "$command: prints a stall notice" eventually grep -q "^$forming." "$dir/recv.err"
	kill -TERM $waiter 2> "$dir/err"
	wait $waiter
	run 0 "only once" test "$(grep -c "$forming" "$dir/recv.err")" = 1
done
ringctl recv f timeout 0.1 2> "$dir/recv.err"
ended $? 1 "recv: times out before the notice is due"
run 0 "recv: prints the notice anyway" grep -q "^$forming." "$dir/recv.err"
run 0 "(clean up)" ringctl ring del f

# --- completion of ring and service names; help.sh covers the rest ---

# shellcheck disable=SC2016 # for the inner shell
run 0 "completion: skips flags, and offers ring names" bash -c '. ctl/ringctl.bash
	COMP_WORDS=(ringctl -j recv -p s "") COMP_CWORD=5
	_ringctl && [ "${COMPREPLY[*]}" = "topic prefix label service count timeout raw" ] &&
	COMP_WORDS=(ringctl ring -s show "") COMP_CWORD=4 && _ringctl && [ "${COMPREPLY[*]}" = s ]'
ip netns add c
ringctl -n c ring add inner
ringctl -n c recv inner service echo 2> "$dir/recv.err" &
receiver=$!
eventually sh -c 'ringctl -n c service show | grep -q echo'
# shellcheck disable=SC2016 # for the inner shell
run 0 "completion: rings and services of another namespace" bash -c '. ctl/ringctl.bash
	COMP_WORDS=(ringctl -n c call "") COMP_CWORD=4 && _ringctl &&
	[ "${COMPREPLY[*]}" = inner ] &&
	COMP_WORDS=(ringctl -n c call inner service "") COMP_CWORD=6 && _ringctl &&
	[ "${COMPREPLY[*]}" = echo ]'
kill -TERM $receiver
wait $receiver
ringctl -n c ring del inner
ip netns del c

# --- the benchmark must not deadlock when the sockets are full in both directions ---

run 0 "dmring-bench: requests of 8 KiB" timeout 120 \
	bench/dmring-bench -t seqpacket -k requests -s 8192 -x 1 -n 1 measure

exec {open}>&-
run 0 "(clean up)" ringctl ring del s
