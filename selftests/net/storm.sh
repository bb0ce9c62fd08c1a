#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Stress test that kills members at random. No accepted message may be lost, duplicated,
# reordered or corrupted, no other message may appear, and each term must have one proxy.
#
#      host 1            host 2            host 3
#   +-----------+     +-----------+     +-----------+
#   | 2 survive |---->| 2 survive |---->| 2 survive |---.
#   | 6 workers |     | 6 workers |     | 6 workers |   |
#   +-----------+     +-----------+     +-----------+   |
#     ^  killed at random and started again, one in     |
#     '--three of them the proxy of its host------------'
#
#   storm.sh [KILLS [SEED]]     KILLS defaults to DMRING_KILLS, or 600
#
# See workload/storm.c. The checker is first tested with one injected fault of each kind.
# The ring uses "slow block", so no reader is evicted. Each reader must see every message,
# even if a busy guest does not schedule it for a second.

. "$(dirname "$0")/../lib/netns.sh"
. "$here/../lib/memory.sh"
. "$here/load.sh"
kills=${1:-${DMRING_KILLS:-600}}
seed=${2:-${DMRING_SEED:-$RANDOM$RANDOM}}
plan 12

# Under emulation, a live host may be silent for a long time.
up() { ring_up storm 3 log 1M slow block dead 1000 rotate 1; }

# planted KIND COUNTS [PHRASE]: the stress test must fail, and count only the injected fault
planted() {
	spawn planted "$workload" storm -c 20 -r "$seed" -t 20 --plant "$1" storm
	exits 1 planted
	matches "$1" "$2" "$(result planted)"
	matches "$1" "${3:-.}" "$(<"$tmp/planted")"
	verdict "the stress test detects an injected fault: $1"
}

note "seed $seed, $kills kills"
must hosts_start 3
must up
verdict "three hosts form a ring"
planted lost 'lost 1 doubled 0 reordered 0 damaged 0 foreign 0 faults 0'
planted doubled 'lost 0 doubled 1 reordered 0 damaged 0 foreign 0 faults 0'
planted reordered 'lost 0 doubled 0 reordered 1 damaged 0 foreign 0 faults 0'
planted damaged 'lost 1 doubled 0 reordered 0 damaged 1 foreign 0 faults 0'
planted tail 'lost 6 doubled 0 reordered 0 damaged 0 foreign 0 faults 0'
planted proxies 'lost 0 doubled 0 reordered 0 damaged 0 foreign 0 faults [1-9]' 'are both proxy'
planted office 'lost 0 doubled 0 reordered 0 damaged 0 foreign 0 faults [1-9]' 'claim to be proxy'

must ring_down storm 3
on_daemon || { before=$(measure); caches >"$tmp/before"; }
must up
"$workload" storm -c "$kills" -r "$seed" storm | tee "$tmp/storm" | sed -u 's/^/# /'
equal status 0 "${PIPESTATUS[0]}"
matches storm "kills $kills .* lost 0 doubled 0 reordered 0 damaged 0 foreign 0 faults 0" "$(result storm)"
proxies=$(number_after proxies storm)
# On average, a third of the killed members are proxies.
[ "${proxies:-0}" -ge $((kills / 5)) ] || bad "only ${proxies:-none} of $kills killed members were proxies"
verdict "$kills kills: nothing is lost, duplicated, reordered or corrupted; one proxy per term"
none_counted storm link_errors
none_counted storm evicted
verdict "no protocol errors and no evictions"

must ring_down storm 3
if needs_guest "the kernel's memory statistics"; then
	comes_back "$before" >"$tmp/memory" || bad "memory or threads were leaked"
	cat "$tmp/memory"
	caches >"$tmp/after"
	note "caches that grew: $(caches_grown "$tmp/before" "$tmp/after")"
fi
verdict "no memory or threads are leaked"
hosts_stop
eventually 10 unused
on_daemon || eventually 10 rmmod dmring
verdict "the module unloads"
finish
