#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Mutation test: plants one fault at a time in a copy of the sources. COMMAND must then fail.
#
#   mutants.sh LIST COMMAND…   builds and tests each mutant of LIST, a path below selftests
#   mutants.sh                 only checks that all mutants of all lists still apply
#
# The first line of a list is "VARIABLE=FOLDER": the sources to mutate, and the variable that tells
# the Makefile beside the list where their copy is. That Makefile builds into OUT, where COMMAND
# runs. Each other line is "FILE|SED EXPRESSION|DESCRIPTION".
#
# A mutant is "found" if COMMAND fails, uses 4 GB of memory, or uses 20 s more than twice the CPU
# time that it needs without a mutant. It has "survived" if COMMAND passes: a test is missing. It is
# "stale" if its expression changes nothing or the result does not build: the list must follow a
# change of the sources. Both are failures.
#
# EACH=N tries every Nth mutant, a different subset for each commit.

cd "$(dirname "$0")/.." || exit 1
tmp=$(mktemp -d) || exit 1
trap 'rm -rf "$tmp"' EXIT

# parse LINE: sets file, expression and description. The expression may contain "|".
parse() {
	file=${1%%|*} description=${1##*|} expression=${1#*|}
	expression=${expression%|*}
}

# mutate OUTPUT: applies the expression, and fails if that changes nothing
mutate() {
	sed "$expression" "../$sources/$file" >"$1" && ! cmp -s "../$sources/$file" "$1"
}

check_lists() {
	local lists list line result n=0 status=0

	mapfile -t lists < <(find . -name '*.list' -printf '%P\n' | sort)
	echo "1..${#lists[@]}"
	for list in "${lists[@]}"; do
		result=ok
		IFS='=' read -r variable sources <"$list"
		while IFS= read -r line; do
			parse "$line"
			mutate "$tmp/mutant" && continue
			echo "# stale: $description: $expression does not change $sources/$file"
			result="not ok" status=1
		done < <(tail -n +2 "$list")
		echo "$result $((++n)) all mutants of $list apply"
	done
	return $status
}

build() {
	make -s -C "${list%/*}" "$variable=$tmp/sources" OUT="$tmp" CFLAGS="-O1 -w" >"$tmp/log" 2>&1
}

passes() {
	(cd "$tmp" && ulimit -t "$cpu_limit" -v 4000000 && exec "$@") >"$tmp/log" 2>&1
} 2>/dev/null

# calibrate COMMAND…: runs it without a mutant, and sets cpu_limit from this machine's speed. A fixed
# limit would count every mutant as found on a slow machine.
calibrate() {
	local TIMEFORMAT='%0U %0S' user system

	cpu_limit=unlimited
	{ time passes "$@"; } 2>"$tmp/time" || return
	read -r user system <"$tmp/time"
	cpu_limit=$((2 * (user + system) + 20))
}

# try COMMAND…: tests the current mutant, and sets result
try() {
	if ! mutate "$tmp/sources/$file"; then
		echo "# $expression does not change $sources/$file"
		result=stale
	elif ! build; then
		grep -m 3 error "$tmp/log" | sed 's/^/# does not build: /'
		result=stale
	elif passes "$@"; then
		result=survived
	else
		result=found
	fi
	cp "../$sources/$file" "$tmp/sources/$file"
}

test_list() {
	local each=${EACH:-1} lines line n=0
	local -A count=([found]=0 [survived]=0 [stale]=0)
	local turn=$(($(git rev-list --count HEAD 2>/dev/null || echo 0) % each))

	IFS='=' read -r variable sources <"$list"
	mkdir "$tmp/sources"
	(cd "../$sources" && find . -name '*.[ch]' -exec cp -p --parents -t "$tmp/sources" {} +) || exit 1
	# A failure with a mutant proves something only if the same command passes without one.
	if ! build || ! calibrate "$@"; then
		tail -n 20 "$tmp/log" | sed 's/^/# /'
		echo "Bail out! $* fails without a mutant"
		return 1
	fi
	mapfile -t lines < <(tail -n +2 "$list" | awk -v n="$each" -v k="$turn" 'NR % n == k')
	echo "1..${#lines[@]}"
	for line in "${lines[@]}"; do
		parse "$line"
		try "$@"
		count[$result]=$((count[$result] + 1))
		[ $result = found ] || printf 'not '
		echo "ok $((++n)) $result: $description"
	done
	echo "# Totals: found:${count[found]} survived:${count[survived]} stale:${count[stale]}"
	[ "${count[found]}" = $n ]
}

echo "KTAP version 1"
if [ $# = 0 ]; then
	check_lists
else
	list=$1
	test_list "${@:2}" </dev/null
fi
