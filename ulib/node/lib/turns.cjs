// SPDX-License-Identifier: LGPL-2.1-or-later
// Fairness in the event loop. A chain of promises that never waits would starve timers and I/O.
'use strict';

// A test's fake timers replace the globals, and setImmediate() in Node's modules too.
const { performance } = require('node:perf_hooks');
const { scheduler } = require('node:timers/promises');

const TURN_MS = 1;
const RESOLVED = Promise.resolve();

let turnEnd = 0;
/** @type {Promise<void> | undefined} */
let waiting;
/**
 * The tasks that wait for a turn, oldest first
 * @type {Set<() => void>}
 */
const line = new Set();
let isLineScheduled = false;

/** Call this only directly from the event loop. */
function beginTurn() {
	turnEnd = performance.now() + TURN_MS;
}

function isTurnOver() {
	return performance.now() > turnEnd;
}

/** @returns {Promise<void>} */
function nextTurn() {
	waiting ??= scheduler.yield().then(() => {
		waiting = undefined;
		beginTurn();
	});
	return waiting;
}

/**
 * Runs a task when those before it have had their turn. With nextTurn(), the first one would use up
 * every turn, and all others would wake in vain.
 * @param {() => void} task which does not throw
 */
function waitInLine(task) {
	line.add(task);
	if (!isLineScheduled)
		scheduler.yield().then(runLine);
	isLineScheduled = true;
}

function runLine() {
	beginTurn();
	for (const task of line) {
		line.delete(task);
		task();
		if (isTurnOver())
			break;
	}

	isLineScheduled = line.size > 0;
	if (isLineScheduled)
		scheduler.yield().then(runLine);
}

/** The result of an operation that has succeeded at once */
function resolved() {
	return isTurnOver() ? nextTurn() : RESOLVED;
}

/**
 * The result of one that has failed at once, which a program may repeat in a loop
 * @param {unknown} error
 * @returns {Promise<never>}
 */
function rejected(error) {
	return resolved().then(() => { throw error; });
}

/**
 * Resolve an operation's promise with this one, so that the stack of the error names the functions
 * that await the operation. V8 finds them along the chain of promises, at no cost for a success.
 * @param {Error} error
 * @returns {Promise<never>}
 */
async function rejectedInCaller(error) {
	// The chain is complete after the second microtask.
	await RESOLVED;
	await RESOLVED;

	Error.captureStackTrace(error);
	throw error;
}

module.exports = {
	beginTurn, isTurnOver, nextTurn, waitInLine, resolved, rejected, rejectedInCaller,
};
