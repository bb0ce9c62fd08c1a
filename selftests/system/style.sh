#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# The linters, the type checkers and the style rules. KTAP; a check passes if it prints nothing.
# selftests/system/kernels checks the module's warnings.
#
#   style.sh [slow|build|scripts|go|javascript] the whole tree, or one group. The first two take minutes.
#   style.sh since COMMIT                       the group slow, without the files that COMMIT has too
#   style.sh FILE...                            the linters and the type checkers on these files
#
# "tools/setup check-all" installs the linters. selftests/system/lint selects their files and options.
set -u
. "$(dirname "$0")/../lib/ktap.sh"

declare -A linters=([slow]='checkpatch cppcheck shellcheck' [scripts]='actionlint flake8 mypy syntax'
	[go]='gofmt go-vet staticcheck'
	[javascript]='oxlint eslint tsc')

# report NAME: passes if stdin is empty; otherwise shows its start
report() {
	equal findings '' "$(sed -n 1,40p)"
	verdict "$1"
}

# lint GROUP [FILE...]
lint() {
	local linter
	for linter in ${linters[$1]}; do
		if [ "$linter" = actionlint ] && [ ! -e "${DMRING_CACHE:-/var/cache/dmring}/actionlint" ]; then
			test_skip='Debian has no actionlint; install micromamba, and run "tools/setup check-all"'
			verdict "$linter has no findings"
			continue
		fi

		report "$linter has no findings" < <(
			"$root/selftests/system/lint/run" -- "$linter" "${@:2}" 2>&1 || echo "status $?")
	done
}

# Builds a copy, because other tests are using the tree's own build.
build_user() {
	mkdir -p "$tmp/user"
	git ls-files -z --cached --others --exclude-standard | cpio -0pdm --quiet "$tmp/user"
	CFLAGS=-O2 MAKEFLAGS='' make -s -C "$tmp/user" userspace 2>&1
	CFLAGS=-O2 MAKEFLAGS='' make -s -C "$tmp/user/bench" 2>&1
}

pages() {
	local pages=(Documentation/man/man3/*.3)

	grep -oE '\<dmring_[a-z_]+' ulib/libdmring.map | grep -vxFf <(
		{ printf '%s\n' "${pages[@]##*/}"; tools/man-aliases "${pages[@]}"; } | sed 's/\.3.*//')
}

# Words that nobody searches for; see Documentation/internals/style.rst
dialect() {
	git grep --untracked -InwiE 'lends?|anew|mend(s|ed)?|flaws?|nonsense|storeys?|taken back|in hand|under way|of its own accord' \
		-- . ':!selftests/system/style.sh' ':!COPYING'
}

# lint_since COMMIT: a file that has only moved is not new
lint_since() {
	local files
	must git diff -z -M100% --name-only --diff-filter=AMT --output="$tmp/changed" "$1" --
	git ls-files -z --others --exclude-standard >>"$tmp/changed"

	mapfile -d '' files <"$tmp/changed"
	lint slow "${files[@]}"
}

plan
if [ "${1:-}" = since ]; then
	cd "$root" || exit
	lint_since "$2"
	finish
	exit
fi
if [[ ! $* =~ ^(|slow|build|scripts|go|javascript)$ ]]; then
	for group in slow scripts go javascript; do
		lint $group "$@"
	done
	finish
	exit
fi

cd "$root" || exit
if [ "${1:-slow}" = slow ]; then
	lint slow
fi
if [ "${1:-build}" = build ]; then
	report "user space builds without a warning" < <(build_user)
fi
if [ "${1:-scripts}" = scripts ]; then
	report "kmod/core is sans-IO" < <(
		git grep --untracked -nE '#include <(linux/(sched|kthread|net|socket|slab|mutex|spinlock|wait)|net/)' kmod/core)
	report "no code compares kernel versions" < <(
		git grep --untracked -nE 'LINUX_VERSION_CODE|KERNEL_VERSION\(' -- '*.[ch]')
	lint scripts
	report "each function of the library has a manual page" < <(pages)
	report "the text uses standard terms" < <(dialect)
fi
if [ "${1:-go}" = go ]; then
	lint go
fi
if [ "${1:-javascript}" = javascript ]; then
	lint javascript
fi
finish
