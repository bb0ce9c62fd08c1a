# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
#
# The network between hosts that are namespaces, for netns.sh and for scripts without ktap.sh.
# Each function prints commands for "ip -batch", because each new process is slow in a guest.

# bridge_commands: for the namespace of the switch
bridge_commands() { echo 'link add br0 up type bridge mcast_snooping 0 forward_delay 0'; }

# cable_commands PORT NAMESPACE [HAS_WIRE [MTU]]: for the namespace of the switch. Unless HAS_WIRE
# is empty, that switch is selftests/harness/wire, which finds the port by itself.
cable_commands() {
	echo "link add p$1 mtu ${4:-1500} type veth peer name eth0 mtu ${4:-1500} netns $2"
	[ -n "${3:-}" ] || echo "link set p$1 master br0"
	echo "link set p$1 up"
}

# address_commands IPV4/BITS [IPV6/BITS]: for the namespace of a host
address_commands() {
	echo 'link set lo up'
	echo "addr add $1 dev eth0"
	[ -z "${2:-}" ] || echo "addr add $2 dev eth0 nodad"
	echo 'link set eth0 up'
}
