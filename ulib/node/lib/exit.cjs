// SPDX-License-Identifier: LGPL-2.1-or-later
// The connections that are still open at process.exit(), or after an uncaught exception
'use strict';

const { performance } = require('node:perf_hooks');

/**
 * Each function waits for the confirmations of one connection, and returns false after a failure.
 * Its argument is the time that the exit has taken so far.
 * @type {Set<(elapsed: number) => boolean>}
 */
const lingers = new Set();

function onExit() {
	const began = performance.now();

	for (const linger of lingers) {
		if (!linger(performance.now() - began) && !Number(process.exitCode))
			process.exitCode = 1;
	}
}

/**
 * Returns the function that undoes it.
 * @param {(elapsed: number) => boolean} linger
 */
function lingerAtExit(linger) {
	if (lingers.size === 0)
		process.on('exit', onExit);
	lingers.add(linger);

	return () => {
		if (lingers.delete(linger) && lingers.size === 0)
			process.off('exit', onExit);
	};
}

module.exports = { lingerAtExit };
