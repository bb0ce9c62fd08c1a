#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# User space calls only functions that RHEL 9 and Ubuntu 22.04 have. Run "make" first.
#
# Debian's "symbols" files give the version of a library that has introduced each function.

# shellcheck source=selftests/lib/ktap.sh
. "$(dirname "$0")/../../lib/ktap.sh"
cd "$root" || exit

binaries=(ulib/libdmring{,-table}.so ctl/ringctl host/dmring-host services/ringd/ringd services/ringapp/ringapp
	services/tables/cli/ringctl-table services/functions/{ringd-{functions,agent,guard},ringctl-run})

# imports_from PACKAGE: prints "VERSION SYMBOL" for each symbol that the binaries take from it
imports_from() {
	dpkg-query --control-show "$1:$(dpkg --print-architecture)" symbols |
		awk 'NR == FNR { used[$1]; used[$1 "@Base"]; next } $1 in used { print $2, $1 }' "$tmp/imports" -
}

# check PACKAGE OLDEST: the version OLDEST has all symbols
check() {
	local imports
	imports=$(imports_from "$1")
	[ -n "$imports" ] || bad "found no symbol of $1"

	# json-c's package is newer than the version in the names of its symbols.
	imports=$(sed -E 's/^\S+ (.*@JSONC_(.*))/\2 \1/' <<<"$imports")
	equal 'symbols that are too new' '' "$(printf '%s\n' "$imports" "$2.999 LIMIT" | sort -V -k 1,1 | sed '1,/LIMIT$/d')"
	verdict "$1 $2 is sufficient"
}

if [ "$(getconf GNU_LIBC_VERSION)" != 'glibc 2.36' ]; then
	test_skip='it needs Debian 12; the headers of later systems select newer functions'
	skip_all
fi

plan 5
must nm -Duj "${binaries[@]}" >"$tmp/imports"
check libc6 2.34
check libglib2.0-0 2.68
check libjson-c5 0.14
check libsqlite3-0 3.34
check libssl3 3.0
finish
