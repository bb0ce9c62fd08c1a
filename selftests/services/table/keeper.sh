# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash disable=SC2034,SC2154 # variables of run and lib/ringd.sh
#
# Tests of one keeper's clock, disk, memory and clients, with the helpers of machine.sh

# set_hardware VALUE VALUE VALUE: the members of struct hardware in hardware.c
set_hardware() { python3 -c "import struct; open('$tmp/hardware', 'r+b').write(struct.pack('3q', $1, $2, $3))"; }
step_clock() { set_hardware "$1" 0 0; }

keeper_with_hardware() {	# FILE PATTERN
	[ -e "$tmp/hardware" ] || truncate -s 24 "$tmp/hardware"
	HARDWARE=$tmp/hardware LD_PRELOAD=$here/hardware.so keeper "$@"
}

has_an_hour_left() { refused 0 '"ttl":3[0-6][0-9]{2}\}' table get k -j; }

about[clock]='a time to live outlasts steps of the clock and restarts of the keeper, and never grows'
t_clock() {
	local step
	new_ring
	keeper_with_hardware "$tmp/db" 'kept in'
	succeeds table put k v ttl 3600
	for step in 18000 -18000; do
		step_clock $step
		stops keeper
		keeper_with_hardware "$tmp/db" 'kept in'
		has_an_hour_left
	done
	stops keeper
	step_clock -36000
	for _ in 1 2; do
		keeper_with_hardware "$tmp/db" 'kept in'
		has_an_hour_left
		stops keeper
	done
	step_clock -32000
	keeper_with_hardware "$tmp/db" 'kept in'
	eventually 60 fails table get k
}

about[early_stop]='a keeper that is stopped just after its start stores all earlier commits'
t_early_stop() {
	local round
	new_ring
	keeper "$tmp/db" 'kept in'
	for round in 1 2 3 4 5; do
		spawn second ringctl table keep v "$tmp/$round.db"
		expect_output second 'kept in'
		kill_member STOP second
		succeeds table put k "round-$round"
		kill_member TERM second
		kill_member CONT second
		ended second
		succeeds stored "$tmp/$round.db" "round-$round"
	done
}

about[cow]='a keeper restores its table from a full disk that cannot overwrite in place'
t_cow() {
	small_disk "$tmp/disk" 4m
	new_ring
	keeper_with_hardware "$tmp/disk/db" 'kept in'
	succeeds table put k v
	stops keeper
	fill_disk "$tmp/disk"
	keeper_with_hardware "$tmp/disk/db" 'retrying|kept in'
	refused 0 '^v$' table get k
}

about[directory]='a keeper serves its file only after a sync of the directory, which its predecessor may have missed'
t_directory() {
	new_ring
	keeper_with_hardware "$tmp/db" 'kept in'
	succeeds table put k v
	stops keeper
	set_hardware 0 0 1
	keeper_with_hardware "$tmp/db" 'cannot open .*Input/output error'
}

about[client]='no empty table is created while a client of a stopped keeper has not answered'
t_client() {
	new_ring
	keeper "$tmp/db" 'kept in'
	succeeds table put k v
	spawn watch ringctl table watch v
	eventually 60 reads_keeper watch
	kill_member STOP watch
	stops keeper
	refused 82 'has the table open but has not answered' table put k lost timeout 1
}

is_small() {
	(($(awk '$1 == "RssShmem:" { print $2 }' "/proc/${pid[keeper]}/status") < $1 << 10)) &&
		(($(stat -c %s "$tmp/db") < $1 << 20))
}

about[shrinks]='memory and file shrink after a mass deletion, without further commits'
t_shrinks() {
	new_ring log 1M
	keeper "$tmp/db" 'kept in'
	python3 -c 'import json; print(json.dumps({n: "x" * 50000 for n in range(600)}))' >"$tmp/big"
	succeeds table import "$tmp/big"
	! is_small 25 || bad 'the table has not grown'
	succeeds table del prefix '' all
	eventually 60 is_small 12
}

about[container]='a reader in a rootless container shares the memory of a keeper of root; show names a copy'
t_container() {
	local as_user=(setpriv --reuid 1000 --regid 1000 --clear-groups)
	needs_users || return
	new_ring mode 0666
	keeper "$tmp/db" 'kept in'
	spawn watch "${as_user[@]}" unshare --map-root-user ringctl table watch v
	eventually 60 reads_keeper watch
	stops keeper
	chmod 711 "$tmp" && install -d -o 1001 "$tmp/home"
	must install -o 1001 -m 600 "$tmp/db" "$tmp/db.floor" "$tmp/home"
	spawn keeper "${as_user[@]/1000/1001}" ringctl table keep v "$tmp/home/db"
	eventually 60 output_has '^copy node [0-9]+ member [0-9]+ reason "the keeper runs neither' table show
}

# stranger NAME COUNT: connects COUNT times to the abstract socket of that process, and passes the
# last reference to a TCP socket whose close() sleeps for an hour
stranger() {
	kill_member STOP "$1"
	spawn stranger python3 -uc 'import contextlib, signal, struct, sys; from socket import *
kind, _, _, _, name, *_ = sys.argv[1].replace("@", "\0").split()
kind = {"u_str": SOCK_STREAM, "u_seq": SOCK_SEQPACKET, "u_dgr": SOCK_DGRAM}[kind] | SOCK_NONBLOCK
tcp = create_connection((server := create_server(("127.0.0.1", 0))).getsockname())
tcp.send(bytes(1 << 24), MSG_DONTWAIT)
tcp.setsockopt(SOL_SOCKET, SO_LINGER, struct.pack("ii", 1, 3600))
for _ in range(int(sys.argv[2])):
    with contextlib.suppress(OSError), socket(AF_UNIX, kind) as s:
        s.connect(name), send_fds(s, [b"x"], [tcp.fileno()]), tcp.close()
print("done"), signal.pause()' "$(ss -xap | grep "@dmring/t.*pid=${pid[$1]},")" "$2"
	expect_output stranger '^done'
	kill_member CONT "$1"
}

about[strangers]='neither a lingering socket nor a full listen queue harms a keeper'
t_strangers() {
	new_ring
	keeper "$tmp/db" 'kept in'
	stranger keeper 1
	succeeds table put k v
	stranger keeper 5000
	hold
	reads_keeper holder || bad 'the holder keeps a private copy'
	succeeds table get k
}
