// SPDX-License-Identifier: LGPL-2.1-or-later
// Timeouts and abort signals
'use strict';

const { clearTimeout, setTimeout } = require('node:timers');
const { DmringError, ERRNO } = require('./errors.cjs');

/**
 * @import { WaitOptions } from '../api.cjs'
 * @typedef {WaitOptions & { fakeTimeout?: number }} Limits The latter is a result of
 *   nativeTimeout() that the library keeps in real time.
 */

// The longest timeout of both Node.js and libdmring, about 25 days. A longer one means none.
const MAX_TIMEOUT = 2 ** 31 - 1;

/**
 * All waits share one listener on a signal. Node.js warns of more than ten, and adds each one in
 * linear time.
 * @type {WeakMap<AbortSignal, Set<() => void>>}
 */
const waitsOf = new WeakMap();
let mayHaveFakeTimers = false;

/** @this {AbortSignal} */
function onAbort() {
	for (const abort of waitsOf.get(this) ?? [])
		abort();
}

/** @type {(signal: AbortSignal, abort: () => void) => () => void} */
function listen(signal, abort) {
	const waits = waitsOf.get(signal) ?? new Set();

	if (waits.size === 0) {
		waitsOf.set(signal, waits);
		signal.addEventListener('abort', onAbort);
	}
	waits.add(abort);

	return () => {
		if (waits.delete(abort) && waits.size === 0)
			signal.removeEventListener('abort', onAbort);
	};
}

/** @type {(what: string, signal: AbortSignal) => DmringError} */
function abortError(what, { reason: cause }) {
	if (cause?.name === 'TimeoutError')
		return new DmringError(ERRNO.ETIMEDOUT, `${what} has timed out`, { cause });
	return new DmringError(ERRNO.ECANCELED, `${what} was aborted`, { cause });
}

/** @type {(what: string, options: WaitOptions) => void} */
function throwIfAborted(what, { signal }) {
	if (signal?.aborted)
		throw abortError(what, signal);
}

/**
 * A timeout as libdmring takes it
 * @param {number} timeout
 */
function nativeTimeout(timeout) {
	return timeout > MAX_TIMEOUT ? -1 : Math.max(Math.ceil(timeout), 0);
}

/** Only a program that uses private rings is a test, and may have replaced the global timers. */
function followFakeTimers() {
	mayHaveFakeTimers = true;
}

/**
 * Calls `expire` when a test's fake timers pass the timeout. Returns the function that prevents
 * that, if there are fake timers. Real time must end the wait too, because they may never move.
 * @type {(expire: () => void, timeout: number) => (() => void) | undefined}
 */
function onFakeTimeout(expire, timeout) {
	if (!mayHaveFakeTimers || timeout < 0 || globalThis.setTimeout === setTimeout)
		return undefined;

	const clear = globalThis.clearTimeout, timer = globalThis.setTimeout(expire, timeout);
	return () => clear(timer);
}

/**
 * Calls `end` at the timeout or the abort. Returns the function that prevents that, if needed.
 * @param {string} what the subject of the error message
 * @param {Limits} options whose signal has not aborted
 * @param {(error: DmringError) => void} end
 */
function limit(what, { timeout = Infinity, fakeTimeout = nativeTimeout(timeout), signal }, end) {
	const unlisten = signal && listen(signal, () => end(abortError(what, signal)));
	if (timeout > MAX_TIMEOUT && !mayHaveFakeTimers)
		return unlisten;

	const expire = () => end(new DmringError(ERRNO.ETIMEDOUT, `${what} has timed out`));
	const timer = timeout > MAX_TIMEOUT ? undefined : setTimeout(expire, nativeTimeout(timeout));
	const clearFake = onFakeTimeout(expire, fakeTimeout);
	return () => {
		clearTimeout(timer);
		clearFake?.();
		unlisten?.();
	};
}

/**
 * Waits for a promise within the limits. Its work goes on in any case.
 * @type {<T>(what: string, options: WaitOptions, promise: Promise<T>) => Promise<T>}
 */
function within(what, options, promise) {
	/** @type {(() => void) | undefined} */
	let release;

	return new Promise((resolve, reject) => {
		promise.then(resolve, reject);
		throwIfAborted(what, options);
		release = limit(what, options, reject);
	}).finally(() => release?.());
}

module.exports = { throwIfAborted, nativeTimeout, followFakeTimers, onFakeTimeout, limit, within };
