// SPDX-License-Identifier: LGPL-2.1-or-later
// The async context in which the program's handlers and listeners run
'use strict';

const { AsyncLocalStorage, AsyncResource } = require('node:async_hooks');
const { performance } = require('node:perf_hooks');

/**
 * A context without any store of an AsyncLocalStorage
 * @type {AsyncResource}
 */
let clean;

/** Without async context frames, a store of enterWith() outlasts the scope in its resource. */
function resourcesKeepStores() {
	const storage = new AsyncLocalStorage(), resource = new AsyncResource('dmring');

	resource.runInAsyncScope(() => storage.enterWith(true));
	const isKept = resource.runInAsyncScope(() => storage.getStore() === true);
	storage.disable();
	return isKept;
}

const NEEDS_OWN_RESOURCE = resourcesKeepStores();

/** Call this from a callback of the addon, which has no context. */
function captureCleanContext() {
	clean ??= new AsyncResource('dmring');
}

/** @type {<A extends unknown[], R>(callback: (...args: A) => R, ...args: A) => R} */
function inNewResource(callback, ...args) {
	return new AsyncResource('dmring').runInAsyncScope(callback, undefined, ...args);
}

/**
 * Runs a callback in a clean context of its own.
 * @type {<A extends unknown[], R>(callback: (...args: A) => R, ...args: A) => R}
 */
function isolated(callback, ...args) {
	if (NEEDS_OWN_RESOURCE)
		return clean.runInAsyncScope(() => inNewResource(callback, ...args));
	return clean.runInAsyncScope(callback, undefined, ...args);
}

/**
 * Runs a listener or a logger. Its exception is uncaught as usual, but interrupts no batch.
 * @param {() => void} callback
 */
function notify(callback) {
	try {
		// A connection can be closed before the addon's first callback.
		(clean ? isolated : inNewResource)(callback);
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

/** @type {(run: Run, handler: (argument: any) => any, argument: unknown) => any} */
function callIn(run, handler, argument) {
	currentRun.enterWith(run);
	return handler(argument);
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
			value = isolated(callIn, run, handler, argument);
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
