# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2016,SC2034,SC2154 # inner shells; variables of run and lib/ringd.sh
#
# Tests of "ringctl table lock", on one machine and on the three hosts of hosts.sh
#
#   ringctl -- owner -- guard -- job -- a daemon
#
# The job and its daemon hold a file lock. All hosts share one kernel, so the next job cannot take
# that file lock while any process of the last one is alive.

job=(sh -c 'exec 9>"$0"; flock -n 9 || echo overlap; setsid sleep 999 & echo "token $DMRING_FENCE"; wait' "$tmp/witness")

locked() { table lock L "$@"; }
child_of() { local all; read -ra all <"/proc/$1/task/$1/children"; echo "${all[-1]}"; }
job_runs() { ! flock -n "$tmp/witness" true; }
job_has_ended() { flock -n "$tmp/witness" true; }

# takes_over NAME: its job starts alone, and with a token above $token, which is updated
takes_over() {
	local last=$token
	expect_output "$1" '^token'
	token=$(sed -n 's/^token //p' "$tmp/$1")
	((token > last)) || bad "$1: token $token after $last"
	! grep -q overlap "$tmp/$1" || bad "$1 started before the last job had ended"
}

about[command]='lock passes on input, signals and the exit status, and ends what the command leaves behind'
t_command() {
	new_ring mode 0666
	hold
	refused 7 '^in -j --$' locked -- sh -c 'read -r x; echo "$x $0 $1"; exit 7' -j -- <<<in
	refused 127 'cannot run /missing' locked timeout 0 -- /missing
	succeeds table put data x
	refused 81 'the key has data' table lock data -- true
	refused 2 'command is missing' locked --
	succeeds locked -- flock "$tmp/witness" setsid -f sleep 999
	succeeds job_has_ended
	! needs_users || refused 0 '^65534 sh$' "${as_nobody[@]}" ringctl table lock v L -- sh -c 'echo "$(id -u) $(cat /proc/$$/comm)"'
	spawn first ringctl table lock v L -- sh -c 'trap "exit 9" TERM; echo "token $DMRING_FENCE"; sleep 999 & wait'
	expect_output first token
	matches 'the token' "\"version\":$(cut -d' ' -f2 "$tmp/first")," "$(table get L -j)"
	refused 81 "held by \".* pid ${pid[first]}\"" locked timeout 0 -- true
	refused 81 'held by' locked timeout 0 exitcodes -- true
	kill_member TERM first
	exits 9 first
	spawn broken ringctl table lock v L timeout 0 -- "${job[@]}"
	expect_output broken token
	succeeds table del L
	exits 137 broken
	expect_output broken 'killed: the lock is lost'
	succeeds job_has_ended
}

about[guarded]="the writes of lock's command commit only under the lock, and nobody puts its key"
t_guarded() {
	local inherited python=(env LD_LIBRARY_PATH="$root/ulib" PYTHONPATH="$root/ulib/python" python3 -Bc)
	new_ring
	hold
	succeeds locked -- ringctl table lock v inner unconfined -- ringctl table put v n 1
	refused 81 'the key is a held lock' locked -- ringctl table put v L paid

	spawn holder ringctl table lock v L -- sh -c 'env | grep ^DMRING_LOCK_; exec sleep 999'
	expect_output holder '^DMRING_LOCK_.*=v/L$'
	inherited=$(<"$tmp/holder")
	refused 81 'the key is a held lock' table put L paid
	succeeds env "$inherited" ringctl table put v n 2
	succeeds table del L
	exits 137 holder

	# These stand for processes that write just before they are killed.
	succeeds table put n 10
	refused 85 'the lock "L" is lost' env "$inherited" ringctl table put v n 3
	refused 85 'is lost' env "$inherited" ringctl table put v n 3 ttl 100
	refused 85 'is lost' env "$inherited" ringctl table del v n
	refused 85 'is lost' env "$inherited" ringctl table del v prefix n
	refused 85 'is lost' env "$inherited" ringctl table import v - <<<'{"n": "3"}'
	refused 1 'LockLost' env "$inherited" "${python[@]}" 'import dmring; dmring.Table("v").put("n", "3")'
	refused 0 '^10$' env "$inherited" ringctl table get v n

	succeeds env "${inherited%=*}=other/L" ringctl table put v n 11
	refused 1 'DMRING_LOCK_0=v/L names no lock' env DMRING_LOCK_0=v/L ringctl table put v n 3
}

about[killed]='whichever process of lock is killed, the job ends before the lock is released'
t_killed() {
	local token=0 owner since
	new_ring
	hold
	spawn job1 ringctl table lock v L unconfined -- "${job[@]}"
	takes_over job1
	spawn job2 ringctl table lock v L unconfined -- "${job[@]}"
	kill -KILL "$(child_of "${pid[job1]}")"
	takes_over job2
	spawn job3 setsid ringctl table lock v L -- "${job[@]}"
	kill_member KILL job2
	takes_over job3
	spawn job4 ringctl table lock v L -- "${job[@]}"
	kill -KILL -- "-${pid[job3]}"
	takes_over job4
	owner=$(child_of "${pid[job4]}") since=$(ms_now)
	kill -KILL "$owner" "${pid[job4]}"
	succeeds locked -- flock -n "$tmp/witness" true
	(($(ms_now) - since >= 500)) || bad 'the lock of a dead owner was not fenced'
} 2>/dev/null

# disturb NAME ROUND: what happens to ringctl while its host is cut off. Sets $stopped.
disturb() {
	local first=${pid[$1]} owner
	owner=$(child_of "$first")
	case $(($2 % 4)) in
	1) stopped=("$first" "$owner" "$(child_of "$owner")") ;;
	2) stopped=() ;;
	3) stopped=("$first") ;;
	0) stopped=(); kill_member KILL "$1" ;;
	esac
	[ ${#stopped[@]} = 0 ] || kill -STOP "${stopped[@]}"
}

about[lowered]='the job of a host that is cut off ends first, even if the others have a lower dead timeout'
t_lowered() {
	local token=0
	three_hosts 3000
	member 1 job1 ringctl table lock v L timeout $((60 * slower)) -- "${job[@]}"
	takes_over job1
	conf 3 dead $((600 * slower))
	reload 2 3
	member 2 job2 ringctl table lock v L -- "${job[@]}"
	isolate 1
	eventually $((20 * slower)) grep -q token "$tmp/job2"
	takes_over job2
}

# The owners of the turns, in order, from the first turn of the last contender on
turns_of_all() {
	grep -H '^[0-9]' "$tmp"/contender* | sort -nt: -k2 | awk -F: '!seen[$1]++ { n++ } n == 20 { print $1 }'
}
has_turns() { [ "$(turns_of_all | wc -l)" -ge "$1" ]; }

about[fair]='of 20 contenders on three hosts, none gets fewer than 80 % of the mean number of turns'
t_fair() {
	local i least
	three_hosts 3000
	for i in {1..20}; do
		member $((i % 3 + 1)) "contender$i" "$here/client" v turns L
	done
	eventually $((120 * slower)) has_turns 400
	kill_member KILL contender{1..20}
	turns_of_all | head -n 400 | sort | uniq -c | sort -n >"$tmp/turns"
	read -r least _ <"$tmp/turns"
	note "the fewest turns of 400: $least"
	equal 'contenders with a turn' 20 "$(wc -l <"$tmp/turns")"
	((least >= 16)) || bad "one contender had only $least of 400 turns"
}

# From its third departure on, ringd delays the return of a host, for up to 5 minutes.
reset_flap_damping() {
	ringd_restart 1 2 3
	expect_ring '1 2 3'
}

about[fenced]='the job of a host that is cut off ends before the next one starts, even if ringctl is stopped'
t_fenced() {
	local n h=1 token=0 stopped
	three_hosts 600
	member 1 job1 ringctl table lock v L timeout $((60 * slower)) -- "${job[@]}"
	takes_over job1
	for ((n = 1; n <= ${CUTS:-2} && ! ${#test_bad}; n++, h = h % 3 + 1)); do
		member $((h % 3 + 1)) job$((n + 1)) ringctl table lock v L -- "${job[@]}"
		succeeds job_runs
		isolate $h
		disturb job$n $n
		takes_over job$((n + 1))
		((n > 1)) || refused 82 'no quorum; waiting' on $h ringctl table get v L timeout 3 exitcodes
		kill -CONT "${stopped[@]}" 2>/dev/null
		((n % 4 == 0)) || expect_output job$n 'the command was killed'
		reconnect $h
		succeeds on $h ringctl table get v L timeout $((120 * slower))
		job_runs || bad "the return of host $h has ended the next job: $(<"$tmp/job$((n + 1))")"
		((n % 6)) || reset_flap_damping
	done
	note "$((n - 1)) cut-offs"
}
