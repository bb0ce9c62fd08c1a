// SPDX-License-Identifier: LGPL-2.1-or-later
// Loading the addon, and the remedy for each reason why that fails
'use strict';

const { spawnSync } = require('node:child_process');
const { existsSync } = require('node:fs');
const { DmringError, ERRNO } = require('./errors.cjs');

const BUILD = 'node -e "require(\'dmring\')"';
const GATEWAYS = 'or use the HTTP gateway or the Redis gateway; see ringapp(1)';

function whyUnsupported() {
	if (process.platform !== 'linux')
		return `it needs Linux, and this is ${process.platform}; run the program in a Linux container`;
	if (process.versions.bun)
		return 'Bun lacks the functions of libuv that it needs; run the program with Node.js';
	return undefined;
}

/**
 * Stands for the addon, so that a program's other code and tests can import the package.
 * @param {string} reason
 */
function unsupported(reason) {
	const fail = () => {
		throw new DmringError(ERRNO.ENOTSUP, `dmring cannot work here: ${reason}, ${GATEWAYS}`);
	};

	return new Proxy({}, { get: (_, name) => /^[A-Z]/.test(String(name)) ? 0 : fail });
}

/** @type {(problem: string, cause?: unknown) => Error} */
const loadError = (problem, cause) =>
	new Error(`dmring cannot load its addon: ${problem}`, cause ? { cause } : undefined);

/** @param {string} folder */
function checkPermissions(folder) {
	// The property exists only under --permission.
	const { permission } = /** @type {Partial<typeof process>} */ (process);

	if (permission && !(permission.has('addon') && permission.has('fs.read', folder)))
		throw loadError('--permission forbids it; start Node.js with --allow-addons and ' +
			`--allow-fs-read=${folder}`);
	if (permission && !existsSync(`${folder}/dmring.node`))
		throw loadError(`it is not built; run ${BUILD} once without --permission`);
}

/**
 * npm 12, pnpm and Yarn do not run the install script by default.
 * @param {string} folder
 */
function build(folder) {
	// The program's own options, such as --inspect, are not meant for this process.
	const env = { ...process.env, NODE_OPTIONS: '' };
	const done = spawnSync(process.execPath, [`${folder}/build.cjs`], { encoding: 'utf8', env });

	if (done.status !== 0)
		throw loadError(`it is not built. ${done.error ?? done.stderr.trim()}\n` +
			`To build it in advance, such as in an image, run: ${BUILD}`);
}

/** @returns {any} */
function load() {
	const reason = whyUnsupported();
	if (reason)
		return unsupported(reason);

	// A bundle has another folder, or none at all.
	const folder = typeof __dirname === 'string' ? __dirname.replace(/\/lib$/, '') : '';
	const addon = `${folder}/dmring.node`;
	checkPermissions(folder);
	if (!existsSync(addon) && !existsSync(`${folder}/addon/addon.h`))
		throw loadError('the package was bundled; make it external, as with esbuild\'s ' +
			'--external:dmring or Next.js\'s serverExternalPackages');
	if (!existsSync(addon))
		build(folder);

	try {
		return require(addon);
	} catch (cause) {
		const [problem] = String(cause).split('\n');
		throw loadError(`${problem}; install libdmring, or delete ${addon} to have it built ` +
			'again for this machine', cause);
	}
}

module.exports = { load };
