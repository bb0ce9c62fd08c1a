# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of run and lib/ringd.sh
#
# Tests of when a read is local and when it waits, on the three hosts of hosts.sh. The suite
# "linearizable" checks the results under random faults.

reader_on() {	# HOST
	rm -f "$tmp/commands$1"
	must mkfifo "$tmp/commands$1"
	member "$1" "reader$1" "$here/reader" v "$tmp/commands$1"
}

# ask HOST COMMAND…: prints the answer of that host's reader
ask() {
	local number=${EPOCHREALTIME: -6}
	number=$((10#$number))
	echo "$number ${*:2}" 1<>"$tmp/commands$1"
	until_true 60 grep -q "^$number: " "$tmp/reader$1"
	sed -n "s/^$number: //p" "$tmp/reader$1" | tail -n 1
}

answers() { [ "$(ask "${@:2}")" = "$1" ]; }	# ANSWER HOST COMMAND…

messages_on() { value_of messages "$(on "$1" ringctl -j -s ring show v)"; }	# HOST
has_more_messages() { (($(messages_on "$1") > $2)); }				# HOST COUNT

about[watermark]='a read is local while its keeper lags, until another keeper has stored a commit'
t_watermark() {
	local before
	three_hosts 3000
	reader_on 1
	reader_on 3
	succeeds put_on 1 k old
	equal 'the first read' old "$(ask 3 get k)"
	eventually 60 answers fresh 1 check k
	eventually 60 answers fresh 3 check k

	kill_member STOP keeper1 keeper2 keeper3
	before=$(messages_on 3)
	equal 'the put' sent "$(ask 1 send k new)"
	eventually 60 has_more_messages 3 "$before"
	eventually 60 answers fresh 3 check k

	kill_member CONT keeper1 keeper2
	eventually 60 answers new 1 get k
	equal 'the check after the commit' waits "$(ask 3 check k)"
	equal 'the read' new "$(ask 3 get k)"
	kill_member CONT keeper3
}

about[no_keeper]='reads go on, and become local again, when the keeper of their host is killed'
t_no_keeper() {
	three_hosts 3000
	reader_on 3
	succeeds put_on 1 k old
	equal 'the first read' old "$(ask 3 get k)"

	kill_member KILL keeper3
	succeeds put_on 1 k new
	equal 'the read' new "$(ask 3 get k)"
	eventually 60 answers fresh 3 check k
}

lone_keeper() {
	must on 1 ringctl ring add v order safe
	keeper_on 1
	expect_output keeper1 'kept in'
}

about[one_machine]='a ring of one machine serves no read from the memory of a keeper that was replaced'
t_one_machine() {
	must hosts_start 1
	lone_keeper
	reader_on 1
	succeeds put_on 1 k old
	equal 'the callback' blocked "$(ask 1 block other)"
	eventually 60 answers fresh 1 check k

	kill_member KILL keeper1
	keeper_on 1
	succeeds put_on 1 k new timeout 60
	equal 'the check' waits "$(ask 1 check k)"
	kill_member KILL reader1
}

about[successor]='a lone host, whose lease never ends, serves no read from a ring that was replaced'
t_successor() {
	must hosts_start 1
	lone_keeper
	reader_on 1
	succeeds put_on 1 k old
	equal 'the callback' blocked "$(ask 1 block other)"
	equal 'the first read' old "$(ask 1 get k)"
	eventually 60 answers fresh 1 check k

	kill_member STOP keeper1
	if on_daemon; then
		kill -KILL "${daemon_of[1]}"
		eventually 60 has_exited "${daemon_of[1]}"
		unset 'daemon_of[1]'
		must daemon_start 1
	else
		succeeds on 1 ringctl ring del v
	fi
	kill_member KILL keeper1

	lone_keeper
	succeeds put_on 1 k new
	equal 'the check' waits "$(ask 1 check k)"
	kill_member KILL reader1
}
