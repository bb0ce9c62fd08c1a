# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables shared with demo and vm/lib.sh
#
# The demo's hosts as QEMU guests that load the module

# shellcheck source=../../selftests/harness/vm/lib.sh
. "$root/selftests/harness/vm/lib.sh"
trap 'vm_failed+=${failed:-}; vm_cleanup' EXIT

hosts_prepare() {
	[ -f "$root/kmod/dmring.ko" ] || die 'kmod/dmring.ko is missing; run "make demo-kernel"'
	[ -x "$root/services/ringd/ringd" ] || die 'services/ringd/ringd is missing; run "make demo-kernel"'
	[ "$(id -u)" = 0 ] || die "cannot create the network between the guests; run the demo as root"
	unset VM_OUT VM_LIVE VM_ICOUNT	# use a private output directory
	vm_prepare && out=$VM_OUT
}

# An emulated guest can stall for longer than the default of "dead".
hosts_configure() {
	config=$out/dmring.conf
	cat >"$config" <<-EOT
		ring demo scope network insecure dead 1500 $1
		peer demo node 1 addr 10.77.0.1:7700
		peer demo node 2 addr 10.77.0.2:7700
		peer demo node 3 addr 10.77.0.3:7700
	EOT
	platform="a QEMU guest: Linux $vm_kernel, with KVM"
	[ "$vm_kvm" = yes ] || platform=${platform/with/without}
	VM_LOAD=$root/kmod/dmring.ko VM_MEM=${VM_MEM:-512} VM_CPUS=1 VM_TIMEOUT=$((2 * limit + 150))
	# The guests inherit the working directory.
	cd "$root" && vm_net_start 3
}

host_start() { vm_start "$1" "$here/guest" "$2"; }
host_kill() { vm_kill "$1"; }
host_alive() { vm_alive "$1"; }
host_wait() { vm_wait "$1"; }
host_output() { vm_output "$1"; }
