# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables for vm/lib.sh and of the scripts
#
# Helpers for a ring across three guests, each with its own kernel. Sourced by scripts that run
# on the host and, with --guest as the first argument, in each guest. Files in VM_OUT
# synchronise their steps.
#
# Node i is guest i; the ring is "guests" and goes 1 -> 2 -> 3 -> 1.

# shellcheck source=selftests/harness/vm/lib.sh
[ "${1:-}" = --guest ] || . "${BASH_SOURCE[0]%/*}/../harness/vm/lib.sh"
# shellcheck source=selftests/lib/ktap.sh
. "${BASH_SOURCE[0]%/*}/ktap.sh"
workload=$root/selftests/net/workload/workload
export PATH=$root/ctl:$PATH

#
# In a guest
#

await() {	# FILE [SECONDS]
	until_true "${2:-120}" [ -e "$VM_OUT/$1" ] ||
		{ echo "guest $VM_ID: timed out waiting for $1"; exit 1; }
}

attached() { [ "$(value_of members "$(ringctl -j ring show guests)")" = "$1" ]; }

# barrier NAME: returns when all three guests have reached it
barrier() {
	said "$1.at$VM_ID"
	await "$1.at1" && await "$1.at2" && await "$1.at3"
}

# guest_ring OPTIONS…: creates the ring and its peers in this guest
guest_ring() {
	local i
	ringctl ring add guests scope network node "$VM_ID" listen "10.77.0.$VM_ID:7000" \
		insecure "$@" || exit
	for i in 1 2 3; do
		[ $i = "$VM_ID" ] || ringctl peer add guests node $i addr 10.77.0.$i:7000 || exit
	done
}

# guest_ringd STATE-DIRECTORY LOG: starts ringd with the file of guests_conf, and waits for the ring.
# Sets $daemon. The state directory may be shared from outside, where it cannot hold a socket.
guest_ringd() {
	mkdir -p "$1"
	DMRING_RUN_DIR=$tmp "$root/services/ringd/ringd" -c "$VM_OUT/dmring.conf" -d "$1" 2>>"$VM_OUT/$2" &
	daemon=$!
	must until_true 300 attempt ringctl ring show guests
}

# mount_disk: mounts the guest's disk (see new_disk) on /mnt
mount_disk() { modprobe -a virtio_blk crc32c_generic ext4 && until_true 60 [ -b /dev/vda ] && mount /dev/vda /mnt; }

#
# Both
#

said() { : >"$VM_OUT/$1"; }

#
# On the host
#

if [ "${1:-}" != --guest ]; then
	VM_CPUS=1 VM_MEM=${VM_MEM:-512} VM_LOAD=${DMRING_MODULE:-$root/kmod/dmring.ko}
	unset VM_OUT
fi

# guests_conf OPTIONS…: writes the configuration file that the ringds of all guests share
guests_conf() {
	echo "ring guests scope network $*"
	printf 'peer guests node %d addr 10.77.0.%d:7700\n' 1 1 2 2 3 3
} >"$VM_OUT/dmring.conf"

# guests_start ARGUMENT…: boots the three guests, which run this script with --guest and ARGUMENT…
guests_start() {
	local i
	for i in 1 2 3; do
		must vm_start $i "$here/${0##*/}" --guest "$@"
	done
}

# guests_succeed: waits for the three guests; fails with the output of the first one that fails
guests_succeed() {
	local i
	for i in 1 2 3; do
		vm_wait $i || { tail "$(vm_output $i)"; return 1; }
	done
}

# guest_exits GUEST: waits for the guest's command, and checks its status and the kernel's log
guest_exits() { vm_wait "$1" || bad "guest $1 exits with $?: $(tail -n 5 "$(vm_output "$1")")"; }

# new_disk GUEST: an empty file system, for the guest's next boot
new_disk() {
	VM_DISKS=$vm_dir
	rm -f "$VM_DISKS/disk$1.img"
	mkfs.ext4 -q -E lazy_itable_init=0,lazy_journal_init=0 "$VM_DISKS/disk$1.img" 1G >/dev/null
}

# all_said PREFIX [GUEST…]: tests whether the file PREFIXi exists for each guest i
all_said() {
	local i word=$1
	shift
	[ $# != 0 ] || set -- 1 2 3
	for i; do
		[ -e "$VM_OUT/$word$i" ] || return
	done
}

of_guest() {	# GUEST FIELD
	value_of "$2" "$(vm_exec "$1" "$root/ctl/ringctl" -j -s ring show guests)"
}

of_guest_is() { [ "$(of_guest "$1" "$2")" = "$3" ]; }	# GUEST FIELD VALUE

# guest_is_closed GUEST: waits, because a ring may break briefly on a busy machine
guest_is_closed() {
	until_true 60 of_guest_is "$1" state closed || bad "host $1: the ring is $(of_guest "$1" state)"
}

carried() { [ "$(of_guest "$1" messages)" -ge "$2" ]; }	# GUEST MESSAGES

told() { grep -q "$2" "$VM_OUT/$1"; }
