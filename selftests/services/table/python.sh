# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of run and lib/ringd.sh
#
# A test of the Python package; its roles are in python-client.py
#
#        h1                 h2                 h3
#   ringd, keeper      ringd, keeper      ringd, keeper
#                      successor          holder

python_client() {	# HOST ROLE
	member "$1" "$2" env LD_LIBRARY_PATH="$root/ulib" PYTHONPATH="$root/ulib/python" \
		python3 -Bu "$here/python-client.py" "$2" "$tmp/stopped"
}

about[evicted]='the lock of an evicted holder passes on only after the fence time, and the holder learns why'
t_evicted() {
	local id since
	new_ring
	keeper "$tmp/evicted.db" 'kept in'
	spawn holder env LD_LIBRARY_PATH="$root/ulib" PYTHONPATH="$root/ulib/python" python3 -Buc \
		'import dmring
table = dmring.Table("v")
with table.lock("L") as lock:
    print("held"), lock.wait_lost()
    try: table.put("k", "late")
    except dmring.LockLost: print("refused")'
	expect_output holder '^held'
	since=$(ms_now)
	for id in $(ringctl -j member show v | grep -oE "\"id\":[0-9]+[^}]*\"pid\":${pid[holder]}\\b" | tr ':,' '  ' | cut -d' ' -f2); do
		succeeds ringctl member evict v "$id"
	done
	expect_output holder 'LockLost.*administrator'
	expect_output holder '^refused'
	succeeds locked -- true
	(($(ms_now) - since >= 2000)) || bad 'the lock passed on within the lease of its holder'
}

about[python]='Python: a cut-off holder stops before the next starts; failures have their exceptions; Ctrl-C ends a write'
t_python() {
	must hosts_start 3
	# Python starts slowly in an emulated guest, and even more so beside a ring's heartbeats.
	python_client 3 holder
	python_client 2 successor
	expect_output holder '^started'
	expect_output successor '^started'
	three_keepers 1000
	kill_member USR1 holder successor
	expect_output successor '^waiting'
	isolate 3
	expect_output successor '^ready for the keepers to fail'
	ended holder
	kill_member STOP keeper1
	kill_member USR1 successor
	ended successor
	kill_member CONT keeper1
	# The successor's child must not keep the lock.
	eventually 60 output_has 'no key' on 2 ringctl table get v lock
}
