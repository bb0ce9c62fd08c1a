#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-only
#
# Mutation test: injects one fault at a time into a copy of the sources; COMMAND must fail.
#
#   mutants.sh DIR COMMAND…
#
# DIR/Makefile builds into OUT, where COMMAND runs. Each line of DIR/mutants.list has a file of
# the protocol core, a sed expression and a description. LIST=NAME selects
# DIR/NAME.list and services/ringd/core, and RULES=PATH selects other sources.
# EACH=N tries every Nth fault, a different subset for each commit.
# An expression that changes nothing fails, which keeps the list current.
# A run that reaches 90 s of CPU time or 4 GB of memory counts as a detected fault.

dir=$1
shift
cd "$(dirname "$0")/.." || exit 1
variable=CORE core=../kmod/core list=$dir/${LIST:-mutants}.list
[ -z "$LIST" ] || variable=COORDINATOR core=../services/ringd/core
[ -z "$RULES" ] || variable=RULES core=$RULES
tmp=$(mktemp -d) || exit 1
trap 'rm -rf "$tmp"' EXIT
failed=0
n=0
last=

# Builds with one file mutated and runs the command, which must fail.
# shellcheck disable=SC3045 # dash and bash support ulimit -t and -v
try() {
	file=$1 expr=$2 what=$3
	shift 3
	n=$((n + 1))
	# Restore the previously mutated file and mutate this one; make rebuilds both.
	[ -z "$last" ] || cp "$core/$last" "$tmp/core/$last"
	sed "$expr" "$core/$file" >"$tmp/core/$file"
	last=$file
	if cmp -s "$core/$file" "$tmp/core/$file"; then
		echo "# the expression no longer changes $file: $expr"
	elif ! build; then
		echo "# does not build: $expr"
	elif ! (cd "$tmp" && ulimit -t 90 && ulimit -v 4000000 && exec "$@") >"$tmp/out" 2>&1; then
		echo "ok $n found: $what"
		return
	fi
	echo "not ok $n not found: $what"
	failed=$((failed + 1))
}

build() {
	make -s -C "$dir" "$variable=$tmp/core" OUT="$tmp" CFLAGS="-O1 -w" >"$tmp/make" 2>&1
}

mkdir "$tmp/core"
(cd "$core" && find . -name '*.[ch]' -exec cp -p --parents -t "$tmp/core" {} +) || exit 1
echo "KTAP version 1"
each=${EACH:-1}
turn=$(($(git rev-list --count HEAD 2>/dev/null || echo 0) % each))
awk -v n="$each" -v k="$turn" 'NR % n == k' "$list" >"$tmp/list"
echo "1..$(wc -l <"$tmp/list")"
while IFS= read -r line; do
	what=${line##*|}
	rest=${line%|*}
	try "${rest%%|*}" "${rest#*|}" "$what" "$@" </dev/null
done <"$tmp/list"
echo "# Totals: pass:$((n - failed)) fail:$failed xfail:0 xpass:0 skip:0 error:0"
[ "$failed" -eq 0 ]
