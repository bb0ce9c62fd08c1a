# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# shellcheck disable=SC2016,SC2034,SC2154 # commands for guests; variables shared with "run"
#
# An upgrade from the previous release without a reboot, one host after the other. The cluster has a
# table, a function and gateways. On each host, a program of that release publishes, and a loop commits.

reload_tests=6
apt_install='apt-get --no-install-recommends install'

install_previous() {
	must cp --sparse=always "$cache/base.img" "$vm_dir/host-1.img"
	power_on 1
	runs 'install -D -t /usr/share/dmring-dkms ./*.dkms.tar.gz' 1
	runs "$apt_install ./previous/*.deb"' linux-headers-$(uname -r)' 1

	must copy_disk 1 "$vm_dir/host-2.img"
	must cp --sparse=always "$vm_dir/host-2.img" "$vm_dir/host-3.img"
	power_on 2
	power_on 3
	each prepare_host
}

form_previous_cluster() {
	runs 'ringctl init fleet host-1 host-2 host-3 dir /etc group www-data' 1
	runs "sed -i '/^ring fleet /s/\$/ functions/' /etc/dmring.conf
		printf '%s\n' 'ring config like fleet order safe group www-data mode 0660' \
			'table config keep /var/lib/dmring/config.db' >>/etc/dmring.conf" 1
	copy_configuration
	each runs 'nft flush ruleset; systemctl enable --now ringd'
	each is_healthy

	each runs 'echo OPTIONS=\"table config\" >/etc/default/ringapp-fleet; systemctl start ringapp@fleet'
	runs 'ringctl run fleet idle count 2 user root -- sleep infinity' 1
	is_steady 1
}

start_load() {
	runs "./ledger fleet $1 >/run/ledger 2>&1 & echo \$! >/run/ledger.pid" "$1"
	runs 'for ((n = 1; n <= 100000; n++)); do
			[ ! -e /run/done ] || break
			ringctl table put config $HOSTNAME-$n x timeout 60 && echo $HOSTNAME-$n
			sleep 2
		done >/run/commits 2>/dev/null &' "$1"
}

# has_progress N: both kinds of load succeed again
has_progress() {
	local count
	for count in 'grep -c confirmed /run/ledger' 'wc -l </run/commits'; do
		soon_prints '' "[ \$($count) -gt $(($(on "$1" "$count") + 1)) ]" "$1"
	done
}

# A program of dmring_attach() keeps the module until it looks at its handle.
reload_while_pinned() {
	runs 'ringctl ring add local log 1M; ringctl recv local & echo $! >/run/holder' 1
	soon_prints '"members":1[,}]' 'ringctl -j ring show local' 1
	runs 'kill -STOP $(</run/holder)' 1

	refused 1 "process $(on 1 'cat /run/holder') \\(ringctl\\)" on 1 "ringctl module reload timeout $patience"
	runs 'kill -KILL $(</run/holder); ringctl host ready && ! cmp -s version /sys/module/dmring/version' 1
	each has_progress
	passed 'a program that keeps the module is named, and the host returns to service'
}

reload_host() {
	local start=$SECONDS
	must on "$1" "ringctl module reload timeout $patience"
	note "the reload took $((SECONDS - start)) s"

	runs 'cmp version /sys/module/dmring/version' "$1"
	is_healthy "$1"
	is_steady "$1"
	soon_prints '' 'curl -fsS -m 60 "http://127.0.0.1:7780/?ready"' "$1"
	each has_progress
	check_console "$1"
	passed "host-$1 runs the new module"
}

has_all_messages() {
	local host
	for host in "${hosts[@]}"; do
		on "$host" 'cat /run/ledger' >"$vm_dir/ledger-$host"
	done
	awk -f selftests/ulib/connect/ledger.awk "$vm_dir"/ledger-?
}

check_load() {
	local host commits
	each runs 'touch /run/done; kill -USR1 $(</run/ledger.pid)'
	each soon_prints '^done' 'grep done /run/ledger'
	eventually 60 has_all_messages

	commits=$(for host in "${hosts[@]}"; do on "$host" 'cat /run/commits'; done | sort)
	for host in "${hosts[@]}"; do
		equal "the commits that host-$host lacks" '' \
			"$(on "$host" 'ringctl table export config' | grep -o 'host-[0-9-]*' | sort | comm -13 - <(echo "$commits"))"
	done
	note "$(has_all_messages | tail), $(wc -l <<<"$commits") commits"
	passed 'the programs have survived, and no confirmed message or commit is lost'
}

reload_under_load() {
	local host
	install_previous
	form_previous_cluster
	each start_load
	each has_progress
	passed "three hosts run $previous under load"

	for host in "${hosts[@]}"; do
		prints 'run: ringctl module reload' "$apt_install ./build/deb/dmring*.deb ./build/deb/libdmring2*.deb" "$host"
		[ "$host" != 1 ] || reload_while_pinned
		reload_host "$host"
	done
	check_load
}
