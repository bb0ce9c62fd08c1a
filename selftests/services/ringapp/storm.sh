#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
#   storm.sh REQUESTS
#
# Stress test: HTTP requests while an application is killed every 200 ms. Run it in a guest that
# counts instructions, where 200 ms is the same amount of work however busy the machine is.
#
#   16 clients --> gateway, manager --> tiny-app (host 1) == two managers --> tiny-app (host 2)

set -u
. "$(dirname "$0")/../../lib/netns.sh"
PATH=$here:$root/services/ringapp:$PATH
total=$1 clients=(client{0..15})

# The application on host 1 gets all requests while it is up, so it is killed most often.
killer() {
	local port victim
	while :; do
		for port in 9001 9002 9001 9003; do
			nap 0.2
			read -r victim <"/run/$port.pid" && : >"/run/$port.pid" && kill -KILL "$victim"
		done
	done
}

manager() {	# HOST PORT
	member "$1" "manager$2" ringapp fleet offer storm at "http://127.0.0.1:$2" -- tiny-app "$2"
	must until_true 60 grep -q serving "$tmp/manager$2"
}

check_responses() {
	awk -v total="$total" '
	FILENAME == "/run/posts" { twice += runs[$2]++; next }
	{ count[$1 " " $3]++; all++ }
	$3 == 200 && ($4 != $1 || $5 != $2) || $3 != 200 && !/ 50[234] service "storm": ./ ||
	$1 == "POST" && ($3 == 200 && !runs[$2] || $3 == 503 && runs[$2]) { wrong++; print "# " $0 }
	END {
		for (kind in count)
			print "# " kind ": " count[kind]
		printf "# %d responses, %d wrong, %d POSTs ran twice\n", all, wrong, twice
		exit all != total || wrong || twice || count["GET 200"] < 0.999 * total * 4 / 5
	}' /run/posts "$tmp"/client*
}

plan 1
must hosts_start 2
must ring_up fleet 2 dead 30000
member 1 gateway ringapp fleet
manager 1 9001
manager 2 9002
manager 2 9003
must until_true 60 grep -q 'is at' "$tmp/gateway"
for i in "${!clients[@]}"; do
	member 1 "client$i" tiny-client "$i" ${#clients[@]} "$total"
done
killer &
ended "${clients[@]}"
kills=$(cat "$tmp"/manager* | grep -c 'signal 9') || bad "no application was killed"
note "$kills kills"
jobs_stop
check_responses || bad "see above"
verdict "every response is correct or explains its error, and GETs succeed"
finish
