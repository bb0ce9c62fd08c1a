#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Test of a large ring in one guest: the ring forms, and one message from each host reaches
# all hosts. lib/netns.sh shows the network.
#
#   many.sh [HOSTS]      (default 64, half the maximum; the guest needs 2 GiB)

. "$(dirname "$0")/../lib/netns.sh"
. "$here/load.sh"
. "$here/hosts-form.sh"
count=${1:-64}

about[many]="$count hosts form a ring, one message from each to all; all resources are released"
# The "dead" timeout is long, because the heartbeats of 64 hosts share a few CPUs.
t_many() { forms "$count" log 512K dead 10000; }

run_cases many
