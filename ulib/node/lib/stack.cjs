// SPDX-License-Identifier: LGPL-2.1-or-later
// Which functions wait for the current one. A drain must not wait for those.
'use strict';

/**
 * The name and the position of a frame's function, which are the same for all of its statements
 * @param {any} site a CallSite of V8
 */
function identify(site) {
	return `${site.getFunctionName()} ${site.getFileName()}:${site.getEnclosingLineNumber()}:` +
		site.getEnclosingColumnNumber();
}

/**
 * The functions below `top` in V8's stack trace, nearest first. After an `await` in `top`, they are
 * the ones that await its promise. An AsyncLocalStorage would tell only who has called it, and
 * would slow every promise of the process before Node.js 24.
 * @param {Function} top
 * @returns {string[]}
 */
function callersOf(top) {
	const { prepareStackTrace, stackTraceLimit } = Error;
	/** @type {{ stack?: unknown }} */
	const trace = {};

	// With --frozen-intrinsics, these have no effect, and the stack is a string.
	Reflect.set(Error, 'stackTraceLimit', Infinity);
	Reflect.set(Error, 'prepareStackTrace', (/** @type {unknown[]} */ ...[, sites]) => sites);
	Error.captureStackTrace(trace, top);
	const { stack } = trace;
	Reflect.set(Error, 'prepareStackTrace', prepareStackTrace);
	Reflect.set(Error, 'stackTraceLimit', stackTraceLimit);

	return Array.isArray(stack) ? stack.map(identify) : [];
}

module.exports = { callersOf };
