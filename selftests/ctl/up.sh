#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# ringctl up and down: file encodings, errors, changes and rollback. Run it in a guest with the
# module loaded: it writes to /etc/hosts.

set -u
. "$(dirname "$0")/../lib/netns.sh"
# Needed for the \u escapes.
export LC_ALL=C.UTF-8
cd "$tmp" || exit

# says TEXT COMMAND…: the command succeeds, and prints exactly this report of its changes
says() {
	local got
	got=$("${@:2}" 2>&1) || bad "${*:2}: status $?"
	equal "${*:2}" "$1" "$got"
}

# not_applied FILE LINE PATTERN: "up" fails, names that line, and reports no change
not_applied() {
	ringctl up "$1" >out 2>errors
	equal "up $1: status and stdout" 1 "$?$(<out)"
	matches "up $1" "^ringctl: $1:$2: .*not applied" "$(<errors)"
	matches "up $1" "$3" "$(<errors)"
}

# shows WHAT TEXT: checks the existing rings and peers, as "NAME MODE" and "RING NODE ADDR"
shows() {
	equal "$1" "$2" "$({ ringctl ring show; ringctl peer show; } | sed -nE '
		s/^ring ([^ ]+) node ([0-9]+) addr ([^ ]+) .*/\1 \2 \3/p; t
		/^ring/{ s/^ring ([^ ]+) .*/\1/; h }
		/ mode /{ s/.* mode ([0-7]+).*/\1/; H; x; s/\n/ /p }')"
}

plan 5

cat > plain <<'CONF'
# Zwölf Boxkämpfer
ring fleet scope network node 1 listen 127.0.0.1:7701 insecure
peer fleet node 2 addr 127.0.0.2:7701	# the second one
ring świeca slots 16
CONF
all='ring fleet: added
peer 2 of ring fleet: added
ring świeca: added
dry run: no changes were applied'
says "$all" ringctl up -n plain
bom() { printf '%b' "$1"; iconv -f UTF-8 -t "$2" plain; }
bom '\xef\xbb\xbf' UTF-8 > utf8-mark
bom '\xff\xfe' UTF-16LE > utf16le-mark
bom '\xfe\xff' UTF-16BE > utf16be-mark
bom '' UTF-16LE > utf16le
bom '' UTF-16BE > utf16be
bom '\xff\xfe\x00\x00' UTF-32LE > utf32le-mark
bom '' UTF-32BE > utf32be
sed 's/$/\r/' plain > crlf
tr '\n' '\r' < plain > cr
head -c -1 plain > no-last-newline
sed 's/ / \t /g' plain > blank-tabs
sed 's/^ring fleet /Ring fleet /; s/scope network/Scope NETWORK/; s/^peer/PEER/; s/insecure/Insecure/' plain > letters
{ sed 1d plain; printf '# Zw\xf6lf Boxk\xe4mpfer, \x93quoted\x94'; } > latin1-comment
{ head -n 2 plain; printf '\xef\xbb\xbf'; tail -n 2 plain; } > put-together
for blank in '\u00a0' '\u2003' '\u3000' '\u202f'; do
	# shellcheck disable=SC2059 # it is a format
	sed "s/ /$(printf "$blank")/g" plain > "blanks-${blank#??}"
done
for file in utf* crlf cr no-last-newline blank-tabs letters latin1-comment put-together blanks-*; do
	says "$all" ringctl up -n "$file"
done
for file in plain utf16le-mark blanks-00a0; do
	says "" ringctl up --configured "$file"
done
printf '# only a comment\n\n' | iconv -f UTF-8 -t UTF-16 > comments
refused 1 '^$' ringctl up --configured comments
refused 1 '^$' ringctl up --configured - <<<$'# ring probe\n'
says "$all" sh -c 'ringctl up -n - < utf16le'
shows "rings after dry runs" ""
verdict "every common encoding, line ending and kind of space is accepted"

# odd TEXT PATTERN: checks the error for a file whose second line is TEXT
odd() {
	printf '# a file\n%b\nring last\n' "$1" > odd
	refused 2 "^ringctl: odd:2: .*$2" ringctl up -n odd
}
odd 'ring fle\u200bet' '"fle.et".*invisible.*U\+200B'
odd 'ring fle\ufeffet' '"fle.et".*invisible.*U\+FEFF'
odd 'ring “fleet”' '"“fleet”".*typographic quote.*U\+201C'
odd 'ring fleet proxy–timeout 100' '"proxy–timeout".*typographic dash.*U\+2013.*"-"'
LC_ALL=C odd 'ring zw\xf6lf' '"zw.lf".*invalid UTF-8'
odd '\x1b[1mring one' '"[?].1mring".*invisible.*U\+001B'
odd "ring one $(seq -s ' ' 70)" 'more than 64 words'
odd 'ring three slots' '"slots" needs a value'
odd 'rang three' 'unknown keyword "rang".*ring, peer, reserve, group, table or end'
printf 'ring one\nring t\0wo\n' > nul
refused 1 '^ringctl: nul:2: .*NUL byte' ringctl up -n nul
printf 'ring one\n# two\rring two\n' > mixed
refused 1 '^ringctl: mixed:2: .*carriage return' ringctl up -n mixed
printf '\xff\xfer\0i\0n\0g\0 \0a\0\n\0\0\xdc' > broken-utf16
refused 1 '^ringctl: broken-utf16:2: invalid UTF-16LE' ringctl up -n broken-utf16
truncate -s 2M large
refused 1 'large: .*larger than 1048576 bytes' ringctl up -n large
refused 1 ' [.]: Is a directory' ringctl up .

# --- errors that involve several lines ---

network='scope network node 1 listen 127.0.0.1:7701 insecure'
mistake() {	# LINE PATTERN TEXT
	printf "%b\n" "$3" > mistake
	not_applied mistake "$1" "$2"
}
mistake 3 'ring "a" is already defined in line 1' 'ring a\nring b\nring a slots 3'
mistake 1 'node 1 is this host' "peer a node 1 addr 127.0.0.2:1\nring a $network"
mistake 2 'peer 2 .*own address' "ring a $network\npeer a node 2 addr 127.0.0.1:7701"
two="ring a $network\npeer a node 2 addr 127.0.0.2:1"
mistake 3 'node 2 is already defined in line 2' "$two\npeer a node 2 addr 127.0.0.3:1"
mistake 3 'node 2 in line 2 .*this address' "$two\npeer a node 3 addr 127.0.0.2:1"
mistake 2 'ring "b" .*does not exist' "ring a $network\npeer b node 2 addr 127.0.0.2:1"
shows "no invalid file has created a ring" ""
verdict "the error names the file, the line and the fault"

# --- applying changes to the file ---

cat > conf <<CONF
ring fleet $network mode 0660
peer fleet node 2 addr 127.0.0.2:7701
peer fleet node 3 addr 127.0.0.3:7701
ring cache slots 16
end
CONF
says "ring fleet: added
peer 2 of ring fleet: added
peer 3 of ring fleet: added
ring cache: added" ringctl up conf
says "nothing to change" ringctl up conf
# Another path to the same file changes nothing.
says "nothing to change" ringctl up "../${tmp##*/}/conf"
incarnation() { ringctl ring show fleet | grep -o 'incarnation [0-9a-f]*'; }
was=$(incarnation)
sed -i 's/mode 0660/slow evict 500 rotate 60/; s/127.0.0.2:7701/127.0.0.9:7702/; /node 3/d
	s/cache slots 16/cache slots 16 owner 65534 mode 0604/' conf
changes='ring fleet: slow evict 1000 → 500, mode 0660 → 0600, rotate never → 60
peer 3 of ring fleet: deleted
peer 2 of ring fleet: address 127.0.0.2:7701 → 127.0.0.9:7702
ring cache: owner 0 → 65534, mode 0600 → 0604'
says "$changes
dry run: no changes were applied" ringctl up --dry-run conf
shows "a dry run changes nothing" "fleet 0660
cache 0600
fleet 2 127.0.0.2:7701
fleet 3 127.0.0.3:7701"
says "$changes" ringctl up conf
shows "the changes are applied" "fleet 0600
cache 0604
fleet 2 127.0.0.9:7702"
equal "the ring keeps its incarnation" "${was:-known}" "$(incarnation)"

# Peer 3 takes the old address of peer 2, and a new peer takes that of peer 3.
printf 'ring moves %s\npeer moves node 2 addr 127.0.0.2:1\npeer moves node 3 addr 127.0.0.3:1\n' "${network/7701/7711}" > moves
ringctl up moves > out
sed -i 's/127.0.0.2:1/127.0.0.4:1/; s/127.0.0.3:1/127.0.0.2:1/; $a peer moves node 4 addr 127.0.0.3:1' moves
# A peer takes over an address.
says "peer 2 of ring moves: address 127.0.0.2:1 → 127.0.0.4:1
peer 3 of ring moves: address 127.0.0.3:1 → 127.0.0.2:1
peer 4 of ring moves: added" ringctl up moves
sed -i 's/127.0.0.2:1/127.0.0.9:1/; s/127.0.0.3:1/127.0.0.2:1/; s/127.0.0.9:1/127.0.0.3:1/' moves
# Two peers swap addresses.
says "peer 3 of ring moves: address 127.0.0.2:1 → 127.0.0.3:1
peer 4 of ring moves: address 127.0.0.3:1 → 127.0.0.2:1" ringctl up moves
sed -i 's/127.0.0.2:1/127.0.0.9:1/; s/127.0.0.3:1/127.0.0.2:1/; s/127.0.0.9:1/127.0.0.3:1/; $a ring bad slots 5000' moves
not_applied moves 5 '"slots".*5000'
equal "the peers are rolled back" "moves 2 127.0.0.4:1
moves 3 127.0.0.3:1
moves 4 127.0.0.2:1" "$(ringctl peer show moves | sed -nE 's/^ring ([^ ]+) node ([0-9]+) addr ([^ ]+) .*/\1 \2 \3/p' | sort)"
ringctl ring del moves

# Each release has its own directory, and a symbolic link points to the latest.
mkdir first second
echo "ring released" > first/rings && echo "ring released mode 0640" > second/rings
ln -s first latest
ringctl up "$tmp/latest/rings" > out
ln -sfn second latest
says "ring released: mode 0600 → 0640" ringctl up "$tmp/latest/rings"
ringctl ring del released

cp conf before
sed -i 's/slots 16/slots 8 order total/; s/mode 0604/mode 0666/; s/rotate 60/rotate 70/' conf
not_applied conf 3 '"cache".*order fifo → total, slots 16 → 8.*"ringctl ring del cache"'
cp before conf
says "nothing to change" ringctl up conf

line="ring net scope network node 1 listen 127.0.0.1:5200 insecure"
echo "$line" > net && ringctl up net > out && echo "$line coordinated identify" > net
not_applied net 1 '"net".*flags insecure → identify insecure coordinated.*"ringctl ring del net"'
ringctl ring del net

ringctl ring add hand
ringctl peer add fleet node 7 addr 127.0.0.7:7701
sed -i 's/fleet/navy/; /cache/d' conf
# A renamed ring reuses its port.
says "ring fleet: deleted
ring navy: added
peer 2 of ring navy: added
ring cache: deleted" ringctl up conf
shows "a ring created by hand stays" "hand 0600
navy 0600
navy 2 127.0.0.9:7702"
ringctl peer add navy node 7 addr 127.0.0.7:7701
# A peer added by hand stays.
says "nothing to change" ringctl up conf
sed -i '$i ring hand mode 0640' conf
# The file takes over a ring that it names.
says "ring hand: mode 0600 → 0640, file none → $tmp/conf" ringctl up conf

# a rejected step after changes, deletions and additions
cp conf before
sed -i 's/navy/fleet/; s/0640/0644/; s/^ring hand.*/&\nring more\nring bad slots 5000/' conf
not_applied conf 5 '"slots".*5000'
sed -i '/bad/d; s/^ring fleet.*/& max 2M/' conf
not_applied conf 1 '"max".*2097152'
shows "everything is rolled back" "hand 0640
navy 0600
navy 2 127.0.0.9:7702
navy 7 127.0.0.7:7701"
cp before conf
says "nothing to change" ringctl up conf

# Only the cuts after the last entry leave a file that can be applied, and it changes nothing.
sed -i '$i reserve hand shop user 33' conf
succeeds ringctl up conf
cp conf before
for ((size = $(stat -c %s before) - 1; size >= 0; size--)); do
	head -c $size before > conf
	! ringctl up -n conf > out 2> errors || equal "the first $size bytes" "nothing to change" "$(<out)"
done
refused 1 'conf no longer has "ring .*truncated.*add the line "end"' ringctl up conf
sed '/^reserve/,$d' before > conf
refused 1 'conf no longer has "reserve hand shop user 33"' ringctl up conf
{ sed '$d; /^ring hand/d' before; printf 'ring hand mode 06'; } > conf
refused 1 'conf ends in the middle of a line.*add a newline' ringctl up conf
cp before conf
says "nothing to change" ringctl up conf

sed -i '$i reserve hand shop.orders.v1.OrderService.Create user 33' conf
succeeds ringctl up conf
matches "a long name" 'shop.orders~bPezMAUA~ice.Create' "$(ringctl service reserved hand)"
says "nothing to change" ringctl up conf

echo "ring by-pipe" | ringctl up - > out
# Rings from stdin stay.
says "ring other: added" sh -c 'echo ring other | ringctl up -'
verdict "a changed file is applied in place, or not at all"

echo 'rang one' > conf
says $'ring navy: deleted\nring hand: deleted' eval 'ringctl down conf 2>errors'
matches "down with a syntax error" 'conf:1: unknown keyword "rang"' "$(<errors)"
echo "ring one" > conf
ringctl up conf > out
rm conf
says 'ring one: deleted' eval 'ringctl down conf 2>errors'
matches "down with a deleted file" 'conf: No such file' "$(<errors)"
refused 1 'conf: No such file' ringctl down conf
printf 'ring by-pipe\nring other\nring never-made\npeer never-made node 2 addr no-such-host:1\n' > named
says "ring other: deleted
ring by-pipe: deleted" ringctl down named
says "nothing to change" ringctl down named
shows "nothing is left" ""
verdict "down deletes the rings that a file has created or names"

# --- host names, and addresses that appear late at boot ---

unlock_hosts_file
cp /etc/hosts hosts
cat >> /etc/hosts <<'HOSTS'
192.0.2.7 Host-A
2001:db8::7 host-a
192.0.2.8 many
192.0.2.9 many
127.0.1.1 own-name
HOSTS
echo "ring fleet $network" > conf
ringctl up conf > out
for words in "host-a:7700 192.0.2.7:7700" "HOST-A:7700 192.0.2.7:7700" \
		"[host-a]:7700 [2001:db8::7]:7700" "localhost:7700 127.0.0.1:7700"; do
	says "" ringctl peer add fleet node 2 addr "${words% *}"
	shows "${words% *} resolves to ${words#* }" "fleet 0600
fleet 2 ${words#* }"
	ringctl peer del fleet node 2
done
refused 2 '"addr".*"many" has several addresses' ringctl peer add fleet node 2 addr many:7700
refused 2 '"addr".*"own-name" resolves to 127.0.1.1.*/etc/hosts' ringctl peer add fleet node 2 addr own-name:7700
rings_delete

cat > conf <<'CONF'
ring late scope network node 1 listen 192.0.2.1:7700 insecure
peer late node 2 addr late-name:7700
CONF
spawn up ringctl up conf
expect_output up 'conf:2: late-name: '
echo "192.0.2.2 late-name" >> /etc/hosts
expect_output up 'conf:1: 192.0.2.1: .*does not have the address'
ip addr add 192.0.2.1/24 dev lo
ended up
equal "when the name and the address exist" $'ring late: added\npeer 2 of ring late: added' "$(grep -v retrying up)"
rings_delete
ip addr del 192.0.2.1/24 dev lo
cat hosts > /etc/hosts
verdict "names are resolved; up waits for a name and for an address"
finish
