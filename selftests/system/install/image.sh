# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
# shellcheck disable=SC2154 # "run" sets cache and work
#
# The disks of the guests.
#
#   $cache/base.img   Debian 12 with systemd, an older kernel 6.1 and a package mirror, but no dmring
#   $cache/builder    the same tree plus the build dependencies
#   $work/media.img   the packages, a clone, the guest-* scripts, a ccache, and what later stages add; read-only
#
# An emulated compiler needs minutes for the module. So the guests use a ccache that this machine
# fills in the builder, with the same compiler and paths.

build_dependencies='pkg-config libmnl-dev libjson-c-dev libsodium-dev liburcu-dev libxxhash-dev
	libsqlite3-dev libssl-dev libev-dev libglib2.0-dev zlib1g-dev'
media=$work/media
previous=$(<selftests/released-commit)	# the release from which the tests upgrade
# /usr/lib/ccache has gcc, but cc only if ccache was configured after the compiler.
ccache_settings='CC=gcc CCACHE_COMPILERCHECK=string:guest CCACHE_INODECACHE=1 CCACHE_MAXSIZE=200M
CCACHE_SLOPPINESS=include_file_ctime,include_file_mtime,locale,time_macros'

kernels_of_metapackage() {
	apt-cache show linux-image-amd64 | sed -n 's/^Depends: linux-image-\([^ ,]*\).*/\1/p' | sort -Vu
}

# old_kernel NEW: the kernel of the latest Debian installer, or else the one before NEW
old_kernel() {
	{
		apt-cache pkgnames linux-image-6.1.0- | sed -n 's/^linux-image-\(6.1.0-[0-9]*-amd64\)$/\1/p' |
			sort -V | grep -B 1 -x "$1"
		kernels_of_metapackage
	} | grep -vx "$1" | tail -n 1
}

# prune_modules ROOT: an emulated depmod needs a minute for all of Debian's modules
prune_modules() {
	local needed='arch/x86/crypto|crypto|lib|fs/(ext4|jbd2|mbcache|autofs|binfmt)|net/(core|ipv4|ipv6|netfilter)'
	needed+='|drivers/(virtio|(block|char|net)/virtio|net/(net_failover|tun|wireguard))'
	find "$1"/lib/modules/*/kernel -regextype egrep -name '*.ko*' ! -regex ".*/kernel/($needed).*" -delete
}

# add_old_metapackage ROOT KERNEL: linux-headers-amd64 as it was when KERNEL was the newest
add_old_metapackage() {
	dpkg-deb -R "$1"/repo/linux-headers-amd64_*.deb "$1/unpacked" || return
	sed -i "s/^Version: .*/Version: 0/; s/^Depends: .*/Depends: linux-headers-$2/" "$1/unpacked/DEBIAN/control"
	dpkg-deb -b "$1/unpacked" "$1/repo" && rm -r "$1/unpacked"
}

# fill_mirror ROOT OLD_KERNEL: the large packages are trimmed and recompressed, so that they unpack faster
fill_mirror() {
	local root=$1 deb
	mkdir "$root/repo" && mv "$root"/var/cache/apt/archives/*.deb "$root/repo/" || return
	for deb in "$root"/repo/linux-{image,headers}-6*.deb; do
		dpkg-deb -R "$deb" "$root/unpacked" || return
		case $deb in
		*/linux-image-*)	prune_modules "$root/unpacked" ;;
		*)			find "$root/unpacked" -path '*/include/config/*' -empty -delete ;;
		esac || return
		dpkg-deb -Zzstd -z1 -b "$root/unpacked" "$deb" && rm -r "$root/unpacked" || return
	done
	add_old_metapackage "$root" "$2" || return
	(cd "$root/repo" && dpkg-scanpackages -m . >Packages) || return
	rm -f "$root"/etc/apt/sources.list.d/*
	echo 'deb [trusted=yes] file:/repo ./' >"$root/etc/apt/sources.list"
	chroot "$root" apt-get update
}

# add_units ROOT: the services through which the test commands and observes a guest
add_units() {
	cat >"$1/etc/systemd/system/guest-shell.service" <<-'U'
		[Unit]
		After=multi-user.target
		RequiresMountsFor=/media/test

		[Service]
		ExecStart=/media/test/guest-shell

		[Install]
		WantedBy=multi-user.target
	U
	cat >"$1/etc/systemd/system/guest-addresses.service" <<-'U'
		[Unit]
		DefaultDependencies=no
		Wants=network-pre.target
		Before=network-pre.target
		RequiresMountsFor=/media/test

		[Service]
		ExecStart=/media/test/guest-addresses
		CPUSchedulingPolicy=fifo
		CPUSchedulingPriority=99

		[Install]
		WantedBy=multi-user.target
	U
	chroot "$1" systemctl enable guest-shell.service guest-addresses.service
}

configure_root() {
	local root=$1
	printf '%s\n' '/dev/vda / ext4 errors=remount-ro 0 0' '/dev/vdb /media/test ext4 ro 0 0' >"$root/etc/fstab"
	mkdir "$root/media/test"
	echo force-unsafe-io >"$root/etc/dpkg/dpkg.cfg.d/fast"
	# apt sets its own PATH for dpkg.
	printf '%s\n' 'APT::Sandbox::User "root";' 'APT::Get::Assume-Yes "true";' \
		'DPkg::Path "/usr/lib/ccache:/usr/sbin:/usr/bin:/sbin:/bin";' >"$root/etc/apt/apt.conf.d/guest"
	# The newest headers must arrive only with the kernel upgrade.
	printf 'Package: linux-headers-amd64\nPin: version 6*\nPin-Priority: -1\n' >"$root/etc/apt/preferences.d/hold"
	# shellcheck disable=SC2016 # for the inner shell
	chroot "$root" sh -ec 'useradd -m -G users alice; depmod "$(ls /lib/modules)"
		systemctl mask getty.target timers.target e2scrub_reap.service'
}

# Must run before the kernel is installed: an initramfs with all of Debian's modules takes minutes.
small_initramfs() {
	mkdir -p "$1/etc/initramfs-tools/conf.d" "$1/usr/share/initramfs-tools/modules.d"
	printf 'MODULES=list\nCOMPRESS=gzip\nCOMPRESSLEVEL=1\n' >"$1/etc/initramfs-tools/conf.d/guest"
	printf '%s\n' virtio_pci virtio_blk virtio_console virtio_net ext4 \
		>"$1/usr/share/initramfs-tools/modules.d/guest"
}

# make_base OLD_KERNEL NEW_KERNEL: the common headers are 10,000 files each, so they are preinstalled
# shellcheck disable=SC2016,SC2086 # variables of apt and of the hooks; lists of packages
make_base() {
	local new=$cache/new headers="dkms linux-headers-$1 linux-headers-amd64"
	rm -rf "$cache" && mkdir -p "$new" || return
	apt-get indextargets --format 'deb $(REPO_URI) $(RELEASE) $(COMPONENT)' 'Created-By: Packages' |
		grep ' bookworm[-a-z]* main$' | sort -u >"$new/sources"
	mmdebstrap --mode=root --variant=minbase --skip=cleanup/apt \
		--include="systemd-sysv,udev,dbus,initramfs-tools,linux-image-$1,ifupdown,nftables" \
		--include=gcc,libc6-dev,make,dpkg-dev,patch,ccache,git,ca-certificates,curl,gunicorn \
		--include="linux-headers-${1%-amd64}-common,linux-headers-${2%-amd64}-common" \
		--essential-hook="$(declare -f small_initramfs); small_initramfs \"\$1\"" \
		--customize-hook='rm -f "$1"/var/cache/apt/archives/*.deb' \
		--customize-hook="APT_CONFIG=\$MMDEBSTRAP_APT_CONFIG apt-get -y --download-only install \
			linux-image-amd64 $headers ${build_dependencies//$'\n'/}" \
		bookworm "$new/root" "$new/sources" || return
	prune_modules "$new/root" && fill_mirror "$new/root" "$1" && add_units "$new/root" &&
		configure_root "$new/root" && mkfs.ext4 -q -d "$new/root" "$new/base.img" 6G || return
	rm "$new/root/etc/apt/preferences.d/hold"
	chroot "$new/root" apt-get --no-install-recommends install $headers $build_dependencies || return
	rm -rf "$new/root/repo"
	mv "$new/root" "$cache/builder" && mv "$new/base.img" "$cache/"
}

# update_base: builds the base image, unless the cache has the right one
update_base() {
	local new old stamp
	new=$(kernels_of_metapackage | tail -n 1)
	old=$(old_kernel "$new")
	[ -n "$old" ] || { echo "apt lists fewer than two 6.1 kernels; run apt-get update"; return 1; }
	stamp="$old $new $({
		declare -p build_dependencies
		declare -f make_base prune_modules add_old_metapackage fill_mirror add_units configure_root small_initramfs
	} | cksum)"
	[ "$(cat "$cache/stamp" 2>/dev/null)" != "$stamp" ] || return 0
	make_base "$old" "$new" && echo "$stamp" >"$cache/stamp"
}

in_builder() {
	# shellcheck disable=SC2016,SC2086 # expanded by the inner shell; a list of NAME=VALUE
	env -i $ccache_settings CCACHE_DIR=/var/cache/ccache PATH=/usr/lib/ccache:/usr/sbin:/usr/bin:/sbin:/bin \
		HOME=/root unshare --mount sh -c '
		mount -t proc proc "$0/proc" && mount --rbind /dev "$0/dev" && exec chroot "$0" "$@"' \
		"$cache/builder" "$@"
}

copy_ccache() { cp -a "$cache/builder/var/cache/ccache" "$media/"; }

# prebuild PACKAGE: a DKMS archive of the module. Even with the ccache, a guest needs minutes for
# a build, and reload.sh would have four. The stages "install" and "lifecycle" build in the guest.
# shellcheck disable=SC2016 # for the inner shell
prebuild() {
	local home=$cache/builder/root
	cp "$1" "$home/dkms.deb" || return
	in_builder sh -ec 'dpkg --unpack /root/dkms.deb
		version=$(basename /usr/src/dmring-* | cut -d - -f 2)
		dkms build dmring/$version -k $0
		dkms mktarball dmring/$version -k $0 --binaries-only --archive /root/dmring-$version.dkms.tar.gz
		dkms remove dmring/$version --all
		dpkg -P dmring-dkms' "$(cut -d ' ' -f 1 "$cache/stamp")" || return
	mv "$home"/dmring-*.dkms.tar.gz "$media"
}

# build_release COMMIT: a release does not change, so its packages are kept
build_release() {
	local tree=$work/$1
	[ ! -d "$cache/$1" ] || return 0
	mkdir -p "$tree" && git archive "$1" | tar -x -C "$tree" && "$tree/tools/deb" &&
		mv "$tree/build/deb" "$cache/$1"
}

# add_previous: the packages of the previous release, and a program that is built with them
add_previous() {
	local tree=$work/previous deb
	build_release "$previous" || return
	install -D -t "$media/previous" "$cache/$previous"/{dmring,libdmring1}*.deb || return

	for deb in "$cache/$previous"/libdmring{-dev,1-core}_*.deb; do
		dpkg -x "$deb" "$tree" || return
	done
	cc -pthread -I"$tree/usr/include" -o "$media/ledger" selftests/ulib/connect/ledger.c "$tree"/usr/lib/*/libdmring.so.1
}

# fill_media: the part of the second disk that depends on the product. Later stages add to it.
fill_media() {
	install -D -t "$media/build/deb" build/deb/*.deb && git clone -q --bare . "$media/dmring.git" || return

	# The package installs even if a build fails, so check that DKMS built for both kernels.
	cp build/deb/dmring-dkms_*.deb "$cache/builder/root/dkms.deb" || return
	in_builder sh -c 'dpkg -i /root/dkms.deb && dkms status | grep -c installed | grep -x 2' || return
	in_builder dpkg -P dmring-dkms && copy_ccache || return

	echo "$ccache_settings CCACHE_DIR=/media/test/ccache CCACHE_READONLY=1 CCACHE_NOSTATS=1" \
		CCACHE_TEMPDIR=/tmp/ccache >"$media/environment"
	echo "$(sed -n 's/^#define DMRING_VERSION.*"\(.*\)".*/\1/p' include/uapi/linux/dmring.h)$(tools/commit)" \
		>"$media/version"
}

# The stage "lifecycle" installs the previous release, and builds from source.
fill_media_for_lifecycle() {
	local clone=$cache/builder/root/dmring
	add_previous && rm -rf "$clone" && git clone -q "$media/dmring.git" "$clone" || return
	in_builder make -j"$(nproc)" -C /root/dmring \
		KERNELDIR="/lib/modules/$(kernels_of_metapackage | tail -n 1)/build" && copy_ccache
}

fill_media_for_reload() {
	add_previous && prebuild "$media"/previous/dmring-dkms_*.deb && prebuild "$media"/build/deb/dmring-dkms_*.deb
}

pack_media() {
	cp selftests/system/install/guest-* selftests/lib/{ktap,nap}.sh "$media/" && rm -f "$work/media.img" &&
		mkfs.ext4 -q -d "$media" "$work/media.img" 1G
}
