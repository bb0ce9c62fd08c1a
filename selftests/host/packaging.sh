#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# Checks that the unit, the packages and the manual of dmring-host agree. It starts nothing.

. "$(dirname "$0")/../lib/ktap.sh"
cd "$root" || exit

# exempt_units: evaluates the packages' files as needrestart does, and applies them to all our units
exempt_units() {
	awk '$2 == "etc/needrestart/conf.d" { print $1 }' debian/*.install | xargs -r cat | perl -e '
		my %nrconf = (override_rc => { qr(^dbus) => 0 });
		eval join("", <STDIN>);
		die $@ if $@;
		for my $unit (map { m{([^/]*)\.in$} } @ARGV) {
			print "$unit\n" if grep { $unit =~ /$_/ && !$nrconf{override_rc}{$_} }
						keys %{$nrconf{override_rc}};
		}' dbus.service.in {ctl,host,services/*,services/*/*}/*.service.in
}

# advice KERNEL: the package that the kernel hook names if that kernel has no headers
advice() {
	sed "s|/usr/sbin/dkms|/bin/true|; s|/var/lib/dkms/dmring|$tmp|; s|/lib/modules|$tmp|
		s|/etc/dkms|$tmp|; s|dpkg-query|false|" debian/build-for-kernel |
		sh -s "$1" 2>&1 | sed 's/.*apt install //'
}

plan 3

equal 'the exempt units' 'dbus.service dmring-host.service ringd-functions.service' "$(exempt_units | xargs)"
verdict 'needrestart leaves the rings and the functions running'

unit=$(<host/dmring-host.service.in)
mounted=$(sed -n 's|.*docker run .*-v /run/\([^:]*\):[^ ]*:ro .*|\1|p' Documentation/user/containers.rst)
matches 'the command' "^ExecStart=.* --app-socket /run/$mounted/socket " "$unit"
matches 'the directories' "^RuntimeDirectory=.* $mounted$" "$unit"
matches 'their lifetime' '^RuntimeDirectoryPreserve=yes$' "$unit"
verdict "the manual mounts the applications' directory, which the unit never removes"

for kernel in 6.1.0-18 6.5.0-0.deb12.4 5.10.0-0.bpo.9 6.12.38+deb13 6.12.9+bpo 6.1.0-rc3; do
	for flavour in amd64 cloud-arm64; do
		equal "the advice for $kernel" "linux-headers-$flavour" "$(advice "$kernel-$flavour")"
	done
done
equal 'the advice for i386' linux-headers-686-pae "$(advice 6.1.0-18-686-pae)"
verdict "the kernel hook names the headers' metapackage"

finish
