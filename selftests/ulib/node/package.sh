#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# The Node.js package in new projects outside the checkout. npm is offline.
#
#   git URL (the last commit) --.
#                               +--> npm install --> tsc, and the README's service on host 2
#   npm pack -------------------'                          ^-- Python calls it from host 1

set -u
. "$(dirname "$0")/../../lib/ktap.sh"
modules=${DMRING_CACHE:-/var/cache/dmring}/npm/node_modules
export GIT_CONFIG_GLOBAL=$tmp/gitconfig npm_config_cache=$tmp/cache npm_config_offline=true
export npm_config_audit=false npm_config_update_notifier=false

new_project() {
	mkdir "$tmp/$1" && cd "$tmp/$1" && echo '{}' >package.json
}

passes_typescript() {
	cp "$here/use.mts" .
	echo "import dmring = require('dmring'); console.log(dmring.GapError.name);" >use.cts
	succeeds "$modules/.bin/tsc" --strict --target es2022 --module nodenext --lib esnext \
		--skipLibCheck --typeRoots "$modules/@types" --types node use.mts use.cts
	refused 0 '^t 41$' node use.mjs
	refused 0 '^GapError$' node use.cjs
}

serves_python() {
	awk '/^```$/ { exit } inside; /^```js$/ { inside = 1 }' "$root/ulib/node/README.md" >service.mjs
	succeeds [ "$(wc -l <service.mjs)" -le 15 ]

	# shellcheck disable=SC2016 # the inner shell expands them
	PATH=$root/host:$root/services/ringd:$root/ctl:$PATH refused 0 "^b'HELLO'$" \
		timeout 120 dmring-host cluster 2 -- sh -ec '
			dmring-host on 2 node service.mjs &
			LD_LIBRARY_PATH=$1/ulib PYTHONPATH=$1/ulib/python /usr/bin/python3 -B "$2"
			kill $!
			wait $!' - "$root" "$tmp/client.py"
}

cat >"$tmp/client.py" <<'T'
import time
import dmring

with dmring.connect("fleet", messages=False) as ring:
    while True:
        try:
            print(ring.call("upper", "hello", timeout=60))
            break
        except dmring.CallNotExecuted:
            time.sleep(0.1)
T

plan 3
printf '[safe]\n\tdirectory = *\n' >"$tmp/gitconfig"
# Nobody may write to the checkout, so this is the part of "make install" that the addon needs.
must mkdir -p "$tmp"/prefix/{include,lib/pkgconfig}
must cp -r "$root"/ulib/include/* "$root/include/uapi/linux" "$tmp/prefix/include"
must cp -P "$root"/ulib/libdmring.so* "$tmp/prefix/lib"
sed -E "s#^(prefix|libdir|includedir)=/usr/local#\1=$tmp/prefix#" "$root/ulib/dmring.pc" \
	>"$tmp/prefix/lib/pkgconfig/dmring.pc"
export PKG_CONFIG_PATH=$tmp/prefix/lib/pkgconfig

must new_project from-git
succeeds npm install "git+file://$root"
passes_typescript
serves_python
verdict 'from a git URL, the package passes tsc and serves Python on another host'

must new_project from-archive
succeeds npm pack "$root/ulib/node"
lacks 'the archive' '\.node$' "$(tar -tf dmring-*.tgz)"
succeeds npm install ./dmring-*.tgz
passes_typescript
serves_python
verdict 'from an archive, it does the same'

must new_project incomplete
archive=$(echo "$tmp"/from-archive/dmring-*.tgz)
PKG_CONFIG_PATH='' PKG_CONFIG_LIBDIR=$tmp refused 1 'install .*libdmring-dev' npm install "$archive"
CC=missing refused 1 'compiler .*build-essential' npm install "$archive"
succeeds npm install --ignore-scripts "$archive"
refused 1 'run "npm rebuild dmring"' node -e 'require("dmring")'
verdict 'a missing library, compiler or addon is explained'
finish
