// SPDX-License-Identifier: LGPL-2.1-or-later
// The async context in which the program's handlers and listeners run
'use strict';

const { AsyncResource } = require('node:async_hooks');

/**
 * A context without any store of an AsyncLocalStorage. The program never runs directly in it,
 * because enterWith() would change it for good.
 * @type {AsyncResource}
 */
let clean;

/** Call this from a callback of the addon, which has no context. */
function captureCleanContext() {
	clean ??= new AsyncResource('dmring');
}

/** @type {<A, R>(callback: (argument: A) => R, argument: A) => R} */
function inNewResource(callback, argument) {
	return new AsyncResource('dmring').runInAsyncScope(callback, undefined, argument);
}

/**
 * Runs a callback in a clean context of its own.
 * @type {<A, R>(callback: (argument: A) => R, argument: A) => R}
 */
function isolated(callback, argument) {
	return clean.runInAsyncScope(() => inNewResource(callback, argument));
}

/**
 * Runs a listener or a logger. Its exception is uncaught as usual, but interrupts no batch.
 * @param {() => void} callback
 */
function notify(callback) {
	try {
		// A connection can be closed before the addon's first callback.
		(clean ? isolated : inNewResource)(callback, undefined);
	} catch (error) {
		process.nextTick(() => { throw error; });
	}
}

/** @typedef {(isFailure: boolean, value: unknown) => void} End */

/** Runs the handlers of one ring, and recognises them in a stack trace. */
class Handlers {
	static #count = 0;
	/** The name of #await in stack traces */
	#frame = `dmring handler (${++Handlers.#count})`;

	#await = Object.defineProperty(async (/** @type {PromiseLike<unknown>} */ result,
		/** @type {End} */ end) => {
		let isFailure = false, value;
		try {
			value = await result;
		} catch (error) {
			isFailure = true;
			value = error;
		}
		end(isFailure, value);
	}, 'name', { value: this.#frame });

	/**
	 * Calls `end` with the handler's result or exception; at once, unless it returns a promise.
	 * @template A
	 * @param {(argument: A) => any} handler
	 * @param {A} argument
	 * @param {End} end
	 */
	run(handler, argument, end) {
		let isFailure = false, value;

		try {
			value = isolated(handler, argument);
			if (typeof value?.then === 'function')
				return void this.#await(value, end);
		} catch (error) {
			isFailure = true;
			value = error;
		}
		end(isFailure, value);
	}

	/** @param {string[]} functions a result of callersOf() */
	isAmong(functions) {
		return functions.some((each) => each.startsWith(this.#frame));
	}
}

module.exports = { captureCleanContext, notify, Handlers };
