#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Who may offer a service name, as an administrator configures it and users see it. KTAP.
#
#   dmring.conf --> ringctl up, or ringd --> ring "r" <-- ringctl serve, ringapp
#                   ringctl service ------->              as www-data and as nobody

set -u
. "$(dirname "$0")/../lib/ktap.sh"
# Other users may not be able to reach the tree.
cp -L "$root"/{ctl/ringctl,services/ringd/ringd,services/ringapp/ringapp} "$tmp"
chmod 755 "$tmp"
PATH=$tmp:$PATH
cd "$tmp" || exit

www=(setpriv --reuid=33 --regid=33 --clear-groups)

reserved() { ringctl service reserved r | awk 'NR > 1 { print $2, $3, $4 }' | paste -sd,; }
host_user() { ringctl -j member show r | grep -oE '"uid":[0-9]+[^}]*"@host-1"' | grep -oE '^[^,]*' | cut -d: -f2; }
# denied PATTERN SERVICE: nobody cannot offer it
denied() { refused 1 "$1" "${as_nobody[@]}" ringctl recv r service "$2" timeout 1; }

needs_users || skip_all
plan 7

must ringctl ring add r mode 0662
denied '"shop/".*needs read permission' shop/
spawn server ringctl serve r service upper tr a-z A-Z
eventually 30 output_has '^r +upper ' ringctl service show r
equal "the reply" HELLO "$("${as_nobody[@]}" ringctl call r service upper timeout 30 <<<hello)"
stops server
verdict "write-only: may call, but not serve"

must ringctl ring set r mode 0666
spawn stranger "${as_nobody[@]}" ringctl recv r service shop/ timeout 10
eventually 30 output_has '^r +shop/ ' ringctl service show r
succeeds ringctl service reserve r shop user www-data user 1001
exits 1 stranger
matches "the stranger" "evicted.*reserved" "$(<stranger)"
denied '"shop".*reserved for another user' shop
succeeds ringctl service reserve r shop user www-data
equal "JSON" '[{"ring":"r","service":"shop","user":33,"source":"ringctl"}]' \
	"$("${as_nobody[@]}" ringctl -j service reserved)"
refused 1 'CAP_NET_ADMIN|only root and the user who runs dmring-host' "${as_nobody[@]}" ringctl service release r shop
succeeds ringctl service release r shop
refused 1 '"shop" is not reserved' ringctl service release r shop
ringctl ring del r
verdict "ringctl: reserve, show and release"

printf '%s\n' 'reserve r shop user www-data' 'ring r mode 0666' 'reserve r db.* user 7 user 8' >conf
equal "up" "ring r: added
service db.* of ring r: reserved for user 7
service db.* of ring r: reserved for user 8
service shop of ring r: reserved for user 33" "$(ringctl up conf 2>&1)"
denied "reserved for another user" db.main
equal "up again" "nothing to change" "$(ringctl up conf 2>&1)"
succeeds ringctl service reserve r mine user 9
printf '%s\n' 'ring r mode 0666' 'reserve r shop user nobody' end >conf
matches "up" "^service shop of ring r: no longer reserved for user 33" "$(ringctl up conf)"
equal "changed" "mine 9 ringctl,shop 65534 file" "$(reserved)"
refused 1 "reserved in another way" ringctl service release r shop
printf '%s\n' 'ring r mode 0666' 'ring bad log 3' end >conf
refused 1 "not applied" ringctl up conf
equal "rolled back" "mine 9 ringctl,shop 65534 file" "$(reserved)"
ringctl ring del r
verdict "up: applies, changes and rolls back reservations"

invalid() { refused "$1" "^ringctl: -?[^:]*:2: .*$2" ringctl up - <<<$'ring r\n'"$3"; }
invalid 1 'ring "typo" of this reservation is not in the file' 'reserve typo shop user 1'
invalid 2 'user "no-such-user" does not exist' 'reserve r shop user no-such-user'
invalid 2 '"user" is missing' 'reserve r shop'
invalid 2 'only at the end' 'reserve r *.api user 1'
equal "rings" "[]" "$(ringctl -j ring show)"
verdict "up: rejects invalid reservations"

# The events show the order of the steps: the mode is set only if the reservations succeed.
ringctl ring add marker
spawn events ringctl -j monitor
has_event() { ringctl ring set marker mode 0600 && has_line "$1" <events; }
eventually 30 has_event marker
printf '%s\n' 'ring r mode 0666' 'reserve r shop user 4294967295' >conf
refused 1 "unknown in this user namespace" ringctl up conf
eventually 30 has_event '"r","event":"ring-del"'
equal "steps" "ring-add,ring-del" "$(grep -oP '"r","event":"\K[^"]*' events | paste -sd,)"
printf '%s\n' 'ring r mode 0666' 'reserve r shop user 33' >conf
succeeds ringctl up conf
eventually 30 has_event '"r","event":"ring-set"'
matches "mode" '"mode":"0666"' "$(ringctl -j ring show r)"
stops events
ringctl ring del marker
ringctl ring del r
verdict "up: a new ring admits users only after its reservations"

spawn journal ringd -c "$tmp/conf" -d "$tmp/state"
eventually 30 output_is "shop 33 file" reserved
printf '%s\n' 'ring r mode 0666' 'reserve r cart user 33' end >conf
kill_member HUP journal
eventually 30 output_is "cart 33 file" reserved
denied "reserved for another user" cart/
stops journal
ringctl ring del r
verdict "ringd: applies reservations at start and on reload"

must ringctl ring add r scope network node 1 listen 0.0.0.0:7000 insecure mode 0666
spawn first "${www[@]}" ringapp ring r listen 127.0.0.1:7781
eventually 60 output_is 33 host_user
denied "in use by another user" @host-1
denied "reserved for another host" @host-2
spawn second "${as_nobody[@]}" ringapp ring r listen 127.0.0.1:7782
eventually 60 output_has '"uid":65534' ringctl -j member show r
equal "the user who serves the name" 33 "$(host_user)"
stops first
eventually 60 output_is 65534 host_user
lacks "the second gateway" denied "$(<second)"
stops second
ringctl ring del r
verdict "ringapp: one user at a time serves the host's name"

finish
