#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
# shellcheck disable=SC2034 # variables for vm/lib.sh
#
# A rolling upgrade of module and ringd under load. From protocol version 5, it includes the change
# to authenticated links, and a downgrade. KTAP.
# Runs outside the guests: rolling-upgrade.sh RELEASED-TREE, with that tree's module built
#
#        guest 1            guest 2            guest 3         each sends and receives
#        node 1 ----------> node 2 ----------> node 3 --.      ring "guests", with a key and a singleton
#          '--------------------------------------------'
#
# Each start of a guest's members has a number, which identifies their sender and output files.
# shellcheck disable=SC2317 # the guests' functions are called by name

. "$(dirname "$0")/../lib/guests.sh"
starts_max=8
count=1000000		# messages per sender; never reached

released_ringd() { compgen -G "$old/ringd/ringd" || echo "$old/services/ringd/ringd"; }

#
# In a guest
#

# With functions, only root may be able to change the file.
install_conf() { install -m 644 "$VM_OUT/dmring.conf" /run/dmring.conf; }

start_ringd() {	# released|current
	local program=$root/services/ringd/ringd
	[ "$1" = current ] || program=$(released_ringd)
	install_conf || return
	"$program" -c /run/dmring.conf -d "$DMRING_RUN_DIR/state" 2>>"$VM_OUT/ringd.$VM_ID" &
	daemon=$!
	until_true 120 ringctl ring show guests.run >/dev/null 2>&1
}

stop_ringd() { kill -TERM "$daemon" && wait "$daemon"; }

start_members() {	# NUMBER
	number=$1
	"$workload" recv -e -p -j -s $starts_max -c $count -n 100 -t 900 guests >"$VM_OUT/recv.$number" 2>&1 &
	receiver=$!
	"$workload" send -s $((number - 1)) -c $count -r "$number" -l 2000 -u 4000 -t 300 guests \
		>"$VM_OUT/send.$number" 2>&1 &
	sender=$!
}

departures() { grep -c "^event left node $VM_ID " "$VM_OUT/recv.$number"; }
has_departed() { [ "$(departures)" -gt "$1" ]; }

# The released ringd drains only messages in the log. The sender's departure follows its last one.
stop_sender() {
	local before
	before=$(departures)
	kill -TERM "$sender" && wait "$sender" && until_true 120 has_departed "$before"
}

# Its result is checked at the end.
stop_receiver() { kill -TERM "$receiver" && { wait "$receiver" || :; }; }

delete_rings() { ringctl ring del guests && ringctl ring del guests.run; }

# The steps of the manual, with a new module in place of a reboot
replace_module() {	# released|current
	local module=$current_module
	[ "$1" = current ] || module=$old/kmod/dmring.ko
	delete_rings && until_true 60 rmmod dmring && insmod "$module"
}

leave() { stop_sender && ringctl host drain guests timeout 120 && stop_receiver && stop_ringd; }

# Also aborts the control ring's links, which must then reconnect through the other ports.
block_control_ports() {
	nft 'table inet old { chain in { type filter hook input priority 0; th dport { 8700, 18700 } drop; }; }' &&
		ss -K -t state established '( sport < :1024 )'
}

reload() { install_conf && "$root/services/ringd/ringd" -r -d "$DMRING_RUN_DIR/state"; }

# Runs the commands that "in_guest" writes, in one shell
guest() {
	local step command
	old=$1 current_module=$2
	export DMRING_RUN_DIR=$tmp
	install -m 600 "$VM_OUT/key" /run/key || exit
	for ((step = 1; ; step++)); do
		await "command$VM_ID.$step" 3000
		read -ra command <"$VM_OUT/command$VM_ID.$step"
		[ "${command[0]}" != end ] || return 0
		"${command[@]}" >"$VM_OUT/output$VM_ID" 2>&1
		echo $? >"$VM_OUT/status$VM_ID"
		said "done$VM_ID.$step"
	done
}

if [ "${1:-}" = --guest ]; then
	guest "$2" "$3"
	exit
fi

#
# Outside the guests
#

old=$(readlink -f "$1") current_module=$VM_LOAD
VM_LOAD=$old/kmod/dmring.ko VM_ENV=DMRING_SLOWER VM_TIMEOUT=2400
declare -a steps=(0 0 0 0) number=()	# for each guest
starts=0
witnesses=()		# "SENDER RECEIVER": the receiver ran when the sender stopped

tell_guest() {	# GUEST COMMAND…
	steps[$1]=$((steps[$1] + 1))
	echo "${@:2}" >"$VM_OUT/new" && mv "$VM_OUT/new" "$VM_OUT/command$1.${steps[$1]}"
}

in_guest() {	# GUEST COMMAND…
	tell_guest "$@"
	must until_true 600 [ -e "$VM_OUT/done$1.${steps[$1]}" ]
	[ "$(<"$VM_OUT/status$1")" = 0 ] || must false "guest $*: $(<"$VM_OUT/output$1")"
}

configure() { guests_conf order total key /run/key slow block dead 6000 log 256K functions "$@"; }

shows() {	# GUEST PATTERN
	in_guest "$1" ringctl ring show "${ring:-guests}"
	has_line "$2" < <(paste -sd' ' "$VM_OUT/output$1")
}

# expect_shown PATTERN GUEST…: $ring selects another ring than "guests"
expect_shown() {
	local i
	for i in "${@:2}"; do
		until_true 120 shows "$i" "$1" || bad "guest $i does not show /$1/: $(<"$VM_OUT/output$i")"
	done
}

progress() { grep -c '^so far' "$VM_OUT/recv.${number[$1]}"; }	# GUEST
has_advanced() { [ "$(progress "$1")" -ge $(($2 + 3)) ]; }

expect_control_ring() {	# GUEST…
	local i
	for i; do
		in_guest "$i" ringctl ring wait guests.run timeout 120
		ring=guests.run expect_shown 'state closed .* hosts 3 ' "$i"
	done
}

expect_functions() {
	expect_control_ring 1 2 3
	in_guest 1 ringctl run guests wait timeout 240
}

expect_control_ports() {	# GUEST PORTS
	in_guest "$1" ringctl ports /run/dmring.conf
	equal "ports of guest $1" "$2" "$(awk '$1 == "guests.run" { print $3 }' "$VM_OUT/output$1" | paste -sd' ')"
}

# All three guests are in the rings, messages flow, and the singleton runs.
expect_traffic() {
	local i
	expect_shown 'state closed .* hosts 3 ' 1 2 3
	expect_functions
	for i in 1 2 3; do
		eventually 120 has_advanced $i "$(progress $i)"
	done
}

start_load() {	# GUEST
	starts=$((starts + 1))
	number[$1]=$starts
	in_guest "$1" start_members $starts
}

note_witnesses() {	# GUEST WITNESS…
	local i
	for i in "${@:2}"; do
		witnesses+=("${number[$1]} ${number[i]}")
	done
}

# take_out GUEST released|current: drains the guest, and replaces its module
take_out() {
	note_witnesses "$1" $(($1 % 3 + 1)) $((($1 + 1) % 3 + 1))
	in_guest "$1" leave
	in_guest "$1" replace_module "$2"
}

bring_back() {	# GUEST released|current
	in_guest "$1" start_ringd "$2"
	expect_shown 'state closed .* hosts 3 ' "$1"
	start_load "$1"
	expect_traffic
}

replace() { take_out "$@"; bring_back "$@"; }

nothing_is_lost() {
	local i pair nexts accepted all=0
	for ((i = 1; i <= starts; i++)); do
		matches "receiver $i" ' lost 0 doubled 0 reordered 0 damaged 0 foreign 0 dropped 0 ' \
			"$(grep ': received' "$VM_OUT/recv.$i")"
	done
	for pair in "${witnesses[@]}"; do
		accepted=$(sed -n 's/.*accepted \([0-9]*\) .*/\1/p' "$VM_OUT/send.${pair% *}")
		IFS=, read -ra nexts < <(sed -nE 's/^recv .* next ([0-9,]+).*/\1/p' "$VM_OUT/recv.${pair#* }")
		[ "${accepted:-0}" -gt 0 ] || bad "sender ${pair% *} sent nothing"
		equal "sender and receiver $pair" "$accepted" "${nexts[${pair% *} - 1]}"
		all=$((all + accepted))
	done
	note "$((all / 2)) messages from $starts senders"
}

upgrade_plainly() {
	local guest
	for guest in 1 2 3; do
		replace $guest current
		verdict "guest $guest is upgraded under load"
	done
}

upgrade_to_authentication() {
	expect_control_ports 1 '8700 18700 8700'

	replace 1 current
	expect_shown 'auth optional .*exposed: .*waiting for host 2' 1
	expect_control_ports 1 '8700 18700 8700'
	take_out 2 released
	bring_back 2 current
	expect_shown 'exposed: .*the loaded module is too old' 2
	verdict 'hosts of both versions share a ring, and ringctl says that it is exposed'

	replace 2 current
	take_out 3 current
	expect_shown 'state closed .* hosts 2 .*exposed: .*waiting for host 3' 1 2
	bring_back 3 current
	expect_shown 'auth required' 1 2 3
	expect_traffic
	verdict 'the ring is authenticated once its last host is upgraded'

	for i in 1 2 3; do
		expect_control_ports $i ''
		in_guest $i block_control_ports
	done
	expect_traffic
	in_guest 2 ringctl run guests restart job
	expect_functions
	for i in 1 2 3; do
		in_guest $i nft delete table inet old
	done
	verdict 'the control ring then needs no ports of its own'

	take_out 3 released
	expect_shown 'state closed .* hosts 2 ' 1 2
	view=$(of_guest 1 view)
	in_guest 3 start_ringd released
	for i in 1 2; do
		until_true 120 told ringd.$i 'ignoring host 3: it cannot authenticate' || bad "$(<"$VM_OUT/ringd.$i")"
		eventually 120 has_advanced $i "$(progress $i)"
	done
	equal 'the view' "$view" "$(of_guest 1 view)"
	verdict 'a downgraded host is not admitted, and does not disturb the others'

	configure auth optional
	in_guest 1 reload
	in_guest 2 reload
	expect_shown 'state closed .* hosts 3 ' 3
	start_load 3
	expect_traffic
	verdict '"auth optional" admits it'
}

plan
must [ -x "$workload" -a -e "$VM_LOAD" -a -x "$(released_ringd)" ]
must vm_net_start 3
(umask 077; ringctl key >"$VM_OUT/key")
configure
guests_start "$old" "$current_module"
for i in 1 2 3; do
	in_guest $i start_ringd released
done
expect_shown 'state closed .* hosts 3 ' 1 2 3
for i in 1 2 3; do
	start_load $i
done
expect_control_ring 1
in_guest 1 ringctl run guests job -- sleep 9999
expect_traffic

# Only 488c9bd has its services at the top of the tree.
if [ -d "$old/services" ]; then upgrade_plainly; else upgrade_to_authentication; fi

for i in 1 2 3; do
	note_witnesses $i $((i % 3 + 1)) $(((i + 1) % 3 + 1))
	in_guest $i stop_sender
done
for i in 1 2 3; do
	in_guest $i stop_receiver
done
nothing_is_lost
verdict 'no message is lost'

for i in 1 2 3; do
	in_guest $i stop_ringd
	in_guest $i delete_rings
	tell_guest $i end
	guest_exits $i
done
verdict 'the kernels log no warnings'
finish
