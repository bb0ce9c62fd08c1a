#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Test that link failures never lose, duplicate, reorder or corrupt a message.
#
#    sender 0, 1        sender 2           sender 3
#   +-----------+     +-----------+     +-----------+
#   |  host 1   |---->|  host 2   |---->|  host 3   |---.
#   +-----------+     +-----------+     +-----------+   |
#     ^          each host has two receivers            |
#     '-------------------------------------------------'
#                every link is cut repeatedly
#
#   flood.sh [MESSAGES [CUTS [SEED [ORDER]]]]
#
# Each message has 1 to 4096 bytes, a sender number, a sequence number, its length and
# a checksum. Every receiver checks every message. With ORDER fifo, the checker is first tested
# with one injected fault of each kind. With total or safe, all receivers must get the same
# sequence, and each sender must learn which messages in it are its own.
#
# The full-size run has 1,000,000 messages and 20 link cuts:
#
#   selftests/harness/vm/run --timeout 5400 --load kmod/dmring.ko -- selftests/net/flood.sh 1000000 20

. "$(dirname "$0")/../lib/netns.sh"
. "$here/load.sh"
messages=${1:-60000} cuts=${2:-6} seed=${3:-$RANDOM} order=${4:-fifo}
patience=${FLOOD_PATIENCE:-60}	# idle timeout of a receiver, in seconds
each=$((messages / 4))
all_receivers=(recv{a,b}{1,2,3})	# the last character is the host

# flood_start COUNT PARTS [RECEIVER-OPTIONS…]: starts six receivers and four senders
flood_start() {
	local name own=() host_of=(1 1 2 3) s
	[ "$order" = fifo ] || own=(-o)
	for name in "${all_receivers[@]}"; do
		receiver "${name: -1}" "$name" -s 4 -c "$1" -t $((patience * slower)) "${@:3}" flood
	done
	for s in 0 1 2 3; do
		sender "${host_of[s]}" send$s -s $s -c "$1" -r "$seed" -g "$tmp/gate" -k "$2" "${own[@]}" flood
	done
}

# planted KIND COUNTS: each receiver must fail, and count exactly the one injected fault
planted() {
	local name
	flood_start 200 1 --plant "$1"
	ended send{0..3}
	# Do not wait for missing messages. A receiver may have exited already.
	kill_member TERM "${all_receivers[@]}" 2>/dev/null
	exits 1 "${all_receivers[@]}"
	for name in "${all_receivers[@]}"; do
		matches "$name" "$2 foreign 0 dropped 0 " "$(result "$name")"
	done
	verdict "the checker detects an injected fault: $1"
}

# Cuts a link near the end of each part of the flood except the last. The next part starts only
# after the cut, so that a fast machine cannot finish early. A cut lasts until the link is reported
# as broken. The next cut waits until the link is up again.
cut_links() {
	local a b at was
	for ((done_cuts = 0; done_cuts < cuts; )); do
		a=$((done_cuts % 3 + 1)) b=$(((done_cuts + 1) % 3 + 1))
		at=$((base + 4 * (each / (cuts + 1)) * (done_cuts * 10 + 9) / 10))
		until_true "$patience" attempt field_reaches 1 flood messages $at || return
		note "cut $((done_cuts + 1)) between $a and $b at $(($(of_ring 1 flood messages) - base)) messages"
		was=$(sum_of link_ups)
		case $((done_cuts % 4)) in
		0) reset_link $a $b; open_gate ;;
		1) cut_link $a $b; open_gate; misses $a $b; heal_link $a $b ;;
		2) cut_link $a $b reset; open_gate; misses $a $b; heal_link $a $b ;;
		3) unplug $a; open_gate; misses $a $b; plug $a ;;
		esac
		done_cuts=$((done_cuts + 1))
		# Both ends of the link count the reconnection.
		eventually 30 came_up $((was + 2))
		succeeds ring_closed flood 3 60
	done
}

# misses A B: waits until A or B reports the ring as broken; the cut prevents a reconnection
misses() { eventually 30 broken_at "$1" "$2"; }
broken_at() { state_is "$1" flood broken || state_is "$2" flood broken; }
came_up() { [ "$(sum_of link_ups)" -ge "$1" ]; }

# Lets the senders start the part that follows the current cut.
open_gate() { : >"$tmp/gate.$((done_cuts + 1))"; }

sum_of() { echo $(($(of_hosts flood "$1" | tr ' ' +))); }	# FIELD

plan
note "seed $seed: $messages messages, $cuts cuts, order $order"
RANDOM=$seed
# Under emulation, a live host may be silent for a long time.
ring_start flood 3 order "$order" log 1M slow block dead 1000
verdict "three hosts form a ring"

# The checker is the same for every order, so test it only once.
if [ "$order" = fifo ]; then
	planted lost 'received 799 lost 1 doubled 0 reordered 0 damaged 0'
	planted doubled 'received 801 lost 0 doubled 1 reordered 0 damaged 0'
	planted reordered 'received 800 lost 0 doubled 0 reordered 1 damaged 0'
	planted damaged 'received 800 lost 1 doubled 0 reordered 0 damaged 1'
fi

start=$(ms_now) ups=$(sum_of link_ups) errors=$(sum_of link_errors) base=$(of_ring 1 flood messages)
flood_start $each $((cuts + 1))
cut_links
ended send{0..3}
received $((4 * each)) "${all_receivers[@]}"
note "after $(($(ms_now) - start)) ms: $(result recva1)"
verdict "$((4 * each)) messages to each of 6 receivers: none is lost, duplicated, reordered or corrupted"

sequence_of() { grep -o 'turns [0-9]* view sequence [0-9a-f]*' "$tmp/$1"; }

if [ "$order" != fifo ]; then
	for name in "${all_receivers[@]}"; do
		equal "sequence at $name" "$(sequence_of recva1)" "$(sequence_of "$name")"
	done
	[ "$(number_after turns recva1)" -ge $((each / 100)) ] ||
		bad 'the senders rarely took turns: the test is inconclusive'
	verdict "order $order: the same sequence at all receivers"
fi

ups=$(($(sum_of link_ups) - ups))
equal 'protocol errors' "$errors" "$(sum_of link_errors)"
equal cuts "$cuts" $done_cuts
[ $ups -ge $((2 * cuts)) ] || bad "$cuts cuts, but links came up only $ups times"
verdict "$cuts links were cut under load"
finish
