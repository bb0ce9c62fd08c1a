# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of run and lib/ringd.sh
#
# Tests of the tables of two rings that are founded separately, and then merge
#
#   h1 --- h2   - - -   h3      Host 3 starts cut off. Its ring is the smaller one, and loses.

has_hosts() {	# HOST COUNT
	output_has '"quorum":true' on "$1" ringctl -j view show v &&
		[ "$(grep -oE '"node":[0-9]+' <<<"$output" | wc -l)" = "$2" ]
}

# A keeper of the functions outlives its ringd, and could write its file again during the next case.
kill_keepers() {
	local h process
	for h in 1 2 3; do
		for process in $(ip netns pids "h$h"); do
			grep -qs dmring-host "/proc/$process/comm" || kill -KILL "$process" 2>/dev/null
		done
	done
}

two_rings() {	# RING-OPTION…
	must hosts_start 3
	defer kill_keepers
	isolate 3
	echo "ring v scope network order $order insecure announce bootstrap auto dead $((3000 * slower)) $*" >"$tmp/conf"
	ringd_start 1 2 3
	must until_true 60 attempt has_hosts 1 2
	must until_true 60 attempt has_hosts 3 1
}

merge_rings() {
	reconnect 3
	must until_true 60 attempt has_hosts 3 3
}

# Host 3 loses the state of its ringd and its table, and founds a ring again.
found_again() {
	kill_member KILL keeper3
	ringd_kill 3
	isolate 3
	succeeds on 3 ringctl ring del v
	rm -r "$tmp/state3" "$tmp/db3" "$tmp/db3.floor"
	ringd_start 3
	must until_true 60 attempt has_hosts 3 1
	eventually 60 has_hosts 1 2
}

keep_on() {	# HOST OPTION…
	keeper_on "$@"
	expect_output "keeper$1" 'kept in'
}

keep_winner() {
	keepers_start 1 2
	expect_output keeper1 'kept in'
	succeeds put_on 1 k winner
}

expect_alarm() {	# PATTERN
	local h
	for h in 1 2 3; do
		expect_health "$h" "$1" 1
	done
}

about[merged]='the losing table becomes a backup, which health names on all hosts until it is moved'
t_merged() {
	two_rings
	keep_winner
	keep_on 3
	succeeds put_on 3 k first
	merge_rings
	expect_alarm "lost commits.* has a backup in .*/db3.superseded-1"
	matches 'the next step' 'ringctl table export v file .*move or delete' "$output"
	expect_value 3 k winner

	# This time the keeper is down, and its file ends in the middle of a commit.
	found_again
	keep_on 3
	succeeds put_on 3 k second
	stops keeper3
	printf 'checksum\100\0\0\0\1\0\0\0torn' >>"$tmp/db3"
	merge_rings
	keep_on 3
	expect_alarm db3.superseded-2
	succeeds stored "$tmp/db3.superseded-2" second

	kill_member KILL keeper3
	keep_on 3
	expect_alarm db3.superseded-2
	rm "$tmp/db3.superseded-2"
	expect_alarm db3.superseded-1

	succeeds on 3 ringctl table restore v "$tmp/db3.superseded-1"
	expect_value 1 k first
	mv "$tmp"/db3.superseded-1{,.seen}
	eventually 60 has_no_alarm
}
has_no_alarm() { health_is 1 '^ring v' && [[ $output != *superseded* ]]; }

about[merged_empty]='tables without data of their own leave no backup and no alarm, nor do idle agents'
t_merged_empty() {
	two_rings functions
	keep_winner
	keep_on 3
	succeeds put_on 3 gone soon
	succeeds on 3 ringctl table del v gone
	succeeds ctl 1 run v winner user root -- sleep infinity
	eventually 60 output_has host/ on 3 ringctl table list v.run
	merge_rings
	eventually 60 stored "$tmp/db3" winner
	eventually 60 defines "$tmp/state3/v.run.db" winner
	expect_health 1 HEALTHY 0
	equal backups '' "$(find "$tmp" -name '*.superseded*')"
}
defines() { output_has "function/$2" ringctl table export v.run file "$1"; }	# FILE FUNCTION

about[merged_functions]='the functions of the losing ring are kept, even those that its disk had rejected'
t_merged_functions() {
	local file=$tmp/state3/v.run.db
	two_rings functions
	succeeds ctl 1 run v winner user root -- sleep infinity
	succeeds ctl 3 run v early user root -- sleep infinity
	eventually 60 defines "$file" early

	# The keeper has to rewrite a replaced file, and a directory blocks that.
	mkdir "$file.new"
	cp "$file" "$tmp/copy"
	mv "$tmp/copy" "$file"
	refused 1 'the change is in effect' ctl 3 run v late user root -- sleep infinity
	merge_rings
	expect_alarm 'keeper on .* cannot write'
	succeeds defines "$file" early

	rmdir "$file.new"
	expect_alarm 'table "v.run" lost commits.*v.run.db.superseded-1'
	succeeds defines "$file.superseded-1" late
	eventually 60 defines "$file" winner
}

about[merged_in_memory]='without a keeper, a handle writes the backup, and keeps the table until it can'
t_merged_in_memory() {
	two_rings
	hold_on 1
	TMPDIR=$tmp/rescue hold_on 3
	succeeds put_on 1 k winner
	succeeds put_on 3 k loser
	merge_rings
	expect_alarm 'cannot write a backup in .*/rescue: No such file'

	mkdir "$tmp/rescue"
	expect_alarm 'has a backup in .*/v.superseded-1'
	succeeds stored "$tmp"/rescue/dmring-*/v.superseded-1 loser
	expect_value 3 k winner

	rm -r "$tmp/rescue"
	expect_health 1 HEALTHY 0
}
