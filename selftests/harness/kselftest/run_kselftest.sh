#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-only
#
# Tests the loaded dmring module with the kernel's kselftest runner. Run it as root.
#
#   run_kselftest.sh [TEST…]    the default is all tests of kselftest-list.txt
#
# Unlike the script of Linux 6.1, it exits with 1 if a test fails.

BASE_DIR=$(dirname "$(readlink -f "$0")")
# shellcheck source=/dev/null
. "$BASE_DIR/kselftest/runner.sh"
cd "$BASE_DIR/dmring" || exit

results=$(mktemp) || exit
trap 'rm -f "$results"' EXIT

# shellcheck disable=SC2046 # a list of words
[ $# -gt 0 ] || set -- $(cut -d: -f2 ../kselftest-list.txt)
run_many "$@" | tee "$results"
[ "$(grep -c '^ok ' "$results")" = $# ]
