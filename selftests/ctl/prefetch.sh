# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of ctl.sh
#
# Cases of ctl.sh: "recv service" with a long queue

about[recv_prefetch]='recv neither loses nor repeats a prefetched job when it exits'
t_recv_prefetch() {
	local reader
	new_ring
	serve_gated
	run 0 send r service gate < <(seq -f %0100g 6002)
	jobs_are 0 0 0 6002

	stdout=$tmp/counted run 0 recv r service gate count 2000 timeout 60
	jobs_are 2000 0 0 4002

	# The pipe holds only a part of the remaining jobs.
	mkfifo "$tmp/pipe"
	stdout=$tmp/pipe start worker recv r service gate
	exec {reader}<"$tmp/pipe"
	eventually 60 pipe_has_more_than 30000 <&$reader
	kill_member TERM worker
	cat <&$reader >"$tmp/stopped"
	exec {reader}<&-
	exits 0 worker

	run 0 recv r service gate count $((4000 - $(wc -l <"$tmp/stopped"))) timeout 60
	equal 'the printed jobs' "$(seq -f %0100g 3 6002 | cksum)" \
		"$(cat "$tmp"/{counted,stopped,last.out} | cksum)"
	: >"$tmp/gate.open"
	jobs_are 6002 0 0 0
	stops server
}
