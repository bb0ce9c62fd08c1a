# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of ctl.sh
#
# Cases of ctl.sh: "ringctl bench". They assert on contents, and on no speed.

brief=(time 100ms timeout 60)

# bench_server NAME COMMAND…: COMMAND is ringctl with its flags
bench_server() {
	spawn "$1" "${@:2}" bench r serve
	expect_output "$1" ready
}

has_worked() { awk '{ exit $14 + $15 < 3 }' "/proc/$1/stat"; }	# PID: for 3 ticks

# long_bench NAME OPTION…: returns when the load reaches the server's process $session
long_bench() {
	expect_members r 1
	start "$1" bench r time 10min rate 10000 "${@:2}"
	expect_members r 3
	session=$(pgrep -P "${pid[server]}" -r R,S,D)
	eventually 60 has_worked "$session"
}

about[bench_hosts]='bench measures each other host, even if its clock is days apart'
t_bench_hosts() {
	local apart=(unshare --time --monotonic 1000000 --fork --kill-child)
	"${apart[@]}" true || { test_skip='it needs time namespaces'; return; }
	must hosts_start 3
	must ring_up r 3 slow block
	bench_server one ringctl -n h1
	bench_server two ringctl -n h2
	bench_server three "${apart[@]}" ringctl -n h3
	eventually 60 output_is 3 eval 'ringctl -n h1 status r | grep -c "bench serve"'

	holds '[(t["test"], t["node"], t["size"], [s["node"] for s in t["servers"]]) for t in a] ==
		[("stream", 1, 5000, [2, 3]), ("latency", 1, 5000, [2, 3]),
		 ("calls", 1, 5000, [2]), ("calls", 1, 5000, [3])]' \
		-n h1 bench r size 5000 rate 200 "${brief[@]}"
	errors_are last
	output_holds last 'a[1]["offered_rate"] == 200 and 0 < a[1]["samples"] == a[1]["messages"] <= 20'
	output_holds last 'all(-s["clock_error_us"] < s["p50_us"] <= s["p99_us"] <= t["p99_us"] < 1e9
		for t in a for s in t["servers"])'
	output_holds last '[t["clock_error_us"] > 0 for t in a] == [True, True, False, False]'
	output_holds last 'all(abs(t["rate"] * t["seconds"] / t["messages"] - 1) < 0.01 for t in a)'
	output_holds last 'all(t["client_cpu_us"] > 0 < t["server_cpu_us"] and
		abs(t["server_cpu_us"] - sum(s["server_cpu_us"] for s in t["servers"])) < 0.01 for t in a)'
	# With the module, the three rings of this machine have threads of the same name.
	if on_daemon; then
		output_holds last 'all(t["host_cpu_us"] > sum(s["host_cpu_us"] for s in t["servers"]) > 0
			for t in a)'
	else
		output_holds last 'all(t["host_cpu_us"] is None for t in a)'
	fi

	run 0 -n h1 bench r calls parallel 32 node 1 "${brief[@]}"
	matches 'the text' '^calls +1 +[0-9]+( +[0-9.]+){2} +- +[0-9.]+ +[0-9.]+ ' "$(<"$tmp/last.out")"
	reports 1 'node 4 has no server.*bench r serve' -n h1 bench r node 2 node 4
	stops one two
}

about[bench_beside]='two runs and the messages of other programs do not mix'
t_bench_beside() {
	local name
	run 0 ring add r slow block log 1M
	bench_server server ringctl
	start reader recv r count 30000
	expect_members r 2
	start first -j bench r time 500ms timeout 60 parallel 8
	start second -j bench r time 500ms timeout 60 size 100
	run 0 send r count 30000 size 1000
	ended reader first second
	succeeds cmp <(cut -d' ' -f1 "$tmp/reader.out") <(seq 0 29999)
	for name in first second; do
		errors_are $name
		output_holds $name '[t["test"] for t in a if t["host_cpu_us"] > 0] == ["stream", "latency", "calls"]'
	done
	expect_members r 1
	holds 'a == []' topic show r
	stops server
}

about[bench_fails]='bench reports a missing, dying or stopped server, and a foreign message'
t_bench_fails() {
	local test session
	reports 1 'no ring "r"' bench r
	run 0 ring add r slow block log 1M
	reports 1 'no server.*bench r serve' bench r
	reports 1 '"size" exceeds' bench r size 1M
	for test in 'size 31' 'rate 0' 'parallel 1025' 'time 11min' 'timeout 1h' 'serve size 64'; do
		# shellcheck disable=SC2086 # a list of words
		reports 2 "\"${test%% *}\"" bench r $test
	done

	bench_server server ringctl
	for test in stream latency calls 'calls parallel 8'; do
		# shellcheck disable=SC2086 # a list of words
		long_bench client $test timeout 60
		kill -KILL "$session"
		exits 1 client
		errors_are client 'server on node 0 is gone'
		printed client ''
	done

	long_bench client latency timeout 60
	eventually 60 output_has ' bench\.[0-9a-v]{5}$' ringctl topic show r
	run 0 send r topic "${output##* }" count 1 size 64
	exits 1 client
	errors_are client 'server on node 0 failed: .*lost, repeated or reordered'

	reports 1 'refused.*invalid request' call r service "$(ringctl status r | grep -o 'bench\.[0-9a-f]*')" <<<x

	kill_member STOP server
	reports 1 'server on node 0 does not answer' bench r timeout 1

	kill_member CONT server
	kill_member TERM server
	exits 1 server
	matches 'the server' "test was killed by signal 9" "$(<"$tmp/server")"
}

about[bench_signal]='a signal ends bench and its session, even while the server is stopped'
t_bench_signal() {
	local test session
	run 0 ring add r slow block
	bench_server server ringctl
	for test in stream latency calls 'calls parallel 8'; do
		# shellcheck disable=SC2086 # a list of words
		long_bench client $test timeout 10min
		[ "$test" = latency ] || kill -STOP "$session"
		kill_member INT client
		exits 1 client
		errors_are client 'interrupted'
		[ "$test" = latency ] || kill -KILL "$session"
	done

	long_bench client latency timeout 60
	kill_member TERM server
	exits 1 server client
	errors_are server ready 'signal 9' 'signal 9' 'signal 9'
	expect_members r 0
}

about[bench_daemon]='a signal ends bench while its dmring-host is stopped'
t_bench_daemon() {
	on_daemon || { test_skip='it needs dmring-host'; return; }
	must hosts_start 1
	run 0 -n h1 ring add r
	bench_server server ringctl -n h1
	start client -n h1 bench r calls time 10min timeout 10min
	eventually 60 output_has '^[0-9]+$' pgrep -P "${pid[server]}"
	eventually 60 has_worked "$output"

	kill -STOP "${daemon_of[1]}"
	kill_member INT client
	eventually 60 has_exited "${pid[client]}"
	kill -CONT "${daemon_of[1]}"
	exits 1 client
	errors_are client interrupted
}
