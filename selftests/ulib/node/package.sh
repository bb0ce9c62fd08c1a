#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-only
#
# The Node.js package in new projects outside the checkout. npm is offline.
#
#   git URL (the last commit) --.
#                               +--> npm install --> tsc, and the README's service on host 2
#   npm pack -------------------'                          ^-- Python calls it from host 1
#
# Both the npm of Node.js and npm 12 install it. Then it meets Vitest, esbuild and --permission.

set -u
. "$(dirname "$0")/../../lib/ktap.sh"
modules=${DMRING_CACHE:-/var/cache/dmring}/npm/node_modules
export GIT_CONFIG_GLOBAL=$tmp/gitconfig npm_config_cache=$tmp/cache npm_config_offline=true
export npm_config_audit=false npm_config_update_notifier=false

new_project() {
	mkdir "$tmp/$1" && cd "$tmp/$1" && echo '{}' >package.json
}

npm12() { node "$modules/npm/bin/npm-cli.js" "$@"; }

# readme_command SOURCE: the README's command for that row of its table
readme_command() {
	sed -n "s/^| $1.* | \`npm \(.*\)\` |\$/\1/p" "$root/ulib/node/README.md"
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

cat >"$tmp/hello.cjs" <<'T'
const { connect } = require('dmring');
console.log('imported');
connect('a', { private: true }).then(async (ring) => {
	await ring.serve('s', () => 'hello');
	console.log((await ring.call('s')).string());
	await ring.close();
}, (error) => console.log(error.code, error.message));
T

# says TEXT NODE_OPTION...: that program succeeds with this output
says() {
	cp "$tmp/hello.cjs" .
	refused 0 "$1" node "${@:2}" hello.cjs
}

plan 9
printf '[safe]\n\tdirectory = *\n' >"$tmp/gitconfig"
# Nobody may write to the checkout, so this is the part of "make install" that the addon needs.
must mkdir -p "$tmp"/prefix/{include,lib/pkgconfig}
must cp -r "$root"/ulib/include/* "$root/include/uapi/linux" "$tmp/prefix/include"
must cp -P "$root"/ulib/libdmring.so* "$root"/services/tables/lib/libdmring-table.so* "$tmp/prefix/lib"
sed -E "s#^(prefix|libdir|includedir)=/usr/local#\1=$tmp/prefix#" "$root/ulib/dmring.pc" \
	>"$tmp/prefix/dmring.pc"
sed 's/^tables=/&-Wl,--as-needed -ldmring-table/' "$tmp/prefix/dmring.pc" \
	>"$tmp/prefix/lib/pkgconfig/dmring.pc"
export PKG_CONFIG_PATH=$tmp/prefix/lib/pkgconfig

must new_project from-git
read -ra from_git < <(readme_command 'a git URL' | sed "s#git+URL#git+file://$root#")
succeeds npm "${from_git[@]}"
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
CC=missing refused 1 'compiler .*build-essential' node -e 'require("dmring")'
PKG_CONFIG_PATH=$tmp/prefix refused 1 'without tables; install libdmring-table' \
	node -e 'require("dmring").openTable("t")'
echo broken >node_modules/dmring/dmring.node
refused 1 'delete .*dmring.node to have it built' node -e 'require("dmring")'
verdict 'a missing library or compiler, or a broken addon, is explained'

must new_project npm12-git
refused 0 '^12\.' npm12 --version
succeeds npm12 "${from_git[@]}"
says '^hello$'
verdict 'with npm 12, it installs from a git URL, and needs no approval'

must new_project npm12-archive
succeeds npm12 install "$archive"
refused 1 'once without --permission' node --permission --allow-addons '--allow-fs-read=*' -e 'require("dmring")'
# shellcheck disable=SC2016 # for the inner shell
succeeds sh -ec 'node -e "require(\"dmring\")" & node -e "require(\"dmring\")"; wait $!'
CC=missing says '^hello$'
verdict 'so it does from an archive, and two processes may build it at once'

refused 1 'with --allow-addons and --allow-fs-read=' node --permission '--allow-fs-read=*' hello.cjs
says '^hello$' --permission --allow-addons "--allow-fs-read=$PWD"
verdict 'under --permission, the error names the flags, and they suffice'

bundle() { "$modules/.bin/esbuild" --bundle --platform=node --outfile=out/hello.cjs hello.cjs "$@"; }
succeeds bundle
refused 1 'was bundled.*--external:dmring' node out/hello.cjs
succeeds bundle --external:dmring
refused 0 '^hello$' node out/hello.cjs
verdict 'after bundling, the error names the remedy, which works'

# Each file waits until the other one serves too.
for name in a b; do
	cat >$name.test.mjs <<T
import { existsSync, writeFileSync } from 'node:fs';
import { connect } from 'dmring';

test('$name', async () => {
	const [server, client] = await Promise.all([1, 2].map(() => connect('fleet', { private: true })));
	const meet = (step) => {
		writeFileSync(process.env.POOL + step + '$name', '');
		return vi.waitUntil(() => ['a', 'b'].every((name) => existsSync(process.env.POOL + step + name)), 60_000);
	};
	await server.serve('price', () => '$name');
	await server.serve('slow', () => new Promise(() => {}));
	await meet('serving');
	for (let i = 0; i < 10; i++)
		expect((await client.call('price')).string()).toBe('$name');
	await meet('called');

	vi.useFakeTimers();
	const call = client.call('slow', '', { timeout: 3_600_000 }).catch((error) => error.code);
	await vi.advanceTimersByTimeAsync(3_600_000);
	expect(await call).toBe('ETIMEDOUT');
	await Promise.all([server.close(), client.close()]);
}, 120_000);
T
done
for pool in threads vmThreads; do
	POOL=$pool NO_COLOR=1 refused 0 'Tests +2 passed' "$modules/.bin/vitest" run --globals --pool=$pool --maxWorkers=2
done
verdict 'the files of Vitest have their own private rings, and its fake timers end a call'

must new_project macos
echo 'Object.defineProperty(process, "platform", { value: "darwin" });' >darwin.cjs
CC=missing NODE_OPTIONS="--require $PWD/darwin.cjs" succeeds npm install "$archive"
says '^ENOTSUP .*needs Linux, and this is darwin' --require ./darwin.cjs
echo 'process.versions.bun = "1.5.0";' >bun.cjs
says '^ENOTSUP .*Bun .*with Node.js' --require ./bun.cjs
verdict 'on macOS and in Bun, it installs and imports, and connect() says why it cannot work'
finish
