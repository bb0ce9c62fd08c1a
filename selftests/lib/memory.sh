# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
#
# Helpers that compare the module's kernel memory use before and after a test.

# Tolerance between two measurements (KiB). 100 slots use 4,400 KiB of vmalloc. The kernel
# detects a single leaked member: it warns when the slab cache is destroyed, and a warning
# fails the run.
vmalloc_noise=512
slab_noise=96
free_noise=8192	# for the total free memory
# KASAN quarantines up to 1/32 of memory after it is freed; kmemleak finds leaks on that kernel.
if grep -qsw kasan_report /proc/kallsyms; then
	slab_noise=2048
	free_noise=$((free_noise + $(awk '/^MemTotal:/ { print int($2 / 32) }' /proc/meminfo)))
fi

# Lets RCU and workqueues finish, and shrinks the caches.
settle() {
	local cache
	for _ in 1 2; do
		sync
		echo 3 >/proc/sys/vm/drop_caches
		for cache in /sys/kernel/slab/kmalloc-* /sys/kernel/slab/dmring*; do
			echo 1 >"$cache/shrink"
		done
		sleep 1
	done 2>/dev/null
}

# Prints KiB of vmalloc, KiB of active kmalloc objects, and the number of dmring's kernel threads.
measure() {
	settle
	awk '
	/^VmallocUsed:/ { vmalloc = $2 }
	/^(kmalloc-|dmring)/ && $1 !~ /rcl/ { slab += $2 * $4 }
	END { printf "%d %d ", vmalloc, slab / 1024 }' /proc/meminfo /proc/slabinfo
	grep -l '^dmring' /proc/[0-9]*/comm 2>/dev/null | wc -l
}

# Free or reclaimable memory in KiB. MemFree omits the per-CPU page lists (zoneinfo: count),
# which vary by tens of MiB.
free_kb() {
	settle
	awk '
	/^MemFree:/ { f = $2 }
	/^(Cached|Buffers|SReclaimable):/ { f += $2 }
	/^ +count:/ { f += 4 * $2 }
	END { print f }' /proc/meminfo /proc/zoneinfo
}

# compare BEFORE AFTER: tests that the second measurement exceeds the first by at most the tolerance
compare() {
	local v0 s0 t0 v1 s1 t1
	read -r v0 s0 t0 <<<"$1"
	read -r v1 s1 t1 <<<"$2"
	echo "# vmalloc $v0 -> $v1 KiB, kmalloc $s0 -> $s1 KiB, threads $t0 -> $t1"
	[ $((v1 - v0)) -le $vmalloc_noise ] && [ $((s1 - s0)) -le $slab_noise ] && [ "$t1" = "$t0" ]
}

# comes_back BEFORE: waits until memory use returns to BEFORE. Per-CPU slabs count as in use,
# and a stalled CPU delays RCU.
comes_back() {
	local tries said
	for ((tries = 0; tries < 20; tries++)); do
		said=$(compare "$1" "$(measure)") && break
	done
	echo "$said"
	[ $tries -lt 20 ]
}

# Prints the name and size (KiB) of each slab cache, to identify those that grew.
caches() { awk 'NR > 2 { printf "%s %d\n", $1, $2 * $4 / 1024 }' /proc/slabinfo | sort; }

# caches_grown BEFORE AFTER: compares two outputs of caches(), and prints the caches that grew most
caches_grown() {
	join "$1" "$2" | awk '$3 - $2 >= 8 { printf "%d %s +%d KiB\n", $3 - $2, $1, $3 - $2 }' |
		sort -rn | head -n 8 | cut -d' ' -f2- | tr '\n' ' '
}
