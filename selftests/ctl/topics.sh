# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
#
# Topics in ringctl: send, recv and "topic show". Sourced by ctl.sh, which defines the helper
# functions.

: "${dir:?must be set by ctl.sh}"
printf -v longest '%0255d' 0

# has_topics RING N: the ring has N topics and prefixes
has_topics() {
	[ "$(ringctl topic show "$1" | wc -l)" = $(($2 + 1)) ]
}

# start_recv FILE ARGUMENT...: receives from the ring "t" in the background
declare -A recv_pid
start_recv() {
	ringctl recv t timeout 60 "${@:2}" > "$dir/$1" 2> "$dir/$1.err" &
	recv_pid[$1]=$!
}

# received FILE NAME FORMAT: the receiver exits silently, and has printed FORMAT
received() {
	wait "${recv_pid[$1]}" || echo "status $?" >> "$dir/$1.err"
	answered 0 "$2" '' "$3" '' cat "$dir/$1" "$dir/$1.err"
}

# --- usage errors ---

for command in send recv; do
	reports 2 '"topic" needs a value' ringctl $command t topic
	reports 2 'the topic is empty' ringctl $command t topic ''
	reports 2 'a topic of 256 bytes is too long (at most 255)' ringctl $command t topic "x$longest"
	reports 2 '"topic" cannot be combined with "service"' ringctl $command t topic a service s
done
reports 2 '"topic" is given twice' ringctl send t topic a topic b
reports 2 'a prefix of 256 bytes is too long (at most 255)' ringctl recv t prefix "x$longest"
reports 2 '"label" needs "topic" or "prefix"' ringctl recv t label

# --- who receives what ---

run 0 "(a ring for topics)" ringctl ring add t mode 0666
holds "topic show: empty" 'a == []' ringctl -j topic show t
start_recv plain count 2
start_recv exact topic a topic -j topic a count 3
start_recv overlap prefix a topic a label count 3
start_recv all prefix '' label count 5
run 0 "(the subscriptions)" eventually sh -c 'ringctl topic show t | grep -q "2 *false *a$"'
eventually has_topics t 4
eventually members t 4
answered 0 "topic show: text" '' 'ring  members  prefix  topic
t     1        true    \nt     1        false   -j
t     2        false   a\nt     1        true    a\n' '' ringctl topic show t
holds "topic show: JSON" '[(t["topic"], t["prefix"], t["members"]) for t in a if t["ring"] == "t"] ==
	[("", True, 1), ("-j", False, 1), ("a", False, 2), ("a", True, 1)]' ringctl -jp topic show
# shellcheck disable=SC2016 # for the inner shell
run 0 "completion: topics" bash -c '. ctl/ringctl.bash
	COMP_WORDS=(ringctl send t topic a) COMP_CWORD=4 && _ringctl && [ "${COMPREPLY[*]}" = a ]'
reports 1 'cannot show the topics of ring "t": this needs its owner or CAP_NET_ADMIN' \
	unprivileged "$(command -v ringctl)" topic show t
echo first | ringctl send t
printf '1\n\n' | ringctl send t topic a
echo 3 | ringctl send t topic b
echo 4 | ringctl send t topic ab
echo 5 | ringctl send t topic -j
echo last | ringctl send t
received plain "recv: no message that has a topic" 'first\nlast\n'
received exact "recv topic: only these topics" '1\n\n5\n'
received overlap "recv prefix: each message once" 'a\t1\na\t\nab\t4\n'
received all "recv prefix: the empty one has all topics" 'a\t1\na\t\nb\t3\nab\t4\n-j\t5\n'

# --- binary topics and sizes ---

binary=$'\e[2J\n\t\\"\xff\xc2\x9b \xc3\xa9\xc3'
escaped='\x1b[2J\x0a\x09\x5c"\xff\xc2\x9b '$'\xc3\xa9''\xc3'
eventually has_topics t 0
start_recv binary topic "$binary" label count 1
start_recv long topic "$longest" raw count 1
eventually has_topics t 2
value 'a[1]["topic"].encode().hex()' ringctl -j topic show t
run 0 "topic show: a binary topic in JSON" \
	test "${answer:?}" = "$(printf %s "$escaped" | od -An -tx1 | tr -d ' \n')"
echo x | ringctl send t topic "$binary"
received binary "recv label: a binary topic" "${escaped//\\/\\\\}\\tx\\n"
value 'a[0]["max_msg"] - 256' ringctl -j ring show t
reports 1 "\"size\" exceeds the maximum message size of $answer bytes" \
	ringctl send t topic "$longest" count 1 size $((answer + 1))
head -c "$answer" /dev/zero | tr '\0' x > "$dir/largest"
ringctl send t topic "$longest" < "$dir/largest"
received long "the longest topic with the largest message" "$(<"$dir/largest")"

# --- more messages than the log holds, and more topics than one netlink buffer ---

run 0 "(senders wait)" ringctl ring set t slow block
eventually has_topics t 0
mapfile -t many < <(seq -f $'topic\nuser.%04.0f' 2000)
start_recv many "${many[@]}" count 3000
eventually has_topics t 2000
holds "topic show: 2,000 topics" '[t["topic"] for t in a] == ["user.%04d" % i for i in range(1, 2001)]' \
	ringctl -j topic show t
run 0 "(messages without a topic)" ringctl send t count 3000 size 8
run 0 "send topic: waits for the subscriber" ringctl send t topic user.2000 count 3000 size 1000
wait "${recv_pid[many]}"
run 0 "recv topic: all messages in order" cmp <(cut -d' ' -f1 "$dir/many") <(seq 0 2999)
run 0 "(clean up)" ringctl ring del t

# --- the example of the manual ---

# shellcheck source=../system/manual.sh
. selftests/system/manual.sh
example=$(section_text Documentation/user/topics.rst = 'With ringctl' | sed -n 's/^   //p')
# The reader types the next command only when the receiver has subscribed.
script=$(sed -n 's/^# //p' <<< "$example" | sed '/&$/a eventually has_topics shop 2')
answered 0 "topics.rst: the example" '' "$(grep -v '^# ' <<< "$example")\n" '' \
	eval "(cd $dir; $script)"
run 0 "(clean up)" ringctl ring del shop
