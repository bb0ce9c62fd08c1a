# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # variables shared with the other files of "run"
#
# A rolling reboot and a poweroff of the cluster that examples.sh has set up, while a client sends
# HTTP requests to the floating address. The host that has the address goes down next, unless it has
# had its turn.

reboot_tests=5
client=selftests/system/install/client
complaints='^(dmring|ring)[^ ]*: (Failed with result|.* timed out\. )|ordering cycle|it needs ringd|could not move'
complaints+='|answers on UDP .*, but not on TCP'

# Prints the number of the host that served the latest request.
server() { tac "$vm_dir/results" | sed -n '/ served /{ s/.*host-//p; q }'; }
is_served_after() { tail -n +"$(($1 + 1))" "$vm_dir/results" | grep -q ' served '; }
# An emulator is slow until it has translated the server's code.
is_warm() { [ "$(grep -c ' served ' "$vm_dir/results")" -ge 50 ]; }
await_service() {
	until_true "$patience" is_served_after "$(wc -l <"$vm_dir/results")" || bad "$floating_url does not answer"
}

# The journal must show an orderly departure, and no failure of a unit in this boot or the last.
has_left_cleanly() {
	local ring journal
	journal=$(on "$1" 'journalctl -b -1 -o cat')
	for ring in fleet fleet.run config; do
		grep -qF "this host has left ring \"$ring\"" <<<"$journal" || bad "host-$1 did not leave $ring"
	done
	journal+=$'\n'$(on "$1" 'journalctl -b -o cat')
	equal "host-$1 logged" '' "$(grep -E "$complaints" <<<"$journal")"
}

# is_handed_over N: another host got the address before host N was off, so no timeout was involved
is_handed_over() {
	local last
	last=$(sed -n "/^host-$1 off/{ x; p; x }; / Deleted /d; /inet $floating_address\//h" "$vm_dir/addresses" | tail -n 1)
	[[ $last = host-[!$1]* ]] || bad "host-$1 went off before another host had the address"
}

has_booted_cleanly() {
	prints '^running$' 'systemctl is-system-running --wait || systemctl --failed' "$1"
	drops_by_default "$1"
	# The reporter of addresses was running before the network.
	matches "host-$1 reported" "inet 192.0.2.$1/" "$(tac "$vm_dir/addresses" | sed "/^host-$1 off/q")"
}

# restart N COMMAND
restart() {
	shut_down "$1" "$2"
	note "$SECONDS s: host-$1 is off"
	is_handed_over "$1"
	await_service
	power_on "$1"
	await_boot "$1"
	has_left_cleanly "$1"
	has_booted_cleanly "$1"
	each is_healthy
	is_steady "$1"
	each prints 'shop on host-[123]$' "$get_shop"
	prints '^hello$' "$get_entry" "$1"
	check_console "$1"
	verdict "$2 on host-$1: the cluster is healthy again"
}

rolling_reboot() {
	local left=${hosts[*]} host
	while [[ $left =~ [0-9] ]]; do
		host=$(server)
		[[ $left = *$host* ]] || host=${BASH_REMATCH[0]}
		restart "$host" 'systemctl reboot'
		left=${left/$host/}
	done
}

reboot_under_load() {
	local load owners floating_address=${floating_url#http://}
	floating_address=${floating_address%%[:/]*}
	: >"$vm_dir/results"
	nsenter --net="/proc/$vm_holder/ns/net" setpriv --pdeathsig KILL $client load br4 "$floating_url" >>"$vm_dir/results" &
	load=$!
	until_true "$patience" is_warm || bad "$floating_url does not answer"
	rolling_reboot
	$client figures "$vm_dir/results" | sed 's/^/# rolling reboot: /'
	restart "$(server)" 'systemctl poweroff'
	await_service
	kill $load
	wait $load || bad "the client exits with $?"
	$client figures "$vm_dir/results" | sed 's/^/# with the poweroff: /'
	owners=$($client owners "$floating_address" "$vm_dir/addresses" "$vm_dir/results" 2>&1) || bad "$owners"
	matches 'the owners' '^(host-. ){2}' "$owners"
	note "owners: $owners"
	verdict 'the floating address was never on two hosts'
	note "$SECONDS s"
	[ "$test_failed${VM_KEEP:-}" = 0 ] || save_journals
}
