// SPDX-License-Identifier: LGPL-2.1-or-later
// The async context in which the program's handlers and listeners run
'use strict';

const { AsyncLocalStorage, AsyncResource } = require('node:async_hooks');
const { performance } = require('node:perf_hooks');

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

/**
 * @typedef {(isFailure: boolean, value: unknown) => void} End
 * @typedef {{ owner: Handlers, deadline: number, isEnded: boolean }} Run one call of a handler
 */

/** @type {AsyncLocalStorage<Run>} */
const currentRun = new AsyncLocalStorage();

/** The time that is left for a call from the current handler, or Infinity */
function inheritedTimeout() {
	const run = currentRun.getStore();

	return run && !run.isEnded ? run.deadline - performance.now() : Infinity;
}

/**
 * Runs work that several callers share, and that therefore belongs to no handler.
 * @type {<R>(callback: () => R) => R}
 */
function withoutDeadline(callback) {
	return currentRun.exit(callback);
}

/** Runs the handlers of one ring. */
class Handlers {
	/** The handler of this ring in whose context the caller runs */
	get current() {
		const run = currentRun.getStore();

		return run?.owner === this ? run : undefined;
	}

	/**
	 * Calls `end` with the handler's result or exception; at once, unless it returns a promise.
	 * @template A
	 * @param {(argument: A) => any} handler
	 * @param {A} argument
	 * @param {End} end
	 * @param {number} deadline for the handler's calls, by performance.now()
	 */
	run(handler, argument, end, deadline = Infinity) {
		const run = { owner: this, deadline, isEnded: false };
		let isFailure = false, value;

		try {
			value = isolated(() => {
				currentRun.enterWith(run);
				return handler(argument);
			}, undefined);
			if (typeof value?.then === 'function')
				return void endLater(run, value, end);
		} catch (error) {
			isFailure = true;
			value = error;
		}
		run.isEnded = true;
		end(isFailure, value);
	}
}

/** @type {(run: Run, result: PromiseLike<unknown>, end: End) => Promise<void>} */
async function endLater(run, result, end) {
	let isFailure = false, value;

	try {
		value = await result;
	} catch (error) {
		isFailure = true;
		value = error;
	}
	run.isEnded = true;
	end(isFailure, value);
}

module.exports = { captureCleanContext, notify, inheritedTimeout, withoutDeadline, Handlers };
