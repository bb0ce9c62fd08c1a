#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# ringctl and the netlink family: syntax, JSON fields, error messages, permissions, messaging and
# a ring of two hosts. Prints KTAP. Run as root in a guest, from the top of the repository.
#
#   ns a                                ns b
#   ring "two" node 1  ------------->   ring "two" node 2
#   10.9.0.1:5000      <-------------   10.9.0.2:5000
#           a0 ------------------------- b0   (veth)
#
# Usage: ctl.sh [streams|topics]. With an argument, only streams.sh or topics.sh runs.

set -u
# shellcheck source=../lib/ktap.sh
. "${0%/*}/../lib/ktap.sh"
export PATH=$PWD/ctl:$PATH
dir=$(mktemp -d)
loaded=

# not_ok NAME: fails a test and shows the command's output
not_ok() {
	sed 's/^/# /' "$dir/out" "$dir/err"
	bad "$1"
	verdict "$1"
}

# run STATUS NAME COMMAND...: checks the exit status
run() {
	local want=$1 name=$2 status=0
	shift 2
	"$@" > "$dir/out" 2> "$dir/err" < /dev/null || status=$?
	if [ $status = "$want" ]; then
		verdict "$name"
	else
		echo "# status $status, not $want: $*"
		not_ok "$name"
	fi
}

# reports STATUS MESSAGE COMMAND...: checks the exit status and all of stderr
reports() {
	local want=$1 message=$2 status=0
	shift 2
	"$@" > "$dir/out" 2> "$dir/err" < /dev/null || status=$?
	if [ $status = "$want" ] && [ "$(<"$dir/err")" = "ringctl: $message" ]; then
		verdict "${*@Q} : $message"
	else
		echo "# status $status, not $want; expected: ringctl: $message"
		not_ok "$*"
	fi
}

# rejected REGEX COMMAND...: expects status 1 and one error message that matches REGEX
rejected() {
	local want=$1 status=0 lines
	shift
	"$@" > "$dir/out" 2> "$dir/err" < /dev/null || status=$?
	mapfile -t lines < "$dir/err"
	if [ $status = 1 ] && [ ${#lines[@]} = 1 ] && [[ ${lines[0]} =~ ^"ringctl: ".*$want ]]; then
		verdict "${*@Q} : ${lines[0]#ringctl: }"
	else
		echo "# status $status; expected: $want"
		not_ok "$*"
	fi
}

# One Python process evaluates all expressions, because it takes seconds to start under emulation.
# Each input line is a file name and an expression; each output line is the result. Expressions can
# use "text" (the file's contents), "a" (its JSON value) and "lines" (the JSON value of each line).
coproc evaluator {
	exec python3 -IS -u -c '
import json, sys

def lines(text):
	return [json.loads(line) for line in text.splitlines()]

for line in sys.stdin:
	try:
		name, expression = line.split(None, 1)
		names = {"text": open(name).read()}
		if "lines" in expression:
			names["lines"] = lines(names["text"])
		else:
			names["a"] = json.loads(names["text"])
		answer = eval("(" + expression.rstrip() + ")", names)
	except Exception as e:
		answer = type(e).__name__ + ": " + str(e)
	print(str(answer).replace("\n", " "))
'
}

# value EXPRESSION COMMAND...: evaluates EXPRESSION on the command's output, into $answer
value() {
	local expression=$1
	shift
	"$@" > "$dir/out" 2> "$dir/err" < /dev/null
	printf '%s %s\n' "$dir/out" "${expression//$'\n'/ }" >&"${evaluator[1]}"
	answer='the evaluator timed out'
	read -r -t 60 answer <&"${evaluator[0]}"
}

# holds NAME EXPRESSION COMMAND...: expects EXPRESSION to be true for the command's output
holds() {
	local name=$1 answer
	shift
	value "$@"
	if [ "$answer" = True ]; then
		verdict "$name"
	else
		echo "$answer" >> "$dir/err"
		not_ok "$name: $1"
	fi
}

# same NAME FILE FILE
same() {
	run 0 "$1" cmp "$2" "$3"
}

# answered STATUS NAME INPUT OUT ERR COMMAND...: checks status, stdout and stderr for INPUT.
# INPUT, OUT and ERR are printf formats.
answered() {
	local want=$1 name=$2 input=$3 out=$4 err=$5 status=0
	shift 5
	# shellcheck disable=SC2059 # they are formats
	printf "$input" | "$@" > "$dir/out" 2> "$dir/err" || status=$?
	# shellcheck disable=SC2059
	printf "$out" > "$dir/want.out"
	# shellcheck disable=SC2059
	printf "$err" > "$dir/want.err"
	if [ $status = "$want" ] && cmp -s "$dir/out" "$dir/want.out" &&
			cmp -s "$dir/err" "$dir/want.err"; then
		verdict "$name"
	else
		echo "# status $status, not $want; expected: ${out@Q} ${err@Q}"
		not_ok "$name"
	fi
}

# ended STATUS WANT NAME: checks the status of a background program whose stderr is in recv.err
ended() {
	: > "$dir/out"
	cp "$dir/recv.err" "$dir/err"
	if [ "$1" = "$2" ]; then
		verdict "$3"
	else
		echo "# status $1, not $2"
		not_ok "$3"
	fi
}

# eventually COMMAND...: repeats the command silently until it succeeds
eventually() {
	until_true 60 "$@" > /dev/null 2>&1
}

# listen PID...: all these processes have subscribed to the kernel's events
listen() {
	local pid
	for pid; do
		subscribed "$pid" || return
	done
}

members() {
	[ "$(ringctl member show "$1" | wc -l)" -ge "$2" ]
}

# offered RING SERVICE N: N members offer the service
offered() {
	ringctl service show "$1" | grep -Eq "^$1 +$2 +0 +$3 "
}

# gone PID: the process has exited; it may still be a zombie
gone() {
	! grep -q '^State:.[^XZ]' "/proc/$1/status"
}

has_lines() {
	[ "$(wc -l < "$1")" -ge "$2" ]
}

unprivileged() {
	setpriv --reuid=65534 --regid=65534 --clear-groups --inh-caps=-all "$@"
}

echo "KTAP version 1"

if [ -d /sys/module/dmring ]; then
	verdict "error without the module # SKIP it is loaded"
else
	reports 1 'the dmring module is not loaded; run "modprobe dmring"' ringctl ring show
	insmod "${DMRING_MODULE:-kmod/dmring.ko}" || exit 1
	loaded=1
fi

# The number of tests is known only at the end.
clean_up_and_finish() {
	if [ -n "$loaded" ]; then
		run 0 "unload" rmmod dmring
	fi
	rm -rf "$dir"
	test_plan=$test_no
	echo "1..$test_plan"
	finish
}

if [ "${1:-}" = streams ]; then
	. selftests/ctl/streams.sh
	clean_up_and_finish
	exit
fi
if [ "${1:-}" = topics ]; then
	. selftests/ctl/topics.sh
	clean_up_and_finish
	exit
fi

# --- usage errors: status 2, and the message names the argument ---

# invalid VALUE OPTION EXPECTED COMMAND...
invalid() {
	reports 2 "invalid value \"$1\" for \"$2\": expected $3" "${@:4}"
}

no_netns='network namespace "nowhere" does not exist; see "ip netns"'
seconds='a number of seconds from 0 to 1000000000'

reports 2 'the object is missing; see "ringctl help"' ringctl
reports 2 'unknown object "rung"; see "ringctl help"' ringctl rung
reports 2 'the verb is missing; see "ringctl ring help"' ringctl ring
reports 2 'unknown verb "make"; see "ringctl ring help"' ringctl ring make
reports 2 'unknown flag "-x"; see "ringctl help"' ringctl -x ring show
reports 2 'unknown flag "-jx"; see "ringctl help"' ringctl -jx ring show
reports 2 'unexpected argument "-x"' ringctl ring show r -x
reports 2 'unknown object "-h"; see "ringctl help"' ringctl -- -h
reports 2 'unexpected argument "-j"' ringctl ring show r -- -j
reports 2 'unknown option "more"' ringctl send r service -j more
reports 2 '-n needs the name of a network namespace' ringctl -j -n
reports 2 '--netns needs the name of a network namespace' ringctl ring show r --netns
reports 1 "$no_netns" ringctl ring show r -n nowhere
reports 1 "$no_netns" ringctl up --netns nowhere -n x
reports 2 '"a/b" is not a valid name for a network namespace' ringctl --netns a/b ring show
reports 2 '".." is not a valid name for a network namespace' ringctl -n .. ring show
reports 1 "$no_netns" ringctl -n nowhere ring show
reports 2 'the ring name is missing' ringctl ring add
reports 2 'unknown option "colour"' ringctl ring add r colour red
reports 2 '"scope" needs a value' ringctl ring add r scope
invalid galaxy scope 'machine|network' ringctl ring add r scope galaxy
reports 2 '"scope" is given twice' ringctl ring add r scope machine scope machine
invalid lifo order 'fifo|total|safe' ringctl ring add r order lifo
invalid x node 'a whole number' ringctl ring add r node x
invalid -1 node 'a whole number' ringctl ring add r node -1
reports 2 'value "4294967296" for "node" is too large (at most 4294967295)' \
	ringctl ring add r node 4294967296
invalid 1k slots 'a whole number' ringctl ring add r slots 1k
invalid 1X log 'a number of bytes, optionally with K, M or G' ringctl ring add r log 1X
for size in 99999999999999G 18446744073709551616; do
	reports 2 "value \"$size\" for \"log\" is too large (at most 18446744073709551615)" \
		ringctl ring add r log $size
done
invalid 0688 mode 'an octal number' ringctl ring add r mode 0688
reports 2 '"owner": user "no-such-user" does not exist' ringctl ring add r owner no-such-user
reports 2 '"group": group "no-such-group" does not exist' ringctl ring add r group no-such-group
invalid away slow 'evict MS|block|drop' ringctl ring add r slow away
reports 2 '"slow evict" needs a value' ringctl ring add r slow evict
invalid soon 'slow evict' 'a whole number' ringctl ring add r slow evict soon
while read -r addr message; do
	reports 2 "\"listen\": $message" ringctl ring add r listen "$addr"
	reports 2 "\"addr\": $message" ringctl peer add r node 2 addr "$addr"
done <<'ADDR'
10.0.0.1 "10.0.0.1" has no port; write ADDR:PORT
10.0.0.1: "10.0.0.1:" has no port after the colon
10.0.0.1:x "x" is not a port number
10.0.0.1:0 port 0 is out of range (1 to 65535)
10.0.0.1:65536 port 65536 is out of range (1 to 65535)
:5 ":5" has no address before the port
300.0.0.1:1 "300.0.0.1" is not an IPv4 address
10.1:1 "10.1" is not an IPv4 address
::1:5000 "::1:5000": an IPv6 address needs brackets; write [ADDR]:PORT
[::1:5000 "[::1:5000" has no closing "]"
[::1] "[::1]" has no port; write ADDR:PORT
[::z]:1 "::z" is not an IPv6 address
[fe80::1]:1 link-local "[fe80::1]:1" needs an interface; write [fe80::1%INTERFACE]:PORT
[fe80::1%eth7]:1 interface eth7 does not exist
ADDR
reports 2 'unexpected argument "more"' ringctl ring del r more
reports 2 'unexpected argument "more"' ringctl ring show r more
invalid x timeout "$seconds" ringctl ring wait r timeout x
reports 2 'required option "node" is missing' ringctl peer add r addr 10.0.0.1:1
reports 2 'required option "addr" is missing' ringctl peer add r node 2
reports 2 'required option "node" is missing' ringctl peer del r
invalid x 'member evict' 'a whole number' ringctl member evict r x
reports 2 '"count" needs "size"' ringctl send r count 1
reports 2 '"count" needs a value' ringctl recv r count
reports 2 '"size" needs "count"' ringctl send r service s size 1
reports 2 '"each" needs "service"' ringctl send r each
reports 2 'unknown option "each"' ringctl recv r service s each
reports 2 '"service" needs a value' ringctl recv r service
reports 2 'the ring name is missing' ringctl call
reports 2 'required option "service" is missing' ringctl call r
reports 2 '"service" needs a value' ringctl call r service
reports 2 '"service" is given twice' ringctl call r service s service s
reports 2 'unknown option "each"' ringctl call r service s each
invalid -1 timeout "$seconds" ringctl call r service s timeout -1
reports 2 'the ring name is missing' ringctl serve
reports 2 'required option "service" is missing' ringctl serve r
reports 2 'expected "service" before "cat"' ringctl serve r cat
reports 2 '"service" needs a value' ringctl serve r service
reports 2 'the command is missing after the service name' ringctl serve r service s
invalid many parallel 'a whole number' ringctl serve r parallel many service s cat
for n in 0 1025; do
	reports 2 '"parallel" must be from 1 to 1024' ringctl serve r parallel $n service s cat
done
reports 2 'expected "service" before "timeout"' ringctl serve r parallel 2 timeout 5 service s cat
reports 2 'the verb is missing; see "ringctl service help"' ringctl service
reports 2 'unknown verb "list"; see "ringctl service help"' ringctl service list
reports 2 'unexpected argument "more"' ringctl service show r more
reports 2 'unexpected argument "look"' ringctl status r look
reports 2 'unexpected argument "more"' ringctl status r watch more
reports 2 'the name of the configuration file is missing' ringctl up
reports 2 'the name of the configuration file is missing' ringctl up --configured
reports 2 'required option "attempt" is missing' ringctl view prepare r number 2
reports 2 'required option "hosts" is missing' ringctl view fill r number 2 attempt 1 prev 1
for list in 1 1: :1 x:1 1:z 1:1:goes 1:1:stays:x 4294967296:1 '1:1,'; do
	reports 2 '"hosts": invalid list of hosts; expected ID:INCARNATION[:stays],...' \
		ringctl view fill r number 2 attempt 1 prev 1 hosts "$list"
done
for list in 1 1:a 1:5:bored 1:18446744073709551616; do
	reports 2 '"cut": invalid list of hosts; expected ID:MESSAGES[:REASON],...' \
		ringctl view fill r number 2 attempt 1 prev 1 hosts 1:1 cut $list
done
reports 2 '"hosts": the list has too many hosts' \
	ringctl view fill r number 2 attempt 1 prev 1 hosts "$(printf '1:1,%.0s' {1..1100})"
for object in ring peer member proxy view service status monitor send recv call serve up down; do
	run 0 "$object help" ringctl $object help
done
run 0 "help" ringctl help
for flag in -h --help; do
	# shellcheck disable=SC2016 # for the inner shell
	run 0 "$flag anywhere: the object's help" \
		sh -c '[ -n "$(ringctl recv help)" ] && [ "$(ringctl recv r "$1")" = "$(ringctl recv help)" ]' - $flag
done
run 0 "--version" ringctl --version

# --- kernel errors: status 1, the kernel's message, and no change ---

add() { ringctl ring add "$@"; }
long=$(printf 'n%.0s' {1..32})
no_ring='there is no ring "r" here; each network namespace has its own rings'
network=(scope network insecure)

reports 1 'the ring name is missing or empty' add ''
reports 1 'the ring name is too long (maximum 31 bytes)' add "$long"
for name in a/b 'a b' $'a\tb' $'a\nb' $'a\x01b' $'a\x7fb'; do
	reports 1 'the ring name must not contain a slash, space or control character' add "$name"
done
for size in 100000 32K 2G 0; do
	rejected 'log.*power of two' add r log $size
done
reports 1 '"slots" must be from 1 to 4096, not 0' add r slots 0
reports 1 '"slots" must be from 1 to 4096, not 4097' add r slots 4097
reports 1 '"slow evict" must be from 1 to 3600000 ms, not 0' add r slow evict 0
reports 1 '"mode" must be from 0 to 777, not 1000' add r mode 1000
reports 1 '"max" must be from 1 to 1048576 bytes, not 1048577' add r max 1048577
reports 1 '"dead" must be from 30 to 60000 ms, not 5' add r "${network[@]}" dead 5
rejected 'log of 65536 bytes is too small' add r log 64K max 1M
rejected "scope network" add r node 1
rejected "scope network" add r listen 127.0.0.1:5000
rejected "scope network" add r dead 200
rejected "scope network" add r insecure
rejected "scope network" add r coordinated
rejected 'needs "node"' \
	add r "${network[@]}" listen 127.0.0.1:5000
reports 1 '"node" must be from 1 to 4294967295, not 0' add r "${network[@]}" node 0
rejected 'needs "listen"' add r "${network[@]}" node 1
rejected 'TLS.*"insecure"' \
	add r scope network node 1 listen 127.0.0.1:5000
for what in "ring del" "ring show" "ring wait" "ring set" "peer show" "member show" "proxy show" \
		"view show" "topic show" "service show" "status" "recv" "send"; do
	# shellcheck disable=SC2086 # split into arguments
	reports 1 "$no_ring" ringctl $what r
done
reports 1 "$no_ring" ringctl status r watch
for what in "recv r service s" "send r service s" "call r service s" "serve r service s cat"; do
	# shellcheck disable=SC2086 # split into arguments
	reports 1 "$no_ring" ringctl $what
done
reports 1 "$no_ring" ringctl peer add r node 2 addr 10.0.0.1:1
reports 1 "$no_ring" ringctl member evict r 1
reports 1 "$no_ring" ringctl view prepare r number 2 attempt 1
reports 1 "$no_ring" ringctl proxy elect r member 3
rejected '"rotate" must be from 1 to 86400 s or never, not 0' \
	add r "${network[@]}" node 1 listen 127.0.0.1:5000 rotate 0
rejected '"proxy-timeout" must be from 10 to 3600000 ms, not 9' \
	add r "${network[@]}" node 1 listen 127.0.0.1:5000 proxy-timeout 9
rejected '"rotate" requires scope network' add r rotate 5
holds "the rejected commands created no ring" "a == []" ringctl -j ring show
holds "service show: empty" "a == []" ringctl -j service show
holds "status: empty" "a == []" ringctl -j status

run 0 "add: small messages" add small "${network[@]}" node 1 listen 127.0.0.1:5000 max 64
rejected 'requests and statuses between hosts need a "max" of at least 128 bytes' \
	ringctl serve small service s cat
run 0 "peer add" ringctl peer add small node 2 addr 127.0.0.1:5001
# The incarnation would allow another host to impersonate this one.
shown='ringctl -j ring show small; ringctl -j peer show small; ringctl -j view show small'
own=$(ringctl -j ring show small | sed -nE 's/.*"incarnation": ?"([0-9a-f]+)".*/\1/p')
run 0 "incarnation" sh -c "{ $shown; } | grep -q \"${own:-none}\""
# shellcheck disable=SC2016 # for the inner shell
run 0 "without CAP_NET_ADMIN: no incarnation" unprivileged sh -c \
	'said=$(eval "$1") && [ -n "$said" ] && ! echo "$said" | grep -E "$2|incarnation\": ?\""' - "$shown" "${own:-none}"
run 0 "del" ringctl ring del small

# --- a ring of scope machine ---

run 0 "add" add r
rejected 'ring "r".*already' add r
rejected 'scope machine.*no peers' ringctl peer add r node 2 addr 10.0.0.1:1
rejected 'no member 7' ringctl member evict r 7
rejected 'slow, rotate, proxy-timeout, owner, group, mode' ringctl ring set r log 2M
rejected '"proxy-timeout" requires scope network' ringctl ring set r proxy-timeout 500
rejected 'scope machine.*no proxy' ringctl proxy elect r
rejected 'scope machine.*no views' ringctl view prepare r number 2 attempt 1
rejected 'scope machine.*no views' ringctl view show r
holds "view show: only rings of scope network" "a == []" ringctl -j view show
holds "ring show: names" \
	'{"name", "scope", "order", "node", "state", "members", "hosts", "proxy", "view", "stats",
	  "log", "slots", "max_msg", "slow", "mem_ring", "mem_member"} <= set(a[0])' ringctl -j ring show r
holds "ring show: types" \
	'all(type(a[0][n]) is int for n in ("node", "members", "hosts", "view", "log", "mem_ring")) and
	 all(type(a[0][n]) is str for n in ("name", "scope", "order", "state", "slow")) and
	 {"member", "pid", "term"} <= set(a[0]["proxy"]) and a[0]["proxy"]["member"] is None and
	 all(type(v) is int for v in a[0]["stats"].values())' ringctl -j ring show r
holds "ring show: defaults" \
	'(a[0]["name"], a[0]["scope"], a[0]["order"], a[0]["state"], a[0]["log"], a[0]["slots"],
	  a[0]["slow"], a[0]["slow_ms"], a[0]["mode"], a[0]["owner"], a[0]["members"]) ==
	 ("r", "machine", "fifo", "up", 1048576, 4096, "evict", 1000, "0600", 0, 0)' ringctl -j ring show
holds "ring show: order of the JSON fields" \
	'" ".join(a[0]) == "name scope order node state members hosts view proxy log slots max_msg "
	 "slow slow_ms dead_ms rotate proxy_timeout_ms owner group mode identify insecure "
	 "coordinated resvport mem_ring mem_member stats"' ringctl -j ring show r
answered 0 "ring show: layout of the text" '' 'ring r scope machine order fifo node N state up
    members N hosts N view N
    log N slots N max_msg N slow evict slow_ms N dead_ms N rotate N proxy_timeout_ms N
    owner N group N mode N
    mem_ring N mem_member N\n' '' sh -c 'ringctl ring show r | sed -E "s/[0-9]+/N/g"'
holds "-p indents the JSON" 'len(a) == 1 and text.count("\n") > 20' \
	ringctl -jp ring show
for order in total safe; do
	run 0 "order $order" ringctl ring add ordered order $order
	holds "order $order is shown" "a[0]['order'] == '$order'" ringctl -j ring show ordered
	run 0 "delete the ring" ringctl ring del ordered
done
run 0 "separate flags" ringctl -j -p --stats ring show
holds "flags after the arguments" 'a[0]["name"] == "r" and text.count("\n") > 20' ringctl ring -p show r --json
run 0 "wait: state up counts as ready" ringctl ring wait r timeout 5
run 0 "set" ringctl ring set r slow drop owner 1000 group 1001 mode 0660
holds "set: the options have changed" '(a[0]["slow"], a[0]["owner"], a[0]["group"], a[0]["mode"]) ==
	("drop", 1000, 1001, "0660")' ringctl -j ring show r
# A long timeout, so that members are not evicted on a loaded machine
run 0 "set, by name" ringctl ring set r slow evict 60000 owner root group root
run 0 "text has statistics with -s" sh -c 'ringctl -s ring show r | grep -q "stats messages 0"'
run 1 "text has no statistics without -s" sh -c 'ringctl ring show r | grep -q stats'

# --- members and messages ---

seq 1 20000 > "$dir/lines"
ringctl recv r count 20000 timeout 60 > "$dir/got" 2> "$dir/recv.err" &
receiver=$!
eventually members r 1
holds "member show: names" \
	'{"ring", "id", "pid", "comm", "weight", "willing", "services", "backlog"} <= set(a[0]) and
	 a[0]["services"] == [] and a[0]["willing"] is True and a[0]["comm"] == "ringctl" and
	 a[0]["pid"] == '$receiver ringctl -j member show r
run 0 "send lines" sh -c "ringctl send r < $dir/lines"
wait $receiver
ended $? 0 "recv: status"
same "recv: every line, in order" "$dir/lines" "$dir/got"
holds "the messages are counted" 'a[0]["stats"]["messages"] == 20000' ringctl -j ring show r

printf 'a\0b\n\n\xff\xfe last' > "$dir/binary"
ringctl recv r count 3 timeout 30 > "$dir/got" &
receiver=$!
eventually members r 1
run 0 "send: NUL, an empty line, no newline at the end" sh -c "ringctl send r < $dir/binary"
wait $receiver
(cat "$dir/binary"; echo) > "$dir/lines"
same "recv: binary data is unchanged" "$dir/lines" "$dir/got"

ringctl recv r count 100 timeout 30 raw > "$dir/got" &
receiver=$!
eventually members r 1
run 0 "send count size" ringctl send r count 100 size 1K
wait $receiver
run 0 "recv raw: only the payload" test "$(stat -c %s "$dir/got")" = 102400

value 'a[0]["max_msg"]' ringctl -j ring show r
max=$answer
{ echo fits; head -c $((max + 1)) /dev/zero | tr '\0' x; } > "$dir/lines"
reports 1 "line 2 exceeds the maximum message size of $max bytes" \
	sh -c "ringctl send r < $dir/lines"
reports 1 "\"size\" exceeds the maximum message size of $max bytes" \
	ringctl send r count 1 size $((max + 1))
reports 1 "timed out after receiving 0 messages" ringctl recv r timeout 0.3

ringctl recv r > "$dir/got" 2> "$dir/recv.err" &
receiver=$!
eventually members r 1
kill -TERM $receiver
wait $receiver
ended $? 0 "recv: on SIGTERM, exits with status 0"

ringctl recv r > "$dir/got" 2> "$dir/recv.err" &
receiver=$!
eventually members r 1
ringctl send r count 3 size 2
value 'a[0]["id"]' ringctl -j member show r
run 0 "evict" ringctl member evict r "$answer"
wait $receiver
ended $? 1 "recv: evicted"
run 0 "recv: reports the error" grep -q 'no longer a member' "$dir/recv.err"

ringctl recv r > "$dir/got" 2> "$dir/recv.err" &
receiver=$!
eventually members r 1
kill -STOP $receiver
ringctl send r count 2000 size 1K &
sender=$!
waits_for_receiver() {
	ringctl ring show r | grep -q "senders are blocked: member .*pid $receiver, ringctl"
}
eventually waits_for_receiver
ended $? 0 "ring show: names the member that blocks senders"
kill -CONT $receiver
wait $sender
ended $? 0 "senders continue when it reads"
kill $receiver
wait $receiver

# shellcheck disable=SC2016 # for the inner shell
timeout 60 sh -c 'ringctl recv r 2> "$1" | head -n 3 > "$2"' - "$dir/recv.err" "$dir/got" &
receiver=$!
eventually members r 1
run 0 "(send 50,000 messages)" sh -c 'seq 50000 | ringctl send r'
wait $receiver
# shellcheck disable=SC2016 # for the inner shell
run 0 "recv: exits silently with its reader" \
	sh -c '[ "$1" = 0 ] && [ ! -s "$2" ] && [ "$(wc -l < "$3")" = 3 ]' - $? "$dir/recv.err" "$dir/got"

# --- services and requests ---

for what in "recv r service" "send r service" "call r service"; do
	for name in $'a\tb' $'a\nb' $'a\x7fb'; do
		# shellcheck disable=SC2086 # split into arguments
		reports 1 "the service name contains a control character" \
			sh -c 'echo | ringctl "$@"' - $what "$name"
	done
	# shellcheck disable=SC2086
	reports 1 "the service name is too long (at most 31 bytes)" sh -c 'echo | ringctl "$@"' - $what "$long"
	# shellcheck disable=SC2086
	reports 1 "the service name is empty" sh -c 'echo | ringctl "$@"' - $what ""
done
reports 1 "the service name contains a control character" ringctl serve r service $'a\nb' cat
reports 1 "the service name is too long (at most 31 bytes)" ringctl serve r service "$long" cat
reports 1 "the service name is empty" ringctl serve r service "" cat
no_server='request to service "none" failed: nobody serves this service'
answered 1 "call: no server" 'a\nb\n' '' \
	"ringctl: line 1: $no_server\nringctl: line 2: $no_server\n" ringctl call r service none
answered 1 "send: no server" 'a\n' '' "ringctl: line 1: $no_server\n" ringctl send r service none
answered 1 "send each: no server" 'a\n' '' "ringctl: line 1: $no_server\n" \
	ringctl send r service none each
run 0 "call: empty input" ringctl call r service none

# serve SERVICE ARGS...: starts "ringctl serve r ARGS..." and waits until it offers SERVICE
serve() {
	ringctl serve r "${@:2}" 2> "$dir/recv.err" &
	server=$!
	eventually offered r "$1" 1
}

# unserve NAME: stops the server and expects status 0
unserve() {
	kill -TERM $server
	wait $server
	ended $? 0 "$1"
}

serve "to upper" service "to upper" tr a-z A-Z
answered 0 "call: one reply per line" 'hello\nmore of it\n' 'HELLO\nMORE OF IT\n' '' \
	ringctl call r service "to upper"
answered 0 "call: NUL, an empty line, no newline at the end" 'a\0b\n\n\377\376 last' \
	'A\0B\n\n\377\376 LAST\n' '' ringctl call r service "to upper" timeout 20
holds "service show" \
	'a == [{"ring": "r", "service": "to upper", "node": 0, "members": 1, "busy": 0}]' \
	ringctl -j service show r
holds "service show: all rings" '[(s["ring"], s["service"]) for s in a] == [("r", "to upper")]' \
	ringctl -j service show
run 0 "service show as a table" \
	sh -c 'ringctl service show r | grep -q "^ring *service *node *members *busy$"'
holds "member show: services" \
	'[(m["pid"], m["services"], m["calls"], m["held"]) for m in a] ==
	 [('$server', ["to upper"], 0, 0)]' ringctl -j member show r
run 0 "member show: services as text" sh -c 'ringctl member show r | grep -q "services to upper"'
# shellcheck disable=SC2016 # for the inner shell
run 0 "service show without CAP_NET_ADMIN" \
	sh -c 'setpriv --reuid=65534 --regid=65534 --clear-groups --inh-caps=-all \
		"$(command -v ringctl)" service show r | grep -q "to upper"'
holds "member show without CAP_NET_ADMIN: nothing that counts messages" \
	'{m[k] for m in a for k in ("backlog", "sent", "dropped", "rejected", "calls")} == {None}' \
	unprivileged ringctl -j member show r
run 1 "mode 0600: no calling" unprivileged ringctl call r service "to upper"
head -c 61440 /dev/zero | tr '\0' x > "$dir/lines"
# shellcheck disable=SC2016 # for the inner shell
run 0 "call: the largest request" \
	sh -c 'ringctl call r service "to upper" < "$1" | tr -d "X\n" | cmp - /dev/null' - "$dir/lines"
{ cat "$dir/lines"; printf 'x\nshort\n'; } > "$dir/long"
# shellcheck disable=SC2016
answered 1 "call: a line that is too long, and the next one" '' 'SHORT\n' \
	'ringctl: line 1 exceeds the maximum request size of 61440 bytes\n' \
	sh -c 'ringctl call r service "to upper" < "$1"' - "$dir/long"
# shellcheck disable=SC2016
reports 1 "line 1 exceeds the maximum request size of 61440 bytes" \
	sh -c 'ringctl send r service "to upper" < "$1"' - "$dir/long"
reports 1 '"size" exceeds the maximum request size of 61440 bytes' \
	ringctl send r service "to upper" count 1 size 61441
unserve "serve: on SIGTERM, exits with status 0"
holds "the service is withdrawn" "a == []" ringctl -j service show r

# shellcheck disable=SC2016 # for the inner shell
serve odd service odd sh -c 'read -r n; printf "said %s" "$n"; [ "$n" != kill ] || kill -KILL $$; exit $n'
answered 1 "serve: a nonzero exit status rejects the request" '0\n13\nkill\n0\n255\n' 'said 0\nsaid 0\n' \
	"ringctl: line 2: service \"odd\" refused the request: the command exited with status 13
ringctl: line 3: service \"odd\" refused the request: the command was killed by signal 9 (Killed)
ringctl: line 5: service \"odd\" refused the request: the command exited with status 255\n" \
	ringctl call r service odd
unserve "(clean up)"

serve lost service lost ./no-such-command
answered 1 "serve: a command that cannot start" 'a\n' '' \
	'ringctl: line 1: service "lost" refused the request: the command cannot be run: No such file or directory\n' \
	ringctl call r service lost
run 0 "serve: reports the error" \
	grep -qx 'ringctl: cannot run "./no-such-command": No such file or directory' "$dir/recv.err"
unserve "(clean up)"

# shellcheck disable=SC2016
serve parts service parts sh -c 'read -r n s; head -c "$n" /dev/zero | tr "\0" x; exit "$s"'
# shellcheck disable=SC2016
run 0 "serve: output in parts" sh -c 'echo 1000000 0 | ringctl call r service parts > "$1" &&
	[ "$(stat -c %s "$1")" = 1000001 ] && [ "$(tr -d "x\n" < "$1" | wc -c)" = 0 ]' - "$dir/got"
answered 1 "serve: refused after some parts" '200000 5\n3 0\n' 'xxx\n' \
	'ringctl: line 1: service "parts" refused the request: the command exited with status 5\n' \
	ringctl call r service parts
unserve "(clean up)"

# Each command blocks until the test has inspected the state, then runs a little longer.
# shellcheck disable=SC2016
meet='echo + >> "$0"; until [ -e "$0.seen" ]; do sleep 0.1; done; sleep 0.5; echo - >> "$0"'
: > "$dir/meet"
serve meet parallel 2 service meet sh -c "$meet" "$dir/meet"
for i in 1 2 3 4; do
	echo a | ringctl call r service meet timeout 60 > "$dir/got.$i" &
	callers[i]=$!
done
eventually has_lines "$dir/meet" 2
run 0 "service show: busy" eventually sh -c "ringctl -j service show r | grep -q '\"busy\": *4'"
holds "member show: calls and held" \
	'sorted((m["calls"], m["held"]) for m in a) == [(0, 4)] + 4 * [(1, 0)]' ringctl -j member show r
: > "$dir/meet.seen"
wait "${callers[@]}"
ended $? 0 "call: four at a time"
run 0 "serve: two at a time" awk '/[+]/ { n++ } /-/ { n-- } n > most { most = n }
	END { exit most != 2 || n }' "$dir/meet"
unserve "(clean up)"
: > "$dir/meet"
serve meet parallel 1 service meet sh -c "$meet" "$dir/meet"
for i in 1 2 3; do
	echo a | ringctl call r service meet timeout 60 > "$dir/got.$i" &
	callers[i]=$!
done
unset 'callers[4]'
wait "${callers[@]}"
run 0 "serve: one at a time" test "$(tr -d '\n' < "$dir/meet")" = +-+-+-
unserve "(clean up)"

# shellcheck disable=SC2016
serve stuck service stuck sh -c 'sleep 1000 & echo $! > "$0"; wait' "$dir/pid"
answered 1 "serve: the deadline passes" 'a\n' '' \
	'ringctl: line 1: request to service "stuck" failed: no reply before the deadline; it may have been executed\n' \
	ringctl call r service stuck timeout 5
run 0 "serve: its whole process group is killed" eventually gone "$(<"$dir/pid")"
rm "$dir/pid"
echo a | ringctl call r service stuck timeout 60 > "$dir/got" 2> "$dir/call.err" &
caller=$!
eventually test -s "$dir/pid"
kill -KILL $server
wait $caller
called=$?
cp "$dir/call.err" "$dir/recv.err"
ended $called 1 "call: the server is killed"
run 0 "call: reports it" grep -qx \
	'ringctl: line 1: request to service "stuck" failed: the server left the ring before replying; it may have been executed' \
	"$dir/call.err"
kill -KILL "$(<"$dir/pid")"
wait $server 2> "$dir/err"

# shellcheck disable=SC2016
serve late service late sh -c 'echo > "$0"; sleep 1; echo in time' "$dir/late"
echo a | ringctl call r service late timeout 60 > "$dir/got" 2> "$dir/call.err" &
caller=$!
eventually test -s "$dir/late"
unserve "serve: SIGTERM while a command runs"
wait $caller
ended $? 0 "call: the request in flight completes"
run 0 "call: the reply arrives" grep -q "in time" "$dir/got"

# --- one-way requests ---

ringctl recv r service work count 100 timeout 60 > "$dir/got" 2> "$dir/recv.err" &
receiver=$!
eventually offered r work 1
seq 99 > "$dir/lines"
run 0 "send service" sh -c "ringctl send r service work < $dir/lines"
answered 0 "recv service: an empty reply" 'last\n' '\n' '' ringctl call r service work
wait $receiver
ended $? 0 "recv service: status"
echo last >> "$dir/lines"
same "recv service: every request, in order" "$dir/lines" "$dir/got"
reports 1 "timed out after receiving 0 requests" ringctl recv r service work timeout 0.3

for i in 1 2; do
	ringctl recv r service work count 50 timeout 60 raw > "$dir/got.$i" 2> "$dir/recv.err" &
	callers[i]=$!
done
unset 'callers[3]'
eventually offered r work 2
run 0 "send service: round robin" ringctl send r service work count 100 size 10
wait "${callers[@]}"
ended $? 0 "recv service: each server gets half"
run 0 "recv service raw" test "$(stat -c %s "$dir/got.1" "$dir/got.2" | tr '\n' ' ')" = "500 500 "
for i in 1 2; do
	ringctl recv r service work count 3 timeout 60 > "$dir/got.$i" 2> "$dir/recv.err" &
	callers[i]=$!
done
eventually offered r work 2
ringctl recv r count 1 timeout 60 > "$dir/got" &
receiver=$!
eventually members r 3
answered 0 "send service each" 'a\nb\nc\n' '' '' ringctl send r service work each
wait "${callers[@]}"
ended $? 0 "recv service: each server gets all"
printf 'a\nb\nc\n' > "$dir/lines"
same "the first server has all requests" "$dir/lines" "$dir/got.1"
same "the second server has all requests" "$dir/lines" "$dir/got.2"
run 0 "(a broadcast)" sh -c 'echo all | ringctl send r'
wait $receiver
run 0 "recv: no requests" test "$(<"$dir/got")" = all

# --- status ---

# Start the watchers before the FIFO is opened, or they would inherit it and keep it open.
for words in "-j status r watch" "status r watch"; do
	# shellcheck disable=SC2086 # split into arguments
	ringctl $words > "$dir/watch${words%% *}" &
	watchers+=($!)
done
eventually test -s "$dir/watch-j"
eventually test -s "$dir/watchstatus"

# A member that publishes each input line as its status: two numbers, then a text
mkfifo "$dir/statuses"
python3 -IS -c '
import ctypes, sys
lib = ctypes.CDLL("ulib/libdmring.so")
lib.dmring_why.restype = ctypes.c_char_p
ring = ctypes.c_void_p()
if lib.dmring_attach(ctypes.byref(ring), b"r", None):
	sys.exit(lib.dmring_why().decode())
for line in sys.stdin.buffer:
	state, progress, text = line.rstrip(b"\n").split(b" ", 2)
	if lib.dmring_status_set(ring, int(state), int(progress), text):
		print(lib.dmring_why().decode(), file=sys.stderr, flush=True)
' < "$dir/statuses" 2> "$dir/recv.err" &
publisher=$!
exec {statuses}> "$dir/statuses"
eventually members r 1
value 'a[0]["id"]' ringctl -j member show r
publisher_id=$answer
holds "status: none" "a == []" ringctl -j status r
printf '1 50 half, gr\303\266\303\237e\n' >&$statuses
run 0 "status: published" eventually sh -c 'ringctl status r | grep -q half'
holds "status" 'a == [{"ring": "r", "node": 0, "member": '"$publisher_id"', "state": 1, "progress": 50,
	"text": "half, gr\u00f6\u00dfe"}]' ringctl -j status r
holds "status: all rings" '[(s["ring"], s["state"]) for s in a] == [("r", 1)]' ringctl -j status
run 0 "status as a table" sh -c 'ringctl status r | sed -n 2p | grep -Eq "^r +0 +[0-9]+ +1 +50 +half, gr.*e$"'
# shellcheck disable=SC2016 # for the inner shell
run 0 "status without CAP_NET_ADMIN" \
	sh -c 'setpriv --reuid=65534 --regid=65534 --clear-groups --inh-caps=-all \
		"$(command -v ringctl)" status r | grep -q half'
eventually grep -q half "$dir/watch-j"
eventually grep -q half "$dir/watchstatus"
printf '4294967295 0 \377 \n' >&$statuses
eventually grep -q 4294967295 "$dir/watch-j"
eventually grep -q 4294967295 "$dir/watchstatus"
holds "status: invalid UTF-8 is replaced" '(a[0]["state"], a[0]["text"]) == (4294967295, "? ")' ringctl -j status r
printf '0 0 a\tb\n' >&$statuses
run 0 "status: a control character" eventually grep -qx "the status text contains a control character" "$dir/recv.err"
printf '0 0 %s\n' "$(printf 'n%.0s' {1..200})" >&$statuses
run 0 "status: too long" eventually grep -q "^the status text is too long" "$dir/recv.err"
holds "status: unchanged after errors" 'a[0]["state"] == 4294967295' ringctl -j status r
exec {statuses}>&-
wait $publisher
ended $? 0 "(that member leaves)"
holds "status: removed with its member" "a == []" ringctl -j status r
eventually sh -c "[ \"\$(tail -n 1 '$dir/watch-j')\" = '[]' ]"
eventually sh -c "tail -n 1 '$dir/watchstatus' | grep -q '^ring'"
for watcher in "${watchers[@]}"; do
	kill -INT "$watcher"
	wait "$watcher"
	ended $? 0 "status watch: on SIGINT, exits with status 0"
done
holds "status watch: one array per change" \
	'[[s["state"] for s in l] for l in lines] == [[], [1], [4294967295], []]' cat "$dir/watch-j"
run 0 "status watch: one table per change" test "$(grep -c '^ring' "$dir/watchstatus") $(grep -c '^$' "$dir/watchstatus")" = "4 3"
run 0 "(a ring named watch)" ringctl ring add watch
for rings in watch ""; do
	# shellcheck disable=SC2086 # one or none
	: > "$dir/watched"
	ringctl -j status watch $rings > "$dir/watched" &
	watcher=$!
	# A watcher that has not started yet would ignore SIGINT.
	eventually test -s "$dir/watched" || kill "$watcher"
	kill -INT "$watcher"
	wait "$watcher"
	ended $? 0 "status watch: of ${rings:-all}"
done
run 0 "delete the ring" ringctl ring del watch
ringctl status r watch > "$dir/got" 2> "$dir/recv.err" &
watcher=$!
eventually test -s "$dir/got"

# --- permission ---

run 0 "without CAP_NET_ADMIN: show" unprivileged ringctl ring show
holds "and no counters" 'set(a[0]["stats"].values()) == {None} and a[0]["members"] == 0' \
	unprivileged ringctl -j ring show
for command in "ring add q" "ring set r mode 0666" "ring del r" "member evict r 0" \
		"peer add r node 2 addr 10.0.0.1:1" "peer del r node 2" "proxy elect r"; do
	# shellcheck disable=SC2086 # split into arguments
	reports 1 "Operation not permitted (it needs CAP_NET_ADMIN over this network namespace)" \
		unprivileged ringctl $command
done
run 1 "mode 0600: no attaching" unprivileged ringctl recv r timeout 0.2
run 0 "(change the mode)" ringctl ring set r mode 0666
reports 1 "timed out after receiving 0 messages" unprivileged ringctl recv r timeout 0.2
holds "another namespace: no rings" 'a == []' unshare -n ringctl -j ring show
run 0 "CAP_NET_ADMIN in a user namespace is enough" \
	unprivileged unshare -Urn ringctl ring add q
holds "the ring is deleted with its namespace" '[r["name"] for r in a] == ["r"]' ringctl -j ring show

# --- a dump that spans several netlink messages ---

for i in $(seq 100); do
	echo "ring ring-$i log 64K slots 8"
done > "$dir/conf"
run 0 "up: 100 rings" ringctl up "$dir/conf"
holds "dump of 101 rings, each once" 'len(a) == 101 and len({r["name"] for r in a}) == 101' \
	ringctl -j ring show
run 0 "down: 100 rings" ringctl down "$dir/conf"
holds "the 100 rings are deleted" 'len(a) == 1' ringctl -j ring show

# --- up and down ---

cat > "$dir/conf" <<CONF
# two rings
ring one slots 8	# a small one
ring net scope network node 1 listen 127.0.0.1:5100 insecure

peer net node 2 addr 127.0.0.1:5101
CONF
run 0 "up" ringctl up "$dir/conf"
holds "up: rings and peer exist" '[(p["ring"], p["node"], p["addr"]) for p in a] ==
	[("net", 2, "127.0.0.1:5101")]' ringctl -j peer show
run 0 "down" ringctl down "$dir/conf"
holds "down: all gone" 'len(a) == 1' ringctl -j ring show
sed -i 's/node 2 addr/node 1 addr/' "$dir/conf"
run 1 "up: the last line is rejected" ringctl up "$dir/conf"
cp "$dir/err" "$dir/up.err"
run 0 "up: names the line" grep -q \
	"conf:5: node 1 is this host.*; the configuration was not applied" "$dir/up.err"
holds "up: rolled back" 'len(a) == 1' ringctl -j ring show
echo "ring three slots" >> "$dir/conf"
reports 2 "$dir/conf:6: \"slots\" needs a value" ringctl up "$dir/conf"
echo "rang three" > "$dir/conf"
reports 2 "$dir/conf:1: unknown keyword \"rang\"; expected ring, peer, reserve or table" ringctl up "$dir/conf"
echo "ring probe" > "$dir/conf"
answered 0 "up --configured: a file with a ring" '' '' '' ringctl up --configured "$dir/conf"
holds "up --configured: creates nothing" 'len(a) == 1' ringctl -j ring show
printf '# ring probe\n\n' > "$dir/conf"
answered 1 "up --configured: only comments" '' '' '' ringctl up --configured "$dir/conf"

# --- raw netlink: invalid requests that ringctl never sends ---

python3 -IS - > "$dir/raw" 2> "$dir/err" <<'PY'
import errno, socket, struct

sock = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, 16)
sock.bind((0, 0))
sock.setsockopt(270, 11, 1)     # extended ack

def attr(kind, data):
    pad = -len(data) % 4
    return struct.pack("HH", 4 + len(data), kind) + data + b"\0" * pad

def nest(kind, *attrs):
    return attr(kind | 0x8000, b"".join(attrs))

def transact(family, cmd, body, flags=5, reserved=0):
    msg = struct.pack("BBH", cmd, 1, reserved) + body
    sock.send(struct.pack("IHHII", 16 + len(msg), family, flags, 1, 0) + msg)
    return sock.recv(65536)

def expect(name, want, cmd, body, **more):
    answer = transact(family, cmd, body, **more)
    kind, = struct.unpack_from("H", answer, 4)
    err = -struct.unpack_from("i", answer, 16)[0] if kind in (2, 3) else 0
    print("ok" if err == want else "bad", name, errno.errorcode.get(err, err))

answer = transact(16, 3, attr(2, b"dmring\0"), flags=1)
at, family = 20, None
while at < len(answer):
    size, kind = struct.unpack_from("HH", answer, at)
    if kind == 1:
        family, = struct.unpack_from("H", answer, at + 4)
    at += (size + 3) & ~3
ADD, SET, DEL, GET, PADD, PDEL, PGET, MGET, EVICT = range(1, 10)
SERVICES, STATUSES = 16, 17
name = attr(1, b"raw\0")
u8, u32, u64 = (lambda n: bytes([n])), (lambda n: struct.pack("I", n)), (lambda n: struct.pack("Q", n))
v4 = struct.pack("!HH4s", 0, 5000, bytes([10, 0, 0, 9])) + b"\0" * 8
v4 = struct.pack("H", 2) + v4[2:]
E = errno
expect("an unknown command", E.EOPNOTSUPP, 99, b"")
expect("no nest", E.EINVAL, ADD, b"")
expect("a nest of another object", E.EINVAL, ADD, nest(2, name))
expect("an unknown attribute at the top", E.EINVAL, ADD, nest(1, name) + attr(99, b"x"))
expect("an unknown attribute", E.EINVAL, ADD, nest(1, name, attr(200, u32(1))))
expect("an attribute this command does not take", E.EINVAL, DEL, nest(1, name, attr(2, u8(0))))
expect("a nest without its flag", E.EINVAL, ADD, attr(1, name))
expect("a reserved field of the header", E.EINVAL, ADD, nest(1, name), reserved=1)
expect("an unterminated name", E.EINVAL, ADD, nest(1, attr(1, b"raw")))
expect("no name", E.EINVAL, ADD, nest(1, attr(2, u8(0))))
expect("a short number", E.EINVAL, ADD, nest(1, name, attr(7, u8(1))))
expect("an unknown scope", E.ERANGE, ADD, nest(1, name, attr(2, u8(9))))
expect("an unknown order", E.ERANGE, ADD, nest(1, name, attr(3, u8(9))))
expect("an unknown policy", E.ERANGE, ADD, nest(1, name, attr(8, u8(9))))
expect("an unknown flag", E.EINVAL, ADD, nest(1, name, attr(13, u32(1 << 9))))
expect("an invalid user ID", E.EINVAL, ADD, nest(1, name, attr(10, u32(0xffffffff))))
expect("time without \"slow evict\"", E.EINVAL, ADD, nest(1, name, attr(8, u8(1)), attr(9, u32(5))))
for kind in range(16, 26):
    expect("read-only attribute %d in a request" % kind, E.EINVAL, ADD, nest(1, name, attr(kind, u32(1))))
network = [name, attr(2, u8(1)), attr(4, u32(1)), attr(13, u32(2))]
for what, addr in (("family", b"\7" + v4[1:]), ("port", v4[:2] + b"\0\0" + v4[4:]),
                   ("padding", v4[:-1] + b"\1"), ("length", v4 + b"\0" * 4)):
    expect("an address with a bad " + what, E.EINVAL, ADD, nest(1, *network, attr(5, addr)))
expect("an address too short", E.ERANGE, ADD, nest(1, *network, attr(5, v4[:8])))
peer = attr(1, b"r\0")
expect("a peer without node", E.EINVAL, PADD, nest(2, peer, attr(3, v4)))
expect("a peer without address", E.EINVAL, PADD, nest(2, peer, attr(2, u32(2))))
expect("a member without id", E.EINVAL, EVICT, nest(3, peer))
expect("a dump with an extra attribute", E.EINVAL, MGET, nest(3, peer, attr(2, u32(1))), flags=0x301)
expect("peers, but not as a dump", E.EOPNOTSUPP, PGET, nest(2, peer))
for what, cmd, kind in (("services", SERVICES, 6), ("statuses", STATUSES, 7)):
    expect(what + ", but not as a dump", E.EOPNOTSUPP, cmd, nest(kind, peer))
    expect(what + " with an extra attribute", E.EINVAL, cmd, nest(kind, peer, attr(3, u32(0))),
            flags=0x301)
PY
[ -s "$dir/raw" ] || not_ok "raw netlink"
while read -r result name; do
	run 0 "raw: $name" test "$result" = ok
done < "$dir/raw"
holds "raw: no ring was created" 'len(a) == 1' ringctl -j ring show
run 0 "del" ringctl ring del r
wait $watcher
ended $? 1 "status watch: the ring is deleted"
run 0 "status watch: reports the error" grep -qx "ringctl: $no_ring" "$dir/recv.err"

# --- a ring of two hosts ---

ip netns add a
ip netns add b
ip link add a0 netns a type veth peer name b0 netns b
for n in a b; do
	ip -n $n link set lo up
	ip -n $n link set ${n}0 up
done
ip -n a addr add 10.9.0.1/24 dev a0
ip -n b addr add 10.9.0.2/24 dev b0

reports 1 'entering network namespace "a" needs CAP_SYS_ADMIN' unprivileged ringctl -n a ring show
run 0 "two hosts: node 1" ringctl -n a ring add two "${network[@]}" node 1 listen 10.9.0.1:5000 dead 5000
run 0 "two hosts: node 2" ringctl -n b ring add two "${network[@]}" node 2 listen 10.9.0.2:5000 dead 5000
rejected 'node 1 is this host' ringctl -n a peer add two node 1 addr 10.9.0.2:5000
rejected "own address" ringctl -n a peer add two node 2 addr 10.9.0.1:5000
rejected 'node IDs start at 1' ringctl -n a peer add two node 0 addr 10.9.0.2:5000
reports 1 'the address of a peer cannot be a wildcard address' \
	ringctl -n a peer add two node 2 addr 0.0.0.0:5000
rejected 'no peer.* 2' ringctl -n a peer del two node 2
run 0 "peer" ringctl -n a peer add two node 2 addr 10.9.0.2:5000
rejected 'node 2 .*already' ringctl -n a peer add two node 2 addr 10.9.0.2:5000
rejected 'node 2 has that address' ringctl -n a peer add two node 3 addr 10.9.0.2:5000
holds "forming" 'a[0]["state"] == "forming" and a[0]["node"] == 1' ringctl -n a -j ring show two
rejected 'timed out waiting for ring "two", which is forming: .' \
	ringctl -n a ring wait two timeout 0.5

ringctl -n a -j monitor two > "$dir/events" 2> "$dir/events.err" &
monitor=$!
ringctl -n a ring wait two timeout 30 > "$dir/out" 2> "$dir/recv.err" &
waiter=$!
run 0 "monitor and wait have subscribed" eventually listen $monitor $waiter
run 0 "the other peer" ringctl -n b peer add two node 1 addr 10.9.0.1:5000
wait $waiter
ended $? 0 "wait: closed"
run 0 "wait: closed on host 2" ringctl -n b ring wait two timeout 30
holds "peer show" '[(p["node"], p["addr"], p["out"], p["in"]) for p in a] ==
	[(2, "10.9.0.2:5000", "up", "up")]' ringctl -n a -j peer show two
ringctl -n b recv two count 1000 timeout 90 raw > "$dir/got" 2> "$dir/recv.err" &
receiver=$!
eventually sh -c 'ringctl -n b member show two | grep -q ring'
holds "proxy show" 'a[0]["ring"] == "two" and a[0]["pid"] == '$receiver' and a[0]["term"] > 0' \
	ringctl -n b -j proxy show two
rejected 'no member 77 on this host' ringctl -n b proxy elect two member 77
run 0 "elect: a new election" ringctl -n b proxy elect two
run 0 "rotate and proxy-timeout" ringctl -n b ring set two rotate 60 proxy-timeout 500
holds "rotate and proxy-timeout are set" '(a[0]["rotate"], a[0]["proxy_timeout_ms"]) == (60, 500)' \
	ringctl -n b -j ring show two
run 0 "rotate never" ringctl -n b ring set two rotate never
holds "rotate never is shown as 0" 'a[0]["rotate"] == 0' ringctl -n b -j ring show two
holds "proxy statistics" 'a[0]["terms"] == 1 and a[0]["reason"] == "vacant" and
	 type(a[0]["served_ms"]) is int and type(a[0]["carried"]) is int' ringctl -n b -j proxy show two
run 0 "send from host to host" ringctl -n a send two count 1000 size 100
wait $receiver
ended $? 0 "recv on host 2"
run 0 "all arrived" test "$(stat -c %s "$dir/got")" = 100000
holds "view show" '[(v["ring"], v["view"], v["quorum"], v["phase"]) for v in a] ==
	[("two", 1, True, "run")] and [h["node"] for h in a[0]["hosts"]] == [1, 2] and
	a[0]["hosts"][0]["have"] > 0 and a[0]["prepared"] is None' ringctl -n b -j view show
run 0 "view show as text" sh -c 'ringctl -n b view show two | grep -q "ring two view 1 quorum phase run"'
holds "view show without CAP_NET_ADMIN: no counters" \
	'[h["have"] for h in a[0]["hosts"]] == [None, None] and a[0]["ordered"] is None' \
	ip netns exec b setpriv --reuid=65534 --regid=65534 --clear-groups --inh-caps=-all \
	"$(command -v ringctl)" -j view show two
reports 0 'only the address was stored: adding or removing hosts now requires a view change' \
	ringctl -n b peer add two node 3 addr 10.9.0.3:5000
run 0 "a stored address can be deleted" ringctl -n b peer del two node 3
rejected 'cannot change' ringctl -n b peer del two node 1
run 0 "delete the ring on host 2" ringctl -n b ring del two
run 0 "broken on host 1" eventually sh -c 'ringctl -n a ring show two | grep -q "state broken"'
run 0 "500 members attach and detach" ip netns exec a selftests/kmod/use-module visit two 500
# Build the "hosts" and "cut" arguments for "view fill".
value '"hosts " + ",".join("%d:%s:stays" % (h["node"], h["incarnation"]) for h in a[0]["hosts"][:1]) +
	" cut " + ",".join("%d:%d" % (h["node"], h["have"]) for h in a[0]["hosts"])' \
	ringctl -n a -j view prepare two number 2 attempt 1
# shellcheck disable=SC2086 # split into arguments
reports 0 'warning: "quorum" for 1 of 2 hosts is not a majority; the other hosts may continue separately (split brain)' \
	ringctl -n a view fill two number 2 attempt 1 prev 1 $answer quorum
run 0 "view install" ringctl -n a view install two number 2 attempt 1
run 0 "delete the ring on host 1" ringctl -n a ring del two
run 0 "monitor: has printed the last event" eventually grep -q ring-del "$dir/events"
kill -INT $monitor
wait $monitor
ended $? 0 "monitor: on SIGINT, exits with status 0"
holds "monitor: one JSON object per line" \
	'{"closed", "member-join", "member-leave", "broken", "ring-del"} <= {e["event"] for e in lines} and
	 {e["ring"] for e in lines} == {"two"}' cat "$dir/events"
holds "monitor: a member ID is reused only after its leave event" \
	'(lambda seen: len(seen) >= 1000 and all(
		x[1] != y[1] for m in {s[0] for s in seen}
		for one in [[s for s in seen if s[0] == m]] for x, y in zip(one, one[1:])))(
	 [(e["member"], e["event"]) for e in lines if e["event"] in ("member-join", "member-leave")])' \
	cat "$dir/events"
ip netns del a
ip netns del b

. selftests/ctl/topics.sh
. selftests/ctl/streams.sh
clean_up_and_finish
