# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # the variables of rolling.sh and vm/lib.sh
#
# The hosts of rolling.sh on the module: three guests

# shellcheck source=selftests/lib/guests.sh
. "${BASH_SOURCE[0]%/*}/../../lib/guests.sh"
declare -A module=([released]=$2 [current]=$VM_LOAD)
VM_LOAD=${module[released]} VM_MEM=1024 VM_TIMEOUT=3600
must vm_net_start 3
logs=$VM_OUT network=10.77.0 pause_ms=500 slower=$((slower * 3))
init_options=()

enter() { vm_exec "$1" env -C "$root" "${@:2}"; }	# HOST COMMAND…

boot_hosts() {
	local h
	for h in 1 2 3; do
		# shellcheck disable=SC2016 # for the guest's shell
		must vm_start $h sh -ec 'mount -t tmpfs -o mode=755 host /usr/local
			: >"$VM_OUT/booted$VM_ID"
			until [ -e "$VM_OUT/halt" ]; do sleep 2; done'
	done
	must until_true 300 all_said booted
}

install_module() {	# HOST RELEASE
	must at "$1" install -D "${module[$2]}" "/run/installed/lib/modules/$vm_kernel/dmring.ko"
	succeeds at "$1" depmod -b /run/installed
}

reload_host() {	# HOST RELEASE
	refused 0 'back in service' at "$1" env MODPROBE_OPTIONS='-d /run/installed' ringctl module reload \
		timeout 10min stop "$services stop functions tables ringd" start "$services start ringd functions tables"
	equal 'the loaded module' "$(modinfo -F srcversion "${module[$2]}")" "$(at "$1" cat /sys/module/dmring/srcversion)"
}

halt_hosts() {
	local h ring
	for h in 1 2 3; do
		for ring in config fleet.run fleet; do
			succeeds at $h ringctl ring del $ring
		done
	done

	said halt
	for h in 1 2 3; do
		guest_exits $h
	done
}
