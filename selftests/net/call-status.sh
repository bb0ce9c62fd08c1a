# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of call-tests.sh and lib/netns.sh
#
# Tests of member status between hosts, and of its latency. Sourced by call-tests.sh.

# count HOST RING PATTERN: counts the members whose JSON in "ringctl status" matches
count() {
	local n=0 member
	while IFS= read -r -d '}' member; do
		[[ ! $member =~ $3 ]] || n=$((n + 1))
	done < <(on "$1" ringctl -j status "$2")
	echo $n
}

# shown PATTERN N: waits until N members match on all hosts. Sets $last and $missed, in ms after
# $since: the start of the latest poll that first showed them, and of the latest that did not.
shown() {
	local h at none looks=()
	last=0 missed=$since
	for h in ${hosts_known:-1 2 3}; do
		look_for "$h" "$1" "$2" >"$tmp/shown$h" & looks+=($!)
	done
	wait "${looks[@]}"
	for h in ${hosts_known:-1 2 3}; do
		read -r none at <"$tmp/shown$h" || bad "host $h shows $(count "$h" "${ring:-r}" "$1") of $2 with $1"
		[ "${at:-0}" -le "$last" ] || last=$at
		[ "${none:-0}" -le "$missed" ] || missed=$none
	done
	last=$((last - since)) missed=$((missed - since))
	note "$2 with $1: on all hosts after $last ms"
}

# within_second HOST PATTERN: changes the first member of HOST, and checks that all hosts show the
# change within a second. P in PATTERN is the new progress. Only polls that miss the change count,
# because a stalled guest does not poll. Takes the best of three, because a stall may delay it too.
within_second() {
	local n last missed
	for n in 3 4 5; do
		change "one $n" "$1"
		shown "${2/P/$n}" 1
		[ "$missed" -ge $((1000 * slower)) ] || return 0
	done
	bad "the change is still not shown after $missed ms"
}

# look_for HOST PATTERN N: prints the start times of the last failed poll (0 if none) and of the
# first successful poll. Prints nothing on a timeout.
look_for() {
	local none=0 at end=$(($(ms_now) + 20000 * slower))
	while [ "$(ms_now)" -lt $end ]; do
		at=$(ms_now)
		[ "$(count "$1" "${ring:-r}" "$2")" != "$3" ] || { echo "$none $at"; return; }
		none=$at
	done
}

# crowd HOST COUNT FIRST: starts COUNT members with a status; they read changes from ${to[HOST]}
declare -A to=()
crowd() {
	local fd
	mkfifo "$tmp/in$1"
	: >"$tmp/crowd$1"
	in_host "$1" "$workload" status -c "$2" -s "$3" "${ring:-r}"
	"${cmd[@]}" <"$tmp/in$1" >"$tmp/crowd$1" 2>&1 &
	pid[crowd$1]=$!
	exec {fd}>"$tmp/in$1"
	to[$1]=$fd
	expect_output "crowd$1" '^set'
}

# change LINE HOST…: applies a status change on each host; sets $since to the time of the last one
change() {
	local h at
	for h in "${@:2}"; do
		echo "$1" >&"${to[$h]}"
	done
	since=0
	for h in "${@:2}"; do
		expect_output "crowd$h" "^$1 at "
		at=$(sed -n "s/^$1 at //p" "$tmp/crowd$h")
		[ "${at:-0}" -le "$since" ] || since=$at
	done
}

crowd_ends() {	# HOST
	echo end >&"${to[$1]}"
	ended "crowd$1"
}

about[status]='the status of 200 members reaches three hosts within a second, and is removed when they leave'
t_status() {
	local h last missed
	calls_start
	since=$(ms_now)
	crowd 1 67 1000
	crowd 2 67 2000
	crowd 3 66 3000
	shown member 200
	within_second 2 '"node":2,.*"state":2000,"progress":P,"text":"member 2000 again"'
	change 'all 9' 1 2 3
	shown '"progress":9,"text":"member [0-9]+ again"' 200
	for h in 1 2 3; do
		equal "outdated statuses on host $h" 0 "$(count $h r '"progress":[0-8],')"
		on $h "$workload" statuses r >"$tmp/read$h" || bad "a program on host $h cannot read the statuses"
		equal "statuses read by a program on host $h" 200 "$(grep -cE '^[123] [0-9]+ [123]0[0-9]{2} [1-9][0-9]* member [123]0[0-9]{2} again$' "$tmp/read$h")"
		equal "statuses shown by ringctl on host $h" "$(<"$tmp/read$h")" \
			"$(on $h ringctl status r | awk 'NR > 1 { $1 = ""; print substr($0, 2) }')"
		equal "statuses on host $h compared with host 1" "$(<"$tmp/read1")" "$(<"$tmp/read$h")"
	done
	crowd_ends 2
	since=$(ms_now)
	shown member 133
	kill_member KILL crowd3
	since=$(ms_now)
	shown member 67
	for h in 1 2 3; do
		equal "remaining members on host $h" 67 "$(count $h r '"node":1,')"
	done
}

about[board]='a watcher of 201 members sees a remote status change within a second'
t_board() {
	local h n took best=999999
	calls_start
	for h in 1 2 3; do
		crowd $h 67 ${h}000
	done
	member 1 watch ringctl status r watch
	eventually 30 shows 201 'member [0-9]+$'
	# Best of three, because a guest may stall. The file's mtime is the time of its last table.
	for n in 7 8 9; do
		change "one $n" 3
		eventually 20 shows 1 " $n +member 3000 again$"
		took=$(($(date -r "$tmp/watch" +%s%3N) - since))
		note "shown after $took ms"
		best=$((took < best ? took : best))
	done
	[ "$best" -lt $((1000 * slower)) ] || bad "the fastest change was shown after $best ms"
	for h in 1 2 3; do
		crowd_ends $h
	done
	stops watch
}

# shows N PATTERN: tests whether at least N lines of the last table match
shows() { [ "$(awk -v RS= 'END { print }' "$tmp/watch" | grep -cE -- "$2")" -ge "$1" ]; }
