#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
# shellcheck disable=SC2034 # variables shared with the scripts that source this file
#
# Library of QEMU guests for tests. Source it from a bash script.
#
#   one guest                        three guests, with one link per pair
#
#   host root --9p, read-only-->     +--- namespace of this run -------------------+
#     overlay of a tmpfs             | br1 -- tap1 = guest 1  10.77.0.1            |
#     COMMAND as root                |  | \                                        |
#   VM_OUT  <--9p, same path-->      |  |  veth 1-3 -- br3 -- tap3 = guest 3       |
#                                    |  veth 1-2       |                           |
#                                    |  |  .--veth 2-3-'                           |
#                                    | br2 -- tap2 = guest 2  10.77.0.2            |
#                                    +---------------------------------------------+
#
# The bridge ports that lead to other guests are isolated from each other. A frame
# reaches the other guests but is never forwarded, so the full mesh has no loop.
# Taking a veth link down cuts one pair. The host's kernel needs only bridges, veth
# and TAP devices.
#
# Functions (ID is 1..254; all return non-zero on failure):
#
#   vm_net_start N              namespace, bridges and TAPs for guests 1..N
#   vm_start ID COMMAND ARGS…   boots a guest in the background and runs COMMAND in it
#   vm_wait ID                  → COMMAND's exit status, or one of the VM_E_ codes below
#   vm_exec ID COMMAND ARGS…    runs another command in the running guest and prints its output
#                               (other programs use vm/exec)
#   vm_kill ID                  kills QEMU with SIGKILL, to simulate a host crash
#   vm_alive ID                 true if QEMU is still running
#   vm_qemu ID                  prints QEMU's pid, for SIGSTOP and SIGCONT
#   vm_cut A B, vm_heal A B     cuts or restores the link between A and B only
#   vm_net_stop                 kills the guests and removes the namespace
#   vm_output ID                the path of COMMAND's output
#   vm_cleanup                  the EXIT trap; a script that sets its own trap must call this
#
# vm_start must run in the shell that calls vm_wait, not in a pipe or $( ).
#
# Variables to set before a guest is started:
#
#   VM_ARCH      amd64 (the default), or arm64: Debian's arm64 programs then hide this machine's
#   VM_KERNEL    kernel release or a prefix of one (6.12), "newest", "debug" or "kcsan"; default 6.1
#   VM_CPUS      1 for vm_start        VM_MEM      MiB, 1024
#   VM_TIMEOUT   wall-clock timeout in seconds, counted from the end of boot; default 300
#   VM_BOOT      timeout in seconds for each of three boot attempts; default 120, or 400 for "debug"
#   VM_ICOUNT    1: one CPU, guest time counts instructions
#   VM_DILATION  an integer: an emulated amd64 guest's clocks run so many times slower; default 1
#   VM_LOAD      a module file to load before COMMAND; VM_LOAD_ARGS holds its parameters
#   VM_ENV       names of variables to pass to COMMAND, e.g. "INPUT SEED"
#   VM_OUT       a directory for results, which is kept; default: a temporary directory
#   VM_DISKS     a directory; guest ID gets the image diskID.img in it as /dev/vda
#   VM_APPEND    additional kernel command-line arguments
#   VM_DMESG_ALLOW  extended regular expression for kernel log lines that do not fail the run
#   VM_KEEP      1: keep the run's files even on success
#   VM_LIVE      1: stream COMMAND's output to stdout, with "[ID] " before each line
#
# Variables in a guest: VM_ID, VM_OUT (the same path as on the host, shared by all
# guests of the run), VM_CWD, and VM_BAD and VM_NOISE (patterns for the kernel log).
# After vm_net_start, eth0 has the address 10.77.0.ID/24. PATH is the caller's, but
# python3 is Debian's.

# Return values of vm_wait other than COMMAND's own status
# shellcheck disable=SC2034 # used by the scripts that source this file
VM_E_TIMEOUT=124 VM_E_KERNEL=97 VM_E_DIED=98 VM_E_SETUP=99

vm_lib=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
# shellcheck source=../../lib/nap.sh
. "$vm_lib/../../lib/nap.sh"
vm_cache=${DMRING_CACHE:-/var/cache/dmring}
case ${VM_ARCH:-amd64} in
amd64)	vm_emulator=qemu-system-x86_64 vm_setup=vm vm_root= ;;
arm64)	vm_emulator=qemu-system-aarch64 vm_setup=arm64 vm_cache+=/arm64 vm_root=$vm_cache/root ;;
*)	echo "vm: unknown architecture \"$VM_ARCH\"; use amd64 or arm64" >&2; exit $VM_E_SETUP ;;
esac
vm_dir=			# the run's directory: out/ and one directory per guest
vm_holder=		# pid of the process that holds the network namespace
vm_failed=		# not empty: keep the files
vm_private=()		# NAME=VALUE for the guest, set by the scripts in this directory
# vm_pid: pid of each guest's keeper script
declare -A vm_pid=() vm_up=() vm_deadline=() vm_reader=() vm_result=() vm_fifo=()

vm_say() { printf 'vm: %s\n' "$*" >&2; }

# Kernel log lines that fail a run, and known harmless lines that do not
vm_bad_lines='WARNING:|BUG:|BUG |Oops|KASAN|KCSAN|UBSAN|ODEBUG|Kernel panic|possible recursive locking|circular locking|inconsistent lock state|suspicious RCU|unreferenced object|refcount_t:|Call Trace|hung task|blocked for more than|soft lockup|general protection|unable to handle|detected stall|self-detected|Bad page|list_(add|del) corruption|still has objects|leaked reference|non-static key|suspected memory leaks|leak detector disabled|lock held when returning|held lock freed'
vm_noise='kvm: .*unable to handle|debugfs: .*WARNING: nothing'
# ASLR and Spectre mitigations make QEMU's code translation much slower.
vm_emulated='norandmaps mitigations=off'

vm_scan() {
	VM_BAD=$vm_bad_lines VM_NOISE=$vm_noise${VM_DMESG_ALLOW:+|$VM_DMESG_ALLOW} \
		"${BASH_SOURCE[0]%/*}/bad-lines" <"$1"
}

vm_init() {
	[ -z "$vm_dir" ] || return 0
	vm_dir=$(mktemp -d "${TMPDIR:-/tmp}/dmring-vm${VM_RUN:+-$VM_RUN}.XXXXXX") || return
	VM_OUT=${VM_OUT:-$vm_dir/out}
	mkdir -p "$VM_OUT" || return
	VM_OUT=$(readlink -f "$VM_OUT")
	export VM_OUT
}

vm_cleanup() {
	local id
	for id in "${!vm_pid[@]}"; do
		vm_reap "$id"
	done
	vm_net_stop
	[ -n "$vm_dir" ] || return 0
	rm -f "$vm_dir"/{.,*/share}/tools.tar
	if [ -n "$vm_failed" ] || [ -n "${VM_KEEP:-}" ]; then
		vm_say "console, dmesg and output are in $vm_dir"
	else
		rm -rf "$vm_dir"
	fi
	vm_dir=
}
trap vm_cleanup EXIT
trap 'exit 130' INT
trap 'exit 143' TERM HUP

# vm_find_kernel: sets vm_kernel (release), vm_kernel_dir, vm_image and vm_modules
vm_find_kernel() {
	local want=${VM_KERNEL:-6.1} d
	vm_kernel=
	if [[ $want =~ ^(debug|kcsan)$ ]]; then
		vm_find_debug_kernel "$want"
		return
	fi
	[ "$want" != newest ] || want=$(printf '%s\n' "$vm_cache"/kernel-[0-9]* | sed 's/.*kernel-//' | sort -V | tail -n 1)
	# The prefix 6.1 must not match 6.12.
	for d in "$vm_cache/kernel-$want" $(printf '%s\n' "$vm_cache/kernel-$want"[!0-9]* | sort -rV); do
		[ -f "$d/boot/vmlinuz-${d##*/kernel-}" ] || continue
		vm_kernel=${d##*/kernel-}
		break
	done
	if [ -z "$vm_kernel" ]; then
		vm_say "no kernel $want in $vm_cache; run, as root: tools/setup $vm_setup (tools/setup check-all for newer ones)"
		return 1
	fi
	vm_image=$d/boot/vmlinux-$vm_kernel
	[ -f "$vm_image" ] || vm_image=$d/boot/vmlinuz-$vm_kernel
	vm_modules=$d/lib/modules
	vm_kernel_dir=$d
}

# A debug kernel's directory name omits the release, so that it is never mistaken for Debian's.
vm_find_debug_kernel() {
	vm_kernel_dir=$vm_cache/kernel-$1
	vm_kernel=$(cat "$vm_kernel_dir/release" 2>/dev/null) || {
		vm_say "no kernel $1 in $vm_cache; run, as root: tools/setup debug && selftests/harness/vm/debug-kernel $1"
		return 1
	}
	vm_image=$vm_kernel_dir/boot/vmlinuz-$vm_kernel
	vm_modules=$vm_kernel_dir/lib/modules
}

# The initramfs is cached per kernel and version of these scripts. A run uses a copy,
# because a concurrent run of another version deletes the cached file.
vm_make_initramfs() {
	local key dir line file order cached
	vm_initramfs=$vm_dir/initramfs
	[ ! -f "$vm_initramfs" ] || return 0
	key=$(cat "$vm_lib/guest-boot" "$vm_lib/lib.sh" "$vm_modules/$vm_kernel/modules.dep" | cksum | cut -d' ' -f1)
	cached=$vm_kernel_dir/initramfs-$key
	cp "$cached" "$vm_initramfs.new" 2>/dev/null && mv "$vm_initramfs.new" "$vm_initramfs" && return
	dir=$vm_dir/initramfs.tree
	mkdir -p "$dir/bin" "$dir/modules"
	cp "$vm_root/bin/busybox" "$dir/bin/" && cp "$vm_lib/guest-boot" "$dir/init" && chmod 755 "$dir/init" || return
	order=$dir/modules/order
	: >"$order"
	for line in virtio_pci 9pnet_virtio 9p overlay virtio_console virtio_net ${vm_root:+virtio_blk ext4}; do
		modprobe -d "$vm_kernel_dir" -S "$vm_kernel" --show-depends "$line" >>"$dir/depends" || return
	done
	while read -r line file; do
		[ "$line" = insmod ] || continue	# or builtin
		file=${file%% *}
		grep -qxF "${file##*/}" "$order" && continue
		cp "$file" "$dir/modules/" && printf '%s\n' "${file##*/}" >>"$order"
	done <"$dir/depends"
	(cd "$dir" && find . | cpio -o -H newc --quiet -R 0:0) >"$vm_initramfs.new" || return
	mv "$vm_initramfs.new" "$vm_initramfs" || return
	rm -rf "$dir"
	if [ -w "$vm_kernel_dir" ]; then
		rm -f "$vm_kernel_dir"/initramfs-*
		cp "$vm_initramfs" "$vm_kernel_dir/.initramfs.$$" &&
			mv "$vm_kernel_dir/.initramfs.$$" "$cached"
	fi
	return 0	# a failure to cache only slows down the next run
}

# Over 9p, each open and each symbolic link in a path is a round trip to QEMU, even if cached. That
# dominates a program's start-up time. So guests unpack frequently used tools and their libraries
# into the upper layer of their root.
vm_pack_tools() {
	local file files=()
	[ ! -f "$vm_dir/tools.tar" ] || return 0
	for file in /usr/bin/{awk,bash,cat,cut,env,grep,head,ip,kmod,nsenter,rm,sed,sh,sleep,tail,timeout,tr,wc} \
		/usr/bin/busybox; do
		[ ! -e "$file" ] || files+=("$file")
	done
	mapfile -t -O ${#files[@]} files < <(ldd "${files[@]}" "$vm_lib/../../../ctl/ringctl" 2>/dev/null |
		sed -nE 's,^\s(.* )?(/usr)?(/lib[^ ]*) .*,/usr\3,p' | sort -u)
	for file in "${files[@]}" $(realpath -qe "${files[@]}") /bin /sbin /lib /lib64 /etc/ld.so.cache \
		/usr/lib/locale/C.utf8/{*,*/*}; do
		[ ! -L "$file" ] && [ ! -f "$file" ] || echo "${file#/}"
	done | sort -u | tar -cf "$vm_dir/tools.tar" -C / -T -
}

# KVM can hang or abort even though /dev/kvm exists. Use it only after a probe guest
# has booted and exited. Without the CPU's virtualization extensions, no stock kernel
# boots, so there is no probe. The result is cached until this machine reboots.
vm_find_accel() {
	local memo answer='' boot
	boot=$(cat /proc/sys/kernel/random/boot_id)
	memo=$vm_cache/kvm-probe
	answer=$(sed -n "s/^$boot //p" "$memo" 2>/dev/null) || :
	if [ -z "${answer:-}" ]; then
		answer=no
		# The subshell suppresses the shell's message about an abort.
		if [ -r /dev/kvm ] && [ -w /dev/kvm ] && grep -qwE 'vmx|svm' /proc/cpuinfo &&
			(timeout -k 1 10 qemu-system-x86_64 -M pc,usb=off -accel kvm -cpu host -m 256 -nodefaults -no-user-config \
				-display none -no-reboot -kernel "$vm_image" -initrd "$vm_initramfs" \
				-append "panic=-1 reboot=t vm.probe"; exit) >/dev/null 2>&1; then
			answer=yes
		fi
		{ printf '%s %s\n' "$boot" "$answer" >"$memo.$$" && mv "$memo.$$" "$memo"; } 2>/dev/null || :
	fi
	vm_kvm=$answer
}

# Without KVM, the guest uses this machine's TSC. On a busy machine, the guest's own
# calibration is off by a factor of up to six, and so are all its clocks. So measure
# the rate here, once per boot. If that fails (no compiler, not x86), the guest
# calibrates the TSC itself.
vm_find_tsc() {
	local memo boot
	boot=$(cat /proc/sys/kernel/random/boot_id)
	memo=$vm_cache/tsc-khz
	vm_tsc=$(sed -n "s/^$boot //p" "$memo" 2>/dev/null) || :
	[ -z "$vm_tsc" ] || return 0
	cc -O1 -o "$vm_dir/tsc" -x c - 2>/dev/null <<-'C' && vm_tsc=$("$vm_dir/tsc") || return 0
		#include <stdio.h>
		#include <time.h>
		#include <unistd.h>
		#include <x86intrin.h>

		/* Use the closest pair of readings, which was not interrupted. */
		static void both(double *ticks, double *ns)
		{
			unsigned long long before, after, best = ~0ULL;
			struct timespec t;
			int i;

			for (i = 0; i < 1000; i++) {
				before = __rdtsc();
				clock_gettime(CLOCK_MONOTONIC, &t);
				after = __rdtsc();
				if (after - before >= best)
					continue;
				best = after - before;
				*ticks = before + best / 2;
				*ns = t.tv_sec * 1e9 + t.tv_nsec;
			}
		}

		int main(void)
		{
			double ticks[2], ns[2];

			both(&ticks[0], &ns[0]);
			usleep(200000);
			both(&ticks[1], &ns[1]);
			printf("%.0f\n", (ticks[1] - ticks[0]) / (ns[1] - ns[0]) * 1e6);
			return 0;
		}
	C
	{ printf '%s %s\n' "$boot" "$vm_tsc" >"$memo.$$" && mv "$memo.$$" "$memo"; } 2>/dev/null || :
}

vm_check_dilation() {
	((${VM_DILATION:-1} > 1)) || return 0
	[[ $vm_kvm != yes && -z $vm_tsc ]] || return 0

	vm_say "cannot dilate the guest's time: the rate of the TSC is unknown; use an x86 machine with cc, or --icount"
	return 1
}

vm_prepare() {
	vm_init && vm_find_kernel || return
	command -v $vm_emulator >/dev/null || { vm_say "$vm_emulator is missing; run, as root: tools/setup $vm_setup"; return 1; }
	vm_make_initramfs || return
	[ -z "$vm_root" ] || return 0

	vm_pack_tools || return
	vm_find_accel || return
	vm_find_tsc
	vm_check_dilation
}

# vm_machine_ARCH SMP: sets machine (QEMU's options) and cmdline (the kernel's)
vm_machine_amd64() {
	machine=(-M "pc,usb=off") cmdline="console=ttyS0 reboot=t tsc=reliable"
	if [ -n "${VM_ICOUNT:-}" ]; then
		machine+=(-accel "tcg,thread=single" -cpu max -icount "shift=0,sleep=off" -smp 1)
	elif [ "$vm_kvm" = yes ]; then
		machine+=(-accel kvm -cpu host -smp "$1")
	else
		# rep movsb is emulated byte by byte
		machine+=(-accel "tcg,thread=multi" -cpu "max,erms=off" -smp "$1")
		# The boot-time timer check fails on a busy machine; KVM guests skip it too.
		cmdline+=" $vm_emulated no_timer_check"
		# The guest's clocks divide the TSC by this rate, so a higher rate slows them down.
		[ -z "$vm_tsc" ] || cmdline+=" tsc_early_khz=$((vm_tsc * ${VM_DILATION:-1}))"
	fi
}

# This CPU has no pointer authentication, which is slow to emulate. It has atomic instructions:
# a loop of exclusive loads and stores never ends when it is single-stepped.
vm_machine_arm64() {
	machine=(-M "virt,gic-version=3" -accel "tcg,thread=multi" -cpu neoverse-n1 -smp "$1"
		-drive "file=${vm_root//,/,,}.img,format=raw,if=none,id=arch,readonly=on" -device "virtio-blk-pci,drive=arch")
	cmdline="console=ttyAMA0 $vm_emulated cryptomgr.notests"
}

# vm_boot ID COMMAND ARGS…: start one guest in the background
vm_boot() {
	local id=$1 dir name fd boot watchdogs cmdline stdin=/dev/null enter=() net=() machine=() live=()
	shift
	vm_prepare || return $VM_E_SETUP
	dir=$vm_dir/$id
	rm -rf "$dir"
	mkdir -p "$dir/share/exec" || return $VM_E_SETUP
	[ -n "$vm_root" ] || ln "$vm_dir/tools.tar" "$dir/share/" || return $VM_E_SETUP
	unset "vm_result[$id]" "vm_up[$id]"

	printf '%s\n' "$vm_lib/guest-init" >"$dir/share/init"
	{
		printf '%q ' "$@"
		echo
	} >"$dir/share/command"
	{
		for name in VM_ID="$id" VM_NAME="vm$id" VM_OUT="$VM_OUT" VM_CWD="$PWD" VM_MODULES_DIR="$vm_modules" \
			TERM="${TERM:-linux}" PATH="$PATH" VM_KERNEL="$vm_kernel" \
			VM_BAD="$vm_bad_lines" VM_NOISE="$vm_noise${VM_DMESG_ALLOW:+|$VM_DMESG_ALLOW}" "${vm_private[@]}"; do
			printf 'export %s=%q\n' "${name%%=*}" "${name#*=}"
		done
		# Other directories have only this machine's programs.
		[ -z "$vm_root" ] || echo 'PATH=/usr/sbin:/usr/bin'
		[ -z "$vm_holder" ] || printf 'VM_ADDRESS=10.77.0.%d/24\n' "$id"
		[ -z "${VM_LOAD:-}" ] || printf 'VM_LOAD=%q\nVM_LOAD_ARGS=%q\n' "$(readlink -f "$VM_LOAD")" "${VM_LOAD_ARGS:-}"
		for name in LANG LC_ALL ${VM_ENV:-}; do
			[ -z "${!name+set}" ] || printf 'export %s=%q\n' "$name" "${!name}"
		done
	} >"$dir/share/env"

	boot=120
	[ "${VM_KERNEL:-}" != debug ] || boot=400
	boot=${VM_BOOT:-$boot}
	# The MP tables that the debug kernel reads list sockets, not cores.
	"vm_machine_${VM_ARCH:-amd64}" "${VM_CPUS:-1},sockets=${VM_CPUS:-1},cores=1,threads=1"
	# KCSAN watches every 4,000th access by default, which is too few at the speed of an emulator.
	[ "${VM_KERNEL:-}" != kcsan ] || cmdline+=" kcsan.skip_watch=500 kcsan.udelay_task=200"
	# Several hosts on one CPU can starve the callbacks that end a normal RCU grace period.
	[ "${VM_KERNEL:-}" != debug ] || cmdline+=" rcupdate.rcu_expedited=1"
	# A busy host stalls a guest for longer than the kernel's default watchdog thresholds.
	watchdogs="watchdog_thresh=60 rcupdate.rcu_cpu_stall_timeout=120 workqueue.watchdog_thresh=120"
	if [ -n "$vm_holder" ]; then
		enter=(nsenter --net="/proc/$vm_holder/ns/net")
		net=(-netdev "tap,id=n0,ifname=tap$id,script=no,downscript=no"
			-device "virtio-net-pci,netdev=n0,mac=$(printf 52:54:00:77:00:%02x "$id"),romfile=")
	fi

	[ -z "${VM_DISKS:-}" ] || machine+=(-drive "file=${VM_DISKS//,/,,}/disk$id.img,format=raw,if=virtio")

	mkfifo "$dir/exec.in" "$dir/exec.out" || return $VM_E_SETUP
	# Open the FIFO now, so that data written before QEMU opens it is not lost.
	exec {fd}<>"$dir/exec.in"
	vm_fifo[$id]=$fd
	if [ -n "${VM_LIVE:-}" ]; then
		mkfifo "$dir/live" || return $VM_E_SETUP
		if [ "$VM_LIVE" = plain ]; then
			tee "$dir/output" <"$dir/live" &
		else
			tee "$dir/output" <"$dir/live" | sed -u "s/^/[$id] /" &
		fi
		vm_reader[$id]=$!
		live=(-chardev "file,id=out,path=${dir//,/,,}/live,append=on")
	else
		live=(-chardev "file,id=out,path=${dir//,/,,}/output")
	fi
	if [ -n "${VM_SHELL:-}" ]; then
		stdin=/dev/stdin
		live+=(-chardev "stdio,id=tty,signal=off" -device "virtconsole,chardev=tty")
	fi

	# slab_nomerge keeps the module's caches separate, so that leaked objects are reported.
	# pdeathsig kills the guest when this shell exits, so no QEMU or namespace is left behind.
	"${enter[@]}" setpriv --pdeathsig KILL "$vm_lib/keeper" "$dir" "$boot" $vm_emulator -name "dmring-vm$id" \
		"${machine[@]}" -m "${VM_MEM:-1024}" \
		-nodefaults -no-user-config -display none -no-reboot \
		-kernel "$vm_image" -initrd "$vm_initramfs" \
		-append "$cmdline quiet loglevel=5 panic=-1 oops=panic $watchdogs log_buf_len=4M audit=0 net.ifnames=0 slab_nomerge ${VM_APPEND:-}" \
		-chardev "file,id=con,path=${dir//,/,,}/console" -serial chardev:con \
		-device virtio-serial-pci "${live[@]}" -device virtserialport,chardev=out,name=out \
		-chardev "pipe,id=exec,path=${dir//,/,,}/exec" -device virtserialport,chardev=exec,name=exec \
		-fsdev local,id=root,path=/,security_model=none,readonly=on,multidevs=remap \
		-device virtio-9p-pci,fsdev=root,mount_tag=root \
		-fsdev "local,id=vm,path=${dir//,/,,}/share,security_model=none" -device virtio-9p-pci,fsdev=vm,mount_tag=vm \
		-fsdev "local,id=out,path=${VM_OUT//,/,,},security_model=none,multidevs=remap" -device virtio-9p-pci,fsdev=out,mount_tag=out \
		"${net[@]}" <"$stdin" {fd}>&- &
	vm_pid[$id]=$!
	echo $! >"$dir/keeper"
	vm_set_deadline "$id"
}

# The timeout starts when the guest has booted. Until then, the keeper's boot timeout applies.
vm_set_deadline() {
	[ -n "${vm_up[$1]:-}" ] || vm_deadline[$1]=$((SECONDS + ${VM_TIMEOUT:-300}))
	[ ! -e "$vm_dir/$1/share/booted" ] || vm_up[$1]=yes
}

vm_start() {
	local id=$1
	case $id in
	''|*[!0-9]*) vm_say "vm_start: invalid guest number '$id'"; return $VM_E_SETUP ;;
	esac
	if vm_alive "$id"; then
		vm_say "guest $id is already running"
		return $VM_E_SETUP
	fi
	vm_boot "$@"
}

vm_alive() {
	[ -n "${vm_pid[$1]:-}" ] && kill -0 "${vm_pid[$1]}" 2>/dev/null
}

vm_qemu() { cat "$vm_dir/$1/pid"; }

# On return, the guest's QEMU has exited and all its output is in its files.
vm_reap() {
	local id=$1 fd
	[ -n "${vm_pid[$id]:-}" ] || return 0
	# The keeper kills QEMU and waits for it before it exits.
	kill -TERM "${vm_pid[$id]}" 2>/dev/null || :
	wait "${vm_pid[$id]}" 2>/dev/null || :
	[ -z "${vm_reader[$id]:-}" ] || wait "${vm_reader[$id]}" 2>/dev/null || :
	fd=${vm_fifo[$id]}
	exec {fd}>&-
	unset "vm_pid[$id]" "vm_reader[$id]" "vm_fifo[$id]"
}

vm_kill() {
	vm_alive "$1" || { vm_say "guest $1 is not running"; return 1; }
	vm_reap "$1"
	vm_result[$1]=137
}

vm_output() {
	printf '%s\n' "$vm_dir/$1/output"
}

# vm_request ID LINE: send LINE to the guest's executor; never blocks, even without a reader
vm_request() {
	printf '%s\n' "$2" >&"${vm_fifo[$1]}"
}

vm_exec() {
	local id=$1
	shift
	vm_alive "$id" || { vm_say "guest $id is not running"; return $VM_E_DIED; }
	vm_set_deadline "$id"
	"$vm_lib/exec" "$vm_dir/$id" $((vm_deadline[$id] - SECONDS)) "$@"
}

vm_wait() {
	local id=$1 timed_out='' i
	if [ -n "${vm_result[$id]:-}" ]; then
		return "${vm_result[$id]}"
	fi
	[ -n "${vm_pid[$id]:-}" ] || { vm_say "guest $id was not started"; return $VM_E_SETUP; }
	while vm_alive "$id"; do
		vm_set_deadline "$id"
		if [ "$SECONDS" -ge "${vm_deadline[$id]}" ]; then
			timed_out=yes
			# If the guest still responds, it dumps the state of its tasks.
			vm_request "$id" stuck
			for ((i = 0; i < 50; i++)); do
				[ -e "$vm_dir/$id/share/dmesg" ] && break
				nap 0.1
			done
			break
		fi
		nap 0.1
	done
	vm_reap "$id"
	vm_check "$id" "$timed_out" && vm_result[$id]=0 || vm_result[$id]=$?
	[ "${vm_result[$id]}" = 0 ] || vm_failed=yes
	return "${vm_result[$id]}"
}

# vm_check ID TIMED_OUT: return COMMAND's status or a VM_E_ code, and print the reason of a failure
vm_check() {
	local dir=$vm_dir/$1 share=$vm_dir/$1/share status='' bad
	[ ! -f "$share/status" ] || status=$(cat "$share/status")
	if [ -n "$2" ]; then
		vm_say "guest $1: FAILED: killed after ${VM_TIMEOUT:-300} s"
		if [ ! -f "$share/started" ]; then
			vm_say "guest $1: the command had not started yet"
		fi
		status=$VM_E_TIMEOUT
	elif [ -z "$status" ] && [ ! -f "$share/started" ]; then
		vm_say "guest $1: FAILED: the guest did not boot; last lines of its console and of QEMU's stderr:"
		tail -n 15 "$dir/console" "$dir/qemu.err" >&2
		status=$VM_E_DIED
	elif [ -z "$status" ]; then
		vm_say "guest $1: FAILED: the guest died while the command was running; last lines of its console:"
		tail -n 60 "$dir/console" >&2
		status=$VM_E_DIED
	fi
	if [ -s "$share/problems" ]; then
		sed "s/^/vm: guest $1: FAILED: /" "$share/problems" >&2
		[ "$status" != 0 ] || status=$VM_E_KERNEL
	fi
	bad=$(for i in "$dir/console" "$share/dmesg" "$share/kmemleak"; do
		[ ! -s "$i" ] || vm_scan "$i"
	done | head -n 20) || :
	if [ -n "$bad" ]; then
		vm_say "guest $1: FAILED: errors in the kernel log:"
		printf '%s\n' "$bad" >&2
		[ "$status" != 0 ] || status=$VM_E_KERNEL
	fi
	return "$status"
}

vm_net_start() {
	local n=$1 i j tries
	vm_init || return
	[ "$(id -u)" = 0 ] || { vm_say "cannot create the network between the guests; run this as root"; return 1; }
	[ -z "$vm_holder" ] || { vm_say "this run already has a network"; return 1; }
	# The namespace is unnamed. It exists as long as this process or a QEMU in it does.
	unshare --net setpriv --pdeathsig KILL sleep infinity &
	vm_holder=$!
	# Wait for the new namespace, or the bridges would be created in the machine's own.
	for ((tries = 0; ; tries++)); do
		[ "$(readlink "/proc/$vm_holder/ns/net")" != "$(readlink /proc/self/ns/net)" ] && break
		[ $tries -lt 1500 ] || { vm_say "timed out waiting for a new network namespace"; vm_net_stop; return 1; }
		sleep 0.02
	done
	{
		for ((i = 1; i <= n; i++)); do
			echo "link add br$i type bridge mcast_snooping 0"
			echo "link set br$i up"
			echo "tuntap add dev tap$i mode tap"
			echo "link set tap$i master br$i up"
			for ((j = 1; j < i; j++)); do
				echo "link add w$i-$j type veth peer name w$j-$i"
				echo "link set w$i-$j master br$i up"
				echo "link set w$j-$i master br$j up"
				echo "link set w$i-$j type bridge_slave isolated on"
				echo "link set w$j-$i type bridge_slave isolated on"
			done
		done
	} >"$vm_dir/net.batch"
	# Disable IPv6, so that the host has no address and no neighbour discovery on these links.
	# shellcheck disable=SC2016 # for the inner shell
	vm_net_exec sh -c '
		[ ! -d /proc/sys/net/ipv6 ] || echo 1 >/proc/sys/net/ipv6/conf/default/disable_ipv6
		exec ip -batch "$1"' sh "$vm_dir/net.batch" && return
	vm_say "cannot create the network between the guests; this machine's kernel needs bridge, veth and TAP devices"
	vm_net_stop
	return 1
}

# vm_net_exec COMMAND…: on the host, inside the run's namespace
vm_net_exec() {
	nsenter --net="/proc/$vm_holder/ns/net" "$@"
}

vm_cut() {
	vm_net_exec ip link set "w$1-$2" down
}

vm_heal() {
	vm_net_exec ip link set "w$1-$2" up
}

vm_net_stop() {
	local id
	[ -n "$vm_holder" ] || return 0
	for id in "${!vm_pid[@]}"; do
		vm_reap "$id"
	done
	kill -KILL "$vm_holder" 2>/dev/null || :
	wait "$vm_holder" 2>/dev/null || :
	vm_holder=
}
