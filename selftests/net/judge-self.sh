#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Self-test of the history checker, fixtures/judge. It must accept a valid history of three
# hosts, one of which fails, and reject each faulty variant.

. "$(dirname "$0")/../lib/ktap.sh"

# The messages of view 1 (host 3 delivered one fewer) and of view 2
first='0 of 0|0 of 2|0 of 1|1 of 0|1 of 2|1 of 1|2 of 0'
second='3 of 0|2 of 1|3 of 1|4 of 0'

messages() { tr '|' '\n' <<<"$1" | sed 's/^/message /'; }

receiver() { # HOST, messages of view 1, of view 2
	messages "$2"
	echo 'before 2: received 7 sequence 0 next 0,0,0'
	echo 'view 2 hosts 1 2 -3:1'
	messages "$3"
	echo 'recv v: received 11 lost 0 doubled 0'
} >"$tmp/recv$1"

sound() {
	cat >"$tmp/book" <<-'T'
		number 1 prev 0 hosts 1:a1:stays,2:b2:stays,3:c3:stays quorum
		number 2 prev 1 hosts 1:a1:stays,2:b2:stays cut 1:3,2:2,3:2 sequencer 1 ordered 7 base 8 quorum
	T
	receiver 1 "$first" "$second"
	receiver 2 "$first" "$second"
	messages "${first%|*}" >"$tmp/recv3"
}

judge() { "$here/fixtures/judge" "$1" "$tmp/book" "1=$tmp/recv1" "2=$tmp/recv2" "3=$tmp/recv3" 2>&1; }

# wrong ORDER PATTERN SED-SCRIPT FILE: corrupts FILE, and checks that the checker reports PATTERN
wrong() {
	sound
	sed -i "$3" "$tmp/$4"
	refused 1 "$2" judge "$1"
	verdict "order $1: $2"
}

plan 15
must [ -x "$here/fixtures/judge" ]
sound
for order in fifo total safe; do
	matches "order $order" '^28 messages' "$(judge $order || echo 'found a fault')"
	[ "$(judge $order | wc -l)" = 1 ] || bad "$(judge $order)"
done
verdict 'a valid history is accepted'
wrong fifo 'not what the others delivered|lost, doubled' '/^message 1 of 0/d' recv2
wrong fifo 'lost, doubled or out of order' '/^message 1 of 0/p' recv1
wrong fifo 'not what the others delivered|accepted message is missing' '/^message 2 of 0/d' recv1
wrong fifo 'not in view 2' '/^view 2/a message 2 of 2' recv1
wrong fifo 'nobody installed' 's/^view 2/view 3/' recv1
wrong fifo 'accepted message is missing' 's/1:3,2:2/1:4,2:2/' book
wrong total 'another sequence' '/^message 3 of 1/{h;d};/^message 4 of 0/G' recv2
wrong total 'another sequence' '1{h;d};2G' recv2
# shellcheck disable=SC2016 # $a is a sed command
wrong safe 'not safe' '$a message 2 of 0\nmessage 2 of 1' recv3
wrong safe 'another sequence|lost' '/^message 0 of 2/d' recv3

# An empty history cannot be checked.
sound
: >"$tmp/recv2"
refused 2 recv2 judge fifo
verdict 'a receiver without output'
sound
sed -i '/^message/d' "$tmp"/recv?
refused 2 'no message' judge fifo
verdict 'receivers without messages'

# Two partitions have the same view number. In one of them, the only event is a member's departure.
sound
echo 'number 2 prev 1 hosts 3:c3:stays cut 1:2,2:2,3:2 sequencer 3 ordered 0 base 8' >>"$tmp/book"
printf '%s\n' 'view 2 without quorum hosts 3 -1:2 -2:2' 'event left node 3 arg 1 reason 1' >>"$tmp/recv3"
matches 'checker output' '^28 messages' "$(judge fifo)"
verdict 'a departure without a quorum'

# A message from a surviving host is missing from both views, on all hosts.
sound
sed -i '/^message 3 of 0/d;/^message 4 of 0/d' "$tmp/recv1" "$tmp/recv2"
sed -i '/^message 3 of 1/a message 4 of 0' "$tmp/recv1" "$tmp/recv2"
refused 1 'between views: of host 1 message 4 .* due was 3' judge fifo
verdict 'a message lost between two views'
finish
