# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of call-tests.sh
#
# Tests of direct links. Host 1 calls a server on host 3, which is not its neighbour.
# Host 2 is the sequencer, so both also have a permanent link to it; see express.sh.
#
#	h1 --> h2 --> h3 --> h4 --> h1
#	 '== direct ==='

direct_start() {	# OPTIONS…
	ring_start v 4 order "$order" mode 0666 "$@"
	hosts_known=1 server 3 serve serve v work
	# Only now is host 1 sure to know the incarnation of host 3, which the view needs.
	view --sequencer 2 v 1,2,3,4
	# The server's replies follow its announcement until every host has that.
	calls_work 20
}

calls_work() { calls_succeed 1 v work "$1"; }	# COUNT
links_are() { [ "$(of_ring 1 v direct_links) $(of_ring 3 v direct_links)" = "$1 $1" ]; }
calls_directly() { calls_work 20 && busy=$(of_ring 1 v mem_ring) && links_are 2; }
public_memory() { value_of mem_ring "$(on 3 "${as_nobody[@]}" ringctl -j ring show v)"; }

about[direct]='requests need no other host, also after their idle link was closed'
t_direct() {
	local sent busy public
	needs_users || return
	direct_start dead 60000 identify
	until_true 20 calls_directly || bad 'no direct link'
	sent=$(of_ring 3 v direct_sent)
	unplug 2
	unplug 4
	calls_work 300
	equal 'replies of host 3' $((sent + 300)) "$(of_ring 3 v direct_sent)"
	public=$(public_memory)
	matches 'memory that other users see' '^[0-9]+$' "$public"
	eventually 40 links_are 1
	(($(of_ring 1 v mem_ring) < busy)) || bad 'the buffers of the link are not freed'
	equal 'memory that other users see' "$public" "$(public_memory)"
	calls_work 300
	nothing_open v '1 3'
	equal 'failures' 0 "$(of_ring 1 v direct_failures)"
}

about[resets]='a direct link is reset again and again: no request is lost or executed twice'
t_resets() {
	local count=$((requests / 4)) n
	direct_start dead 10000
	ask 1 ask v work $count
	for ((n = 0; n < 1000; n++)); do
		has_line '^asked' <"$tmp/ask" && break
		reset_link $((n % 2 ? 1 : 3)) $((n % 2 ? 3 : 1))
	done
	ends_with ask $count replied
	note "$n resets, $(of_ring 1 v direct_relayed) requests relayed"
	equal 'served' $((count + 20)) "$(of_ring 3 v served)"
	nothing_open v '1 3'
}

# The server's host uses $small bytes with the smallest queue, which has 256 KiB.
uses_less_than() { (($(of_ring 3 v mem_ring) < small + ($1 << 10))); }	# KIB beyond that
long_replies() { part 1 long long -k 140 -c "$1" v long; }	# COUNT of 8 MiB
grows() { long_replies 1 && ended long && ! uses_less_than 768; }
shrinks_in_use() { calls_work 1 && uses_less_than 256; }

about[grows]='the window follows a long link, outlasts resets and slow clients, and returns its memory'
t_grows() {
	local small sent link_delay=25
	direct_start dead 10000 slow evict 60000
	hosts_known=1 server 3 parts serve v long -k 140
	calls_work 1
	small=$(of_ring 3 v mem_ring)
	until_true 60 grows || bad 'the window does not grow'

	# The client's host must buffer all that the grown window has sent.
	calls_succeed 1 v long 1 -U 30000 -O 0 -k 140

	sent=$(of_ring 3 v direct_sent)
	long_replies 3
	expect_at_least 3 v direct_sent $((sent + 50))
	reset_link 1 3
	ended long

	until_true 60 grows || bad 'the window does not grow again'
	until_true 60 shrinks_in_use || bad 'small calls keep the large queue'
	until_true 60 grows || bad 'the window does not grow after it has shrunk'
	until_true 60 uses_less_than 0 || bad 'the idle link keeps a queue'
	nothing_open v '1 3'
}

names_fallback() {
	calls_work 1
	[[ $(on 1 ringctl health v) = *'notice: v: requests to some hosts go round the ring'* ]]
}

about[firewall]='requests take the ring while a firewall drops the direct link, and leave it again'
t_firewall() {
	local served busy
	direct_start dead $((1500 * slower))
	until_true 20 calls_directly || bad 'no direct link'
	served=$(of_ring 3 v served)
	cut_link 1 3
	calls_work 200
	equal 'served' $((served + 200)) "$(of_ring 3 v served)"
	expect_at_least 1 v direct_failures 1
	until_true 60 names_fallback || bad 'health does not name the fallback'
	heal_link 1 3
	until_true 60 calls_directly || bad 'the direct link does not return'
	equal 'links that are down' 0 "$(of_ring 1 v direct_down)"
	nothing_open v '1 3'
}

# while_calling COMMAND…: runs it while 100 calls are in flight
while_calling() {
	local served
	served=$(of_ring 3 v served)
	kill_member STOP serve
	ask 1 ask v work 100
	expect_at_least 3 v served $((served + 1))
	"$@"
	kill_member CONT serve
	ends_with ask 100 replied
	equal "served, with $1" $((served + 100)) "$(of_ring 3 v served)"
}

about[through]='calls between two hosts survive a reset, the loss of a third host, and the view change'
t_through() {
	direct_start dead 60000 slow block log 256K
	while_calling reset_link 1 3
	while_calling unplug 2
	while_calling view --reason broken v 1,3,4
	nothing_open v '1 3'
}

about[offers]='a client that hears of a new service in a reply can call it at once'
t_offers() {
	direct_start dead 10000
	part 3 opens opens v door
	hosts_known=1 known v door 3:1
	succeeds on 1 "$workload" enters -c 40 v door
}
