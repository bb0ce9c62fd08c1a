#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# ringctl host, key and ports, against a mock of ringd. Needs no module.

set -u
. "$(dirname "$0")/../../lib/ktap.sh"
export PATH=$root/ctl:$PATH TZ=UTC DMRING_RUN_DIR=$tmp

# mock_start COMMAND RESPONSE…: pairs of a command and its next response
mock_start() {
	cleanup
	while [ $# -gt 0 ]; do
		printf '%b\n' "$2" >>"$tmp/$1"
		shift 2
	done
	spawn mock "$here/mock" "$tmp"
	eventually 20 [ -S "$tmp/ringd.sock" ]
}

# requests: what the mock received, without the network namespace, which must be the current one
requests() { sed "s/\"netns\":$(stat -L -c %i /proc/self/ns/net),\?//; s/,}/}/" "$tmp/requests"; }

plan 6

hosts='{"ring":"fleet","node":1,"leader":1,"since":1700000000,"why":"host 2 is silent","waits":[],"hosts":[
{"node":1,"addr":"host-a:7700","state":"in"},{"node":2,"addr":"10.0.0.2:7700","state":"held","until":1700000100},
{"node":3,"addr":"e\\u001b[1mvil","state":"away"}]}'
hosts=${hosts//$'\n'/}
mock_start show "$hosts"
equal "as a table" "\
ring   node  addr           state      until
fleet  1     host-a:7700    in         -
fleet  2     10.0.0.2:7700  held-back  2023-11-14 22:15:00
fleet  3     e?[1mvil       away       -" "$(ringctl host show fleet)"
equal "requests" '{"do":"show","ring":"fleet"}' "$(requests)"
equal "as JSON" '[{"ring":"fleet","node":1,"addr":"host-a:7700","state":"in"},{"ring":"fleet","node":2,"addr":"10.0.0.2:7700","state":"held","until":1700000100},{"ring":"fleet","node":3,"addr":"e?[1mvil","state":"away"}]' \
	"$(ringctl -j host show fleet)"
verdict "host show"

mock_start remove '{}' remove '{"error":"host 3 is on the ring"}'
succeeds ringctl host remove fleet node 3
equal "requests" '{"do":"remove","ring":"fleet","node":3}' "$(requests)"
refused 1 '^ringctl: host 3 is on the ring$' ringctl host remove fleet node 3
refused 2 '"node" is missing' ringctl host remove fleet
verdict "host remove"

on='{"node":1,"hosts":[{"node":1,"state":"leaves"},{"node":2,"state":"in"}],"waits":["host 2 does not answer"]}'
off='{"node":1,"hosts":[{"node":1,"state":"out"},{"node":2,"state":"in"}]}'
no_functions='{"error":"ring fleet.run is not managed by ringd on this host"}'
mock_start drain '{}' show "$no_functions" show "$on" show "$on" show "$off"
succeeds ringctl host drain fleet
equal "requests" '{"do":"show","ring":"fleet.run"}
{"do":"drain","ring":"fleet"}
{"do":"show","ring":"fleet"}
{"do":"show","ring":"fleet"}
{"do":"show","ring":"fleet"}' "$(requests)"
mock_start drain '{}' show "$no_functions" show "$on"
out=$(ringctl host drain fleet node 1 timeout 2.1 2>&1)
equal "status after the timeout" 1 $?
matches "the reason once, then the error" \
	'^ringctl: host 2 does not answer#ringctl: timed out [^#]*host 1 [^#]*"fleet"[^#]*continues[^#]*$' "${out//$'\n'/#}"
verdict "host drain waits until the host is out"

mock_start show 'rubbish' show '[]' show "$(head -c 300000 /dev/zero | tr '\0' x)" show ''
refused 1 'ringd: Bad message' ringctl host show fleet
refused 1 'ringd: Bad message' ringctl host show fleet
refused 1 'ringd: Message too long' ringctl host show fleet
refused 1 'ringd: Connection timed out' ringctl host show fleet
jobs_stop
refused 1 "not running.*$tmp/ringd.sock" ringctl host show fleet
rm "$tmp/ringd.sock"
refused 1 "not running.*$tmp/ringd.sock" ringctl host show fleet
verdict "a missing or invalid response is reported"

key=$(ringctl key 2>&1)
matches "only the key when the output is redirected" '^[A-Za-z0-9+/]{43}=$' "$key"
[ "$key" != "$(ringctl key)" ] || bad "the same key twice"
matches "on a terminal" '/etc/dmring.key on each host' "$(script -qc 'ringctl key' /dev/null)"
(umask 022; ringctl key >"$tmp/key")
equal "mode of a new file" 600 "$(stat -c %a "$tmp/key")"
chmod 640 "$tmp/key"
ringctl key >>"$tmp/key"
equal "mode that the operator chose" 640 "$(stat -c %a "$tmp/key")"
verdict "key"

ports() { printf '%s\n' "${@:2}" | ringctl ports ${1:+"$1"} -; }
fleet=('ring fleet scope network key /k functions' 'ring local' 'ring config like fleet'
	'peer fleet node 1 addr no-such-name:7700' 'peer fleet node 2 addr [2001:db8::2]:7700')
shared="\
ring   protocol  port   interface  purpose     last_port
fleet  udp       7700   -          membership  -
fleet  udp       17700  -          tunnel      -
fleet  tcp       7700   dmr-*      links       -
fleet  tcp       27700  dmr-*      bypass      27763"
equal "a ring with functions" "$shared" "$(ports '' "${fleet[@]}")"
equal "other kinds of rings" 'udp dport 7700 accept comment "dmring membership"
tcp dport 7700 accept comment "dmring links"
tcp dport 27700-27763 accept comment "dmring bypass"
udp dport 61770 accept comment "dmring discovery"
iifname "wg0" udp dport 9 accept comment "dmring membership"
iifname "wg0" tcp dport 9 accept comment "dmring links"
iifname "wg0" tcp dport 27700-27763 accept comment "dmring bypass"
udp dport 60000 accept comment "dmring membership"
udp dport 50000 accept comment "dmring tunnel"
iifname "dmr-*" tcp dport 60000 accept comment "dmring links"
iifname "dmr-*" tcp dport 27700-27763 accept comment "dmring bypass"' "$(
	ports --nft 'ring a scope network insecure announce' 'ring b scope network dev wg0 listen [::]:9 join a' \
	'ring c scope network key /k join a:60000' | grep -v '^#')"
refused 1 'nftables cannot express' ports --nft 'ring b scope network dev a\b node 1 listen [::]:9'
refused 2 'unknown keyword' ports '' 'rung a'
verdict "ports"

finish
