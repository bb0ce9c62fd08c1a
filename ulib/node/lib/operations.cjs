// SPDX-License-Identifier: LGPL-2.1-or-later
// The promises of the operations that wait in the multiplexer
'use strict';

const {
	CallNotExecuted, CallOutcomeUnknown, DmringError, ERRNO, errorFrom, handlerErrorFrom,
} = require('./errors.cjs');
const { limit } = require('./limits.cjs');
const { native } = require('./native.cjs');
const { Payload } = require('./records.cjs');
const { rejectedInCaller } = require('./turns.cjs');

/**
 * @import { WaitOptions } from '../api.cjs'
 * @import { Records } from './records.cjs'
 *
 * @typedef {object} Operation
 * @property {boolean} isCall
 * @property {(value: any) => void} resolve
 * @property {(error: DmringError) => void} reject
 * @property {(() => void) | undefined} release ends its timer and its listener
 * @property {DmringError | undefined} cancelled why it was cancelled
 */

/** By the result of dmring_outcome() */
const KINDS = {
	[native.NOT_EXECUTED]: CallNotExecuted,
	[native.OUTCOME_UNKNOWN]: CallOutcomeUnknown,
};

/** @type {(operation: Operation, result: Records) => DmringError} */
function errorOf({ isCall, cancelled }, result) {
	if (isCall && result.value === native.HANDLER_FAILED)
		return handlerErrorFrom(result);

	const Class = isCall ? KINDS[result.value] : DmringError;
	const isOwn = cancelled && result.errno === cancelled.errno;

	// The library knows what the operation was waiting for.
	if (isOwn && result.errno === -ERRNO.ETIMEDOUT)
		cancelled.message += `: ${result.message}`;

	return errorFrom(isOwn ? cancelled : result, Class);
}

class Operations {
	/** @type {Map<number, Operation>} */
	#pending = new Map();
	#cancel;

	/** @param {(id: number, isTimeout: boolean) => void} cancel */
	constructor(cancel) {
		this.#cancel = cancel;
	}

	/**
	 * A cancelled operation also waits for its result, which tells what has become of it.
	 * @type {(id: number, what: string, limits: WaitOptions, isCall?: boolean) => Promise<any>}
	 */
	wait(id, what, limits, isCall = false) {
		return new Promise((resolve, reject) => {
			/** @type {Operation} */
			const operation = { isCall, resolve, reject, release: undefined, cancelled: undefined };

			this.#pending.set(id, operation);
			operation.release = limit(what, limits, (error) => {
				operation.cancelled ??= error;
				this.#cancel(id, error.code === 'ETIMEDOUT');
			});
		});
	}

	/** @param {Records} result */
	finish(result) {
		const operation = this.#pending.get(result.id);
		if (!operation)
			return;

		this.#pending.delete(result.id);
		operation.release?.();
		if (result.errno !== 0)
			operation.resolve(rejectedInCaller(errorOf(operation, result)));
		else
			operation.resolve(operation.isCall ? new Payload(result) : undefined);
	}

	/** @param {DmringError} error */
	abandon(error) {
		for (const { isCall, release, reject } of this.#pending.values()) {
			release?.();
			reject(errorFrom(error, isCall ? CallOutcomeUnknown : DmringError));
		}
		this.#pending.clear();
	}
}

module.exports = { Operations };
