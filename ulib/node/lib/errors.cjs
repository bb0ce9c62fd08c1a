// SPDX-License-Identifier: LGPL-2.1-or-later
// The error classes, and the names of errnos
'use strict';

const { constants } = require('node:os');
const { checkNames, checkType } = require('./checks.cjs');

const ERRNO = constants.errno;

// Node.js has no names for these. Linux numbers them alike wherever Node.js runs.
const LINUX_ERRNO = {
	ENOTBLK: 15, ECHRNG: 44, EL2NSYNC: 45, EL3HLT: 46, EL3RST: 47, ELNRNG: 48, EUNATCH: 49,
	ENOCSI: 50, EL2HLT: 51, EBADE: 52, EBADR: 53, EXFULL: 54, ENOANO: 55, EBADRQC: 56, EBADSLT: 57,
	EBFONT: 59, ENONET: 64, ENOPKG: 65, EREMOTE: 66, EADV: 68, ESRMNT: 69, ECOMM: 70, EDOTDOT: 73,
	ENOTUNIQ: 76, EBADFD: 77, EREMCHG: 78, ELIBACC: 79, ELIBBAD: 80, ELIBSCN: 81, ELIBMAX: 82,
	ELIBEXEC: 83, ERESTART: 85, ESTRPIPE: 86, EUSERS: 87, ESOCKTNOSUPPORT: 94, EPFNOSUPPORT: 96,
	ESHUTDOWN: 108, ETOOMANYREFS: 109, EHOSTDOWN: 112, EUCLEAN: 117, ENOTNAM: 118, ENAVAIL: 119,
	EISNAM: 120, EREMOTEIO: 121, ENOMEDIUM: 123, EMEDIUMTYPE: 124, ENOKEY: 126, EKEYEXPIRED: 127,
	EKEYREVOKED: 128, EKEYREJECTED: 129, EOWNERDEAD: 130, ENOTRECOVERABLE: 131, ERFKILL: 132,
	EHWPOISON: 133,
};
const NUMBERS = new Map([...Object.entries(ERRNO), ...Object.entries(LINUX_ERRNO)]);
// Of two names for one number, the first counts.
const NAMES = new Map([...NUMBERS].reverse().map(([name, errno]) => [-errno, name]));

/** DMRING_EAPPLICATION. This file does not need the addon. */
const EAPPLICATION = 4000;

/** @type {import('../api.cjs').Headers} */
const NO_HEADERS = Object.freeze(Object.create(null));

class DmringError extends Error {
	/**
	 * @param {number | string} errno of either sign, or the code of an error that has no errno
	 * @param {string} message
	 * @param {{ cause?: unknown }} [options]
	 */
	constructor(errno, message, options) {
		super(message, options);
		this.errno = /** @type {number} */ (typeof errno === 'string' ? undefined : -Math.abs(errno));
		this.code = typeof errno === 'string' ? errno : NAMES.get(this.errno) ?? `ERRNO_${-this.errno}`;
	}
}

class GapError extends DmringError {}
class CallError extends DmringError {}
class CallNotExecuted extends CallError {}
class CallOutcomeUnknown extends CallError {}

class HandlerError extends CallError {
	headers = NO_HEADERS;
}

class ApplicationError extends HandlerError {
	/**
	 * @param {string} code
	 * @param {string} [message]
	 * @param {{ headers?: import('../api.cjs').Headers | undefined, cause?: unknown }} [options]
	 */
	constructor(code, message = '', options = {}) {
		checkType('the code', 'string', code);
		checkNames('option', options, ANSWER_OPTIONS);
		super(code, message, options);
		this.headers = options.headers ?? NO_HEADERS;
	}
}

const ANSWER_OPTIONS = new Set(['headers', 'cause']);

/**
 * The ApplicationErrors that calls have got, as opposed to those that handlers have made
 * @type {WeakSet<ApplicationError>}
 */
const received = new WeakSet();

for (const { name, prototype } of [DmringError, GapError, CallError, CallNotExecuted,
	CallOutcomeUnknown, HandlerError, ApplicationError])
	Object.defineProperty(prototype, 'name', { value: name, writable: true, configurable: true });

/**
 * Makes an error of a failure of the addon, or changes the class of an error.
 * @param {{ errno?: number | undefined, message: string, cause?: unknown }} failure
 */
function errorFrom(failure, Class = DmringError) {
	return new Class(failure.errno ?? ERRNO.EIO, failure.message,
		'cause' in failure ? failure : undefined);
}

/**
 * The error of a call whose handler has failed
 * @param {{ errno: number, name: string, message: string, headers: typeof NO_HEADERS }} result
 */
function handlerErrorFrom({ errno, name: code, message, headers }) {
	if (errno !== -EAPPLICATION)
		return Object.assign(new HandlerError(code || errno, message), { headers });

	const answer = new ApplicationError(code, message, { headers });
	received.add(answer);
	return answer;
}

/**
 * Only a system error has an errno. The errors of databases use that field for their own numbers.
 * @param {any} error
 */
function identify(error) {
	if (typeof error?.code !== 'string')
		return { errno: NAMES.has(error?.errno) ? error.errno : ERRNO.EIO, code: '' };

	const errno = NUMBERS.get(error.code);
	return errno ? { errno, code: '' } : { errno: ERRNO.EIO, code: error.code };
}

/**
 * @typedef {object} Refusal what the caller learns of a handler's exception
 * @property {number} errno
 * @property {string} code
 * @property {string} message
 * @property {typeof NO_HEADERS} [headers]
 * @property {boolean} [isAnswer] it is the handler's own ApplicationError
 * @property {boolean} [isNested] it is the error of the handler's own call
 */

/** @type {(error: any) => Refusal} */
function refusalFor(error) {
	if (error instanceof ApplicationError && !received.has(error)) {
		const { code, message, headers } = error;

		return { errno: EAPPLICATION, code, message, headers, isAnswer: true };
	}
	if (!(error instanceof CallError))
		return { ...identify(error), message: String(error) };

	const cause = error.errno ? error.message : `${error.code}: ${error.message}`;
	return {
		errno: error.errno ?? ERRNO.EIO, code: '', message: `${error.name}: ${cause}`, isNested: true,
	};
}

/**
 * The same for any value that a handler can throw, as strings for C
 * @type {(error: unknown) => Refusal}
 */
function describe(error) {
	try {
		const refusal = refusalFor(error);

		refusal.code = refusal.code.replaceAll('\0', ' ');
		refusal.message = refusal.message.replaceAll('\0', ' ');
		return refusal;
	} catch {
		return { errno: ERRNO.EIO, code: '', message: 'the handler has thrown a value that has no text' };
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
exports.ApplicationError = ApplicationError;
exports.handlerErrorFrom = handlerErrorFrom;
