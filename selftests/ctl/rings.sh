# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2086,SC2154 # commands are split into arguments; variables of ctl.sh
#
# Cases of ctl.sh: the commands that configure and show rings, peers, proxies and views

about[machine]='a ring of scope machine rejects what only a network has, and its options can be set'
t_machine() {
	run 0 ring add r
	reports 1 'ring "r".*already' ring add r
	reports 1 'scope machine.*no peers' peer add r node 2 addr 10.0.0.1:1
	reports 1 'no member 7' member evict r 7
	reports 1 'slow, rotate, proxy-timeout, owner, group, mode' ring set r log 2M
	reports 1 '"proxy-timeout".*scope network' ring set r proxy-timeout 500
	reports 1 'scope machine.*no proxy' proxy elect r
	reports 1 'scope machine.*no views' view prepare r number 2 attempt 1
	reports 1 'scope machine.*no views' view show r
	holds 'a == []' view show
	run 0 ring wait r timeout 5
	run 0 ring set r slow drop owner 1000 group 1001 mode 0660
	holds '[a[0][n] for n in ("slow", "owner", "group", "mode")] == ["drop", 1000, 1001, "0660"]' ring show r
	run 0 ring set r slow evict 60000 owner root group root
	holds '[a[0][n] for n in ("slow_ms", "owner", "group")] == [60000, 0, 0]' ring show r
}

about[show]='ring show: the names, order, types and defaults of the fields, and the layout of the text'
t_show() {
	local order
	run 0 ring add r
	holds '" ".join(a[0]) == "name scope order node state members hosts view proxy log slots max_msg "
		"slow slow_ms dead_ms rotate proxy_timeout_ms owner group mode identify insecure "
		"coordinated resvport default_owner unreadable mem_ring mem_member stats"' ring show r
	output_holds last 'all(type(a[0][n]) is int for n in ("node", "members", "hosts", "view", "log", "mem_ring"))
		and {"member", "pid", "term"} <= set(a[0]["proxy"]) and a[0]["proxy"]["member"] is None
		and all(type(v) is int for v in a[0]["stats"].values())'
	holds '[a[0][n] for n in "name scope order state log slots slow slow_ms mode owner members".split()] ==
		["r", "machine", "fifo", "up", 4194304, 4096, "evict", 1000, "0600", 0, 0]' ring show
	equal 'the text' 'ring r scope machine order fifo node N state up
    members N hosts N view N
    log N slots N max_msg N slow evict slow_ms N dead_ms N rotate N proxy_timeout_ms N
    owner N group N mode N
    mem_ring N mem_member N' "$(ringctl ring show r 2>&1 | sed -E 's/[0-9]+/N/g')"
	refused 0 'stats messages 0' ringctl -s ring show r
	run 0 -j -p --stats ring show
	run 0 -jp ring show
	output_holds last 'len(a) == 1 and text.count("\n") > 20'
	run 0 ring -p show r --json
	output_holds last 'a[0]["name"] == "r" and text.count("\n") > 20'
	for order in total safe; do
		run 0 ring add $order order $order
		holds "a[0]['order'] == '$order'" ring show $order
	done
}

about[dump]='a dump that spans several netlink messages has each ring once'
t_dump() {
	run 0 ring add r
	printf 'ring ring-%d log 64K slots 8\n' {1..100} >"$tmp/conf"
	run 0 up "$tmp/conf"
	holds 'len(a) == 101 and len({r["name"] for r in a}) == 101' ring show
	run 0 down "$tmp/conf"
	holds 'len(a) == 1' ring show
}

about[permissions]='without CAP_NET_ADMIN, a user changes nothing, and sees no counters and no incarnation'
t_permissions() {
	local command denied='not permitted.*CAP_NET_ADMIN'
	needs_users || return
	! on_daemon || denied='permission denied.*root and the user who runs dmring-host'
	run 0 ring add r
	unprivileged run 0 ring show
	unprivileged holds 'set(a[0]["stats"].values()) == {None} and a[0]["members"] == 0' ring show
	for command in 'ring add q' 'ring set r mode 0666' 'ring del r' 'member evict r 0' \
		'peer add r node 2 addr 10.0.0.1:1' 'peer del r node 2' 'proxy elect r'; do
		unprivileged reports 1 "$denied" $command
	done
	unprivileged run 1 recv r timeout 0.2
	lacks 'recv with mode 0600' 'timed out' "$(<"$tmp/last")"
	run 0 ring set r mode 0666
	unprivileged reports 1 'timed out.* 0 messages' recv r timeout 0.2

	# The incarnation would allow another host to impersonate this one.
	run 0 ring add n "${network[@]}" node 1 listen 127.0.0.1:5000
	run 0 peer add n node 2 addr 127.0.0.1:5001
	value 'a[0]["incarnation"]' ring show n
	matches 'the incarnation' '^[0-9a-f]+$' "$answer"
	for command in ring peer view; do
		unprivileged run 0 -j $command show n
		matches "$command show" '"n"' "$(<"$tmp/last.out")"
		lacks "$command show" "$answer|incarnation\": ?\"" "$(<"$tmp/last.out")"
	done
}

about[namespaces]='each network namespace has its own rings, and a user namespace its own administrator'
t_namespaces() {
	needs_guest 'the module' || return
	run 0 ring add r
	equal 'rings of another namespace' '[]' "$(unshare -n ringctl -j ring show)"
	# The ring is deleted with that namespace.
	succeeds "${as_nobody[@]}" unshare -Urn ringctl ring add q
	holds '[r["name"] for r in a] == ["r"]' ring show
}

# Creates the ring "two" on hosts 1 and 2. Host 2 does not know host 1 yet.
ring_two_begins() {
	local h
	must hosts_start 2
	for h in 1 2; do
		run 0 -n h$h ring add two "${network[@]}" node $h listen 10.9.0.$h:5000 dead 5000
	done
	reports 1 'no peer.* 2' -n h1 peer del two node 2
	run 0 -n h1 peer add two node 2 addr 10.9.0.2:5000
}

about[peers]='invalid peers are rejected; "ring wait" ends when the ring closes'
t_peers() {
	ring_two_begins
	unprivileged reports 1 '"h1" needs CAP_SYS_ADMIN' -n h1 ring show
	reports 1 'node 1 is this host' -n h1 peer add two node 1 addr 10.9.0.3:5000
	reports 1 'own address' -n h1 peer add two node 3 addr 10.9.0.1:5000
	reports 1 'node IDs start at 1' -n h1 peer add two node 0 addr 10.9.0.3:5000
	reports 1 'peer.*wildcard' -n h1 peer add two node 3 addr 0.0.0.0:5000
	reports 1 'node 2 .*already' -n h1 peer add two node 2 addr 10.9.0.2:5000
	reports 1 'node 2 has that address' -n h1 peer add two node 3 addr 10.9.0.2:5000
	holds 'a[0]["state"] == "forming" and a[0]["node"] == 1' -n h1 ring show two
	reports 1 'timed out.*"two".*forming: .' -n h1 ring wait two timeout 0.5
	start waiter -n h1 ring wait two timeout 30
	eventually 60 subscribed "${pid[waiter]}"
	run 0 -n h2 peer add two node 1 addr 10.9.0.1:5000
	ended waiter
	run 0 -n h2 ring wait two timeout 30
	holds '[(p["node"], p["addr"], p["out"], p["in"]) for p in a] == [(2, "10.9.0.2:5000", "up", "up")]' \
		-n h1 peer show two
}

about[proxy]='proxy show and elect, view show, and changes of peers, on a ring that carries messages'
t_proxy() {
	ring_two_begins
	run 0 -n h2 peer add two node 1 addr 10.9.0.1:5000
	succeeds ring_closed two 2 30
	start recv -n h2 recv two count 1000 timeout 90 raw
	expect_members two 1 -n h2
	holds "a[0]['ring'] == 'two' and a[0]['pid'] == ${pid[recv]} and a[0]['term'] > 0" -n h2 proxy show two
	reports 1 'no member 77' -n h2 proxy elect two member 77
	run 0 -n h2 proxy elect two
	run 0 -n h2 ring set two rotate 60 proxy-timeout 500
	holds '(a[0]["rotate"], a[0]["proxy_timeout_ms"]) == (60, 500)' -n h2 ring show two
	run 0 -n h2 ring set two rotate never
	holds 'a[0]["rotate"] == 0' -n h2 ring show two
	holds 'a[0]["terms"] == 1 and a[0]["reason"] == "vacant" and
		type(a[0]["served_ms"]) is int and type(a[0]["carried"]) is int' -n h2 proxy show two
	run 0 -n h1 send two count 1000 size 100
	ended recv
	equal 'bytes on host 2' 100000 "$(wc -c <"$tmp/recv.out")"
	holds '[(v["ring"], v["view"], v["quorum"], v["phase"]) for v in a] == [("two", 1, True, "run")] and
		[h["node"] for h in a[0]["hosts"]] == [1, 2] and a[0]["hosts"][0]["have"] > 0 and
		a[0]["prepared"] is None' -n h2 view show
	refused 0 'ring two view 1 quorum phase run' ringctl -n h2 view show two
	if needs_users; then
		on 2 "${as_nobody[@]}" ringctl -j view show two >"$tmp/nobody.out"
		output_holds nobody '[h["have"] for h in a[0]["hosts"]] == [None, None] and a[0]["ordered"] is None'
	fi
	# Once a ring has carried messages, only a view change adds or removes a host.
	reports 0 'address was stored.*view change' -n h2 peer add two node 3 addr 10.9.0.3:5000
	run 0 -n h2 peer del two node 3
	reports 1 'cannot change' -n h2 peer del two node 1
}

about[monitor]='monitor prints each event of a ring that closes, breaks, changes its view and is deleted'
t_monitor() {
	ring_two_begins
	start monitor -n h1 -j monitor two
	eventually 60 is_monitoring "${pid[monitor]}"
	run 0 -n h2 peer add two node 1 addr 10.9.0.1:5000
	succeeds ring_closed two 2 30
	run 0 -n h2 ring del two
	eventually 60 state_is 1 two broken
	succeeds on 1 selftests/kmod/use-module visit two 500
	# Build the "hosts" and "cut" arguments for "view fill".
	value '"hosts " + ",".join("%d:%s:stays" % (h["node"], h["incarnation"]) for h in a[0]["hosts"][:1]) +
		" cut " + ",".join("%d:%d" % (h["node"], h["have"]) for h in a[0]["hosts"])' \
		-n h1 view prepare two number 2 attempt 1
	reports 0 '1 of 2 hosts.*split brain' -n h1 view fill two number 2 attempt 1 prev 1 $answer quorum
	run 0 -n h1 view install two number 2 attempt 1
	run 0 -n h1 ring del two
	expect_output monitor.out ring-del
	kill_member INT monitor
	ended monitor
	output_holds monitor '{"closed", "member-join", "member-leave", "broken", "ring-del"} <=
		{e["event"] for e in lines} and {e["ring"] for e in lines} == {"two"}'
	# A member ID is reused only after its leave event.
	output_holds monitor '(lambda seen: len(seen) >= 1000 and all(
		x[1] != y[1] for m in {s[0] for s in seen}
		for one in [[s for s in seen if s[0] == m]] for x, y in zip(one, one[1:])))(
		[(e["member"], e["event"]) for e in lines if e["event"] in ("member-join", "member-leave")])'
}

about[lost_events]='monitor exits with 1 after it has lost events'
t_lost_events() {
	on_daemon || { test_skip='a guest needs too long to fill the socket'; return; }
	new_ring
	start monitor monitor r
	eventually 60 is_monitoring "${pid[monitor]}"

	kill_member STOP monitor
	succeeds selftests/kmod/use-module visit r 3000
	kill_member CONT monitor
	expect_output monitor 'events were lost'
	kill_member TERM monitor
	exits 1 monitor
}

about[durations]='units are converted exactly, also in a file, and a bare number keeps its unit'
t_durations() {
	local pair
	succeeds ringctl ring add list
	for pair in 250=250 250ms=250 4.1s=4100 .5S=500 2sec=2000 1m=60000 0.5min=30000 0.01h=36000 \
		0.0005d=43200 1s20ms=1020 20000us=20; do
		succeeds ringctl ring set list slow evict "${pair%=*}"
		equal "$pair" "${pair#*=}" "$(value_of slow_ms "$(ringctl -j ring list list)")"
	done
	for pair in s -1s 1ss 1.s '1 s' 1m30 1e3ms 99999999999999999999d; do
		refused 2 'invalid value' ringctl ring set list dead "$pair"
	done
	refused 2 'not a multiple of 1s' ringctl ring set list rotate 1500ms
	refused 2 'too large' ringctl ring set list dead 50d
	refused 1 'timed out' ringctl ring wait absent timeout 10ms
	succeeds ringctl ring del list

	local line='ring units scope network node 1 listen 127.0.0.1:7700 insecure order safe'
	succeeds ringctl up - <<<"$line dead 3s rotate 1h proxy-timeout 1min"$'\ntable units keep /t.db wait 5m'
	equal 'bare numbers' 'nothing to change' "$(ringctl up - <<<"$line dead 3000 rotate 3600 proxy-timeout 60000")"
	succeeds ringctl ring del units
}
