#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
# shellcheck disable=SC2034 # variables for vm/lib.sh
#
# Three guests with the same dmring.conf and ringd, which are killed and rebooted in turn under
# load. Runs outside the guests.
#
#        guest 1            guest 2            guest 3
#      send, recv         send, recv         send, recv
#        node 1 ----------> node 2 ----------> node 3 --.
#          '--------------------------------------------'
#
# In each round, the QEMU of one guest is killed at a random moment and restarted. The other guests
# exclude it and later readmit it. The next round starts when it has received messages from all
# guests. No message of the surviving guests may be lost, and all must arrive in the same order. No
# sender may block for more than the dead timeout plus half a second.
#
# Then one guest is paused until the other guests have excluded it, and is resumed. It must join as
# a new host and keep its members, and its sender must be notified of the lost messages.
#
# Each boot of a guest has a boot ID, which numbers its sender and its output files.
#
#   three-guests.sh [ROUNDS [SEED]]     without ROUNDS, or with 0: one or two rounds, with longer
#                                       timeouts (see "dead")
#
# SEED chooses which guest to kill and when. DMRING_MODULE=FILE selects another module. VM_KEEP=1
# keeps the output of members and ringd, as a failure does.

. "$(dirname "$0")/../../lib/guests.sh"
dead=1500		# ms
slack=500		# ms that a sender may wait beyond that
count=1000000		# messages per sender; never reached
interval=2000		# us between two messages

#
# In a guest
#

ring_of_three() {
	local said
	said=$(ringctl -j -s ring show guests)
	[ "$(value_of hosts "$said") $(value_of state "$said")" = '3 closed' ]
}

# --guest BOOT_ID MAX_BOOTS: runs at each boot
guest() {
	local boot_id=$1 late=() receiver sender
	[ "$boot_id" -le 3 ] || late=(-j)
	guest_ringd "$VM_OUT/disk$VM_ID" "ringd.$VM_ID"
	"$workload" recv -e -p "${late[@]}" -s "$2" -c $count -n 100 -t 900 guests \
		>"$VM_OUT/recv.$boot_id" 2>&1 &
	receiver=$!
	until_true 300 ring_of_three || echo "guest $VM_ID: not in a ring of three"
	said "up$boot_id"
	await go 600
	"$workload" send -s $((boot_id - 1)) -c $count -r "$boot_id" -m 1000 -l 3000 -u $interval -b 50 -t 300 \
		guests >"$VM_OUT/send.$boot_id" 2>&1 &
	sender=$!
	await stop 3600
	kill -TERM $sender
	wait $sender
	echo "status $?" >>"$VM_OUT/send.$boot_id"
	said "sent$VM_ID"
	await end
	kill -TERM $receiver
	wait $receiver
	echo "status $?" >>"$VM_OUT/recv.$boot_id"
	kill -TERM "$daemon"
	wait "$daemon"
	ringctl ring del guests
}

if [ "${1:-}" = --guest ]; then
	guest "$2" "$3"
	exit
fi

#
# Outside the guests
#

rounds=${1:-0} seed=${2:-$((SRANDOM % 30000 + 1))}
time_budget=25		# s to keep starting rounds, if ROUNDS is not given
# Other tests then run in parallel, and a slow host must not be declared dead.
[ "$rounds" != 0 ] || dead=4000 slack=6000
max_boots=$((rounds + 30))
VM_ENV=DMRING_SLOWER
# Only to catch hangs
VM_TIMEOUT=${VM_TIMEOUT:-$((rounds * 120 + 900))}
RANDOM=$seed
declare -a boot_id=()	# the current boot ID of each guest
boots=0
waits=()		# the longest wait of a sender in each round (ms)

boot() {	# GUEST
	boots=$((boots + 1))
	boot_id[$1]=$boots
	must vm_start "$1" "$here/three-guests.sh" --guest $boots $max_boots
}

# had GUEST MESSAGES: GUEST has received about that many messages in a view of all three guests
had() {
	# The receiver may have attached after that view was installed.
	[ -e "$VM_OUT/recv.${boot_id[$1]}" ] && awk -v least="$2" '
		BEGIN { whole = 1 }
		/^view / { n = 0; whole = / hosts [+]?1 [+]?2 [+]?3( -|$)/ }
		/^so far/ { n += 100 }
		END { exit !whole || n < least }' "$VM_OUT/recv.${boot_id[$1]}"
}

# longest_wait BOOT_ID LINE: the longest wait in the sender's output from LINE on (ms)
longest_wait() {
	tail -n +"$2" "$VM_OUT/send.$1" | sed -n 's/.*: waited \([0-9]*\) ms/\1/p' | sort -n | tail -n 1
}

all_hear() {
	local i
	for i in 1 2 3; do
		eventually 60 had $i 500
	done
}

lines_of() { wc -l <"$VM_OUT/$1"; }

one_round() {
	local killed=$((RANDOM % 3 + 1)) at=$((RANDOM % 2000)) i begin ms longest=0 start=()
	for i in 1 2 3; do
		start[i]=$(lines_of "send.${boot_id[i]}")
	done
	nap "$(printf '%d.%03d' $((at / 1000)) $((at % 1000)))"
	begin=$(ms_now)
	vm_kill $killed
	[ -z "$(vm_scan "$vm_dir/$killed/console")" ] ||
		bad "guest $killed had kernel warnings: $(vm_scan "$vm_dir/$killed/console")"
	boot $killed
	eventually 300 had $killed 500
	for i in 1 2 3; do
		[ $i != $killed ] || continue
		eventually 60 had $i 500
		ms=$(longest_wait "${boot_id[i]}" $((start[i] + 1)))
		[ "${ms:-0}" -le "$longest" ] || longest=$ms
	done
	waits+=("$longest")
	note "round ${#waits[@]}: guest $killed killed, back after $(($(ms_now) - begin)) ms; a sender waited $longest ms"
}

# misses GUEST OTHER: GUEST is in a view without OTHER
misses() { [[ $(grep '^view ' "$VM_OUT/recv.${boot_id[$1]}" | tail -n 1) =~ \ -$2: ]]; }

joins() { grep -c '^view .* joined ' "$VM_OUT/recv.$1"; }
has_joined() { [ "$(joins "$1")" -gt "$2" ]; }	# BOOT_ID TIMES

# pause_guest: pauses and resumes a random guest; sets paused to its boot ID
pause_guest() {
	local guest=$((RANDOM % 3 + 1)) i was
	paused=${boot_id[guest]}
	was=$(joins "$paused")
	kill -STOP "$(vm_qemu $guest)"
	for i in 1 2 3; do
		[ $i = $guest ] || eventually 60 misses $i $guest
	done
	kill -CONT "$(vm_qemu $guest)"
	eventually 300 has_joined "$paused" "$was"
	all_hear
	note "guest $guest was paused"
}

# read_lost: sets lost, the number of messages that the paused sender was notified as lost
read_lost() {
	local from to
	read -r from to < <(sed -nE 's/^event lost .* arg ([0-9]+) .* to ([0-9]+)$/\1 \2/p' "$VM_OUT/send.$paused")
	lost=$((${to:-0} - ${from:-1} + 1))
	note "the paused sender lost $lost messages"
}

# more_rounds: succeeds if another round should run
more_rounds() {
	if [ "$rounds" != 0 ]; then
		[ ${#waits[@]} -lt "$rounds" ]
	else
		[ ${#waits[@]} = 0 ] || { [ $SECONDS -lt $time_budget ] && [ $boots -lt $max_boots ]; }
	fi
}

# Prints the faults in the receivers' output of all boots: an order that differs within a view, a
# gap, or a host other than "paused" that was excluded and readmitted. A late joiner has only part of
# its first view, and does not know the positions of earlier senders until it hears them. Up to
# "lost" messages of "paused" may be missing.
# shellcheck disable=SC2016 # of awk
check_views='
	function grown(now, before,   n, i, a, b, all) {
		n = split(now, a, ",")
		split(before, b, ",")
		for (i = 1; i <= n; i++) {
			if (i < late_from && a[i] > 0 && !(b[i] > 0))
				return -1
			all += a[i] - b[i]
		}
		return all + 0
	}
	FNR == 1 { began = 0; last = ""; boot_id = FILENAME; sub(/.*[.]/, "", boot_id); boot_id += 0
		late_from = boot_id > 3 ? boot_id : 0; gap = lost }
	/^before / { n = $2 + 0; received = $4; got = $4 " " $6; next_of = $8 }
	/^view / && / joined / && began {
		if (boot_id != paused)
			print FILENAME ": excluded and readmitted: " $0
		late_from = 1e9
		next_of = ""
	}
	/^view / && !/ joined / {
		if (began || boot_id <= 3) {
			if (n in same && same[n] != got)
				print FILENAME " before view " n ": " got ", others had " same[n]
			same[n] = got
		}
		more = grown(next_of, last)
		if (more > received && more <= received + gap)
			gap = 0
		else if (more >= 0 && more != received)
			print FILENAME " before view " n ": " received " messages, by their numbers " more
	}
	/^view / { views[n]; began = 1; last = next_of }
	END { for (n in views) all++; print all " views" >"/dev/stderr" }'

# p PERCENT: that percentile of the longest waits
p() {
	printf '%s\n' "${waits[@]}" | sort -n | sed -n "$(((${#waits[@]} * $1 + 99) / 100))p"
}

receivers_had_all() {
	local i j nexts file accepted missing most=0
	# The sender is notified of all messages that may be lost. Some may have arrived, then on all hosts.
	for i in 1 2 3; do
		missing=$(sed -nE 's/^recv .* lost ([0-9]+) .*/\1/p' "$VM_OUT/recv.${boot_id[i]}")
		[ "${missing:-0}" -le "$most" ] || most=$missing
	done
	[ "$most" -gt "$lost" ] || lost=$most
	for i in 1 2 3; do
		file=$VM_OUT/recv.${boot_id[i]}
		missing=$lost
		[ "${boot_id[i]}" != "$paused" ] || missing=0
		matches "receiver $i" " lost $missing doubled 0 reordered 0 damaged 0 foreign 0 dropped 0 " \
			"$(grep ': received' "$file")"
		equal "receiver $i" "status $((missing > 0))" "$(tail -n 1 "$file")"
		IFS=, read -ra nexts < <(sed -nE 's/^recv .* next ([0-9,]+).*/\1/p' "$file")
		for j in 1 2 3; do
			accepted=$(sed -n 's/.*accepted \([0-9]*\) .*/\1/p' "$VM_OUT/send.${boot_id[j]}")
			equal "of sender $j on guest $i" "$accepted" "${nexts[boot_id[j] - 1]}"
		done
	done
}

plan 5
must [ -x "$workload" -a -e "$VM_LOAD" -a -x "$root/services/ringd/ringd" ]
note "seed $seed"
must vm_net_start 3
guests_conf quorum dynamic order total insecure slow block dead $dead log 128K
for i in 1 2 3; do
	boot $i
done
for i in 1 2 3; do
	until_true 300 [ -e "$VM_OUT/up$i" ] ||
		bad "guest $i is not in a ring of three: $(tail -n 5 "$VM_OUT/ringd.$i")"
done
said go
all_hear
verdict "three guests form a ring, in $SECONDS s"

while more_rounds && [ -z "$test_bad" ]; do
	one_round
done
note "the longest wait of a sender: p50 $(p 50) ms, p99 $(p 99) ms, in ${#waits[@]} rounds"
[ "$(p 99)" -le $((dead + slack)) ] || bad "a sender waited longer than $((dead + slack)) ms"
verdict 'guests are killed and return repeatedly, and no sender waits long'

paused=0
[ "$test_failed" != 0 ] || pause_guest
verdict 'a paused guest is excluded, and returns with its members'

said stop
eventually 60 all_said sent
said end
for i in 1 2 3; do
	guest_exits $i
done
verdict 'the kernels log no warnings'

read_lost
receivers_had_all
while read -r wrong; do
	bad "${wrong##*/}"
done < <(awk -v paused="$paused" -v lost="$lost" "$check_views" "$VM_OUT"/recv.* 2>"$vm_dir/views")
note "$(cat "$vm_dir/views"), $(sed -nE 's/^recv .* received ([0-9]+) .*/\1/p' "$VM_OUT/recv.${boot_id[1]}") messages on guest 1 since its last boot"
verdict 'no message of a surviving host is lost, and all arrive in the same order'
finish
