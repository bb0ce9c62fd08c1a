#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# The linters, the type checkers and the style rules. KTAP; a check passes if it prints nothing.
# selftests/system/kernels checks the module's warnings.
#
#   style.sh [c|scripts|javascript]    only one group. The checks of C take minutes, and those of
#                                      JavaScript need the npm packages of "tools/setup check-all".
set -u
. "$(dirname "$0")/../lib/ktap.sh"
cd "$root" || exit

cache=${DMRING_CACHE:-/var/cache/dmring}
checkpatch=$cache/linux-source-6.1/scripts/checkpatch.pl

# report NAME: passes if stdin is empty; otherwise shows its start
report() {
	equal findings '' "$(sed -n 1,40p)"
	verdict "$1"
}

# checkpatch does not know the syntax of trace headers. Version checks are the purpose of
# kmod/compat. GLib, xxHash and the benchmarks' peers have names in mixed case. The shim
# imitates the kernel's typedefs, macros and barriers.
run_checkpatch() {
	local c=("$checkpatch" --no-tree --strict --terse --no-summary)
	local mixed_case=(services/ringapp services/functions common/ev bench/peers services/tables/lib/store/tree.c
		services/tables/lib/keeper/{file,read}.c)

	{
		git ls-files -- . ':!selftests' ':!kmod/util/trace.h' ':!kmod/compat' ':!host/shim/*.[ch]' \
			"${mixed_case[@]/#/:!}"
		git ls-files selftests/common
	} | grep '\.[ch]$' | xargs "${c[@]}" -f
	printf '%s\n' '(?<!auto\()(?<!autoptr\()G[A-Z][a-z]\w+' 'SSL(?:_CTX)?' \
		'redis(?:Context|Reply)' 'nats(?:Connection|Subscription|Options|Status|Msg)' >"$tmp/types"
	git ls-files "${mixed_case[@]}" | grep '\.[ch]$' | xargs "${c[@]}" --ignore CAMELCASE --typedefsfile "$tmp/types" -f
	"${c[@]}" --ignore PARENTHESIS_ALIGNMENT,OPEN_ENDED_LINE -f kmod/util/trace.h
	git ls-files 'host/shim/*.[ch]' | xargs "${c[@]}" -f \
		--ignore NEW_TYPEDEFS,MEMORY_BARRIER,MACRO_ARG_REUSE,MACRO_ARG_PRECEDENCE,COMPLEX_MACRO,CAMELCASE
	git ls-files 'kmod/compat/*.[ch]' |
		xargs "${c[@]}" --ignore LINUX_VERSION_CODE,CONSTANT_COMPARISON -f
}

# Tests use the types and attributes of the C library, which has none of the kernel's macros.
# checkpatch also misreads the macros of the kselftest harness, and strings in arrays.
check_tests() {
	local ignored=PREFER_KERNEL_TYPES,PREFER_DEFINED_ATTRIBUTE_MACRO,BIT_MACRO,VOLATILE
	ignored+=,MACRO_ARG_REUSE,MULTISTATEMENT_MACRO_USE_DO_WHILE,SPACING,EMBEDDED_FUNCTION_NAME
	ignored+=,STATIC_CONST_CHAR_ARRAY,STRING_FRAGMENTS,UNNECESSARY_PARENTHESES
	git ls-files 'selftests/net/workload/*.[ch]' 'selftests/scopes/*.[ch]' 'selftests/ulib/process-*.c' \
		'selftests/lib/'{check,fixture,frames,mock-log,rig-process,statuses}'.[ch]' |
		xargs "$checkpatch" --no-tree --strict --terse --no-summary --ignore $ignored -f
}

# Builds a copy, because other tests are using the tree's own build.
build_user() {
	mkdir -p "$tmp/user"
	git ls-files | cpio -pdm --quiet "$tmp/user"
	CFLAGS=-O2 MAKEFLAGS='' make -s -C "$tmp/user" userspace 2>&1
	CFLAGS=-O2 MAKEFLAGS='' make -s -C "$tmp/user/bench" 2>&1
}

# scripts PATTERN: the files with this extension, or with such an interpreter in their first line
scripts() {
	git ls-files "*.$1"
	git grep -InE "^#!.*$2\$" | sed -n 's/:1:.*//p'
}

# Tests and examples in Python are linted, but need no types.
python() {
	local mypy=(mypy --strict --no-error-summary --cache-dir "$PWD/ulib/python/.mypy_cache")

	(cd ulib/python && "${mypy[@]}" dmring build_lib.py setup.py)
	MYPYPATH=selftests/lib "${mypy[@]}" --scripts-are-modules bench/compare bench/cases.py \
		selftests/system/{docs,layout,netlink-spec,speed} examples/web/shop.py examples/redis/invalidate.py
	MYPYPATH=ulib/python "${mypy[@]}" examples/cache.py
	"${mypy[@]}" examples/redis/cache.py
	scripts py python3 | sort -u | xargs flake8 --max-line-length 100
}

javascript() {
	local bin=$cache/npm/node_modules/.bin
	"$bin/oxlint" -f unix -c "$cache/npm/oxlintrc.json" services/ringapp/web examples/redis selftests/{redis,apps}
	"$bin/tsc" --noEmit --allowJs --checkJs --strict --skipLibCheck --target es2021 --module es2020 services/ringapp/web/*.js
	# The example imports its packages from beside it.
	cp examples/redis/*.mjs "$tmp" && ln -s "$cache/npm/node_modules" "$tmp" &&
		(cd "$tmp" && "$bin/tsc" --noEmit --allowJs --checkJs --strict --skipLibCheck --target es2022 --module nodenext ./*.mjs)
}

shell() {
	scripts sh '/(ba)?sh' | sort -u | xargs shellcheck -x -P SCRIPTDIR -f gcc
}

pages() {
	local pages=(Documentation/man/man3/*.3)

	grep -oE '\<dmring_[a-z_]+' ulib/libdmring.map | grep -vxFf <(
		{ printf '%s\n' "${pages[@]##*/}"; tools/man-aliases "${pages[@]}"; } | sed 's/\.3.*//')
}

# Words that nobody searches for; see Documentation/internals/style.rst
dialect() {
	git grep -InwiE 'lends?|anew|mend(s|ed)?|flaws?|nonsense|storeys?|taken back|in hand|under way|of its own accord' \
		-- . ':!selftests/system/style.sh' ':!selftests/system/compat-messages.sed' \
		':!COPYING'
}

plan
if [ "${1:-c}" = c ]; then
	report "checkpatch --strict is silent" < <(run_checkpatch 2>&1)
	report "checkpatch --strict is silent on the tests" < <(check_tests 2>&1)
	report "user space builds without a warning" < <(build_user)
fi
if [ "${1:-scripts}" = scripts ]; then
	report "kmod/core is sans-IO" < <(
		git grep -nE '#include <(linux/(sched|kthread|net|socket|slab|mutex|spinlock|wait)|net/)' kmod/core)
	report "only kmod/compat compares kernel versions" < <(
		git grep -nE 'LINUX_VERSION_CODE|KERNEL_VERSION\(' -- '*.[ch]' ':!kmod/compat')
	report "Python: types and style" < <(python 2>&1)
	report "shellcheck is silent" < <(shell 2>&1)
	report "each function of the library has a manual page" < <(pages)
	report "the text uses standard terms" < <(dialect)
fi
if [ "${1:-javascript}" = javascript ]; then
	report "JavaScript: types and style" < <(javascript 2>&1)
fi
finish
