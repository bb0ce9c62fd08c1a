#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# ringd on several hosts in one guest: rings form, exclude failed hosts and readmit them.
#
#   cluster.sh ORDER [TEST…]     runs all tests, or the named ones (without their "t_")

here=$(dirname "$(readlink -f "$0")")
# shellcheck source=../lib/netns.sh
. "$here/../lib/netns.sh"
# shellcheck source=../net/views.sh
. "$here/../net/views.sh"
# shellcheck source=cluster-rig.sh
. "$here/cluster-rig.sh"
# shellcheck source=cluster-cases.sh
. "$here/cluster-cases.sh"

order=${1:-total}
shift
# shellcheck disable=SC2046 # names of tests
[ $# != 0 ] || set -- $(tests_in "$here/cluster-cases.sh")
run_tests ", order $order" "$@"
