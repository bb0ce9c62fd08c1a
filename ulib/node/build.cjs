// SPDX-License-Identifier: LGPL-2.1-or-later
// Compiles the addon. Unlike node-gyp, this needs no Python and downloads no headers.
'use strict';

const { spawnSync } = require('node:child_process');
const fs = require('node:fs');
const path = require('node:path');

const SOURCES = ['addon/cache.c', 'addon/connection.c', 'addon/exports.c', 'addon/values.c'];
// libdmring-table is optional.
const TABLES = ['-DDMRING_NODE_TABLES', 'addon/table.c', 'addon/table-exports.c'];
const ADDON = path.join(__dirname, 'dmring.node');
// The workers of a cluster may all build at once, and none may load half a file.
const OUTPUT = `${ADDON}.${require('node:crypto').randomUUID()}`;
const LIBRARY = 'dmring >= 2.0';

/** @type {(problem: string) => never} */
function fail(problem) {
	console.error(`dmring: cannot build the addon: ${problem}`);
	process.exit(1);
}

/**
 * Splits the output of pkg-config or a variable such as CFLAGS. A backslash protects a space.
 * @param {string} text
 */
function words(text = '') {
	return (text.match(/(\\.|\S)+/g) ?? []).map((word) => word.replace(/\\(.)/g, '$1'));
}

function headerFlags() {
	const prefixes = [process.env.npm_config_nodedir, path.join(process.execPath, '../..'), '/usr'];
	const found = prefixes.flatMap((prefix) => prefix ? path.join(prefix, 'include/node') : [])
		.find((directory) => fs.existsSync(path.join(directory, 'node_api.h')));

	if (!found)
		fail('node_api.h is missing; install the headers of Node.js (Debian: libnode-dev; ' +
			'Fedora: nodejs-devel)');

	// If Node.js uses a shared libuv, uv.h is one level higher.
	return ['-isystem', found, '-idirafter', path.dirname(found)];
}

function libraryFlags() {
	const found = spawnSync(process.env.PKG_CONFIG ?? 'pkg-config',
		['--cflags', '--libs', LIBRARY], { encoding: 'utf8' });
	if (found.error)
		fail('pkg-config is missing; install it (Debian: pkg-config; Fedora: pkgconf-pkg-config)');
	if (found.status !== 0)
		fail(`pkg-config does not find "${LIBRARY}"; install the package libdmring-dev, or run ` +
			'"make install-userspace" in dmring\'s source. For another prefix, set PKG_CONFIG_PATH');

	// The dynamic linker may not search the directory that pkg-config has found.
	return words(found.stdout).flatMap((flag) =>
		flag.startsWith('-L') ? [flag, '-Xlinker', `-rpath=${flag.slice(2)}`] : flag);
}

/** @param {string[]} library the compiler's flags for libdmring */
function compile(library) {
	const [compiler, ...options] = words(process.env.CC || 'cc');
	const done = spawnSync(compiler, [...options, '-std=gnu2x', '-O2', '-Wall', '-pthread', '-fPIC',
		'-shared', '-fvisibility=hidden', '-Wl,-z,nodelete', ...words(process.env.CFLAGS),
		...headerFlags(), '-o', OUTPUT, ...SOURCES, ...library.includes('-ldmring-table') ? TABLES : [],
		...words(process.env.LDFLAGS), ...library], { cwd: __dirname, stdio: 'inherit' });

	if (done.error)
		fail(`the C compiler "${compiler}" is missing; install one (Debian: build-essential; ` +
			'Fedora: gcc)');
	if (done.status !== 0)
		fail('the C compiler has failed; see its messages above');

	fs.renameSync(OUTPUT, ADDON);
}

function checkWritable() {
	try {
		fs.accessSync(__dirname, fs.constants.W_OK);
	} catch {
		fail(`this user cannot write to ${__dirname}; build it as the user who has installed it`);
	}
}

// Elsewhere, the package installs without the addon, and connect() says why it cannot work.
if (process.platform !== 'linux')
	process.exit(0);

checkWritable();
// The Makefile passes the flags for the library of the checkout.
compile(process.argv.length > 2 ? process.argv.slice(2) : libraryFlags());
