#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Tests of "ringctl init": its files, its errors, and the next steps that it prints. Runs on dmring-host.

set -u
. "$(dirname "$0")/../lib/netns.sh"
PATH=$root/host:$root/services/ringd:$PATH
dir=$tmp/etc conf=$tmp/etc/dmring.conf key=$tmp/etc/dmring.key

init() { DMRING_HOST=$tmp/none ringctl init "$@" dir "$dir"; }
settings() { grep '^[^#]' "$conf"; }

about[files]='the files have the recommended options, each form of host, and safe modes'
t_files() {
	mkdir "$dir"
	(umask 0 && env -C "$dir" ringctl init r a.invalid 192.0.2.1:9 2001:DB8:0::1 '[::1]:8' group root) >"$tmp/out"
	equal settings "ring r key $key slow-host exclude lag 3s encrypt tls group root mode 0660
peer r node 1 addr a.invalid
peer r node 2 addr 192.0.2.1:9
peer r node 3 addr [2001:db8::1]
peer r node 4 addr [::1]:8" "$(settings)"
	equal modes '600 644' "$(stat -c %a "$key" "$conf" | xargs)"
	equal 'bytes of the key' 32 "$(base64 -d "$key" | wc -c)"
	matches quorum '3 of its 4 hosts' "$(<"$tmp/out")"

	refused 0 'One host is its own quorum' ringctl init r a dir "$tmp/1"
	refused 0 'quorum needs both' ringctl init r a b dir "$tmp/2"
	refused 0 '"node ID"' ringctl init r a:1 a:2 dir "$tmp/3"
	refused 0 "recv 'a;b'" ringctl init 'a;b' a dir "$tmp/4"
	refused 1 differ cmp "$key" "$tmp/1/dmring.key"

	mkdir -m 777 "$tmp/open"
	refused 0 'warning.*chmod go-w' ringctl init r a dir "$tmp/open"
}

# chosen DEVICE MODULE COMMAND…: prints the encryption that COMMAND chooses on a machine with this
# device and this installed module
chosen() {
	rm -rf "$dir"
	mkdir -p "$tmp/$2/modules/$(uname -r)"
	echo "updates/dkms/$2.ko.xz:" >"$tmp/$2/modules/$(uname -r)/modules.dep"

	unshare --mount sh -c "mount -t overlay -o lowerdir=$tmp/$2:/lib lib /lib &&
		mount -t tmpfs dev /dev && : >/dev/$1 && env -u DMRING_HOST ${*:3} dir $dir" >"$tmp/out" || return
	settings | grep -ow tls || echo wireguard
}

about[encryption]='the ring gets TLS, unless root would use the module'
t_encryption() {
	equal 'no module' tls "$(chosen other other ringctl init r a)"
	equal loaded wireguard "$(chosen dmring other ringctl init r a)"
	equal installed wireguard "$(chosen other dmring ringctl init r a)"
	equal 'a daemon' tls "$(chosen dmring dmring DMRING_HOST=@none ringctl init r a)"
	equal 'a user' tls "$(chosen dmring dmring unshare --map-user=1000 ringctl init r a)"

	equal 'on request' tls "$(chosen dmring dmring ringctl init r a encrypt tls)"
	equal 'on request' wireguard "$(chosen other other ringctl init r a encrypt wireguard)"
	refused 2 'neither tls nor wireguard' init r a encrypt none
}

about[layers]='the lines for a table and for functions are valid when uncommented'
t_layers() {
	local name
	for name in fleet config; do
		succeeds init $name 192.0.2.{1,2,3}
		sed -i -E '/^ring/d; s/^#(ring|table)/\1/' "$conf"
		equal 'the lines' 3 "$(settings | grep -cE ' (like|keep|functions)')"
		refused 0 7700 ringctl ports "$conf"
		rm -r "$dir"
	done
}

about[invalid]='invalid arguments are named, and create nothing'
t_invalid() {
	local word
	for word in '' 'a b' $'a\nb' $'a\xc2\xa0b' a/b '#a' a.run -x 192.0.2.1 "$(printf %032d 0)"; do
		refused 2 'ring name|" has ' init "$word" a
	done
	for word in '' 'a b' $'a\nb' a,b a..b me@a -x a: a:0 a:65536 1.2.3 1::2::3 0.0.0.0 :: "a$(printf %0300d 0)"; do
		refused 2 'host|HOST|" has ' init r "$word"
	done
	refused 2 '"insecure" is a ring option' init r a b c insecure
	refused 2 '"quorum" is a ring option' init r a b c quorum dynamic
	refused 2 'hosts are missing' init r
	refused 2 twice init r a b A:7700
	refused 2 twice init r ::1 '[0::1]:7700'
	refused 2 'at most 128' init r h{1..129}
	refused 2 'does not exist' init r a group no-such-group
	refused 2 'invalid directory' ringctl init r a dir "$tmp/a b"
	equal files '' "$(ls "$tmp")"
	succeeds init r h{1..128}
}

about[existing]='an existing file or link stays as it is, and gets no partner'
t_existing() {
	local file
	mkdir "$dir"
	for file in "$key" "$conf"; do
		echo '# mine' >"$file"
		refused 1 "$file: it already exists" init r a
		equal contents '# mine' "$(cat "$dir"/*)"

		ln -sf "$dir/target" "$file"
		refused 1 "$file: it already exists" init r a
		equal files "${file##*/}" "$(ls "$dir")"
		rm "$file"
	done
}

about[packaged]="the Debian package's file is extended, unless it was edited"
t_packaged() {
	local packaged=$root/debian/dmring.conf
	mkdir "$dir"
	tr a b <"$packaged" >"$conf"
	refused 1 'already exists' init r a

	cp "$packaged" "$conf"
	succeeds init r a
	succeeds cmp -n "$(wc -c <"$packaged")" "$packaged" "$conf"
	matches settings '^peer r node 1 addr a$' "$(settings)"
}

about[full_disk]='a full disk leaves nothing half-written'
t_full_disk() {
	small_disk "$dir" 8k
	refused 1 'dmring.conf: No space' init r long-host-name-{1..128}
	equal files '' "$(ls "$dir")"

	cp "$root/debian/dmring.conf" "$conf"
	refused 1 'dmring.conf: No space' init r long-host-name-{1..128}
	equal files dmring.conf "$(ls "$dir")"
	succeeds cmp "$root/debian/dmring.conf" "$conf"
}

# step PATTERN: the printed command that matches
step() { sed -n "/$1/s/^     //p" "$tmp/steps"; }

# follow_steps HOST COMMAND: the hosts share a disk here, so each gets its own state directory
follow_steps() {
	local shell
	read -ra shell < <(step dmring-host)
	spawn "host$1" on "$1" "${shell[@]}" sh -c "$(step 'ringd -c' | sed "s/dmring.state/state$1/")
		$(step 'ring wait') && until [ -e $tmp/done ]; do $2; sleep 0.2; done; kill \$!; wait"
}

about[steps]='the printed steps get a message across three hosts'
t_steps() {
	must hosts_start 3
	init fleet "$(address 1)" "$(address 2)" "$(address 3)" >"$tmp/steps"
	succeeds sh -c "$(step ports)"

	follow_steps 1 "$(step send)"
	follow_steps 2 "$(step recv) timeout 2"
	follow_steps 3 "$(step recv) timeout 2"
	expect_output host2 '^hello$'
	expect_output host3 '^hello$'

	touch "$tmp/done"
	ended host1 host2 host3
}

run_cases "$@"
