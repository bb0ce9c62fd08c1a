# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # $order, and the variables of lib/netns.sh
#
# Helpers for tests that change the views of the ring "v" under load. Source lib/netns.sh first.

. "${BASH_SOURCE[0]%/*}/load.sh"
each=${VIEWS_EACH:-1000}	# messages of each sender

# view_ring N OPTIONS…: starts N hosts with the ring "v"
view_ring() { ring_start v "$1" order "$order" slow block dead 1500 "${@:2}"; }

# view_receivers HOSTS SENDERS: these receivers print what "judged" needs
view_receivers() { receivers "$1" -e -v -p -s "$2" -c "$each" -t $((300 * slower)) v; }

# messages_start N: starts a receiver, a monitor and a sender of $each messages on hosts 1 to N.
# The senders are throttled until "fast" is called.
messages_start() {
	local h
	rm -f "$tmp/v.go"
	view_receivers "$(seq "$1")" "$1"
	for ((h = 1; h <= $1; h++)); do
		watch $h v
	done
	senders "$(seq "$1")" -c "$each" -l 1000 -t $((300 * slower)) -u $((150000 * slower)) -g "$tmp/v" v
	expect_messages 1 v $((each * $1 / 40))
}

fast() { : >"$tmp/v.go"; }

# view ARGS…: runs the coordinator
view() {
	local said
	said=$("$root/examples/new-view" --book "$tmp/book" "$@" 2>&1) || bad "coordinator $*: $said"
	note "$(sed -E 's/^fill ([0-9]+ ms).*/fill \1/' <<<"$said" | paste -sd' ')"
}

# host_comes HOST N: creates the ring of N hosts on a host that is not in the view yet
host_comes() {
	[ ! -e "$tmp/recv$1" ] || mv "$tmp/recv$1" "$tmp/dead$1"
	succeeds host_ring "$1" v "$2" order "$order" log 256K slow block dead 1500
}

# fourth_host_comes: starts host 4 beside three hosts, and makes it known to them
fourth_host_comes() {
	local h
	must host_start 4
	hosts=4
	for h in 1 2 3; do
		succeeds on $h ringctl peer add v node 4 addr "$(address 4)"
	done
	host_comes 4 4
}

# before HOST N: prints the receiver's summary of the messages before view N; only "next" for fifo
before() { sed -nE "s/^before $2: (.*)/\1/p" "$tmp/recv$1" | of_order; }
of_order() { if [ "$order" = fifo ]; then sed 's/.* next/next/'; else cat; fi; }

# together N HOSTS…: checks that all hosts delivered the same messages before view N
together() {
	local n=$1 first=$2 h
	[ -n "$(before "$first" "$n")" ] || bad "host $first did not report view $n"
	for h in "${@:2}"; do
		equal "host $h before view $n" "$(before "$first" "$n")" "$(before "$h" "$n")"
	done
}

# same_sequence HOST…: checks that the ended receivers delivered the last view's messages in one order
same_sequence() {
	local h digests=''
	for h; do
		digests+="$(result "recv$h" | grep -oE ' view sequence [0-9a-f]+')"$'\n'
	done
	matches 'the sequences' "^ *$# +view sequence" "$(printf %s "$digests" | uniq -c)"
}

# all_of HOST…: checks that each of these hosts received every message from all of them, intact
all_of() {
	local h s nexts
	all_accepted "$@"
	for h; do
		receiver_ends "$h"
		IFS=, read -ra nexts < <(number_after next "recv$h")
		for s; do
			equal "messages of sender $s on host $h" "$each" "${nexts[s - 1]}"
		done
	done
}

# all_accepted HOST…: waits for the senders. Then signals all receivers at once, because each
# one waits for late messages.
all_accepted() {
	local name
	for name in "${@/#/send}"; do
		ended "$name"
		matches "$name" "accepted $each " "$(accepted "$name")"
	done
	for name in "${!pid[@]}"; do
		[[ $name != recv* ]] || kill_member TERM "$name" 2>/dev/null	# it may have exited already
	done
}

# receiver_ends HOST: stops the receiver, and checks that it found no errors
receiver_ends() {
	kill_member TERM "recv$1" 2>/dev/null	# it may have exited already
	received '[0-9]+' "recv$1"
}

# Prints a sender's summary line, which events may follow.
accepted() { grep accepted "$tmp/$1"; }
