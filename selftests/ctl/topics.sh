# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of ctl.sh
#
# Cases of ctl.sh: topics in send, recv and "topic show"

# expect_topics RING COUNT: waits until the ring has that many topics and prefixes
expect_topics() { eventually 60 output_is $(($2 + 1)) eval "ringctl topic show $1 | wc -l"; }

subscribe() { start "$1" recv t timeout 60 "${@:2}"; }	# NAME OPTION…

# received NAME FORMAT: the receiver exits silently, and has printed FORMAT
received() {
	ended "$1"
	errors_are "$1"
	printed "$@"
}

about[topics]='a receiver gets each message of its topics and prefixes once, and no other message'
t_topics() {
	run 0 ring add t mode 0666
	holds 'a == []' topic show t
	subscribe plain count 2
	subscribe exact topic a topic -j topic a count 3
	subscribe overlap prefix a topic a label count 3
	subscribe all prefix '' label count 5
	eventually 60 output_has '2 *false *a$' ringctl topic show t
	expect_topics t 4
	expect_members t 4
	answers 0 '' 'ring  members  prefix  topic\nt     1        true    \nt     1        false   -j
t     2        false   a\nt     1        true    a\n' topic show t
	holds '[(t["topic"], t["prefix"], t["members"]) for t in a if t["ring"] == "t"] ==
		[("", True, 1), ("-j", False, 1), ("a", False, 2), ("a", True, 1)]' -p topic show
	equal 'completion of topics' a "$(completes send t topic a)"
	unprivileged reports 1 'topics of ring "t".*owner or CAP_NET_ADMIN' topic show t
	run 0 send t <<<first
	run 0 send t topic a <<<$'1\n'
	run 0 send t topic b <<<3
	run 0 send t topic ab <<<4
	run 0 send t topic -j <<<5
	run 0 send t <<<last
	received plain 'first\nlast\n'
	received exact '1\n\n5\n'
	received overlap 'a\t1\na\t\nab\t4\n'
	received all 'a\t1\na\t\nb\t3\nab\t4\n-j\t5\n'
}

about[binary]='a binary topic is escaped in the output; the longest topic carries the largest message'
t_binary() {
	local longest largest binary=$'\e[2J\n\t\\"\xff\xc2\x9b \xc3\xa9\xc3'
	local escaped='\x1b[2J\x0a\x09\x5c"\xff\xc2\x9b '$'\xc3\xa9''\xc3'
	printf -v longest '%0255d' 0
	run 0 ring add t log 1M
	subscribe binary topic "$binary" label count 1
	subscribe long topic "$longest" raw count 1
	expect_topics t 2
	value 'a[1]["topic"].encode().hex()' topic show t
	equal 'the topic in JSON' "$(printf %s "$escaped" | od -An -tx1 | tr -d ' \n')" "$answer"
	run 0 send t topic "$binary" <<<x
	received binary "${escaped//\\/\\\\}\\tx\\n"
	value 'a[0]["max_msg"] - 256' ring show t
	reports 1 "\"size\" exceeds.* $answer bytes" send t topic "$longest" count 1 size $((answer + 1))
	largest=$(head -c "$answer" /dev/zero | tr '\0' x)
	answers 0 "$largest" '' send t topic "$longest"
	received long "$largest"
}

about[topic_hint]='plain recv says on stderr that it shows no messages with a topic'
t_topic_hint() {
	run 0 ring add t
	reports 1 'timed out.*with a topic are not shown.*prefix ""' recv t timeout 0
	reports 1 'timed out after receiving 0 messages$' recv t topic a timeout 0
	subscribe plain
	expect_members t 1
	run 0 send t topic a <<<1
	stops plain
	errors_are plain 'with a topic are not shown'
	printed plain ''

	spawn terminal script -qec 'ringctl recv t count 1' /dev/null
	expect_output terminal 'with a topic are not shown'
	run 0 send t <<<1
	ended terminal
}

about[recv_json]='"recv json" prints topics, headers and any bytes; -j leaves the output as it was'
t_recv_json() {
	run 0 ring add t log 16M
	subscribe flag -j count 1
	subscribe plain json count 1
	subscribe topics json prefix '' count 4
	subscribe server json service s count 1
	expect_topics t 1
	expect_members t 4
	expect_servers t s 1
	run 0 send t <<<'say "x"'
	run 0 send t topic $'a\e' header k:1 header k:$'\xff' <<<$'\xc3\xa9\t\n\xff\x01\n'
	run 0 send t topic b < <(head -c 1000000 /dev/zero | tr '\0' '"')
	run 0 call t service s header k:v <<<ask

	ended flag topics
	printed flag 'say "x"\n'
	errors_are flag '-j.*option "json"'
	received plain '{"topic":null,"headers":[],"data":"say \\"x\\""}\n'
	received server '{"topic":null,"headers":[{"name":"k","value":"v"}],"data":"ask"}\n'
	output_holds topics '[(m["topic"], m["data"]) for m in lines] == [("a\\x1b", "\u00e9\t"),
		("a\\x1b", {"base64": "/wE="}), ("a\\x1b", ""), ("b", "\"" * 1000000)]'
	output_holds topics 'lines[1]["headers"] ==
		[{"name": "k", "value": "1"}, {"name": "k", "value": {"base64": "/w=="}}]'
	reports 2 '"json".*"raw"' recv t json raw
}

about[json_gap]='"recv json" prints a gap at the place of the missing messages'
t_json_gap() {
	run 0 ring add t log 1M
	subscribe tap json lossy topic a
	expect_topics t 1
	run 0 send t topic a <<<first
	expect_output tap.out first
	kill_member STOP tap
	run 0 send t topic a count 3000 size 1000
	kill_member CONT tap
	expect_output tap.out '"gap"'
	run 0 send t topic a <<<last
	expect_output tap.out last
	stops tap
	output_holds tap 'lines[0]["data"] == "first" and lines[-1]["data"] == "last" and
		["slow" in m["gap"] for m in lines if "gap" in m] == [True] and len(lines) < 3000'
}

about[many]='more topics than one netlink buffer holds, and more messages than the log holds'
t_many() {
	local many
	run 0 ring add t slow block
	mapfile -t many < <(seq -f $'topic\nuser.%04.0f' 2000)
	subscribe many "${many[@]}" count 3000
	expect_topics t 2000
	holds '[t["topic"] for t in a] == ["user.%04d" % i for i in range(1, 2001)]' topic show t
	run 0 send t count 3000 size 8
	run 0 send t topic user.2000 count 3000 size 1000
	ended many
	succeeds cmp <(cut -d' ' -f1 "$tmp/many.out") <(seq 0 2999)
}
