#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
# shellcheck disable=SC2034,SC2154 # variables of vm/lib.sh
#
# Power cuts of three guests under load. Runs outside the guests.
#
#        guest 1               guest 2               guest 3
#   ringd, keeper,        ringd, keeper,        ringd, keeper,
#   two writers           two writers           two writers
#        |                     |                     |
#   ext4 on virtio        ext4 on virtio        ext4 on virtio
#
# All three QEMUs are killed at a random moment, which loses what the guests have not synced. After
# every third cut, one disk is replaced by an empty one. At each boot, every guest must find every
# commit that was ever acknowledged, with its version.
#
#   power-cuts.sh [CUTS [SEED]]

. "$(dirname "$0")/../../lib/guests.sh"

guest() {	# BOOT
	local id=$1.$VM_ID writer
	must mount_disk
	guest_ringd /mnt/ringd "ringd.$id"
	ringctl table keep guests /mnt/table 2>"$VM_OUT/keeper.$id" &
	must until_true 600 told "keeper.$id" 'kept in'
	must ringctl table list guests timeout 300 >"$VM_OUT/found.$id"
	echo /mnt/table.* >"$VM_OUT/files.$id"
	for writer in a b; do
		"$here/client" guests count "$id$writer/" >"$VM_OUT/acknowledged.$id$writer" &
	done
	said "up$id"
	wait
}

if [ "${1:-}" = --guest ]; then
	guest "$2"
	exit
fi

cuts=${1:-2} seed=${2:-$((SRANDOM % 30000 + 1))}
RANDOM=$seed VM_TIMEOUT=1800

boot() {	# NUMBER
	guests_start "$1"
	until_true 900 all_said "up$1." && return
	tail -n 5 "$VM_OUT"/{ringd,keeper}."$1".? | sed 's/^/# /'
	must false
}

are_writing() { [ "$(find "$VM_OUT" -name "acknowledged.$1.*" -size +1 | wc -l)" = 6 ]; }

cut_power() {
	local i
	kill -STOP "$(vm_qemu 1)" "$(vm_qemu 2)" "$(vm_qemu 3)"
	for i in 1 2 3; do
		vm_kill $i
	done
}

# A line that the cut has torn has no closing quote.
collect() { grep -h '^[0-9]* ".*"$' "$VM_OUT"/acknowledged.* | sort >"$vm_dir/acknowledged"; }

check() {	# BOOT
	local i
	for i in 1 2 3; do
		equal "commits lost on guest $i" 0 \
			"$(cut -d' ' -f1,2 "$VM_OUT/found.$1.$i" | sort | comm -13 - "$vm_dir/acknowledged" | wc -l)"
		equal "files of guest $i" /mnt/table.floor "$(sed -E 's, /mnt/table.(new|spare),,g' "$VM_OUT/files.$1.$i")"
	done
	equal 'versions used twice' 0 "$(cut -d' ' -f1 "$vm_dir/acknowledged" | uniq -d | wc -l)"
}

plan "$cuts"
note "seed $seed"
must vm_net_start 3
guests_conf insecure order safe quorum majority dead 5000
for i in 1 2 3; do
	must new_disk $i
done
boot 0
for ((n = 1; n <= cuts; n++)); do
	must until_true 600 are_writing $((n - 1))
	nap "0.$((RANDOM % 10))"
	cut_power
	collect
	replaced=$(((cuts - n) % 3 ? 0 : RANDOM % 3 + 1))
	[ $replaced = 0 ] || must new_disk $replaced
	boot $n
	check $n
	verdict "cut $n, new disk: ${replaced/0/none}: all $(wc -l <"$vm_dir/acknowledged") acknowledged commits are there"
done
cut_power
finish
