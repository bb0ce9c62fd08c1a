# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables for and of vm/lib.sh
#
# The hosts of "run" as guests. Only ringapp is slowed by emulation; clients, browsers and mock
# applications are not.

# shellcheck source=/dev/null
. "$here/../../harness/vm/lib.sh"
VM_LOAD=${DMRING_MODULE:-$root/kmod/dmring.ko} VM_TIMEOUT=${VM_TIMEOUT:-3000} VM_RUN=web

network_start() {	# HOSTS
	vm_net_start "$1" && vm_net_exec ip addr add 10.77.0.254/24 dev br1 &&
		vm_net_exec ip link set lo up
}

in_network() { vm_net_exec "$@"; }
boot() { vm_start "$1" sh -c 'mkfifo /run/end && : </run/end'; }
power_off() { vm_kill "$1" && ! vm_scan "$vm_dir/$1/console" | grep .; }

# shut_down HOSTS STATUS: returns STATUS, or that of a guest that has failed
shut_down() {
	local id status=$2
	# A guest that the last test rebooted may not have created its FIFO yet.
	for id in $(seq "$1"); do
		vm_exec "$id" sh -c 'until [ -p /run/end ]; do sleep 0.1; done; : >/run/end' 2>/dev/null &
	done
	for id in $(seq "$1"); do
		vm_wait "$id" || status=$?
	done
	[ "$status" = 0 ] || vm_failed=yes
	return "$status"
}
