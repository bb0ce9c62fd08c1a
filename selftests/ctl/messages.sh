# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of ctl.sh
#
# Cases of ctl.sh: send, recv, "member" and "status"

# The timeout is long, so that members are not evicted on a loaded machine.
new_ring() { run 0 ring add r slow evict 60000; }

# start_recv OPTION…: starts the only member of the ring "r", under the name "recv"
start_recv() {
	expect_members r 0
	start recv recv r "$@"
	expect_members r 1
}

about[pids]='member show has the process IDs of the caller'\''s PID namespace'
t_pids() {
	needs_guest 'the PID namespace of a caller' || return
	new_ring
	# shellcheck disable=SC2016 # for the inner shell
	refused 0 '"pid":2,' unshare --pid --fork sh -c 'ringctl recv r & until ringctl -j member show r | grep pid; do :; done'
}

about[messages]='recv prints what send has read, in order and unchanged; both report their limits'
t_messages() {
	new_ring
	start_recv count 20000 timeout 60
	holds '{"ring", "id", "pid", "comm", "weight", "willing", "services", "backlog"} <= set(a[0]) and
		a[0]["services"] == [] and a[0]["willing"] is True and a[0]["comm"] == "ringctl" and
		a[0]["pid"] == '"${pid[recv]}" member show r
	run 0 send r < <(seq 20000)
	ended recv
	succeeds cmp "$tmp/recv.out" <(seq 20000)
	holds 'a[0]["stats"]["messages"] == 20000' ring show r

	start_recv count 3 timeout 30
	answers 0 'a\0b\n\n\xff\xfe last' '' send r
	ended recv
	printed recv 'a\0b\n\n\xff\xfe last\n'

	start_recv count 100 timeout 30 raw
	run 0 send r count 100 size 1K
	ended recv
	equal 'bytes with "raw"' 102400 "$(wc -c <"$tmp/recv.out")"

	value 'a[0]["max_msg"]' ring show r
	reports 1 "line 2 exceeds.* $answer bytes" send r < <(printf 'fits\n%*s' $((answer + 1)) '')
	reports 1 "\"size\" exceeds.* $answer bytes" send r count 1 size $((answer + 1))
	reports 1 'timed out.* 0 messages' recv r timeout 0.3
}

# overrun OPTION…: "recv" misses messages, and then gets the message "last"
overrun() {
	start_recv "$@"
	kill_member STOP recv
	run 0 send r count 3000 size 1000
	kill_member CONT recv
	expect_output recv 'messages were dropped'
	run 0 send r <<<last
	expect_output recv.out '^last$'
}

about[gaps]='recv exits with 1 after a gap, unless it is lossy'
t_gaps() {
	run 0 ring add r log 1M slow drop
	overrun
	kill_member TERM recv
	exits 1 recv
	matches 'the summary' 'incomplete .gaps: [1-9].*"lossy"' "$(<"$tmp/recv")"

	overrun lossy
	stops recv

	start_recv count 1500 json
	kill_member STOP recv
	run 0 send r count 3000 size 1000
	kill_member CONT recv
	expect_output recv 'messages were dropped'
	run 0 send r count 1500 size 1
	exits 1 recv
	equal 'the messages' 1500 "$(grep -c '"data"' "$tmp/recv.out")"
}

about[members]='a receiver is terminated, evicted, or stopped while it blocks a sender'
t_members() {
	new_ring
	start_recv
	stops recv

	start_recv
	run 0 send r count 3 size 2
	value 'a[0]["id"]' member show r
	run 0 member evict r "$answer"
	exits 1 recv
	matches 'an evicted receiver' 'no longer a member' "$(<"$tmp/recv")"

	start_recv
	kill_member STOP recv
	start send send r count 5000 size 1K
	eventually 60 output_has "blocked: member .*pid ${pid[recv]}, ringctl" ringctl ring show r
	kill_member CONT recv
	ended send
}

# A member that publishes each input line as its status: two numbers, then a text
publisher='
import ctypes, sys
lib = ctypes.CDLL("ulib/libdmring.so")
lib.dmring_why.restype = ctypes.c_char_p
ring = ctypes.c_void_p()
if lib.dmring_attach(ctypes.byref(ring), b"r", None):
	sys.exit(lib.dmring_why().decode())
for line in open(sys.argv[1], "rb"):
	state, progress, text = line.rstrip(b"\n").split(b" ", 2)
	if lib.dmring_status_set(ring, int(state), int(progress), text):
		print(lib.dmring_why().decode(), flush=True)'

both_watchers_print() {	# PATTERN
	expect_output json.out "$1"
	expect_output text.out "$1"
}

about[status]='status shows and watches what a member publishes, until that member leaves'
t_status() {
	local statuses
	new_ring
	# Start the watchers before the FIFO is opened, or they would inherit it and keep it open.
	start json -j status r watch
	start text status r watch
	both_watchers_print .
	mkfifo "$tmp/statuses"
	spawn publisher python3 -IS -c "$publisher" "$tmp/statuses"
	exec {statuses}<>"$tmp/statuses"
	expect_members r 1
	holds 'a == []' status r
	printf '1 50 half, gr\303\266\303\237e\n' >&$statuses
	both_watchers_print half
	value 'a[0]["id"]' member show r
	holds 'a == [{"ring": "r", "node": 0, "member": '"$answer"', "state": 1, "progress": 50,
		"text": "half, gr\u00f6\u00dfe"}]' status r
	holds '[(s["ring"], s["state"]) for s in a] == [("r", 1)]' status
	matches 'the table' '^r +0 +[0-9]+ +1 +50 +half, gr.*e$' "$(ringctl status r | sed -n 2p)"
	! needs_users || refused 1 'need read permission' "${as_nobody[@]}" ringctl status r
	# Invalid UTF-8 is replaced. The two invalid texts after it change nothing.
	printf '4294967295 0 \377 \n0 0 a\tb\n0 0 %0200d\n' 0 >&$statuses
	both_watchers_print 4294967295
	expect_output publisher 'status text.*control character'
	expect_output publisher 'status text is too long'
	holds '(a[0]["state"], a[0]["text"]) == (4294967295, "? ")' status r
	exec {statuses}>&-
	ended publisher
	holds 'a == []' status r
	eventually 60 output_is '[]' result json.out
	eventually 60 output_has '^ring' result text.out
	kill_member INT json text
	ended json text
	output_holds json '[[s["state"] for s in l] for l in lines] == [[], [1], [4294967295], []]'
	equal 'tables and empty lines' '4 3' "$(grep -c ^ring "$tmp/text.out") $(grep -c '^$' "$tmp/text.out")"
}

about[watch]='status watches all rings, or a ring named "watch", until that ring is deleted'
t_watch() {
	run 0 ring add watch
	start all -j status watch
	start named -j status watch watch
	start deleted status watch watch
	# A watcher that has not started yet would ignore SIGINT.
	must until_true 60 [ -s "$tmp/all.out" -a -s "$tmp/named.out" -a -s "$tmp/deleted.out" ]
	kill_member INT all named
	ended all named
	run 0 ring del watch
	exits 1 deleted
	errors_are deleted 'no ring "watch"'
}
