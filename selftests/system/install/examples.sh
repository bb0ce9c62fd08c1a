# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # "line" is set by readme.sh; the others are shared with "run"
#
# The examples of the README and the guide's quick starts, word for word, on three hosts whose
# firewalls drop by default.

example_tests=10
hosts=(1 2 3)
patience=600		# seconds; only to catch hangs

# each COMMAND…: runs "COMMAND… N" for all hosts at once, as operators with three terminals do
each() {
	local host pids=()
	for host in "${hosts[@]}"; do
		("$@" "$host"; [ -z "$test_bad" ]) &
		pids+=($!)
	done
	for host in "${pids[@]}"; do
		wait "$host" || test_bad=yes
	done
}

# runs COMMAND N, prints PATTERN COMMAND N: COMMAND must succeed on host N, with a matching line
runs() { succeeds on "$2" "$1"; }
prints() { refused 0 "$1" on "$3" "$2"; }

is_printed() { output=$(on "$3" "$2") && has_line "$1" <<<"$output"; }

# soon_prints PATTERN COMMAND N: for commands that change nothing, and that a reader would repeat
soon_prints() {
	local output end=$((SECONDS + patience))
	until is_printed "$@"; do
		[ $SECONDS -lt $end ] || { bad "host-$3: $2: expected /$1/, got '$output'"; return; }
		nap 1
	done
}

is_healthy() { soon_prints '^HEALTHY' 'ringctl health' "$1"; }
# On a slow machine, the first start of an instance can time out.
is_steady() { soon_prints '' "ringctl run fleet wait timeout $patience" "$1"; }

save_journals() {
	local host
	for host in "${hosts[@]}"; do
		[ -z "${qemu_pid[host]:-}" ] || on "$host" 'journalctl -o short-precise' >"$vm_dir/host-$host.journal"
	done
}

# The network on which the client and the hosts are, and a firewall that does not yet know dmring
prepare_host() {
	runs "./guest-prepare $1" "$1"
}

# A host without a firewall refuses the connection, which is curl's status 7.
drops_by_default() {
	refused 28 'imeout|imed out' vm_net_exec curl -sS --noproxy '*' --connect-timeout 2 "http://192.0.2.$1:81/"
	prints 'hook input .*policy drop' 'nft list chain inet filter input' "$1"
}

start_hosts() {
	local host
	must vm_net_exec ip address add 192.0.2.100/24 dev br4
	for host in "${hosts[@]}"; do
		start_copy "$host"
	done
	each prepare_host
	each drops_by_default
	passed 'three hosts drop by default'
}

# Sets "build" and "install" to the README's commands.
read_installation() {
	open_page README.md
	take 'make demo'
	take 'make check'
	take 'make deb' && build=$line
	take 'apt install' && install=$line
}

publish_and_subscribe() {
	take 'modprobe dmring' && runs "$line" 1
	take 'ringctl ring add hello' && runs "$line" 1
	take 'ringctl recv' && runs "(exec $line"$'\n) >/tmp/received 2>&1 & echo $! >/tmp/receiver' 1
	soon_prints '"members":1[,}]' 'ringctl -j ring show hello' 1
	take 'echo hello | ringctl send' && runs "$line" 1
	soon_prints '^hello$' 'cat /tmp/received' 1
	# shellcheck disable=SC2016 # for the guest
	runs 'kill $(cat /tmp/receiver)' 1
	passed 'README: pub/sub'
}

# copy_file FILE: from host 1 to the other hosts, with its mode, as "scp -p" does
copy_file() {
	local host content mode
	content=$(on 1 "base64 -w 0 $1")
	mode=$(on 1 "stat -c %a $1")

	for host in "${hosts[@]:1}"; do
		runs "echo '$content' | base64 -d >$1 && chmod $mode $1" "$host"
	done
}

copy_configuration() {
	copy_file /etc/dmring.key
	copy_file /etc/dmring.conf
	# The manual's advice for slow hosts. An emulator cannot keep the default dead timeout.
	[ "$vm_kvm" = yes ] || each runs "sed -i '/^ring fleet /s/\$/ dead 3000/' /etc/dmring.conf"
}

form_cluster() {
	open_page Documentation/user/clusters.rst
	take 'ringctl init' && runs "$line" 1
	copy_configuration
	quoted 'include' && each runs "sed -i '/policy drop/a $line' /etc/nftables.conf"
	take 'ringctl ports' && each runs "$line"
	take 'systemctl enable --now ringd' && each runs "$line"
	take 'ringctl ring wait' && each soon_prints '' "$line"
	take 'ringctl health' && each soon_prints '3 of 3 hosts: host-1, host-2, host-3' "$line"
	passed 'guide: clusters'
}

call_service() {
	open_page Documentation/user/requests.rst
	take 'ringctl serve' && runs "$line" 1
	take 'ringctl service show' && each soon_prints ' upper ' "$line"
	take 'echo hello | ringctl call' && each soon_prints '^HELLO$' "$line"
	passed 'guide: RPC'
}

use_table() {
	open_page Documentation/user/tables.rst
	take_all '^(ring|table) ' && each runs "echo '$line' >>/etc/dmring.conf"
	quoted 'systemctl reload' && each runs "$line"
	take 'ringctl table put' && runs "$line" 1
	take 'ringctl table get' && each soon_prints '^hello$' "$line"
	get_entry=$line
	each is_healthy
	passed 'guide: key-value store'
}

use_gateway() {
	open_page Documentation/user/http.rst
	take 'systemctl enable --now ringapp' && each runs "$line"
	runs 'ringctl recv fleet count 1 >/tmp/received 2>&1 &' 2
	take 'curl -d hello'
	until_true $patience is_published "$line" || bad "host-2 does not receive the message of: $line"
	take 'curl -d hello' && each prints 'HELLO$' "$line"
	passed 'guide: HTTP gateway'
}

# The client retries nothing, and stops at the first failed request.
reload_gateway() {
	local port80='curl -fsS -m 60 -d hello http://127.0.0.1:80/fleet/upper'
	local options='echo OPTIONS=\"listen 127.0.0.1:80 %s\" >/etc/default/ringapp-fleet'

	# shellcheck disable=SC2059 # the format is above
	{
		runs "$(printf "$options" '') && systemctl reload ringapp@fleet" 2
		runs "(while [ ! -e /tmp/done ] && $port80; do :; done; echo end) >/tmp/load 2>&1 &" 2
		runs "$(printf "$options" 'no-via') && systemctl reload ringapp@fleet" 2
		runs "systemctl restart ringapp@fleet && $port80" 2
		runs "$(printf "$options" 'wrong') && ! systemctl reload ringapp@fleet && $port80" 2
	}
	runs '! grep end /tmp/load && touch /tmp/done' 2
	soon_prints 'end$' 'cat /tmp/load' 2
	runs 'grep -q HELLO /tmp/load && ! grep curl /tmp/load' 2
	runs 'rm /etc/default/ringapp-fleet && systemctl reload ringapp@fleet' 2
	passed 'the gateway takes port 80, and a reload and a restart fail no request'
}

is_published() { on 1 "$1" >/dev/null && [ "$(on 2 'cat /tmp/received')" = hello ]; }

run_functions() {
	open_page Documentation/user/functions.rst
	quoted 'functions' && each runs "sed -i '/^ring fleet /s/\$/ $line/' /etc/dmring.conf"
	quoted 'systemctl reload' && each runs "$line"
	take 'ringctl run fleet shop' && runs "$line" 1
	is_steady 1
	take 'curl' && each soon_prints 'shop on host-[123]$' "$line"
	get_shop=$line
	each is_healthy
	passed 'guide: functions'
	each runs 'ringctl ports --nft | diff /etc/dmring.nft -'
	passed 'the table and the functions need no further firewall rule'
}

float_address() {
	take 'ringctl run fleet vip' && runs "$line" 2
	is_steady 2
	take 'curl' && refused 0 'shop on host-[123]$' vm_net_exec env no_proxy='*' sh -c "$line"
	floating_url=$(grep -o 'http://[^ ]*' <<<"$line")
	passed 'guide: floating address'
}

follow_examples() {
	start_hosts
	publish_and_subscribe
	form_cluster
	call_service
	use_table
	use_gateway
	reload_gateway
	run_functions
	float_address
	close_page
}
