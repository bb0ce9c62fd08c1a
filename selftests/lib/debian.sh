# SPDX-License-Identifier: GPL-2.0-only
# shellcheck shell=bash
#
# This machine's apt settings, for a new Debian system

# debian_sources SUITE: the sources for Debian 12, changed to SUITE
debian_sources() {
	# shellcheck disable=SC2016 # apt's own variables
	apt-get indextargets --format 'deb $(REPO_URI) $(RELEASE) $(COMPONENT)' 'Created-By: Packages' |
		sed -nE "s/ bookworm(|-updates|-security) main\$/ $1\\1 main/p" | sort -u
}

debian_proxy() { apt-config dump --format '%f "%v";%n' Acquire::http::Proxy; }
