# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of call-tests.sh
#
# Tests of direct links. Host 1 calls a server on host 3, which is not its neighbour.
#
#	h1 --> h2 --> h3 --> h4 --> h1
#	 '== direct ==='

direct_start() {	# OPTIONS…
	local hosts_known=1
	must hosts_start 4
	must ring_up v 4 order "$order" mode 0666 "$@"
	server 3 serve serve v work
	known v work 3:1
	# The server's replies follow its announcement until every host has that.
	calls_work 20
}

calls_work() {	# COUNT
	part 1 ask ask v work "$1" 1
	all_answered "$1"
}

all_answered() {	# COUNT
	ended ask
	equal 'host 1' "asked $1 answered $1 wrong 0" "$(result ask)"
}

above() { (($(of_ring "$2" v "$3") > $1)); }	# NUMBER HOST FIELD
links_are() { equals "$1" 1 v direct_links && equals "$1" 3 v direct_links; }
calls_directly() { calls_work 20 && busy=$(of_ring 1 v mem_ring) && links_are 1; }

public_memory() {
	on 3 setpriv --reuid=65534 --regid=65534 --clear-groups ringctl -j ring show v | grep -o '"mem_ring": *[0-9]*'
}

about[direct]='requests need no other host, also after their idle link was closed'
t_direct() {
	local sent busy public
	direct_start dead 60000 identify
	until_true 20 calls_directly || bad 'no direct link'
	sent=$(of_ring 3 v direct_sent)
	unplug 2
	unplug 4
	calls_work 300
	equal 'replies of host 3' $((sent + 300)) "$(of_ring 3 v direct_sent)"
	public=$(public_memory) || bad 'other users see no mem_ring'
	until_true 40 links_are 0 || bad 'the idle link stays open'
	(($(of_ring 1 v mem_ring) < busy)) || bad 'the buffers of the link are not freed'
	equal 'memory that other users see' "$public" "$(public_memory)"
	calls_work 300
	nothing_open v 1 3
	equal 'failures' 0 "$(of_ring 1 v direct_failures)"
}

about[resets]='a direct link is reset again and again: no request is lost or executed twice'
t_resets() {
	local count=$((requests / 4)) served n
	direct_start dead 10000
	part 1 ask ask v work $count 1
	for ((n = 0; n < 1000; n++)); do
		said ask '^asked' && break
		reset_link $((n % 2 ? 1 : 3)) $((n % 2 ? 3 : 1))
	done
	all_answered $count
	note "$n resets, $(of_ring 1 v direct_relayed) requests relayed"
	equal 'served' $((count + 20)) "$(of_ring 3 v served)"
	nothing_open v 1 3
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
	until_true 60 above 0 1 direct_failures || bad 'no failure is counted'
	heal_link 1 3
	until_true 60 calls_directly || bad 'the direct link does not return'
	nothing_open v 1 3
}

# while_calling COMMAND…: runs it while 100 calls are in flight
while_calling() {
	local served
	served=$(of_ring 3 v served)
	kill_member STOP serve
	part 1 ask ask v work 100 1
	until_true 30 above "$served" 3 served || bad 'no request arrives'
	"$@"
	kill_member CONT serve
	all_answered 100
	equal "served, with $1" $((served + 100)) "$(of_ring 3 v served)"
}

about[through]='calls between two hosts survive a reset, the loss of a third host, and the view change'
t_through() {
	direct_start dead 60000 slow block log 256K
	while_calling reset_link 1 3
	while_calling unplug 2
	while_calling view --reason broken v 1,3,4
	nothing_open v 1 3
}

about[offers]='a client that hears of a new service in a reply can call it at once'
t_offers() {
	direct_start dead 10000
	part 3 opens opens v door
	hosts_known=1 known v door 3:1
	part 1 enters enters v door 40
	ended enters
	equal 'host 1' 'entered 40' "$(result enters)"
}
