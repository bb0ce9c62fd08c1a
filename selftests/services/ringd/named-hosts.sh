# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
#
# Hosts with names and changing addresses, on links of 0.5 ms. The names are in a private
# /etc/hosts, and no name server is asked. $RINGD selects another ringd.

# shellcheck source=selftests/lib/ringd.sh
. "${BASH_SOURCE[0]%/*}/../../lib/ringd.sh"
link_delay=0.5
ringd=${RINGD:-$ringd}
PATH=$root/services/tables/cli:$PATH
declare -A records

private_file() {	# NAME TEXT
	echo "$2" >"$tmp/$1"
	must mount --bind "$tmp/$1" "/etc/$1"
	defer umount -l "/etc/$1"
}

# set_name NAME N…: NAME gets the addresses 10.9.0.N, or N itself if that is an IPv6 address. The
# file is overwritten in one step, because a lookup must not see a part of it.
set_name() {
	local name n text=''
	records[$1]=${*:2}
	for name in "${!records[@]}"; do
		for n in ${records[$name]}; do
			[[ $n = *:* ]] || n=10.9.0.$n
			text+="$n $name"$'\n'
		done
	done
	printf '%-511s\n' "$text" | dd of="$tmp/hosts" bs=512 iflag=fullblock conv=notrunc status=none
}

# named_hosts N: starts host-1 to host-N, without ringd
named_hosts() {
	local h
	private_file nsswitch.conf 'hosts: files'
	private_file host.conf 'multi on'
	private_file hosts ''

	records=()
	for ((h = 1; h <= $1; h++)); do
		set_name "host-$h" $h
	done
	must hosts_start "$1"
}

# named_conf PEERS OPTIONS…: ring v with that many "peer" lines, and ring t, which is like it.
# In a guest, the rings are encrypted.
named_conf() {
	local h insecure=''
	! on_daemon || insecure=insecure
	[ -e "$tmp/key" ] || set_keys "$(ringctl key)"

	echo "ring v scope network $insecure key $tmp/key auth required ${*:2}"
	echo 'ring t like v order safe'
	for ((h = 1; h <= $1; h++)); do
		echo "peer v node $h addr host-$h:7700"
	done
} >"$tmp/conf"

# start_rings HOST…: ringd without agents. A host uses $tmp/confHOST if that exists.
start_rings() {
	local h file
	for h; do
		file=$tmp/conf$h
		[ -e "$file" ] || file=$tmp/conf
		[ ! -e "$tmp/ringd$h" ] || cat "$tmp/ringd$h" >>"$tmp/earlier$h"
		member "$h" "ringd$h" "$ringd" -R -c "$file" -d "$tmp/state$h"
	done
}

# reboot_at HOST N: the host fails, and returns at 10.9.0.N without a running ringd
reboot_at() {
	power_off "$1"
	must host_start "$1"
	must host_readdress "$1" "$2"
}

# replace_at HOST N: the same with an empty disk
replace_at() {
	reboot_at "$@"
	rm -r "$tmp/state$1"
}

are_together() {	# RING HOST…
	local h nodes
	nodes=$(for h in "${@:2}"; do of_ring "$h" "$1" node; done | sort -n | paste -sd' ')
	for h in "${@:2}"; do
		in_view "$h" "$nodes" "$1" || return
	done
}

# expect_together HOST…: exactly these hosts form each ring of the file
expect_together() {
	local ring rings=(v t)
	! grep -q '^ring.* functions' "$tmp/conf" || rings+=(v.run)

	for ring in "${rings[@]}"; do
		# The wait fails if ringd recreates the ring under another node ID meanwhile.
		eventually 60 ctl "$1" ring wait "$ring" timeout 3
		[ -z "$test_bad" ] || return
		eventually 60 are_together "$ring" "$@"
	done
}
