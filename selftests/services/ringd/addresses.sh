#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Hosts rejoin without a reload: late names, names with several addresses, and port mappings

set -u
. "$(dirname "$0")/named-hosts.sh"

form() {	# PEERS OPTIONS…
	named_hosts 3
	named_conf "$@"
	start_rings 1 2 3
	expect_together 1 2 3
}

# restart_early HOST N PATTERN: the name follows only after ringd has logged PATTERN
restart_early() {
	reboot_at "$1" "$2"
	start_rings "$1"
	expect_log "$1" "$3"
	set_name "host-$1" "$2"
	expect_together "$1" $(($1 % 3 + 1)) $((($1 + 1) % 3 + 1))
}

about[late]='a rolling restart to new addresses, with late names, also with "node" or "listen"'
t_late() {
	form 3 quorum majority
	restart_early 1 11 'no peer of ring' || return

	sed '1s/$/ node 2/' "$tmp/conf" >"$tmp/conf2"
	restart_early 2 12 'cannot bind'

	sed '1s/$/ listen 0.0.0.0:7700/' "$tmp/conf" >"$tmp/conf3"
	restart_early 3 13 'no peer of ring'
}

about[exchanged]='two hosts return with the addresses of each other, before their names do'
t_exchanged() {
	form 3 quorum majority
	reboot_at 1 99
	reboot_at 2 1
	must host_readdress 1 2
	start_rings 1 2
	expect_log 1 'belongs to node ID 1'
	expect_log 2 'belongs to node ID 2'

	set_name host-1 2
	set_name host-2 1
	expect_together 1 2 3
}

about[running]='a peer gets a new address while it runs'
t_running() {
	form 3 quorum majority functions
	must host_readdress 1 11
	set_name host-1 11
	eventually 60 output_has '10.9.0.11:7700 +in' ctl 2 host show v
	expect_together 1 2 3
}

about[late_seed]="the seed's own name is late: in a new ring, while it runs, and when it is replaced"
t_late_seed() {
	named_hosts 3
	named_conf 0 join host-1 bootstrap auto
	set_name host-1 99
	start_rings 1 2 3
	expect_log 1 'waiting for host 1'
	set_name host-1 1
	expect_together 1 2 3 || return

	must host_readdress 1 11
	set_name host-1 11
	eventually 60 output_has '10.9.0.11:7700 +in' ctl 2 host show v
	expect_together 1 2 3

	replace_at 1 12
	start_rings 1
	expect_log 1 'waiting for host 1'
	set_name host-1 12
	expect_together 1 2 3
	founded_nothing 1
	expect_health 2 '^HEALTHY' 0
}

about[late_voter]='a new peer of an open ring joins under a random ID, and takes its own with its name'
t_late_voter() {
	named_hosts 3
	named_conf 3 quorum majority join host-1
	set_name host-3 99
	start_rings 1 2 3
	expect_together 1 2 3

	set_name host-3 3
	expect_ring '1 2 3'
	expect_together 1 2 3
}

about[pool]='"join" with a name for several hosts, whose first address is dead'
t_pool() {
	named_hosts 3
	must host_readdress 1 11
	set_name pool 1 2 3
	named_conf 0 join pool bootstrap auto functions
	start_rings 1 2 3
	expect_together 1 2 3 || return
	eventually 60 output_has '^[0-9]+:in [0-9]+:in [0-9]+:in$' states 1

	replace_at 2 12
	set_name pool 1 12
	start_rings 2
	expect_together 2 1 3
	founded_nothing 2
}

# add_follower OPTIONS…: hosts 1 to 3 are peers, and host 4 has only "join". All get ring t late.
add_follower() {
	named_hosts 4
	named_conf 0 join host-1 bootstrap manual
	mv "$tmp/conf" "$tmp/conf4"
	named_conf 3 join host-1 "$@"
	sed -i 's/^ring t/#&/' "$tmp"/conf{,4}
	start_rings 1 2 3 4
	eventually 60 output_has '^([0-9]+:in ?){4}$' states 4

	sed -i 's/^#//' "$tmp"/conf{,4}
	reload 4 1 2 3
	expect_together 1 2 3 4
}

about[follower]='a new "like" ring forms beside a host without "peer" lines'
t_follower() { add_follower quorum majority; }

about[dynamic_follower]='the same with dynamic quorum'
t_dynamic_follower() { add_follower quorum dynamic; }

about[several]='each peer has several addresses, of which the first is dead'
t_several() {
	local h
	named_hosts 3
	for h in 1 2 3; do
		must host_readdress $h 1$h
		set_name host-$h $h 1$h
	done

	named_conf 3 quorum majority
	start_rings 1 2 3
	expect_together 1 2 3
}

# Three hosts with both families, which listen on 0.0.0.0 and have no names yet
nameless_hosts() {
	local h
	named_hosts 3
	named_conf 3 quorum majority listen 0.0.0.0:7700
	for h in 1 2 3; do
		must ip -n h$h addr add fd00:7::$h/64 dev eth0 nodad
		sed "1s/$/ node $h/; /^peer v node $h/d" "$tmp/conf" >"$tmp/conf$h"
		set_name host-$h
	done
}

start_before_names() {
	local h
	start_rings 1 2 3
	for h in 1 2 3; do
		eventually 60 ctl $h host show t
	done
}

about[late_ipv6]='names resolve late to IPv6, and then vanish or change to IPv4'
t_late_ipv6() {
	local h
	nameless_hosts
	start_before_names
	for h in 1 2 3; do
		set_name host-$h fd00:7::$h
	done
	expect_together 1 2 3 || return

	set_name host-2
	set_name host-3
	reload 1

	for h in 1 2 3; do
		set_name host-$h $h
	done
	reload 1 2 3
	expect_together 1 2 3
}

about[late_ipv4]='a host has only IPv6 at first, and the names resolve late to IPv4'
t_late_ipv4() {
	local h
	nameless_hosts
	must ip -4 -n h1 addr flush dev eth0
	start_before_names

	must host_readdress 1 1
	for h in 1 2 3; do
		set_name host-$h $h
	done
	expect_together 1 2 3
	reload 1
}

# Host 3 becomes a container behind host 4:
#
#   host-1, host-2 --- 10.9.0.4 (host 4: NAT) 172.17.0.1 --- 172.17.0.N (host 3)
#
# contain N PUBLIC_PORT SOURCE_PORT: new UDP flows to the mapped port are dropped. Only the flows
# from SOURCE_PORT remain, as when the NAT still has entries of an earlier container.
contain() {
	must ip -n h3 link del eth0
	must ip -n h4 -batch - <<-EOT
		link add inner$1 type veth peer name eth0 netns h3
		addr add 172.17.0.1 peer 172.17.0.$1 dev inner$1
		link set inner$1 up
	EOT
	must ip -n h3 -batch - <<-EOT
		addr add 172.17.0.$1/24 dev eth0
		link set eth0 up
		route add default via 172.17.0.1
	EOT

	must on 4 sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
	must on 4 nft -f - <<-EOT
		flush ruleset
		table ip nat {
			chain in {
				type nat hook prerouting priority -100
				iifname eth0 tcp dport $2 dnat to 172.17.0.$1:7700
				iifname eth0 udp dport 17700 dnat to 172.17.0.$1
			}
			chain out {
				type nat hook postrouting priority 100
				oifname eth0 udp sport 7700 snat to 10.9.0.4:$3
				oifname eth0 snat to 10.9.0.4
			}
		}
	EOT
}

# recreate_container PUBLIC_PORT: host 3 starts twice, each time with another UDP source port
recreate_container() {
	contain 2 "$1" 40002
	start_rings 1 3
	eventually 60 output_has '10.9.0.4:[0-9]+ +(joins|in)' ctl 1 host show v
	start_rings 2
	expect_together 3 1 2 || return

	reboot_at 3 3
	contain 3 "$1" 40003
	start_rings 3
	expect_together 3 1 2
	matches 'its address' "10.9.0.4:$1 +in" "$(ctl 2 host show v)"
}

about[mapped_peer]='a peer behind a mapping from port 7800 to 7700 sends from other UDP ports'
t_mapped_peer() {
	named_hosts 4
	named_conf 2 quorum majority
	sed '1s/$/ node 3 listen 0.0.0.0:7700/' "$tmp/conf" >"$tmp/conf3"
	echo 'peer v node 3 addr host-4:7800' >>"$tmp/conf"
	recreate_container 7800
}

about[mapped]='an unlisted host behind a mapping from port 7700 to 7700 sends from other UDP ports'
t_mapped() {
	named_hosts 4
	named_conf 0 join host-1 bootstrap auto
	recreate_container 7700
}

run_cases "$@"
