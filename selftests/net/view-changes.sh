#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
# shellcheck disable=SC2317 # the cases are called by name
#
# Tests of view changes in the kernel, under load: hosts fail, join, rejoin and are partitioned,
# coordinators fail, and readers stall. The coordinator is examples/new-view. For each view,
# every receiver reports the message count, each sender's position and a sequence checksum.
#
#   view-changes.sh ORDER [TEST…]     runs all tests, or the named ones (without "t_")

. "$(dirname "$0")/../lib/netns.sh"
. "$here/views.sh"
order=${1:-fifo}
no_quorum='cut off from most other hosts'

# views_start N [LOG]: starts N hosts with the ring "v", and traffic on it
views_start() {
	view_ring "$1" log "${2:-256K}"
	messages_start "$1"
}

# judged [-d] HOST…: runs the simulator's checker on the hosts' receivers, including killed ones
judged() {
	local option=() h of=() said
	[ "$1" != -d ] || { option=(-d); shift; }
	for h; do
		of+=("$h=$tmp/recv$h")
		[ ! -e "$tmp/dead$h" ] || of+=("$h=$tmp/dead$h")
	done
	said=$("$fixtures/judge" "$order" "$tmp/book" "${option[@]}" "${of[@]}" 2>&1) || bad "$said"
	note "checker: $said"
}

# saw_views VIEWS HOST…: checks the views that each receiver has seen; "|" separates them
saw_views() {
	local h
	for h in "${@:2}"; do
		equal "views on host $h" "$1" "$(grep '^view' "$tmp/recv$h" | paste -sd'|')"
	done
}

# of_view HOST FIELD: prints a field of "view show"
of_view() { value_of "$2" "$(on "$1" ringctl -j view show v)"; }

# last_of HOST: prints the summary of the messages in the last view
last_of() { result "recv$1" | sed -E 's/.* view (sequence [0-9a-f]+ next [0-9,]+).*/\1/' | of_order; }

# same_last_view HOST…: these hosts have rejoined, and delivered in the last view what host 1 did.
# With order fifo, the position of the last sender is compared, and otherwise the sequence.
same_last_view() {
	local h part='s/ next.*//'
	[ "$order" != fifo ] || part='s/.*,//'
	for h; do
		receiver_ends "$h"
		equal "messages of the last view on host $h" "$(last_of 1 | sed "$part")" "$(last_of "$h" | sed "$part")"
	done
}

# senders_still_run: fails if the senders are so far that a view change has met no load
senders_still_run() {
	[ "$(of_ring 1 v messages)" -lt $((each * 2)) ] || bad 'the senders finished before the last view'
}

about[dies]='a host fails under load: survivors deliver the same prefix of its messages, and all of their own'
t_dies() {
	local delay=0.$((RANDOM % 90 + 10))
	views_start 3
	note "host 3 dies after $delay s"
	sleep $delay
	host_dies 3
	view --reason broken v 1,2
	fast
	all_of 1 2
	together 2 1 2
	saw_views 'view 2 hosts 1 2 -3:1' 1 2
	[ "$order" != safe ] || delivered_everywhere recv3 recv1 recv2
	judged 1 2 3
}

# delivered_everywhere DEAD SURVIVORS…: checks that the messages delivered on the failed host are
# a prefix of those delivered on each survivor
delivered_everywhere() {
	local dead=$1 r n
	grep -E '^message .* of [0-9]+$' "$tmp/$dead" >"$tmp/dead.list"
	n=$(wc -l <"$tmp/dead.list")
	note "$n messages had been delivered on the failed host"
	[ "$n" -gt 20 ] || bad "only $n messages had been delivered on the failed host"
	for r in "${@:2}"; do
		grep -E '^message ' "$tmp/$r" | head -n "$n" | cmp -s - "$tmp/dead.list" ||
			bad "$r does not start with the messages delivered on the failed host"
	done
}

rain() { succeeds tc -n "h$1" qdisc add dev eth0 root netem delay 4ms 3ms reorder 25% 50% loss 1% duplicate 1%; }

about[weather]='delay, reordering, loss and duplication: a host fails, rejoins and is cut off one way'
t_weather() {
	local h was
	needs_guest netem || return
	views_start 3
	for h in 1 2 3; do
		rain $h
	done
	expect_messages 1 v $((each / 8))
	host_dies 3
	view --reason broken v 1,2
	must host_start 3
	rain 3
	host_comes 3 3
	view_receivers 3 3
	view v 1,2 join 3
	was=$(missed)
	# Block traffic from host 2 to host 3. Host 3 receives nothing, and its replies are useless.
	cut_one_way 2 3
	eventually 20 misses "$was"
	view --reason silent v 1,2
	heal_link 2 3
	view v 1,2 join 3
	senders_still_run
	fast
	all_of 1 2
	receiver_ends 3
	for h in 2 3 4 5; do
		together $h 1 2
	done
	matches 'network faults' 'dropped [1-9]' "$(tc -n h1 -s qdisc show dev eth0)"
	judged 1 2 3
}

# missed: counts how often host 2 has lost host 3. On a faulty network, the link may already be
# down before the cut.
missed() { grep -c 'host-away node 3' "$tmp/monitor2"; }
misses() { [ "$(missed)" -gt "$1" ] || [ "$(of_peer 2 v 3 out)" != up ]; }

about[comes]='a host joins a running ring'
t_comes() {
	views_start 3
	fourth_host_comes
	view_receivers 4 3
	view v 1,2,3 join 4
	senders_still_run
	fast
	all_of 1 2 3
	together 2 1 2 3
	receiver_ends 4
	saw_views 'view 2 joined hosts 1 2 3 +4' 4
	saw_views 'view 2 hosts 1 2 3 +4' 1
	equal 'messages of the last view on host 4' "$(last_of 1)" "$(last_of 4)"
	judged 1 2 3 4
}

# told_of_loss HOST SENDER: the sender on the host SENDER was cut off, and must have learnt which of
# its messages may be lost. Adds the number that HOST has really missed to $lost.
told_of_loss() {
	local kept first last
	kept=$(sed -nE 's/^before 2: .* next //p' "$tmp/recv$1" | cut -d, -f"$2")
	read -r first last < <(sed -nE 's/^event lost .* arg ([0-9]+) .* to ([0-9]+)$/\1 \2/p' "$tmp/send$2")
	note "sender $2: $kept messages were kept; reported as lost: ${first:-none} to $last"
	[ "${first:-99999}" -le $((kept + 1)) ] || bad "sender $2: message $((kept + 1)) is not reported as lost"
	[ "${last:-0}" -gt "$kept" ] || bad "no message of sender $2 was lost: the test is inconclusive"
	lost=$((lost + last - kept))
}

# receiver_of_others HOST SENDERS…: checks that HOST received all messages, except for one gap for
# each host in SENDERS while it was cut off
receiver_of_others() {
	local s lost=0
	wait "${pid[recv$1]}"
	for s in "${@:2}"; do
		told_of_loss "$1" "$s"
	done
	matches "receiver $1" " lost $lost ${intact#lost 0 } .* next $each(,$each){$((hosts - 1))}\$" "$(result "recv$1")"
}

# links cut|heal A:B…
links() {
	local pair
	for pair in "${@:2}"; do
		"$1_link" "${pair%:*}" "${pair#*:}"
	done
}

# Partitions host 3 from the other hosts, and waits until they detect it.
cut_off_3() {
	links cut 1:3 2:3
	eventually 30 grep -q 'host-away node 3' "$tmp"/monitor[12]
	eventually 60 ahead 3
}

# have NODE HOST: prints how many messages from NODE are stored on HOST
have() { on "$2" ringctl -j view show v | sed -nE 's/.*"node": *'"$1"',[^}]*"have": *([0-9]+).*/\1/p'; }

# ahead HOST: HOST has accepted messages that host 1 lacks, which can therefore be lost
ahead() { [ "$(have "$1" "$1")" -gt "$(have "$1" 1)" ]; }

# stays_alone HOST: installs a view of only HOST, which must then accept no message
stays_alone() {
	local messages
	view --reason silent v "$1"
	expect_output "send$1" "$no_quorum" 10
	messages=$(of_ring "$1" v messages)
	refused 1 "$no_quorum" on "$1" ringctl send v count 1 size 10
	equal "messages on host $1" "$messages" "$(of_ring "$1" v messages)"
	equal "view and quorum of host $1" '2 false' "$(of_view "$1" view) $(of_view "$1" quorum)"
}

about[parts]='a partition without quorum accepts no messages, and its host rejoins as a new one'
t_parts() {
	views_start 3
	cut_off_3
	view --reason silent v 1,2
	stays_alone 3
	expect_more 1 v messages $((each / 40))
	links heal 1:3 2:3
	view v 1,2 join 3
	fast
	all_accepted 1 2 3
	receiver_of_others 1 3
	receiver_of_others 2 3
	together 2 1 2
	together 3 1 2
	saw_views 'view 2 without quorum hosts 3 -1:2 -2:2|view 3 joined hosts 1 2 +3' 3
	saw_views 'view 2 hosts 1 2 -3:2|view 3 hosts 1 2 +3' 1
	same_last_view 3
	judged 1 2 3
}

about[thirds]='of three partitions only the one with quorum continues; the others rejoin together'
t_thirds() {
	local h
	views_start 5
	links cut {1,2,3}:{4,5} 4:5
	expect_output monitor4 'host-away node 5' 20
	expect_output monitor1 'host-away node 5' 20
	eventually 60 ahead 4
	eventually 60 ahead 5
	view --reason silent v 1,2,3
	stays_alone 4
	stays_alone 5
	expect_more 1 v messages $((each / 40))
	links heal {1,2,3}:{4,5} 4:5
	view v 1,2,3 join 4,5
	fast
	all_accepted 1 2 3 4 5
	for h in 1 2 3; do
		receiver_of_others $h 4 5
	done
	together 2 1 2 3
	together 3 1 2 3
	same_last_view 4 5
	saw_views 'view 2 hosts 1 2 3 -4:2 -5:2|view 3 hosts 1 2 3 +4 +5' 1 2 3
	saw_views 'view 2 without quorum hosts 4 -1:2 -2:2 -3:2 -5:2|view 3 joined hosts 1 2 3 +4 +5' 4
	saw_views 'view 2 without quorum hosts 5 -1:2 -2:2 -3:2 -4:2|view 3 joined hosts 1 2 3 +4 +5' 5
	judged 1 2 3 4 5
}

about[coordinator]='a coordinator fails at each step, and the next one continues'
t_coordinator() {
	views_start 3
	host_dies 3
	view --until prepare --only 1 v 1,2
	view --until prepare v 1,2
	view --until fill --only 1 v 1,2
	view --until fill v 1,2
	# All hosts completed the fill, so the view may have been installed.
	view --repeat --until install --only 1 v 1,2
	equal 'view of host 1' 2 "$(of_ring 1 v view)"
	equal 'view of host 2' 1 "$(of_ring 2 v view)"
	equal 'phase of host 2' fill "$(of_view 2 phase)"
	# Install the view on the remaining host.
	succeeds on 2 ringctl view install v number 2 attempt "$(attempt_of 2)"
	fast
	all_of 1 2
	together 2 1 2
	saw_views 'view 2 hosts 1 2 -3:0' 1 2
	judged 1 2 3
}

attempt_of() { on "$1" ringctl -j view show v | sed -nE 's/.*"attempt": *([0-9]+),"joins.*/\1/p'; }

about[restarts]='a failed host rejoins with the same node ID and a new incarnation'
t_restarts() {
	views_start 3
	host_dies 3
	must host_start 3
	host_comes 3 3
	view_receivers 3 3
	view --reason broken v 1,2 join 3
	fast
	all_of 1 2
	together 2 1 2
	receiver_ends 3
	# The restarted host has no record of sender 3.
	equal 'messages of the last view on host 3' "$(last_of 1 | sed 's/,[0-9]*$//')" "$(last_of 3 | sed 's/,[0-9]*$//')"
	saw_views 'view 2 joined hosts 1 2 +3 -3:1' 3
	judged 1 2 3
}

about[stopped]='a stalled reader does not block view changes'
t_stopped() {
	local i n
	# A small log has little space for events.
	views_start 3 64K
	kill_member STOP recv1
	for ((i = 1; i <= 60; i++)); do
		view v 1,2,3
		heard 1 'member-leave .*slow' && break
	done
	matches 'eviction on host 1' 'member-leave .*slow' "$(<"$tmp/monitor1")"
	kill_member CONT recv1
	fast
	exits 1 recv1
	matches 'the stalled reader' 'held the log full' "$(result recv1)"
	ended send1 send2 send3
	received $((3 * each)) recv2 recv3
	for ((n = 2; n <= i + 1; n++)); do
		together $n 2 3
	done
	judged 1 2 3
}

about[refused]='invalid steps are rejected and change nothing'
t_refused() {
	local inc1 inc2 good was list
	ring_start v 2 order "$order" dead 1500
	inc1=$(of_ring 1 v incarnation) inc2=$(of_ring 2 v incarnation)
	refused 1 'has scope machine' on 1 sh -c 'ringctl ring add m; ringctl view prepare m number 2 attempt 1'
	refused 1 'no ring' on 1 ringctl view prepare nope number 2 attempt 1
	refused 1 'view 3 .*1|follow' on 1 ringctl view prepare v number 3 attempt 1
	refused 1 'at least 2' on 1 ringctl view prepare v number 1 attempt 1
	refused 1 'at least 1' on 1 ringctl view prepare v number 2 attempt 0
	refused 1 'not prepared|prepare' on 1 ringctl view fill v number 2 attempt 1 prev 1 hosts "1:$inc1:stays"
	refused 1 'not prepared|prepare' on 1 ringctl view install v number 2 attempt 1
	equal 'view' 1 "$(of_ring 1 v view)"
	succeeds on 1 ringctl view prepare v number 2 attempt 5
	refused 1 'attempt 4 .*outdated' on 1 ringctl view prepare v number 2 attempt 4
	refused 1 'already prepared' on 1 ringctl view prepare v number 2 attempt 5
	good="prev 1 cut 1:0,2:0"
	[ "$order" = fifo ] || good="$good base 1"
	# shellcheck disable=SC2086 # word splitting is intended
	{
		was=$(on 1 ringctl -j view show v)
		fill() {
			refused 1 "$1" on 1 ringctl view fill v number 2 attempt 5 "${@:2}"
			equal "after $1" "$was" "$(on 1 ringctl -j view show v)"
		}
		fill 'ascending|order|twice' $good quorum hosts "1:$inc1:stays,1:$inc1:stays"
		fill 'ascending|order' $good quorum hosts "2:$inc2:stays,1:$inc1:stays"
		fill 'no host|without|host 1' $good quorum hosts "2:$inc2:stays"
		fill 'sequencer' $good quorum sequencer 7 hosts "1:$inc1:stays"
		fill 'incarnation' $good quorum hosts "1:$inc2:stays"
		fill 'host 9 is unknown' $good quorum hosts "1:$inc1:stays,9:$inc2"
		succeeds on 1 ringctl peer add v node 3 addr 10.9.0.3:7000
		fill 'was not|stay' $good quorum hosts "1:$inc1:stays,3:$inc2:stays"
		fill 'message' prev 1 cut 1:5,2:0 base 6 quorum hosts "1:$inc1:stays"
		fill 'cut|stream' prev 1 cut 1:0 quorum hosts "1:$inc1:stays"
		fill 'follow the previous view' prev 4 cut 1:0,2:0 quorum hosts "1:$inc1:stays"
		fill 'at most 128' $good hosts "$(seq -s, 1 129 | sed -E 's/([0-9]+)/\1:1/g')"
	}
	for list in 1 1:zz 1:1:goes '1:1 cut 1:5:bored'; do
		# shellcheck disable=SC2086 # word splitting is intended
		refused 2 'invalid list' on 1 ringctl view fill v number 2 attempt 5 prev 1 hosts $list
	done
	refused 2 'missing' on 1 ringctl view fill v number 2 attempt 5
	refused 1 'not yet received' on 1 ringctl view install v number 2 attempt 5
	equal 'view' 1 "$(of_ring 1 v view)"
	# The prepared view blocks all traffic. A higher attempt resumes the ring.
	view v 1,2
	equal 'view' 2 "$(of_ring 1 v view)"
	traffic_start 2 5 v
	traffic_ends 2 5
	refused 1 'host 2|view' on 1 ringctl peer del v node 2
}

# prepare_join HOST NUMBER ATTEMPT: prepares HOST to join a view, and prints its next incarnation
prepare_join() { value_of next_incarnation "$(on "$1" ringctl -j view prepare v number "$2" attempt "$3" join)"; }

# list_of N SUFFIX: prints hosts 1 to N as a list for a view record, each with SUFFIX
list_of() { seq -f "%g$2" -s, 1 "$1"; }

about[large]='a view of 128 hosts is filled, shown, installed and delivered; a small log is rejected'
t_large() {
	local i inc
	must hosts_start 1
	{
		echo "ring v scope network node 1 listen $(address 1) insecure order $order log 128K dead 1500"
		for ((i = 2; i <= 128; i++)); do
			echo "peer v node $i addr 10.9.1.$i:7000"
		done
	} >"$tmp/conf"
	must on 1 ringctl up "$tmp/conf"
	refused 1 'at most 128 hosts' on 1 ringctl peer add v node 129 addr 10.9.1.129:7000
	view_receivers 1 1
	inc=$(prepare_join 1 9 1)
	i=0
	[ "$order" = fifo ] || i=1000
	refused 1 'attribute|at most 128' on 1 ringctl view fill v number 9 attempt 1 prev 8 base $i hosts "1:$inc,$(list_of 129 :77 | cut -d, -f2-)"
	refused 2 'too many hosts' on 1 ringctl view fill v number 9 attempt 1 prev 8 base $i hosts "$(list_of 300 :77)"
	succeeds on 1 ringctl view fill v number 9 attempt 1 prev 8 base $i quorum \
		hosts "1:$inc,$(list_of 128 :77 | cut -d, -f2-)" cut "$(list_of 128 :0)"
	equal 'cuts in "view show"' 128 "$(on 1 ringctl -j view show v | grep -o '"messages"' | wc -l)"
	equal 'cuts in a dump' 128 "$(on 1 ringctl -j view show | grep -o '"messages"' | wc -l)"
	# No host stays, so the install waits for the read leases of the old view.
	eventually 60 on 1 ringctl view install v number 9 attempt 1
	equal 'hosts of the view' 128 "$(of_ring 1 v hosts)"
	expect_output recv1 '^view 9' 10
	equal 'hosts in the view event' "$(seq -f +%g 128)" "$(grep '^view 9' "$tmp/recv1" | grep -oE '[+][0-9]+')"
	succeeds on 1 ringctl ring del v
	sed 's/log 128K/log 64K/' "$tmp/conf" >"$tmp/small"
	refused 1 'at most 64 hosts' on 1 ringctl up "$tmp/small"
}

# coordinated_ring HOST PEERS…: creates a coordinated ring on HOST; no command may print anything
coordinated_ring() {
	local h i=$1 said
	said=$(on "$i" ringctl ring add v scope network node "$i" listen "$(address "$i")" insecure \
		coordinated order "$order" log 256K slow block dead 1500 2>&1
		for h in "${@:2}"; do
			on "$i" ringctl peer add v node "$h" addr "$(address "$h")" 2>&1
		done)
	equal "output of creating the ring on host $i" '' "$said"
}

# all_join NUMBER BASE CUT HOSTS…: installs a view of hosts that have never been in a view
all_join() {
	local n=$1 base=$2 cut=$3 h list=''
	shift 3
	[ "$order" != fifo ] || base=0
	for h; do
		list+=,$h:$(prepare_join "$h" "$n" 7)
	done
	for h; do
		# shellcheck disable=SC2086 # word splitting is intended
		succeeds on "$h" ringctl view fill v number "$n" attempt 7 prev $((n - 1)) $cut base "$base" \
			quorum hosts "${list#,}"
	done
	for h; do
		eventually 60 on "$h" ringctl view install v number "$n" attempt 7
	done
}

about[coordinated]='a coordinated ring waits for a view that all hosts join, also after a power failure'
t_coordinated() {
	local h each=200
	must hosts_start 2
	coordinated_ring 1 2 3
	coordinated_ring 2 1
	view_receivers '1 2' 2
	senders '1 2' -c "$each" -l 1000 -t 120 v
	refused 1 'can only join' on 1 ringctl view prepare v number 2 attempt 1
	succeeds on 1 ringctl peer del v node 3
	expect_field 1 v members 2
	equal states 'forming forming' "$(of_hosts v state)"
	none_counted v messages
	matches reasons 'not in a view yet.*not in a view yet' "$(of_hosts v why)"
	# The senders have been waiting for the first view.
	succeeds "$root/examples/new-view" v none join 1,2
	all_of 1 2
	saw_views 'view 2 joined hosts +1 +2' 1 2
	equal 'messages on host 2' "$(last_of 1)" "$(last_of 2)"
	refused 1 'host 2|view' on 1 ringctl peer del v node 2
	# Simulate a power failure: only the coordinator keeps its state.
	each=50
	for h in 1 2; do
		succeeds on $h ringctl ring del v
		coordinated_ring $h $((3 - h))
	done
	view_receivers '1 2' 2
	all_join 40 5000 'cut 1:200,2:200:silent,3:7' 1 2
	senders '1 2' -c "$each" -l 1000 -t 120 v
	all_of 1 2
	saw_views 'view 40 joined hosts +1 +2 -1:0 -2:2 -3:0' 1 2
	equal views '40 40' "$(of_hosts v view)"
}

about[ends]='a ring or its namespace is deleted during a view change'
t_ends() {
	local h
	views_start 3
	view --until prepare v 1,2,3
	succeeds on 1 ringctl ring del v
	view --until prepare v 2,3
	view --until fill v 2,3
	host_dies 2
	succeeds on 3 ringctl ring del v
	refused 1 'no ring' on 3 ringctl view install v number 2 attempt 2
	for h in 1 3; do
		exits 1 recv$h
		matches "receiver $h" deleted "$(result "recv$h")"
	done
}

about[both]='fifo: both partitions continue; on merging, a sender learns which messages may be lost'
t_both() {
	local lost=0
	# With total or safe order, only the majority may continue.
	[ "$order" = fifo ] || return 0
	views_start 3
	cut_off_3
	view v 1,2
	# The sender must not finish before the merge.
	kill_member STOP send3
	view --quorum yes v 3
	equal 'view and quorum of host 3' '2 true' "$(of_view 3 view) $(of_view 3 quorum)"
	equal 'state of host 3' closed "$(of_ring 3 v state)"
	# Host 3 continues alone.
	succeeds on 3 ringctl send v count 100 size 100
	links heal 1:3 2:3
	view v 1,2 join 3
	kill_member CONT send3
	fast
	all_accepted 1 2 3
	told_of_loss 1 3
	together 2 1 2
	together 3 1 2
	wait "${pid[recv1]}" "${pid[recv2]}" "${pid[recv3]}"
	judged -d 1 2 3
	saw_views 'view 2 hosts 3 -1:0 -2:0|view 3 joined hosts 1 2 +3' 3
}

about[waits]='a blocked sender learns of quorum loss at once; all hosts learn of a concurrent departure'
t_waits() {
	view_ring 3 log 64K
	receivers '1 2 3' -e -p -s 1 -c 100000 -t 300 v
	sender 3 long -s 0 -c 100000 -t 300 -m 2000 v
	expect_messages 1 v 100
	# Fill all logs, so that the sender blocks.
	kill_member STOP recv1
	eventually 20 stands_still 3
	unplug 3
	view v 3
	expect_output long "$no_quorum" 20
	plug 3
	kill_member CONT recv1
	# A member leaves while the view change blocks all traffic.
	receiver 2 gone -p -s 1 -c 100000 -t 300 v
	view --until prepare v 1,2
	kill_member KILL gone
	view v 1,2
	expect_output recv1 'event left node 2 .* reason 3' 10
	kill_member KILL long
}

stands_still() {
	local was
	was=$(of_ring "$1" v messages)
	sleep 1
	[ "$(of_ring "$1" v messages)" = "$was" ]
}

variant=", order $order"
run_cases "${@:2}"
