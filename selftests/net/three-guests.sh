#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
# shellcheck disable=SC2034,SC2154 # variables of vm/lib.sh and lib/ktap.sh
#
# Test of a ring across three guests, each with its own kernel. Runs on the host.
#
#        guest 1            guest 2            guest 3
#     send, 2 x recv     send, 2 x recv     send, 2 x recv
#        node 1 ----------> node 2 ----------> node 3 --.
#          ^                        (cut, healed)       |   then guest 3 is killed
#          '--------------------------------------------'
#
#   three-guests.sh [MESSAGES]
#
# DMRING_MODULE=FILE     selects another module

. "$(dirname "$0")/../lib/guests.sh"

#
# In a guest
#

# one_flood STEP COUNT SECONDS OPTIONS…: starts two receivers, and a sender once all guests are ready
one_flood() {
	local step=$1 count=$2 patience=$3 r
	shift 3
	for r in a b; do
		{ "$workload" recv -e -s 3 -c "$count" -t "$patience" "$@" guests; echo "status $?"; } \
			>"$VM_OUT/$step.$VM_ID$r" 2>&1 &
	done
	until_true 60 attached 2 || echo "guest $VM_ID: the receivers do not attach"
	said "$step.ready$VM_ID"
	await "$step.go"
	{ "$workload" send -s $((VM_ID - 1)) -c "$count" -r "$VM_ID" -t "$patience" \
			-u $((40000 * slower)) -g "$VM_OUT/$step.fast" guests
		echo "status $?"; } \
		>"$VM_OUT/$step.$VM_ID" 2>&1
	wait
	said "$step.done$VM_ID"
}

guest() {
	guest_ring log 512K slow block dead 1500
	ringctl ring wait guests timeout $((400 * slower)) || exit
	one_flood cut "$1" $((60 * slower))
	# Send enough messages that no process finishes before guest 3 is killed.
	one_flood kill 1000000 $((20 * slower)) -p
	ringctl -s ring show guests
	ringctl ring del guests
}

if [ "${1:-}" = --guest ]; then
	guest "$2"
	exit
fi

#
# On the host
#

VM_ENV=DMRING_SLOWER
# Time limit for a guest that hangs
VM_TIMEOUT=${VM_TIMEOUT:-900}
messages=${1:-9000}
each=$((messages / 3))

# received STEP GUEST COUNT: both receivers of GUEST exit with status 0 and COUNT intact messages
received() {
	local file
	until_true 300 [ -e "$VM_OUT/$1.done$2" ] || bad "host $2 did not finish"
	for file in "$VM_OUT/$1.$2"[ab]; do
		matches "$file" "received $3 lost 0 doubled 0 reordered 0 damaged 0 foreign 0 dropped 0 " "$(<"$file")"
		equal "$file" 'status 0' "$(tail -n 1 "$file")"
	done
}

plan 4
must [ -x "$workload" -a -e "$VM_LOAD" ]
must vm_net_start 3
must vm_start 1 "$here/three-guests.sh" --guest $each
must vm_start 2 "$here/three-guests.sh" --guest $each
must vm_start 3 "$here/three-guests.sh" --guest $each
must until_true 300 all_said cut.ready
for i in 1 2 3; do
	guest_is_closed $i
done
verdict 'three guests form a ring'

said cut.go
until_true 120 carried 1 60 || bad "no messages are delivered"
must vm_cut 2 3
said cut.fast.go
until_true 60 told cut.2a 'event host away node 3' || bad 'host 2 was not notified that host 3 is away'
until_true 60 told cut.3a 'event host away node 2' || bad 'host 3 was not notified that host 2 is away'
sleep 1
note "$(of_guest 1 messages) messages on host 1 during the cut"
must vm_heal 2 3
for i in 1 2 3; do
	received cut $i $((3 * each))
	matches "sender $i" "accepted $each " "$(cat "$VM_OUT/cut.$i")"
done
until_true 20 told cut.2a 'event host back node 3' || bad 'host 2 was not notified that host 3 is back'
note "$(grep received "$VM_OUT/cut.3b")"
verdict "$((3 * each)) messages through a cut between guests 2 and 3"

must until_true 120 all_said kill.ready
said kill.fast.go
said kill.go
base=$(of_guest 1 messages)
until_true 120 carried 1 $((base + 500)) || bad "no messages are delivered"
vm_kill 3
for i in 1 2; do
	until_true 60 told kill.${i}a 'event host away node 3' || bad "host $i was not notified that host 3 is away"
	received kill $i '[0-9]+'
	equal "sender $i" 'status 3' "$(tail -n 1 "$VM_OUT/kill.$i")"
	# Both receivers on a host must get the same messages. Different hosts may differ.
	equal "receivers of host $i" "$(sed -n 's/.* next //p' "$VM_OUT/kill.${i}a")" "$(sed -n 's/.* next //p' "$VM_OUT/kill.${i}b")"
done
verdict 'guest 3 is killed: the other guests are notified and wait'

guest_exits 1
guest_exits 2
verdict 'the surviving kernels log no warnings'
finish
