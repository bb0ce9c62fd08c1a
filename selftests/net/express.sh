# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of call-tests.sh
#
# Tests of express copies. Sourced by call-tests.sh. Host 1 is the sequencer, and has a direct link
# to each other host. Host 3 is not its neighbour. With "order fifo", a sixth host keeps the copies
# from taking one hop.
#
#	h1 --> h2 --> h3 --> h4 --> h5 --> h1
#	 '======'======'======'======'

. "$here/converse.sh"

links_match() { [[ $(of_hosts v direct_links) =~ ^$1$ ]]; }
expect_links() { eventually 60 links_match "$1"; }	# COUNTS

# expect_star MISSING COUNTS: the links that the sequencer lacks, and those that hosts 2 to 5 have
expect_star() { expect_links "$((star_hosts - 1 - $1)) $2( 1)?"; }

express_start() {	# OPTIONS…
	star_hosts=5
	[ "$order" != fifo ] || star_hosts=6

	ring_start v $star_hosts order "$order" mode 0666 slow block "$@"
	expect_star 0 '1 1 1 1'
}

# The delay paces a conversation, which would otherwise exhaust the budget for copies.
express_talk_start() {	# OPTIONS…
	link_delay=2 express_start "$@"
	talk_start 500
}

# copies_flow HOST…: a copy counts if it arrives first. At the sequencer's successor, it may not.
copies_flow() {
	local h
	for h; do
		expect_more "$h" v express_copies 5
	done
}

about[small]='three hosts use copies with order total, but two hosts have no direct link'
t_small() {
	link_delay=2 ring_start v 2 order fifo slow block dead 10000
	talk_start 500
	talk_goes_on 2
	talk_ends
	none_counted v direct_links
	none_counted v express_copies

	cleanup
	link_delay=2 ring_start v 3 order total slow block dead 10000
	expect_links '2 1 1'
	talk_start 500
	copies_flow 1 3
	talk_goes_on 2
	talk_ends
}

about[one_hop]='a small fifo ring needs no sequencer for copies, and messages pass a blocked link'
t_one_hop() {
	link_delay=2 ring_start v 5 order fifo mode 0666 slow block dead $((1500 * slower))
	expect_links '4 4 4 4 4'
	talk_start 500
	copies_flow 1 2 3 4 5

	cut_link 1 3
	talk_goes_on 3
	expect_links '3 4 3 4 4'
	copies_flow 3

	heal_link 1 3
	expect_links '4 4 4 4 4'
	talk_ends
}

about[blocked]='messages and confirmations pass a blocked link to the sequencer, and copies resume'
t_blocked() {
	express_talk_start dead $((1500 * slower))
	copies_flow 1 3

	cut_link 1 3
	talk_goes_on 3
	expect_star 1 '1 0 1 1'
	talk_goes_on 3
	copies_flow 1 4

	heal_link 1 3
	expect_star 0 '1 1 1 1'
	copies_flow 3
	talk_ends
}

about[resumes]='copies resume after link resets and with a new sequencer; each message arrives once'
t_resumes() {
	local h
	express_talk_start dead 10000
	for h in 2 3 4 5; do
		reset_link $h 1
		talk_goes_on $h
	done
	expect_star 0 '1 1 1 1'
	copies_flow 1 3 4 5

	view --sequencer 4 v "$(seq -s, $star_hosts)"
	expect_field 4 v direct_links $((star_hosts - 1))
	copies_flow 1 2 3 4
	talk_goes_on 2
	talk_ends
}

# Nothing that host 2 sends on the ring reaches host 3, so only copies can get to hosts 3 to 5.
about[carried]='copies alone carry services, statuses, identities and departures'
t_carried() {
	local ring=v hosts_known='1 3 4 5' since last missed
	order=total express_start dead 60000 identify
	receivers 5 -e -i -s 1 -c 4 v
	cut_link 2 3

	server 2 serve serve v work
	since=$(ms_now)
	crowd 2 1 2000
	shown '"node":2,.*"member 2000"' 1
	kill_member KILL crowd2
	expect_output recv5 'event left node 2 arg [0-9]+ reason 3$'
	shown member 0

	sender 2 send -s 0 -c 4 -l 100 v
	received 4 recv5
	matches 'the sender' "^ident sender 0 node 2 pid ${pid[send]} uid 0 gid 0\$" "$(<"$tmp/recv5")"

	heal_link 2 3
	ended send
}

about[shared]='requests share the links with copies, also on hosts that never used requests'
t_shared() {
	express_talk_start dead 10000 identify
	copies_flow 1 3

	hosts_known='1 4' server 3 serve serve v work
	calls_succeed 1 v work 100
	matches 'the server' "^from node 3 uid 0 gid 0 pid ${pid[serve]}\$" "$(<"$tmp/ask")"
	calls_succeed 4 v work 100
	stops serve
	equal server 'served 200 damaged 0' "$(result serve)"
	expect_at_least 1 v direct_sent 1

	copies_flow 1 3 5
	talk_ends
	none_counted v link_errors
}

hub_connections() { on 3 ss -Htn state established dst 10.9.0.1 | awk '{ print $3, $4 }'; }

about[stays]='a link to the sequencer outlasts an idle link for requests, and then carries requests'
t_stays() {
	local before sent
	express_start dead 60000
	hosts_known='1 5' server 3 serve serve v work
	calls_succeed 1 v work 100
	calls_succeed 5 v work 100
	expect_star 0 '1 2 1 2'
	before=$(hub_connections)
	matches 'the connection' 10.9.0.1 "$before"

	expect_star 0 '1 1 1 1'
	sent=$(of_ring 3 v direct_sent)
	unplug 2
	calls_succeed 1 v work 20
	equal 'replies of host 3' $((sent + 20)) "$(of_ring 3 v direct_sent)"
	equal 'the connection' "$before" "$(hub_connections)"
}
