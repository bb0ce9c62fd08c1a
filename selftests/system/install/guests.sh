# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# shellcheck disable=SC2154 # vm/lib.sh sets the vm_ variables, and "run" sets work
#
# Guests that boot systemd from their own disk, $vm_dir/host-N.img. Guest N is called host-N.
#
#   power_on N              starts QEMU, which exits when the guest reboots or powers off
#   await_boot N            waits until the guest has reached multi-user.target
#   on N COMMAND            runs a line of shell as root; passes on its output and status
#   shut_down N COMMAND     runs "systemctl reboot" or the like, and waits until QEMU has exited

declare -a qemu_pid=()
hang=3600		# seconds after which a command or a shutdown counts as hung

is_running() { kill -0 "${qemu_pid[$1]}" 2>/dev/null; }

# load_kernel N: does the work of a boot loader
load_kernel() {
	local host=$vm_dir/host-$1 file target
	for file in vmlinuz initrd.img; do
		target=$(debugfs -c -R "stat /$file" "$host.img" 2>/dev/null | sed -n 's/^Fast link dest: "\(.*\)"/\1/p')
		rm -f "$host.$file"
		debugfs -c -R "dump /$target $host.$file" "$host.img" 2>/dev/null
		[ -s "$host.$file" ] || return
	done
}

# The disks are copies of one disk, so the name and the machine ID come from the command line.
power_on() {
	local host=$vm_dir/host-$1 machine cmdline
	must load_kernel "$1"
	vm_machine_amd64 1
	# Emulated vector instructions are slower than plain code, especially in WireGuard.
	[ "$vm_kvm" = yes ] || machine+=(-cpu "qemu64,+rdrand,+popcnt")
	cmdline+=" root=/dev/vda rw quiet loglevel=5 panic=-1 oops=panic net.ifnames=0"
	cmdline+=" cryptomgr.notests init_on_alloc=0"
	cmdline+=" watchdog_thresh=60 rcupdate.rcu_cpu_stall_timeout=120 systemd.default_device_timeout_sec=$hang"
	cmdline+=" systemd.hostname=host-$1 systemd.machine_id=$(printf %032d "$1")"
	rm -f "$host".{in,out}
	must mkfifo "$host".{in,out}
	# The scheduler gives each session an equal share of the CPUs.
	setsid nsenter --net="/proc/$vm_holder/ns/net" setpriv --pdeathsig KILL \
		qemu-system-x86_64 -name "host-$1" \
		"${machine[@]}" -m 1536 -nodefaults -no-user-config -display none -no-reboot \
		-kernel "$host.vmlinuz" -initrd "$host.initrd.img" -append "$cmdline" \
		-drive "file=$host.img,format=raw,if=virtio,cache=unsafe" \
		-drive "file=$work/media.img,format=raw,if=virtio,readonly=on" \
		-chardev "file,id=console,path=$host.console,append=on" -serial chardev:console \
		-device virtio-serial-pci,ioeventfd=off \
		-chardev "pipe,id=shell,path=$host" -device virtserialport,nr=1,chardev=shell,name=shell \
		-chardev "file,id=addresses,path=$vm_dir/addresses,append=on" -device virtserialport,nr=2,chardev=addresses \
		-netdev "tap,id=net,ifname=tap$1,script=no,downscript=no" \
		-device "virtio-net-pci,netdev=net,mac=52:54:00:77:00:0$1,romfile=" &
	qemu_pid[$1]=$!
}

# send N COMMAND: the FIFO keeps the request until the guest reads it
send() {
	local request
	is_running "$1" || return
	request=$(base64 -w 0 <<<"$2")
	# shellcheck disable=SC2016 # for the inner shell
	timeout 60 sh -c 'echo "$1" >"$0"' "$vm_dir/host-$1.in" "$request"
}

# await_reply N: the reply is on stdin
await_reply() {
	local end=$((SECONDS + hang))
	until read -rt 0; do
		is_running "$1" && [ $SECONDS -lt $end ] || return
		nap 0.1
	done
}

on() {
	local status output
	if ! { send "$1" "$2" && await_reply "$1" && read -rt $hang status output; } <>"$vm_dir/host-$1.out"; then
		echo "host-$1 has died or hangs"
		return 125
	fi
	base64 -d <<<"$output"
	return "$status"
}

await_boot() { must on "$1" true; }

shut_down() {
	must send "$1" "$2"
	must until_true $hang fails is_running "$1"
	wait "${qemu_pid[$1]}" || bad "the QEMU of host-$1 exits with $?"
	echo "host-$1 off" >>"$vm_dir/addresses"
}

kill_guests() {
	[ ${#qemu_pid[@]} = 0 ] || { kill -KILL "${qemu_pid[@]}"; wait "${qemu_pid[@]}"; } 2>/dev/null
	qemu_pid=()
}

# copy_disk N FILE: copies the disk of a running guest
copy_disk() {
	on "$1" sync && kill -STOP "${qemu_pid[$1]}" && cp --sparse=always "$vm_dir/host-$1.img" "$2" &&
		kill -CONT "${qemu_pid[$1]}"
}

# check_console N: the kernel has logged no warning in any boot
check_console() {
	local found
	! found=$(vm_scan "$vm_dir/host-$1.console") || bad "the kernel log of host-$1: $found"
}
