# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of run and lib/ringd.sh
#
# Tests of the record that a table has keepers, with the helpers of machine.sh and durable.sh

MISSING='missing or damaged.*"ringctl table reset v"'
NO_KEEPER='has keepers, but none is running'
outsider=(setpriv --reuid 1000 --regid 1000 --clear-groups)

open_with() {	# PYTHON-ARGUMENTS
	LD_LIBRARY_PATH=$root/ulib PYTHONPATH=$root/ulib/python \
		python3 -c "import dmring; dmring.Table('v', $1).put('k', 'lost')"
}

# http_put: prints the response and its status
http_put() { curl -s -w ' %{http_code}' -X PUT -d lost --unix-socket "$tmp/http" 'http://x/v/?table/k'; }

gateway() {	# OPTION…
	spawn gateway "$root/services/ringapp/ringapp" v open listen "$tmp/http" "$@"
	expect_output gateway 'is at'
}

about[word]='a table without keepers needs the explicit word, and the error names it'
t_word() {
	new_ring
	refused 1 'table v keep FILE.*memory=True' open_with create=True
	gateway timeout 600
	matches 'a PUT' 'table v keep FILE.*memory-table' "$(http_put)"
	matches 'a second PUT' ' 503$' "$(http_put)"

	keeper "$tmp/db" 'kept in'
	matches 'a PUT with a keeper' '201$' "$(http_put)"
	succeeds open_with create=True
	stops gateway keeper

	end_ring
	new_ring
	succeeds open_with memory=True
	gateway memory-table v
	matches 'a PUT in memory' '201$' "$(http_put)"
	stops gateway
}

about[unlisted]='nothing creates a table whose keeper was started by hand and is stopped, until a reset'
t_unlisted() {
	new_ring
	keeper "$tmp/db" 'kept in'
	succeeds table put k precious
	refused 1 'it is live' table reset
	stops keeper

	gateway memory-table v timeout 2
	matches 'a PUT' ' 503$' "$(http_put)"
	refused 1 "$NO_KEEPER" open_with memory=True
	refused 82 "$NO_KEEPER" table hold
	refused 2 'stored on disk, but no keeper is running' ringctl health v
	keeper "$tmp/db" 'kept in'
	refused 0 '^precious$' table get k
	stops gateway keeper

	succeeds table reset
	hold
	refused 80 'has no key' table get k
	stops holder
	keeper "$tmp/db" 'now in .*db.superseded-1'
	refused 80 'has no key' table get k
	succeeds stored "$tmp/db.superseded-1" precious
}

about[outsiders]='a user who may write to a table still cannot reset it'
t_outsiders() {
	needs_users || return
	new_ring mode 0666
	keeper "$tmp/db" 'kept in'
	succeeds table put k precious
	stops keeper
	refused 1 'permi|root' "${outsider[@]}" ringctl table reset v
	refused 82 "$NO_KEEPER" table hold
}

about[service]='without ringd, the state directory or the floor file remembers the table across a reboot'
t_service() {
	mkdir "$tmp/service" "$tmp/disk"
	new_ring
	STATE_DIRECTORY=$tmp/service keeper "$tmp/disk/db" 'kept in'
	succeeds table put k precious
	eventually 60 grep -qs ' stored ' "$tmp/service/v.table"
	stops keeper

	end_ring
	new_ring
	mv "$tmp/disk" "$tmp/away"
	STATE_DIRECTORY=$tmp/service keeper "$tmp/disk/db" "$MISSING"
	mv "$tmp/away" "$tmp/disk"
	expect_output keeper 'kept in'
	refused 0 '^precious$' table get k
	stops keeper

	end_ring
	new_ring
	rm "$tmp/disk/db"
	keeper "$tmp/disk/db" "$MISSING"
}

reboot() {	# HOST…
	power_off "$@"
	power_on "$@"
	for h; do
		must until_true 60 attempt on "$h" ringctl ring show v
	done
}

keeper_in_disk() { member 1 keeper1 ringctl table keep v "$tmp/mount/db" "$@"; }	# OPTION…

# unmounted: the only host reboots at once after the first commit, and then lacks the table's disk
unmounted() {
	rm -rf "$tmp/mount" "$tmp/real"
	mkdir "$tmp/mount"
	ringd_start 1
	must until_true 60 attempt on 1 ringctl ring show v
	keeper_in_disk
	succeeds put_on 1 k precious timeout $((60 * slower))
	kill_member KILL keeper1
	reboot 1

	mv "$tmp/mount" "$tmp/real"
	mkdir "$tmp/mount"
	keeper_in_disk wait 0
	expect_output keeper1 "$MISSING"
	equal 'files in the mount point' '' "$(ls -A "$tmp/mount")"
}

about[unmounted]='the keeper of a lone host waits for its disk, and health says why'
t_unmounted() {
	must hosts_start 1
	conf 1
	unmounted
	refused 2 "$MISSING" ctl 1 health
	waits 1 "$MISSING"
	mv -T "$tmp/real" "$tmp/mount"
	expect_value 1 k precious
}

about[local]='the same for a ring of scope machine; after a reset, a backup can be restored'
t_local() {
	must hosts_start 1
	echo 'ring v order safe' >"$tmp/conf"
	unmounted
	succeeds on 1 ringctl table reset v
	expect_output keeper1 'kept in'
	refused 80 'has no key' on 1 ringctl table get v k
	succeeds on 1 ringctl table restore v "$tmp/real/db"
	expect_value 1 k precious
	stops keeper1

	echo end >"$tmp/conf"
	reload 1
	eventually 60 test ! -e "$tmp/state1/v.table"
}

about[replaced_all]='a host without a keeper remembers the table for replaced hosts, and a reset reaches all'
t_replaced_all() {
	local h
	must hosts_start 3
	quorum=majority conf 3 dead $((3000 * slower))
	sed -i 's/^\(ring\|peer\) v/\1 base/' "$tmp/conf"
	echo 'ring v like base order safe' >>"$tmp/conf"
	ringd_start 1 2 3
	expect_ring '1 2 3'
	keeper_on 1 keepers 1
	succeeds put_on 1 k precious timeout $((60 * slower))
	eventually 60 grep -qs ' stored ' "$tmp/state3/v.table"

	kill_member KILL keeper1
	power_off 1 2 3
	rm "$tmp"/db1* "$tmp"/state[12]/v.table
	power_on 1 2 3
	expect_ring '1 2 3'
	refused 82 "$NO_KEEPER" on 2 ringctl table hold v
	keeper_on 1 keepers 1
	expect_output keeper1 "$MISSING"

	succeeds on 3 ringctl table reset v
	succeeds put_on 2 k new timeout $((60 * slower))
	for h in 1 2 3; do
		eventually 60 grep -qs ' stored reset [1-9]' "$tmp/state$h/v.table"
	done
}

about[mounted_late]='a file that appears in the place of a running keeper'\''s own is not overwritten'
t_mounted_late() {
	new_ring
	keeper "$tmp/real.db" 'kept in'
	succeeds table put k precious
	stops keeper
	succeeds table reset
	keeper "$tmp/late.db" 'kept in'
	mv "$tmp/real.db" "$tmp/late.db"
	succeeds table put k new
	succeeds stored "$tmp/late.db.superseded-1" precious
	succeeds stored "$tmp/late.db" new
}

about[unrecorded]='with nosync, a keeper that stops before ringd has recorded its new table has stored every commit'
t_unrecorded() {
	must hosts_start 1
	echo 'ring v order safe' >"$tmp/conf"
	ringd_start 1
	must until_true 60 attempt on 1 ringctl ring show v
	kill_member STOP ringd1

	keeper_on 1 nosync
	expect_output keeper1 'kept in'
	succeeds put_on 1 k precious
	stops keeper1
	succeeds stored "$tmp/db1" precious
	kill_member CONT ringd1
}

# The flag 2 is DMRING_SEND_ONLY.
CLAIM='import ctypes, signal, struct, sys
lib, ring = ctypes.CDLL(sys.argv[1]), ctypes.c_void_p()
assert not lib.dmring_attach(ctypes.byref(ring), sys.argv[2].encode(), struct.pack("NI68x", 80, 2))
assert not lib.dmring_status_set(ring, 1, 0, b"table session 0000000000000001 keeper 0000000000000001")
print("claimed", flush=True), signal.pause()'

about[status]='ringd records the status of a keeper of release 1.4, but not from a user who may only write'
t_status() {
	local ring
	needs_users || return
	must hosts_start 1
	printf 'ring v order safe mode 0662\nring w order safe mode 0666\n' >"$tmp/conf"
	ringd_start 1
	must until_true 60 attempt on 1 ringctl ring show w
	for ring in v w; do
		member 1 "claim$ring" "${outsider[@]}" python3 -c "$CLAIM" "$root/ulib/libdmring.so" $ring
		expect_output "claim$ring" claimed
	done

	eventually 60 grep -qs ' stored ' "$tmp/state1/w.table"
	kill_member KILL claimv
	refused 82 'nobody holds' on 1 ringctl table get v k
}

about[functions]='the table of functions waits for its file too'
t_functions() {
	must hosts_start 1
	set_keys "$(ringctl key)"
	conf 1 key "$tmp/key" functions
	ringd_start 1
	eventually 60 on 1 ringctl table get v.run format
	eventually 60 grep -qs ' stored ' "$tmp/state1/v.run.table"
	stops ringd1
	rm "$tmp"/state1/v.run.db*

	ringd_start 1
	eventually 60 output_has "${MISSING/reset v/reset v.run}" ctl 1 health
	succeeds on 1 ringctl table reset v.run
	eventually 120 on 1 ringctl table get v.run format
}
