#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# A ringd whose dmring-host answers slowly, as on a machine that is short of CPU time. Host 3 of four
# has so many further rings that one pass through them takes longer than the other hosts wait.

set -u
. "$(dirname "$0")/../../lib/ringd.sh"

about[answers]='a ringd that is busy with other rings stays in the view when another host fails'
t_answers() {
	must hosts_start 4
	conf 4
	seq 50 | sed 's/.*/ring slow& like v/' | cat "$tmp/conf" - >"$tmp/conf3"
	ringd_start 1 2 4
	LD_PRELOAD=$root/selftests/services/ringd/slow-requests.so SLOW_REQUESTS=$tmp/delays conf_file=$tmp/conf3 \
		ringd_start 3
	expect_ring '1 2 3 4'

	touch "$tmp/delays"
	eventually 60 grep -qE '.{30}' "$tmp/delays"
	power_off 4

	expect_log 1 'excluding host'
	equal 'the first exclusion' 'excluding host 4 (not responding)' "$(grep -om1 'excluding.*' "$tmp/ringd1")"
	expect_log 1 'view [0-9]+: hosts 1, 2, 3$'
}

run_cases "$@"
