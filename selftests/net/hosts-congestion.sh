# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of lib/netns.sh
#
# Tests of the fallback from BBR. Sourced by hosts.sh.

# connections [FILTER…]: prints a line for each connection from host 1 to host 2
connections() { on 1 ss -HOtni state established dst 10.9.0.2 "$@"; }

# algorithms [FILTER…]: prints the congestion controls of those connections, each once
algorithms() { connections "$@" | grep -owE 'bbr|cubic|reno' | sort -u; }

ring_algorithm() { algorithms src "$ring_source"; }

# The hosts also have a direct link, which either of them may have opened. Only the ring's link
# carries a message that is too large for an express copy.
find_ring_link() {
	local link
	senders 1 -c 1 -m 20000 -l 20000 m
	ended send1
	expect_messages 3 m 1

	link=$(connections | grep -E 'bytes_sent:[0-9]{5}')
	equal 'connections that have sent the message' 1 "$(grep -c . <<<"$link")"
	read -r _ _ ring_source _ <<<"$link"
}

# start_with ALGORITHM [DELAY_MS]: a ring of three hosts. Skips the test if the kernel lacks it.
start_with() {
	local link_delay=${2:-5}
	must hosts_start 3

	if ! on 1 ip route add 10.9.0.2 dev eth0 congctl "$1"; then
		test_skip="the kernel lacks $1"
		return 1
	fi

	must ring_up m 3 dead 30000 >/dev/null
	find_ring_link
	equal 'the algorithms at the start' "$1" "$(algorithms)"
}

# The random loss makes the test independent of how far the algorithm overshoots.
congest() {
	succeeds wire set 1 out rate 2 loss 10
	senders 1 -c 1000000 -m 16000 -l 16000 m
}

about[overflow]='a link leaves BBR when it loses packets behind a queue, and carries on'
t_overflow() {
	local carried
	start_with bbr || return 0

	congest
	eventually 60 output_has 'cubic|reno' ring_algorithm

	carried=$(of_peer 1 m 2 carried)
	expect_figure 1 2 carried -gt $((carried + 50000))
}

about[lossless]='a long link with a send queue and no loss keeps BBR'
t_lossless() {
	start_with bbr || return 0

	succeeds wire set 1 out delay 100
	senders 1 -c 30 -m 16000 -l 16000 m
	expect_messages 3 m 31
	equal 'the algorithms' bbr "$(algorithms)"
}

about[short]='a short link with a send queue and no loss leaves BBR'
t_short() {
	start_with bbr 0.1 || return 0

	succeeds wire set 1 out rate 10
	senders 1 -c 1000000 -m 16000 -l 16000 m
	eventually 60 output_has 'cubic|reno' ring_algorithm
}

about[onward]='so does a later link of that stream, which has no send queue'
t_onward() {
	start_with bbr 0.1 || return 0

	succeeds wire set 3 out rate 100
	senders 3 -c 1000000 -m 16000 -l 16000 m
	eventually 60 output_has 'cubic|reno' ring_algorithm
}

about[reno]='a congested link keeps any other algorithm'
t_reno() {
	start_with reno || return 0

	congest
	expect_figure 1 2 retransmits -ge 40
	equal 'the algorithms' reno "$(algorithms)"
}
