#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Builds libdmring and libdmring-table with musl, as on Alpine, and runs examples with them.

# shellcheck source=selftests/lib/ktap.sh
. "$(dirname "$0")/../lib/ktap.sh"

ringctl=$root/ctl/ringctl
triplet=$(gcc -print-multiarch)

# Debian builds liburcu and libmnl only for glibc. musl can load them with a stand-in for glibc's
# dynamic linker, which also defines the one function that musl lacks.
borrow_dependencies() {
	local linker
	linker=$(readelf -d "/usr/lib/$triplet/liburcu-bp.so" | grep -o 'ld-linux[^]]*') || return

	mkdir "$tmp/deps" || return
	ln -s /usr/include/{linux,asm-generic,libmnl,xxhash.h} "/usr/include/$triplet"/{asm,urcu*} \
		"/usr/lib/$triplet"/lib{urcu-bp,urcu-common,mnl}.so* "$tmp/deps" || return
	musl-gcc -w -shared -o "$tmp/deps/$linker" -xc - <<<'void __fprintf_chk(void) { __builtin_trap(); }'
}

copy_sources() {
	(cd "$root" && find ulib services/tables/lib common include tools -type f \
		-regex '.*\(\.\([ch]\|mk\|map\|in\)\|Makefile\)' -exec cp --parents -t "$tmp" {} +)
}

# The build is not optimized, to save time. GCC then overestimates the lengths of strings.
build_library() {	# DIRECTORY TARGET
	PKG_CONFIG_SYSTEM_INCLUDE_PATH=/usr/include:/usr/include/$triplet \
		make -s -C "$tmp/$1" CC="musl-gcc -isystem $tmp/deps -L$tmp/deps" \
		CFLAGS="-Werror -Wno-format-truncation" "$2"
}

build_program() {	# NAME ARGUMENT…
	musl-gcc -isystem "$tmp/deps" -I"$tmp/ulib/include" -I"$tmp/include/uapi" -L"$tmp/ulib" \
		-Wl,--allow-shlib-undefined -o "$tmp/$1.musl" "${@:2}"
}

with_musl=(env LD_LIBRARY_PATH="$tmp/ulib:$tmp/services/tables/lib:$tmp/deps")

plan 4
must borrow_dependencies
must copy_sources

succeeds build_library ulib libdmring.so
succeeds build_library services/tables/lib libdmring-table.so
verdict "both libraries compile and link without a warning"
must [ "$test_failed" = 0 ]

must "$ringctl" ring add hello
succeeds build_program hello "$root/examples/hello.c" -ldmring
spawn hello "${with_musl[@]}" "$tmp/hello.musl"
expect_output hello '^hello$'
refused 1 'no ring|does not exist' "${with_musl[@]}" "$tmp/hello.musl" missing
verdict "a program sends, receives and reports errors"

must "$ringctl" ring add locks order safe
succeeds build_program lock "$root/examples/lock.c" -L"$tmp/services/tables/lib" -ldmring-table -ldmring
spawn lock "${with_musl[@]}" "$tmp/lock.musl"
ended lock
succeeds has_lines 3 lock 'has the lock'
verdict "a program uses a table"

succeeds build_program load -include dlfcn.h -xc - <<<'int main(void) { return !dlopen("libdmring.so.2", RTLD_NOW); }'
succeeds "${with_musl[@]}" "$tmp/load.musl"
verdict "dlopen() loads the library, as Python does"

finish
