#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# The build in a directory with an awkward name, and on a system without apt. Run "make" first.
#
#   the tree, with its objects --copy--> $tree --make install-userspace--> $prefix

# shellcheck source=selftests/lib/ktap.sh
. "$(dirname "$0")/../../lib/ktap.sh"

unset MAKEFLAGS PREFIX DESTDIR
awkward="Ann's \"new\" R&D (100%) #1"
tree="$tmp/$awkward \$HOME"

copy_tree() {
	mkdir -p "$tree/selftests/lib"
	must cp -a "$root"/{Makefile,Documentation,common,ctl,host,include,services,tools,ulib} "$tree"
	must env -C "$root" cp -a --parents examples/demo selftests/{Makefile,harness/kselftest/rules.mk,lib/nap.sh} "$tree"
	must env -C "$root" find kmod \( -name '*.[ch]' -o -name Kbuild \) -exec cp -a --parents -t "$tree" {} +
}

about[install]='user space builds, installs and uninstalls'
t_install() {
	local prefix=$tmp/to/$awkward
	copy_tree
	touch "$tree/ctl/main.c"
	refused 0 '^  CC +ctl/main.o$' make -C "$tree" userspace

	refused 0 'systemd cannot start' make -C "$tree" install-userspace DESTDIR=/ PREFIX="$prefix"
	succeeds "$prefix/bin/ringctl" --version
	succeeds grep -Fxe "-L$prefix/lib" <(PKG_CONFIG_PATH=$prefix/lib/pkgconfig pkg-config --libs dmring | xargs -n 1)

	succeeds make -C "$tree" install-userspace DESTDIR="$prefix/stage" PREFIX='/R&D tools'
	succeeds grep -Fx 'ExecStart="/R&D tools/sbin/ringd" -R' "$prefix/stage/R&D tools/lib/systemd/system/ringd.service"

	must install -D /dev/null "$prefix/stage/lib/modules/1.0/updates/dmring.ko"
	succeeds make -C "$tree" uninstall DESTDIR="$prefix/stage" PREFIX='/R&D tools'
	equal 'the files that are left' '' "$(find "$prefix/stage" ! -type d)"
}

about[rejected]='the targets that cannot use the path say so'
t_rejected() {
	local target
	copy_tree
	# A target that lacks the check must not install packages.
	rm "$tree/tools/setup"

	for target in kmod deb check demo-kernel; do
		refused 2 'cannot use the path .*contains a space' make -C "$tree" $target
	done
}

about[no_apt]='without apt, the set-up names the missing libraries, and succeeds if there are none'
t_no_apt() {
	local setup=(env -i PATH="$tmp/bin" DMRING_CACHE="$tmp/cache")
	mkdir "$tmp/bin"
	ln -s /usr/bin/{basename,dirname,id,readlink,cc,pkg-config} "$tmp/bin"

	succeeds "${setup[@]}" "$root/tools/setup" userspace
	refused 1 'missing: libmnl .*libmnl-devel' "${setup[@]}" PKG_CONFIG_LIBDIR="$tmp" "$root/tools/setup" userspace
	refused 1 'needs the packages of Debian 12' "${setup[@]}" "$root/tools/setup" check
}

about[demo]='the demo builds and runs, without the set-up'
t_demo() {
	copy_tree
	rm "$tree/tools/setup"
	seq 20000 >"$tmp/$awkward"

	refused 0 'Hosts 1 and 2 received all' make -C "$tree" demo INPUT="$tmp/$awkward"
}

run_cases "$@"
