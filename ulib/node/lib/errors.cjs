// SPDX-License-Identifier: LGPL-2.1-or-later
// The error classes, and the names of errnos
'use strict';

const { constants } = require('node:os');
const { getSystemErrorName } = require('node:util');

const ERRNO = constants.errno;
// Each of the two sources lacks some errnos. Of two names for one number, the first counts.
const NAMES = new Map(Object.entries(ERRNO).reverse().map(([name, errno]) => [-errno, name]));

class DmringError extends Error {
	/**
	 * @param {number} errno of either sign
	 * @param {string} message
	 * @param {{ cause?: unknown }} [options]
	 */
	constructor(errno, message, options) {
		super(message, options);
		this.errno = -Math.abs(errno);
		this.code = NAMES.get(this.errno) ?? getSystemErrorName(this.errno);
	}
}

class GapError extends DmringError {}
class CallError extends DmringError {}
class CallNotExecuted extends CallError {}
class CallOutcomeUnknown extends CallError {}
class HandlerError extends CallError {}

for (const { name, prototype } of [DmringError, GapError, CallError, CallNotExecuted,
	CallOutcomeUnknown, HandlerError])
	Object.defineProperty(prototype, 'name', { value: name, writable: true, configurable: true });

/**
 * Makes an error of a failure of the addon, or changes the class of an error.
 * @param {{ errno: number, message: string, cause?: unknown }} failure
 */
function errorFrom(failure, Class = DmringError) {
	return new Class(failure.errno, failure.message, 'cause' in failure ? failure : undefined);
}

/**
 * What the caller learns of a handler's exception, which may be any value
 * @param {any} error
 */
function describe(error) {
	try {
		const named = Object.entries(ERRNO).find(([name]) => name === error?.code);
		const errno = named?.[1] ?? (Number.isInteger(error?.errno) ? error.errno : ERRNO.EIO);

		return { errno, message: String(error).replaceAll('\0', ' ') };
	} catch {
		return { errno: ERRNO.EIO, message: 'the handler has thrown a value that has no text' };
	}
}

exports.ERRNO = ERRNO;
exports.DmringError = DmringError;
exports.GapError = GapError;
exports.CallError = CallError;
exports.CallNotExecuted = CallNotExecuted;
exports.CallOutcomeUnknown = CallOutcomeUnknown;
exports.HandlerError = HandlerError;
exports.errorFrom = errorFrom;
exports.describe = describe;
