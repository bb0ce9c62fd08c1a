#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# The files that a released keeper of format 2 has written. KTAP. Run on the module or on
# dmring-host: released-files.sh RELEASED-TREE
#
#   released ringctl --> table file, floor file, backup --> current ringctl --> released ringctl

. "$(dirname "$0")/../../lib/ktap.sh"
released=$1/ctl/ringctl current=$root/ctl/ringctl

table() { "$ringctl" table "$1" v "${@:2}"; }
version_of() { table list prefix "$1" | cut -d' ' -f1; }
# The time to live decreases, so only its presence is compared.
entries() { table list -j | sed -E 's/"ttl":[0-9]{4}/"ttl"/g'; }

# keep RINGCTL [NAME=VALUE…]: starts a keeper on a new ring, which has no other copy of the table
keep() {
	ringctl=$1
	must "$current" ring add v order safe
	spawn keeper env "${@:2}" "$ringctl" table keep v "$tmp/db"
	expect_output keeper 'kept in' 120
}

stop() {	# SIGNAL
	if [ "$1" = KILL ]; then kill_member KILL keeper; else stops keeper; fi
	must "$current" ring del v
}

plan 4
keep "$released"
succeeds table put text 'grün'
succeeds table put bytes - < <(printf '\0\377')
succeeds table put session x ttl 5000
succeeds table backup "$tmp/backup"
backed_up=$(entries | sed -E 's/"version":[0-9]+,//g')
stop TERM
cp "$tmp/db" "$tmp/older"
keep "$released"
succeeds table put later y
succeeds table del text
stored=$(entries) highest=$(version_of later)
matches 'the table' '"bytes".*AP8=.*"later".*"session".*"ttl"' "$stored"
stop KILL
cp "$tmp/db.floor" "$tmp/floor"

keep "$current"
equal 'the entries' "$stored" "$(entries)"
verdict "the file of a killed keeper opens with all entries, versions and times to live"

succeeds table restore "$tmp/backup"
equal 'the entries' "$backed_up" "$(entries | sed -E 's/"version":[0-9]+,//g')"
stored=$(entries)
stop TERM
verdict 'a backup is restored'

keep "$released"
equal 'the entries' "$stored" "$(entries)"
stop TERM
verdict 'the released keeper opens the current file'

# With the clock set back, only the floor can keep the versions from going back.
cp "$tmp/older" "$tmp/db"
cp "$tmp/floor" "$tmp/db.floor"
keep "$current" WALL_CLOCK_OFFSET=-3600 LD_PRELOAD="$root/selftests/services/functions/wall-clock.so"
matches 'the keeper' 'may lack acknowledged commits' "$(<"$tmp/keeper")"
succeeds table put new z
(($(version_of new) > highest)) || bad "the version $(version_of new) is not above $highest"
stop TERM
verdict 'the floor reveals an outdated file, and versions continue above it'
finish
