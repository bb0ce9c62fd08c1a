#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Tests of multi-host rings in one guest: formation, link and host failures, proxies and
# slow readers. lib/netns.sh shows the network.
#
#   hosts.sh [TEST…]     runs all tests, or the named ones (without "t_"); "form", "away",
#                        "members", "device", "meter" and "congestion" select the tests of one file

. "$(dirname "$0")/../lib/netns.sh"
. "$here/load.sh"
. "$here/hosts-form.sh"
. "$here/hosts-away.sh"
. "$here/hosts-members.sh"
. "$here/hosts-device.sh"
. "$here/hosts-meter.sh"
. "$here/hosts-congestion.sh"

[ $# != 0 ] || set -- form away members device meter congestion
cases=()
for name; do
	[ ! -e "$here/hosts-$name.sh" ] || name=hosts-$name.sh
	cases+=("$name")
done
run_cases "${cases[@]}"
