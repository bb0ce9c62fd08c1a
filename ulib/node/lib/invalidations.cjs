// SPDX-License-Identifier: LGPL-2.1-or-later
// The invalidations of a Cache that are not confirmed yet
'use strict';

const { DmringError, ERRNO, errorFrom } = require('./errors.cjs');
const { lingerAtExit } = require('./exit.cjs');
const { nativeTimeout, within } = require('./limits.cjs');
const { native } = require('./native.cjs');

/**
 * @import { Data, WaitOptions } from '../api.cjs'
 * @import { Handle } from './native.cjs'
 */

class Invalidations {
	#handle;
	#closeTimeout;
	#onLoss;
	/**
	 * The function that ends each waiting call, and the number that it waits for
	 * @type {Map<(error: DmringError | undefined) => void, number>}
	 */
	#waits = new Map();
	/** The latest number, or 0 once that has ended */
	#latest = 0;
	/** @type {(() => void) | undefined} */
	#forgetAtExit;

	/**
	 * @param {Handle} handle
	 * @param {number} closeTimeout
	 * @param {(error: unknown) => void} onLoss logs an invalidation that the end has cut short
	 */
	constructor(handle, closeTimeout, onLoss) {
		this.#handle = handle;
		this.#closeTimeout = closeTimeout;
		this.#onLoss = onLoss;
	}

	/**
	 * Returns the number for wait(). An empty text stands for all keys.
	 * @param {Data} text
	 */
	start(text) {
		const number = native.cacheInvalidate(this.#handle, text);
		if (typeof number !== 'number')
			throw errorFrom(number);

		this.#latest = number;
		this.#forgetAtExit ??= lingerAtExit((elapsed) => this.#lingerAtExit(elapsed));
		return number;
	}

	/** @type {(number: number, options: WaitOptions) => Promise<void>} */
	async wait(number, options) {
		/** @type {PromiseWithResolvers<DmringError | undefined>} */
		const { promise, resolve } = Promise.withResolvers();
		let failure;

		this.#waits.set(resolve, number);
		this.#watch();
		try {
			failure = await within('the invalidation', options, promise);
		} catch (error) {
			failure = this.#giveUp(number, /** @type {DmringError} */ (error));
		} finally {
			this.#waits.delete(resolve);
			this.#watch();
		}

		if (failure)
			throw failure;
	}

	/** Waits for what is left, and then fails the calls that still wait. */
	async close() {
		try {
			if (this.#latest)
				await this.wait(this.#latest, { timeout: this.#closeTimeout });
		} catch (error) {
			this.#onLoss(error);
			throw error;
		} finally {
			for (const end of this.#waits.keys())
				end(new DmringError(ERRNO.ENOTCONN,
					'the cache was closed before the invalidation was confirmed'));
			this.#latest = 0;
			this.#watch();
		}
	}

	/**
	 * The library's message says what the invalidation waits for. It may also have just ended.
	 * @type {(number: number, error: DmringError) => DmringError | undefined}
	 */
	#giveUp(number, error) {
		const failure = native.cacheWait(this.#handle, number, 0);

		if (failure?.errno !== -ERRNO.ETIMEDOUT)
			return failure && errorFrom(failure);
		return errorFrom({ ...failure, errno: error.errno, ...'cause' in error && { cause: error.cause } });
	}

	/** Only a call that waits keeps the process alive. */
	#watch() {
		if (this.#latest) {
			native.cacheWatch(this.#handle, this.#onProgress, Number(this.#waits.size > 0));
			return;
		}

		native.cacheUnwatch(this.#handle);
		this.#forgetAtExit?.();
		this.#forgetAtExit = undefined;
	}

	/** Invalidations end in the order of their numbers, which is that of #waits. */
	#onProgress = () => {
		for (const [end, number] of this.#waits) {
			const failure = native.cacheWait(this.#handle, number, 0);
			if (failure?.errno === -ERRNO.ETIMEDOUT)
				return;

			this.#waits.delete(end);
			end(failure && errorFrom(failure));
		}

		if (native.cacheWait(this.#handle, this.#latest, 0)?.errno !== -ERRNO.ETIMEDOUT)
			this.#latest = 0;
		this.#watch();
	};

	/** @param {number} elapsed */
	#lingerAtExit(elapsed) {
		const timeout = nativeTimeout(this.#closeTimeout - elapsed);
		const failure = native.cacheWait(this.#handle, this.#latest, timeout);

		native.cacheUnwatch(this.#handle);
		if (failure)
			this.#onLoss(errorFrom(failure));
		return !failure;
	}
}

exports.Invalidations = Invalidations;
