#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Key rotation with "ringctl key". Each of the hosts has its own configuration file and key file.
#
#   rotation.sh [TEST…]     runs all tests, or the named ones (without their "t_")

. "$(dirname "$0")/../../lib/ringd.sh"
. "$here/../../net/views.sh"
each=${VIEWS_EACH:-400}
umask 077

# form N: starts N hosts that have the key $old. $new is another key.
form() {
	local h
	old=$(ringctl key) new=$(ringctl key)
	must hosts_start "$1"
	conf "$1" keyed "$(! on_daemon || echo encrypt tls)" log 256K slow block dead 1500 quorum majority
	for ((h = 1; h <= $1; h++)); do
		echo "$old" >"$tmp/key$h"
		sed "s|$tmp/key|&$h|" "$tmp/conf" >"$tmp/conf$h"
		conf_file=$tmp/conf$h ringd_start $h
	done
	expect_ring "$(seq -s' ' "$1")"
}

keys_in() { grep -v '^#' "$1" | paste -sd' '; }
add() { ctl "$1" key add <<<"$new"; }
step() { ctl "$1" key "${@:2}" timeout 60; }	# HOST VERB OPTION…

# is_refused HOST PATTERN VERB OPTION…: the step fails with that message, and changes nothing
is_refused() {
	local before
	before=$(<"$tmp/key$1")
	eventually 60 output_has "$2" fails ctl "$1" key "${@:3}" timeout 0
	equal "the key file of host $1" "$before" "$(<"$tmp/key$1")"
}

# The distinct pairs of keys that host 1 knows of
pairs() { ctl 1 key show | awk 'NR > 1 { print $3, $4 }' | sort -u; }

about[traffic]='a rotation under load loses nothing; early steps are refused, and repeated ones do no harm'
t_traffic() {
	local h old new was first
	form 3
	was=$(of_ring 1 v view) first=$(pairs)
	messages_start 3

	is_refused 1 'has no new key' switch
	refused 0 'Then run "ringctl key switch"' add 1
	succeeds add 2
	is_refused 1 'host 3 of ring "v" does not accept' switch force
	is_refused 1 'this host still sends with it' retire
	succeeds add 3

	refused 0 'Then run "ringctl key retire"' step 1 switch
	refused 0 '^Nothing to change' step 1 switch
	refused 0 '^Nothing to change' add 1
	succeeds step 2 switch
	is_refused 1 'host 3 of ring "v" sends with a key that this step removes' retire force
	is_refused 3 'already sends with it; finish this rotation' cancel
	succeeds step 3 switch

	for h in 1 2 3 1; do
		succeeds step $h retire
		equal "the key file of host $h" "$new" "$(<"$tmp/key$h")"
	done
	eventually 60 output_is "$(ctl 3 key show | awk 'NR == 2 { print $3 }') none" pairs
	[ "$(pairs)" != "$first" ] || bad "the hosts still have the old key"

	fast
	all_of 1 2 3
	same_sequence 1 2 3
	equal 'the view' "$was" "$(of_ring 1 v view)"
}

about[absent]='a host that is down stops a rotation, unless it is forced; a rotation can be cancelled'
t_absent() {
	local h old new
	form 3
	succeeds add 1
	succeeds step 1 cancel
	equal 'the key file' "$old" "$(<"$tmp/key1")"

	power_off 3
	succeeds add 1
	succeeds add 2
	is_refused 1 'host 3 of ring "v" does not answer' switch
	for h in '1 switch' '2 switch' '1 retire' '2 retire'; do
		# shellcheck disable=SC2086 # two words
		succeeds step $h force
	done

	cp "$tmp/key1" "$tmp/key3"
	conf_file=$tmp/conf3 power_on 3
	expect_ring '1 2 3'
}

offline() { DMRING_RUN_DIR=$tmp/none ringctl key "$@" file "$tmp/link"; }

about[file]='the file keeps its permissions and comments, and a failed step leaves it whole'
t_file() {
	local old new before file=$tmp/offline
	old=$(ringctl key) new=$(ringctl key)
	printf '# of the fleet\r\n%s # since May\r\n' "$old" >"$file"
	ln -s "$file" "$tmp/link"
	chmod 640 "$file"
	chgrp 1000 "$file" 2>/dev/null || note 'there is no second group'
	before=$(stat -c '%U %G %a' "$file")

	refused 1 'not valid base64' offline add <<<'?'
	refused 1 'contains no key' offline add </dev/null
	refused 1 'two keys' offline add <<<"$old $new"
	install -m 644 /dev/stdin "$tmp/public" <<<"$new"
	refused 1 'accessible to all users' offline add <"$tmp/public"
	output=$(trap '' XFSZ; ulimit -f 0; echo "$new" | offline add 2>&1)
	matches 'a full disk' 'File too large; it is unchanged' "$output"
	equal 'the files' "$file" "$(echo "$file"*)"
	lacks 'the file' 'ringctl' "$(<"$file")"

	refused 0 'ringd was not reloaded' offline add <<<"$new"
	equal 'the keys' "$old $new" "$(keys_in "$file")"
	refused 1 'another rotation' offline add < <(ringctl key)
	refused 1 'ringd is not running.*"force"' offline switch timeout 0
	succeeds offline switch force
	equal 'the keys' "$new $old" "$(keys_in "$file")"
	succeeds offline retire force

	equal 'the file' $'# of the fleet\n# since May\n'"$new" "$(<"$file")"
	equal 'the permissions' "$before" "$(stat -c '%U %G %a' "$file")"
	succeeds [ -L "$tmp/link" ]

	echo "$old" >>"$file"
	refused 1 'does not say which of its keys is new' offline retire force
	succeeds offline add <<<"$new"
	succeeds offline retire force
	equal 'the keys' "$new" "$(keys_in "$file")"
}

run_cases "$@"
